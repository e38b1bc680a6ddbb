//! Tells damage from what a power failure leaves, and keeps it out of snapshots and backups (P1, P15).

use std::fs;
use std::path::{Path, PathBuf};

use futures_util::FutureExt;
use openraft::storage::{RaftLogReader, RaftLogStorage, RaftStateMachine};
use raftpool_ledger::testing::{credit_shares, sample_share};
use raftpool_ledger::view::LedgerView;
use raftpool_store::{
    BackupRequest, Damage, Need, Store, StoreError, StoreOptions, Vote, is_damage, list_backups,
    skip_entry,
};
use raftpool_testkit::{Random, assert_contains, seed};
use tempfile::TempDir;

use crate::bad_sectors::{self, Sector, UNREADABLE};
use crate::common::*;

const SYNCED: u64 = 15;
const WRITTEN: u64 = 20;

/// The files of a node that lost power after it had written more entries than it had synced.
struct Crash {
    root: TempDir,
    synced_bytes: usize,
    written_bytes: usize,
}

impl Crash {
    async fn new() -> Self {
        let root = tempfile::tempdir().unwrap();
        let live = root.path().join("live");
        let store = open(&live);
        let write = async |indexes: std::ops::Range<u64>| {
            for index in indexes {
                append_durably(&mut store.log(), vec![sample_entry(index)]).await;
            }
            fs::read(write_ahead_file(&live)).unwrap().len()
        };
        let synced_bytes = write(0..SYNCED).await;
        let mark = fs::read(live.join("raft/SYNCED")).unwrap();
        let written_bytes = write(SYNCED..WRITTEN).await;
        copy_directory(&live, &root.path().join("crashed"));
        fs::write(root.path().join("crashed/raft/SYNCED"), mark).unwrap();
        store.close().await.unwrap();
        Self { root, synced_bytes, written_bytes }
    }

    /// Returns a copy with a changed write-ahead file.
    fn with(&self, change: impl FnOnce(&mut Vec<u8>)) -> TempDir {
        let copy = tempfile::tempdir().unwrap();
        copy_directory(&self.root.path().join("crashed"), copy.path());
        rewrite(&write_ahead_file(copy.path()), change);
        copy
    }
}

fn rewrite(file: &Path, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = fs::read(file).unwrap();
    change(&mut bytes);
    fs::write(file, bytes).unwrap();
}

fn write_ahead_file(directory: &Path) -> PathBuf {
    files_of(&directory.join("raft"), "log").pop().unwrap()
}

