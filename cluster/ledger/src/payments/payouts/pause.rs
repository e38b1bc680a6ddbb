//! Pauses and resumes payouts.

use raftpool_proto::command::{PausePayouts, StopKind};
use raftpool_proto::ledger as row;

use crate::accounting::audits::audit;
use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::accounting::losses::is_lost;
use crate::payments::payouts::abandon;
use crate::payments::sales;
use crate::payments::stops::{self, Stop};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// Adds or ends a pause. An incident that the leader paused payouts for stays recorded afterwards,
/// because ending that pause means that the operator has accepted it.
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
    let change = if command.paused {
        pause_for(draft, kind_of(command), command.reason.clone(), command.until_reconciled)?;
        Some(row::audit::Change::Paused(true))
    } else if draft.has_rule(Rule::NamedStops)? {
        end(draft, command.pause_id)?
    } else {
        check_may_resume(draft)?;
        draft.delete(key::pause());
        Some(row::audit::Change::Paused(false))
    };
    if let Some(change) = change {
        audit(draft, &command.reason, change)?;
    }
    Ok(Outcome::Done)
}

fn kind_of(command: &PausePayouts) -> StopKind {
    if command.until_reconciled {
        StopKind::Restore
    } else if is_incident(command) {
        StopKind::Audit
    } else {
        StopKind::Operator
    }
}

/// Returns whether a command reports an on-chain event or a restore of the ledger.
pub(crate) fn is_incident(command: &PausePayouts) -> bool {
    command.until_reconciled
        || command.is_by_audit
        || command.unexplained_nonce > 0
        || !command.executed_tx_hash.is_empty()
}

/// Pauses payouts. A pending requirement to reconcile is preserved.
pub(crate) fn pause_for(
    draft: &mut Draft<'_>,
    kind: StopKind,
    reason: String,
    until_reconciled: bool,
) -> Result<(), CommandError> {
    let blank = row::Pause { since_ms: draft.time_ms, ..row::Pause::default() };
    let mut pause = draft.get(&key::pause())?.unwrap_or(blank);
    pause.until_reconciled |= until_reconciled;
    if draft.has_rule(Rule::NamedStops)? {
        stops::place(&mut pause.stops, stops::new(draft, kind, reason))?;
        pause.reason = stops::reasons(&pause.stops);
    } else {
        (pause.reason, pause.since_ms) = (reason, draft.time_ms);
    }
    draft.put(key::pause(), &pause);
    Ok(())
}

/// Replaces the reason of the restore's pause.
pub(super) fn reword_restore(pause: &mut row::Pause, reason: String) {
    if pause.stops.is_empty() {
        pause.reason = reason;
    } else if let Some(stop) = pause.stops.iter_mut().find(|it| it.kind() == StopKind::Restore) {
        stop.reason = reason;
        pause.reason = stops::reasons(&pause.stops);
    }
}

/// Ends one pause, and returns the change for the audit log, if there is one.
fn end(draft: &mut Draft<'_>, id: u64) -> Result<Option<row::audit::Change>, CommandError> {
    let mut pause = draft.get_or_default(&key::pause())?;
    let ended = match stops::take(&mut pause.stops, id, draft.author, "pause") {
        Ok(Some(ended)) => ended,
        Ok(None) => return Ok(None),
        Err(rejection) => {
            // Naming a pause may not be the next step.
            check_may_resume(draft)?;
            return Err(rejection.into());
        }
    };
    if pause.stops.is_empty() || ended.kind() != StopKind::Operator {
        check_may_resume(draft)?;
    }
    if pause.stops.is_empty() {
        draft.delete(key::pause());
        return Ok(Some(row::audit::Change::Paused(false)));
    }
    pause.reason = stops::reasons(&pause.stops);
    draft.put(key::pause(), &pause);
    Ok(Some(row::audit::Change::PauseEnded(ended.id)))
}

fn check_may_resume(draft: &Draft<'_>) -> Result<(), CommandError> {
    if draft.view().must_reconcile_payouts()? {
        return Err(Rejection::PayoutsNotReconciled.into());
    }
    if draft.view().differences()?.iter().any(is_lost) {
        let problem = "the chain has dropped final blocks or payouts: reverse them first \
                       (`raftpool payout reconcile`)";
        return Err(invalid("paused", problem).into());
    }
    sales::gateway::check_payouts_may_resume(draft)
}

/// Gives a pause from before [`Rule::NamedStops`] an ID. It may have replaced any other, so it has
/// no author, and must be named.
pub(crate) fn name_existing(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    if let Some(mut pause) = draft.get(&key::pause())? {
        pause.stops = vec![Stop { id: 1, ..unnamed(&pause) }];
        draft.put(key::pause(), &pause);
    }
    Ok(())
}

fn unnamed(pause: &row::Pause) -> Stop {
    Stop { reason: pause.reason.clone(), since_ms: pause.since_ms, ..Stop::default() }
}

pub(super) fn check_not_paused(draft: &Draft<'_>) -> Result<(), CommandError> {
    match draft.get(&key::pause())? {
        None => Ok(()),
        Some(_) => Err(Rejection::PayoutsPaused.into()),
    }
}

impl LedgerView<'_> {
    /// Lists the pauses, oldest first.
    pub fn pauses(&self) -> ViewResult<Vec<Stop>> {
        Ok(match self.load(key::pause())? {
            None => Vec::new(),
            Some(pause) if pause.stops.is_empty() => vec![unnamed(&pause)],
            Some(pause) => pause.stops,
        })
    }
}
