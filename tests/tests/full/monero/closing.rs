//! Three voters close Monero, as their default coin and as another.

use anyhow::{Result, bail, ensure};
use raftpool_monero_chain::COINBASE_LOCK_BLOCKS;
use raftpool_monero_mining::miner::Miner;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, tail};
use raftpool_tests::scenario::atomic;
use raftpool_tests::wait;

use super::three_voters::{Pool, until_first_item, until_ready};
use crate::ci::monero::fixture::{COIN, MoneroFixture, refresh};
use crate::fixtures::closure::{CLOSE, expect_quiet, remove_sections};

const REASON: &str = "the next fork";

#[tokio::test(flavor = "multi_thread")]
async fn default_coin_is_paid_out_across_a_failover_and_then_needs_no_daemon() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let mut pool = Pool::start_chain(directory.path()).await?;
    let result = async {
        pool.form_cluster(directory.path(), Ok).await?;
        close_with_maturing_block(&pool).await?;
        pay_across_failover(&pool).await?;
        run_without_programs(&pool).await
    };
    result.await.inspect_err(|_| {
        for node in &pool.nodes {
            println!("===== {}\n{}", node.name(), tail(&node.log(), 40));
        }
    })
}

async fn close_with_maturing_block(pool: &Pool) -> Result<()> {
    let node = &pool.nodes[1];
    until_ready(node, "/readyz").await?;
    // More than the block pays, so that only the closure makes the balance due.
    let threshold = ["payout_threshold_atomic", "100XMR", "--reason=test", "--yes"];
    node.retry_cli(&["pool", "set"], &threshold).await?;
    pool.find_block().await?;
    until_first_item(node, "/api/v1/blocks", "maturing").await?;
    node.retry_cli(&["cluster", "transfer"], &["3"]).await?;
    node.retry_cli(&CLOSE, &["--reason", REASON, "--yes"]).await?;
    node.retry_cli(&["pool", "set"], &threshold).await?;
    for node in &pool.nodes {
        until_rejected(node, pool).await?;
    }
    ensure_contains(&node.retry_cli(&["status"], &[]).await?, "1 maturing block")
}

/// Kills the leader while the payout is open.
async fn pay_across_failover(pool: &Pool) -> Result<()> {
    let node = &pool.nodes[1];
    pool.generate(COINBASE_LOCK_BLOCKS + 3).await?;
    let block = until_first_item(node, "/api/v1/blocks", "settled").await?;
    until_first_item(node, "/api/v1/payouts", "signed").await?;
    pool.nodes[2].kill().await;
    wait::until_true("nothing is outstanding", || async {
        pool.generate(1).await?;
        Ok(node.api("/api/v1/coins").await?["coins"][0]["closure"]["is_finished"] == true)
    })
    .await?;
    refresh(&pool.payee).await?;
    let received = u128::from(pool.payee.client().balance().await?.total_atomic);
    // The pool's fee is 1 %, rounded down, and it pays the network fee.
    let earned = atomic(&block["amount_atomic"]).map(|reward| reward - reward / 100);
    ensure!(Some(received) == earned, "the payee has {received} of {block}");
    Ok(())
}

async fn run_without_programs(pool: &Pool) -> Result<()> {
    let mut files = Vec::new();
    for node in pool.nodes.iter().rev() {
        files.insert(0, std::fs::read_to_string(node.config_file())?);
        node.stop().await;
        remove_sections(node, &["daemon", "wallet"])?;
        node.start(&[]).await?;
        until_ready(node, "/readyz").await?;
    }
    let node = &pool.nodes[0];
    expect_quiet(node, "").await?;
    until_rejected(node, pool).await?;
    until_first_item(node, "/api/v1/blocks", "settled").await?;
    until_first_item(node, "/api/v1/payouts", "confirmed").await?;
    let metrics = node.metrics().await?;
    ensure!(!metrics.contains("raftpool_payout_alarm"), "alerts would still fire");
    node.verify_ledger()?;

    node.retry_cli(&CLOSE, &["--undo", "--reason=test"]).await?;
    let node = &pool.nodes[1];
    node.stop().await;
    std::fs::write(node.config_file(), &files[1])?;
    node.start(&[]).await?;
    until_ready(node, "/readyz?for=stratum").await?;
    pool.find_block().await?;
    let settings = node.api("/api/v1/pool").await?["settings"].take();
    ensure!(settings["payout_threshold_atomic"] == "100000000000000", "{settings}");
    Ok(())
}

async fn until_rejected(node: &NodeProcess, pool: &Pool) -> Result<()> {
    wait::until_ok("a login is rejected with the reason", || async {
        let stratum = node.wait_for_stratum().await?;
        match Miner::connect(stratum, pool.payee.address().as_str(), None).await {
            Err(error) => ensure_contains(&error.to_string(), REASON),
            Ok(_) => bail!("the miner was admitted"),
        }
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn other_coin_needs_no_sections_once_it_is_closed() -> Result<()> {
    let fixture = MoneroFixture::start().await?;
    fixture.add_coin().await?;
    let node = &fixture.pool.member(2)?.process;
    ensure_contains(&node.usage_error(&CLOSE, &["--reason", REASON, "--yes"])?, "requires --coin")?;
    node.retry_cli(&CLOSE, &["--coin", COIN, "--reason", REASON, "--yes"]).await?;
    for id in [1, 3] {
        let node = &fixture.pool.member(id)?.process;
        ensure!(node.stop().await, "node {id} did not stop cleanly");
        remove_sections(node, &["coins"])?;
        node.start(&[]).await?;
        until_ready(node, "/readyz").await?;
    }
    expect_quiet(node, "/coins/monero").await?;
    node.connect_miner(MINERS[0], "rig", "x").await.map(drop)
}
