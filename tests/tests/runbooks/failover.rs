//! Failing wallets and daemons, and leaders that lack a resource that they need (guarantee P10).

use std::time::Instant;

use anyhow::{Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{DEADLINE, PoolOptions};
use raftpool_tests::scenario::{PoolView, find_block, hashing_options, mine_until_paid};
use raftpool_tests::wait;
use serde_json::json;

use super::{check_paid_exactly, start};

/// Restarts a node without the given configuration sections, and makes it the leader.
async fn lead_without(pool: &ClusterPool, node_id: u64, sections: &[&str]) -> Result<()> {
    let node = &pool.member(node_id)?.process;
    node.stop().await;
    let mut is_kept = true;
    let text = std::fs::read_to_string(node.config_file())?;
    let lines = text.split_inclusive('\n').filter(|line| {
        if line.starts_with('[') {
            is_kept = !sections.contains(&line.trim());
        }
        is_kept
    });
    std::fs::write(node.config_file(), lines.collect::<String>())?;
    node.start(&[]).await?;
    wait::until("it serves", DEADLINE, || async { Ok(node.stratum().map(drop)) }).await?;
    pool.retry_command(&["transfer"], &[&node_id.to_string()]).await
}

#[tokio::test(flavor = "multi_thread")]
async fn payouts_continue_without_the_leaders_wallet_or_daemon() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        pool: PoolOptions { backends: 3, ..hashing_options() },
        is_plain: true,
        ..ClusterOptions::default()
    })
    .await?;
    let (network, third) = (&pool.network, pool.member(3)?);
    let through = PoolView { network, node: &third.process };
    let mine_and_pay = async |without: &str| {
        let started = Instant::now();
        find_block(through).await?;
        mine_until_paid(through).await?;
        println!("without {without}: found, settled and paid in {:?}", started.elapsed());
        anyhow::Ok(())
    };
    network.control("produce_blocks", json!({"count": 2})).await?;
    // Only node 3 keeps this backend, so that an election between the others changes nothing.
    for backend in ["wallet", "daemon"] {
        pool.retry_command(&["transfer"], &["1"]).await?;
        for on in [false, true] {
            for index in [0, 1] {
                network.control(backend, json!({backend: index, "on": on})).await?;
            }
            if !on {
                mine_and_pay(backend).await?;
            }
        }
    }
    lead_without(&pool, 1, &["[wallet]"]).await?;
    mine_and_pay("a configured wallet").await?;
    ensure_contains(&third.process.log(), "signing a payout for the leader")?;
    ensure!(check_paid_exactly(through).await? == 3);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_without_a_wallet_probes_payees_through_a_peer() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        pool: PoolOptions { backends: 3, ..hashing_options() },
        is_plain: true,
        // A change of leader would discard the progress of the probe.
        election_timeout_ms: 3_000,
        ..ClusterOptions::default()
    })
    .await?;
    let (network, node) = (&pool.network, &pool.member(1)?.process);
    let through = PoolView { network, node };
    network.control("produce_blocks", json!({"count": 2})).await?;
    lead_without(&pool, 1, &["[wallet]"]).await?;
    let fault = json!({"endpoint": "wallet", "method": "build_transaction",
        "kind": "answer_lost_before_doing", "count": 3});
    network.control("fault", fault).await?;
    find_block(through).await?;
    ensure!(check_paid_exactly(through).await? == 1);
    let log = node.log();
    ensure_contains(&log, "the connection to the wallet of node")?;
    let search = log.lines().find(|line| line.contains("probed the payees"));
    ensure_contains(search.unwrap_or_default(), "Nothing")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_without_the_accounts_key_hands_over_to_a_voter_that_has_it() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        pool: PoolOptions { has_accounts: true, ..PoolOptions::default() },
        is_plain: true,
        // An unplanned election must not be the cause of the handover.
        election_timeout_ms: 2_000,
        ..ClusterOptions::default()
    })
    .await?;
    let node = &pool.member(2)?.process;
    node.run_cli(&["account", "create"], &["boss", "--role", "owner"])?;
    lead_without(&pool, 2, &["[accounts]", "[panel]"]).await?;
    wait::until("it has handed over", DEADLINE, || async {
        let has_moved = node.log().contains("leadership moved to a node with the accounts key");
        Ok(has_moved.then_some(()))
    })
    .await?;
    ensure!(pool.leader().await? != 2);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_wallet_that_lost_its_daemon_or_started_before_it_is_reconnected() -> Result<()> {
    let pool = start(hashing_options()).await?;
    let daemon_restarts = [("daemon", false), ("daemon", true)];
    let wallet_is_first =
        [("wallet", false), ("daemon", false), ("wallet", true), ("daemon", true)];
    for switches in [&daemon_restarts[..], &wallet_is_first] {
        find_block(&pool).await?;
        for (backend, on) in switches {
            pool.control(backend, json!({"on": on})).await?;
        }
        check_paid_exactly(&pool).await?;
    }
    ensure!(pool.node_log().matches("wallet is online again").count() == 2);
    Ok(())
}
