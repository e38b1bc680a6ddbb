//! Tests backups of a real store with pruned history (guarantee P8: no history is lost).

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_archive::{ArchiveDirectory, Archiver, ArchiverDeps, Holdings};
use raftpool_leader::ControlLoop;
use raftpool_ledger::archive::{ArchivedState, Segment, Stage, Table};
use raftpool_ledger::cluster::read;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::Settings;
use raftpool_ledger::testing::sample_settings;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{COMMAND_VERSION, Cluster, StateError, StateRead};
use raftpool_raft::{RaftNode, RaftNodeConfig};
use raftpool_store::{
    ARCHIVE_ATTACHMENT, Attachment, BackupRequest, Bootstrap, Identity, OfflineLedger, SkippedFile,
    StoreOptions, restore_backup, verify_backup,
};
use raftpool_tests::history::{History, NEW_YEAR, Standalone, on_fatal};
use tempfile::TempDir;

use super::fixture::{flip_a_bit, history_text};

const MINERS: u64 = 3;

#[tokio::test(flavor = "multi_thread")]
async fn restore_recovers_pruned_history_and_keeps_intact_files() -> Result<()> {
    let mut pool = Pool::with_january_pruned().await?;
    let (lines, credits) = (pool.name(Table::Lines)?, pool.name(Table::Credits)?);
    let root = pool.root.path().to_owned();
    let intact = [fs::read(root.join(&lines))?, fs::read(root.join(&credits))?];

    // No earlier backup has these files, so they are reported as missing and omitted.
    flip_a_bit(&root.join(&lines))?;
    fs::remove_file(root.join(&credits))?;
    let (partial, missing) = pool.back_up().await?;
    ensure!(missing == [credits.clone(), lines.clone()], "{missing:?}");
    ensure!(!partial.join(&lines).exists());
    let (data, skipped) = pool.restore(&partial, "elsewhere")?;
    let expected = [skip(&credits, false), skip(&lines, false)];
    ensure!(skipped == expected, "{skipped:?}");
    ensure!(pool.check(&data, "elsewhere").is_err());

    // Once the node is repaired, a restore into an empty directory has everything.
    fs::write(root.join(&lines), &intact[0])?;
    fs::write(root.join(&credits), &intact[1])?;
    let (complete, missing) = pool.back_up().await?;
    ensure!(missing.is_empty(), "{missing:?}");
    let (data, skipped) = pool.restore(&complete, "empty")?;
    ensure!(skipped.is_empty(), "{skipped:?}");
    pool.check(&data, "empty")?;
    let (data, skipped) = pool.restore(&partial, "empty")?;
    let expected = [skip(&credits, true), skip(&lines, true)];
    ensure!(skipped == expected, "{skipped:?}");
    pool.check(&data, "empty")?;

    // The intact copies outlive the backup that stored them, and repair the node's directory.
    flip_a_bit(&root.join(&lines))?;
    fs::remove_file(root.join(&credits))?;
    let mut newest = complete.clone();
    for _ in 0..3 {
        let (path, missing) = pool.back_up().await?;
        ensure!(missing.is_empty(), "{missing:?}");
        newest = path;
    }
    ensure!(!complete.exists());
    let (data, skipped) = pool.restore(&newest, ".")?;
    ensure!(skipped.is_empty(), "{skipped:?}");
    pool.check(&data, ".")?;

    // Damage inside a backup neither prevents a restore nor reaches the node.
    flip_a_bit(&newest.join(&lines))?;
    ensure!(verify_backup(&newest, |_| Ok(())).is_err());
    let (data, skipped) = pool.restore(&newest, ".")?;
    ensure!(skipped == [skip(&lines, true)], "{skipped:?}");
    pool.check(&data, ".")?;
    pool.back_up().await?;
    verify_backup(&newest, |_| Ok(()))?;
    pool.node.shutdown().await;
    Ok(())
}

/// A single node whose archive is in `root/archive`, the same layout as in a backup.
struct Pool {
    node: Arc<RaftNode>,
    segment: Segment,
    /// The history that the ledger served before pruning.
    history: String,
    /// Makes the names of backups and data directories unique.
    step: u64,
    root: TempDir,
}

