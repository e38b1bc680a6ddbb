//! Makes the first node that reaches a given payout step abort.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use super::ClusterPool;

/// Returns the file that all nodes check. The node that acts on it changes its extension to its
/// process id.
pub(super) fn crash_file(root: &Path) -> PathBuf {
    root.join("crash.order")
}

impl ClusterPool {
    /// Makes the first node that reaches the named step abort there. Each further line is a
    /// subsequent request. Requires [`super::ClusterOptions::has_crash_file`].
    pub fn request_crash(&self, request: &str) -> Result<()> {
        if let Some(before) = self.crashed_process()? {
            let taken = crash_file(self.root()).with_extension(before.to_string());
            std::fs::remove_file(taken).context("remove an order that was carried out")?;
        }
        let new = self.root().join("crash.new");
        std::fs::write(&new, request).context("write the crash file")?;
        // Rename into place, so that no node reads a partial file.
        std::fs::rename(&new, crash_file(self.root())).context("place the crash file")
    }

    /// Cancels a crash request. Returns whether it was still pending.
    pub fn cancel_crash(&self) -> Result<bool> {
        match std::fs::remove_file(crash_file(self.root())) {
            Ok(()) => Ok(true),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
            Err(error) => Err(error).context("remove the crash file"),
        }
    }

    /// Returns the id of the process that acted on the latest request.
    pub fn crashed_process(&self) -> Result<Option<u32>> {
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
