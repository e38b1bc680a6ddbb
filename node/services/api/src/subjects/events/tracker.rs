//! Finds the subjects that have changed, by comparing their digests once for all streams.
//!
//! The pool is compared every second. Miners and accounts take turns, so the cost does not grow with
//! the number of open pages.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;
use tokio::sync::watch;
use tokio::time::{Instant, MissedTickBehavior};

use super::digests::{Digests, Scope, digest};
use super::hub::lock;
use super::types::Subject;
use crate::foundation::App;
use crate::workers::totals::{FarmCache, TotalsReader};

const ROUND_INTERVAL: Duration = Duration::from_secs(1);
/// Average numbers of miners and of accounts that a round compares.
const MINERS_PER_ROUND: usize = 25;
const ACCOUNTS_PER_ROUND: usize = 100;
/// A page loads its data while its stream opens, so a new stream learns of the changes within this
/// time. A scope is also kept this long without a stream, because a page reopens it to change topics.
const RECENT: Duration = Duration::from_secs(10);
/// The network has changed if its difficulty has moved by this fraction.
const DIFFICULTY_DIVISOR: u128 = 10;

/// The subjects that have changed in each scope.
pub(super) type Changed = HashMap<Scope, BTreeSet<Subject>>;

#[derive(Default)]
pub(super) struct Tracker(Mutex<State>);

#[derive(Default)]
struct State {
    entries: HashMap<Scope, Entry>,
    /// The changes that streams have not received yet.
    changed: Changed,
}

struct Entry {
    streams: usize,
    /// When a stream last left.
    left_at: Instant,
    /// When it last had its turn, and the log index of that comparison.
    turn_at: Instant,
    index: Option<u64>,
    /// Each digest, and since when it has that value.
    digests: BTreeMap<Subject, (u64, Instant)>,
}

/// Keeps a stream's scopes tracked until it is dropped.
pub(super) struct Tracked {
    tracker: Arc<Tracker>,
    scopes: Vec<Scope>,
}

/// The scopes that wait for their turn, each with the log index of its last comparison.
type Queue = Vec<(Scope, Option<u64>)>;

impl Tracker {
    pub(super) fn track(self: &Arc<Self>, scopes: Vec<Scope>) -> Tracked {
        let (mut state, now) = (lock(&self.0), Instant::now());
        for scope in &scopes {
            let digests = BTreeMap::new();
            let new = Entry { streams: 0, left_at: now, turn_at: now, index: None, digests };
            state.entries.entry(scope.clone()).or_insert(new).streams += 1;
        }
        Tracked { tracker: Arc::clone(self), scopes }
    }

    /// Returns the number of streams that follow subjects.
    pub(super) fn streams(&self) -> usize {
        lock(&self.0).entries.get(&Scope::Pool).map_or(0, |entry| entry.streams)
    }

    pub(super) fn has_changes(&self) -> bool {
        !lock(&self.0).changed.is_empty()
    }

    pub(super) fn take_changes(&self) -> Changed {
        std::mem::take(&mut lock(&self.0).changed)
    }

    /// Records a digest. The first one counts as a change, because a page may be older than it.
    pub(super) fn note(&self, scope: &Scope, subject: Subject, digest: u64) {
        let State { entries, changed } = &mut *lock(&self.0);
        if let Some(entry) = entries.get_mut(scope)
            && entry.digests.get(&subject).is_none_or(|(known, _)| *known != digest)
        {
            entry.digests.insert(subject, (digest, Instant::now()));
            changed.entry(scope.clone()).or_default().insert(subject);
        }
    }

