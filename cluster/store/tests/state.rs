//! Applying entries, concurrent reads, and snapshots.

use std::collections::BTreeMap;
use std::fs;
use std::sync::Arc;

use crate::common::*;
use openraft::storage::RaftStateMachine;
use raftpool_ledger::state::Overlay;
use raftpool_ledger::testing::corrupt_digest;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Outcome, StateError, StateRead};
use raftpool_store::{BackupRequest, Fault, SnapshotFiles, StateReader, Store};

async fn install(store: &Store, taken: &Arc<SnapshotFiles>) -> std::io::Result<()> {
    let mut state = store.state();
    state.install_snapshot(taken.meta(), taken.clone()).await
}

fn all_pairs(reader: &StateReader) -> Vec<(Vec<u8>, Vec<u8>)> {
    use raftpool_ledger::state::Direction;
    let [up, mut down] = [Direction::Ascending, Direction::Descending].map(|direction| {
        let mut pairs = Vec::new();
        let mut visit = |key: &[u8], value: &[u8]| {
            pairs.push((key.to_vec(), value.to_vec()));
            std::ops::ControlFlow::Continue(())
        };
        let read = reader.read(&mut |state| state.scan(&[], &[0xff; 64], direction, &mut visit));
        read.unwrap();
        pairs
    });
    down.reverse();
    assert_eq!(up, down, "both directions see the same");
    assert!(up.is_sorted());
    up
}

