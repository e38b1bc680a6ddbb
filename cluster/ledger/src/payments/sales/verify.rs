//! Verifies sales against the accounts, the miner records and the sale indexes.

use std::collections::BTreeMap;

use raftpool_proto::command::{Account, SaleState};
use raftpool_proto::ledger as row;

use super::{is_open, unsettled_refund};
use crate::accounting::invariant::amount;
use crate::recipients::user_records::store::sealing_key;
use crate::storage::key;
use crate::storage::reader::LedgerView;
use crate::storage::record::text;
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

pub(crate) fn check(scan: &mut Scan<'_>, accounts: &row::Accounts) -> Result<(), StateError> {
    let head = scan.load(key::sales_head())?;
    let mut count = 0_u64;
    let mut open_ids = Vec::new();
    let mut expected = Vec::new();
    let mut found = BTreeMap::<String, (i128, i128)>::new();
    scan.each(key::sales_below(None), |_, sale| {
        count += 1;
        expected.push((key::sale_key(&sale.key), sale.id));
        expected.push((key::miner_sale(&sale.miner, sale.id), sale.id));
        if unsettled_refund(&sale).is_some() {
            expected.push((key::refunded_sale(sale.id), sale.id));
        }
        let amount_atomic = i128::from(sale.amount_atomic);
        if is_open(&sale) {
            open_ids.push(sale.id);
            found.entry(sale.miner).or_default().0 += amount_atomic;
        } else if sale.state() == SaleState::Paid {
            found.entry(sale.miner).or_default().1 += amount_atomic;
        }
        Ok(())
    })?;
    scan.check_equal("L10", || "number of sales".into(), head.last_id, count);
    scan.check_equal("L10", || "open sales".into(), head.open_ids, open_ids);
    let selling: i128 = found.values().map(|it| it.0).sum();
    let sold: i128 = found.values().map(|it| it.1).sum();
    for (label, stored, sum) in [
        ("coins of open sales", i128::from(head.open_atomic), selling),
        ("selling", amount(accounts, Account::Selling), selling),
        ("sold", amount(accounts, Account::Sold), sold),
        ("exchanged", amount(accounts, Account::Exchanged), -sold),
    ] {
        scan.check_equal("L5", || label.into(), stored, sum);
    }
    let mut stored = BTreeMap::<String, (i128, i128)>::new();
    scan.each(key::miners_after(None), |address, miner| {
        if miner.selling_atomic > 0 || miner.sold_atomic > 0 {
            let own = (miner.selling_atomic.into(), miner.sold_atomic.into());
            stored.insert(text(key::text_after_kind(address))?, own);
        }
        Ok(())
    })?;
    scan.check_equal("L7", || "selling and sold by miner".into(), stored, found);
    scan.check_indexes(key::sale_indexes(), expected)
}

/// Returns the sealing keys used by the open sales of all coins.
pub(crate) fn sealing_keys(view: &LedgerView<'_>) -> Result<Vec<u32>, StateError> {
    let mut keys = Vec::new();
    for coin in view.coins()? {
        view.in_coin(coin.params.id, |view| -> Result<(), StateError> {
            for id in view.sales_head()?.open_ids {
                let sale = view.sale(id)?.unwrap_or_default();
                keys.extend(sealing_key(&sale.sealed_destination));
            }
            Ok(())
        })?;
    }
    Ok(keys)
}
