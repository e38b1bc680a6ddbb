//! Classifies connections by their shares, which decides when those are verified (guarantee P9).
//!
//! Names and connections cost nothing, so only valid work earns priority. A connection without any
//! is judged by its IP address: once its new connections have failed more often than succeeded, the
//! following ones are suspects too. Suspects are still verified, within a
//! [budget](crate::share::verifier) that only failures use up. A working rig at the address of a
//! broken one therefore waits for at most one failure, and its first share clears the address.
//!
//! A private address may stand for all miners, so its connections are judged only by their own shares.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::atomic::{AtomicI32, Ordering::Relaxed};
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_net::ip::is_private;
use raftpool_net::limit::subnet_of;
use tokio::time::Instant;

/// Number of valid shares that make up for an invalid one.
const INVALID_COST: i32 = 4;
/// Limits what earlier work can make up for, so that a rig that breaks is noticed quickly.
const BALANCE_MAX: i32 = 32;
/// Maximum number of valid new connections that an IP address needs to be cleared.
const FAILURES_MAX: u32 = 8;
/// How long an IP address stays suspect after a new connection has failed.
const MEMORY: Duration = Duration::from_secs(600);

/// A connection's class in the verification queue, from the best to the worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Standing {
    /// Its valid shares outweigh its invalid ones.
    Proven,
    /// Nothing is known about it or against its IP address.
    New,
    /// It is new at a failing IP address.
    Doubtful,
    /// Its invalid shares prevail.
    Failing,
}

impl Standing {
    pub(crate) fn is_suspect(self) -> bool {
        self >= Self::Doubtful
    }
}

/// One connection's valid shares, less the cost of its invalid ones.
#[derive(Debug, Default)]
pub(crate) struct ShareBalance(AtomicI32);

impl ShareBalance {
    pub(crate) fn is_positive(&self) -> bool {
        self.0.load(Relaxed) > 0
    }

    /// Returns the previous balance.
    fn add(&self, amount: i32) -> i32 {
        let add = |balance: i32| (balance + amount).clamp(-INVALID_COST, BALANCE_MAX);
        self.0.update(Relaxed, Relaxed, add)
    }
}

/// The IP addresses whose new connections send invalid shares. Each entry has cost one hash, which
/// bounds their number.
#[derive(Default)]
pub(crate) struct FailingSources(Mutex<HashMap<IpAddr, Failures>>);

struct Failures {
    count: u32,
    until: Instant,
}

impl FailingSources {
    pub(crate) fn standing(&self, balance: &ShareBalance, ip: IpAddr) -> Standing {
        match balance.0.load(Relaxed) {
            1.. => Standing::Proven,
            0 if self.0.lock().contains_key(&site_of(ip)) => Standing::Doubtful,
            0 => Standing::New,
            _ => Standing::Failing,
        }
    }

    /// Records a valid share that was not seen before.
    pub(crate) fn note_valid(&self, balance: &ShareBalance, ip: IpAddr) {
        if balance.add(1) != 0 {
            return;
        }
        let mut sources = self.0.lock();
        let site = site_of(ip);
        match sources.get_mut(&site) {
            Some(failures) if failures.count > 1 => failures.count -= 1,
            _ => drop(sources.remove(&site)),
        }
    }

    /// Records a hash that was wasted. A share that is rejected without one, such as a duplicate,
    /// is no reason to delay its sender's others.
    pub(crate) fn note_failed_hash(&self, balance: &ShareBalance, ip: IpAddr) {
        if balance.add(-INVALID_COST) != 0 || is_private(ip) {
            return;
        }
        let until = Instant::now() + MEMORY;
        let mut sources = self.0.lock();
        let failures = sources.entry(site_of(ip)).or_insert(Failures { count: 0, until });
        *failures = Failures { count: (failures.count + 1).min(FAILURES_MAX), until };
    }

    /// Removes expired entries. Call this periodically.
    pub(crate) fn prune(&self) {
        let now = Instant::now();
        self.0.lock().retain(|_, failures| failures.until > now);
    }
}

/// An IPv6 customer commonly gets a /48, which would otherwise be 65,536 addresses.
fn site_of(ip: IpAddr) -> IpAddr {
    subnet_of(ip, 32, 48).addr()
}

#[cfg(test)]
mod tests {
    use super::*;

    const FARM: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(203, 0, 113, 1));

    #[tokio::test]
    async fn one_working_rig_clears_the_address_of_a_broken_one() {
        let sources = FailingSources::default();
        let [broken, working, later] = [(); 3].map(|()| ShareBalance::default());
        for _ in 0..100 {
            sources.note_failed_hash(&broken, FARM);
        }
        assert_eq!(sources.standing(&working, FARM), Standing::Doubtful);
        sources.note_valid(&working, FARM);
        sources.note_failed_hash(&broken, FARM);
        let standings = [&broken, &working, &later].map(|it| sources.standing(it, FARM));
        assert_eq!(standings, [Standing::Failing, Standing::Proven, Standing::New]);
    }

    #[tokio::test]
    async fn failures_behind_a_forwarder_make_no_other_connection_a_suspect() {
        let (sources, forwarder) = (FailingSources::default(), IpAddr::from([172, 17, 0, 1]));
        let [broken, new] = [(); 2].map(|()| ShareBalance::default());
        sources.note_failed_hash(&broken, forwarder);
        let standings = [&broken, &new].map(|it| sources.standing(it, forwarder));
        assert_eq!(standings, [Standing::Failing, Standing::New]);
    }

    #[tokio::test]
    async fn earlier_work_excuses_occasional_failures_but_not_a_flood() {
        let (sources, rig) = (FailingSources::default(), ShareBalance::default());
        for share in 1..=1_000 {
            sources.note_valid(&rig, FARM);
            if share % 5 == 0 {
                sources.note_failed_hash(&rig, FARM);
            }
            assert!(rig.is_positive());
        }
        for _ in 0..7 {
            sources.note_failed_hash(&rig, FARM);
        }
        assert!(!rig.is_positive());
    }

    #[tokio::test(start_paused = true)]
    async fn suspicion_covers_an_ipv6_site_and_expires() {
        let sources = FailingSources::default();
        let ip = |site, subnet| IpAddr::from([0x2001, 0xdb8, site, subnet, 0, 0, 0, 1]);
        let standing = |ip| sources.standing(&ShareBalance::default(), ip);
        sources.note_failed_hash(&ShareBalance::default(), ip(1, 1));
        sources.prune();
        assert_eq!((standing(ip(1, 2)), standing(ip(2, 1))), (Standing::Doubtful, Standing::New));
        tokio::time::advance(MEMORY).await;
        sources.prune();
        assert_eq!(standing(ip(1, 2)), Standing::New);
    }
}
