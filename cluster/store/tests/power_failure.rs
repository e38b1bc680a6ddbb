//! Power failures that discard and tear unsynced writes, under the real writer threads (P1, P15).
//!
//! Each round starts from the result of an earlier failure, so recoveries are interrupted as well. The
//! seed fixes the operations, but not the order of the threads.

mod disk;

use std::path::Path;
use std::sync::Arc;

use openraft::RaftSnapshotBuilder;
use openraft::storage::{RaftLogReader, RaftLogStorage, RaftStateMachine};
use raftpool_ledger::testing::{credit_shares, sample_share};
use raftpool_ledger::view::LedgerView;
use raftpool_store::{Damage, Entry, SnapshotFiles, Store, StoreOptions, Vote};
use raftpool_testkit::{Random, cases, seed, setting};
use tempfile::TempDir;

use crate::common::*;

const STEPS_PER_ROUND: usize = 30;

#[tokio::test(flavor = "multi_thread")]
async fn store_opens_with_everything_that_it_acknowledged() {
    let mut random = Random::new(seed(1));
    let mut image = disk::Image::default();
    let mut log = Log::default();
    for round in 0..setting("RAFTPOOL_TEST_ROUNDS", cases(10).max(3)) {
        let root = directory_with(&image);
        disk::watch(root.path(), random.next_u64());
        let mut node = Node { store: start(root.path()).await, history: vec![log] };
        for _ in 0..STEPS_PER_ROUND {
            node.step(&mut random).await;
        }
        let images = disk::finish();
        node.store.close().await.unwrap();
        let mut recovered = Vec::new();
        for image in images {
            println!("round {round}, operation {}: {:?}", image.acknowledged, image.losses);
            let log = recover(&image, &node.history[image.acknowledged..]).await;
            recovered.push((image, log));
        }
        (image, log) = recovered.swap_remove(random.below(recovered.len() as u64) as usize);
    }
}

/// What the log contains after an operation.
#[derive(Debug, Clone, Default)]
struct Log {
    voted_term: u64,
    /// The term of each entry, including those that are purged.
    terms: Vec<u64>,
    purged: usize,
}

impl Log {
    fn entries_from(&self, first: usize) -> Vec<Entry> {
        self.terms.iter().zip(0..).skip(first).map(|(term, index)| entry(*term, index)).collect()
    }
}

/// Every entry after the first two credits one share to a miner of its own. Its other shares are
/// invalid, and make it span sectors and fill memtables.
fn entry(term: u64, index: u64) -> Entry {
    let share = sample_share(&format!("miner-{index}"), 10, 1_000_000);
    let padding = sample_share(&"x".repeat(index as usize * 997 % 6_000), 0, 1);
    match index {
        0 => blank(term, 0),
        1 => settings(term, 1),
        _ => entry_of(term, index, credit_shares(index, vec![share, padding])),
    }
}

/// Uses the store as openraft does.
struct Node {
    store: Store,
    history: Vec<Log>,
}

impl Node {
    async fn step(&mut self, random: &mut Random) {
        let mut log = self.store.log();
        let mut state = self.store.state();
        let mut model = self.history.last().unwrap().clone();
        let applied = applied_count(&self.store);
        match random.below(16) {
            0..=2 => {
                model.voted_term += 1;
                log.save_vote(&Vote::new(model.voted_term, 1)).await.unwrap();
            }
            3..=4 if applied > 0 => {
                model.terms.truncate(applied + random.below(3) as usize);
                let last = model.terms.len() - 1;
                log.truncate_after(Some(log_id(model.terms[last], last as u64))).await.unwrap();
            }
            5..=7 => {
                let entries = model.entries_from(applied);
                log.save_committed(entries.last().map(|entry| entry.log_id)).await.unwrap();
                try_apply(&self.store, entries).await.unwrap();
            }
            8 if applied > 0 => {
                let built = state.get_snapshot_builder().await.build_snapshot().await.unwrap();
                log.purge(built.meta.last_log_id.unwrap()).await.unwrap();
                model.purged = applied;
                if random.chance(500) {
                    state.install_snapshot(&built.meta, built.snapshot).await.unwrap();
                }
            }
            9 if model.terms.len() > applied => {
                let received = self.receive_from_peer(model.entries_from(0)).await;
                let meta = received.meta().clone();
                state.install_snapshot(&meta, Arc::new(received)).await.unwrap();
                log.purge(meta.last_log_id.unwrap()).await.unwrap();
                model.purged = model.terms.len();
            }
            _ => return self.append_concurrently(model, random).await,
        }
        disk::acknowledge(self.history.len());
        self.history.push(model);
    }

