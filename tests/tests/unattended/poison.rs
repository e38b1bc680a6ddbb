//! Commands that the ledger cannot apply. A miner's record that is corrupted identically on all
//! nodes simulates a bug in `apply`.

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::command::holds;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS};
use raftpool_tests::story::{Through, credited_by_worker};
use raftpool_tests::wait;

use super::{alert, serves};
use crate::runbooks::follow;

async fn connect(node: &NodeProcess, address: &str) -> Result<ScriptedMiner> {
    serves(node).await?;
    let stratum = node.stratum().context("it serves no miners")?;
    ScriptedMiner::connect(stratum, address, "rig", "x").await
}

/// Submits ten shares, and returns how many were acknowledged.
async fn work(node: &NodeProcess, address: &str) -> Result<u64> {
    let mut miner = connect(node, address).await?;
    miner.submit_fresh(10).await?;
    miner.read_answers().await?;
    Ok(miner.accepted)
}

/// Corrupts the second miner's record on every node's disk. Returns the number of the first miner's
/// acknowledged shares.
async fn damage(pool: &ClusterPool, node: &NodeProcess) -> Result<u64> {
    ensure!(work(node, MINERS[1]).await? > 0);
    pool.wait_same_books().await?;
    for member in pool.members() {
        member.order_faults("spoil_second_miner")?;
    }
    let acknowledged = work(node, MINERS[0]).await?;
    for member in pool.members() {
        wait::until("the record is damaged", DEADLINE, || async {
            Ok(member.process.verify_books().err())
        })
        .await?;
        member.order_faults("")?;
        member.process.stop().await;
        member.process.start(&[]).await?;
    }
    pool.wait_healthy(HEALING_DEADLINE).await?;
    Ok(acknowledged)
}

#[tokio::test(flavor = "multi_thread")]
async fn an_operators_command_fails_its_dry_run_and_a_committed_entry_is_skipped() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        // Prevents unplanned elections.
        election_timeout_ms: 1_500,
        ..ClusterOptions::default()
    })
    .await?;
    let (members, network) = (pool.members(), &pool.network);
    let mut acknowledged = damage(&pool, &members[0].process).await?;
    let leader = &pool.member(pool.leader().await?)?.process;
    let deposit = ["--from=deposits", "--to=reserve", "--amount=9", "--force", "--reason=test"];
    leader.tell(&["pool", "move"], &deposit)?;
    let credit = [MINERS[1], "--credit=1", "--account=reserve", "--reason=test"];
    let (code, printed) = super::outcome(leader, &["miner", "adjust"], &credit)?;
    ensure!(code != 0, "{printed}");
    holds(&printed, "would stop every node")?;
    holds(&alert(leader, "CommandRejected").await?, "L7")?;
    acknowledged += work(leader, MINERS[0]).await?;

    // Shares have no dry run.
    let mut damaged = connect(leader, MINERS[1]).await?;
    damaged.submit_fresh(1).await?;
    leader.ends().await?;
    let log = leader.log();
    let after = log.rsplit("apply entry ").next().context("the error")?;
    let index: String = after.chars().take_while(char::is_ascii_digit).collect();
    for member in &members {
        member.process.kill().await;
    }
    let earlier = (index.parse::<u64>()? - 1).to_string();
    holds(&leader.refusal(&["ledger", "skip"], &[&earlier])?, "cannot skip entry")?;
    for member in &members {
        let node = &member.process;
        let (through, values) = (Through { network, node }, [("INDEX", index.as_str())]);
        follow(through, "NodeStopped", "If every node stops", &values).await?;
    }
    try_join_all(members.iter().map(|member| member.process.start(&[]))).await?;
    acknowledged += work(leader, MINERS[0]).await?;
    ensure!(acknowledged == 30, "{acknowledged} shares");
    for member in &members {
        wait::until("every acknowledged share is credited", DEADLINE, || async {
            let credited = credited_by_worker(&member.process, MINERS[0]).await?;
            Ok((credited.get("rig") == Some(&acknowledged)).then_some(()))
        })
        .await?;
    }
    Ok(())
}
