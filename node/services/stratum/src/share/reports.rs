//! Collects worker reports for the ledger, which are sent with the next batch: each worker's next
//! starting difficulty, and its rejected shares by reason.
//!
//! Workers that the ledger does not know are not reported, so that an attacker cannot fill it with
//! names (guarantee P9). Their rejections are kept by `abuse::new_workers` until they have an
//! accepted share.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use parking_lot::Mutex;
use raftpool_ledger::command::{RejectCount, RejectReason, WorkerReport};
use raftpool_net::limit::source_of;

use crate::abuse::new_workers::{NewWorkers, WorkerKey};
use crate::client::Client;
use crate::difficulty::vardiff::Vardiff;

/// Maximum number of workers with a pending report. Further workers are skipped, which is safe
/// because reports do not affect balances.
const PENDING_MAX: usize = 100_000;

/// An unchanged difficulty is reported again after this many shares, because a batch can be lost or
/// be overtaken by a later one, and the ledger would then keep an outdated value (guarantee P7).
const SHARES_PER_REPORT: u64 = 32;

/// Address and worker.
type Key = (Arc<str>, Arc<str>);

/// The reports that are pending for the next batch.
pub(crate) struct Reports {
    pub(crate) new_workers: Arc<NewWorkers>,
    pending: Mutex<HashMap<Key, Pending>>,
}

#[derive(Default)]
struct Pending {
    difficulty: u64,
    rejects: BTreeMap<i32, u64>,
}

impl Reports {
    pub(crate) fn new(new_workers: Arc<NewWorkers>) -> Self {
        Self { new_workers, pending: Mutex::default() }
    }

    /// Counts a rejected share; `message` is the error sent to the miner.
    pub(crate) fn count_reject(
        &self,
        client: &Client,
        reason: RejectReason,
        message: &str,
        now_ms: u64,
    ) {
        if client.is_known.load(Ordering::Relaxed) {
            self.update(client, |pending| {
                *pending.rejects.entry(reason as i32).or_default() += 1;
            });
        } else if let Some(key) = worker_key(client) {
            self.new_workers.note_reject(key, reason, message, now_ms);
        }
    }

    /// Reports the earlier rejections of a worker that has just become known to the ledger.
    pub(crate) fn adopt(&self, client: &Client) {
        let rejects = worker_key(client).map(|key| self.new_workers.take(key));
        let rejects = rejects.filter(|rejects| !rejects.is_empty());
        if let Some(rejects) = rejects {
            self.update(client, |pending| {
                for (reason, count) in rejects {
                    *pending.rejects.entry(reason as i32).or_default() += count;
                }
            });
        }
    }

    /// Reports the difficulty if that is due after the connection's `count`th accepted share.
    pub(crate) fn note_accepted(&self, client: &Client, count: u64) {
        if count.is_multiple_of(SHARES_PER_REPORT) {
            client.reported_difficulty.store(0, Ordering::Relaxed);
        }
        self.note_difficulty(client);
    }

    /// Reports the worker's difficulty if it has changed. A fixed difficulty is not stored, because
    /// the miner requests it again at each login.
    pub(crate) fn note_difficulty(&self, client: &Client) {
        let Some(difficulty) = client.vardiff.lock().as_ref().and_then(Vardiff::to_store) else {
            return;
        };
        let is_known = client.is_known.load(Ordering::Relaxed);
        let reported = &client.reported_difficulty;
        if is_known && reported.swap(difficulty, Ordering::Relaxed) != difficulty {
            self.update(client, |pending| pending.difficulty = difficulty);
        }
    }

    fn update(&self, client: &Client, change: impl FnOnce(&mut Pending)) {
        let Some(account) = client.account.get() else {
            return;
        };
        if !client.is_known.load(Ordering::Relaxed) {
            return;
        }
        let mut pending = self.pending.lock();
        let key = (account.address.clone(), account.worker.expose().clone());
        if pending.len() < PENDING_MAX || pending.contains_key(&key) {
            change(pending.entry(key).or_default());
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.pending.lock().is_empty()
    }

    /// Removes and returns up to `limit` reports.
    pub(crate) fn take(&self, limit: usize) -> Vec<WorkerReport> {
        let mut pending = self.pending.lock();
        let keys: Vec<_> = pending.keys().take(limit).cloned().collect();
        let report = |key: Key| {
            let worker = pending.remove(&key)?;
            let count = |(reason, count)| RejectCount { reason, count };
            Some(WorkerReport {
                miner: key.0.to_string(),
                worker: key.1.to_string(),
                difficulty: worker.difficulty,
                rejects: worker.rejects.into_iter().map(count).collect(),
            })
        };
        keys.into_iter().filter_map(report).collect()
    }

    /// Requeues the reports of a batch that was definitely not stored. A difficulty reported in the
    /// meantime takes precedence.
    pub(crate) fn requeue(&self, reports: Vec<WorkerReport>) {
        let mut pending = self.pending.lock();
        for report in reports {
            let worker = pending.entry((report.miner.into(), report.worker.into())).or_default();
            if worker.difficulty == 0 {
                worker.difficulty = report.difficulty;
            }
            for reject in report.rejects {
                *worker.rejects.entry(reject.reason).or_default() += reject.count;
            }
        }
    }
}

fn worker_key(client: &Client) -> Option<WorkerKey<'_>> {
    let account = client.account.get()?;
    Some(WorkerKey {
        source: source_of(client.info.remote.ip()),
        address: &account.address,
        worker: account.worker.expose(),
        name_source: account.name_source,
    })
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::command::{NameSource, Scheme};
    use raftpool_ledger::password_names::WholeName;
    use tokio::time::Instant;

    use super::*;
    use crate::client::Account;
    use crate::difficulty::vardiff::VardiffTarget;
    use crate::testing;

    fn client() -> Arc<Client> {
        let (client, _) = Client::new(1, testing::connection_info(), 0);
        let account = Account {
            address: "xet:a".into(),
            worker: WholeName::new("rig".into()),
            name_source: NameSource::Unspecified,
            scheme: Scheme::Pplns,
            referral_code: None,
        };
        client.account.set(account).unwrap();
        let target = VardiffTarget { interval_ms: 5_000, minimum: 1, maximum: 1_000 };
        let now = Instant::now();
        let mut vardiff = Vardiff::new(target, 500, false, now);
        vardiff.applied(now);
        vardiff.record(500, now);
        *client.vardiff.lock() = Some(vardiff);
        client
    }

    #[test]
    fn reports_are_summed_and_requeued_if_not_stored() {
        let new_workers = NewWorkers::new(prometheus::IntGauge::new("workers", "test").unwrap());
        let reports = Reports::new(Arc::new(new_workers));
        let client = client();
        let stale = || reports.count_reject(&client, RejectReason::Stale, "test", 0);
        stale();
        reports.note_difficulty(&client);
        assert!(reports.is_empty(), "the ledger does not know the worker");
        assert_eq!(reports.new_workers.of("xet:a").len(), 1);

        client.is_known.store(true, Ordering::Relaxed);
        reports.adopt(&client);
        assert_eq!(reports.new_workers.of("xet:a"), []);
        reports.note_difficulty(&client);
        stale();
        let taken = reports.take(10);
        assert_eq!(taken.len(), 1);
        assert_eq!((taken[0].difficulty, taken[0].rejects[0].count), (500, 2));

        reports.note_difficulty(&client);
        assert!(reports.is_empty(), "an unchanged difficulty is no news");
        stale();
        reports.requeue(taken);
        let taken = reports.take(10);
        assert_eq!((taken[0].difficulty, taken[0].rejects[0].count), (500, 3));
    }
}
