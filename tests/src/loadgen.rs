//! Runs `raftpool loadgen` as a child process.

use std::net::SocketAddr;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_xelis_miner::load::LoadReport;
use tokio::process::{Child, ChildStdin, Command};

use crate::processes::{DEADLINE, executable};

/// A running load generator, which is killed on drop.
pub struct Loadgen {
    child: Child,
    /// Closing stdin stops the load. Held separately, because waiting for the child would close it.
    stdin: Option<ChildStdin>,
}

impl Loadgen {
    /// Starts generating load on `pools`. `arguments` are appended to the command line.
    pub fn start(pools: &[SocketAddr], address: &str, arguments: &[&str]) -> Result<Self> {
        let mut command = Command::new(executable()?);
        command.args(["loadgen", "--output=json", "--exit-on-stdin-close"]);
        command.arg(format!("--address={address}"));
        command.args(pools.iter().map(|pool| format!("--pool={pool}")));
        command.args(arguments);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let child = command.kill_on_drop(true).spawn();
        let mut child = child.context("start a load")?;
        Ok(Self { stdin: child.stdin.take(), child })
    }

    /// Waits for the process to exit, for at most `duration` plus a margin, and returns its report.
    pub async fn report_within(self, duration: Duration) -> Result<LoadReport> {
        let output = tokio::time::timeout(duration + DEADLINE, self.child.wait_with_output());
        let output = output.await.context("the load does not end")??;
        ensure!(output.status.success(), "the load failed: {}", output.status);
        Ok(serde_json::from_slice(&output.stdout)?)
    }

    /// Stops the load and returns its report.
    pub async fn stop(mut self) -> Result<LoadReport> {
        drop(self.stdin.take());
        self.report_within(Duration::ZERO).await
    }
}
