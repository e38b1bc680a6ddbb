//! Divides a provider's daily limit, so that nobody can silence the operators' alarms (P17, P18).
//!
//! A fifth is reserved for alarms, and everybody shares the rest. Strangers can spend an eighth of
//! that rest, and routine messages leave its last quarter.

use raftpool_proto::command::{NotificationKind, Role};
use raftpool_proto::ledger::{Notification, User};

use super::pacing::is_routine;
use crate::accounting::draft::Draft;
use crate::recipients::quota::{self, POOL, Quota};
use crate::storage::error::CommandError;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// Maximum number of stored notifications. Beyond it, the oldest finished one is evicted.
pub const NOTIFICATIONS_MAX: u64 = 200_000;
/// Maximum number of reports across all users.
pub const REPORTS_MAX: u64 = 1_000_000;

/// The messages that ntfy.sh accepts per UTC day from one IP address, also with a free account's
/// token.
const NTFY_SH_DAILY_MAX: u64 = 250;
/// The room that only alarms have beyond each limit on stored notifications and reports.
const ALARM_RECORDS_MAX: u64 = 10_000;

/// The parts of one provider's daily limit. Those for alarms and for everybody add up to it.
#[derive(Clone, Copy)]
pub(crate) struct Budget {
    alarms: Quota,
    shared: Quota,
    /// The count of `shared`, with a lower limit.
    routine: Quota,
    strangers: Quota,
}

impl Budget {
    /// The operator sets the limit, because SMS messages cost money.
    pub(crate) fn sms(daily_max: u64) -> Self {
        Self::divide(daily_max, quota::SMS_ALARMS, quota::SMS_SHARED, quota::SMS_STRANGERS)
    }

    pub(crate) fn ntfy() -> Self {
        let (alarms, shared) = (quota::NTFY_ALARMS, quota::NTFY_SHARED);
        Self::divide(NTFY_SH_DAILY_MAX, alarms, shared, quota::NTFY_STRANGERS)
    }

    /// Counts a notification. Returns false if the parts that it may use are exhausted.
    pub(crate) fn try_take(
        self,
        draft: &mut Draft<'_>,
        notification: &Notification,
    ) -> Result<bool, CommandError> {
        let kind = notification.kind();
        if kind == NotificationKind::Alarm {
            return Ok(self.alarms.try_take(draft, POOL)? || self.shared.try_take(draft, POOL)?);
        }
        let shared = if is_routine(kind) { self.routine } else { self.shared };
        let is_stranger = draft.view().user(notification.user_id)?.is_none_or(|user| {
            // Such an account can still cause messages at will, for example by logging in.
            user.role() == Role::None && user.addresses.is_empty()
        });
        if is_stranger {
            return Ok(shared.has_room(draft, POOL)?
                && self.strangers.try_take(draft, POOL)?
                && shared.try_take(draft, POOL)?);
        }
        shared.try_take(draft, POOL)
    }

    /// Counts a verification code or a test message, or rejects the command.
    pub(crate) fn take_requested(
        self,
        draft: &mut Draft<'_>,
        user: &User,
    ) -> Result<(), CommandError> {
        if user.role() == Role::None {
            self.strangers.take(draft, POOL)?;
        }
        self.shared.take(draft, POOL)
    }

    /// Remainders go to the alarms, the strangers and the routine messages.
    fn divide(daily_max: u64, alarms: Quota, shared: Quota, strangers: Quota) -> Self {
        let reserved = daily_max.div_ceil(5);
        let rest = daily_max - reserved;
        Self {
            alarms: alarms.with_max(reserved),
            shared: shared.with_max(rest),
            routine: shared.with_max(rest - rest / 4),
            strangers: strangers.with_max(rest.div_ceil(8)),
        }
    }
}

/// Returns how far a record of this kind may exceed a limit on stored records.
pub(crate) fn extra_records(
    draft: &Draft<'_>,
    kind: NotificationKind,
) -> Result<u64, CommandError> {
    let has_own = kind == NotificationKind::Alarm && draft.has_rule(Rule::AlarmBudgets)?;
    Ok(if has_own { ALARM_RECORDS_MAX } else { 0 })
}

impl LedgerView<'_> {
    /// Describes each pool-wide limit on notifications that is exhausted at `now_ms`, such as "160
    /// SMS messages across the pool a day".
    pub fn exhausted_limits(&self, sms_daily_max: u64, now_ms: u64) -> ViewResult<Vec<String>> {
        if !self.has_rule(Rule::AlarmBudgets)? {
            return Ok(Vec::new());
        }
        let reached = |quota: Quota| quota.describe_reached(self, now_ms);
        let mut limits = Vec::new();
        for budget in [Budget::sms(sms_daily_max), Budget::ntfy()] {
            let routine = reached(budget.routine)?.map(|it| format!("{it}, for routine ones"));
            limits.extend(reached(budget.alarms)?);
            limits.extend(reached(budget.shared)?.or(routine));
            limits.extend(reached(budget.strangers)?);
        }
        limits.extend(reached(quota::MESSAGES_PER_POOL)?);
        let outbox = self.outbox()?;
        if outbox.waiting >= NOTIFICATIONS_MAX {
            limits.push(format!("{NOTIFICATIONS_MAX} pending notifications"));
        }
        if outbox.reports >= REPORTS_MAX {
            limits.push(format!("{REPORTS_MAX} reported problems"));
        }
        Ok(limits)
    }
}
