//! The payout queue, which lists balances in the order in which they became due (guarantee P9).
//!
//! A balance is due while it reaches both the pool's threshold and the miner's own, and is not on
//! hold. Its key is written when it becomes due and deleted when it is paid, so other credits cost
//! no write. When the queue is created or the pool's threshold changes, every miner is reviewed:
//! the first batch by that command, and the rest by the leader's sweeps.

use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::EntryKind;

use super::load_intact;
use crate::accounting::draft::Draft;
use crate::accounting::payout_order::PayoutOrder;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::{keys, load};
use crate::storage::state::coin::CoinState;

/// The maximum number of miners that one command reviews.
const REVIEW_BATCH_MAX: usize = 1_024;

impl Draft<'_> {
    pub(crate) fn payout_order(&mut self) -> Result<PayoutOrder, CommandError> {
        if let Some(order) = self.payout_order {
            return Ok(order);
        }
        let order = self.view().payout_order()?;
        Ok(*self.payout_order.insert(order))
    }
}

/// Updates the position of a miner whose accounts a transfer has just changed.
///
/// A payout uses up the position, so the rest of a partly paid balance waits behind the others. A
/// payout that fails returns it, because the cause may be another payee.
pub(crate) fn track(miner: &mut row::Miner, from: Account, to: Account, entry: EntryKind) {
    match (from, to) {
        (Account::Mature, Account::InFlight) => miner.reserved_due = miner.due.take(),
        (Account::InFlight, Account::Mature) if entry != EntryKind::PayoutConfirmed => {
            miner.due = miner.reserved_due.take().or(miner.due);
        }
        _ if miner.in_flight_atomic == 0 => miner.reserved_due = None,
        _ => {}
    }
}

/// Starts to review every miner, after a change to the payout order or the pool's threshold.
pub(crate) fn start_review(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    draft.payout_order = None;
    match draft.payout_order()? {
        PayoutOrder::LargestFirst => Ok(()),
        PayoutOrder::Queue { .. } => review_after(draft, 0),
    }
}

/// Continues the review, if one is in progress.
pub(crate) fn continue_review(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    match draft.get(&key::queue_review())? {
        Some(last) => review_after(draft, last.number),
        None => Ok(()),
    }
}

fn review_after(draft: &mut Draft<'_>, reviewed: u64) -> Result<(), CommandError> {
    let order = draft.payout_order()?;
    let miners = draft.get_or_default(&key::totals())?.miners;
    let last = miners.min(reviewed + REVIEW_BATCH_MAX as u64);
    for number in reviewed + 1..=last {
        let address = draft.view().address_of(number)?;
        if let Some(miner) = load_intact(draft.state(), &address)?
            && miner.due.is_some() != order.is_queued(&miner)
        {
            let open = draft.open_miner(&address)?;
            draft.close_miner(open)?;
        }
    }
    // These indexes have at most one key per miner, so they are empty by the last batch.
    for replaced in [key::balances_from(0), key::own_balances_from(0)] {
        for key in keys(draft.state(), replaced, REVIEW_BATCH_MAX)? {
            draft.delete(key);
        }
    }
    if last < miners {
        draft.put(key::queue_review(), &row::Reference { number: last });
    } else {
        draft.delete(key::queue_review());
    }
    Ok(())
}

impl LedgerView<'_> {
    /// Returns whether the payout queue of any coin is being reviewed.
    pub fn is_queue_under_review(&self) -> ViewResult<bool> {
        for coin in self.coins()? {
            let state = CoinState::new(self.state, coin.params.id);
            if load(&state, &key::queue_review())?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
