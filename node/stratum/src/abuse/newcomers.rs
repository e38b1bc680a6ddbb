//! Tracks the rejections of workers that are not in the ledger, so that their owners can see why a
//! running miner earns nothing.
//!
//! Names cost nothing to create, so this state is not replicated (guarantee P9). It is held in this
//! node's memory and lost on exit. It is bounded: each IP address holds a limited number of
//! workers, and both workers and addresses are evicted least recently used first. A client that
//! invents names therefore evicts only its own entries. When a worker's first share is accepted,
//! its earlier rejections are reported to the ledger (see `share::reports`).

use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;

use parking_lot::Mutex;
use prometheus::IntGauge;
use raftpool_ledger::command::RejectReason;

use crate::dialect::refusal::Refusal;
use crate::metrics::level;

/// Maximum number of IP addresses that are tracked.
const SOURCES_MAX: usize = 1_024;
/// Maximum number of workers per IP address.
const WORKERS_MAX: usize = 32;
/// How long a worker is kept after its last rejection.
const REMEMBERED_MS: u64 = 24 * 60 * 60 * 1_000;

/// Identifies a worker at one IP address.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Entry<'a> {
    /// The IP address, or the first address of its network.
    pub(crate) source: IpAddr,
    pub(crate) address: &'a str,
    pub(crate) worker: &'a str,
}

/// One worker's rejections on this node that are not in the ledger.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RefusedWorker {
    pub worker: String,
    /// Time of the first rejection, in milliseconds since the Unix epoch.
    pub first_at_ms: u64,
    /// Time of the last rejection, in milliseconds since the Unix epoch.
    pub last_at_ms: u64,
    /// Rejected shares by reason. Once the worker has an accepted share, these are in the ledger
    /// instead.
    pub rejects: BTreeMap<RejectReason, u64>,
    /// Rejected logins by reason label.
    pub logins: BTreeMap<&'static str, u64>,
    /// The last error message sent to the miner.
    pub last_words: String,
}

struct Newcomer {
    address: String,
    refused: RefusedWorker,
}

/// The workers of one IP address, with the most recently rejected one last.
#[derive(Default)]
struct Source {
    used: u64,
    workers: Vec<Newcomer>,
}

#[derive(Default)]
struct Table {
    sources: HashMap<IpAddr, Source>,
    /// The sources in order of last use.
    by_use: BTreeMap<u64, IpAddr>,
    uses: u64,
    workers: usize,
}

/// A bounded table of the rejections of new workers.
pub(crate) struct Newcomers {
    table: Mutex<Table>,
    remembered: IntGauge,
}

impl Newcomers {
    /// Creates an empty table. `gauge` tracks the number of workers in it.
    pub(crate) fn new(remembered: IntGauge) -> Self {
        Self { table: Mutex::default(), remembered }
    }

    /// Records a rejected share.
    pub(crate) fn note_reject(
        &self,
        entry: Entry<'_>,
        reason: RejectReason,
        words: &str,
        now_ms: u64,
    ) {
        self.note(entry, words, now_ms, |refused| {
            *refused.rejects.entry(reason).or_default() += 1;
        });
    }

    /// Records a rejected login.
    pub(crate) fn note_login(&self, entry: Entry<'_>, refusal: &Refusal, now_ms: u64) {
        self.note(entry, &refusal.message, now_ms, |refused| {
            *refused.logins.entry(refusal.kind.label()).or_default() += 1;
        });
    }

    fn note(
        &self,
        entry: Entry<'_>,
        words: &str,
        now_ms: u64,
        count: impl FnOnce(&mut RefusedWorker),
    ) {
        let mut table = self.table.lock();
        let mut is_more = false;
        let workers = &mut table.source(entry.source).workers;
        let mut newcomer = match workers.iter().position(|one| one.is(&entry)) {
            Some(place) => workers.remove(place),
            None if workers.len() >= WORKERS_MAX => {
                workers.remove(0);
                Newcomer::new(&entry, now_ms)
            }
            None => {
                is_more = true;
                Newcomer::new(&entry, now_ms)
            }
        };
        count(&mut newcomer.refused);
        newcomer.refused.last_at_ms = now_ms;
        words.clone_into(&mut newcomer.refused.last_words);
        workers.push(newcomer);
        table.workers += usize::from(is_more);
        self.remembered.set(level(table.workers));
    }

