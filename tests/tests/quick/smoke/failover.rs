//! A cluster mines, loses its leader, and pays (P3, P10).

use anyhow::{Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::processes::MINERS;
use raftpool_tests::scenario::{PoolView, executed, find_block, hashing_options};

use crate::fixtures::runbooks::{check_paid_exactly, hold_next_payout};

#[tokio::test(flavor = "multi_thread")]
async fn cluster_pays_each_block_once_although_its_leader_dies_during_a_payout() -> Result<()> {
    let options = ClusterOptions { pool: hashing_options(), ..ClusterOptions::plain() };
    let pool = ClusterPool::start(options).await?;
    let network = &pool.network;
    network.produce_blocks(2).await?;
    let first = pool.member(1)?;
    let before = PoolView { network, node: &first.process };
    find_block(before).await?;
    hold_next_payout(before).await?;

    pool.member(pool.leader().await?)?.process.kill().await;
    let survivor = pool.running().await.remove(0);
    let after = PoolView { network, node: &survivor.process };
    network.control("stall_execution", serde_json::json!({"on": false})).await?;
    ensure!(check_paid_exactly(after).await? == 1);
    find_block(after).await?;
    ensure!(check_paid_exactly(after).await? == 2);

    let (received, transactions) = executed(network).await?;
    ensure!(transactions.len() == 2, "{transactions:?}");
    ensure!(received.keys().eq([MINERS[0]]), "{received:?}");
    Ok(())
}
