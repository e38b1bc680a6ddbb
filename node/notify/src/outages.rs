//! Detects transports on which all deliveries fail, so that the operator can be alerted.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::{Failure, FailureKind, Way};

/// Number of consecutive failures that count as an outage. For transports with user-supplied
/// servers, they must come from distinct accounts, because one failing webhook concerns only its
/// owner.
const FAILURES: usize = 3;
/// Longer than the maximum backoff between two attempts.
const FORGOTTEN_AFTER_MS: u64 = 5 * 3_600_000;

#[derive(Default)]
pub(crate) struct Outages(Mutex<HashMap<&'static str, Streak>>);

#[derive(Default)]
struct Streak {
    failures: usize,
    users: BTreeSet<u64>,
    newest_at_ms: u64,
    newest_words: String,
}

impl Outages {
    pub(crate) fn note(&self, way: Way, user_id: u64, sent: &Result<(), Failure>, now_ms: u64) {
        let mut streaks = self.lock();
        let failure = match sent {
            Ok(()) => return drop(streaks.remove(way.label())),
            Err(failure) if matches!(failure.kind, FailureKind::Refused | FailureKind::Gone) => {
                return;
            }
            Err(failure) => failure,
        };
        let streak = streaks.entry(way.label()).or_default();
        let is_own_server = matches!(way, Way::Mail | Way::Sms | Way::Telegram);
        if streak.failures < FAILURES && (is_own_server || streak.users.insert(user_id)) {
            streak.failures += 1;
        }
        streak.newest_at_ms = now_ms;
        streak.newest_words.clone_from(&failure.words);
    }

    pub(crate) fn describe(&self, now_ms: u64) -> Option<String> {
        let mut streaks = self.lock();
        streaks.retain(|_, streak| now_ms < streak.newest_at_ms + FORGOTTEN_AFTER_MS);
        let failing = streaks.iter().filter(|(_, it)| it.failures >= FAILURES);
        let lines: BTreeSet<_> = failing
            .map(|(way, it)| format!("all {way} notifications are failing: {}", it.newest_words))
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
