use std::path::Path;
use std::sync::Arc;

use openraft::EntryPayload;
use openraft::alias::LeaderIdOf;
use openraft::storage::{IOFlushed, RaftLogReader, RaftLogStorage};
use openraft::type_config::TypeConfigExt;
use openraft::vote::RaftLeaderId;

use super::key;
use super::tail::{Limits, Tail};
use crate::database::family;
use crate::types::{Entry, LogId, TypeConfig};
use crate::{Identity, Store, StoreOptions};

fn entry(index: u64) -> Entry {
    let leader = LeaderIdOf::<TypeConfig>::new(1, 1).to_committed();
    Entry { log_id: LogId::new(leader, index), payload: EntryPayload::Blank }
}

fn tail_of(count: u64, bytes_max: usize) -> Tail {
    let mut tail = Tail::new(0, bytes_max);
    (0..count).for_each(|index| tail.push(entry(index), 10));
    tail
}

fn indexes(tail: &Tail, range: std::ops::Range<u64>, limits: Limits) -> Vec<u64> {
    tail.copy(range, limits).iter().map(|entry| entry.log_id.index()).collect()
}

#[test]
fn tail_keeps_unwritten_entries_regardless_of_size() {
    let mut tail = tail_of(20, 50);
    assert_eq!((tail.first(), tail.bytes()), (0, 200));
    tail.mark_written_below(10);
    assert_eq!((tail.first(), tail.bytes()), (10, 100));
    tail.mark_written_below(20);
    assert_eq!((tail.first(), tail.bytes()), (15, 50));
    assert_eq!(indexes(&tail, 16..19, Limits::NONE), [16, 17, 18]);
}

#[test]
fn truncated_tail_keeps_replacement_entries_until_written() {
    let mut tail = tail_of(10, 0);
    tail.mark_written_below(10);
    assert_eq!(tail.first(), 10);
    tail.truncate(4);
    tail.forget_written_from(4);
    tail.push(entry(4), 10);
    assert_eq!((tail.first(), tail.bytes()), (4, 10), "not written yet in its new form");
    tail.mark_written_below(5);
    assert_eq!(tail.bytes(), 0);
}

#[test]
fn tail_purged_past_its_end_restarts_empty() {
    let mut tail = tail_of(5, 1000);
    tail.purge_below(3);
    assert_eq!(indexes(&tail, 3..5, Limits::NONE), [3, 4]);
    tail.purge_below(30);
    assert_eq!((tail.first(), tail.bytes()), (30, 0));
    tail.push(entry(30), 10);
    assert_eq!(indexes(&tail, 30..31, Limits::NONE), [30]);
}

#[test]
fn tail_copies_up_to_the_limits_but_at_least_one() {
    let tail = tail_of(10, 1000);
    let limits = |entries_max, bytes_max| Limits { entries_max, bytes_max };
    assert_eq!(indexes(&tail, 2..9, limits(3, 1000)), [2, 3, 4]);
    assert_eq!(indexes(&tail, 2..9, limits(100, 25)), [2, 3]);
    assert_eq!(indexes(&tail, 2..9, limits(0, 0)), [2]);
}

fn open(directory: &Path) -> Store {
    let identity = Identity { cluster_id: [0xc1; 16], node_id: 1 };
    let on_fatal = Arc::new(|reason: &str| panic!("the store stopped: {reason}"));
    Store::open(&StoreOptions::new(directory, identity, on_fatal)).unwrap()
}

/// RocksDB treats the end of a file deletion range as inclusive.
#[tokio::test(flavor = "multi_thread")]
async fn purge_keeps_the_last_entry_of_a_partly_purged_table() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    for start in [0, 20, 40, 60] {
        let store = open(path);
        let mut log = store.log();
        let (flushed, durable) = TypeConfig::oneshot();
        let flushed = IOFlushed::signal(flushed);
        log.append((start..start + 20).map(entry), flushed).await.unwrap();
        durable.await.unwrap().unwrap();
        drop(log);
        store.close().await.unwrap();
    }
    let store = open(path);
    let mut log = store.log();
    let database = &log.core.database;
    let entries = database.family(family::LOG);
    let whole = None::<&[u8]>;
    database.db().compact_range_cf(entries, whole, whole);
    log.purge(entry(78).log_id).await.unwrap();
    drop(log);
    store.close().await.unwrap();

    let store = open(path);
    let mut log = store.log();
    let left = log.try_get_log_entries(79..80).await.unwrap();
    assert_eq!(left, [entry(79)]);
    drop(log);
    store.close().await.unwrap();
}

/// Early versions could leave the log in this state after a purge.
#[tokio::test(flavor = "multi_thread")]
async fn log_missing_the_first_unpurged_entry_keeps_the_rest() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    let mut log = store.log();
    let (flushed, durable) = TypeConfig::oneshot();
    let flushed = IOFlushed::signal(flushed);
    log.append((0..10).map(entry), flushed).await.unwrap();
    durable.await.unwrap().unwrap();
    log.purge(entry(3).log_id).await.unwrap();
    let database = &log.core.database;
    let entries = database.family(family::LOG);
    database.db().delete_cf(entries, key(4)).unwrap();
    drop(log);
    store.close().await.unwrap();

    let store = open(directory.path());
    let mut log = store.log();
    let state = log.get_log_state().await.unwrap();
    assert_eq!(state.last_purged_log_id, Some(entry(4).log_id));
    let left = log.try_get_log_entries(..).await.unwrap();
    assert_eq!(left, (5..10).map(entry).collect::<Vec<_>>());
    drop(log);
    store.close().await.unwrap();
}
