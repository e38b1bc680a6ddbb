//! Counts the share responses that miners received, and compares them with the ledger's credits
//! (guarantees P1 and P2).
//!
//! A share without a definite response is "unknown": it may or may not be credited. The strongest
//! possible check for each worker is therefore `accepted <= credited <= accepted + unknown`.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Share response counts of one worker.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Tally {
    pub accepted: u64,
    /// Shares with an error that rules out a credit.
    pub rejected: u64,
    /// Shares with no response or an indeterminate error.
    pub unknown: u64,
}

impl Tally {
    /// Counts an error response to a share.
    pub fn count_error(&mut self, message: &str) {
        // The pool sends this error when it times out, but the share may still be stored.
        if message.contains("no quorum") { self.unknown += 1 } else { self.rejected += 1 }
    }

    fn add(&mut self, other: Self) {
        self.accepted += other.accepted;
        self.rejected += other.rejected;
        self.unknown += other.unknown;
    }
}

/// Tallies of all workers in a run, keyed by miner address and worker name. Clones share their
/// state.
#[derive(Debug, Clone, Default)]
pub struct Tallies {
    workers: Arc<Mutex<BTreeMap<(String, String), Tally>>>,
}

impl Tallies {
    /// Adds to a worker's tally.
    pub fn add(&self, miner: &str, worker: &str, tally: Tally) {
        let key = (miner.to_owned(), worker.to_owned());
        self.lock().entry(key).or_default().add(tally);
    }

    /// Returns the sum over all workers.
    pub fn total(&self) -> Tally {
        let mut total = Tally::default();
        self.lock().values().for_each(|tally| total.add(*tally));
        total
    }

    /// Compares the tallies of a miner's workers with their credited shares, and returns the
    /// violations.
    pub fn check(&self, miner: &str, credited: &BTreeMap<String, u64>) -> Vec<String> {
        let mut problems = Vec::new();
        let workers = self.lock();
        let known = workers.iter().filter(|((owner, _), _)| owner == miner);
        for ((_, worker), tally) in known {
            let Tally { accepted, unknown, .. } = *tally;
            let credited = credited.get(worker).copied().unwrap_or(0);
            if credited < accepted {
                problems.push(format!(
                    "{worker}: accepted shares were lost: {accepted} accepted, {credited} credited"
                ));
            }
            if credited > accepted + unknown {
                problems.push(format!(
                    "{worker}: shares were credited twice: {accepted} accepted and {unknown} \
                     unknown, {credited} credited"
                ));
            }
        }
        for worker in credited.keys() {
            if !workers.contains_key(&(miner.to_owned(), worker.clone())) {
                problems.push(format!("{worker}: credited, but never sent anything"));
            }
        }
        problems
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<(String, String), Tally>> {
        self.workers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn violations(tally: Tally, credited: u64) -> Vec<String> {
        let tallies = Tallies::default();
        tallies.add("m", "w", tally);
        tallies.check("m", &BTreeMap::from([("w".to_owned(), credited)]))
    }

    #[test]
    fn credits_must_be_between_accepted_and_accepted_plus_unknown() {
        let tally = Tally { accepted: 10, rejected: 5, unknown: 2 };
        for credited in 10..=12 {
            assert_eq!(violations(tally, credited), Vec::<String>::new());
        }
        assert!(violations(tally, 9)[0].contains("lost"));
        assert!(violations(tally, 13)[0].contains("twice"));
    }

    #[test]
    fn no_quorum_error_is_unknown_and_other_errors_are_rejections() {
        let mut tally = Tally::default();
        tally.count_error("the pool's cluster has no quorum, the share may not count");
        tally.count_error("stale");
        assert_eq!((tally.unknown, tally.rejected), (1, 1));
    }

    #[test]
    fn credit_for_unknown_worker_is_a_violation() {
        let tallies = Tallies::default();
        tallies.add("other", "w", Tally::default());
        let problems = tallies.check("m", &BTreeMap::from([("w".to_owned(), 1)]));
        assert!(problems[0].contains("never sent"), "{problems:?}");
    }
}
