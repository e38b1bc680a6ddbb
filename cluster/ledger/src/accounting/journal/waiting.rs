//! Tracks the funds that wait after one operator has moved them in the panel (guarantee P13).
//!
//! Funds wait where they were put: in a balance, in the fee accounts or in the bonus pool. Payments,
//! daily fee credits and bonuses take only the rest. A debit takes waiting funds first, and a credit
//! in the panel starts a new wait, so no sequence of moves increases what may leave the wallet now.
//! The reserve needs no wait, because it pays only for work.

use raftpool_base::time::HOUR_MS;
use raftpool_proto::command::Account;
use raftpool_proto::ledger::{Miner, WaitingMove};

use super::moved::change;
use crate::accounting::accounts::SOURCES;
use crate::accounting::check::require;
use crate::accounting::draft::Draft;
use crate::accounting::payout_order::payable_atomic;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};

/// How long funds wait unless the move is confirmed.
pub(crate) const WAIT_MS: u64 = 48 * HOUR_MS;

/// Where funds can wait.
#[derive(Clone, Copy)]
pub(crate) enum Place<'a> {
    Balance(&'a str),
    Fees,
    Bonus,
}

impl Place<'_> {
    pub(crate) fn of_pool(account: Account) -> Option<Self> {
        match account {
            Account::Bonus => Some(Self::Bonus),
            _ => SOURCES.contains(&account).then_some(Self::Fees),
        }
    }

    /// Returns how much of these moves waits here.
    pub(crate) fn sum_atomic(self, moves: &[WaitingMove]) -> u64 {
        let part_atomic = |it: &WaitingMove| match self {
            Self::Balance(address) if it.miner == address => it.balance_atomic,
            Self::Balance(_) => 0,
            Self::Fees => it.fees_atomic,
            Self::Bonus => it.bonus_atomic,
        };
        moves.iter().map(part_atomic).fold(0, u64::saturating_add)
    }

    fn part_of(self, moved: &mut WaitingMove) -> Option<&mut u64> {
        match self {
            Self::Balance(address) => (moved.miner == address).then_some(&mut moved.balance_atomic),
            Self::Fees => Some(&mut moved.fees_atomic),
            Self::Bonus => Some(&mut moved.bonus_atomic),
        }
    }
}

/// Changes the running command's own record, which it creates if necessary.
pub(crate) fn record<T>(
    draft: &mut Draft<'_>,
    edit: impl FnOnce(&mut WaitingMove) -> T,
) -> Result<T, CommandError> {
    let new = WaitingMove {
        index: draft.entry.index,
        until_ms: draft.time_ms.saturating_add(WAIT_MS),
        author_id: draft.author_id,
        ..WaitingMove::default()
    };
    change_moves(draft, |moves| {
        let mut own = moves.pop_if(|last| last.index == new.index).unwrap_or(new);
        let result = edit(&mut own);
        moves.push(own);
        result
    })
}

/// Changes the records, and drops those that no longer have any effect.
pub(crate) fn change_moves<T>(
    draft: &mut Draft<'_>,
    edit: impl FnOnce(&mut Vec<WaitingMove>) -> T,
) -> Result<T, CommandError> {
    change(draft, |funds| {
        let result = edit(&mut funds.waiting);
        funds.waiting.retain(|it| is_delaying(it) || it.earnings_atomic > 0);
        result
    })
}

/// Returns whether anything waits for the move.
pub fn is_delaying(moved: &WaitingMove) -> bool {
    waiting_atomic(moved) > 0
        || moved.block_number > 0
        || moved.changes_fee_recipients
        || moved.changes_bonus
}

/// Returns how much of the move waits, in all places.
pub fn waiting_atomic(moved: &WaitingMove) -> u64 {
    moved.balance_atomic.saturating_add(moved.fees_atomic).saturating_add(moved.bonus_atomic)
}

/// Makes a credit wait.
pub(super) fn add(
    draft: &mut Draft<'_>,
    place: Place<'_>,
    amount_atomic: u64,
) -> Result<(), CommandError> {
    let is_added = record(draft, |own| {
        if let Place::Balance(address) = place
            && own.miner.is_empty()
        {
            address.clone_into(&mut own.miner);
        }
        let part_atomic = place.part_of(own)?;
        *part_atomic = part_atomic.saturating_add(amount_atomic);
        Some(())
    })?;
    require(is_added.is_some(), "miner", "must be a single address in the panel")?;
    Ok(())
}