#[tokio::test(flavor = "multi_thread")]
async fn applied_entries_survive_reopening() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    try_apply(&store, [blank(1, 0)]).await.unwrap();
    // More entries than fit into one chunk.
    apply_samples(&store, 1..600).await;
    let before = contents(&store.reader());
    assert_eq!((before.0, before.2.as_deref()), (599, Some("reason 599")));
    let pairs = all_pairs(&store.reader());
    store.close().await.unwrap();

    let store = open(directory.path());
    assert_eq!(contents(&store.reader()), before);
    assert_eq!(all_pairs(&store.reader()), pairs);
    assert_eq!(*store.reader().applied().borrow(), Some(599));
    store.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn skipped_or_repeated_entry_is_rejected() {
    for index in [2, 3, 5] {
        let directory = tempfile::tempdir().unwrap();
        let mut options = options(directory.path());
        options.on_fatal = Arc::new(|_| {});
        let store = Store::open(&options).unwrap();
        apply_samples(&store, 0..4).await;
        let entry = command(1, index, "x");
        assert!(try_apply(&store, [entry]).await.is_err(), "{index}");
        store.close().await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn query_sees_a_consistent_view_while_entries_are_applied() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    apply_samples(&store, 0..5).await;
    let reader = store.reader();
    let mut applied = reader.applied();
    let (go, wait) = std::sync::mpsc::channel::<()>();
    let (begun, begins) = tokio::sync::oneshot::channel();
    let query = std::thread::spawn(move || {
        let mut begun = Some(begun);
        let mut reasons = Vec::new();
        let index = reader.read(&mut |state| {
            let reason = |state: &dyn StateRead| LedgerView::new(state).payouts_paused();
            reasons.push(reason(state)?);
            begun.take().unwrap().send(()).unwrap();
            wait.recv().unwrap();
            reasons.push(reason(state)?);
            Ok(())
        });
        (index.unwrap(), reasons)
    });
    begins.await.unwrap();
    apply_samples(&store, 5..9).await;
    applied.wait_for(|index| *index == Some(8)).await.unwrap();
    go.send(()).unwrap();
    let (index, reasons) = query.join().unwrap();
    assert_eq!(index, 4);
    assert_eq!(reasons, vec![Some("reason 4".to_owned()); 2]);
    store.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn snapshot_carries_the_state_to_another_node() {
    let (from, to) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let source = open(from.path());
    let target = open(to.path());
    apply_samples(&source, 0..300).await;
    // Apply one at a time, so that the writer's cache holds records from before the snapshot.
    for index in 0..5 {
        apply_samples(&target, index..index + 1).await;
    }
    let taken = snapshot(&source).await;
    apply_samples(&source, 300..310).await;
    let reader = target.reader();
    install(&target, &taken).await.unwrap();
    assert_eq!(contents(&reader).0, 299);
    let kept = target.state().get_current_snapshot().await;
    let kept = kept.unwrap().unwrap();
    assert_eq!(kept.meta, *taken.meta());
    assert!(kept.snapshot.path().starts_with(to.path()));
    drop(kept);
    // Both stores continue to the same state.
    apply_samples(&target, 300..310).await;
    assert_eq!(all_pairs(&reader), all_pairs(&source.reader()));
    let expected = contents(&reader);
    drop(reader);
    target.close().await.unwrap();

    let target = open(to.path());
    assert_eq!(contents(&target.reader()), expected);
    let generations = fs::read_dir(to.path().join("state")).unwrap();
    assert_eq!(generations.count(), 2, "the pointer and the generation in use");
}

#[tokio::test(flavor = "multi_thread")]
async fn outcome_is_known_after_apply_but_not_after_snapshot_or_restart() {
    let (from, to) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let source = open(from.path());
    let target = open(to.path());
    apply_samples(&source, 0..300).await;
    let reader = source.reader();
    assert_eq!(reader.outcome(0, 1), None, "it is no command");
    assert_eq!(reader.outcome(1, 1), Some(Outcome::Done));
    assert_eq!(reader.outcome(299, 1), Some(Outcome::Done));
    assert_eq!(reader.outcome(299, 2), None, "nobody wrote that");

    apply_samples(&target, 0..3).await;
    let taken = snapshot(&source).await;
    install(&target, &taken).await.unwrap();
    let reader = target.reader();
    assert_eq!(*reader.applied().borrow(), Some(299));
    assert_eq!(reader.outcome(2, 1), Some(Outcome::Done));
    assert_eq!(reader.outcome(299, 1), None);
    apply_samples(&target, 300..301).await;
    assert_eq!(reader.outcome(300, 1), Some(Outcome::Done));
    drop(reader);
    target.close().await.unwrap();
    assert_eq!(open(to.path()).reader().outcome(300, 1), None);
}

/// RocksDB copies several column families during writes, and the position must still match the
/// ledger.
#[tokio::test(flavor = "multi_thread")]
async fn backup_during_writes_is_consistent() {
    let data = tempfile::tempdir().unwrap();
    let backups = tempfile::tempdir().unwrap();
    let store = open(data.path());
    let reader = store.reader();
    apply_samples(&store, 0..2).await;
    let copier = store.state();
    let progress = store.reader();
    let directory = backups.path().to_owned();
    let copying = std::thread::spawn(move || {
        let copies = (0..8).map(|created_at_ms| {
            let request = BackupRequest {
                directory: directory.clone(),
                created_at_ms,
                program: "test".to_owned(),
                kept_max: 1,
                attachments: Vec::new(),
                is_manual: false,
                shared_disk: None,
            };
            let info = copier.back_up(&request).unwrap().info.unwrap();
            // A stalled writer must not leave all copies at one index.
            while progress.status().applied_index <= Some(info.index) {
                std::thread::yield_now();
            }
            (info.index, info.digest)
        });
        copies.collect::<Vec<_>>()
    });
    let mut digests = BTreeMap::from([(1, contents(&reader).1)]);
    let mut next = 2;
    while !copying.is_finished() {
        apply_samples(&store, next..next + 1).await;
        digests.insert(next, contents(&reader).1);
        next += 1;
    }
    let copies = copying.join().unwrap();
    for (index, digest) in &copies {
        assert_eq!(*digest, hex::encode(digests[index]), "at {index} of {next}");
    }
    assert!(copies.last() > copies.first(), "nothing was written meanwhile");
    store.close().await.unwrap();
}

/// Returns a node's checkpoint digests by index.
fn digests(reader: &StateReader) -> BTreeMap<u64, [u8; 32]> {
    let checkpoints = reader.checkpoints();
    assert!(checkpoints.is_sorted_by_key(|checkpoint| checkpoint.index));
    checkpoints.into_iter().map(|checkpoint| (checkpoint.index, checkpoint.digest)).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn checkpoint_digest_is_independent_of_chunking() {
    let one = tempfile::tempdir().unwrap();
    let two = tempfile::tempdir().unwrap();
    let (first, second) = (open(one.path()), open(two.path()));
    apply_samples(&first, 0..300).await;
    for (start, end) in [(0, 1), (1, 64), (64, 65), (65, 129)] {
        apply_samples(&second, start..end).await;
    }
    let reader = second.reader();
    assert_eq!(digests(&reader).into_keys().collect::<Vec<_>>(), [0, 64, 128]);
    assert_eq!(digests(&reader)[&128], contents(&reader).1);
    for index in 129..300 {
        apply_samples(&second, index..index + 1).await;
    }
    assert_eq!(digests(&reader), digests(&first.reader()));
    // A blank entry changes nothing but still gets a checkpoint.
    apply_samples(&second, 300..320).await;
    try_apply(&second, [blank(1, 320)]).await.unwrap();
    assert_eq!(digests(&reader)[&320], contents(&reader).1);
    drop(reader);
    second.close().await.unwrap();

    let second = open(two.path());
    assert_eq!(digests(&second.reader()), BTreeMap::new());
    apply_samples(&first, 300..320).await;
    try_apply(&first, [blank(1, 320)]).await.unwrap();
    for store in [&first, &second] {
        apply_samples(store, 321..390).await;
    }
    assert_eq!(digests(&second.reader())[&384], digests(&first.reader())[&384]);
}

#[tokio::test(flavor = "multi_thread")]
async fn checkpoints_above_an_installed_snapshot_are_dropped() {
    let (from, to) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let source = open(from.path());
    let target = open(to.path());
    apply_samples(&source, 0..100).await;
    apply_samples(&target, 0..200).await;
    let taken = snapshot(&source).await;
    install(&target, &taken).await.unwrap();
    let kept = digests(&target.reader());
    assert_eq!(kept.into_keys().collect::<Vec<_>>(), [0, 64]);
    apply_samples(&source, 100..150).await;
    apply_samples(&target, 100..150).await;
    assert_eq!(digests(&target.reader()), digests(&source.reader()));
}

/// Corrupts the state when the entry at the given index is applied.
struct CorruptAt(u64);

impl Fault for CorruptAt {
    fn after_apply(&self, index: u64, state: &mut Overlay<'_>) -> Result<(), StateError> {
        if index == self.0 { corrupt_digest(state) } else { Ok(()) }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn corrupt_ledger_keeps_a_different_digest_after_reopening() {
    let one = tempfile::tempdir().unwrap();
    let two = tempfile::tempdir().unwrap();
    let right = open(one.path());
    let mut options = options(two.path());
    options.fault = Some(Arc::new(CorruptAt(70)));
    let wrong = Store::open(&options).unwrap();
    for store in [&right, &wrong] {
        apply_samples(store, 0..130).await;
    }
    let expected = digests(&right.reader());
    let found = digests(&wrong.reader());
    assert_eq!(found[&64], expected[&64]);
    assert_ne!(found[&128], expected[&128]);
    wrong.close().await.unwrap();
    let wrong = open(two.path());
    for store in [&right, &wrong] {
        apply_samples(store, 130..200).await;
    }
    let expected = digests(&right.reader());
    let found = digests(&wrong.reader());
    assert_ne!(found[&192], expected[&192]);
}

#[tokio::test(flavor = "multi_thread")]
async fn corrupt_snapshot_is_rejected_and_the_state_is_unchanged() {
    let (from, to) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let source = open(from.path());
    apply_samples(&source, 0..50).await;
    let taken = snapshot(&source).await;
    let table = files_of(taken.path(), "sst").remove(0);
    let mut bytes = fs::read(&table).unwrap();
    bytes[10] ^= 1;
    // Create a new file, because the old one is a hard link to a table of the sender's state.
    fs::remove_file(&table).unwrap();
    fs::write(&table, bytes).unwrap();

    let mut options = options(to.path());
    options.on_fatal = Arc::new(|_| {});
    let target = Store::open(&options).unwrap();
    apply_samples(&target, 0..3).await;
    let before = all_pairs(&target.reader());
    let error = install(&target, &taken).await.unwrap_err();
    assert!(error.to_string().contains("does not match the manifest"), "{error}");
    assert_eq!(all_pairs(&target.reader()), before);
}

#[tokio::test(flavor = "multi_thread")]
async fn newest_snapshots_are_kept_and_unfinished_ones_removed() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    for round in 0..4 {
        apply_samples(&store, round * 10..(round + 1) * 10).await;
        snapshot(&store).await;
    }
    store.close().await.unwrap();
    let snapshots = directory.path().join("snapshots");
    let kept = paths_in(&snapshots);
    assert_eq!(kept.len(), 2, "{kept:?}");
    fs::create_dir(snapshots.join("building")).unwrap();
    fs::create_dir(directory.path().join("state/gen-00000009")).unwrap();

    let store = open(directory.path());
    assert_eq!(paths_in(&snapshots), kept);
    assert!(!directory.path().join("state/gen-00000009").exists());
    let newest = store.state().get_current_snapshot().await.unwrap().unwrap();
    assert_eq!(newest.meta.last_log_id.unwrap().index(), 39);
    store.close().await.unwrap();
}
