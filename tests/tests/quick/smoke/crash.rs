//! Accepted shares survive the death of every node (P1, P2).

use anyhow::{Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::load::{Load, LoadOptions, NodeSelection};

#[tokio::test(flavor = "multi_thread")]
async fn acknowledged_shares_survive_killing_the_leader_and_then_every_node() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions::plain()).await?;
    let selection = NodeSelection::Roaming;
    let options =
        LoadOptions { miners: 6, depth: 4, shares_per_second: 20, password: "d=1", selection };
    let load = Load::start(&pool, &options, 7);
    for victims in [vec![pool.member(pool.leader().await?)?], pool.members()] {
        ensure!(load.wait_for_shares(100, HEALING_DEADLINE).await, "no share is accepted");
        futures_util::future::join_all(victims.iter().map(|it| it.process.kill())).await;
        futures_util::future::try_join_all(victims.iter().map(|it| it.process.start(&[]))).await?;
    }
    ensure!(load.wait_for_shares(100, HEALING_DEADLINE).await, "no share is accepted any more");
    load.stop_and_compare(&pool.members()).await.map(drop)
}
