//! Crashes at payout steps, the stray blocks that crashes leave, and clock jumps.
//!
//! A block is submitted to the daemons before it is stored, so killing a node can leave one that is
//! on the chain but not in the ledger. The resulting alarm stays until an operator acknowledges
//! the block, so tests that kill nodes must do the same.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};

use super::{ClusterPool, Member};
use crate::processes::DEADLINE;
use crate::switches::write_clock_file;
use crate::wait;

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

/// A message that each node process logs exactly once, at startup.
const STARTED: &str = "serving the admin socket";

impl ClusterPool {
    /// Acknowledges all stray blocks. Fails if one is not explained by a killed node.
    pub(super) async fn acknowledge_stray_blocks(&self) -> Result<()> {
        let leader = self.member(self.leader().await?)?;
        let strays = leader.process.run_cli_json(&["block", "list-stray"], &[])?;
        let blocks = strays["blocks"].as_array().context("no blocks")?.iter();
        for block in blocks.filter(|block| block["acknowledged_by"].is_null()) {
            let hash = block["hash"].as_str().context("no hash")?;
            for member in self.members() {
                let (id, log) = (member.id, member.process.log());
                ensure!(
                    !log.contains(&format!("block recorded block={hash}")),
                    "node {id} has recorded {hash}, and it is stray"
                );
                let (_, current_log) = log.rsplit_once(STARTED).context("no start is logged")?;
                ensure!(
                    !current_log.contains(&format!("block found block={hash}")),
                    "node {id} has found {hash}, lives, and does not record it"
                );
            }
            let args = [hash, "--reason", "its node died before it was stored"];
            leader.process.run_cli(&["block", "acknowledge"], &args)?;
        }
        Ok(())
    }
}

pub(super) fn clock_file(directory: &Path) -> PathBuf {
    directory.join("clock")
}

impl ClusterPool {
    /// Advances the time to `time_ms`, and waits until the running nodes have accepted it. A jump
    /// of two months or more expires their certificates. Requires
    /// [`super::ClusterOptions::has_clock_file`].
    pub async fn set_clock(&self, time_ms: u64) -> Result<()> {
        self.network.advance_time(time_ms).await?;
        wait::until("the nodes accept the time", DEADLINE, || async {
            for member in self.running().await {
                // A node of an earlier release has no clock file.
                if member.process.api("/api/v1/pool").await?["node"]["now_ms"].as_u64()
                    < Some(time_ms)
                    && member.process.metrics().await?.contains("raftpool_clock_offset_seconds")
                {
                    return Ok(None);
                }
            }
            Ok(Some(()))
        })
        .await
    }
}

impl Member {
    /// Skews this node's clock by `offset_ms`. Requires a cluster with clock files.
    pub fn skew_clock(&self, offset_ms: i64) -> Result<()> {
        write_clock_file(&clock_file(self.directory()), offset_ms)
    }
}
