//! Lets time pass in a cluster with [`super::ClusterOptions::time_lapse_from_ms`].

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use futures_util::future::try_join_all;
use raftpool_server::system::now_ms;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixStream;
use tokio::time::timeout;

use super::faults::clock_file;
use super::{ClusterPool, Member};
use crate::processes::DEADLINE;
use crate::switches::write_clock_file;

impl ClusterPool {
    /// Returns the time of the nodes and the chain.
    pub fn now_ms(&self) -> Result<u64> {
        let offset_ms = std::fs::read_to_string(clock_file(self.root()))?.parse()?;
        Ok(now_ms().saturating_add_signed(offset_ms))
    }

    /// Advances the clocks, and waits for the duties that become due.
    pub async fn pass(&self, duration_ms: u64) -> Result<()> {
        write_time(self.root(), self.now_ms()? + duration_ms)?;
        self.run_duties(duration_ms).await
    }

    /// Advances only the clocks, so that a test can add what has happened in that time before it
    /// calls [`Self::run_duties`].
    pub async fn advance_clocks(&self, duration_ms: u64) -> Result<()> {
        write_time(self.root(), self.now_ms()? + duration_ms)?;
        // A node that was just checking its clock can return to the time that its peers had reported.
        // The first call waits for that check, and the second makes the node trust the clock again.
        self.run_duties(0).await?;
        self.run_duties(0).await
    }

    /// Shortens the pause of every duty by `duration_ms`, and waits until they all pause again.
    pub async fn run_duties(&self, duration_ms: u64) -> Result<()> {
        let running = self.running().await;
        try_join_all(running.iter().map(|member| member.run_duties(duration_ms))).await.map(drop)
    }
}

impl Member {
    /// Like [`ClusterPool::run_duties`], on this node only.
    pub async fn run_duties(&self, duration_ms: u64) -> Result<()> {
        let mut stream = UnixStream::connect(socket(self.directory())).await?;
        stream.write_u64(duration_ms).await?;
        timeout(DEADLINE, stream.read_u8()).await.context("a duty does not end")??;
        Ok(())
    }
}

pub(super) fn socket(directory: &Path) -> PathBuf {
    directory.join("time.sock")
}

pub(super) fn write_time(root: &Path, time_ms: u64) -> Result<()> {
    write_clock_file(&clock_file(root), time_ms.cast_signed() - now_ms().cast_signed())
}
