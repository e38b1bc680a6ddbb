//! Tracks the recent share quality of each worker, which determines bans.
//!
//! Only rejections that are the miner's fault count. Stale shares, overload, a missing quorum and
//! unknown jobs of other nodes do not, so a failover never counts against a miner (guarantee P7,
//! tested by `failover_rejections_do_not_count_towards_ban`).

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_ledger::command::NameSource;
use raftpool_ledger::password_names::{WholeName, masked};
use tokio::sync::watch;
use tokio::time::Instant;

/// Number of periods in the window, which slides one period at a time.
const PERIODS: usize = 10;
/// Maximum number of stored reputations. Any further one lasts only as long as its connection.
const REPUTATIONS_MAX: usize = 200_000;

/// Share counts over a sliding window.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Counts {
    pub(crate) accepted: u64,
    /// Work of the accepted shares, in hashes.
    pub(crate) work: u64,
    pub(crate) bad: u64,
}

impl Counts {
    pub(crate) fn all(self) -> u64 {
        self.accepted.saturating_add(self.bad)
    }
}

#[derive(Debug, Default)]
struct Window {
    /// Number of the newest period.
    newest: u64,
    periods: [Counts; PERIODS],
}

impl Window {
    /// Advances the window to `period` and returns the counts of the newest period.
    fn slide_to(&mut self, period: u64) -> &mut Counts {
        let passed = period.saturating_sub(self.newest);
        for step in 1..=passed.min(PERIODS as u64) {
            self.periods[period_index(self.newest.saturating_add(step))] = Counts::default();
        }
        self.newest += passed;
        &mut self.periods[period_index(self.newest)]
    }

    fn sum(&self) -> Counts {
        let add = |sum: Counts, period: &Counts| Counts {
            accepted: sum.accepted.saturating_add(period.accepted),
            work: sum.work.saturating_add(period.work),
            bad: sum.bad.saturating_add(period.bad),
        };
        self.periods.iter().fold(Counts::default(), add)
    }
}

fn period_index(period: u64) -> usize {
    // The remainder is below `PERIODS`.
    (period % PERIODS as u64) as usize
}

/// The scope of a ban.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scope {
    /// A worker, from any IP address.
    Worker,
    /// Every worker of a miner's address.
    Address,
    /// Every miner in an IP network.
    Network,
}

/// A worker's ban, as known to this node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct BanInfo {
    pub(crate) reason: Arc<str>,
    pub(crate) since_ms: u64,
    pub(crate) until_ms: u64,
    pub(crate) scope: Scope,
    /// Log index of the command that replicated the ban; `None` while the ban is local to this
    /// node.
    pub(crate) stored_at: Option<u64>,
}

impl BanInfo {
    /// Returns whether the ban covers an address or a network. Such bans come only from the ledger.
    pub(crate) fn is_broad(&self) -> bool {
        matches!(self.scope, Scope::Address | Scope::Network)
    }
}

/// The reputation of one worker name at one IP address, shared by all such connections. Anyone can
/// use any name, so shares from other addresses do not affect it.
#[derive(Debug)]
pub(crate) struct Reputation {
    pub(crate) address: Arc<str>,
    /// Logs and messages use [`Self::public_name`].
    pub(crate) worker: WholeName,
    /// Whether any login from this source gave the name as its password.
    is_password_name: AtomicBool,
    /// The IP address, or the first address of its network.
    pub(crate) source: IpAddr,
    window: Mutex<Window>,
    ban: watch::Sender<Option<BanInfo>>,
    clock: PeriodClock,
}

/// Converts elapsed time to period numbers.
#[derive(Debug, Clone, Copy)]
struct PeriodClock {
    started: Instant,
    period: Duration,
}

impl PeriodClock {
    fn now(self) -> u64 {
        let periods = self.started.elapsed().as_millis() / self.period.as_millis().max(1);
        u64::try_from(periods).unwrap_or(u64::MAX)
    }
}

impl Reputation {
    pub(crate) fn note_name_source(&self, source: NameSource) {
        self.is_password_name.fetch_or(source == NameSource::Password, Ordering::Relaxed);
    }

    pub(crate) fn is_password_name(&self) -> bool {
        self.is_password_name.load(Ordering::Relaxed)
    }

    pub(crate) fn public_name(&self) -> String {
        let name: &str = self.worker.expose();
        if self.is_password_name() { masked(name) } else { name.to_owned() }
    }

    pub(crate) fn note_accepted(&self, difficulty: u64) {
        let mut window = self.window.lock();
        let counts = window.slide_to(self.clock.now());
        counts.accepted += 1;
        counts.work = counts.work.saturating_add(difficulty);
    }