    /// Removes a worker that the ledger now knows, and returns its rejected share counts.
    pub(crate) fn take(&self, entry: Entry<'_>) -> BTreeMap<RejectReason, u64> {
        let mut table = self.table.lock();
        let Some(source) = table.sources.get_mut(&entry.source) else {
            return BTreeMap::new();
        };
        let Some(place) = source.workers.iter().position(|one| one.is(&entry)) else {
            return BTreeMap::new();
        };
        let newcomer = source.workers.remove(place);
        table.workers -= 1;
        table.drop_empty(entry.source);
        self.remembered.set(level(table.workers));
        newcomer.refused.rejects
    }

    /// Returns the rejections of a miner's workers, sorted by worker name.
    pub(crate) fn of(&self, address: &str) -> Vec<RefusedWorker> {
        let mut found = BTreeMap::new();
        let table = self.table.lock();
        let all = table.sources.values().flat_map(|source| &source.workers);
        for Newcomer { refused, .. } in all.filter(|one| one.address == address) {
            found
                .entry(refused.worker.clone())
                .and_modify(|sum| refused.add_to(sum))
                .or_insert_with(|| refused.clone());
        }
        found.into_values().collect()
    }

    /// Removes workers without a recent rejection. Call it periodically.
    pub(crate) fn forget(&self, now_ms: u64) {
        let mut table = self.table.lock();
        let sources: Vec<_> = table.sources.keys().copied().collect();
        for ip in sources {
            if let Some(source) = table.sources.get_mut(&ip) {
                let is_recent =
                    |one: &Newcomer| now_ms.saturating_sub(one.refused.last_at_ms) < REMEMBERED_MS;
                let before = source.workers.len();
                source.workers.retain(is_recent);
                let gone = before - source.workers.len();
                table.workers -= gone;
            }
            table.drop_empty(ip);
        }
        self.remembered.set(level(table.workers));
    }
}

impl Table {
    /// Returns the entry for `ip`, creating it if necessary, and marks it as most recently used.
    fn source(&mut self, ip: IpAddr) -> &mut Source {
        if self.sources.len() >= SOURCES_MAX
            && !self.sources.contains_key(&ip)
            && let Some((_, oldest)) = self.by_use.pop_first()
            && let Some(gone) = self.sources.remove(&oldest)
        {
            self.workers -= gone.workers.len();
        }
        self.uses += 1;
        let source = self.sources.entry(ip).or_default();
        self.by_use.remove(&source.used);
        source.used = self.uses;
        self.by_use.insert(self.uses, ip);
        source
    }

    fn drop_empty(&mut self, ip: IpAddr) {
        if let Some(source) = self.sources.get(&ip)
            && source.workers.is_empty()
        {
            self.by_use.remove(&source.used);
            self.sources.remove(&ip);
        }
    }
}

impl Newcomer {
    fn new(entry: &Entry<'_>, now_ms: u64) -> Self {
        Self {
            address: entry.address.into(),
            refused: RefusedWorker {
                worker: entry.worker.into(),
                first_at_ms: now_ms,
                ..RefusedWorker::default()
            },
        }
    }

    fn is(&self, entry: &Entry<'_>) -> bool {
        self.address == entry.address && self.refused.worker == entry.worker
    }
}

