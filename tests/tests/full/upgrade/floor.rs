//! A cluster that runs the previous release, but has not finalized that upgrade.

use anyhow::{Result, ensure};
use raftpool_ledger::COMMAND_VERSION_MIN;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::upgrade::{Release, UpgradeBinaries};

use super::restart_with;

#[tokio::test(flavor = "multi_thread")]
async fn first_upgraded_node_has_the_previous_releases_leader_finalize_the_floor() -> Result<()> {
    let files = UpgradeBinaries::launchers(&Release::Previous.program()?)?;
    let options = ClusterOptions { program: Some(files.old.clone()), ..ClusterOptions::plain() };
    let pool = ClusterPool::start(options).await?;
    pool.replace_ledger(COMMAND_VERSION_MIN - 1).await?;
    for member in pool.members() {
        member.process.start(&[]).await?;
    }
    let status = pool.wait_healthy(HEALING_DEADLINE).await?.status;
    ensure!(status["finalized_version"] == COMMAND_VERSION_MIN - 1, "{status}");

    let follower = pool.member(pool.leader().await? % 3 + 1)?;
    // The second restart is a rollback.
    for program in [&files.new, &files.old] {
        restart_with(&pool, &follower, program).await?;
        follower.process.wait_for_stratum().await?;
        let status = pool.health().await?.status;
        ensure!(status["finalized_version"] == COMMAND_VERSION_MIN, "{status}");
    }
    Ok(())
}
