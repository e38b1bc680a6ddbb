//! Reversing a move (promise P12). The move stays in the journal, and the reversal is a new entry.

use raftpool_proto::ledger as row;
use row::EntryKind;
use row::audit::Change;

use crate::accounts::funds::transfer;
use crate::audits::audit;
use crate::check::{check_reason, invalid};
use crate::command::{Account, MoveFunds, ReverseMove};
use crate::draft::Draft;
use crate::incentives::reclaim::reclaim;
use crate::journal::Subject;
use crate::reader::{LedgerView, Result as ViewResult};
use crate::stop::Stop;
use crate::{Outcome, key};

/// Moves the same amount back. A miner who has been paid it owes it.
pub(crate) fn reverse(books: &mut Draft<'_>, command: &ReverseMove) -> Result<Outcome, Stop> {
    check_reason(&command.reason)?;
    let index = command.index;
    let recorded = books.get_or_default(&key::audit(index))?;
    let Some(Change::FundsMoved(original)) = recorded.change else {
        return Err(invalid("index", format!("log entry {index} is not a funds transfer")).into());
    };
    if let Some(at) = books.view().reversal_of(index)? {
        let problem = format!("transfer {index} was already reversed at log index {at}");
        return Err(invalid("index", problem).into());
    }
    books.begin_entry(EntryKind::FundsMoved, Subject::Pool, &command.reason);
    if original.to() == Account::Bonus {
        reclaim(books, index, recorded.time_ms, original.amount_atomic)?;
    }
    move_back(books, command, original)?;
    // A withdrawal of fees is one move from each account that it debited.
    for further in recorded.more {
        if let Some(Change::FundsMoved(original)) = further.change {
            move_back(books, command, original)?;
        }
    }
    let number = books.entry.index;
    books.put(key::reversal(index), &row::Reference { number });
    Ok(Outcome::Done)
}

fn move_back(
    books: &mut Draft<'_>,
    command: &ReverseMove,
    original: MoveFunds,
) -> Result<(), Stop> {
    let opposite =
        MoveFunds { from: original.to, to: original.from, allows_debt: true, ..original.clone() };
    transfer(books, &opposite)?;
    let reversed = row::MoveReversed { index: command.index, original: Some(original) };
    audit(books, &command.reason, Change::MoveReversed(reversed))?;
    Ok(())
}

impl LedgerView<'_> {
    /// The log index at which the move of this index was reversed, if it was.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn reversal_of(&self, index: u64) -> ViewResult<Option<u64>> {
        Ok(self.load(key::reversal(index))?.map(|at| at.number))
    }
}
