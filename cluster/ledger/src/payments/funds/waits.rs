//! Ends the [wait](crate::accounting::journal::waiting) of moved funds: after 48 hours, by a
//! confirmation, or because they are taken back (guarantee P13).

use raftpool_proto::command::{Account, ConfirmMove, MoveFunds, Role, UserState};
use raftpool_proto::ledger::audit::Change;
use raftpool_proto::ledger::{User, WaitingMove};

use crate::accounting::audits::audit;
use crate::accounting::check::{check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::accounting::journal::waiting::{self, Place, WAIT_MS};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::reader::{LedgerView, Result as ViewResult};

pub(crate) fn confirm(
    draft: &mut Draft<'_>,
    command: &ConfirmMove,
) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    let index = command.index;
    let Some(moved) = draft.view().waiting_move(index)? else {
        return Err(invalid("index", format!("log entry {index} awaits no confirmation")).into());
    };
    if draft.author_id != 0 {
        check_second_operator(draft, &moved)?;
    }
    release(draft, |it| it.index == index)?;
    audit(draft, &command.reason, Change::MoveConfirmed(index))?;
    Ok(Outcome::Done)
}

/// Releases the funds whose 48 hours have passed.
pub(crate) fn release_due(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let now_ms = draft.time_ms;
    release(draft, |it| it.until_ms <= now_ms)
}

/// Starts every wait again, because a restored ledger may have lost a reversal.
pub(crate) fn restart(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let until_ms = draft.time_ms.saturating_add(WAIT_MS);
    waiting::change_moves(draft, |moves| {
        for moved in moves {
            moved.until_ms = until_ms;
        }
    })
}

/// Lets a manual transfer take waiting funds first, starting with those of the move that it reverses.
pub(super) fn debit(
    draft: &mut Draft<'_>,
    command: &MoveFunds,
    reversed_index: Option<u64>,
) -> Result<(), CommandError> {
    let amount_atomic = command.amount_atomic;
    if let Some(place) = Place::of_pool(command.from()) {
        waiting::take(draft, place, amount_atomic, reversed_index)?;
    } else if command.from() == Account::Mature {
        let place = Place::Balance(&command.miner);
        let taken_atomic = waiting::take(draft, place, amount_atomic, reversed_index)?;
        unlock(draft, &command.miner, taken_atomic)?;
        if draft.journal.is_delaying && reversed_index.is_none() {
            waiting::record(draft, |own| own.earnings_atomic = amount_atomic - taken_atomic)?;
        }
    }
    Ok(())
}

/// Makes the earnings payable again that the reversed debit at `index` took from `miner`.
pub(super) fn return_earnings(
    draft: &mut Draft<'_>,
    index: u64,
    miner: &str,
) -> Result<(), CommandError> {
    let earnings_atomic = waiting::change_moves(draft, |moves| {
        let debit = moves.iter_mut().find(|it| it.index == index);
        debit.map_or(0, |it| std::mem::take(&mut it.earnings_atomic))
    })?;
    if draft.journal.is_delaying {
        let own_index = Some(draft.entry.index);
        let taken_atomic = waiting::take(draft, Place::Balance(miner), earnings_atomic, own_index)?;
        unlock(draft, miner, taken_atomic)?;
    }
    Ok(())
}

impl LedgerView<'_> {
    /// Returns the change at a log index, if it is among the [waiting](Self::waiting_moves) ones.
    pub fn waiting_move(&self, index: u64) -> ViewResult<Option<WaitingMove>> {
        Ok(self.waiting_moves()?.into_iter().find(|it| it.index == index))
    }

    /// Returns whether the wait of a move in any coin has ended by `now_ms`.
    pub(crate) fn is_release_due(&self, now_ms: u64) -> ViewResult<bool> {
        for coin in self.coins()? {
            let moves = self.in_coin(coin.params.id, |view| view.waiting_moves())?;
            if moves.iter().any(|it| it.until_ms <= now_ms) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// An owner can create accounts in the panel, and could move funds with one and confirm with another.
/// Two accounts are therefore two operators only if both have their role from the command line.
fn check_second_operator(draft: &Draft<'_>, moved: &WaitingMove) -> Result<(), CommandError> {
    let is_verified = |id: u64| -> ViewResult<bool> {
        Ok(draft.view().user(id)?.is_some_and(|user: User| {
            user.role() >= Role::Cashier
                && user.state() == UserState::Active
                && user.approves_from_ms == 0
                && !user.is_unconfirmed_approver
        }))
    };
    let problem = if moved.author_id == draft.author_id {
        "is your own change: another operator or `raftpool pool confirm` must confirm it"
    } else if !is_verified(draft.author_id)? {
        "cannot be confirmed by you until your role is set with `raftpool account role`"
    } else if !is_verified(moved.author_id)? {
        "can be confirmed only with `raftpool pool confirm`: its author is no longer an active \
         operator, or has a role that was not set with `raftpool account role`"
    } else {
        return Ok(());
    };
    Err(invalid("index", problem).into())
}

fn release(
    draft: &mut Draft<'_>,
    is_over: impl Fn(&WaitingMove) -> bool,
) -> Result<(), CommandError> {
    let released = waiting::change_moves(draft, |moves| {
        Vec::from_iter(moves.extract_if(.., |it| is_over(it)))
    })?;
    for moved in released {
        unlock(draft, &moved.miner, moved.balance_atomic)?;
        if moved.bonus_atomic > 0
            && let Some(mut entry) = draft.get(&key::audit(moved.index))?
        {
            entry.released_index = draft.entry.index;
            draft.put(key::audit(moved.index), &entry);
        }
    }
    Ok(())
}

fn unlock(draft: &mut Draft<'_>, address: &str, amount_atomic: u64) -> Result<(), CommandError> {
    if amount_atomic == 0 {
        return Ok(());
    }
    let mut open = draft.open_miner(address)?;
    open.miner.waiting_atomic = open.miner.waiting_atomic.saturating_sub(amount_atomic);
    draft.close_miner(open)
}
