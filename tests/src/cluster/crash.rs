//! Makes the first node that reaches a given payout step abort or pause.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use super::ClusterPool;

/// Returns the file that all nodes check. The node that acts on it changes its extension to its
/// process id.
pub(super) fn file_in(root: &Path) -> PathBuf {
    root.join("crash.order")
}

impl ClusterPool {
    /// Makes the first node that reaches the named step abort there, or pause if the name is
    /// prefixed with `pause:`. Each further line is a subsequent request. Requires
    /// [`super::ClusterOptions::has_crash_file`].
    pub fn order_crash(&self, order: &str) -> Result<()> {
        if let Some(before) = self.crash_taken_by()? {
            let taken = file_in(self.root()).with_extension(before.to_string());
            std::fs::remove_file(taken).context("remove an order that was carried out")?;
        }
        let new = self.root().join("crash.new");
        std::fs::write(&new, order).context("write the crash file")?;
        // Rename into place, so that no node reads a partial file.
        std::fs::rename(&new, file_in(self.root())).context("place the crash file")
    }

    /// Cancels a crash request. Returns whether it was still pending.
    pub fn withdraw_crash(&self) -> Result<bool> {
        match std::fs::remove_file(file_in(self.root())) {
            Ok(()) => Ok(true),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
            Err(error) => Err(error).context("remove the crash file"),
        }
    }

    /// Returns the id of the process that acted on the latest request.
    pub fn crash_taken_by(&self) -> Result<Option<u32>> {
        let directory = std::fs::read_dir(self.root()).context("look for the crash file")?;
        for entry in directory {
            let name = entry.context("look for the crash file")?.file_name();
            let name = name.to_string_lossy();
            let taken_by = name.strip_prefix("crash.").map(str::parse);
            if let Some(Ok(id)) = taken_by {
                return Ok(Some(id));
            }
        }
        Ok(None)
    }
}
