//! A machine's disk: real RocksDB files in memory, with simulated `fsync` times and failures.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::sync::Arc;

use raftpool_ledger::cluster::BoxFuture;
use tokio::sync::watch;
use tokio::time::{Duration, sleep};
use tokio_util::sync::CancellationToken;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DiskState {
    Healthy,
    Slow,
    Stalled,
    /// Only the writes to the state hang.
    StateStalled,
    Full,
}

/// One process's access to the disk. A killed process writes nothing, so it loses every log entry
/// whose `fsync` had not ended.
pub struct Disk {
    pub state: Arc<watch::Sender<DiskState>>,
    pub killed: CancellationToken,
}

impl Disk {
    fn check(&self) -> io::Result<()> {
        if self.killed.is_cancelled() || *self.state.borrow() == DiskState::Full {
            Err(ErrorKind::StorageFull.into())
        } else {
            Ok(())
        }
    }
}

impl raftpool_store::Fault for Disk {
    fn before_log_write(&self) -> io::Result<()> {
        self.check()
    }

    fn before_state_write(&self) -> io::Result<()> {
        self.check()
    }

    fn simulated_state_write(&self) -> Option<BoxFuture<'static, ()>> {
        let mut state = self.state.subscribe();
        let killed = self.killed.clone();
        Some(Box::pin(async move {
            let resumed = state.wait_for(|state| *state != DiskState::StateStalled);
            killed.run_until_cancelled(resumed).await;
        }))
    }

    fn simulated_sync(&self) -> Option<BoxFuture<'static, ()>> {
        let (mut state, killed) = (self.state.subscribe(), self.killed.clone());
        let syncing = async move {
            let is_slow = *state.borrow() == DiskState::Slow;
            let range_ms = if is_slow { 100..=400 } else { 1..=4 };
            sleep(Duration::from_millis(rand::random_range(range_ms))).await;
            let _ = state.wait_for(|state| *state != DiskState::Stalled).await;
        };
        Some(Box::pin(async move {
            killed.run_until_cancelled(syncing).await;
        }))
    }
}

/// Cuts a random end off the write-ahead files below `directory`, as a power failure does to data
/// that was not synced.
pub fn lose_unsynced(directory: &Path) -> io::Result<()> {
    for entry in sorted_entries(directory)? {
        let path = entry.path();
        if path.is_dir() {
            lose_unsynced(&path)?;
        }
    }
    let mut paths = sorted_entries(directory)?.into_iter().map(|entry| entry.path());
    // Older files were synced when they were closed.
    let Some(newest) = paths.rfind(|path| path.extension().is_some_and(|it| it == "log")) else {
        return Ok(());
    };
    let file = fs::File::options().write(true).open(newest)?;
    file.set_len(file.metadata()?.len() * rand::random_range(50..100_u64) / 100)
}

pub fn copy_directory(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in sorted_entries(from)? {
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy_directory(&entry.path(), &target)?
        } else {
            fs::copy(entry.path(), target).map(drop)?
        }
    }
    Ok(())
}

fn sorted_entries(directory: &Path) -> io::Result<Vec<fs::DirEntry>> {
    let mut entries = fs::read_dir(directory)?.collect::<io::Result<Vec<_>>>()?;
    entries.sort_by_key(fs::DirEntry::file_name);
    Ok(entries)
}
