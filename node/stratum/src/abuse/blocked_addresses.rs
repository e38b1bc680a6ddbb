//! Blocks abusive IP addresses, as the last step after banning their workers.
//!
//! One address may represent a farm or a whole provider. It is therefore blocked only if several of
//! its workers were banned or many of its connections sent malformed data, and these outnumber its
//! miners with accepted shares. A block is temporary, local to this node, and affects only new
//! connections.
//!
//! An IPv6 host gets a /64, which counts as one address.

use std::collections::{BTreeSet, HashMap};
use std::net::{IpAddr, Ipv6Addr};
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::abuse::give_back;
use crate::config::BanConfig;

/// Maximum number of tracked addresses. Further ones are ignored until entries expire.
const ADDRESSES_MAX: usize = 65_536;

/// Maximum number of distinct banned workers tracked per address. An address with that many good
/// miners always outweighs them.
const WORKERS_KEPT: usize = 64;

/// Reasons for a block.
pub(crate) const OF_WORKERS: &str = "several of its workers were banned";
pub(crate) const OF_GARBAGE: &str = "too many of its connections sent malformed data";

/// The offences of each IP address, and the resulting blocks.
pub(crate) struct BlockedAddresses {
    config: BanConfig,
    table: Mutex<HashMap<IpAddr, Record>>,
    /// Number of connections per address that have had a share accepted.
    good: Mutex<HashMap<IpAddr, usize>>,
}

