//! Per-source rate limiting for UDP, where source addresses can be spoofed.
//!
//! Above the limit, every second query gets an empty, truncated response, which is no larger than
//! the query and makes a legitimate resolver retry over TCP. The others are dropped.
//!
//! A private source may be a port forwarder, which stands for all resolvers, and is not limited.

use std::net::IpAddr;
use std::num::NonZeroU32;
use std::sync::atomic::{AtomicU64, Ordering};

use governor::{DefaultKeyedRateLimiter, Quota, RateLimiter};
use ipnet::IpNet;
use raftpool_net::ip::is_private;
use raftpool_net::limit::subnet_of;

/// Prefix lengths that identify one source.
const SOURCE_BITS_V4: u8 = 24;
const SOURCE_BITS_V6: u8 = 56;
/// Maximum number of tracked sources. While the table is full, every source counts as over the
/// limit. Idle sources are evicted within seconds.
const SOURCES_MAX: usize = 100_000;

/// How to handle a UDP query.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Decision {
    Answer,
    /// Send a truncated response, so that the client retries over TCP.
    Truncate,
    Drop,
}

pub(super) struct RateLimit {
    rates: DefaultKeyedRateLimiter<IpNet>,
    limited: AtomicU64,
}

impl RateLimit {
    pub(super) fn new(per_second: NonZeroU32) -> Self {
        Self {
            rates: RateLimiter::keyed(Quota::per_second(per_second)),
            limited: AtomicU64::new(0),
        }
    }

    pub(super) fn check(&self, source: IpAddr) -> Decision {
        let is_full = self.rates.len() >= SOURCES_MAX;
        let network = subnet_of(source, SOURCE_BITS_V4, SOURCE_BITS_V6);
        if is_private(source) || (!is_full && self.rates.check_key(&network).is_ok()) {
            return Decision::Answer;
        }
        match self.limited.fetch_add(1, Ordering::Relaxed) % 2 {
            0 => Decision::Truncate,
            _ => Decision::Drop,
        }
    }

    /// Evicts sources without recent queries. Call this every few seconds.
    pub(super) fn evict_idle(&self) {
        self.rates.retain_recent();
        self.rates.shrink_to_fit();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rate_limit_truncates_or_drops_per_network() {
        let started = std::time::Instant::now();
        let limit = RateLimit::new(NonZeroU32::new(2).unwrap());
        let query = |last| limit.check(IpAddr::from([192, 0, 2, last]));
        assert_eq!((query(1), query(2)), (Decision::Answer, Decision::Answer));
        let (answered, limited): (Vec<_>, Vec<_>) =
            (3..100).map(query).partition(|decision| *decision == Decision::Answer);
        let refilled = started.elapsed().as_millis() / 500;
        assert!(answered.len() as u128 <= refilled, "{answered:?}");
        assert_eq!(limited[..2], [Decision::Truncate, Decision::Drop]);
        assert_eq!(limit.check(IpAddr::from([198, 51, 100, 1])), Decision::Answer);
    }

    #[test]
    fn private_source_is_not_limited() {
        let limit = RateLimit::new(NonZeroU32::MIN);
        assert!((0..100).all(|_| limit.check(IpAddr::from([172, 17, 0, 1])) == Decision::Answer));
    }
}
