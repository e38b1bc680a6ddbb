//! The snapshot that is to replace a damaged state.
//!
//! It waits in `replacement/`, apart from the damaged files, so that nothing is set aside until the
//! repair can finish. The next start rebuilds the state from it and from the log.

use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use raftpool_base::durable;

use crate::error::StoreError;
use crate::files;
use crate::options::StoreOptions;
use crate::snapshot::{self, SnapshotFiles};
use crate::state::{StateCore, StateStore};
use crate::types::LogId;

pub(crate) const DIRECTORY: &str = "replacement";

impl StateStore {
    /// Stores a received snapshot as the replacement. The log must contain its position. Blocks.
    pub fn keep_replacement(&self, files: &SnapshotFiles) -> Result<(), StoreError> {
        self.core().keep_replacement(files)
    }

    /// Returns whether a replacement was stored since the store was opened.
    pub fn has_replacement(&self) -> bool {
        self.core().has_replacement.load(Ordering::Acquire)
    }

    /// Returns the position of this node's newest snapshot that is intact. Blocks.
    pub fn newest_intact_snapshot(&self) -> Result<Option<LogId>, StoreError> {
        for files in self.core().snapshots.all().iter().rev() {
            if files.is_intact()? {
                return Ok(files.meta().last_log_id);
            }
        }
        Ok(None)
    }
}

impl StateCore {
    pub(crate) fn keep_replacement(&self, files: &SnapshotFiles) -> Result<(), StoreError> {
        self.fail_stop.check()?;
        self.snapshots.keep_at(files, &path_in(&self.options.directory))?;
        self.has_replacement.store(true, Ordering::Release);
        Ok(())
    }
}

/// Returns the position of a stopped node's replacement, if it has one that is intact.
pub(crate) fn position(options: &StoreOptions) -> Result<Option<LogId>, StoreError> {
    match SnapshotFiles::open(&path_in(&options.directory), options.identity.cluster_id) {
        Ok(files) if files.is_intact()? => Ok(files.meta().last_log_id),
        _ => Ok(None),
    }
}

/// Makes the replacement one of a stopped node's snapshots.
pub(crate) fn publish(options: &StoreOptions) -> Result<(), StoreError> {
    let files = SnapshotFiles::open(&path_in(&options.directory), options.identity.cluster_id)?;
    let snapshots = options.directory.join("snapshots");
    let path = snapshots.join(snapshot::name_of(files.meta().last_log_id));
    files::create_directory(&snapshots)?;
    files::remove_directory(&path)?;
    Ok(durable::rename(files.path(), &path)?)
}

pub(crate) fn discard(directory: &Path) -> Result<(), StoreError> {
    files::remove_directory(&path_in(directory))
}

fn path_in(directory: &Path) -> PathBuf {
    directory.join(DIRECTORY)
}
