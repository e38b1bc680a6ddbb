//! Tests of encryption, with somebody who reads and changes the directory.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use raftpool_testkit::copy_all;
use tempfile::TempDir;

use super::*;

/// Has one key file and one object. Python's libraries wrote it, from the format's description.
const RECORDED: &str = "../../../tests/testdata/encrypted-location";
const PASSPHRASE: &str = "correct horse battery staple";
const OTHER: &str = "another passphrase entirely";
const SEGMENT_BYTES: usize = 64 << 10;

fn unique() -> [u8; 32] {
    static COUNT: AtomicU64 = AtomicU64::new(0);
    blake3::hash(&COUNT.fetch_add(1, Ordering::Relaxed).to_be_bytes()).into()
}

/// Opens a location as a new process would.
fn open(root: &Path, passphrase: &str) -> Vault {
    Vault::new(Storage::directory(root), passphrase, unique, Box::leak(Box::<KeyCache>::default()))
}

fn recorded() -> TempDir {
    let root = tempfile::tempdir().unwrap();
    copy_all(&Path::new(env!("CARGO_MANIFEST_DIR")).join(RECORDED), root.path()).unwrap();
    root
}

fn path_of(storage: &Storage, key: &str) -> PathBuf {
    format!("{storage}/{key}").into()
}

async fn greeting(vault: &Vault) -> Result<Bytes, StorageError> {
    let samples = vault.folders().await?.remove(0).below("samples");
    samples.get(&samples.blind("greeting")).await
}

#[tokio::test]
async fn content_of_any_size_returns_whole_and_is_not_stored_in_the_clear() {
    let root = recorded();
    let (storage, _) = open(root.path(), PASSPHRASE).folders_to_write().await.unwrap();
    let file = root.path().join("file");
    for size in [0, 1, SEGMENT_BYTES - 1, SEGMENT_BYTES, SEGMENT_BYTES + 1, 17 * SEGMENT_BYTES] {
        let content = &"balance ".repeat(size / 8 + 1)[..size];
        fs::write(&file, content).unwrap();
        storage.below("a").put_file("b", &file).await.unwrap();
        assert!(storage.get("a/b").await.unwrap() == content, "{size}");
        assert_eq!(storage.head("a/b").await.unwrap().size_bytes, size as u64);
        assert_eq!(storage.list("a").await.unwrap()[0].size_bytes, size as u64);
        let stored = fs::read(path_of(&storage, "a/b")).unwrap();
        assert!(!stored[..stored.len().min(999)].windows(7).any(|it| it == b"balance"));
    }
}

#[tokio::test]
async fn changed_renamed_or_foreign_object_is_rejected() {
    let (root, other_root) = (recorded(), tempfile::tempdir().unwrap());
    let (storage, _) = open(root.path(), PASSPHRASE).folders_to_write().await.unwrap();
    let (other, _) = open(other_root.path(), PASSPHRASE).folders_to_write().await.unwrap();
    let content = Bytes::from(vec![7; 2 * SEGMENT_BYTES]);
    let stored = async |storage: &Storage, key: &str| {
        storage.put(key, content.clone()).await.unwrap();
        fs::read(path_of(storage, key)).unwrap()
    };
    let intact = stored(&storage, "a/b").await;
    let (header, rest) = intact.split_at(33);
    let segments = Vec::from_iter(rest.chunks(SEGMENT_BYTES + 16));
    let target = root.path().join("download");
    for (case, forged) in [
        ("unencrypted", content.to_vec()),
        ("empty", Vec::new()),
        ("renamed", stored(&storage, "a/c").await),
        ("moved", stored(&storage.below("c"), "b").await),
        ("another location's", stored(&other, "a/b").await),
        ("another version", [&[2][..], &intact[1..]].concat()),
        ("truncated", [header, segments[0], segments[1]].concat()),
        ("shortened", [header, segments[0], segments[2]].concat()),
        ("reordered", [header, segments[1], segments[0], segments[2]].concat()),
        ("extended", [&intact[..], &[0][..]].concat()),
    ] {
        fs::write(path_of(&storage, "a/b"), forged).unwrap();
        let read = storage.get_to_file("a/b", &target).await;
        assert!(matches!(read, Err(StorageError::Damaged { .. })), "{case}: {read:?}");
        assert!(!target.exists(), "{case}");
    }
}

#[tokio::test]
async fn passphrase_changes_without_touching_an_object_and_a_wrong_one_changes_nothing() {
    let root = recorded();
    let (old, new) = (open(root.path(), PASSPHRASE), open(root.path(), OTHER));
    let before = old.plain().list("").await.unwrap();
    for error in [new.folders_to_write().await.err(), new.remove_other_passphrases().await.err()] {
        assert!(error.unwrap().to_string().starts_with("wrong passphrase"));
    }
    assert_eq!(old.plain().list("").await.unwrap(), before);

    for _ in 0..2 {
        old.add_passphrase(OTHER).await.unwrap();
    }
    assert_eq!(greeting(&old).await.unwrap(), "hello");
    assert_eq!(new.remove_other_passphrases().await.unwrap(), 1);
    assert_eq!(greeting(&new).await.unwrap(), "hello");
    assert!(matches!(greeting(&old).await, Err(StorageError::Locked { .. })));
    let after = old.plain().list("").await.unwrap();
    assert_eq!((after.len(), after.iter().filter(|it| before.contains(it)).count()), (2, 1));
}

#[tokio::test]
async fn nodes_that_have_each_created_a_folder_agree_on_one_and_read_all() {
    let root = recorded();
    let vault = open(root.path(), PASSPHRASE);
    vault.write_key_file(&Secret(unique())).await.unwrap();
    let (first, others) = vault.folders_to_write().await.unwrap();
    assert!(others.len() == 1 && first.to_string() < others[0].to_string());

    // The backups of a node with a mistyped passphrase must not go unnoticed.
    open(root.path(), OTHER).write_key_file(&Secret(unique())).await.unwrap();
    let error = vault.folders().await.unwrap_err().to_string();
    assert!(error.contains("although it opens other key files"), "{error}");
}

#[tokio::test]
async fn damaged_key_file_is_repaired_by_a_running_node_and_a_lost_one_is_not_replaced() {
    let root = recorded();
    let (running, started) = (open(root.path(), PASSPHRASE), open(root.path(), PASSPHRASE));
    greeting(&running).await.unwrap();
    let key = running.key_files().await.unwrap().remove(0).key;
    running.plain().put(&key, "damaged".into()).await.unwrap();
    assert!(matches!(greeting(&started).await, Err(StorageError::Damaged { .. })));
    greeting(&running).await.unwrap();
    assert_eq!(greeting(&started).await.unwrap(), "hello");

    running.plain().delete(&key).await.unwrap();
    let error = running.folders_to_write().await.unwrap_err().to_string();
    assert!(error.contains("has lost its key files"), "{error}");
}