struct Record {
    /// Offences are counted for one window, starting at the first.
    remembered_until: Instant,
    /// Hashes of the banned workers' names.
    workers: BTreeSet<u64>,
    garbage: usize,
    refused: Option<BlockedAddress>,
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
            if record.workers.len() < WORKERS_KEPT.max(limit) {
                record.workers.insert(hash_of(address, worker));
            }
            (record.workers.len(), limit, OF_WORKERS)
        })
    }

    /// Records a connection that sent malformed data before authorization. Returns whether this
    /// caused a block.
    pub(crate) fn garbage(&self, ip: IpAddr) -> bool {
        let limit = self.config.garbage_per_ip;
        self.count_offence(source_of(ip), |record| {
            record.garbage = record.garbage.saturating_add(1);
            (record.garbage, limit, OF_GARBAGE)
        })
    }

    fn count_offence(
        &self,
        ip: IpAddr,
        note: impl FnOnce(&mut Record) -> (usize, usize, &'static str),
    ) -> bool {
        let good = self.good.lock().get(&ip).copied().unwrap_or_default();
        let now = Instant::now();
        let mut table = self.table.lock();
        if table.len() >= ADDRESSES_MAX && !table.contains_key(&ip) {
            return false;
        }
        let fresh = || Record {
            remembered_until: now + Duration::from_millis(self.config.window_ms),
            workers: BTreeSet::new(),
            garbage: 0,
            refused: None,
        };
        let record = table.entry(ip).or_insert_with(fresh);
        if record.refused.is_none() && now >= record.remembered_until {
            *record = fresh();
        }
        let (count, limit, reason) = note(record);
        if limit == 0 || count < limit || count <= good || record.refused.is_some() {
            return false;
        }
        let until = now + Duration::from_millis(self.config.ip_duration_ms);
        record.refused = Some(BlockedAddress { until, reason });
        true
    }

    /// Returns the active block of `ip`, if any.
    pub(crate) fn blocked(&self, ip: IpAddr) -> Option<BlockedAddress> {
        let refused = self.table.lock().get(&source_of(ip))?.refused?;
        (Instant::now() < refused.until).then_some(refused)
    }

    /// Returns all active blocks.
    pub(crate) fn all_blocked(&self) -> Vec<(IpAddr, BlockedAddress)> {
        let now = Instant::now();
        let table = self.table.lock();
        let refused = table.iter().filter_map(|(ip, record)| Some((*ip, record.refused?)));
        refused.filter(|(_, refused)| now < refused.until).collect()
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
    pub(crate) fn good_arrived(&self, ip: IpAddr, presence: &Presence) {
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
    pub(crate) fn good_left(&self, ip: IpAddr, presence: &Presence) {
        let mut good = self.good.lock();
        if presence.get() == Presence::GOOD {
            give_back(&mut good, &source_of(ip));
        }
        presence.set(Presence::LEFT);
    }

    /// Removes expired records. Call this periodically.
    pub(crate) fn forget(&self) {
        let now = Instant::now();
        self.table.lock().retain(|_, record| match &record.refused {
            Some(refused) => now < refused.until,
            None => now < record.remembered_until,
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

fn hash_of(address: &str, worker: &str) -> u64 {
    let mut hasher = blake3::Hasher::new();
    hasher.update(address.as_bytes());
    hasher.update(&[0]);
    hasher.update(worker.as_bytes());
    let [a, b, c, d, e, f, g, h, ..] = *hasher.finalize().as_bytes();
    u64::from_be_bytes([a, b, c, d, e, f, g, h])
}

/// Returns the key under which `ip` is tracked: the IPv4 address, or the IPv6 /64.
pub(crate) fn source_of(ip: IpAddr) -> IpAddr {
    match ip.to_canonical() {
        IpAddr::V6(ip) => {
            let [a, b, c, d, ..] = ip.segments();
            Ipv6Addr::new(a, b, c, d, 0, 0, 0, 0).into()
        }
        ip => ip,
    }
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
            garbage_per_ip: 4,
            ip_duration_ms: BAN_MS,
            ..BanConfig::default()
        })
    }

    fn ip(text: &str) -> IpAddr {
        text.parse().unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn an_address_is_refused_after_several_workers_and_for_a_limited_time() {
        let addresses = addresses();
        let farm = ip("203.0.113.7");
        assert!(!addresses.worker_banned(farm, "xet:a", "1"));
        for _ in 0..5 {
            assert!(!addresses.worker_banned(farm, "xet:a", "2"), "the same one");
        }
        assert_eq!(addresses.blocked(farm), None);
        assert!(addresses.worker_banned(farm, "xet:b", "2"));
        assert_eq!(addresses.blocked(farm).unwrap().reason, OF_WORKERS);
        assert!(!addresses.worker_banned(farm, "xet:c", "2"), "it is refused");
        assert_eq!(addresses.blocked(ip("203.0.113.8")), None);
        assert_eq!(addresses.all_blocked().len(), 1);

        tokio::time::advance(Duration::from_millis(BAN_MS)).await;
        assert_eq!(addresses.blocked(farm), None);
        addresses.forget();
        assert!(addresses.table.lock().is_empty());
        assert!(!addresses.worker_banned(farm, "xet:a", "1"), "it begins anew");
    }

    #[tokio::test(start_paused = true)]
    async fn a_farm_is_not_refused_for_a_few_of_its_machines() {
        let addresses = addresses();
        let farm = ip("203.0.113.7");
        let good: [Presence; 4] = Default::default();
        for presence in &good {
            addresses.good_arrived(farm, presence);
            addresses.good_arrived(farm, presence);
        }
        for worker in ["1", "2", "3", "4"] {
            assert!(!addresses.worker_banned(farm, "xet:a", worker), "{worker}");
        }
        for presence in &good {
            addresses.good_left(farm, presence);
            addresses.good_arrived(farm, presence);
        }
        assert!(addresses.good.lock().is_empty());
        assert!(addresses.worker_banned(farm, "xet:a", "5"));
    }

    #[tokio::test(start_paused = true)]
    async fn garbage_is_borne_for_a_while_and_lifting_forgets_it() {
        let addresses = addresses();
        let host = ip("2001:db8:0:1::1");
        for _ in 0..3 {
            assert!(!addresses.garbage(host));
        }
        tokio::time::advance(Duration::from_millis(WINDOW_MS)).await;
        for _ in 0..3 {
            assert!(!addresses.garbage(host), "the first three are forgotten");
        }
        assert!(addresses.garbage(ip("2001:db8:0:1:ffff::9")), "the same /64");
        assert!(addresses.blocked(host).is_some());
        assert_eq!(addresses.blocked(ip("2001:db8:0:2::1")), None);
        assert!(addresses.lift(host) && !addresses.lift(host));
        assert!(!addresses.garbage(host));
    }

    #[test]
    fn memory_is_bounded() {
        let addresses = addresses();
        for number in 0..ADDRESSES_MAX as u32 + 10 {
            addresses.garbage(IpAddr::V4(number.into()));
        }
        assert_eq!(addresses.table.lock().len(), ADDRESSES_MAX);
    }
}
