//! Backups share unchanged files yet are each complete, and silent corruption is detected and
//! repaired.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use raftpool_base::time::DAY_MS;
use raftpool_store::{
    Attachment, BackupRequest, Bootstrap, Checks, SharedDisk, Store, backup_files, list_backups,
    restore_backup, verify_backup, verify_backup_with,
};

use crate::common::{apply_samples, command, files_of, open, options, paths_in, try_apply};

fn archive_in(root: &Path) -> Vec<Attachment> {
    vec![Attachment { name: "archive".to_owned(), directory: root.join("archive") }]
}

fn request(root: &Path, created_at_ms: u64) -> BackupRequest {
    BackupRequest {
        directory: root.join("backups"),
        created_at_ms,
        program: "test".to_owned(),
        kept_max: 3,
        attachments: archive_in(root),
        is_manual: false,
        shared_disk: None,
    }
}

fn back_up(store: &Store, root: &Path, created_at_ms: u64) -> PathBuf {
    store.state().back_up(&request(root, created_at_ms)).unwrap().path
}

fn remaining(root: &Path) -> Vec<PathBuf> {
    list_backups(&root.join("backups")).unwrap().into_iter().map(|it| it.path).collect()
}

fn verify(path: &Path) -> Result<(), String> {
    let verified = verify_backup(path, |_| Ok(()));
    verified.map(drop).map_err(|error| error.to_string())
}

/// Returns the number of files that an incremental verification skipped.
fn skipped(path: &Path, now_ms: u64) -> Option<usize> {
    let mut checks = Checks::of_backup(path, now_ms);
    let verified = verify_backup_with(path, &mut checks, &|_, _| {}, |_| Ok(()));
    verified.ok().map(|(_, skipped, ())| skipped)
}

/// Flips a bit without changing the modification time, as disk corruption would.
fn corrupt(path: &Path) {
    let modified = fs::metadata(path).unwrap().modified().unwrap();
    let mut bytes = fs::read(path).unwrap();
    bytes[0] ^= 1;
    fs::write(path, bytes).unwrap();
    let file = fs::File::options().write(true).open(path).unwrap();
    file.set_modified(modified).unwrap();
}

fn inode(path: &Path) -> u64 {
    fs::metadata(path).unwrap().ino()
}

