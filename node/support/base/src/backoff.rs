//! Exponential backoff. It only computes delays, so it serves both tasks and threads.

use std::time::Duration;

/// A delay that doubles after each failure, up to a maximum.
#[derive(Debug, Clone)]
pub struct Backoff {
    first: Duration,
    max: Duration,
    failures: u32,
}

impl Backoff {
    pub const fn new(first: Duration, max: Duration) -> Self {
        Self { first, max, failures: 0 }
    }

    /// Records a failure and returns the delay before the next attempt.
    pub fn next_delay(&mut self) -> Duration {
        let delay = self.delay(self.failures);
        self.failures = self.failures.saturating_add(1);
        delay
    }

    /// Returns the delay after this many doublings, for callers that count failures themselves.
    pub fn delay(&self, doublings: u32) -> Duration {
        self.first.saturating_mul(2_u32.saturating_pow(doublings)).min(self.max)
    }

    /// Returns whether no failure has been recorded since the start or the last reset.
    pub fn is_first(&self) -> bool {
        self.failures == 0
    }

    pub fn reset(&mut self) {
        self.failures = 0;
    }

    /// Returns the endless sequence of delays.
    pub fn delays(mut self) -> impl Iterator<Item = Duration> {
        std::iter::repeat_with(move || self.next_delay())
    }
}

/// Doubles a delay without overflow, for retries whose attempts are counted in the ledger.
pub fn doubled_ms(first_ms: u64, doublings: u32) -> u64 {
    first_ms.saturating_mul(2_u64.saturating_pow(doublings))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delay_doubles_up_to_the_maximum_until_reset() {
        let mut backoff = Backoff::new(Duration::from_millis(20), Duration::from_millis(100));
        assert!(backoff.is_first());
        assert_eq!([(); 5].map(|()| backoff.next_delay().as_millis()), [20, 40, 80, 100, 100]);
        assert!(!backoff.is_first());
        assert_eq!(backoff.delay(u32::MAX).as_millis(), 100);
        assert_eq!([0, 3, 64].map(|doublings| doubled_ms(5, doublings)), [5, 40, u64::MAX]);
        backoff.reset();
        assert_eq!(backoff.next_delay().as_millis(), 20);
    }
}
