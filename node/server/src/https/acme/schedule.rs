//! What the leader still has to do, why its last attempt failed, and when it may try again. Every
//! member stores a copy, so that all of it outlasts a restart and a change of leader.
//!
//! A member of the previous release drops the fields that it does not know, and keeps the stamp.

use std::collections::BTreeMap;
use std::time::Duration;

use raftpool_base::backoff::Backoff;
use raftpool_base::time::{DAY_MS, HOUR_MS};
use serde::{Deserialize, Serialize};

use super::account::StoredAccount;
use super::inventory::HeldCertificate;
use super::order::PendingOrder;
use super::plan::Wanted;
use crate::terminal::formatting::{date_time, sanitize};

/// The pause after a failure. Let's Encrypt allows five failures per hour.
const BACKOFF: Backoff = Backoff::new(Duration::from_secs(5 * 60), Duration::from_secs(12 * 3_600));
/// The pause after a success, even if the new certificate is already due.
const PAUSE_AFTER_SUCCESS_MS: u64 = HOUR_MS;
/// No pause of the pool's own exceeds this fraction of the certificate's lifetime.
const PAUSES_PER_LIFETIME: u64 = 25;
/// Upper limit for the CA's `Retry-After`.
const RETRY_AFTER_MS_MAX: u64 = DAY_MS;

/// The CA's reason for each name that it has not accepted.
pub(super) type FailedNames = BTreeMap<String, String>;

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Schedule {
    /// Grows with every change. Of two copies, that with the greater value wins.
    pub(super) changed_at_ms: u64,
    /// Whether the certificate must be replaced, whatever its age.
    pub(super) is_requested: bool,
    /// The operators' latest requests, oldest first.
    pub(super) request_ids: Vec<u64>,
    /// The order that must be finished before another one is created.
    pub(super) order: Option<PendingOrder>,
    pub(super) inventory: Vec<HeldCertificate>,
    /// What to invalidate once the certificate is replaced, in order.
    pub(super) retirements: Vec<Retirement>,
    /// What could not be retired since the latest request, and why.
    pub(super) rejection: Option<String>,
    pub(super) pause_until_ms: u64,
    pub(super) failure: Failure,
    attempted: Wanted,
    /// Number of consecutive failures.
    failures: u32,
    /// The end of the CA's `Retry-After` period.
    retry_at_ms: u64,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Retirement {
    Certificate { account: StoredAccount, der: Vec<u8> },
    Account(StoredAccount),
}

/// What went wrong in an attempt.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Failure {
    pub(super) names: FailedNames,
    pub(super) error: Option<String>,
}

/// The result of an attempt.
#[derive(Default)]
pub(super) struct Attempt {
    pub(super) failure: Failure,
    pub(super) retry_after: Option<Duration>,
    /// The lifetime of the certificate that the pool now has.
    pub(super) lifetime_ms: Option<u64>,
}

impl Schedule {
    /// Returns whether the next attempt must wait. A new name, or a member that has restarted or
    /// returned, may end a failure, so then only the CA's own limit applies.
    pub(super) fn is_paused(&self, wanted: &Wanted, now_ms: u64) -> bool {
        let attempted = &self.attempted;
        let is_waiting = wanted.is_within(attempted) && is_ahead(self.pause_until_ms, now_ms);
        wanted.directory == attempted.directory && (is_waiting || self.is_limited(now_ms))
    }

    /// Returns whether the CA has asked the pool to wait.
    pub(super) fn is_limited(&self, now_ms: u64) -> bool {
        is_ahead(self.retry_at_ms, now_ms)
    }

    pub(super) fn record(&mut self, wanted: &Wanted, attempt: Attempt, now_ms: u64) {
        if wanted.directory != self.attempted.directory {
            self.failures = 0;
        }
        let in_ms = |pause: Duration| u64::try_from(pause.as_millis()).unwrap_or(u64::MAX);
        let (pause_ms, failures) = if attempt.failure.is_empty() {
            (PAUSE_AFTER_SUCCESS_MS, 0)
        } else {
            (in_ms(BACKOFF.delay(self.failures)), self.failures.saturating_add(1))
        };
        let pause_ms_max = attempt.lifetime_ms.map_or(u64::MAX, |it| it / PAUSES_PER_LIFETIME);
        self.pause_until_ms = now_ms + pause_ms.min(pause_ms_max);
        self.retry_at_ms =
            attempt.retry_after.map_or(0, |it| now_ms + in_ms(it).min(RETRY_AFTER_MS_MAX));
        self.failures = failures;
        self.failure = attempt.failure;
        self.attempted = wanted.clone();
    }