    /// Counts a bad share and returns the updated counts.
    pub(crate) fn note_bad(&self) -> Counts {
        let mut window = self.window.lock();
        window.slide_to(self.clock.now()).bad += 1;
        window.sum()
    }

    pub(crate) fn counts(&self) -> Counts {
        let mut window = self.window.lock();
        window.slide_to(self.clock.now());
        window.sum()
    }

    /// Forgets the shares counted so far.
    pub(crate) fn reset(&self) {
        *self.window.lock() = Window::default();
    }

    /// Returns the current ban, which may have expired without being pruned yet.
    pub(crate) fn banned(&self) -> Option<BanInfo> {
        self.ban.borrow().clone()
    }

    /// Subscribes to changes of the ban.
    pub(crate) fn subscribe(&self) -> watch::Receiver<Option<BanInfo>> {
        self.ban.subscribe()
    }

    /// Bans the worker and notifies its connections; returns `false` if it was already banned. A
    /// new ban resets the counts, so that the same shares are not punished twice.
    pub(crate) fn ban(&self, banned: BanInfo) -> bool {
        let is_new = self.ban.send_if_modified(|current| {
            let is_new = current.is_none();
            if is_new {
                *current = Some(banned);
            }
            is_new
        });
        if is_new {
            self.reset();
        }
        is_new
    }

    /// Replaces the ban with the state from the ledger.
    pub(crate) fn replace_ban(&self, banned: Option<BanInfo>) {
        if banned.is_some() {
            self.reset();
        }
        self.ban.send_if_modified(|current| {
            let is_changed = *current != banned;
            *current = banned;
            is_changed
        });
    }

    /// Records the log index at which the ban was replicated.
    pub(crate) fn note_stored(&self, index: u64) {
        self.ban.send_if_modified(|current| {
            if let Some(banned) = current {
                banned.stored_at = Some(index);
            }
            false
        });
    }

    /// Returns whether the reputation must be kept after its last connection has closed.
    fn is_worth_keeping(&self) -> bool {
        // A broad ban covers any number of names, which would fill the table. Logins find it in the
        // ledger.
        self.banned().is_some_and(|banned| !banned.is_broad()) || self.counts().bad > 0
    }
}

/// The reputations of all workers that this node has seen recently.
pub(crate) struct Reputations {
    known: Mutex<Table>,
    clock: PeriodClock,
}

#[derive(Default)]
struct Table {
    by_worker: HashMap<Key, Vec<Arc<Reputation>>>,
    count: usize,
}

/// Address and worker.
type Key = (Arc<str>, Arc<str>);

impl Reputations {
    pub(crate) fn new(window: Duration) -> Self {
        let periods = u32::try_from(PERIODS).unwrap_or(1);
        let clock = PeriodClock { started: Instant::now(), period: window / periods };
        Self { known: Mutex::default(), clock }
    }

    /// Returns the shared reputation of a worker at the IP address `source`, creating it if
    /// necessary.
    pub(crate) fn of(&self, address: &str, worker: &str, source: IpAddr) -> Arc<Reputation> {
        let key: Key = (address.into(), worker.into());
        let mut guard = self.known.lock();
        let known = &mut *guard;
        let of_worker = known.by_worker.get(&key).map_or(&[][..], Vec::as_slice);
        if let Some(reputation) = of_worker.iter().find(|one| one.source == source) {
            return reputation.clone();
        }
        let is_worker_wide = |banned: &BanInfo| banned.scope == Scope::Worker;
        let ban = of_worker.iter().find_map(|one| one.banned().filter(is_worker_wide));
        let reputation = Arc::new(Reputation {
            address: key.0.clone(),
            worker: WholeName::new(key.1.clone()),
            is_password_name: AtomicBool::new(false),
            source,
            window: Mutex::default(),
            ban: watch::Sender::new(ban),
            clock: self.clock,
        });
        if known.count < REPUTATIONS_MAX {
            known.count += 1;
            known.by_worker.entry(key).or_default().push(reputation.clone());
        }
        reputation
    }

    /// Returns a worker's stored reputations, one per IP address.
    pub(crate) fn of_worker(&self, address: &str, worker: &str) -> Vec<Arc<Reputation>> {
        let key = (address.into(), worker.into());
        let known = self.known.lock();
        known.by_worker.get(&key).cloned().unwrap_or_default()
    }

    /// Returns all stored reputations.
    pub(crate) fn all(&self) -> Vec<Arc<Reputation>> {
        let known = self.known.lock();
        known.by_worker.values().flatten().cloned().collect()
    }

