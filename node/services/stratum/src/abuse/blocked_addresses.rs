//! Blocks abusive IP addresses, as the last step after banning their workers.
//!
//! One address may represent a farm or a whole provider. It is therefore blocked only if several of
//! its workers were banned or many of its connections sent malformed data, and these outnumber its
//! miners with accepted shares. A block is temporary, local to this node, and affects only new
//! connections.
//!
//! An IPv6 host gets a /64, which counts as one address.

use std::collections::{BTreeSet, HashMap};
use std::net::IpAddr;
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_net::limit::source_of;
use tokio::time::Instant;

use crate::abuse::decrement;
use crate::config::BanConfig;

/// Maximum number of tracked addresses. Further ones are ignored until entries expire.
const ADDRESSES_MAX: usize = 65_536;

/// Maximum number of distinct banned workers tracked per address. An address with that many good
/// miners always outweighs them.
const TRACKED_WORKERS_MAX: usize = 64;

/// Reasons for a block.
pub(crate) const REASON_BANNED_WORKERS: &str = "several of its workers were banned";
pub(crate) const REASON_MALFORMED: &str = "too many of its connections sent malformed data";

/// The offences of each IP address, and the resulting blocks.
pub(crate) struct BlockedAddresses {
    config: BanConfig,
    table: Mutex<HashMap<IpAddr, Record>>,
    /// Number of connections per address that have had a share accepted.
    good: Mutex<HashMap<IpAddr, usize>>,
}

struct Record {
    /// Offences are counted for one window, starting at the first.
    window_end: Instant,
    /// Hashes of the banned workers' names.
    workers: BTreeSet<u64>,
    malformed: usize,
    blocked: Option<BlockedAddress>,
}

/// A block of an IP address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct BlockedAddress {
    pub(crate) until: Instant,
    pub(crate) reason: &'static str,
}

impl BlockedAddresses {
    pub(crate) fn new(config: BanConfig) -> Self {
        Self { config, table: Mutex::default(), good: Mutex::default() }
    }

    /// Records that a worker was banned for shares from `ip`. Returns whether this caused a block.
    pub(crate) fn worker_banned(&self, ip: IpAddr, address: &str, worker: &str) -> bool {
        let limit = self.config.workers_per_ip;
        self.count_offence(source_of(ip), |record| {
            if record.workers.len() < TRACKED_WORKERS_MAX.max(limit) {
                record.workers.insert(worker_hash(address, worker));
            }
            (record.workers.len(), limit, REASON_BANNED_WORKERS)
        })
    }

    /// Records a connection that sent malformed data before authorization. Returns whether this
    /// caused a block.
    pub(crate) fn malformed(&self, ip: IpAddr) -> bool {
        let limit = self.config.malformed_per_ip;
        self.count_offence(source_of(ip), |record| {
            record.malformed = record.malformed.saturating_add(1);
            (record.malformed, limit, REASON_MALFORMED)
        })
    }

    fn count_offence(
        &self,
        ip: IpAddr,
        update: impl FnOnce(&mut Record) -> (usize, usize, &'static str),
    ) -> bool {
        let good = self.good.lock().get(&ip).copied().unwrap_or_default();
        let now = Instant::now();
        let mut table = self.table.lock();
        if table.len() >= ADDRESSES_MAX && !table.contains_key(&ip) {
            return false;
        }
        let fresh = || Record {
            window_end: now + Duration::from_millis(self.config.window_ms),
            workers: BTreeSet::new(),
            malformed: 0,
            blocked: None,
        };
        let record = table.entry(ip).or_insert_with(fresh);
        if record.blocked.is_none() && now >= record.window_end {
            *record = fresh();
        }
        let (count, limit, reason) = update(record);
        if limit == 0 || count < limit || count <= good || record.blocked.is_some() {
            return false;
        }
        let until = now + Duration::from_millis(self.config.ip_duration_ms);
        record.blocked = Some(BlockedAddress { until, reason });
        true
    }

    /// Returns the active block of `ip`, if any.
    pub(crate) fn blocked(&self, ip: IpAddr) -> Option<BlockedAddress> {
        let blocked = self.table.lock().get(&source_of(ip))?.blocked?;
        (Instant::now() < blocked.until).then_some(blocked)
    }

    /// Returns all active blocks.
    pub(crate) fn all_blocked(&self) -> Vec<(IpAddr, BlockedAddress)> {
        let now = Instant::now();
        let table = self.table.lock();
        let blocked = table.iter().filter_map(|(ip, record)| Some((*ip, record.blocked?)));
        blocked.filter(|(_, blocked)| now < blocked.until).collect()
    }

    /// Unblocks `ip`, and returns whether it was blocked.
    pub(crate) fn lift(&self, ip: IpAddr) -> bool {
        let was_blocked = self.blocked(ip).is_some();
        if was_blocked {
            self.table.lock().remove(&source_of(ip));
        }
        was_blocked
    }

    /// Records an accepted share. Each connection is counted only once.
    pub(crate) fn mark_good(&self, ip: IpAddr, presence: &Presence) {
        if presence.get() != Presence::NEW {
            return;
        }
        let mut good = self.good.lock();
        if presence.get() == Presence::NEW {
            presence.set(Presence::GOOD);
            *good.entry(source_of(ip)).or_default() += 1;
        }
    }

    /// Records a disconnect. Shares that are accepted afterwards do not count the connection again.
    pub(crate) fn mark_disconnected(&self, ip: IpAddr, presence: &Presence) {
        let mut good = self.good.lock();
        if presence.get() == Presence::GOOD {
            decrement(&mut good, &source_of(ip));
        }
        presence.set(Presence::LEFT);
    }

    /// Removes expired records. Call this periodically.
    pub(crate) fn prune(&self) {
        let now = Instant::now();
        self.table.lock().retain(|_, record| match &record.blocked {
            Some(blocked) => now < blocked.until,
            None => now < record.window_end,
        });
    }
}

/// Whether a connection is counted as a good miner. Changed only while holding the lock on the
/// counts.
#[derive(Debug, Default)]
pub(crate) struct Presence(AtomicU8);

impl Presence {
    const NEW: u8 = 0;
    const GOOD: u8 = 1;
    const LEFT: u8 = 2;

