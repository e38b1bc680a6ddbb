//! Schedules certificate orders: renewal times and backoff.

use std::time::Duration;

use tokio::time::Instant;

use super::pem::Issued;

/// Initial and maximum backoff after a failure. Let's Encrypt allows five failures per hour.
const PAUSE_FIRST: Duration = Duration::from_secs(5 * 60);
const PAUSE_MAX: Duration = Duration::from_secs(12 * 3_600);
/// Minimum delay after a successful order, even if the new certificate is already due. Capped at
/// half the certificate's lifetime.
const PAUSE_AFTER_SUCCESS: Duration = Duration::from_secs(3_600);
/// How long the CA's suggested renewal time is cached.
const ADVICE_INTERVAL: Duration = Duration::from_secs(6 * 3_600);

/// Tracks when the leader may order again, and when renewal is due.
#[derive(Default)]
pub(super) struct Plan {
    not_before: Option<Instant>,
    failures: u32,
    advice: Option<Advice>,
}

/// The cached renewal time of one certificate.
struct Advice {
    of_certificate_until_ms: u64,
    renew_at_ms: u64,
    good_until: Instant,
}

impl Plan {
    /// Returns whether orders are paused by the backoff or by the CA's `retry_after`.
    pub(super) fn is_pausing(&self, refused_until: Option<Instant>) -> bool {
        let until = self.not_before.max(refused_until);
        until.is_some_and(|until| Instant::now() < until)
    }

    /// Returns the cached renewal time for this certificate, if it is still fresh.
    pub(super) fn advised_ms(&self, issued: &Issued) -> Option<u64> {
        let is_good = |advice: &Advice| {
            advice.of_certificate_until_ms == issued.until_ms && Instant::now() < advice.good_until
        };
        let advice = self.advice.as_ref().filter(|advice| is_good(advice))?;
        Some(advice.renew_at_ms)
    }

    /// Caches and returns the CA's suggested renewal time, capped at the default renewal time.
    pub(super) fn advise(&mut self, issued: &Issued, renew_at_ms: u64) -> u64 {
        let renew_at_ms = renew_at_ms.min(issued.old_at_ms());
        self.advice = Some(Advice {
            of_certificate_until_ms: issued.until_ms,
            renew_at_ms,
            good_until: Instant::now() + ADVICE_INTERVAL,
        });
        renew_at_ms
    }

    pub(super) fn succeeded(&mut self, issued: &Issued) {
        let half_life = Duration::from_millis((issued.until_ms - issued.from_ms) / 2);
        self.failures = 0;
        self.not_before = Some(Instant::now() + PAUSE_AFTER_SUCCESS.min(half_life));
    }

    /// Records a failure and returns the backoff.
    pub(super) fn failed(&mut self) -> Duration {
        let pause = PAUSE_FIRST.saturating_mul(2_u32.saturating_pow(self.failures));
        let pause = pause.min(PAUSE_MAX);
        self.failures += 1;
        self.not_before = Some(Instant::now() + pause);
        pause
    }
}

#[cfg(test)]
mod tests {
    use super::super::pem::tests::made;
    use super::*;

    #[test]
    fn each_failure_makes_the_next_pause_longer_up_to_half_a_day() {
        let mut plan = Plan::default();
        let pauses: Vec<u64> = (0..8).map(|_| plan.failed().as_secs() / 60).collect();
        assert_eq!(pauses, [5, 10, 20, 40, 80, 160, 320, 640]);
        assert_eq!(plan.failed(), PAUSE_MAX);
        plan.succeeded(&Issued::read(&made(&["pool.example"], 2027)).unwrap());
        assert!(plan.is_pausing(None));
        assert_eq!(plan.failed(), PAUSE_FIRST);
    }
}
