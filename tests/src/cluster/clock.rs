//! Advances the time of a whole cluster, or skews one node's clock.

use std::path::{Path, PathBuf};

use anyhow::Result;

use super::{ClusterPool, Member};
use crate::processes::DEADLINE;
use crate::switches::write_clock_file;
use crate::wait;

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
