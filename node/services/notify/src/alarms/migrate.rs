//! Converts the event of an alarm that was stored before command version 19, which keeps the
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_event_keeps_its_state_severity_stage_and_longest_episode() {
        for (stage, longest_ms, is_resolved, state) in [
            (0, 0, false, Lasting),
            (3, 0, true, Resolved),
            (0, 90_000, false, Recurring),
            (0, 90_000, true, Subsided),
            (REMOVED, 0, true, NodeRemoved),
        ] {
            let kind = NotificationKind::Alarm.into();
            let plain = NotificationEvent { kind, is_resolved, ..NotificationEvent::default() };
            let mut event = NotificationEvent {
                observed: 2,
                expected: stage,
                effective_at_ms: longest_ms,
                ..plain.clone()
            };
            let alarm = Some(AlarmDetails { state: state.into(), severity: 2, stage, longest_ms });
            let expected = NotificationEvent { alarm, ..plain };
            // An event in the current form stays as it is.
            for _ in 0..2 {
                upgrade(&mut event);
                assert_eq!(event, expected);
            }
        }
    }
}
