//! How often something may be done on one day (UTC, by the ledger's time), counted for all nodes.

use crate::draft::Draft;
use crate::stop::Stop;
use crate::{UserRejection, key};

pub(crate) const HOUR_MS: u64 = 3_600_000;
pub(crate) const DAY_MS: u64 = 24 * HOUR_MS;

/// Who is counted when it is everybody together.
pub(crate) const POOL: &[u8] = &[];

/// One thing that is counted.
#[derive(Clone, Copy)]
pub(crate) struct Quota {
    /// Part of its keys, given once and for ever.
    number: u64,
    max: u64,
    what: &'static str,
}

const fn quota(number: u64, max: u64, what: &'static str) -> Quota {
    Quota { number, max, what }
}

pub(crate) const USERS_OF_POOL: Quota = quota(1, 1_000, "new accounts");
pub(crate) const USERS_OF_NETWORK: Quota = quota(2, 10, "new accounts per network");
pub(crate) const CHANGES: Quota = quota(3, 2_000, "changes per account");
pub(crate) const GUARDED_CHANGES: Quota = quota(4, 200, "security changes per account");
pub(crate) const OWNERS_CHANGES: Quota = quota(5, 200, "address changes per account");
pub(crate) const CONFIRMATIONS: Quota = quota(6, 3, "verification messages per recipient");
pub(crate) const RESETS: Quota = quota(7, 3, "password resets per email address");
pub(crate) const MESSAGES_OF_USER: Quota =
    quota(8, 10, "verification and test messages per account");
pub(crate) const MESSAGES_OF_NETWORK: Quota = quota(9, 30, "requested messages per network");
pub(crate) const MESSAGES_OF_POOL: Quota =
    quota(10, 5_000, "verification and test messages across the pool");
pub(crate) const SMS_OF_USER: Quota = quota(11, 5, "verification and test messages by SMS");
// Counted apart, so that many notices of one sort do not crowd out another.
pub(crate) const NOTICES_OF_WORK: Quota = quota(12, 20, "worker notifications");
pub(crate) const NOTICES_OF_MONEY: Quota = quota(13, 20, "payout and block notifications");
pub(crate) const NOTICES_OF_SECURITY: Quota = quota(14, 20, "security notifications");
pub(crate) const NOTICES_OF_ALARMS: Quota = quota(15, 200, "alarm notifications");
pub(crate) const LOCK_WARNINGS: Quota = quota(17, 1, "failed login warnings");
pub(crate) const RESETS_OF_PERIOD: Quota = quota(18, 1, "additional resets in 20 minutes");
// Counted apart, so that a stolen password cannot use up what the wallet needs.
pub(crate) const DESTINATIONS: Quota = quota(19, 20, "new payment destinations per account");
pub(crate) const DESTINATION_SIGNATURES: Quota =
    quota(20, 100, "confirmed payment destinations per account");

/// The operator says how many, because they cost money.
pub(crate) const fn sms_of_pool(max: u64) -> Quota {
    quota(16, max, "SMS messages across the pool")
}

/// When counts begin anew.
pub(crate) fn next_day_ms(now_ms: u64) -> u64 {
    (now_ms - now_ms % DAY_MS).saturating_add(DAY_MS)
}

impl Quota {
    pub(crate) fn at_most(self, max: u64) -> Self {
        Self { max, ..self }
    }

    /// Counts one more, or refuses the command.
    pub(crate) fn take(self, books: &mut Draft<'_>, who: &[u8]) -> Result<(), Stop> {
        if self.try_take(books, who)? {
            return Ok(());
        }
        let Self { what, max, .. } = self;
        let until_ms = next_day_ms(books.time_ms);
        Err(UserRejection::TooOften { what, max, until_ms }.into())
    }

    /// How many were counted today.
    pub(crate) fn used(self, books: &Draft<'_>, who: &[u8]) -> Result<u64, Stop> {
        let key = key::count(books.time_ms / DAY_MS, self.number, who);
        Ok(books.get_or_default(&key)?.count)
    }

    /// Counts one more; whether there was room for it.
    pub(crate) fn try_take(self, books: &mut Draft<'_>, who: &[u8]) -> Result<bool, Stop> {
        let key = key::count(books.time_ms / DAY_MS, self.number, who);
        let mut today = books.get_or_default(&key)?;
        if today.count >= self.max {
            return Ok(false);
        }
        today.count += 1;
        books.put(key, &today);
        Ok(true)
    }
}
