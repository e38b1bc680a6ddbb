//! Converts the event of an alarm from and to its form before `Rule::TypedAlarms`, which keeps the
//! severity in `observed`, the stage in `expected` and the longest episode in `effective_at_ms`.

use std::mem::take;

use raftpool_ledger::command::AlarmState::{Lasting, NodeRemoved, Recurring, Resolved, Subsided};
use raftpool_ledger::command::{AlarmDetails, NotificationEvent, NotificationKind};

/// The stage that stands for [`NodeRemoved`].
const REMOVED: u64 = u64::MAX;

/// Gives a stored event the current form.
pub(crate) fn upgrade(event: &mut NotificationEvent) {
    if event.kind() != NotificationKind::Alarm || event.alarm.is_some() {
        return;
    }
    let (stage, longest_ms) = (take(&mut event.expected), take(&mut event.effective_at_ms));
    let state = match (event.is_resolved, longest_ms) {
        _ if stage == REMOVED => NodeRemoved,
        (false, 0) => Lasting,
        (false, _) => Recurring,
        (true, 0) => Resolved,
        (true, _) => Subsided,
    };
    let severity = take(&mut event.observed).try_into().unwrap_or(0);
    event.alarm = Some(AlarmDetails { state: state.into(), severity, stage, longest_ms });
}

/// Gives an event the form that every node knows until the upgrade is finalized.
pub(super) fn downgrade(event: &mut NotificationEvent) {
    let Some(alarm) = event.alarm.take() else { return };
    event.observed = alarm.severity() as u64;
    event.expected = if alarm.state() == NodeRemoved { REMOVED } else { alarm.stage };
    if matches!(alarm.state(), Recurring | Subsided) {
        event.effective_at_ms = alarm.longest_ms.max(1);
    }
}