/// Ends the wait of up to `amount_atomic`, and returns how much was waiting. It begins with the move
/// at `first_index`, and continues with the oldest. For a balance, the caller updates the miner.
pub(crate) fn take(
    draft: &mut Draft<'_>,
    place: Place<'_>,
    amount_atomic: u64,
    first_index: Option<u64>,
) -> Result<u64, CommandError> {
    change_moves(draft, |moves| {
        let mut ordered = Vec::from_iter(moves.iter_mut());
        ordered.sort_by_key(|it| Some(it.index) != first_index);
        let mut rest_atomic = amount_atomic;
        for part_atomic in ordered.into_iter().filter_map(|it| place.part_of(it)) {
            let taken_atomic = rest_atomic.min(*part_atomic);
            *part_atomic -= taken_atomic;
            rest_atomic -= taken_atomic;
        }
        amount_atomic - rest_atomic
    })
}

/// Updates what waits in a balance that a transfer is about to change.
pub(super) fn track_miner(
    draft: &mut Draft<'_>,
    address: &str,
    miner: &mut Miner,
    (from, to): (Account, Account),
    amount_atomic: u64,
) -> Result<(), CommandError> {
    use Account::{Debt, InFlight, Mature, NetworkFees, Paid, Selling, Sold};
    let place = Place::Balance(address);
    let is_from_panel = draft.journal.is_delaying;
    match (from, to) {
        (from, Mature) if is_from_panel && from != Debt => {
            add(draft, place, amount_atomic)?;
            miner.waiting_atomic = miner.waiting_atomic.saturating_add(amount_atomic);
        }
        // Only the record of a payment that has already been made can need waiting funds: one that a
        // restore lost, or a sale whose return an operator revokes.
        (Mature, InFlight | Selling | Paid | Sold | NetworkFees) if miner.waiting_atomic > 0 => {
            let free_atomic = if is_from_panel { 0 } else { payable_atomic(miner) };
            let taken_atomic = take(draft, place, amount_atomic.saturating_sub(free_atomic), None)?;
            miner.waiting_atomic = miner.waiting_atomic.saturating_sub(taken_atomic);
        }
        _ => {}
    }
    Ok(())
}

/// Makes a solo reward wait if an operator has recently chosen the block's finder.
pub(crate) fn track_block(
    draft: &mut Draft<'_>,
    finder: &mut Miner,
    block_number: u64,
    reward_atomic: u64,
) -> Result<(), CommandError> {
    change_moves(draft, |moves| {
        if let Some(moved) = moves.iter_mut().find(|it| it.block_number == block_number) {
            (moved.block_number, moved.balance_atomic) = (0, reward_atomic);
            finder.waiting_atomic = finder.waiting_atomic.saturating_add(reward_atomic);
        }
    })
}

/// Records the adoption of a block, which replaces any earlier one. `finder` is empty unless it is a
/// solo block; the other schemes pay only those who did the work.
pub(crate) fn track_adoption(
    draft: &mut Draft<'_>,
    block_number: u64,
    finder: &str,
) -> Result<(), CommandError> {
    change_moves(draft, |moves| moves.retain(|it| it.block_number != block_number))?;
    if draft.journal.is_delaying && !finder.is_empty() {
        record(draft, |own| (own.block_number, own.miner) = (block_number, finder.to_owned()))?;
    }
    Ok(())
}

impl LedgerView<'_> {
    /// Returns the unconfirmed changes of the last 48 hours in the panel, oldest first. A debit is
    /// among them even if nothing waits for it.
    pub fn waiting_moves(&self) -> ViewResult<Vec<WaitingMove>> {
        Ok(self.load(key::moved_funds())?.unwrap_or_default().waiting)
    }

    /// Returns when the last of the funds that wait in a balance become payable.
    pub fn waiting_until_ms(&self, address: &str) -> ViewResult<Option<u64>> {
        if self.load(key::miner(address))?.is_none_or(|miner| miner.waiting_atomic == 0) {
            return Ok(None);
        }
        let moves = self.waiting_moves()?;
        let own = moves.iter().filter(|it| it.miner == address && it.balance_atomic > 0);
        Ok(own.map(|it| it.until_ms).max())
    }
}
