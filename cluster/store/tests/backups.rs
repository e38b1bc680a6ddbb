//! Backups share unchanged files yet are each complete, and silent corruption is detected and
//! repaired.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use raftpool_store::{
    Attachment, BackupRequest, Bootstrap, Checks, Store, backup_files, list_backups,
    restore_backup, verify_backup, verify_backup_with,
};

use crate::common::{apply_samples, files_of, open, options, paths_in};

const DAY_MS: u64 = 86_400_000;

fn archive_in(root: &Path) -> Vec<Attachment> {
    vec![Attachment { name: "archive".to_owned(), directory: root.join("archive") }]
}

fn back_up(store: &Store, root: &Path, created_at_ms: u64) -> PathBuf {
    let request = BackupRequest {
        directory: root.join("backups"),
        created_at_ms,
        program: "test".to_owned(),
        kept_max: 3,
        attachments: archive_in(root),
    };
    store.state().back_up(&request).unwrap().path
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
    let (name, stored) = (table.file_name().unwrap(), inode(&table));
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