    fn get(&self) -> u8 {
        self.0.load(Ordering::Relaxed)
    }

    fn set(&self, state: u8) {
        self.0.store(state, Ordering::Relaxed);
    }
}

fn worker_hash(address: &str, worker: &str) -> u64 {
    let mut hasher = blake3::Hasher::new();
    hasher.update(address.as_bytes());
    hasher.update(&[0]);
    hasher.update(worker.as_bytes());
    let [a, b, c, d, e, f, g, h, ..] = *hasher.finalize().as_bytes();
    u64::from_be_bytes([a, b, c, d, e, f, g, h])
}

#[cfg(test)]
mod tests {
    use super::*;

    const WINDOW_MS: u64 = 600_000;
    const BAN_MS: u64 = 300_000;

    fn addresses() -> BlockedAddresses {
        BlockedAddresses::new(BanConfig {
            window_ms: WINDOW_MS,
            workers_per_ip: 3,
            malformed_per_ip: 4,
            ip_duration_ms: BAN_MS,
            ..BanConfig::default()
        })
    }

    fn ip(text: &str) -> IpAddr {
        text.parse().unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn ip_is_blocked_temporarily_after_several_worker_bans() {
        let addresses = addresses();
        let farm = ip("203.0.113.7");
        assert!(!addresses.worker_banned(farm, "xet:a", "1"));
        for _ in 0..5 {
            assert!(!addresses.worker_banned(farm, "xet:a", "2"), "the same one");
        }
        assert_eq!(addresses.blocked(farm), None);
        assert!(addresses.worker_banned(farm, "xet:b", "2"));
        assert_eq!(addresses.blocked(farm).unwrap().reason, REASON_BANNED_WORKERS);
        assert!(!addresses.worker_banned(farm, "xet:c", "2"), "it is refused");
        assert_eq!(addresses.blocked(ip("203.0.113.8")), None);
        assert_eq!(addresses.all_blocked().len(), 1);

        tokio::time::advance(Duration::from_millis(BAN_MS)).await;
        assert_eq!(addresses.blocked(farm), None);
        addresses.prune();
        assert!(addresses.table.lock().is_empty());
        assert!(!addresses.worker_banned(farm, "xet:a", "1"), "it begins anew");
    }

    #[tokio::test(start_paused = true)]
    async fn ip_is_not_blocked_while_good_miners_outweigh_bans() {
        let addresses = addresses();
        let farm = ip("203.0.113.7");
        let good: [Presence; 4] = Default::default();
        for presence in &good {
            addresses.mark_good(farm, presence);
            addresses.mark_good(farm, presence);
        }
        for worker in ["1", "2", "3", "4"] {
            assert!(!addresses.worker_banned(farm, "xet:a", worker), "{worker}");
        }
        for presence in &good {
            addresses.mark_disconnected(farm, presence);
            addresses.mark_good(farm, presence);
        }
        assert!(addresses.good.lock().is_empty());
        assert!(addresses.worker_banned(farm, "xet:a", "5"));
    }

    #[tokio::test(start_paused = true)]
    async fn malformed_count_resets_after_window_or_lift() {
        let addresses = addresses();
        let host = ip("2001:db8:0:1::1");
        for _ in 0..3 {
            assert!(!addresses.malformed(host));
        }
        tokio::time::advance(Duration::from_millis(WINDOW_MS)).await;
        for _ in 0..3 {
            assert!(!addresses.malformed(host), "the first three are forgotten");
        }
        assert!(addresses.malformed(ip("2001:db8:0:1:ffff::9")), "the same /64");
        assert!(addresses.blocked(host).is_some());
        assert_eq!(addresses.blocked(ip("2001:db8:0:2::1")), None);
        assert!(addresses.lift(host) && !addresses.lift(host));
        assert!(!addresses.malformed(host));
    }

    #[test]
    fn memory_is_bounded() {
        let addresses = addresses();
        for number in 0..ADDRESSES_MAX as u32 + 10 {
            addresses.malformed(IpAddr::V4(number.into()));
        }
        assert_eq!(addresses.table.lock().len(), ADDRESSES_MAX);
    }
}
