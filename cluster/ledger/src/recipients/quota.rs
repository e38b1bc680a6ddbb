//! Cluster-wide daily quotas. Days are in UTC, by ledger time.

use raftpool_base::time::DAY_MS;

use crate::accounting::draft::Draft;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::user::UserRejection;
use crate::storage::reader::{LedgerView, Result as ViewResult};

/// The subject of pool-wide quotas.
pub(crate) const POOL: &[u8] = &[];

/// A daily limit on one kind of action.
#[derive(Clone, Copy)]
pub(crate) struct Quota {
    /// Identifies the quota in storage keys. Must never change or be reused.
    number: u64,
    max: u64,
    what: &'static str,
}

const fn quota(number: u64, max: u64, what: &'static str) -> Quota {
    Quota { number, max, what }
}

pub(crate) const USERS_PER_POOL: Quota = quota(1, 1_000, "new accounts");
pub(crate) const USERS_PER_NETWORK: Quota = quota(2, 10, "new accounts per network");
pub(crate) const CHANGES: Quota = quota(3, 2_000, "changes per account");
pub(crate) const SECURITY_CHANGES: Quota = quota(4, 200, "security changes per account");
pub(crate) const ADDRESS_CHANGES: Quota = quota(5, 200, "address changes per account");
pub(crate) const CONFIRMATIONS: Quota = quota(6, 3, "verification messages per recipient");
pub(crate) const RESETS: Quota = quota(7, 3, "password resets per email address");
pub(crate) const MESSAGES_PER_USER: Quota =
    quota(8, 10, "verification and test messages per account");
pub(crate) const MESSAGES_PER_NETWORK: Quota = quota(9, 30, "requested messages per network");
pub(crate) const MESSAGES_PER_POOL: Quota =
    quota(10, 5_000, "verification and test messages across the pool");
pub(crate) const SMS_PER_USER: Quota = quota(11, 5, "verification and test messages by SMS");
// Separate quotas keep one category of notifications from crowding out another.
pub(crate) const WORKER_NOTIFICATIONS: Quota = quota(12, 20, "worker notifications");
pub(crate) const PAYOUT_NOTIFICATIONS: Quota = quota(13, 20, "payout and block notifications");
pub(crate) const SECURITY_NOTIFICATIONS: Quota = quota(14, 20, "security notifications");
pub(crate) const ALARM_NOTIFICATIONS: Quota = quota(15, 200, "alarm notifications");
pub(crate) const URGENT_NOTIFICATIONS: Quota = quota(21, 20, "additional urgent notifications");
pub(crate) const URGENT_ALARMS: Quota = quota(30, 20, "additional new alarms");
pub(crate) const URGENT_STOPS: Quota = quota(22, 2, "urgent offline reports per worker");
pub(crate) const SECURING_REPORTS: Quota = quota(23, 10, "reports of a secured account");
pub(crate) const LOCK_WARNINGS: Quota = quota(17, 1, "failed login warnings");
pub(crate) const RESETS_PER_PERIOD: Quota = quota(18, 1, "additional resets in 20 minutes");
// Separate quotas keep a stolen password from exhausting the wallet's allowance.
pub(crate) const DESTINATIONS: Quota = quota(19, 20, "new payment destinations per account");
pub(crate) const DESTINATION_SIGNATURES: Quota =
    quota(20, 100, "confirmed payment destinations per account");

// The parts of a provider's daily limit, whose sizes `outbox::budget` sets.
pub(crate) const SMS_SHARED: Quota = quota(16, 0, "SMS messages across the pool");
pub(crate) const SMS_ALARMS: Quota = quota(24, 0, "SMS messages reserved for alarms");
pub(crate) const SMS_STRANGERS: Quota =
    quota(25, 0, "verification and test messages by SMS across the pool");
pub(crate) const NTFY_SHARED: Quota = quota(26, 0, "ntfy messages across the pool");
pub(crate) const NTFY_ALARMS: Quota = quota(27, 0, "ntfy messages reserved for alarms");
pub(crate) const NTFY_STRANGERS: Quota =
    quota(28, 0, "verification and test messages by ntfy across the pool");
/// Marks a notification that has been counted today.
pub(crate) const NTFY_COUNTED: Quota = quota(29, 1, "charges per ntfy message");

/// Returns the time at which the counters next reset.
pub(crate) fn next_day_ms(now_ms: u64) -> u64 {
    (now_ms - now_ms % DAY_MS).saturating_add(DAY_MS)
}

impl Quota {
    pub(crate) fn with_max(self, max: u64) -> Self {
        Self { max, ..self }
    }

    /// Describes the limit if the pool has reached it on the day of `now_ms`.
    pub(crate) fn describe_reached(
        self,
        view: &LedgerView<'_>,
        now_ms: u64,
    ) -> ViewResult<Option<String>> {
        let today = view.load(key::count(now_ms / DAY_MS, self.number, POOL))?;
        let is_reached = today.is_some_and(|today| today.count >= self.max);
        Ok(is_reached.then(|| format!("{} {} a day", self.max, self.what)))
    }

    /// Returns whether a unit is left today.
    pub(crate) fn has_room(self, draft: &Draft<'_>, subject: &[u8]) -> Result<bool, CommandError> {
        Ok(self.used(draft, subject)? < self.max)
    }

    /// Consumes one unit of the quota, or rejects the command if it is exhausted.
    pub(crate) fn take(self, draft: &mut Draft<'_>, subject: &[u8]) -> Result<(), CommandError> {
        if self.try_take(draft, subject)? {
            return Ok(());
        }
        let Self { what, max, .. } = self;
        let until_ms = next_day_ms(draft.time_ms);
        Err(UserRejection::DailyLimitReached { what, max, until_ms }.into())
    }

    /// Returns the number of units consumed today.
    pub(crate) fn used(self, draft: &Draft<'_>, subject: &[u8]) -> Result<u64, CommandError> {
        let key = key::count(draft.time_ms / DAY_MS, self.number, subject);
        Ok(draft.get_or_default(&key)?.count)
    }

    /// Consumes one unit of the quota. Returns false if it is exhausted.
    pub(crate) fn try_take(
        self,
        draft: &mut Draft<'_>,
        subject: &[u8],
    ) -> Result<bool, CommandError> {
        let key = key::count(draft.time_ms / DAY_MS, self.number, subject);
        let mut today = draft.get_or_default(&key)?;
        if today.count >= self.max {
            return Ok(false);
        }
        today.count += 1;
        draft.put(key, &today);
        Ok(true)
    }
}
