//! An account's sales. They stay with the selling account when an address changes owner.

use axum::response::Response;
use raftpool_ledger::StateError;
use raftpool_ledger::sales::Sale;
use raftpool_ledger::users::addresses_in;
use raftpool_ledger::view::LedgerView;

use super::addresses::canonical;
use super::payout_methods;
use crate::auth::Caller;
use crate::foundation::dto::PageBack;
use crate::foundation::{NewestFirst, OfMiner, OfSale, PathParams, Problem, QueryParams, uncached};
use crate::gateways::sale_types::{ExportedSales, SaleReceipt};

/// Maximum number of one address's sales that a page or an account export reads.
const SALES_READ_MAX: usize = 1_000;

pub(crate) async fn account_sales(
    PathParams(address): PathParams<OfMiner>,
    params: QueryParams<NewestFirst>,
    caller: Caller,
) -> Result<Response, Problem> {
    caller.deny_link()?;
    let (miner, NewestFirst { before, limit }) =
        (canonical(&caller.service, &address)?, params.params);
    let read = caller.read_own(params.min_index, move |view, caller| {
        let sales = |before, limit| view.miner_sales(&miner, before, limit);
        PageBack::filtered(before, limit, SALES_READ_MAX, sales, |sale| {
            Ok(own_receipt(caller, sale))
        })
    });
    Ok(uncached(read.await?))
}

pub(crate) async fn account_sale(
    PathParams(id): PathParams<OfSale>,
    params: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    caller.deny_link()?;
    let read = caller.read_own(params.min_index, move |view, caller| {
        Ok(view.sale(id)?.and_then(|sale| own_receipt(caller, sale)))
    });
    let unknown = || format!("the account has no sale {id}");
    Ok(uncached(read.await?.or_not_found(unknown)?))
}

pub(super) fn exported(
    view: &LedgerView<'_>,
    caller: &Caller,
) -> Result<ExportedSales, StateError> {
    let mut sales = Vec::new();
    for address in addresses_in(&caller.record, view.coin_id()) {
        let all = view.miner_sales(&address.miner, None, SALES_READ_MAX)?;
        sales.extend(all.into_iter().filter_map(|sale| own_receipt(caller, sale)));
    }
    Ok(ExportedSales { methods: payout_methods::methods(view, caller)?, sales })
}

fn own_receipt(caller: &Caller, sale: Sale) -> Option<SaleReceipt> {
    (sale.user_id == caller.user).then(|| sale.into())
}