    /// Removes expired bans, and disconnected workers without bad shares.
    pub(crate) fn prune(&self, now_ms: u64) {
        let mut known = self.known.lock();
        let mut count = 0;
        known.by_worker.retain(|_, of_worker| {
            of_worker.retain(|reputation| {
                let is_expired = |banned: &BanInfo| banned.until_ms <= now_ms;
                if reputation.ban.borrow().as_ref().is_some_and(is_expired) {
                    reputation.replace_ban(None);
                }
                Arc::strong_count(reputation) > 1 || reputation.is_worth_keeping()
            });
            count += of_worker.len();
            !of_worker.is_empty()
        });
        known.count = count;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WINDOW: Duration = Duration::from_secs(600);
    const OWNER_IP: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(203, 0, 113, 1));
    const OTHER_IP: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(203, 0, 113, 2));

    fn banned() -> BanInfo {
        BanInfo {
            reason: "test".into(),
            since_ms: 1,
            until_ms: 100,
            scope: Scope::Worker,
            stored_at: None,
        }
    }

    #[tokio::test(start_paused = true)]
    async fn window_slides_and_is_shared_by_connections_of_a_worker() {
        let reputations = Reputations::new(WINDOW);
        let counts = |accepted, work, bad| Counts { accepted, work, bad };
        let first = reputations.of("xet:a", "rig", OWNER_IP);
        first.note_accepted(7);
        first.note_bad();
        let second = reputations.of("xet:a", "rig", OWNER_IP);
        assert_eq!(second.note_bad(), counts(1, 7, 2));
        assert_eq!(reputations.of("xet:a", "other", OWNER_IP).counts(), Counts::default());

        tokio::time::advance(Duration::from_secs(540)).await;
        second.note_accepted(7);
        assert_eq!(first.counts(), counts(2, 14, 2));
        tokio::time::advance(Duration::from_secs(60)).await;
        assert_eq!(first.counts(), counts(1, 7, 0));
        tokio::time::advance(Duration::from_secs(6_000)).await;
        assert_eq!(first.counts(), Counts::default());
    }

    #[tokio::test(start_paused = true)]
    async fn bad_shares_survive_a_reconnect_and_clean_workers_are_pruned() {
        let reputations = Reputations::new(WINDOW);
        reputations.of("xet:a", "bad", OWNER_IP).note_bad();
        reputations.of("xet:a", "good", OWNER_IP).note_accepted(7);
        let current = reputations.of("xet:a", "present", OWNER_IP);
        reputations.prune(0);
        assert_eq!(reputations.known.lock().count, 2);
        assert_eq!(reputations.of("xet:a", "bad", OWNER_IP).counts().bad, 1);
        assert!(Arc::ptr_eq(&reputations.of("xet:a", "present", OWNER_IP), &current));

        tokio::time::advance(WINDOW).await;
        drop(current);
        reputations.prune(0);
        assert_eq!(reputations.known.lock().count, 0);
    }

    #[tokio::test(start_paused = true)]
    async fn ban_is_signaled_once_outlives_its_connections_and_expires() {
        let reputations = Reputations::new(WINDOW);
        let reputation = reputations.of("xet:a", "rig", OWNER_IP);
        let mut receiver = reputation.subscribe();
        reputation.note_bad();
        assert!(reputation.ban(banned()));
        assert!(!reputation.ban(banned()), "it is banned already");
        assert!(receiver.has_changed().unwrap() && receiver.borrow_and_update().is_some());
        assert_eq!(reputation.counts().bad, 0, "a ban is the end of the story");
        drop((reputation, receiver));

        reputations.prune(99);
        assert!(reputations.of("xet:a", "rig", OWNER_IP).banned().is_some());
        reputations.prune(100);
        assert_eq!(reputations.of("xet:a", "rig", OWNER_IP).banned(), None);
    }

    #[tokio::test(start_paused = true)]
    async fn reputation_is_separate_for_each_ip_address() {
        let reputations = Reputations::new(WINDOW);
        let owner = reputations.of("xet:a", "rig", OWNER_IP);
        let other = reputations.of("xet:a", "rig", OTHER_IP);
        other.note_bad();
        assert_eq!((owner.counts().bad, other.counts().bad), (0, 1));
        other.ban(BanInfo { scope: Scope::Network, ..banned() });
        assert!(owner.banned().is_none());
        let third = IpAddr::from([203, 0, 113, 3]);
        assert!(reputations.of("xet:a", "rig", third).banned().is_none());
        owner.ban(banned());
        let fourth = IpAddr::from([203, 0, 113, 4]);
        let fourth = reputations.of("xet:a", "rig", fourth);
        assert_eq!(fourth.banned(), Some(banned()), "the whole worker");
        assert_eq!(reputations.of_worker("xet:a", "rig").len(), 4);
    }
}
