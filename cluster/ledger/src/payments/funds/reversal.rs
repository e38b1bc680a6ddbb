//! Reverses a manual transfer (guarantee P12). The original stays in the journal, and the reversal
//! is a new entry.

use raftpool_proto::command::{Account, MoveFunds, ReverseMove};
use raftpool_proto::ledger as row;
use row::EntryKind;
use row::audit::Change;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::accounting::journal::Subject;
use crate::payments::funds::reclaim::reclaim;
use crate::payments::funds::{check_spendable, spends_own_funds, transfer, waits};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// Transfers the same amount back, also from a miner's payments that have not left. What has left
/// becomes debt.
pub(crate) fn reverse(
    draft: &mut Draft<'_>,
    command: &ReverseMove,
) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    let index = command.index;
    let recorded = draft.get_or_default(&key::audit(index))?;
    let Some(Change::FundsMoved(original)) = recorded.change else {
        return Err(invalid("index", format!("log entry {index} is not a funds transfer")).into());
    };
    if let Some(at) = draft.view().reversal_of(index)? {
        let problem = format!("transfer {index} was already reversed at log index {at}");
        return Err(invalid("index", problem).into());
    }
    draft.begin_entry(EntryKind::FundsMoved, Subject::Pool, &command.reason);
    // A bonus distributes nothing of a move until its wait has ended.
    let is_waiting = draft.view().waiting_move(index)?.is_some_and(|it| it.bonus_atomic > 0);
    if original.to() == Account::Bonus && !is_waiting {
        let entered_index = index.max(recorded.released_index);
        reclaim(draft, entered_index, recorded.time_ms, original.amount_atomic)?;
    }
    let miner = original.miner.clone();
    move_back(draft, command, original)?;
    // A fee withdrawal consists of one transfer from each debited account.
    for further in recorded.more {
        if let Some(Change::FundsMoved(original)) = further.change {
            move_back(draft, command, original)?;
        }
    }
    waits::return_earnings(draft, index, &miner)?;
    let number = draft.entry.index;
    draft.put(key::reversal(index), &row::Reference { number });
    Ok(Outcome::Done)
}

fn move_back(
    draft: &mut Draft<'_>,
    command: &ReverseMove,
    original: MoveFunds,
) -> Result<(), CommandError> {
    let opposite =
        MoveFunds { from: original.to, to: original.from, allows_debt: true, ..original.clone() };
    if spends_own_funds(&opposite) && draft.has_rule(Rule::CashOnly)? {
        check_spendable(draft, &opposite)?;
    }
    waits::debit(draft, &opposite, Some(command.index))?;
    transfer(draft, &opposite)?;
    let reversed = row::MoveReversed { index: command.index, original: Some(original) };
    audit(draft, &command.reason, Change::MoveReversed(reversed))?;
    Ok(())
}

impl LedgerView<'_> {
    /// Returns the log index at which the transfer at `index` was reversed, if any.
    pub fn reversal_of(&self, index: u64) -> ViewResult<Option<u64>> {
        Ok(self.load(key::reversal(index))?.map(|at| at.number))
    }

    /// Returns whether reversing the transfer at `index` may change a miner's balance.
    pub(crate) fn is_move_of_balances(&self, index: u64) -> ViewResult<bool> {
        Ok(match self.load(key::audit(index))?.and_then(|audit| audit.change) {
            Some(Change::FundsMoved(it)) => !it.miner.is_empty() || it.to() == Account::Bonus,
            _ => false,
        })
    }
}
