//! Per-IP rate limiting, and the headers that report the remaining quota.

use std::net::IpAddr;
use std::num::NonZeroU32;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use axum::http::{HeaderMap, HeaderName, HeaderValue};
use governor::clock::{Clock, DefaultClock};
use governor::middleware::StateInformationMiddleware;
use governor::state::keyed::DefaultKeyedStateStore;
use governor::{Quota, RateLimiter};
use raftpool_net::ip::is_private;
use raftpool_net::limit::source_of;
use tokio::time::Instant;

use super::problem::{self, Problem};

const POLICY: HeaderName = HeaderName::from_static("ratelimit-policy");
const RATE_LIMIT: HeaderName = HeaderName::from_static("ratelimit");

/// The window that the headers report.
const WINDOW_S: u32 = 60;

/// Number of tracked addresses above which idle ones are pruned.
const PRUNE_THRESHOLD: usize = 20_000;

/// Minimum time between two prunes.
const PRUNE_INTERVAL: Duration = Duration::from_secs(10);

type Limiter =
    RateLimiter<IpAddr, DefaultKeyedStateStore<IpAddr>, DefaultClock, StateInformationMiddleware>;

pub(crate) struct IpRateLimiter {
    limiter: Limiter,
    burst: u32,
    per_minute: u32,
    clock: DefaultClock,
    pruned_at: Mutex<Instant>,
}

/// The remaining quota of an IP address.
pub(crate) struct RemainingQuota {
    per_minute: u32,
    remaining: u32,
    reset_s: u64,
}

impl IpRateLimiter {
    /// Creates a limiter that allows a burst of half the per-minute quota. Returns `None` if
    /// `per_minute` is 0, which means unlimited.
    pub(crate) fn new(per_minute: u32) -> Option<Self> {
        let per_minute = NonZeroU32::new(per_minute)?;
        let burst = NonZeroU32::new(per_minute.get().div_ceil(2))?;
        let quota = Quota::per_minute(per_minute).allow_burst(burst);
        Some(Self {
            limiter: RateLimiter::keyed(quota).with_middleware(),
            burst: burst.get(),
            per_minute: per_minute.get(),
            clock: DefaultClock::default(),
            pruned_at: Mutex::new(Instant::now()),
        })
    }

    /// Like [`Self::count`], but exempts a private address, which may stand for all visitors.
    pub(crate) fn count_public(&self, ip: IpAddr) -> (Option<RemainingQuota>, Option<Problem>) {
        if is_private(ip) {
            return (None, None);
        }
        let (quota, rejection) = self.count(ip);
        (Some(quota), rejection)
    }

    /// Counts a request. Returns the remaining quota, and an error if the limit is exceeded.
    pub(crate) fn count(&self, ip: IpAddr) -> (RemainingQuota, Option<Problem>) {
        self.prune();
        let quota =
            |remaining, reset_s| RemainingQuota { per_minute: self.per_minute, remaining, reset_s };
        match self.limiter.check_key(&source_of(ip)) {
            Ok(state) => {
                let remaining = state.remaining_burst_capacity();
                let missing = u64::from(self.burst.saturating_sub(remaining));
                let reset_s = (missing * u64::from(WINDOW_S)).div_ceil(self.per_minute.into());
                (quota(remaining, reset_s), None)
            }
            Err(not_until) => {
                let wait = not_until.wait_time_from(self.clock.now());
                let wait_s = wait.as_secs() + 1;
                let detail = format!(
                    "the rate limit is {} requests per minute, with bursts of up to {}; retry in \
                     {wait_s} s",
                    self.per_minute, self.burst
                );
                let problem = Problem::new(problem::TOO_MANY_REQUESTS, detail);
                (quota(0, wait_s), Some(problem.retry_after(wait_s)))
            }
        }
    }

    /// Periodically removes idle addresses once many are tracked.
    fn prune(&self) {
        if self.limiter.len() <= PRUNE_THRESHOLD {
            return;
        }
        let mut pruned_at = self.pruned_at.lock().unwrap_or_else(PoisonError::into_inner);
        if pruned_at.elapsed() >= PRUNE_INTERVAL {
            *pruned_at = Instant::now();
            self.limiter.retain_recent();
        }
    }
}

impl RemainingQuota {
    /// Writes the headers defined by the IETF draft on rate limit fields.
    pub(crate) fn write(&self, headers: &mut HeaderMap) {
        let policy = format!("\"address\";q={};w={WINDOW_S}", self.per_minute);
        let quota = format!("\"address\";r={};t={}", self.remaining, self.reset_s);
        for (name, text) in [(POLICY, policy), (RATE_LIMIT, quota)] {
            if let Ok(value) = HeaderValue::try_from(text) {
                headers.insert(name, value);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_network_has_its_own_burst_limit() {
        let limiter = IpRateLimiter::new(4).unwrap();
        let ip: IpAddr = "2001:db8::1".parse().unwrap();
        let neighbour: IpAddr = "2001:db8::ffff".parse().unwrap();
        assert_eq!(limiter.count(ip).0.remaining, 1);
        assert_eq!(limiter.count(neighbour).0.remaining, 0);
        let (quota, problem) = limiter.count(ip);
        assert!(format!("{problem:?}").contains("too_many_requests"));
        assert!((1..=16).contains(&quota.reset_s), "{}", quota.reset_s);
        assert!(limiter.count("192.0.2.1".parse().unwrap()).1.is_none());
        assert!(IpRateLimiter::new(0).is_none());
    }

    #[test]
    fn ipv4_mapped_address_counts_as_ipv4() {
        let mapped: IpAddr = "::ffff:192.0.2.1".parse().unwrap();
        assert_eq!(source_of(mapped), source_of("192.0.2.1".parse().unwrap()));
    }
}
