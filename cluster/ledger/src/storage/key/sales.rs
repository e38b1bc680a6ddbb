//! Key ranges of sales.

use raftpool_proto::command::Provider;
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::Reference;

use super::table::*;
use super::typed::{Key, Range};
use crate::storage::coin::CoinId;

pub(crate) fn gateway_of(provider: Provider) -> Key<row::Gateway> {
    gateway(i32::from(provider).unsigned_abs().into())
}

pub(crate) fn destination_users(coin: CoinId) -> Range<Reference> {
    DESTINATION_USER.under(u64::from(coin.field()))
}

/// Destinations of all coins after the given one.
pub(crate) fn destination_users_after(coin: u64, address: &str) -> Range<Reference> {
    let last = destination_user(coin, address);
    DESTINATION_USER.all().after(Some(last))
}

pub(crate) fn sales_below(id: Option<u64>) -> Range<row::Sale> {
    SALE.all().below(id.map(sale))
}

pub(crate) fn miner_sales_below(address: &str, id: Option<u64>) -> Range<Reference> {
    let sales = MINER_SALE.under(address);
    sales.below(id.map(|id| miner_sale(address, id)))
}

pub(crate) fn refunded_sales() -> Range<Reference> {
    REFUNDED_SALE.all()
}

pub(crate) fn sale_indexes() -> [Range<Reference>; 3] {
    [SALE_KEY.all(), MINER_SALE.all(), refunded_sales()]
}
