//! Detects transports on which all deliveries fail, so that the operator can be alerted.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::{Failure, FailureKind, Transport};

/// Number of consecutive failures that count as an outage. For transports with user-supplied
/// servers, they must come from distinct accounts, because one failing webhook concerns only its
/// owner.
const OUTAGE_FAILURES_MIN: usize = 3;
/// Longer than the maximum backoff between two attempts.
const STREAK_TTL_MS: u64 = 5 * 3_600_000;

#[derive(Default)]
pub(crate) struct Outages(Mutex<HashMap<&'static str, Streak>>);

#[derive(Default)]
struct Streak {
    failures: usize,
    users: BTreeSet<u64>,
    last_at_ms: u64,
    last_detail: String,
}

impl Outages {
    pub(crate) fn record(
        &self,
        transport: Transport,
        user_id: u64,
        sent: &Result<(), Failure>,
        now_ms: u64,
    ) {
        let mut streaks = self.lock();
        let failure = match sent {
            Ok(()) => return drop(streaks.remove(transport.label())),
            Err(failure) if matches!(failure.kind, FailureKind::Rejected | FailureKind::Gone) => {
                return;
            }
            Err(failure) => failure,
        };
        let streak = streaks.entry(transport.label()).or_default();
        let is_own_server =
            matches!(transport, Transport::Mail | Transport::Sms | Transport::Telegram);
        if streak.failures < OUTAGE_FAILURES_MIN && (is_own_server || streak.users.insert(user_id))
        {
            streak.failures += 1;
        }
        streak.last_at_ms = now_ms;
        streak.last_detail.clone_from(&failure.detail);
    }

    pub(crate) fn describe(&self, now_ms: u64) -> Option<String> {
        let mut streaks = self.lock();
        streaks.retain(|_, streak| now_ms < streak.last_at_ms + STREAK_TTL_MS);
        let failing = streaks.iter().filter(|(_, it)| it.failures >= OUTAGE_FAILURES_MIN);
        let lines: BTreeSet<_> = failing
            .map(|(transport, it)| {
                format!("all {transport} notifications are failing: {}", it.last_detail)
            })
            .collect();
        (!lines.is_empty()).then(|| Vec::from_iter(lines).join("; "))
    }

    pub(crate) fn clear(&self) {
        self.lock().clear();
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<&'static str, Streak>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
