//! Per-source rate limiting for UDP, where source addresses can be spoofed.
//!
//! Above the limit, every second query gets an empty, truncated response, which is no larger than
//! the query and makes a legitimate resolver retry over TCP. The others are dropped.

use std::net::IpAddr;
use std::num::NonZeroU32;
use std::sync::atomic::{AtomicU64, Ordering};

use governor::{DefaultKeyedRateLimiter, Quota, RateLimiter};
use ipnet::IpNet;

/// Prefix lengths that identify one source.
const SOURCE_BITS_V4: u8 = 24;
const SOURCE_BITS_V6: u8 = 56;
/// Maximum number of tracked sources. While the table is full, every source counts as over the
/// limit. Idle sources are evicted within seconds.
const SOURCES_MAX: usize = 100_000;

/// How to handle a UDP query.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fate {
    Answer,
    /// Send a truncated response, so that the client retries over TCP.
    Truncate,
    Drop,
}

pub(super) struct Limit {
    rates: DefaultKeyedRateLimiter<IpNet>,
    refused: AtomicU64,
}

impl Limit {
    pub(super) fn new(per_second: NonZeroU32) -> Self {
        Self {
            rates: RateLimiter::keyed(Quota::per_second(per_second)),
            refused: AtomicU64::new(0),
        }
    }

    pub(super) fn judge(&self, source: IpAddr) -> Fate {
        let is_crowded = self.rates.len() >= SOURCES_MAX;
        if !is_crowded && self.rates.check_key(&network_of(source)).is_ok() {
            return Fate::Answer;
        }
        match self.refused.fetch_add(1, Ordering::Relaxed) % 2 {
            0 => Fate::Truncate,
            _ => Fate::Drop,
        }
    }

    /// Evicts sources without recent queries. Call this every few seconds.
    pub(super) fn forget_idle(&self) {
        self.rates.retain_recent();
        self.rates.shrink_to_fit();
    }
}

fn network_of(source: IpAddr) -> IpNet {
    let source = source.to_canonical();
    let bits = match source {
        IpAddr::V4(_) => SOURCE_BITS_V4,
        IpAddr::V6(_) => SOURCE_BITS_V6,
    };
    // Both prefix lengths are valid for their address family.
    IpNet::new(source, bits).map_or_else(|_| source.into(), |network| network.trunc())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_network_that_asks_too_often_is_sent_to_tcp_or_ignored_and_others_are_answered() {
        let started = std::time::Instant::now();
        let limit = Limit::new(NonZeroU32::new(2).unwrap());
        let ask = |last| limit.judge(IpAddr::from([192, 0, 2, last]));
        assert_eq!((ask(1), ask(2)), (Fate::Answer, Fate::Answer));
        let (answered, limited): (Vec<_>, Vec<_>) =
            (3..100).map(ask).partition(|fate| *fate == Fate::Answer);
        let refilled = started.elapsed().as_millis() / 500;
        assert!(answered.len() as u128 <= refilled, "{answered:?}");
        assert_eq!(limited[..2], [Fate::Truncate, Fate::Drop]);
        assert_eq!(limit.judge(IpAddr::from([198, 51, 100, 1])), Fate::Answer);
    }
}
