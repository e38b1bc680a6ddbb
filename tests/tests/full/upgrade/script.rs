//! The upgrade script on real nodes.

mod decisions;

use std::process::Command;

use anyhow::{Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::executable;
use raftpool_tests::upgrade::{run_script, script, write_program};

use crate::ci::cluster::drain::DrainFixture;
use crate::fixtures::health::{alert, status};

/// Returns a wrapper script for the binary. Hashing and copying the debug binary itself would
/// starve the nodes.
fn wrapper(version: &str) -> Result<String> {
    let program = executable()?.display().to_string();
    Ok(format!("#!/bin/sh\n# {version}\nexec '{program}' \"$@\"\n"))
}

/// Returns the command that runs the upgrade script on all nodes. The old and new programs are
/// different wrappers, so that the script has a file to replace. The nodes run the same binary
/// throughout.
fn upgrade_command(pool: &ClusterPool) -> Result<Command> {
    for member in pool.members() {
        write_program(&member.program(), &wrapper("old")?)?;
    }
    let program = pool.root().join("new-program");
    write_program(&program, &wrapper("new")?)?;
    script(pool, &program)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_upgrade_script_restarts_each_node_without_losing_shares() -> Result<()> {
    let fixture = DrainFixture::start().await?;
    let leader = fixture.pool.leader().await?;
    let command = upgrade_command(&fixture.pool)?;
    let output = run_script(&fixture.pool, command, async |_| Ok(())).await?;
    let (stdout, stderr) =
        (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    println!("{stdout}{stderr}");
    ensure!(output.status.success(), "{stdout}{stderr}");
    let last = stdout.lines().rfind(|line| line.contains("restarting"));
    ensure_contains(last.unwrap_or_default(), &format!("node {leader}:"))?;
    let program = wrapper("new")?.into_bytes();
    for member in fixture.pool.members() {
        let installed = std::fs::read(member.program())?;
        ensure!(installed == program, "node {} has the old one", member.id);
        fixture.wait_for_readiness(member.id, 200).await?;
        fixture.wait_for_miners(member.id).await?;
    }
    fixture.assert_no_share_lost(1).await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_upgrade_script_upgrades_a_pool_whose_reserve_is_low() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions::plain()).await?;
    let first = pool.member(1)?;
    pool.network.fund_wallet(100_000_000).await?;
    let deposit = ["--from=deposits", "--to=reserve", "--amount=1XEL", "--force", "--reason=test"];
    first.process.run_cli(&["pool", "move"], &deposit)?;
    // Without a fee, no amount is sufficient.
    first.process.apply_settings("schemes = [\"pplns\", \"pps\"]\npps_fee_bps = 0")?;
    alert(&first.process, "ReserveLow").await?;
    ensure!(status(&first.process)?["health"] == "degraded");

    let mut restarted = Vec::new();
    let output = run_script(&pool, upgrade_command(&pool)?, async |member| {
        restarted.push(member.id);
        Ok(())
    })
    .await?;
    restarted.sort_unstable();
    ensure!(output.status.success() && restarted == [1, 2, 3], "{output:?}");
    Ok(())
}
