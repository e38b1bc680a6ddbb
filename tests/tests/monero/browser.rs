//! Tests the dashboard's coin switcher in Chromium (`dashboard/e2e/coins.mjs`), which needs a pool
//! with two coins.

use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use tokio::task::{JoinHandle, spawn_blocking};

use super::fixture::MoneroFixture;

/// Starts the browser in the background, against node 1.
pub fn switch_coins(fixture: &MoneroFixture) -> Result<JoinHandle<Result<()>>> {
    let api = fixture.first.addresses().context("node 1 is down")?.api;
    let url = format!("http://{api}");
    Ok(spawn_blocking(move || {
        let status = Command::new("node")
            .args(["--test-reporter=spec", "e2e/coins.mjs", &url, "--quick"])
            .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../dashboard"))
            .stdin(Stdio::null())
            .status()
            .context("cannot run node")?;
        ensure!(status.success(), "the coin switch failed: {status}");
        Ok(())
    }))
}
