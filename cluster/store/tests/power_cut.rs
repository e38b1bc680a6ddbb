//! Recovery of both databases after a power failure.
//!
//! Each file may be cut off at any point, independently of the others. In these tests the newest
//! write-ahead file survives, while the previous one has lost its tail undetectably.

use std::fs;
use std::path::Path;

use crate::common::*;
use openraft::storage::{RaftLogReader, RaftLogStorage};
use raftpool_store::{Bootstrap, Entry, Store, bootstrap_new_cluster};
use raftpool_testkit::assert_contains;

/// Number of entries that survive in the older file.
const SURVIVING: u64 = 40;

/// Returns a large entry, so that a few fill the memtable and start a new write-ahead file.
fn entry(index: u64) -> Entry {
    match index {
        0 => blank(1, 0),
        1 => settings(1, 1),
        _ => command(1, index, &format!("{index} {}", "x".repeat(200))),
    }
}

/// Writes entries starting at [`SURVIVING`] until `database`, a directory under `root`, has some of
/// them in a new write-ahead file. Then adds that file to the earlier `copy`. Returns the index
/// after the last entry written.
async fn simulate_power_cut(
    store: &Store,
    root: &Path,
    copy: &Path,
    database: &str,
    mut write: impl AsyncFnMut(&Store, Entry),
) -> u64 {
    let known = files_of(&root.join(database), "log");
    let mut next = SURVIVING;
    let newer = loop {
        write(store, entry(next)).await;
        next += 1;
        let files = files_of(&root.join(database), "log");
        if let Some(newer) = files.into_iter().find(|file| !known.contains(file)) {
            break newer;
        }
        assert!(next < 100_000, "no other write-ahead file is begun");
    };
    for _ in 0..5 {
        write(store, entry(next)).await;
        next += 1;
    }
    let to = copy.join(database).join(newer.file_name().unwrap());
    assert!(fs::copy(&newer, to).unwrap() > 0);
    next
}

async fn apply(store: &Store, entry: Entry) {
    try_apply(store, [entry]).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn state_rolls_back_to_the_end_of_a_truncated_older_wal() {
    let root = tempfile::tempdir().unwrap();
    let directory = root.path().join("a");
    let copy = root.path().join("b");
    let store = open(&directory);
    for index in 0..SURVIVING {
        apply(&store, entry(index)).await;
    }
    copy_directory(&directory, &copy);
    let expected = contents(&store.reader());
    let database = "state/gen-00000001";
    let next = simulate_power_cut(&store, &directory, &copy, database, apply).await;
    store.close().await.unwrap();

    let store = open(&copy);
    assert_eq!(contents(&store.reader()), expected);
    // Replaying the missing entries from the log restores the same state.
    for index in SURVIVING..next {
        apply(&store, entry(index)).await;
    }
    let again = contents(&store.reader());
    store.close().await.unwrap();
    assert_eq!(contents(&open(&directory).reader()), again);
    assert_eq!(contents(&open(&copy).reader()), again, "also at the next start");
}

async fn write(store: &Store, entry: Entry) {
    let mut log = store.log();
    let position = entry.log_id;
    append_durably(&mut log, vec![entry]).await;
    log.save_committed(Some(position)).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn log_resumes_at_the_end_of_a_truncated_older_wal() {
    let root = tempfile::tempdir().unwrap();
    let directory = root.path().join("a");
    let copy = root.path().join("b");
    let store = open(&directory);
    for index in 0..SURVIVING {
        write(&store, entry(index)).await;
    }
    copy_directory(&directory, &copy);
    simulate_power_cut(&store, &directory, &copy, "raft", write).await;
    let mark = fs::read(directory.join("raft/SYNCED")).unwrap();
    store.close().await.unwrap();

    // The same files are damaged if the newer entries had been synced.
    let synced = root.path().join("c");
    copy_directory(&copy, &synced);
    fs::write(synced.join("raft/SYNCED"), mark).unwrap();
    let error = Store::open(&options(&synced)).err().unwrap();
    assert_contains(error, &format!("synced entry {SURVIVING} is missing"));

    // The gap must be found even if the buffers have been reduced since.
    let store = Store::open(&options(&copy).with_buffers(1)).unwrap();
    let mut log = store.log();
    let last = log.get_log_state().await.unwrap().last_log_id.unwrap();
    assert_eq!(last.index(), SURVIVING - 1);
    assert_eq!(log.read_committed().await.unwrap(), Some(last));
    write(&store, entry(SURVIVING)).await;
    let entries = log.try_get_log_entries(..).await.unwrap();
    assert_eq!(entries, (0..=SURVIVING).map(entry).collect::<Vec<_>>());
    drop(log);
    store.close().await.unwrap();
}

/// The state includes committed entries that this node's log has lost.
#[tokio::test(flavor = "multi_thread")]
async fn bootstrap_keeps_initial_entries_when_state_is_ahead_of_log() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    for index in 0..10 {
        write(&store, entry(index)).await;
    }
    let position = entry(4).log_id;
    store.log().purge(position).await.unwrap();
    for index in 0..15 {
        apply(&store, entry(index)).await;
    }
    store.close().await.unwrap();

    let mut options = crate::common::options(directory.path());
    options.identity.cluster_id = [0xc2; 16];
    let bootstrap = Bootstrap {
        peer_address: String::new(),
        commands: vec![raftpool_ledger::command::Command::default()],
    };
    bootstrap_new_cluster(&options, &bootstrap, crate::common::IDENTITY.cluster_id).unwrap();
    let store = Store::open(&options).unwrap();
    let entries = store.log().try_get_log_entries(..).await.unwrap();
    let indexes: Vec<_> = entries.iter().map(|entry| entry.log_id.index()).collect();
    assert_eq!(indexes, [15, 16]);
    store.close().await.unwrap();
}
