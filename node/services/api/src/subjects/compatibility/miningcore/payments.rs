//! Payments, their daily sums, and balance changes.

use std::collections::BTreeMap;

use raftpool_base::time::DAY_MS;
use raftpool_ledger::coin::Currency;
use raftpool_ledger::command::Account;
use raftpool_ledger::view::entry_kind_name;
use serde_json::{Value, json};

use super::request::{Routed, Scope};
use crate::compatibility::history::{Payment, scan_payments};
use crate::compatibility::overview::read;
use crate::compatibility::values::{Reply, coins, iso_time, link, signed_coins};
use crate::foundation::node::info::PoolMetadata;

/// A request stops scanning payouts after this many transfers; each costs a privacy lookup.
const TRANSFERS_SCANNED_MAX: usize = 10_000;

/// Maximum number of statement lines that one request scans.
const LINES_SCANNED_MAX: usize = 1_000;

pub(super) async fn payments(Routed(state, request): Routed) -> Reply {
    let (mut pager, about) = (request.pager()?, state.app.about.clone());
    read(&state, move |view, _| {
        let miner = match request.scope(view)? {
            Scope::Unknown => return Ok(pager.finish()),
            Scope::Pool if view.are_miners_hidden()? => return Ok(pager.finish()),
            Scope::Pool => None,
            Scope::Miner(address) => Some(address),
        };
        let mut scanned = 0;
        scan_payments(view, miner, |payment| {
            for (address, amount_atomic) in &payment.transfers {
                if miner.is_some() || !view.is_hidden_by_owner(address)? {
                    pager.offer(|| {
                        payment_row(&about, request.currency, &payment, address, *amount_atomic)
                    });
                }
            }
            scanned += payment.transfers.len();
            Ok(pager.needs_more() && scanned < TRANSFERS_SCANNED_MAX)
        })?;
        Ok(pager.finish())
    })
    .await
}

/// Miningcore's "earnings" are payments per UTC day, not credits.
pub(super) async fn daily_earnings(Routed(state, request): Routed) -> Reply {
    let mut pager = request.pager()?;
    read(&state, move |view, _| {
        let Scope::Miner(address) = request.scope(view)? else {
            return Ok(pager.finish());
        };
        let days_needed = pager.offset().saturating_add(pager.size());
        let mut days = BTreeMap::<u64, u128>::new();
        scan_payments(view, Some(address), |payment| {
            *days.entry(payment.time_ms / DAY_MS).or_default() += payment.amount_atomic();
            // The last day on the page is complete once the scan reaches an older day.
            Ok(pager.is_counted() || days.len() <= days_needed)
        })?;
        for (day, amount_atomic) in days.into_iter().rev() {
            let amount = coins(request.currency, amount_atomic);
            pager.offer(|| json!({ "amount": amount, "date": iso_time(day * DAY_MS) }));
        }
        Ok(pager.finish())
    })
    .await
}

/// Lists changes to `pendingBalance`, so a payout appears when it is confirmed.
pub(super) async fn balance_changes(Routed(state, request): Routed) -> Reply {
    let mut pager = request.pager()?;
    read(&state, move |view, _| {
        let Scope::Miner(address) = request.scope(view)? else {
            return Ok(pager.finish());
        };
        for (entry, line) in view.statement(address, None, LINES_SCANNED_MAX)? {
            let change = |account| line.amounts.get(&account).copied().unwrap_or(0);
            let amount_atomic = change(Account::Mature).saturating_add(change(Account::InFlight));
            if amount_atomic == 0 {
                continue;
            }
            pager.offer(|| {
                json!({
                    "poolId": request.pool_id,
                    "address": address,
                    "amount": signed_coins(request.currency, amount_atomic),
                    "usage": entry_kind_name(entry.kind),
                    "created": iso_time(entry.time_ms),
                })
            });
        }
        Ok(pager.finish())
    })
    .await
}

fn payment_row(
    about: &PoolMetadata,
    currency: Currency,
    payment: &Payment,
    address: &str,
    amount_atomic: u64,
) -> Value {
    let hash = payment.transaction.to_string();
    json!({
        "coin": currency.symbol(),
        "address": address,
        "addressInfoLink": link(about.explorer_address_url.as_deref(), "{address}", address),
        "amount": coins(currency, amount_atomic),
        "transactionConfirmationData": hash,
        "transactionInfoLink": link(about.explorer_transaction_url.as_deref(), "{hash}", &hash),
        "created": iso_time(payment.time_ms),
    })
}