#[tokio::test(flavor = "multi_thread")]
async fn unchanged_file_is_stored_once_and_outlives_its_first_backup() {
    let root = tempfile::tempdir().unwrap();
    let store = open(&root.path().join("data"));
    apply_samples(&store, 0..50).await;
    let first = back_up(&store, root.path(), 1);
    let table = files_of(&first, "sst").remove(0);
    let name = table.file_name().unwrap();
    let stored = inode(&table);
    // Earlier releases can read a backup without attachments.
    let metadata = fs::read_to_string(first.join("backup.json")).unwrap();
    assert!(metadata.contains("\"version\": 1") && !metadata.contains("attachments"));

    for created_at_ms in 2..6 {
        let next = back_up(&store, root.path(), created_at_ms);
        assert_eq!(inode(&next.join(name)), stored);
    }
    apply_samples(&store, 50..60).await;
    back_up(&store, root.path(), 6);
    store.close().await.unwrap();
    fs::remove_dir_all(root.path().join("data")).unwrap();
    assert!(!first.exists());
    let kept = list_backups(&root.path().join("backups")).unwrap();
    assert_eq!(kept.len(), 3);
    for backup in kept {
        verify(&backup.path).unwrap();
        fs::remove_dir_all(&backup.path).unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn silent_damage_is_found_within_a_day_and_repaired_in_every_backup() {
    let root = tempfile::tempdir().unwrap();
    let store = open(&root.path().join("data"));
    apply_samples(&store, 0..50).await;
    fs::create_dir(root.path().join("archive")).unwrap();
    fs::write(root.path().join("archive/one"), "history").unwrap();
    let first = back_up(&store, root.path(), 1);
    corrupt(&first.join("archive/one"));
    let second = back_up(&store, root.path(), 2);
    let metadata_files = 3;
    let files = backup_files(&second).unwrap().1.len() - metadata_files;
    assert_eq!(skipped(&second, DAY_MS), Some(files));
    assert_eq!(skipped(&second, DAY_MS + 1), None);
    assert!(verify(&second).unwrap_err().contains("archive/one"));

    corrupt(&files_of(&first, "sst")[0]);
    let third = back_up(&store, root.path(), DAY_MS + 1);
    for backup in [&first, &second, &third] {
        verify(backup).unwrap();
    }
    assert_eq!(inode(&first.join("archive/one")), inode(&third.join("archive/one")));
    store.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn an_attachment_that_the_node_has_lost_outlives_retention() {
    let root = tempfile::tempdir().unwrap();
    let store = open(&root.path().join("data"));
    apply_samples(&store, 0..5).await;
    let archive = root.path().join("archive/journal");
    fs::create_dir_all(&archive).unwrap();
    fs::write(archive.join("1.parquet"), "one").unwrap();
    fs::write(archive.join("2.parquet"), "two").unwrap();
    let first = back_up(&store, root.path(), 1);
    fs::rename(archive.join("2.parquet"), archive.join("2.superseded")).unwrap();
    back_up(&store, root.path(), 2);
    fs::remove_dir_all(root.path().join("archive")).unwrap();
    back_up(&store, root.path(), 3);
    let last = back_up(&store, root.path(), 4);
    store.close().await.unwrap();
    assert!(!first.exists());
    verify(&last).unwrap();
    let kept = last.join("archive/journal");
    assert_eq!(fs::read(kept.join("1.parquet")).unwrap(), b"one");
    assert!(kept.join("2.superseded").exists() && !kept.join("2.parquet").exists());
}

#[tokio::test(flavor = "multi_thread")]
async fn attachments_are_stored_once_verified_and_restored() {
    let root = tempfile::tempdir().unwrap();
    let store = open(&root.path().join("data"));
    apply_samples(&store, 0..5).await;
    let archive = root.path().join("archive/journal");
    fs::create_dir_all(&archive).unwrap();
    fs::write(archive.join("1.parquet"), "one").unwrap();
    fs::write(archive.join(".writing"), "half").unwrap();
    let first = back_up(&store, root.path(), 1);
    fs::write(archive.join("2.parquet"), "two").unwrap();
    let second = back_up(&store, root.path(), 2);
    store.close().await.unwrap();
    let one = "archive/journal/1.parquet";
    assert_eq!(inode(&first.join(one)), inode(&second.join(one)));
    assert!(!second.join("archive/journal/.writing").exists());

    let data = root.path().join("restored");
    let mut options = options(&data);
    (options.identity.cluster_id, options.identity.node_id) = ([2; 16], 9);
    let bootstrap = Bootstrap { peer_address: String::new(), commands: Vec::new() };
    restore_backup(&second, &options, &bootstrap, &archive_in(&data), &|_, _| {}).unwrap();
    assert_eq!(fs::read(data.join(one)).unwrap(), b"one");
    let two = "archive/journal/2.parquet";
    assert_eq!(fs::read(data.join(two)).unwrap(), b"two");

    // The ledger does not record this file, so there is no evidence that the backup's copy is the
    // correct one.
    fs::write(data.join(two), "other").unwrap();
    options.directory = root.path().join("again");
    restore_backup(&second, &options, &bootstrap, &archive_in(&data), &|_, _| {}).unwrap();
    assert_eq!(fs::read(data.join(two)).unwrap(), b"other");

    fs::remove_file(second.join(two)).unwrap();
    assert!(verify(&second).unwrap_err().contains(two));
    fs::write(first.join("attachments.json"), "[]").unwrap();
    assert!(verify(&first).unwrap_err().contains("attachments.json"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_reuses_the_directory_of_an_expired_one_and_corrects_it() {
    let root = tempfile::tempdir().unwrap();
    let store = open(&root.path().join("data"));
    apply_samples(&store, 0..5).await;
    let archive = root.path().join("archive/journal");
    fs::create_dir_all(&archive).unwrap();
    for name in ["1.parquet", "2.parquet", "3.parquet"] {
        fs::write(archive.join(name), name).unwrap();
    }
    let first = back_up(&store, root.path(), 1);
    // The open handle prevents a new directory from reusing the inode number.
    let reused = fs::File::open(first.join("archive/journal")).unwrap();
    back_up(&store, root.path(), 2);
    back_up(&store, root.path(), 3);
    let fourth = back_up(&store, root.path(), 4);
    assert!(!first.exists());

    let spare = root.path().join("backups/.spare-archive-node-1/journal");
    fs::remove_file(spare.join("1.parquet")).unwrap();
    fs::write(spare.join("1.parquet"), "damaged").unwrap();
    fs::rename(archive.join("2.parquet"), archive.join("2.superseded")).unwrap();
    fs::write(archive.join("3.parquet"), "damaged").unwrap();
    fs::write(archive.join("4.parquet"), "new").unwrap();
    let fifth = back_up(&store, root.path(), 5);
    store.close().await.unwrap();
    let kept = fifth.join("archive/journal");
    assert_eq!(inode(&kept), reused.metadata().unwrap().ino());
    verify(&fourth).unwrap();
    verify(&fifth).unwrap();
    let contents = paths_in(&kept).into_iter();
    let contents = Vec::from_iter(contents.map(|path| fs::read_to_string(path).unwrap()));
    assert_eq!(contents, ["1.parquet", "2.parquet", "3.parquet", "new"]);
    assert!(kept.join("2.superseded").exists());
}

#[tokio::test(flavor = "multi_thread")]
async fn backups_of_another_ledger_are_never_pruned() {
    let root = tempfile::tempdir().unwrap();
    let old = open(&root.path().join("old"));
    apply_samples(&old, 0..5).await;
    let foreign = back_up(&old, root.path(), 1);
    let unreadable = back_up(&old, root.path(), 2);
    corrupt(&unreadable.join("backup.json"));

    let mut other = options(&root.path().join("new"));
    other.identity.cluster_id = [0xc2; 16];
    let new = Store::open(&other).unwrap();
    apply_samples(&new, 0..10).await;
    let own: Vec<_> = (3..8).map(|time_ms| back_up(&new, root.path(), time_ms)).collect();

    let kept = list_backups(&root.path().join("backups")).unwrap();
    let kept: Vec<_> = kept.into_iter().map(|backup| backup.path).collect();
    assert_eq!(kept, [&[foreign.clone(), unreadable], &own[2..]].concat());
    verify(&foreign).unwrap();
}

/// Applies commands whose reasons stay in the ledger and do not compress.
async fn grow(store: &Store, indexes: std::ops::Range<u64>) {
    let entry = |index| {
        let reason = (0..15).map(|_| format!("{:032x}", rand::random::<u128>()));
        command(1, index, &reason.collect::<String>())
    };
    try_apply(store, Vec::from_iter(indexes.map(entry))).await.unwrap();
}

/// Returns the bytes that this thread has read, which excludes compactions.
fn bytes_read() -> u64 {
    let counters = fs::read_to_string("/proc/thread-self/io").unwrap();
    let count = counters.lines().find_map(|line| line.strip_prefix("rchar: "));
    count.unwrap().parse().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn incremental_backup_reads_changed_files_three_times_and_no_others() {
    /// Opening the checkpoint and reading the previous backup's metadata.
    const OVERHEAD_BYTES_MAX: u64 = 256 << 10;
    let root = tempfile::tempdir().unwrap();
    let mut options = options(&root.path().join("data"));
    // Only backups flush, and too rarely to start a compaction.
    options.memtable_bytes = 64 << 20;
    let mut store = Store::open(&options).unwrap();
    apply_samples(&store, 0..2).await;
    grow(&store, 2..8_000).await;
    // Empties level 0, where a fourth table would start a compaction that replaces every file.
    store.state().compact().unwrap();
    let mut previous = back_up(&store, root.path(), 1);
    for (created_at_ms, indexes) in [(2, 8_000..8_001), (3, 8_001..10_000)] {
        grow(&store, indexes).await;
        let before = bytes_read();
        let backup = back_up(&store, root.path(), created_at_ms);
        let read = bytes_read() - before;
        let earlier = backup_files(&previous).unwrap().1;
        let (info, files) = backup_files(&backup).unwrap();
        let changed = files.iter().filter(|file| !earlier.contains(file));
        let changed: u64 = changed.map(|file| file.size_bytes).sum();
        println!("read {read} bytes for {changed} changed of {}", info.size_bytes);
        assert!(info.size_bytes - changed > 4 * OVERHEAD_BYTES_MAX);
        assert!(read <= 3 * changed + OVERHEAD_BYTES_MAX);
        verify(&backup).unwrap();
        previous = backup;
        // The hashes also survive a restart.
        store.close().await.unwrap();
        store = Store::open(&options).unwrap();
    }
    store.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn table_damaged_after_it_was_hashed_never_enters_a_backup() {
    let root = tempfile::tempdir().unwrap();
    let store = open(&root.path().join("data"));
    apply_samples(&store, 0..50).await;
    back_up(&store, root.path(), 1);
    let snapshot = paths_in(&root.path().join("data/snapshots")).remove(0);
    let tables = files_of(&snapshot, "sst").into_iter();
    corrupt(&tables.max_by_key(|table| fs::metadata(table).unwrap().len()).unwrap());
    let request = BackupRequest {
        directory: root.path().join("other"),
        created_at_ms: 2,
        program: "test".to_owned(),
        kept_max: 3,
        attachments: Vec::new(),
        is_manual: false,
        shared_disk: None,
    };
    assert!(store.state().back_up(&request).is_err());
    assert!(list_backups(&request.directory).unwrap().is_empty());
    store.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn manual_backup_and_the_last_one_before_an_upgrade_stay_for_two_weeks() {
    let root = tempfile::tempdir().unwrap();
    let store = open(&root.path().join("data"));
    apply_samples(&store, 0..5).await;
    let create = |age_ms: u64, program: &str, is_manual| {
        let (program, usual) = (program.to_owned(), request(root.path(), 100 * DAY_MS + age_ms));
        let request = BackupRequest { program, is_manual, kept_max: 1, ..usual };
        store.state().back_up(&request).unwrap().path
    };
    create(0, "old", false);
    let before_upgrade = create(1, "old", false);
    let manual = create(2, "new", true);
    create(3, "new", false);
    let newest = create(14 * DAY_MS, "new", false);
    assert_eq!(remaining(root.path()), [before_upgrade, manual.clone(), newest]);
    verify(&manual).unwrap();
    let newest = create(14 * DAY_MS + 2, "new", false);
    assert_eq!(remaining(root.path()), [newest]);
    store.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn low_disk_keeps_only_the_newest_intact_backup_and_a_full_one_gets_none() {
    const FREE_BYTES: u64 = 1 << 30;
    let root = tempfile::tempdir().unwrap();
    let store = open(&root.path().join("data"));
    apply_samples(&store, 0..5).await;
    let on_disk = |created_at_ms, low_bytes, full_bytes| BackupRequest {
        is_manual: true,
        shared_disk: Some(SharedDisk { low_bytes, full_bytes, free_bytes: |_| Some(FREE_BYTES) }),
        ..request(root.path(), created_at_ms)
    };
    let state = store.state();
    let paths = [1, 2, 3].map(|at_ms| state.back_up(&on_disk(at_ms, 0, 0)).unwrap().path);
    state.shrink_backups(&on_disk(4, FREE_BYTES, 0)).unwrap();
    assert_eq!(remaining(root.path()), paths);

    // Only the next backup would make the disk low, and then full.
    fs::remove_file(files_of(&paths[2], "sst").remove(0)).unwrap();
    apply_samples(&store, 5..10).await;
    let error = state.back_up(&on_disk(5, FREE_BYTES, FREE_BYTES)).unwrap_err();
    assert!(error.to_string().contains("would fill the ledger's disk"), "{error}");
    assert_eq!(remaining(root.path()), paths[1..2]);

    let newest = state.back_up(&on_disk(6, FREE_BYTES + 1, 0)).unwrap().path;
    verify(&newest).unwrap();
    assert_eq!(remaining(root.path()), [newest]);

    let newer = state.back_up(&on_disk(7, 0, 0)).unwrap().path;
    for path in remaining(root.path()) {
        fs::remove_file(files_of(&path, "sst").remove(0)).unwrap();
    }
    state.shrink_backups(&on_disk(8, FREE_BYTES + 1, 0)).unwrap();
    assert!(remaining(root.path()).len() == 2 && newer.exists(), "none is intact, so all stay");
    drop(state);
    store.close().await.unwrap();
}
