//! Schedules certificate orders: renewal times and backoff.

use std::time::Duration;

use raftpool_base::backoff::Backoff;
use tokio::time::Instant;

use super::pem::IssuedCertificate;

/// Initial and maximum backoff after a failure. Let's Encrypt allows five failures per hour.
const PAUSE_FIRST: Duration = Duration::from_secs(5 * 60);
const PAUSE_MAX: Duration = Duration::from_secs(12 * 3_600);
/// Minimum delay after a successful order, even if the new certificate is already due. Capped at
/// half the certificate's lifetime.
const PAUSE_AFTER_SUCCESS: Duration = Duration::from_secs(3_600);
/// How long the CA's suggested renewal time is cached.
const RENEWAL_INFO_TTL: Duration = Duration::from_secs(6 * 3_600);

/// Tracks when the leader may order again, and when renewal is due.
#[derive(Default)]
pub(super) struct RenewalSchedule {
    not_before: Option<Instant>,
    failures: u32,
    renewal_info: Option<RenewalInfo>,
}

/// The cached renewal time of one certificate.
struct RenewalInfo {
    certificate_until_ms: u64,
    renew_at_ms: u64,
    cached_until: Instant,
}

impl RenewalSchedule {
    /// Returns whether orders are paused by the backoff or by the CA's `retry_after`.
    pub(super) fn is_paused(&self, retry_after: Option<Instant>) -> bool {
        let until = self.not_before.max(retry_after);
        until.is_some_and(|until| Instant::now() < until)
    }

    /// Returns the cached renewal time for this certificate, if it is still fresh.
    pub(super) fn cached_renewal_ms(&self, issued: &IssuedCertificate) -> Option<u64> {
        let is_current = |renewal_info: &RenewalInfo| {
            renewal_info.certificate_until_ms == issued.until_ms
                && Instant::now() < renewal_info.cached_until
        };
        let renewal_info =
            self.renewal_info.as_ref().filter(|renewal_info| is_current(renewal_info))?;
        Some(renewal_info.renew_at_ms)
    }

    /// Caches and returns the CA's suggested renewal time, capped at the default renewal time.
    pub(super) fn cache_renewal(&mut self, issued: &IssuedCertificate, renew_at_ms: u64) -> u64 {
        let renew_at_ms = renew_at_ms.min(issued.renew_by_ms());
        self.renewal_info = Some(RenewalInfo {
            certificate_until_ms: issued.until_ms,
            renew_at_ms,
            cached_until: Instant::now() + RENEWAL_INFO_TTL,
        });
        renew_at_ms
    }

    pub(super) fn succeeded(&mut self, issued: &IssuedCertificate) {
        let half_life = Duration::from_millis((issued.until_ms - issued.from_ms) / 2);
        self.failures = 0;
        self.not_before = Some(Instant::now() + PAUSE_AFTER_SUCCESS.min(half_life));
    }

    /// Records a failure and returns the backoff.
    pub(super) fn failed(&mut self) -> Duration {
        let pause = Backoff::new(PAUSE_FIRST, PAUSE_MAX).delay(self.failures);
        self.failures += 1;
        self.not_before = Some(Instant::now() + pause);
        pause
    }
}

#[cfg(test)]
mod tests {
    use super::super::pem::tests::self_signed_pem;
    use super::*;

    #[test]
    fn backoff_doubles_up_to_twelve_hours() {
        let mut schedule = RenewalSchedule::default();
        let pauses: Vec<u64> = (0..8).map(|_| schedule.failed().as_secs() / 60).collect();
        assert_eq!(pauses, [5, 10, 20, 40, 80, 160, 320, 640]);
        assert_eq!(schedule.failed(), PAUSE_MAX);
        schedule.succeeded(
            &IssuedCertificate::read(&self_signed_pem(&["pool.example"], 2027)).unwrap(),
        );
        assert!(schedule.is_paused(None));
        assert_eq!(schedule.failed(), PAUSE_FIRST);
    }
}