    /// Adds to what could not be retired.
    pub(super) fn reject(&mut self, reason: &str) {
        let reason = sanitize(reason);
        tracing::error!(reason, "cannot retire a former API certificate or account");
        let earlier = self.rejection.take().map_or_else(String::new, |it| it + "; ");
        self.rejection = Some(format!("{earlier}{reason}"));
    }

    /// Forgets a failure, because nothing is left to do.
    pub(super) fn settle(&mut self) {
        (self.failures, self.failure) = (0, Failure::default());
    }

    /// Describes the last attempt's failure for operators.
    pub(super) fn problem(&self) -> Option<String> {
        if self.failure.is_empty() {
            return None;
        }
        let names = self.failure.names.iter();
        let names = names.map(|(name, reason)| format!("the CA cannot validate {name}: {reason}"));
        let causes = sanitize(
            &Vec::from_iter(self.failure.error.clone().into_iter().chain(names)).join("; "),
        );
        let name = self.attempted.names.first()?;
        let next = date_time(self.pause_until_ms.max(self.retry_at_ms));
        // The causes come last, because an alarm cuts a long text short.
        Some(format!("an order for {name} has failed, and the next attempt is at {next}: {causes}"))
    }
}

impl Failure {
    fn is_empty(&self) -> bool {
        self.names.is_empty() && self.error.is_none()
    }
}

/// A time beyond twice the longest pause comes from a wrong clock, and must not stop renewals.
fn is_ahead(until_ms: u64, now_ms: u64) -> bool {
    (1..2 * RETRY_AFTER_MS_MAX).contains(&until_ms.saturating_sub(now_ms))
}

#[cfg(test)]
mod tests {
    use raftpool_base::time::MINUTE_MS;

    use super::*;

    fn wanted() -> Wanted {
        Wanted { directory: "ca".into(), names: vec!["pool.example".into()], instances: [1].into() }
    }

    fn failed() -> Attempt {
        let failure = Failure { error: Some("too many orders".into()), ..Failure::default() };
        Attempt { failure, ..Attempt::default() }
    }

    #[test]
    fn backoff_doubles_up_to_twelve_hours_and_less_for_short_lifetimes() {
        let mut schedule = Schedule::default();
        let mut minutes_after = |attempt| {
            schedule.record(&wanted(), attempt, 0);
            schedule.pause_until_ms / MINUTE_MS
        };
        let pauses = Vec::from_iter((0..9).map(|_| minutes_after(failed())));
        assert_eq!(pauses, [5, 10, 20, 40, 80, 160, 320, 640, 720]);
        assert_eq!(minutes_after(Attempt { lifetime_ms: Some(6 * DAY_MS), ..failed() }), 345);
        assert_eq!(minutes_after(Attempt::default()), 60);
        assert_eq!(minutes_after(failed()), 5);
    }

    #[test]
    fn restart_or_new_name_ends_the_backoff_but_only_another_ca_ends_retry_after() {
        let restarted = Wanted { instances: [2].into(), ..wanted() };
        let renamed = Wanted { names: vec!["www.example".into()], ..wanted() };
        let moved = Wanted { directory: "other".into(), ..wanted() };
        let all = [wanted(), restarted, renamed, moved];
        let paused = |it: &Schedule, now_ms| all.each_ref().map(|one| it.is_paused(one, now_ms));
        let mut schedule = Schedule::default();
        schedule.record(&wanted(), failed(), 0);
        assert_eq!(paused(&schedule, 1), [true, false, false, false]);

        let retry_after = Some(Duration::from_millis(20 * HOUR_MS));
        schedule.record(&wanted(), Attempt { retry_after, ..failed() }, 0);
        assert_eq!(paused(&schedule, 20 * HOUR_MS - 1), [true, true, true, false]);
        assert_eq!(paused(&schedule, 20 * HOUR_MS), [false; 4]);
        assert_eq!(
            schedule.problem().unwrap(),
            "an order for pool.example has failed, and the next attempt is at 1970-01-01 20:00 UTC: \
             too many orders"
        );

        schedule.record(&wanted(), Attempt { retry_after, ..failed() }, 365 * DAY_MS);
        assert_eq!(paused(&schedule, 0), [false; 4], "the clock was a year ahead");
    }
}
