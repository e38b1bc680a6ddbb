//! Commands that the ledger cannot apply. A miner's record that is corrupted identically on all
//! nodes simulates a bug in `apply`.

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS};
use raftpool_tests::scenario::{PoolView, credited_by_worker};
use raftpool_tests::wait;

use crate::fixtures::health::{alert, run_command, wait_until_serving};
use crate::fixtures::runbooks::follow_runbook;

async fn connect(node: &NodeProcess, address: &str) -> Result<ScriptedMiner> {
    wait_until_serving(node).await?;
    node.connect_miner(address, "rig", "x").await
}

/// Submits ten shares, and returns how many were acknowledged.
async fn submit_shares(node: &NodeProcess, address: &str) -> Result<u64> {
    let mut miner = connect(node, address).await?;
    miner.submit_and_wait(10).await?;
    Ok(miner.accepted)
}

/// Checks that the second miner cannot log in, with a known or a new worker.
async fn ensure_quarantined(node: &NodeProcess) -> Result<()> {
    wait_until_serving(node).await?;
    for worker in ["rig", "new"] {
        let error =
            node.connect_miner(MINERS[1], worker, "x").await.err().context("it is admitted")?;
        ensure_contains(&format!("{error:#}"), "cannot credit this address")?;
    }
    Ok(())
}

/// Corrupts the second miner's record on every node's disk. Returns the number of the first miner's
/// acknowledged shares.
async fn corrupt_record(pool: &ClusterPool, node: &NodeProcess) -> Result<u64> {
    pool.wait_for_same_ledger().await?;
    for member in pool.members() {
        member.set_faults("corrupt_second_miner")?;
    }
    let acknowledged = submit_shares(node, MINERS[0]).await?;
    for member in pool.members() {
        wait::until("the record is damaged", DEADLINE, || async {
            Ok(member.process.verify_ledger().err())
        })
        .await?;
        member.set_faults("")?;
    }
    Ok(acknowledged)
}

#[tokio::test(flavor = "multi_thread")]
async fn poison_command_fails_its_dry_run_and_committed_one_is_skipped() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        // Prevents unplanned elections.
        election_timeout_ms: 1_500,
        ..ClusterOptions::default()
    })
    .await?;
    let (members, network) = (pool.members(), &pool.network);
    let leader = &pool.member(pool.leader().await?)?.process;
    let mut damaged = connect(leader, MINERS[1]).await?;
    damaged.submit_and_wait(1).await?;
    let mut acknowledged = corrupt_record(&pool, leader).await?;
    ensure_quarantined(leader).await?;
    let deposit =
        ["--from=deposits", "--to=reserve", "--amount=9atomic", "--force", "--reason=test"];
    leader.run_cli(&["pool", "move"], &deposit)?;
    let credit = [MINERS[1], "--credit=1atomic", "--account=reserve", "--reason=test"];
    let (code, printed) = run_command(leader, &["miner", "adjust"], &credit)?;
    ensure!(code != 0, "{printed}");
    ensure_contains(&printed, "would stop every node")?;
    ensure_contains(&alert(leader, "CommandRejected").await?, "L7")?;
    acknowledged += submit_shares(leader, MINERS[0]).await?;

    // The shares of a miner that is already connected have no dry run.
    damaged.submit_fresh(1).await?;
    leader.wait_for_exit().await?;
    let log = leader.log();
    let after = log.rsplit("apply entry ").next().context("the error")?;
    let index: String = after.chars().take_while(char::is_ascii_digit).collect();
    for member in &members {
        member.process.kill().await;
    }
    let earlier = (index.parse::<u64>()? - 1).to_string();
    ensure_contains(&leader.cli_error(&["ledger", "skip"], &[&earlier])?, "cannot skip entry")?;
    for member in &members {
        let node = &member.process;
        let (through, values) = (PoolView { network, node }, [("INDEX", index.as_str())]);
        follow_runbook(through, "NodeStopped", "Every node stops", &values).await?;
    }
    try_join_all(members.iter().map(|member| member.process.start(&[]))).await?;
    for member in &members {
        ensure_quarantined(&member.process).await?;
    }
    acknowledged += submit_shares(leader, MINERS[0]).await?;
    ensure!(acknowledged == 30, "{acknowledged} shares");
    for member in &members {
        wait::until_true("every acknowledged share is credited", || async {
            let credited = credited_by_worker(&member.process, MINERS[0]).await?;
            Ok(credited.get("rig") == Some(&acknowledged))
        })
        .await?;
    }
    Ok(())
}
