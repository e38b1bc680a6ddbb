//! Moves the wall clocks of all nodes at once.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use raftpool::system::now_ms;

use super::ClusterPool;

pub(super) fn file_in(root: &Path) -> PathBuf {
    root.join("clock")
}

impl ClusterPool {
    /// Has the nodes' clocks go on from a time, which should be less than a month ahead: certificates
    /// are renewed by them. Only for clusters with [`super::ClusterOptions::has_clock_file`].
    ///
    /// # Errors
    /// When the file cannot be written.
    pub fn set_clock(&self, time_ms: u64) -> Result<()> {
        let offset_ms = time_ms.cast_signed() - now_ms().cast_signed();
        let new = self.root().join("clock.new");
        std::fs::write(&new, offset_ms.to_string()).context("write the clock file")?;
        // Renamed into place, so that no node reads half of it.
        std::fs::rename(&new, file_in(self.root())).context("place the clock file")
    }
}