    async fn receive_from_peer(&self, entries: Vec<Entry>) -> SnapshotFiles {
        let directory = tempfile::tempdir().unwrap();
        let peer = open(directory.path());
        try_apply(&peer, entries).await.unwrap();
        let (receiver, _) = send(&snapshot(&peer).await, &self.store, usize::MAX);
        peer.close().await.unwrap();
        receiver.finish().unwrap()
    }

    async fn append_concurrently(&mut self, mut model: Log, random: &mut Random) {
        let mut running = Vec::new();
        for _ in 0..=random.below(4) {
            let first = model.terms.len();
            model.terms.resize(first + random.pick(&[1, 2]), model.voted_term);
            let durable = append(&mut self.store.log(), model.entries_from(first)).await.unwrap();
            running.push((self.history.len(), durable));
            self.history.push(model.clone());
        }
        for (operation, durable) in running {
            durable.await.unwrap();
            disk::acknowledge(operation);
        }
    }
}

/// Opens the store, which must need no repair.
async fn start(root: &Path) -> Store {
    let options = StoreOptions { memtable_bytes: 64 << 10, ..options(&root.join("data")) };
    let damage = Damage::find_at_start(&options).unwrap();
    assert!(damage.is_none(), "{damage:?}");
    let store = Store::open(&options).unwrap();
    let mut state = store.state();
    if let Some(newest) = state.get_current_snapshot().await.unwrap()
        && newest.meta.last_log_id > state.applied_state().await.unwrap().0
    {
        state.install_snapshot(&newest.meta, newest.snapshot).await.unwrap();
    }
    store
}

/// Checks that an image has one of the `allowed` logs, and a state that belongs to it.
async fn recover(image: &disk::Image, allowed: &[Log]) -> Log {
    let root = directory_with(image);
    let store = start(root.path()).await;
    let vote = store.log().read_vote().await.unwrap();
    let voted_term = vote.map_or(0, |vote| vote.leader_id.term);
    assert!(voted_term >= allowed[0].voted_term, "a vote is lost");
    let purged = store.log().get_log_state().await.unwrap().last_purged_log_id;
    let purged = purged.map_or(0, |last| last.index() as usize + 1);
    assert!(purged >= allowed[0].purged, "a purge is lost");
    let entries = store.log().try_get_log_entries(..).await.unwrap();
    let count = purged + entries.len();
    let found =
        allowed.iter().find(|log| log.terms.len() == count && log.entries_from(purged) == entries);
    let found = found.unwrap_or_else(|| panic!("{count} entries instead of {:?}", allowed[0]));

    assert!((purged..=count).contains(&applied_count(&store)));
    try_apply(&store, found.entries_from(applied_count(&store))).await.unwrap();
    let read = store.reader().read(&mut |state| {
        let view = LedgerView::new(state);
        assert_eq!(view.totals()?.shares, count.saturating_sub(2) as u64);
        assert_eq!(view.verify()?, []);
        Ok(())
    });
    read.unwrap();
    store.close().await.unwrap();
    Log { voted_term, terms: found.terms.clone(), purged }
}

fn applied_count(store: &Store) -> usize {
    store.reader().status().applied_index.map_or(0, |index| index as usize + 1)
}

fn directory_with(image: &disk::Image) -> TempDir {
    let root = tempfile::tempdir().unwrap();
    image.write_to(root.path());
    root
}
