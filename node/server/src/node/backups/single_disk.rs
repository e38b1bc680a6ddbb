//! Raises an alarm while the loss of one disk would lose what a mainnet pool owes.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::Duration;

use raftpool_alarms::{Alarm, AlarmKind};
use raftpool_health::BACKUP_AGE_MS_MAX;
use raftpool_ledger::cluster::read;
use raftpool_ledger::view::{self, LedgerView};
use raftpool_raft::RaftNode;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};

use super::uploader::LocalBackup;
use super::{BackupProblems, POLL_INTERVAL};
use crate::config::{Config, MAINNET};
use crate::host::disk::are_on_separate_disks;
use crate::system::now_ms;

/// How long a starting node may take to learn that a destination has its newest backup.
const FIRST_COPY_WAIT: Duration = Duration::from_secs(60);
const DETAIL: &str = "what the pool owes is recorded on a single disk: add [backup.remote], or \
                      repair it, so that a recent backup survives that disk";

/// What the node knows of its backups on other disks than the ledger's.
pub(super) struct Copies {
    data_directory: PathBuf,
    /// Creation time of the newest such backup, or 0.
    newest_ms: AtomicU64,
    /// Whether the node has destinations, and no copy has ended since it started.
    awaits_first_copy: AtomicBool,
}

impl Copies {
    pub(super) fn new(config: &Config) -> Arc<Self> {
        let section = &config.raw.backup;
        let has_destination = section.remote.is_some() || !section.copy_command.is_empty();
        Arc::new(Self {
            data_directory: config.raw.node.data_directory.clone(),
            newest_ms: AtomicU64::new(0),
            awaits_first_copy: has_destination.into(),
        })
    }

    pub(super) fn record_local(self: &Arc<Self>, backup: &LocalBackup) {
        let (copies, path, at_ms) = (self.clone(), backup.path.clone(), backup.created_at_ms);
        spawn_blocking(move || copies.record(Some(path), at_ms));
    }

    /// `directory` is where the copy is, unless it has left the host.
    pub(super) fn record_copy(self: &Arc<Self>, backup: &LocalBackup, directory: Option<PathBuf>) {
        let (copies, at_ms) = (self.clone(), backup.created_at_ms);
        spawn_blocking(move || {
            copies.record(directory, at_ms);
            copies.awaits_first_copy.store(false, SeqCst);
        });
    }

    pub(super) fn record_failure(&self) {
        self.awaits_first_copy.store(false, SeqCst);
    }

    /// Keeps the alarm current. It uses no file, so a backup volume that hangs cannot stop it.
    pub(super) async fn watch(self: Arc<Self>, raft: Arc<RaftNode>, problems: Arc<BackupProblems>) {
        let started = Instant::now();
        while self.awaits_first_copy.load(SeqCst) && started.elapsed() < FIRST_COPY_WAIT {
            sleep(POLL_INTERVAL).await;
        }
        loop {
            sleep(POLL_INTERVAL).await;
            // The copy of a mining-only node does not count, because nobody trusts it.
            let is_exposed = raft.trusted_members().is_empty()
                && !self.has_recent(now_ms())
                && read(&*raft, |state| owes_on_mainnet(&LedgerView::new(state))).unwrap_or(false);
            *problems.single_disk.lock() =
                is_exposed.then(|| Alarm::new(AlarmKind::SingleDisk, DETAIL));
        }
    }

    /// Blocks, for as long as a network mount does.
    fn record(&self, path: Option<PathBuf>, created_at_ms: u64) {
        if path.is_none_or(|path| are_on_separate_disks(&self.data_directory, &path)) {
            self.newest_ms.fetch_max(created_at_ms, SeqCst);
        }
    }

    fn has_recent(&self, now_ms: u64) -> bool {
        now_ms.saturating_sub(self.newest_ms.load(SeqCst)) <= BACKUP_AGE_MS_MAX
    }
}

fn owes_on_mainnet(view: &LedgerView<'_>) -> view::Result<bool> {
    for coin in view.coins()? {
        let is_owing = view.in_coin(coin.params.id, |view| {
            let is_mainnet = view.settings()?.is_some_and(|it| it.network == MAINNET);
            Ok(is_mainnet && view.accounts()?.owed_atomic() > 0)
        })?;
        if is_owing {
            return Ok(true);
        }
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use raftpool_base::time::{DAY_MS, HOUR_MS};
    use raftpool_ledger::command::Settings;
    use raftpool_ledger::testing::{self, MemoryCluster};
    use raftpool_ledger::{Outcome, compose};

    use super::*;

    #[test]
    fn only_a_debt_on_mainnet_counts() {
        for (network, expected) in [("mainnet", true), ("testnet", false), ("devnet", false)] {
            let cluster = MemoryCluster::new();
            let owes_after = |body| {
                let outcome = cluster.propose_now(compose("test", 1_000, body)).unwrap().outcome;
                assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
                read(&cluster, |state| owes_on_mainnet(&LedgerView::new(state))).unwrap()
            };
            let settings = Settings { network: network.into(), ..testing::sample_settings() };
            assert!(!owes_after(testing::change_settings(settings)), "{network}");
            assert_eq!(owes_after(testing::import_balance("miner", 5_000)), expected, "{network}");
        }
    }

    #[test]
    fn copy_counts_for_six_hours_unless_it_is_on_the_same_disk() {
        let root = tempfile::tempdir().unwrap();
        let copies = Copies {
            data_directory: root.path().into(),
            newest_ms: 0.into(),
            awaits_first_copy: false.into(),
        };
        copies.record(Some(root.path().into()), DAY_MS);
        assert!(!copies.has_recent(DAY_MS));
        copies.record(None, DAY_MS);
        copies.record(None, HOUR_MS);
        assert!(copies.has_recent(DAY_MS + 6 * HOUR_MS), "a slower destination hides this one");
        assert!(!copies.has_recent(DAY_MS + 6 * HOUR_MS + 1));
    }
}
