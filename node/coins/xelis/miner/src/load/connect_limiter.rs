//! Limits connection attempts by rate or by concurrency.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::Instant;

/// Issues permits to connect.
pub(super) struct ConnectLimiter {
    /// The interval between attempts, and the time of the next one.
    rate: Option<(Duration, Mutex<Instant>)>,
    concurrency: Semaphore,
}

/// Permission to connect now.
pub(super) struct ConnectPermit<'a> {
    /// The scheduled start. Connection time is measured from here, so that a slow pool cannot hide
    /// its latency by delaying attempts.
    pub(super) due: Instant,
    _permit: Option<SemaphorePermit<'a>>,
}

impl ConnectLimiter {
    pub(super) fn new(per_second: Option<f64>, concurrency: usize) -> Self {
        let rate = per_second.map(|rate| {
            let interval = Duration::from_secs_f64(1.0 / rate);
            (interval, Mutex::new(Instant::now()))
        });
        Self { rate, concurrency: Semaphore::new(concurrency) }
    }

    /// Waits for a permit.
    pub(super) async fn next_permit(&self) -> ConnectPermit<'_> {
        let Some((interval, next)) = &self.rate else {
            // The semaphore is never closed.
            let permit = self.concurrency.acquire().await.ok();
            return ConnectPermit { due: Instant::now(), _permit: permit };
        };
        let due = {
            let mut next = next.lock();
            // Unused permits do not accumulate.
            let due = (*next).max(Instant::now());
            *next = due + *interval;
            due
        };
        tokio::time::sleep_until(due).await;
        ConnectPermit { due, _permit: None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn permits_follow_the_rate_and_do_not_accumulate() {
        let limiter = ConnectLimiter::new(Some(10.0), 1);
        let start = Instant::now();
        for next_permit in 0..5 {
            let due = limiter.next_permit().await.due;
            assert_eq!(due - start, next_permit * Duration::from_millis(100));
        }
        tokio::time::advance(Duration::from_secs(60)).await;
        let first = limiter.next_permit().await.due;
        assert_eq!(limiter.next_permit().await.due - first, Duration::from_millis(100));
    }
}
