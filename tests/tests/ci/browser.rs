//! Dashboard tests in Chromium against three nodes.
//!
//! `dashboard/e2e/run.mjs` splits the flows between the two tests. They are wrapped as Rust tests
//! so that they run in parallel with the others, have a timeout, and are timed.

use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use raftpool_tests::processes::executable;

/// Covers pages, login and failover.
#[test]
fn the_main_flows_work_in_chromium() -> Result<()> {
    run_suite("main")
}

pub(crate) fn run_suite(suite: &str) -> Result<()> {
    let status = Command::new("npm")
        .args(["run", "--silent", "browser", "--", suite])
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../dashboard"))
        .env("RAFTPOOL_PROGRAM", executable()?)
        .env("RAFTPOOL_SCREENSHOTS", "off")
        .stdin(Stdio::null())
        .status()
        .context("cannot run npm")?;
    ensure!(status.success(), "the {suite} flows failed: {status}");
    Ok(())
}
