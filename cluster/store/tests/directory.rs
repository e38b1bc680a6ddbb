//! Checks performed when a data directory is opened.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use crate::common::*;
use raftpool_ledger::view::LedgerView;
use raftpool_store::StoreError::*;
use raftpool_store::{BackupRequest, Identity, OfflineLedger, Store, StoreError, stored_identity};

fn open_error(directory: &Path, identity: Identity) -> StoreError {
    let mut options = options(directory);
    options.identity = identity;
    Store::open(&options).err().expect("the directory is rejected")
}

#[tokio::test(flavor = "multi_thread")]
async fn wrong_node_cluster_or_version_is_rejected_with_a_specific_error() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    assert_eq!(stored_identity(path).unwrap(), None);
    open(path).close().await.unwrap();
    assert_eq!(stored_identity(path).unwrap(), Some(IDENTITY));

    let mut other_node = IDENTITY;
    let mut other_cluster = IDENTITY;
    other_node.node_id = 2;
    other_cluster.cluster_id = [9; 16];
    let error = open_error(path, other_node);
    assert!(matches!(error, WrongNode { found: 1, expected: 2, .. }), "{error}");
    let error = open_error(path, other_cluster);
    assert!(matches!(error, WrongCluster { .. }), "{error}");

    fs::remove_file(path.join("raft/FORMAT")).unwrap();
    let header = path.join("FORMAT");
    let good = fs::read_to_string(&header).unwrap();
    fs::write(&header, good.replace("raftpool-data 3", "raftpool-data 1")).unwrap();
    let error = open_error(path, IDENTITY);
    assert!(matches!(error, OlderVersion { found: 1, .. }), "{error}");
    fs::write(&header, good.replace("raftpool-data 3", "raftpool-data 4")).unwrap();
    let error = open_error(path, IDENTITY);
    assert!(matches!(error, NewerVersion { found: 4, .. }), "{error}");
    fs::write(&header, good.replace("node 1", "node 7")).unwrap();
    let error = open_error(path, IDENTITY);
    assert!(matches!(error, DamagedHeader { .. }), "{error}");
    fs::remove_file(&header).unwrap();
    let error = open_error(path, IDENTITY);
    assert!(matches!(error, MissingHeader { .. }), "{error}");

    fs::write(&header, good).unwrap();
    open(path).close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn state_of_another_cluster_is_rejected_despite_a_valid_header() {
    let ours = tempfile::tempdir().unwrap();
    let theirs = tempfile::tempdir().unwrap();
    open(ours.path()).close().await.unwrap();
    let mut foreign = options(theirs.path());
    foreign.identity.cluster_id = [9; 16];
    Store::open(&foreign).unwrap().close().await.unwrap();
    fs::remove_dir_all(ours.path().join("state")).unwrap();
    fs::rename(theirs.path().join("state"), ours.path().join("state")).unwrap();
    let error = open_error(ours.path(), IDENTITY);
    assert!(matches!(error, WrongCluster { .. }), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn directory_in_use_is_rejected_until_closed() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    let error = open_error(directory.path(), IDENTITY);
    assert!(matches!(error, InUse { .. }), "{error}");
    assert!(error.to_string().contains("in use by another process"));
    store.close().await.unwrap();
    open(directory.path()).close().await.unwrap();
}

/// A large file's full filter exceeds a cache shard and is never cached, so each lookup would read
/// and verify a megabyte.
#[tokio::test(flavor = "multi_thread")]
async fn state_filters_and_indexes_are_partitioned() {
    let directory = tempfile::tempdir().unwrap();
    open(directory.path()).close().await.unwrap();
    let mut files = paths_in(&directory.path().join("state/gen-00000001")).into_iter();
    let options = files.find(|path| path.to_string_lossy().contains("/OPTIONS-"));
    let options = fs::read_to_string(options.unwrap()).unwrap();
    for line in [
        "index_type=kTwoLevelIndexSearch",
        "partition_filters=true",
        "cache_index_and_filter_blocks=true",
    ] {
        assert!(options.contains(line), "{line} is not in {options}");
    }
}

/// Returns the size, change time and mode of every path under a directory.
fn metadata_tree(directory: &Path) -> BTreeMap<PathBuf, (u64, i64, i64, u32)> {
    let mut found = BTreeMap::new();
    let mut open = vec![directory.to_owned()];
    while let Some(path) = open.pop() {
        let metadata = fs::symlink_metadata(&path).unwrap();
        if metadata.is_dir() {
            open.extend(paths_in(&path));
        }
        let mode = metadata.permissions().mode() & 0o777;
        let changed = (metadata.ctime(), metadata.ctime_nsec());
        found.insert(path, (metadata.len(), changed.0, changed.1, mode));
    }
    found
}

#[tokio::test(flavor = "multi_thread")]
async fn offline_ledger_changes_no_file_and_locks_out_the_node() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    assert!(OfflineLedger::open(path).unwrap().is_none());
    let store = open(path);
    let entries = [blank(1, 0), settings(1, 1), command(1, 2, "newest")];
    try_apply(&store, entries).await.unwrap();
    assert!(matches!(OfflineLedger::open(path), Err(InUse { .. })));
    store.close().await.unwrap();

    let before = metadata_tree(path);
    let ledger = OfflineLedger::open(path).unwrap().unwrap();
    let reason = ledger.read(|state| LedgerView::new(state).payouts_paused());
    assert_eq!(reason.unwrap().as_deref(), Some("newest"));
    assert!(OfflineLedger::open(path).unwrap().is_some(), "others have access");
    let error = open_error(path, IDENTITY);
    assert!(matches!(error, InUse { .. }), "{error}");
    drop(ledger);
    assert_eq!(metadata_tree(path), before);
    open(path).close().await.unwrap();
}

