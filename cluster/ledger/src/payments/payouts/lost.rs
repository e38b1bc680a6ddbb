//! Recognizes a payout of a lost cluster that appears only after the restored ledger was reconciled,
//! because it waited in a mempool or its branch has returned (guarantee P3).
//!
//! It is recovered like the others (`accounting/recovery.rs`). But the restored ledger may have put
//! the same balances into payouts of its own by then. Those must end if they can, and are otherwise
//! owed.

use std::ops::ControlFlow;

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{ExecutedSpend, SaleState};
use raftpool_proto::ledger as row;

use super::end::confirmation;
use super::open::{all_open, find};
use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::accounting::recovery::restored_at_ms;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::record::each;
use crate::storage::state::Direction;
use crate::storage::version::Rule;

/// The longest that a mempool keeps a transaction, which is Monero's for one from a dropped block.
const PENDING_MAX_MS: u64 = 7 * DAY_MS;

/// Returns whether the lost cluster's transactions and blocks may be the cause of the current pause.
///
/// Once the mempools have forgotten them, only a branch from before the restore can contain them,
/// and that branch lacks the restored ledger's payouts.
pub(crate) fn may_have_appeared(draft: &Draft<'_>) -> Result<bool, CommandError> {
    let restored_at_ms = restored_at_ms(draft)?;
    if restored_at_ms == 0 || !draft.has_rule(Rule::LostBlocks)? {
        return Ok(false);
    }
    let pause = draft.get_or_default(&key::pause())?;
    if pause.since_ms.saturating_sub(restored_at_ms) < PENDING_MAX_MS {
        return Ok(true);
    }
    let mut has_paid = false;
    each(draft.state(), key::payouts_between(0, u64::MAX), Direction::Descending, |_, payout| {
        let is_new = payout.reserved_at_ms > restored_at_ms;
        has_paid = is_new && is_own_payment(&payout);
        Ok(if is_new && !has_paid { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
    })?;
    Ok(!has_paid)
}

fn is_own_payment(payout: &row::Payout) -> bool {
    let has_payees = !payout.payees.is_empty() || payout.pruned.is_some();
    has_payees && !payout.is_recovered && confirmation(payout).is_some()
}

/// Rejects a recovered transaction while a reopened payout would send the same balance again.
pub(super) fn check_reopened(draft: &Draft<'_>, spend: &ExecutedSpend) -> Result<(), CommandError> {
    let open = all_open(draft)?;
    for paid in &spend.payees {
        let address = &paid.address;
        let holds_amount = |it: &&row::Payout| it.is_reopened && debit_atomic(it, address) > 0;
        if draft.get_or_default(&key::miner(address))?.balance_atomic < paid.amount_atomic
            && let Some(payout) = open.iter().find(holds_amount)
        {
            let id = payout.id;
            let advice = if payout.variants == 0 { "cancel it" } else { "abandon it by force" };
            let problem = format!("{address} is also in reopened payout {id}: {advice} first");
            return Err(invalid("payees", problem).into());
        }
    }
    Ok(())
}

/// Returns how much of a recovered payment is missing from the payee's balance only because the
/// restored ledger has paid it too, or is paying it.
pub(crate) fn paid_again_atomic(
    draft: &Draft<'_>,
    address: &str,
    amount_atomic: u64,
) -> Result<u64, CommandError> {
    if !draft.has_rule(Rule::LostBlocks)? {
        return Ok(0);
    }
    let restored_at_ms = restored_at_ms(draft)?;
    let mut paid_atomic = sold_again_atomic(draft, address, restored_at_ms)?;
    let mut before = None;
    while let Some(id) = previous_payout(draft, address, before)? {
        let payout = find(draft, id)?;
        if restored_at_ms == 0 || payout.reserved_at_ms <= restored_at_ms {
            break;
        }
        if is_own_payment(&payout) || (payout.end.is_none() && !payout.is_recovered) {
            paid_atomic = paid_atomic.saturating_add(debit_atomic(&payout, address));
        }
        before = Some(id);
    }
    let miner = draft.get_or_default(&key::miner(address))?;
    let missing_atomic = amount_atomic.saturating_sub(miner.balance_atomic);
    Ok(missing_atomic.min(paid_atomic.saturating_sub(miner.debt_atomic)))
}

fn sold_again_atomic(
    draft: &Draft<'_>,
    address: &str,
    restored_at_ms: u64,
) -> Result<u64, CommandError> {
    let mut sold_atomic = 0_u64;
    if restored_at_ms == 0 || !draft.has_rule(Rule::PrepaidSales)? {
        return Ok(0);
    }
    each(draft.state(), key::miner_sales_below(address, None), Direction::Descending, |_, it| {
        let Some(sale) = draft.view().sale(it.number)?.filter(|sale| !sale.is_restored) else {
            return Ok(ControlFlow::Continue(()));
        };
        if sale.reserved_at_ms <= restored_at_ms {
            return Ok(ControlFlow::Break(()));
        }
        if sale.state() != SaleState::Returned {
            sold_atomic = sold_atomic.saturating_add(sale.amount_atomic);
        }
        Ok(ControlFlow::Continue(()))
    })?;
    Ok(sold_atomic)
}

fn previous_payout(
    draft: &Draft<'_>,
    address: &str,
    before: Option<u64>,
) -> Result<Option<u64>, CommandError> {
    let mut id = None;
    let range = key::miner_payouts_below(address, before);
    each(draft.state(), range, Direction::Descending, |_, reference| {
        id = Some(reference.number);
        Ok(ControlFlow::Break(()))
    })?;
    Ok(id)
}

fn debit_atomic(payout: &row::Payout, address: &str) -> u64 {
    payout.payees.iter().find(|it| it.address == address).map_or(0, |it| it.debit_atomic)
}