impl RefusedWorker {
    /// Adds these rejections to `sum`, which belongs to the same worker at another IP address.
    fn add_to(&self, sum: &mut RefusedWorker) {
        for (reason, count) in &self.rejects {
            *sum.rejects.entry(*reason).or_default() += count;
        }
        for (reason, count) in &self.logins {
            *sum.logins.entry(reason).or_default() += count;
        }
        sum.first_at_ms = sum.first_at_ms.min(self.first_at_ms);
        if self.last_at_ms > sum.last_at_ms {
            sum.last_at_ms = self.last_at_ms;
            self.last_words.clone_into(&mut sum.last_words);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn newcomers() -> Newcomers {
        Newcomers::new(IntGauge::new("workers", "of a test").unwrap())
    }

    fn entry<'a>(host: u32, address: &'a str, worker: &'a str) -> Entry<'a> {
        Entry { source: IpAddr::from(host.to_be_bytes()), address, worker }
    }

    #[test]
    fn what_a_worker_was_refused_is_added_up_over_its_ip_addresses() {
        let newcomers = newcomers();
        let reason = RejectReason::LowDifficulty;
        newcomers.note_reject(entry(1, "xet:a", "rig"), reason, "too low", 10);
        newcomers.note_reject(entry(1, "xet:a", "rig"), RejectReason::Stale, "old", 20);
        newcomers.note_reject(entry(2, "xet:a", "rig"), reason, "too low, again", 30);
        newcomers.note_reject(entry(2, "xet:b", "rig"), reason, "too low", 40);
        let found = newcomers.of("xet:a");
        let wanted = RefusedWorker {
            worker: "rig".into(),
            first_at_ms: 10,
            last_at_ms: 30,
            rejects: BTreeMap::from([(reason, 2), (RejectReason::Stale, 1)]),
            logins: BTreeMap::new(),
            last_words: "too low, again".into(),
        };
        assert_eq!(found, [wanted]);

        let taken = newcomers.take(entry(1, "xet:a", "rig"));
        assert_eq!(taken, BTreeMap::from([(reason, 1), (RejectReason::Stale, 1)]));
        assert!(newcomers.take(entry(1, "xet:a", "rig")).is_empty());
        assert_eq!(newcomers.remembered.get(), 2);
        newcomers.forget(30 + REMEMBERED_MS);
        assert_eq!(newcomers.of("xet:a"), []);
        assert_eq!(newcomers.of("xet:b").len(), 1);
        newcomers.forget(40 + REMEMBERED_MS);
        let table = newcomers.table.lock();
        assert!(table.sources.is_empty() && table.by_use.is_empty());
    }

    #[test]
    fn who_makes_up_names_pushes_out_his_own() {
        let newcomers = newcomers();
        let reason = RejectReason::Malformed;
        newcomers.note_reject(entry(1, "xet:a", "honest"), reason, "", 0);
        for number in 0..10_000 {
            let name = format!("evil-{number}");
            newcomers.note_reject(entry(2, "xet:a", &name), reason, "", number);
        }
        let names: Vec<_> = newcomers.of("xet:a");
        assert_eq!(names.len(), WORKERS_MAX + 1);
        assert!(names.iter().any(|one| one.worker == "honest"));
        assert!(names.iter().any(|one| one.worker == "evil-9999"));
    }

    #[test]
    fn addresses_are_bounded_and_whoever_was_silent_longest_goes() {
        let newcomers = newcomers();
        let reason = RejectReason::Malformed;
        let bound = u32::try_from(SOURCES_MAX).unwrap();
        for host in 0..bound {
            newcomers.note_reject(entry(host, "xet:a", &host.to_string()), reason, "", 0);
        }
        newcomers.note_reject(entry(0, "xet:a", "0"), reason, "", 0);
        newcomers.note_reject(entry(bound, "xet:a", "last"), reason, "", 0);
        let found = newcomers.of("xet:a");
        assert_eq!(found.len(), SOURCES_MAX);
        let has = |name: &str| found.iter().any(|one| one.worker == name);
        assert!(has("0") && has("last") && !has("1") && has("2"));
        assert_eq!(newcomers.remembered.get(), i64::from(bound));
    }
}
