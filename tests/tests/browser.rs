//! The dashboard in Chromium against three nodes. `dashboard/e2e/run.mjs` divides the flows between
//! the two tests. They are tests here so that they run beside the others, with a timeout and a timing.

use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use raftpool_tests::processes::executable;

/// Pages, login and failover.
#[test]
fn the_main_flows_work_in_chromium() -> Result<()> {
    run_suite("main")
}

/// Every flow that is not a main flow.
#[test]
fn the_remaining_flows_work_in_chromium() -> Result<()> {
    run_suite("remaining")
}

fn run_suite(suite: &str) -> Result<()> {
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
