//! When a notification is due, so that routine messages never displace an urgent one (P18).
//!
//! - Payouts and blocks are combined into digests, which use no quota.
//! - Other events are sent immediately within their category's daily quota.
//! - Beyond it, urgent events are sent immediately from a reserve.
//! - The rest is combined: by kind at intervals, or in the day's summary if it is routine or an SMS.
//! - An alarm has the same quota by SMS as on other channels, and never waits for the summary.

use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_proto::command::{Channel, NotificationEvent, NotificationKind};
use raftpool_proto::ledger::Notification;

use super::kinds::is_mandatory;
use crate::accounting::draft::Draft;
use crate::recipients::quota::{self, Quota};
use crate::storage::error::CommandError;
use crate::storage::version::Rule;

/// Maximum number of SMS per user, quota and day.
const SMS_PER_DAY_MAX: u64 = 5;
/// Leaves a quarter of an hour to detect a stop that must be reported within the hour.
const OVER_QUOTA_INTERVAL_MS: u64 = 45 * MINUTE_MS;

/// Schedules one event for the contacts of one user.
#[derive(Clone, Copy)]
pub(super) struct Pacing {
    pub(super) user_id: u64,
    is_urgent: bool,
    has_alarm_budget: bool,
}

impl Pacing {
    /// Classifies an event. Call it once per event, because it counts the stops of each worker.
    pub(super) fn classify(
        draft: &mut Draft<'_>,
        user_id: u64,
        event: &NotificationEvent,
    ) -> Result<Self, CommandError> {
        let is_urgent = match event.kind() {
            _ if !draft.has_rule(Rule::NotificationPacing)? => false,
            NotificationKind::WorkerSilent => {
                let worker = format!("{user_id} {} {}", event.miner, event.worker());
                quota::URGENT_STOPS.try_take(draft, worker.as_bytes())?
            }
            NotificationKind::Alarm => !event.is_resolved,
            NotificationKind::Security | NotificationKind::PayoutHeld => true,
            _ => false,
        };
        let has_alarm_budget =
            event.kind() == NotificationKind::Alarm && draft.has_rule(Rule::AlarmBudgets)?;
        Ok(Self { user_id, is_urgent, has_alarm_budget })
    }

    /// Counts a new notification and returns when it is due, or `None` if the event belongs in the
    /// day's summary. `last` is the contact's previous notification of this kind and coin.
    pub(super) fn schedule(
        self,
        draft: &mut Draft<'_>,
        kind: NotificationKind,
        channel: Channel,
        last: Option<&Notification>,
    ) -> Result<Option<u64>, CommandError> {
        let now_ms = draft.time_ms;
        let after_last = |interval_ms| {
            last.map_or(now_ms, |last| now_ms.max(last.changed_at_ms.saturating_add(interval_ms)))
        };
        if kind == NotificationKind::Overflow {
            return Ok(Some(quota::next_day_ms(now_ms)));
        }
        if !draft.has_rule(Rule::NotificationPacing)? {
            let is_payout = kind == NotificationKind::PayoutSent;
            let due_at_ms = if is_payout { after_last(HOUR_MS) } else { now_ms };
            return Ok(self.try_take(draft, quota_of(kind), channel)?.then_some(due_at_ms));
        }
        if let Some(interval_ms) = digest_interval_ms(kind, channel) {
            return Ok(Some(after_last(interval_ms)));
        }
        if self.try_take(draft, quota_of(kind), channel)? || self.try_reserve(draft, channel)? {
            return Ok(Some(now_ms));
        }
        let waits_for_summary = self.is_rationed(channel) || is_routine(kind);
        Ok((!waits_for_summary).then(|| after_last(OVER_QUOTA_INTERVAL_MS)))
    }

    /// Makes a notification that waits for its interval due now, if the event that joins it is urgent.
    pub(super) fn expedite(
        self,
        draft: &mut Draft<'_>,
        open: &mut Notification,
    ) -> Result<(), CommandError> {
        // A notification with a detail was postponed by the sender, as in quiet hours.
        let waits_for_interval =
            open.due_at_ms > draft.time_ms && open.detail.is_empty() && !is_routine(open.kind());
        if waits_for_interval && self.try_reserve(draft, open.channel())? {
            open.due_at_ms = draft.time_ms;
        }
        Ok(())
    }

    fn try_reserve(self, draft: &mut Draft<'_>, channel: Channel) -> Result<bool, CommandError> {
        let reserve =
            if self.has_alarm_budget { quota::URGENT_ALARMS } else { quota::URGENT_NOTIFICATIONS };
        Ok(self.is_urgent && self.try_take(draft, reserve, channel)?)
    }

    fn is_rationed(self, channel: Channel) -> bool {
        channel == Channel::Sms && !self.has_alarm_budget
    }

    fn try_take(
        self,
        draft: &mut Draft<'_>,
        quota: Quota,
        channel: Channel,
    ) -> Result<bool, CommandError> {
        let quota = if self.is_rationed(channel) { quota.with_max(SMS_PER_DAY_MAX) } else { quota };
        let subject = [&self.user_id.to_be_bytes()[..], &i32::from(channel).to_be_bytes()].concat();
        quota.try_take(draft, &subject)
    }
}

/// Returns the pool's SMS quota for a kind before `Rule::AlarmBudgets`. Routine messages leave its
/// last quarter, rounded down.
pub(crate) fn pool_sms_quota(
    draft: &Draft<'_>,
    kind: NotificationKind,
    daily_max: u64,
) -> Result<Quota, CommandError> {
    let is_limited = is_routine(kind) && draft.has_rule(Rule::NotificationPacing)?;
    Ok(quota::SMS_SHARED.with_max(if is_limited { daily_max - daily_max / 4 } else { daily_max }))
}

pub(super) fn is_routine(kind: NotificationKind) -> bool {
    use NotificationKind::{BlockFound, Overflow, PayoutSent, WorkerBack};
    matches!(kind, PayoutSent | BlockFound | WorkerBack | Overflow)
}

fn digest_interval_ms(kind: NotificationKind, channel: Channel) -> Option<u64> {
    use NotificationKind::{BlockFound, PayoutSent};
    match (kind, channel) {
        // A program may record each payout, and a daily digest lists only the first ten.
        (PayoutSent, Channel::Webhook) => Some(HOUR_MS),
        (PayoutSent, _) | (BlockFound, Channel::Sms) => Some(DAY_MS),
        (BlockFound, _) => Some(HOUR_MS),
        _ => None,
    }
}

fn quota_of(kind: NotificationKind) -> Quota {
    match kind {
        NotificationKind::Alarm => quota::ALARM_NOTIFICATIONS,
        NotificationKind::PayoutSent
        | NotificationKind::PayoutFailed
        | NotificationKind::BlockFound => quota::PAYOUT_NOTIFICATIONS,
        kind if is_mandatory(kind) => quota::SECURITY_NOTIFICATIONS,
        _ => quota::WORKER_NOTIFICATIONS,
    }
}
