//! The site's main flows in Chromium, against three nodes.
//!
//! Each group of `dashboard/e2e/flows.ts` is wrapped as a Rust test, so that it runs in parallel
//! with the others, has a timeout, and is timed.

use std::collections::BTreeSet;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use raftpool_tests::files::{files_under, read, repository};
use raftpool_tests::processes::executable;

#[test]
fn the_main_flows_work_in_chromium() -> Result<()> {
    run_group("main")
}

#[test]
fn every_flow_is_in_a_group_that_a_test_runs() -> Result<()> {
    let listed = runner("--list").stderr(Stdio::inherit()).output().context("cannot run node")?;
    ensure!(listed.status.success(), "cannot list the groups: {}", listed.status);
    let groups = String::from_utf8(listed.stdout)?;
    let tests = read("tests/tests/ci/browser.rs")? + &read("tests/tests/full/browser.rs")?;
    let run: BTreeSet<_> = tests
        .lines()
        .filter_map(|line| line.trim().strip_prefix("run_group(\"")?.strip_suffix("\")"))
        .collect();
    assert_eq!(run, groups.lines().collect::<BTreeSet<_>>());

    let table = read("dashboard/e2e/flows.ts")?;
    for file in files_under(&repository().join("dashboard/e2e"), |name| name == "shots")? {
        for line in std::fs::read_to_string(&file)?.lines() {
            let function = line.strip_prefix("export function ");
            if let Some((flow, _)) = function.and_then(|rest| rest.split_once("Tests(")) {
                ensure!(table.contains(&format!(": {flow}Tests")), "{flow}Tests is in no group");
            }
        }
    }
    Ok(())
}

/// Runs every flow of a group, even after one has failed. The last line names the failed flows.
pub(crate) fn run_group(group: &str) -> Result<()> {
    let status =
        runner(group).env("RAFTPOOL_PROGRAM", executable()?).status().context("cannot run node")?;
    ensure!(status.success(), "a flow of the group {group} failed: {status}");
    Ok(())
}

fn runner(argument: &str) -> Command {
    let mut command = Command::new("node");
    command
        .args(["--test-reporter=spec", "e2e/run.mjs", argument])
        .current_dir(repository().join("dashboard"))
        .stdin(Stdio::null());
    command
}