impl Pool {
    async fn with_january_pruned() -> Result<Self> {
        let root = tempfile::tempdir()?;
        let (data, archive) = (root.path().join("data"), archive_in(root.path()).directory);
        let node = RaftNode::start(RaftNodeConfig::new(&data, identity(1), on_fatal())).await?;
        node.linearize().await?;
        node.finalize(COMMAND_VERSION, "test", "a new ledger").await?;
        let settings = Settings { history_days: 100, ..sample_settings() };
        let mut days = History::begin(node.clone(), settings, NEW_YEAR, (MINERS, 1)).await?;
        days.advance_days(133).await?;
        let history = read(&*node, |state| history_of(state, &archive))?;
        let mut archiver = Archiver::new(ArchiverDeps {
            coin: CoinId::DEFAULT,
            coin_name: "xelis".into(),
            cluster: node.clone(),
            clock: days.writer.clone(),
            holdings: Holdings::new(Arc::new(ArchiveDirectory::new(&archive))),
            peers: Arc::new(Standalone),
            remote: None,
            scrub_interval: Duration::MAX,
            grace_period: Duration::ZERO,
            step_hook: None,
        });
        while days.writer.view(|view| view.archive_step())?.is_some() {
            let report = archiver.step().await;
            ensure!(report.stalled.is_none(), "{report:?}");
        }
        let segment = days.writer.view(|view| view.segment(1))?;
        let segment = segment.context("no segment is sealed")?;
        ensure!(segment.stage == Stage::Pruned);
        Ok(Self { node, segment, history, step: 0, root })
    }

    /// Returns the name of a table's file in a backup.
    fn name(&self, table: Table) -> Result<String> {
        let file = self.segment.file(table).context("no file")?;
        Ok(format!("{ARCHIVE_ATTACHMENT}/{}", file.name))
    }

    /// Creates and verifies a backup; returns its path and the files that it lacks.
    async fn back_up(&mut self) -> Result<(PathBuf, Vec<String>)> {
        self.step += 1;
        let request = BackupRequest {
            directory: self.root.path().join("backups"),
            created_at_ms: 1_000 + self.step,
            program: "test".into(),
            kept_max: 2,
            attachments: vec![archive_in(self.root.path())],
            is_manual: false,
            shared_disk: None,
        };
        let path = self.node.back_up(request).await?.path;
        let (info, ()) = verify_backup(&path, |_| Ok(()))?;
        let missing = info.missing.into_iter().map(|file| file.name);
        Ok((path, missing.collect()))
    }

    /// Restores into a new data directory, with the archive under `subdirectory`. Returns the data
    /// directory and the skipped files.
    fn restore(
        &mut self,
        backup: &Path,
        subdirectory: &str,
    ) -> Result<(PathBuf, Vec<SkippedFile>)> {
        self.step += 1;
        let data = self.root.path().join(format!("data-{}", self.step));
        let options = StoreOptions::new(&data, identity(2), on_fatal());
        let bootstrap = Bootstrap { peer_address: String::new(), commands: Vec::new() };
        let archive = [archive_in(&self.root.path().join(subdirectory))];
        let skipped = restore_backup(backup, &options, &bootstrap, &archive, &|_, _| {})?;
        Ok((data, skipped))
    }

    /// Verifies a restored ledger and its archive, and compares the history that they serve.
    fn check(&self, data: &Path, subdirectory: &str) -> Result<()> {
        let archive = archive_in(&self.root.path().join(subdirectory)).directory;
        let ledger = OfflineLedger::open(data)?.context("no ledger")?;
        let violations = ledger.read(|state| LedgerView::new(state).verify())?;
        ensure!(violations.is_empty(), "{violations:?}");
        let history = ledger.read(|state| history_of(state, &archive))?;
        ensure!(history == self.history, "the history differs");
        let directory = ArchiveDirectory::new(&archive);
        for (table, file) in Table::ALL.into_iter().zip(&self.segment.files) {
            directory.check_rows(file, table)?;
        }
        Ok(())
    }
}

/// Formats the full statement and credits of every miner.
fn history_of(state: &dyn StateRead, archive: &Path) -> Result<String, StateError> {
    let archive = ArchiveDirectory::new(archive);
    let state = ArchivedState::new(state, &archive);
    history_text(&LedgerView::new(&state), 0..MINERS)
}

fn archive_in(root: &Path) -> Attachment {
    Attachment { name: ARCHIVE_ATTACHMENT.into(), directory: root.join(ARCHIVE_ATTACHMENT) }
}

fn skip(name: &str, is_present: bool) -> SkippedFile {
    let name = name.to_owned();
    SkippedFile { name, is_present }
}

fn identity(number: u8) -> Identity {
    Identity { cluster_id: [number; 16], node_id: number.into() }
}
