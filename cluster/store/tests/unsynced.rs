//! Tests the fault that loses unsynced data. Data must be lost with the fault enabled, and only
//! then.

use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;

use crate::common::*;
use openraft::storage::{RaftLogReader, RaftLogStorage};
use openraft::type_config::TypeConfigExt;
use raftpool_store::{Fault, Store, TypeConfig, Vote};

const CHILD_DIRECTORY: &str = "RAFTPOOL_UNSYNCED_TEST_DIRECTORY";
const CHILD_LOSES: &str = "RAFTPOOL_UNSYNCED_TEST_LOSES";

/// Entries below `BEFORE` are written to a healthy disk, and those up to `AFTER` to the disk under
/// test.
const BEFORE: u64 = 5;
const AFTER: u64 = 60;

struct Disk {
    loses_unsynced: bool,
}

impl Fault for Disk {
    fn loses_unsynced(&self) -> bool {
        self.loses_unsynced
    }
}

fn open_with(directory: &Path, loses_unsynced: bool) -> Store {
    let mut options = options(directory);
    options.fault = Some(Arc::new(Disk { loses_unsynced }));
    Store::open(&options).unwrap()
}

/// Appends entries, votes in `term` and applies the entries, waiting for each acknowledgement.
async fn write(store: &Store, range: std::ops::Range<u64>, term: u64) {
    let entries: Vec<_> = range.map(sample_entry).collect();
    let mut log = store.log();
    append_durably(&mut log, entries.clone()).await;
    log.save_vote(&Vote::new(term, 1)).await.unwrap();
    try_apply(store, entries).await.unwrap();
}

/// Reopens the store and returns the last log index, the vote's term and the applied index.
async fn recovered(directory: &Path) -> (u64, u64, u64) {
    let store = open(directory);
    let mut log = store.log();
    let last = log.get_log_state().await.unwrap().last_log_id.unwrap();
    let vote = log.read_vote().await.unwrap().unwrap();
    let entries = log.try_get_log_entries(..).await.unwrap();
    assert_eq!(entries.len() as u64, last.index() + 1);
    let applied = store.reader().status().applied_index.unwrap();
    drop(log);
    store.close().await.unwrap();
    (last.index(), vote.leader_id.term, applied)
}

async fn prepare(directory: &Path) {
    let store = open(directory);
    write(&store, 0..BEFORE, 1).await;
    store.close().await.unwrap();
}

fn expected(loses_unsynced: bool) -> (u64, u64, u64) {
    match loses_unsynced {
        true => (BEFORE - 1, 1, BEFORE - 1),
        false => (AFTER - 1, 2, AFTER - 1),
    }
}

#[test]
fn abort_loses_acknowledged_writes_only_on_a_lossy_disk() {
    for loses_unsynced in [false, true] {
        let directory = tempfile::tempdir().unwrap();
        TypeConfig::run(prepare(directory.path()));
        let ended = Command::new(std::env::current_exe().unwrap())
            .args(["--exact", "unsynced::child_writes_and_aborts", "--test-threads=1"])
            .env(CHILD_DIRECTORY, directory.path())
            .env(CHILD_LOSES, loses_unsynced.to_string())
            .output()
            .unwrap();
        let is_aborted = ended.status.signal().is_some();
        assert!(is_aborted, "{}", String::from_utf8_lossy(&ended.stdout));
        let found = TypeConfig::run(recovered(directory.path()));
        assert_eq!(found, expected(loses_unsynced));
    }
}

/// The child process that the test above starts. Does nothing when run on its own.
#[test]
fn child_writes_and_aborts() {
    let Ok(directory) = std::env::var(CHILD_DIRECTORY) else {
        return;
    };
    let loses_unsynced = std::env::var(CHILD_LOSES).unwrap() == "true";
    TypeConfig::run(async {
        let store = open_with(Path::new(&directory), loses_unsynced);
        write(&store, BEFORE..AFTER, 2).await;
        std::process::abort();
    });
}

#[test]
fn closing_does_not_persist_unsynced_writes() {
    TypeConfig::run(async {
        for loses_unsynced in [false, true] {
            let root = tempfile::tempdir().unwrap();
            let (directory, copy) = (root.path().join("a"), root.path().join("b"));
            prepare(&directory).await;
            let store = open_with(&directory, loses_unsynced);
            write(&store, BEFORE..AFTER, 2).await;
            store.close().await.unwrap();
            // This process still buffers the unwritten data. The copy has only the data that
            // reached the OS.
            copy_directory(&directory, &copy);
            assert_eq!(recovered(&copy).await, expected(loses_unsynced));
        }
    });
}
