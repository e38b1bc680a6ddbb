//! Keeps a contact's newest message true, although deliveries fail and are retried.
//!
//! An alarm replaces the earlier ones that were not delivered, and takes over their events. A
//! worker's "offline" and "back" are each delivered, so the later one waits for the earlier.

use raftpool_base::time::MINUTE_MS;
use raftpool_ledger::command::NotificationKind::{Alarm, WorkerBack, WorkerSilent};
use raftpool_ledger::command::{NotificationEvent, NotificationKind, NotificationResult};
use raftpool_ledger::view::{self, LedgerView, Notification, NotificationState};

use crate::alarms::alarm::keep_latest;
use crate::delivery::postponed;

/// Number of an account's newest notifications that are considered.
const HISTORY_MAX: usize = 200;
/// The longest backoff of a notification for which another waits.
const BLOCKING_BACKOFF_MS: u64 = 10 * MINUTE_MS;
const WORKER_STATES: [NotificationKind; 2] = [WorkerSilent, WorkerBack];

/// Returns the results that postpone a worker's state until an earlier one has been retried.
pub(crate) fn wait_for_earlier(
    view: &LedgerView<'_>,
    notification: &Notification,
    now_ms: u64,
) -> view::Result<Option<Vec<NotificationResult>>> {
    let related = related(view, notification, &WORKER_STATES)?;
    let earlier = related.iter().rfind(|it| {
        it.id < notification.id && it.tries > 0 && it.state() == NotificationState::Waiting
    });
    Ok(earlier.map(|earlier| {
        let wait = |until_ms| postponed(notification, until_ms, "follows an earlier message");
        if earlier.is_claimed {
            return vec![wait(earlier.due_at_ms)];
        }
        let retry_at_ms = earlier.due_at_ms.min(earlier.changed_at_ms + BLOCKING_BACKOFF_MS);
        let retry_at_ms = retry_at_ms.max(now_ms);
        vec![postponed(earlier, retry_at_ms, &earlier.detail), wait(retry_at_ms)]
    }))
}

/// Returns a claimed notification with the events to send, or `None` if a later one replaces it.
pub(crate) fn update(
    view: &LedgerView<'_>,
    notification: &Notification,
) -> view::Result<Option<Notification>> {
    let is_sent = |it: &&Notification| it.state() == NotificationState::Sent;
    let mut updated = notification.clone();
    // A waiting notification also takes events that are newer than those of a later one.
    for sent in related(view, notification, &WORKER_STATES)?.iter().filter(is_sent) {
        updated.facts.retain(|event| !sent.facts.iter().any(|later| overtakes(later, event)));
    }
    for missed in
        related(view, notification, &[Alarm])?.iter().filter(|it| it.id != notification.id)
    {
        if missed.id > notification.id {
            return Ok(None);
        } else if is_sent(&missed) {
            break;
        }
        updated.facts.splice(..0, missed.facts.clone());
        updated.more += missed.more;
    }
    if notification.kind() == Alarm {
        keep_latest(&mut updated);
    }
    Ok((!updated.facts.is_empty() || updated.more > 0).then_some(updated))
}

fn overtakes(later: &NotificationEvent, event: &NotificationEvent) -> bool {
    (&later.miner, &later.worker) == (&event.miner, &event.worker)
        && later.kind != event.kind
        && later.time_ms > event.time_ms
}

/// Returns the contact's notifications of these kinds and the same coin, newest first, if the given
/// one is of such a kind.
fn related(
    view: &LedgerView<'_>,
    notification: &Notification,
    kinds: &[NotificationKind],
) -> view::Result<Vec<Notification>> {
    if !kinds.contains(&notification.kind()) {
        return Ok(Vec::new());
    }
    let mut all = view.user_notifications(notification.user_id, None, HISTORY_MAX)?;
    all.retain(|it| {
        (it.contact_id, it.coin) == (notification.contact_id, notification.coin)
            && kinds.contains(&it.kind())
    });
    Ok(all)
}