fn set_mode(path: &Path, mode: u32) {
    fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
}

fn mode(path: &Path) -> u32 {
    fs::metadata(path).unwrap().permissions().mode() & 0o777
}

#[tokio::test(flavor = "multi_thread")]
async fn data_and_backups_are_restricted_to_their_owner() {
    let root = tempfile::tempdir().unwrap();
    let data = root.path().join("data");
    let backups = root.path().join("backups");
    let request = |created_at_ms| BackupRequest {
        directory: backups.clone(),
        created_at_ms,
        program: "test".to_owned(),
        kept_max: 5,
        attachments: Vec::new(),
        is_manual: false,
        shared_disk: None,
    };
    let store = open(&data);
    apply_samples(&store, 0..2).await;
    let first = store.state().back_up(&request(1)).unwrap().path;
    store.close().await.unwrap();
    for directory in [&data, &data.join("raft"), &data.join("state"), &backups, &first] {
        assert_eq!(mode(directory), 0o700, "{}", directory.display());
    }
    for (path, (_, _, _, mode)) in metadata_tree(&first) {
        assert_eq!(mode & 0o077, 0, "{}", path.display());
    }

    let inner = ["raft", "state", "snapshots"].map(|name| data.join(name));
    let widen_permissions = || {
        inner.iter().chain([&data, &first]).for_each(|path| set_mode(path, 0o755));
    };
    widen_permissions();
    let store = open(&data);
    store.state().back_up(&request(2)).unwrap();
    store.close().await.unwrap();
    for path in inner.iter().chain([&data, &first]) {
        assert_eq!(mode(path), 0o700, "{}", path.display());
    }

    // With unrelated files present, the directory keeps its mode but the store's subdirectories are
    // restricted.
    widen_permissions();
    fs::write(data.join("notes.txt"), "x").unwrap();
    open(&data).close().await.unwrap();
    assert_eq!(mode(&data), 0o755);
    assert!(inner.iter().all(|path| mode(path) == 0o700));
}

/// RocksDB creates a database before its write-ahead file, and the process may be killed in
/// between.
#[tokio::test(flavor = "multi_thread")]
async fn state_without_a_write_ahead_file_can_be_opened() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    open(path).close().await.unwrap();
    let state = path.join("state/gen-00000001");
    for file in files_of(&state, "log") {
        fs::remove_file(file).unwrap();
    }
    assert!(OfflineLedger::open(path).unwrap().is_some());
    let store = open(path);
    apply_samples(&store, 0..2).await;
    store.close().await.unwrap();
    let store = open(path);
    assert_eq!(store.reader().status().applied_index, Some(1));
    store.close().await.unwrap();
}