    pub(super) async fn run(
        self: Arc<Self>,
        app: App,
        farms: Arc<FarmCache>,
        mut stopped: watch::Receiver<bool>,
    ) {
        let mut rounds = tokio::time::interval(ROUND_INTERVAL);
        rounds.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let reader = app.reader.lane(1);
        // An account with many addresses uses up the following rounds.
        let (mut miners_ahead, mut difficulty) = (0, 0);
        loop {
            tokio::select! {
                _ = rounds.tick() => {}
                _ = stopped.changed() => return,
            }
            let Some([pool, accounts, miners]) = self.queues() else {
                continue;
            };
            difficulty = moved_difficulty(&app, difficulty);
            self.note(&Scope::Pool, Subject::Network, digest(&difficulty));
            let tracker = Arc::clone(&self);
            let farms = TotalsReader { cache: Arc::clone(&farms), offline: app.offline_after() };
            let round = reader.read(None, move |view| {
                tracker.compare(view, &farms, pool, 1)?;
                tracker.compare(view, &farms, accounts, ACCOUNTS_PER_ROUND)?;
                tracker.compare(view, &farms, miners, MINERS_PER_ROUND.saturating_sub(miners_ahead))
            });
            // A busy node tries again in the next round, and an unreadable ledger is already logged.
            let compared = round.await.map_or(0, |read| read.value);
            miners_ahead = (miners_ahead + compared).saturating_sub(MINERS_PER_ROUND);
        }
    }

    /// Returns the queues of the pool, the accounts and the miners, or `None` without streams.
    fn queues(&self) -> Option<[Queue; 3]> {
        let entries = &mut lock(&self.0).entries;
        entries.retain(|scope, entry| {
            *scope == Scope::Pool || entry.streams > 0 || entry.left_at.elapsed() < RECENT
        });
        let mut tracked = Vec::from_iter(entries.iter().filter(|(_, entry)| entry.streams > 0));
        tracked.sort_unstable_by_key(|(_, entry)| entry.turn_at);
        let mut queues = <[Queue; 3]>::default();
        for (scope, entry) in &tracked {
            let (position, length_max) = match scope {
                Scope::Pool => (0, 1),
                Scope::Account(_) => (1, ACCOUNTS_PER_ROUND),
                Scope::Miner(_) | Scope::Addresses(_) => (2, MINERS_PER_ROUND),
            };
            if queues[position].len() < length_max {
                queues[position].push(((*scope).clone(), entry.index));
            }
        }
        (!tracked.is_empty()).then_some(queues)
    }

    /// Compares scopes until they cover `count_max` miners or accounts, and returns that number.
    fn compare(
        &self,
        view: &LedgerView<'_>,
        farms: &TotalsReader,
        queue: Queue,
        count_max: usize,
    ) -> Result<usize, StateError> {
        let (index, mut count) = (Some(view.index()?), 0);
        for (scope, compared_index) in queue {
            if count >= count_max {
                break;
            }
            // The turn ends before the read, so that an unreadable scope does not block the others.
            self.update(&scope, |entry| entry.turn_at = Instant::now());
            let (digests, covered) = if compared_index == index {
                (Digests::new(), 0)
            } else {
                scope.read(view, farms)?
            };
            for (subject, digest) in digests {
                self.note(&scope, subject, digest);
            }
            self.update(&scope, |entry| entry.index = index);
            count += covered;
        }
        Ok(count)
    }

    fn update(&self, scope: &Scope, change: impl FnOnce(&mut Entry)) {
        if let Some(entry) = lock(&self.0).entries.get_mut(scope) {
            change(entry);
        }
    }
}

/// Returns the network's difficulty, or `announced` if that is still close.
fn moved_difficulty(app: &App, announced: u128) -> u128 {
    let template = app.live.node().template;
    let current = template.and_then(|it| it.network_difficulty.parse::<u128>().ok()).unwrap_or(0);
    if current.abs_diff(announced) > announced / DIFFICULTY_DIVISOR { current } else { announced }
}

impl Tracked {
    /// Returns this stream's part of `changed`.
    pub(super) fn select(&self, changed: &Changed) -> BTreeSet<Subject> {
        self.scopes.iter().filter_map(|scope| changed.get(scope)).flatten().copied().collect()
    }

    pub(super) fn recently_changed(&self) -> BTreeSet<Subject> {
        let state = lock(&self.tracker.0);
        let entries = self.scopes.iter().filter_map(|scope| state.entries.get(scope));
        let digests = entries.flat_map(|entry| &entry.digests);
        let recent = digests.filter(|(_, (_, since))| since.elapsed() < RECENT);
        recent.map(|(subject, _)| *subject).collect()
    }
}

impl Drop for Tracked {
    fn drop(&mut self) {
        for scope in &self.scopes {
            self.tracker.update(scope, |entry| {
                entry.streams -= 1;
                entry.left_at = Instant::now();
            });
        }
    }
}
