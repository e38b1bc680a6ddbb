//! Pauses and resumes payouts.

use raftpool_proto::command::PausePayouts;
use raftpool_proto::ledger as row;

use crate::accounting::audits::audit;
use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::accounting::losses::is_lost;
use crate::payments::payouts::abandon;
use crate::payments::sales;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};

/// Pauses or resumes payouts. An incident that the leader paused them for stays recorded
/// afterwards, because resuming means that the operator has accepted it.
pub(crate) fn pause(
    draft: &mut Draft<'_>,
    command: &PausePayouts,
) -> Result<Outcome, CommandError> {
    if !command.executed_tx_hash.is_empty() {
        abandon::record_executed(draft, &command.executed_tx_hash)?;
    }
    if command.unexplained_nonce > 0 {
        draft.change(key::payout_head(), |head| {
            head.unexplained_nonce = command.unexplained_nonce;
            Ok(())
        })?;
    }
    if command.paused {
        pause_for(draft, command.reason.clone(), command.until_reconciled)?;
    } else {
        if must_reconcile(draft)? {
            return Err(Rejection::PayoutsNotReconciled.into());
        }
        if draft.view().differences()?.iter().any(is_lost) {
            let problem = "the chain has dropped final blocks or payouts: reverse them first \
                           (`raftpool payout reconcile`)";
            return Err(invalid("paused", problem).into());
        }
        sales::gateway::check_payouts_may_resume(draft)?;
        draft.delete(key::pause());
    }
    audit(draft, &command.reason, row::audit::Change::Paused(command.paused))?;
    Ok(Outcome::Done)
}

/// Pauses payouts. A pending requirement to reconcile is preserved.
pub(crate) fn pause_for(
    draft: &mut Draft<'_>,
    reason: String,
    until_reconciled: bool,
) -> Result<(), CommandError> {
    let pause = row::Pause {
        reason,
        since_ms: draft.time_ms,
        until_reconciled: until_reconciled || must_reconcile(draft)?,
    };
    draft.put(key::pause(), &pause);
    Ok(())
}

fn must_reconcile(draft: &Draft<'_>) -> Result<bool, CommandError> {
    let pause = draft.get_or_default(&key::pause())?;
    Ok(pause.until_reconciled)
}

pub(super) fn check_not_paused(draft: &Draft<'_>) -> Result<(), CommandError> {
    match draft.get(&key::pause())? {
        None => Ok(()),
        Some(_) => Err(Rejection::PayoutsPaused.into()),
    }
}
