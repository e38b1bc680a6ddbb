//! Free disk space and its warning thresholds.

mod devices;
mod forecast;

use std::io;
use std::path::Path;

use raftpool_store::SharedDisk;
use rustix::fs::statvfs;

pub(crate) use devices::are_on_separate_disks;
pub(crate) use forecast::Usage;
pub use forecast::forecast_text;

const LOW_BYTES: u64 = 2 << 30;
const FULL_BYTES: u64 = 256 << 20;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    #[default]
    Enough,
    /// A snapshot or compaction, each as large as the databases, may soon no longer fit.
    Low,
    /// The next writes may fail, which stops the node.
    Full,
}

#[derive(Debug, Clone, Copy)]
pub struct Space {
    pub free_bytes: u64,
    pub size_bytes: u64,
}

impl Space {
    pub fn of(directory: &Path) -> io::Result<Self> {
        let stats = statvfs(directory)?;
        Ok(Self {
            free_bytes: stats.f_bavail.saturating_mul(stats.f_frsize),
            size_bytes: stats.f_blocks.saturating_mul(stats.f_frsize),
        })
    }

    /// Classifies the free space. Thresholds are capped at a fraction of the disk size, so that a
    /// small, empty disk does not count as low.
    pub fn level(self, database_bytes: u64) -> Level {
        if self.free_bytes < self.full_bytes() {
            Level::Full
        } else if self.free_bytes < self.low_bytes(database_bytes) {
            Level::Low
        } else {
            Level::Enough
        }
    }

    fn low_bytes(self, database_bytes: u64) -> u64 {
        LOW_BYTES.max(database_bytes.saturating_mul(2)).min(self.size_bytes / 4)
    }

    fn full_bytes(self) -> u64 {
        FULL_BYTES.min(self.size_bytes / 20)
    }
}

/// Returns the thresholds of the ledger's disk if backups may take their space from it. The backup
/// directory need not exist yet. Blocks.
pub fn shared_disk(data: &Path, backups: &Path, database_bytes: u64) -> Option<SharedDisk> {
    let backups = std::path::absolute(backups).ok()?;
    let existing = backups.ancestors().find(|it| it.exists())?;
    let space = Space::of(data).ok().filter(|_| devices::may_share_space(data, existing))?;
    Some(SharedDisk {
        low_bytes: space.low_bytes(database_bytes),
        full_bytes: space.full_bytes(),
        free_bytes: |directory| Space::of(directory).ok().map(|space| space.free_bytes),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thresholds_scale_with_ledger_and_disk_size() {
        let level = |free: u64, size: u64, databases: u64| {
            let (free_bytes, size_bytes) = (free << 20, size << 20);
            let space = Space { free_bytes, size_bytes };
            space.level(databases << 20)
        };
        assert_eq!(level(3_000, 100_000, 100), Level::Enough);
        assert_eq!(level(3_000, 100_000, 2_000), Level::Low);
        assert_eq!(level(255, 100_000, 100), Level::Full);
        assert_eq!(level(255, 512, 1), Level::Enough);
        assert_eq!(level(1, 200, 1), Level::Full);
    }
}
