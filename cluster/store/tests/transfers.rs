//! Snapshot transfers that are interrupted, or that meet damage or a full disk.

use std::fs;
use std::sync::Arc;

use openraft::storage::RaftStateMachine;
use raftpool_store::{HeldFiles, SnapshotSender, Store, StoreError, StoreOptions, is_damage};
use raftpool_testkit::assert_contains;
use tempfile::TempDir;

use crate::bad_sectors::{self, UNREADABLE};
use crate::common::*;

async fn source() -> (Store, TempDir) {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    apply_samples(&store, 0..100).await;
    // Otherwise RocksDB replaces the ledger's table, and no later snapshot shares it.
    store.state().compact().unwrap();
    (store, directory)
}

#[tokio::test(flavor = "multi_thread")]
async fn transfer_resumes_after_restarts_and_sends_no_byte_twice() {
    let (source, _from) = source().await;
    let to = tempfile::tempdir().unwrap();
    let files = snapshot(&source).await;
    let mut sent = 0;
    for _ in 0..3 {
        let target = open(to.path());
        let (receiver, bytes) = send(&files, &target, 3);
        assert_contains(receiver.finish().unwrap_err(), "is incomplete");
        sent += bytes;
        target.close().await.unwrap();
    }
    let target = open(to.path());
    let (receiver, bytes) = send(&files, &target, usize::MAX);
    assert_eq!((sent + bytes) as u64, files.size_bytes());
    let received = Arc::new(receiver.finish().unwrap());
    target.state().install_snapshot(files.meta(), received).await.unwrap();
    assert_eq!(contents(&target.reader()), contents(&source.reader()));

    // The leader's log has moved on during the transfer.
    apply_samples(&source, 100..101).await;
    let newer = snapshot(&source).await;
    let held = Vec::from_iter(files.files().iter().map(|(file, _)| fs::read(file).unwrap()));
    let (shared, new): (Vec<_>, Vec<_>) =
        newer.files().into_iter().partition(|(file, _)| held.contains(&fs::read(file).unwrap()));
    assert!(shared.iter().any(|(file, _)| file.extension() == Some("sst".as_ref())));
    let (receiver, bytes) = send(&newer, &target, usize::MAX);
    assert_eq!(bytes as u64, new.iter().map(|(_, size)| size).sum::<u64>());
    let received = Arc::new(receiver.finish().unwrap());
    target.state().install_snapshot(newer.meta(), received).await.unwrap();
    assert_eq!(contents(&target.reader()), contents(&source.reader()));
    target.close().await.unwrap();
    source.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn file_that_was_torn_between_two_transfers_is_sent_again() {
    let (source, _from) = source().await;
    let to = tempfile::tempdir().unwrap();
    let (files, target) = (snapshot(&source).await, open(to.path()));
    let (_, size) = send(&files, &target, 1);
    fs::write(&paths_in(&to.path().join("snapshots/received"))[0], vec![0; size]).unwrap();
    assert_contains(send(&files, &target, usize::MAX).0.finish().unwrap_err(), "does not match");
    let (receiver, bytes) = send(&files, &target, usize::MAX);
    assert_eq!(bytes as u64, files.files()[0].1);
    receiver.finish().unwrap();
    target.close().await.unwrap();
    source.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn sender_reports_a_file_that_it_cannot_read_as_damage() {
    let changes: [fn(&std::path::Path, Vec<u8>); 4] = [
        |file, _| bad_sectors::damage(file, UNREADABLE),
        |file, _| fs::remove_file(file).unwrap(),
        |file, bytes| fs::write(file, &bytes[..bytes.len() / 2]).unwrap(),
        |file, bytes| fs::write(file, [&[!bytes[0]], &bytes[1..]].concat()).unwrap(),
    ];
    for change in changes {
        let (source, _from) = source().await;
        let files = snapshot(&source).await;
        source.close().await.unwrap();
        let table = &files_of(files.path(), "sst")[0];
        change(table, fs::read(table).unwrap());
        let mut sender = SnapshotSender::new(files, HeldFiles::new());
        let mut results = std::iter::from_fn(|| sender.next_chunk(1_000).transpose());
        assert!(is_damage(&results.find_map(Result::err).unwrap()));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn snapshot_that_does_not_fit_is_rejected_before_its_first_byte() {
    let (source, _from) = source().await;
    let to = tempfile::tempdir().unwrap();
    let options = StoreOptions { free_bytes: |_| Some(4 << 20), ..options(to.path()) };
    let target = Store::open(&options).unwrap();
    let manifest = snapshot(&source).await.manifest_bytes().unwrap();
    let begun = target.state().receive_snapshot(&manifest).map(drop);
    assert!(matches!(begun, Err(StoreError::NoSpace { .. })), "{begun:?}");
    target.close().await.unwrap();
    source.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn received_snapshot_that_is_not_installed_leaves_no_files() {
    let (source, _from) = source().await;
    let to = tempfile::tempdir().unwrap();
    let target = open(to.path());
    let received = send(&snapshot(&source).await, &target, usize::MAX).0.finish().unwrap();
    let path = received.path().to_owned();
    assert!(path.exists());
    drop(received);
    assert!(!path.exists());
    target.close().await.unwrap();
    source.close().await.unwrap();
}
