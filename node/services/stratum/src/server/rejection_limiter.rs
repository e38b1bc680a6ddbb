//! Limits TLS handshakes and graceful closes for rejected connections.
//!
//! Sending an error message over TLS requires a handshake, which is too expensive to perform for
//! every rejected connection. Above the limits, clients get only a TLS alert, or a plain
//! error followed by an immediate close.

use std::num::NonZeroU32;
use std::sync::Arc;

use governor::{DefaultDirectRateLimiter, Quota, RateLimiter};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Maximum number of handshakes per second, and the burst size.
const PER_SECOND_MAX: NonZeroU32 = NonZeroU32::new(20).expect("20 is not 0");
/// Maximum number of concurrent handshakes. Each holds a socket without a connection permit.
const IN_PROGRESS_MAX: usize = 32;

/// Limits the rate and concurrency of handshakes for rejected connections.
pub(crate) struct RejectionLimiter {
    rate: DefaultDirectRateLimiter,
    in_progress: Arc<Semaphore>,
}

impl Default for RejectionLimiter {
    fn default() -> Self {
        Self {
            rate: RateLimiter::direct(Quota::per_second(PER_SECOND_MAX)),
            in_progress: Arc::new(Semaphore::new(IN_PROGRESS_MAX)),
        }
    }
}

impl RejectionLimiter {
    /// Returns a permit for one handshake, which is released on drop.
    pub(super) fn try_acquire(&self) -> Option<OwnedSemaphorePermit> {
        let permit = self.in_progress.clone().try_acquire_owned().ok()?;
        self.rate.check().is_ok().then_some(permit)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::*;

    #[test]
    fn rate_and_concurrency_are_limited() {
        let started = Instant::now();
        let limiter = RejectionLimiter::default();
        // Each permit is dropped at once, so only the rate limits them.
        let granted = (0..100).filter_map(|_| limiter.try_acquire()).count() as u128;
        let refilled = started.elapsed().as_millis() / 50;
        assert!((20..=20 + refilled).contains(&granted), "{granted}");
        let limiter = RejectionLimiter::default();
        let all = limiter.in_progress.clone().try_acquire_many_owned(32);
        assert!(all.is_ok() && limiter.try_acquire().is_none());
        drop(all);
        assert!(limiter.try_acquire().is_some());
    }
}