/// Returns the number of entries after a start, or `None` if the log is damaged.
async fn recovered(directory: &Path) -> Option<u64> {
    let store = match Store::open(&options(directory)) {
        Err(error) if is_damage(&error) => return None,
        opened => opened.unwrap(),
    };
    let entries = store.log().try_get_log_entries(..).await.unwrap();
    store.close().await.unwrap();
    let count = entries.len() as u64;
    assert_eq!(entries, Vec::from_iter((0..count).map(sample_entry)));
    Some(count)
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_or_zeroed_end_of_the_log_is_tolerated_exactly_if_it_was_not_synced() {
    let crash = Crash::new().await;
    let mut random = Random::new(seed(1));
    let drawn = (0..6).map(|_| random.below(crash.written_bytes as u64) as usize);
    let around = [-9, 0, 3, 5, 7, 30].map(|by| crash.synced_bytes.strict_add_signed(by));
    for offset in drawn.chain(around).chain([0, crash.written_bytes - 9]) {
        let zeroed = crash.with(|bytes| bytes[offset..].fill(0));
        for copy in [zeroed, crash.with(|bytes| bytes.truncate(offset))] {
            let damage = Damage::find(&options(copy.path())).unwrap();
            let count = recovered(copy.path()).await;
            assert_eq!(count.is_some(), offset >= crash.synced_bytes, "{offset}: {damage:?}");
            assert_eq!(count.is_some(), damage.is_none(), "{offset}: {damage:?}");
            assert!(count.is_none_or(|count| (SYNCED..WRITTEN).contains(&count)));
            assert_eq!(recovered(copy.path()).await, count, "the next start at {offset}");
        }
    }
}

/// After a power failure, more may have been synced than was recorded.
#[tokio::test(flavor = "multi_thread")]
async fn flipped_bit_is_not_taken_for_an_unsynced_end() {
    let crash = Crash::new().await;
    for flipped in [30, crash.synced_bytes + 30] {
        for zeros in [0, 9] {
            let copy = crash.with(|bytes| {
                bytes[flipped] ^= 1;
                bytes[crash.written_bytes - zeros..].fill(0);
            });
            let file = write_ahead_file(copy.path());
            let before = fs::read(&file).unwrap();
            assert_eq!(recovered(copy.path()).await, None);
            assert_eq!(fs::read(file).unwrap(), before);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn deleted_write_ahead_files_lose_nothing_after_a_clean_stop_and_are_noticed_otherwise() {
    let crash = Crash::new().await;
    for (name, expected) in [("live", Some(WRITTEN)), ("crashed", None)] {
        let directory = crash.root.path().join(name);
        files_of(&directory.join("raft"), "log").iter().try_for_each(fs::remove_file).unwrap();
        let damage = Damage::find_at_start(&options(&directory)).unwrap();
        assert_eq!(damage.is_none(), expected.is_some(), "{damage:?}");
        assert_eq!(recovered(&directory).await, expected);
    }
}

/// Returns a killed node's files, with its vote and settings in tables and later writes outside them.
async fn killed_after_a_restart() -> TempDir {
    let [first, second, third] = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let store = open(first.path());
    store.log().save_vote(&Vote::new(7, 1)).await.unwrap();
    apply_samples(&store, 0..SYNCED).await;
    copy_directory(first.path(), second.path());
    store.close().await.unwrap();
    let store = open(second.path());
    append_durably(&mut store.log(), (0..WRITTEN).map(sample_entry).collect()).await;
    apply_samples(&store, SYNCED..WRITTEN).await;
    copy_directory(second.path(), third.path());
    store.close().await.unwrap();
    third
}

fn manifest_of(database: &Path) -> PathBuf {
    database.join(fs::read_to_string(database.join("CURRENT")).unwrap().trim())
}

async fn assert_complete(directory: &Path) {
    let store = open(directory);
    assert_eq!(store.log().read_vote().await.unwrap(), Some(Vote::new(7, 1)));
    let applied = store.reader().read(&mut |state| {
        assert!(LedgerView::new(state).settings()?.is_some(), "the ledger has a hole");
        Ok(())
    });
    assert_eq!(applied.unwrap(), WRITTEN - 1);
    store.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn shortened_manifest_loses_nothing_silently() {
    let killed = killed_after_a_restart().await;
    for database in ["state/gen-00000001", "raft"] {
        let size = fs::read(manifest_of(&killed.path().join(database))).unwrap().len();
        for length in (0..size).step_by(23) {
            let copy = tempfile::tempdir().unwrap();
            copy_directory(killed.path(), copy.path());
            rewrite(&manifest_of(&copy.path().join(database)), |bytes| bytes.truncate(length));
            if Damage::find_at_start(&options(copy.path())).unwrap().is_none() {
                println!("{database}: {length} of {size} bytes");
                assert_complete(copy.path()).await;
            }
        }
    }
}

/// No write follows the recovery, so no gap between sequence numbers reveals the loss.
#[tokio::test(flavor = "multi_thread")]
async fn manifest_that_ends_within_a_recovery_is_damage() {
    let [live, killed] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    open(live.path()).close().await.unwrap();
    let store = open(live.path());
    store.log().save_vote(&Vote::new(7, 1)).await.unwrap();
    append_durably(&mut store.log(), (0..WRITTEN).map(sample_entry).collect()).await;
    apply_samples(&store, 0..WRITTEN).await;
    copy_directory(live.path(), killed.path());
    store.close().await.unwrap();
    open(killed.path()).close().await.unwrap();

    for database in ["raft", "state/gen-00000001"] {
        let manifest = manifest_of(&killed.path().join(database));
        let intact = fs::read(&manifest).unwrap();
        for length in (0..intact.len()).rev().step_by(47) {
            fs::write(&manifest, &intact[..length]).unwrap();
            let damage = Damage::find_at_start(&options(killed.path())).unwrap();
            if damage.is_none() {
                println!("{database}: {length} of {} bytes", intact.len());
                let copy = tempfile::tempdir().unwrap();
                copy_directory(killed.path(), copy.path());
                assert_complete(copy.path()).await;
            }
        }
        fs::write(manifest, intact).unwrap();
        assert!(Damage::find_at_start(&options(killed.path())).unwrap().is_none());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn torn_record_at_the_end_of_a_manifest_is_no_damage() {
    let killed = killed_after_a_restart().await;
    for database in ["state/gen-00000001", "raft"] {
        rewrite(&manifest_of(&killed.path().join(database)), |bytes| {
            bytes.extend_from_within(..10);
            bytes.extend([0; 200]);
        });
    }
    let damage = Damage::find_at_start(&options(killed.path())).unwrap();
    assert!(damage.is_none(), "{damage:?}");
    assert_complete(killed.path()).await;
}

/// Returns the files that have data, except RocksDB's text logs.
fn files_below(path: PathBuf) -> Vec<PathBuf> {
    if path.is_dir() {
        return paths_in(&path).into_iter().flat_map(files_below).collect();
    }
    let is_text_log = path.file_name().unwrap().to_string_lossy().starts_with("LOG");
    Vec::from_iter((!is_text_log && path.metadata().unwrap().len() > 0).then_some(path))
}

#[tokio::test(flavor = "multi_thread")]
async fn damage_to_any_file_outside_the_log_is_repaired_without_a_peer() {
    let live = killed_after_a_restart().await;
    let killed = tempfile::tempdir().unwrap();
    let store = open(live.path());
    store.scrub().run().unwrap();
    append_durably(&mut store.log(), vec![sample_entry(WRITTEN)]).await;
    apply_samples(&store, WRITTEN..WRITTEN + 1).await;
    let expected = contents(&store.reader());
    copy_directory(live.path(), killed.path());
    store.close().await.unwrap();
    fs::write(killed.path().join("verify-at-start"), []).unwrap();

    let changes: [fn(&Path, usize); 4] = [
        |file, at| rewrite(file, |bytes| bytes[at] ^= 1),
        |file, at| rewrite(file, |bytes| bytes[at..].fill(0)),
        |file, at| rewrite(file, |bytes| bytes.truncate(at)),
        |file, _| fs::remove_file(file).unwrap(),
    ];
    let mut random = Random::new(seed(1));
    for file in files_below(killed.path().into()) {
        let name = file.strip_prefix(&killed).unwrap();
        for (number, change) in changes.iter().enumerate() {
            let copy = tempfile::tempdir().unwrap();
            copy_directory(killed.path(), copy.path());
            let offset = random.below(file.metadata().unwrap().len()) as usize;
            println!("change {number} at {offset} in {}", name.display());
            change(&copy.path().join(name), offset);
            match Damage::find_at_start(&options(copy.path())).unwrap() {
                Some(damage) if damage.need != Need::Nothing => {
                    assert!(name.starts_with("raft") && damage.need == Need::Log, "{damage:?}");
                    continue;
                }
                Some(damage) => drop(damage.set_aside(&options(copy.path())).unwrap()),
                None => {}
            }
            let store = open(copy.path());
            let next = store.reader().status().applied_index.map_or(0, |index| index + 1);
            let entries = store.log().try_get_log_entries(..).await.unwrap();
            assert_eq!(entries, Vec::from_iter((0..=WRITTEN).map(sample_entry)));
            assert_eq!(store.log().read_vote().await.unwrap(), Some(Vote::new(7, 1)));
            try_apply(&store, &entries[next as usize..]).await.unwrap();
            assert_eq!(contents(&store.reader()), expected);
            store.scrub().run().unwrap();
            store.close().await.unwrap();
        }
    }
}

/// Opens a store whose ledger is in a table that it has not read yet.
async fn store_with_table(data: &Path) -> (Store, PathBuf) {
    let store = open(data);
    apply_samples(&store, 0..50).await;
    // Otherwise RocksDB replaces the table in the background after the first read.
    store.state().compact().unwrap();
    store.close().await.unwrap();
    let store = open(data);
    let tables = files_of(&data.join("state/gen-00000001"), "sst").into_iter();
    (store, tables.max_by_key(|table| fs::metadata(table).unwrap().len()).unwrap())
}

#[tokio::test(flavor = "multi_thread")]
async fn damage_in_any_block_of_a_table_is_found_if_it_prevents_a_start() {
    /// The size of the smallest filter block.
    const STEP_BYTES: usize = 69;
    let data = tempfile::tempdir().unwrap();
    let (store, _) = store_with_table(data.path()).await;
    store.close().await.unwrap();
    fs::write(data.path().join("verify-at-start"), []).unwrap();
    let size_of = |table: &PathBuf| fs::metadata(table).unwrap().len() as usize;
    let tables = files_of(&data.path().join("state/gen-00000001"), "sst");
    let table = tables.into_iter().min_by_key(size_of).unwrap();
    for offset in (0..size_of(&table)).step_by(STEP_BYTES) {
        let copy = tempfile::tempdir().unwrap();
        copy_directory(data.path(), copy.path());
        rewrite(&copy.path().join(table.strip_prefix(&data).unwrap()), |bytes| bytes[offset] ^= 1);
        if Damage::find_at_start(&options(copy.path())).unwrap().is_none() {
            open(copy.path()).close().await.unwrap();
        }
    }
}

/// Otherwise the time of every start would grow with the ledger.
#[tokio::test(flavor = "multi_thread")]
async fn start_reads_no_table_in_full_without_a_sign_of_damage() {
    let directory = tempfile::tempdir().unwrap();
    let (store, table) = store_with_table(directory.path()).await;
    store.close().await.unwrap();
    rewrite(&table, |bytes| bytes[20] ^= 1);
    assert!(Damage::find_at_start(&options(directory.path())).unwrap().is_none());
    assert!(Damage::find(&options(directory.path())).unwrap().is_some());
}

fn back_up(store: &Store, root: &Path) -> Result<(), StoreError> {
    let request = BackupRequest {
        directory: root.join("backups"),
        created_at_ms: 1,
        program: "test".to_owned(),
        kept_max: 3,
        attachments: Vec::new(),
        is_manual: false,
        shared_disk: None,
    };
    store.state().back_up(&request).map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn table_damaged_before_it_was_hashed_enters_no_snapshot_or_backup() {
    let root = tempfile::tempdir().unwrap();
    let (store, table) = store_with_table(&root.path().join("data")).await;
    rewrite(&table, |bytes| bytes[20] ^= 1);
    assert!(is_damage(&back_up(&store, root.path()).unwrap_err()));
    assert_eq!(store.reader().status().snapshot_index, None);
    assert!(list_backups(&root.path().join("backups")).unwrap().is_empty());
    assert!(store.fail_stop().damage().is_some());
    store.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn read_or_scrub_reports_damage_to_the_next_start() {
    let read: fn(&Store) -> bool =
        |store| store.reader().read(&mut |state| LedgerView::new(state).digest().map(drop)).is_ok();
    for passes in [read, |store| store.scrub().run().is_ok()] {
        let directory = tempfile::tempdir().unwrap();
        let (store, table) = store_with_table(directory.path()).await;
        store.scrub().run().unwrap();
        assert_eq!(store.fail_stop().damage(), None);
        rewrite(&table, |bytes| bytes[20] ^= 1);
        assert!(!passes(&store));
        assert!(store.fail_stop().damage().is_some());
        store.close().await.unwrap();
        assert!(Damage::find_at_start(&options(directory.path())).unwrap().is_some());
    }
}

/// Returns a running store that has passed a scrub, and a table or write-ahead file of `database`.
async fn scrubbed_store(data: &Path, database: &str) -> (Store, PathBuf) {
    let (store, table) = store_with_table(data).await;
    append_durably(&mut store.log(), (0..50).map(sample_entry).collect()).await;
    store.scrub().run().unwrap();
    (store, if database == "raft" { write_ahead_file(data) } else { table })
}

/// Takes steps until a pass is complete.
fn scrub_pass(store: &Store) -> Result<(), StoreError> {
    let mut bytes = 0;
    loop {
        let step = store.scrub().step()?;
        bytes += step.bytes;
        if bytes >= step.pass_bytes {
            return Ok(());
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn scrub_and_search_find_read_errors_and_damage_beneath_the_cache() {
    for sector in [UNREADABLE, Sector::FlippedBeneathCache] {
        for database in ["state", "raft"] {
            let directory = tempfile::tempdir().unwrap();
            let (store, file) = scrubbed_store(directory.path(), database).await;
            bad_sectors::damage(&file, sector);
            assert!(is_damage(&scrub_pass(&store).unwrap_err()), "{sector:?} in {database}");
            assert_contains(
                store.fail_stop().damage().unwrap(),
                directory.path().to_str().unwrap(),
            );
            store.close().await.unwrap();
            if database == "raft" {
                // Closing has moved the log into tables.
                bad_sectors::damage(&files_of(&directory.path().join("raft"), "sst")[0], sector);
            }
            let damage = Damage::find(&options(directory.path())).unwrap().unwrap();
            assert_eq!(damage.need == Need::Log, database == "raft", "{damage:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn passing_read_error_requests_a_scrub_and_is_no_damage() {
    let directory = tempfile::tempdir().unwrap();
    let (store, table) = scrubbed_store(directory.path(), "state").await;
    bad_sectors::damage(&table, UNREADABLE);
    store.reader().read(&mut |state| LedgerView::new(state).digest().map(drop)).unwrap_err();
    assert!(store.fail_stop().scrub_requested().now_or_never().is_some());
    bad_sectors::replace_device();
    bad_sectors::damage(&table, Sector::Unreadable(2));
    // It fails if RocksDB meets the error, because RocksDB does not read again.
    let _ = store.scrub().run();
    assert_eq!(store.fail_stop().damage(), None);
    store.close().await.unwrap();
    for failures in 1..=2 {
        bad_sectors::replace_device();
        bad_sectors::damage(&table, Sector::Unreadable(failures));
        let found = Damage::find_at_start(&options(directory.path()));
        assert!(!matches!(found, Ok(Some(_))), "{found:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn scrub_continues_its_pass_after_a_restart() {
    let directory = tempfile::tempdir().unwrap();
    let (store, _) = store_with_table(directory.path()).await;
    apply_samples(&store, 50..60).await;
    let first = store.scrub().step().unwrap();
    let tables = files_of(snapshot(&store).await.path(), "sst");
    store.close().await.unwrap();
    assert!(tables.len() > 2);
    let mut verified = vec![first.bytes];
    for _ in 1..tables.len() {
        let store = open(directory.path());
        verified.push(store.scrub().step().unwrap().bytes);
        store.close().await.unwrap();
    }
    let sizes = Vec::from_iter(tables.iter().rev().map(|it| it.metadata().unwrap().len()));
    assert_eq!((verified, first.pass_bytes), (sizes.clone(), sizes.iter().sum()));
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_options_file_costs_only_the_snapshot_that_shares_it() {
    let directory = killed_after_a_restart().await;
    let store = open(directory.path());
    store.scrub().run().unwrap();
    store.log().purge(log_id(1, SYNCED)).await.unwrap();
    store.close().await.unwrap();
    let mut files = files_below(directory.path().join("snapshots")).into_iter();
    rewrite(&files.find(|it| it.to_string_lossy().contains("/OPTIONS-")).unwrap(), Vec::clear);
    let damage = Damage::find(&options(directory.path())).unwrap().unwrap();
    assert_eq!(damage.need, Need::Nothing, "{damage:?}");
    damage.set_aside(&options(directory.path())).unwrap();
    assert_complete(directory.path()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_log_costs_no_intact_state_and_a_lost_state_needs_space() {
    let directory = killed_after_a_restart().await;
    let full = StoreOptions { free_bytes: |_| Some(0), ..options(directory.path()) };
    fs::remove_file(write_ahead_file(directory.path())).unwrap();
    let log_only = Damage::find_at_start(&full).unwrap().unwrap();
    assert_eq!(log_only.need, Need::Log);
    log_only.check_room(&full).unwrap();

    let pointer = directory.path().join("state/CURRENT");
    rewrite(&pointer, |bytes| bytes[0] ^= 1);
    let both = Damage::find_at_start(&full).unwrap().unwrap();
    assert!(matches!(both.check_room(&full), Err(StoreError::NoSpace { .. })));
    rewrite(&pointer, |bytes| bytes[0] ^= 1);

    let copy = log_only.set_aside(&full).unwrap();
    assert_eq!(paths_in(&copy), [copy.join("raft")]);
    let store = open(directory.path());
    assert_eq!(store.reader().status().applied_index, Some(WRITTEN - 1));
    store.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn snapshot_whose_hashes_certify_damage_is_rejected() {
    let directory = tempfile::tempdir().unwrap();
    let (store, table) = store_with_table(directory.path()).await;
    store.scrub().run().unwrap();
    let snapshot = store.state().get_current_snapshot().await.unwrap().unwrap().snapshot;
    let hash = || blake3::hash(&fs::read(&table).unwrap()).to_string();
    let intact = hash();
    rewrite(&table, |bytes| bytes[20] ^= 1);
    let manifest = String::from_utf8(snapshot.manifest_bytes().unwrap()).unwrap();
    let manifest = manifest.replace(&intact, &hash());
    let mut receiver = store.state().receive_snapshot(manifest.as_bytes()).unwrap();
    for (position, (file, _)) in snapshot.files().iter().enumerate() {
        receiver.write(position, 0, &fs::read(file).unwrap()).unwrap();
    }
    assert!(is_damage(&receiver.finish().unwrap_err()));
    assert_eq!(store.fail_stop().damage(), None, "the receiver is not to blame");
    store.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn table_of_a_newer_format_is_no_damage_but_a_flipped_version_is() {
    let stopped = killed_after_a_restart().await;
    // A kill can leave tables that a compaction has replaced, and whose damage does not matter.
    open(stopped.path()).close().await.unwrap();
    for database in ["state/gen-00000001", "raft"] {
        for version in [8, 9].into_iter().chain((0..32).step_by(3).map(|bit| 7 ^ (1_u32 << bit))) {
            let copy = tempfile::tempdir().unwrap();
            copy_directory(stopped.path(), copy.path());
            rewrite(&files_of(&copy.path().join(database), "sst")[0], |bytes| {
                let footer = bytes.last_chunk_mut::<53>().unwrap();
                assert_eq!((footer[0], footer[41]), (4, 7), "0.5.0 reads XXH3 and format 7");
                footer[41..45].copy_from_slice(&version.to_le_bytes());
            });
            let found = Damage::find_at_start(&options(copy.path()));
            match version {
                8 | 9 => assert_contains(found.unwrap_err(), "written by a newer release"),
                _ => assert!(found.unwrap().is_some(), "{version}"),
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn snapshot_with_a_new_manifest_field_is_received() {
    let directory = tempfile::tempdir().unwrap();
    let (store, _) = store_with_table(directory.path()).await;
    let snapshot = snapshot(&store).await;
    let manifest = String::from_utf8(snapshot.manifest_bytes().unwrap()).unwrap();
    let manifest = manifest.replace('{', r#"{"new": 1,"#);
    let mut receiver = store.state().receive_snapshot(manifest.as_bytes()).unwrap();
    for (position, (file, _)) in snapshot.files().iter().enumerate() {
        receiver.write(position, 0, &fs::read(file).unwrap()).unwrap();
    }
    assert_eq!(receiver.finish().unwrap().meta(), snapshot.meta());
    store.close().await.unwrap();
}

/// A record with a valid checksum was written that way, and so may be the same on every node.
#[tokio::test(flavor = "multi_thread")]
async fn entry_that_needs_an_undecodable_record_can_be_skipped() {
    let directory = tempfile::tempdir().unwrap();
    let share = |index| entry_of(1, index, credit_shares(index, vec![sample_share("bob", 1, 9)]));
    let entries = [blank(1, 0), settings(1, 1), share(2), share(3)];
    let store = open(directory.path());
    append_durably(&mut store.log(), entries.to_vec()).await;
    try_apply(&store, &entries[..3]).await.unwrap();
    store.close().await.unwrap();
    skip_entry(&options(directory.path()), 3).unwrap_err();

    let state = directory.path().join("state/gen-00000001");
    let db = rocksdb::DB::open_cf(&rocksdb::Options::default(), state, ["ledger", "meta"]).unwrap();
    let ledger = db.cf_handle("ledger").unwrap();
    let keys = db.iterator_cf(ledger, rocksdb::IteratorMode::Start).map(|pair| pair.unwrap().0);
    for key in keys.filter(|key| key.windows(3).any(|part| part == b"bob")) {
        db.put_cf(ledger, key, [0xff]).unwrap();
    }
    drop(db);
    let skipped = skip_entry(&options(directory.path()), 3).unwrap().unwrap();
    assert_contains(skipped.failure, "cannot decode ledger record");
}

#[tokio::test(flavor = "multi_thread")]
async fn older_snapshot_at_the_purge_position_replaces_a_damaged_newer_one() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    append_durably(&mut store.log(), (0..WRITTEN).map(sample_entry).collect()).await;
    apply_samples(&store, 0..SYNCED).await;
    let older = snapshot(&store).await;
    store.log().purge(log_id(1, SYNCED - 1)).await.unwrap();
    apply_samples(&store, SYNCED..WRITTEN).await;
    let newer = snapshot(&store).await;
    assert_eq!(store.state().newest_intact_snapshot().unwrap(), newer.meta().last_log_id);

    let is_new = |table: &PathBuf| !older.path().join(table.file_name().unwrap()).exists();
    let table = files_of(newer.path(), "sst").into_iter().find(is_new).unwrap();
    rewrite(&table, |bytes| bytes[0] ^= 1);
    assert_eq!(store.state().newest_intact_snapshot().unwrap(), older.meta().last_log_id);
    store.close().await.unwrap();

    let damage = Damage::find(&options(directory.path())).unwrap().unwrap();
    assert_eq!(damage.need, Need::Nothing, "{damage:?}");
    damage.set_aside(&options(directory.path())).unwrap();
    assert!(older.path().exists() && !newer.path().exists());
}

#[tokio::test(flavor = "multi_thread")]
async fn deleted_log_of_a_node_that_has_applied_entries_is_damage() {
    let directory = killed_after_a_restart().await;
    fs::remove_dir_all(directory.path().join("raft")).unwrap();
    let damage = Damage::find_at_start(&options(directory.path())).unwrap();
    assert_eq!(damage.map(|it| it.need), Some(Need::Log));
}

#[tokio::test(flavor = "multi_thread")]
async fn log_without_a_mark_is_damaged_only_if_its_write_ahead_file_is_missing_too() {
    let directory = killed_after_a_restart().await;
    let need = || Damage::find_at_start(&options(directory.path())).unwrap().map(|it| it.need);
    fs::remove_file(directory.path().join("raft/SYNCED")).unwrap();
    assert_eq!(need(), None);
    files_of(&directory.path().join("raft"), "log").iter().try_for_each(fs::remove_file).unwrap();
    assert_eq!(need(), Some(Need::Log));
}

#[tokio::test(flavor = "multi_thread")]
async fn damage_in_the_middle_of_the_log_is_found() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    append_durably(&mut store.log(), (0..5_000).map(sample_entry).collect()).await;
    store.close().await.unwrap();
    let tables = files_of(&directory.path().join("raft"), "sst").into_iter();
    rewrite(&tables.max_by_key(|table| fs::metadata(table).unwrap().len()).unwrap(), |bytes| {
        let middle = bytes.len() / 2;
        bytes[middle] ^= 1;
    });
    let damage = Damage::find(&options(directory.path())).unwrap();
    assert_eq!(damage.map(|it| it.need), Some(Need::Log));
}

#[tokio::test(flavor = "multi_thread")]
async fn snapshot_ahead_of_the_state_is_verified_and_its_damage_spares_the_state() {
    let [directory, saved] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let state = directory.path().join("state");
    let store = open(directory.path());
    append_durably(&mut store.log(), (0..WRITTEN).map(sample_entry).collect()).await;
    apply_samples(&store, 0..SYNCED).await;
    store.close().await.unwrap();
    copy_directory(&state, saved.path());
    let store = open(directory.path());
    apply_samples(&store, SYNCED..WRITTEN).await;
    let tables = files_of(snapshot(&store).await.path(), "sst");
    store.close().await.unwrap();
    fs::remove_dir_all(&state).unwrap();
    copy_directory(saved.path(), &state);

    tables.iter().for_each(|table| rewrite(table, |bytes| bytes[0] ^= 1));
    let damage = Damage::find_at_start(&options(directory.path())).unwrap().unwrap();
    damage.set_aside(&options(directory.path())).unwrap();
    let store = open(directory.path());
    assert_eq!(store.reader().status().applied_index, Some(SYNCED - 1));
    store.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn store_knows_that_it_has_kept_a_replacement() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    apply_samples(&store, 0..SYNCED).await;
    let files = snapshot(&store).await;
    assert!(!store.state().has_replacement());
    store.state().keep_replacement(&files).unwrap();
    assert!(store.state().has_replacement());
    store.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn log_whose_creation_was_interrupted_is_no_damage() {
    let directory = tempfile::tempdir().unwrap();
    open(directory.path()).close().await.unwrap();
    let raft = directory.path().join("raft");
    fs::remove_dir_all(&raft).unwrap();
    fs::create_dir(&raft).unwrap();
    fs::write(raft.join("LOCK"), []).unwrap();
    let damage = Damage::find(&options(directory.path())).unwrap();
    assert!(damage.is_none(), "{damage:?}");
}
