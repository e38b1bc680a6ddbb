//! Pauses and resumes payouts.

use raftpool_proto::ledger as row;

use crate::audits::audit;
use crate::command::PausePayouts;
use crate::draft::Draft;
use crate::payouts::abandon;
use crate::stop::Stop;
use crate::{Outcome, Rejection, key, sales};

/// Pauses or resumes payouts. An incident that the leader paused them for stays recorded
/// afterwards, because resuming means that the operator has accepted it.
pub(crate) fn pause(books: &mut Draft<'_>, command: &PausePayouts) -> Result<Outcome, Stop> {
    if !command.executed_tx_hash.is_empty() {
        abandon::note_executed(books, &command.executed_tx_hash)?;
    }
    if command.unexplained_nonce > 0 {
        books.change(key::payout_head(), |head| {
            head.unexplained_nonce = command.unexplained_nonce;
            Ok(())
        })?;
    }
    if command.paused {
        pause_for(books, command.reason.clone(), command.until_reconciled)?;
    } else {
        if must_reconcile(books)? {
            return Err(Rejection::PayoutsNotReconciled.into());
        }
        sales::gateway::check_payouts_may_resume(books)?;
        books.delete(key::pause());
    }
    audit(books, &command.reason, row::audit::Change::Paused(command.paused))?;
    Ok(Outcome::Done)
}

/// Pauses payouts. A pending requirement to reconcile is preserved.
pub(crate) fn pause_for(
    books: &mut Draft<'_>,
    reason: String,
    until_reconciled: bool,
) -> Result<(), Stop> {
    let pause = row::Pause {
        reason,
        since_ms: books.time_ms,
        until_reconciled: until_reconciled || must_reconcile(books)?,
    };
    books.put(key::pause(), &pause);
    Ok(())
}

fn must_reconcile(books: &Draft<'_>) -> Result<bool, Stop> {
    let pause = books.get_or_default(&key::pause())?;
    Ok(pause.until_reconciled)
}

pub(super) fn check_not_paused(books: &Draft<'_>) -> Result<(), Stop> {
    match books.get(&key::pause())? {
        None => Ok(()),
        Some(_) => Err(Rejection::PayoutsPaused.into()),
    }
}
