//! Failing wallets and daemons, and leaders that lack a resource that they need (guarantee P10).
//! Also covers daemons that report being synced, but are stuck or on a minority fork.

use std::time::Instant;

use anyhow::{Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, PoolOptions};
use raftpool_tests::scenario::{
    PoolView, find_block, hashing_options, mine_until_paid, wait_for_current_template,
};
use raftpool_tests::switches::{CLOCK_FILE_VARIABLE, write_clock_file};
use raftpool_tests::wait;
use serde_json::json;

use crate::fixtures::runbooks::{check_paid_exactly, follow_runbook, start};

/// Restarts a node without the given configuration sections, and makes it the leader.
pub(crate) async fn lead_without(
    pool: &ClusterPool,
    node_id: u64,
    sections: &[&str],
) -> Result<()> {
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
    node.wait_for_stratum().await?;
    pool.retry_command(&["transfer"], &[&node_id.to_string()]).await
}

#[tokio::test(flavor = "multi_thread")]
async fn payouts_continue_without_the_leaders_wallet_or_daemon() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        pool: PoolOptions { backends: 3, ..hashing_options() },
        ..ClusterOptions::plain()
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
    network.produce_blocks(2).await?;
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
        // A change of leader would discard the progress of the probe.
        election_timeout_ms: 3_000,
        ..ClusterOptions::plain()
    })
    .await?;
    let (network, node) = (&pool.network, &pool.member(1)?.process);
    let through = PoolView { network, node };
    network.produce_blocks(2).await?;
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
        // An unplanned election must not be the cause of the handover.
        election_timeout_ms: 2_000,
        ..ClusterOptions::plain()
    })
    .await?;
    let node = &pool.member(2)?.process;
    node.run_cli(&["account", "create"], &["boss", "--role", "owner"])?;
    lead_without(&pool, 2, &["[accounts]", "[panel]"]).await?;
    wait::until_true("it has handed over", || async {
        let has_moved = node.log().contains("leadership moved to a node with the accounts key");
        Ok(has_moved)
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

const STALLED: &str = r#"raftpool_chain_warning{kind="network_stalled"}"#;

/// Waits until `doctor` prints all of `expected`.
async fn doctor_reports(node: &NodeProcess, expected: &[&str]) -> Result<()> {
    let config = node.config_file().display().to_string();
    wait::until_ok("doctor reports the daemon", || async {
        let printed = String::from_utf8(run(&["doctor", &config])?.stdout)?;
        expected.iter().try_for_each(|text| ensure_contains(&printed, text))
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_whose_daemon_is_behind_the_other_nodes_uses_theirs() -> Result<()> {
    let options = PoolOptions { backends: 3, ..PoolOptions::default() };
    let options = ClusterOptions { pool: options, ..ClusterOptions::plain() };
    let pool = ClusterPool::start(options).await?;
    let third = pool.member(3)?;
    let view = PoolView { network: &pool.network, node: &third.process };
    // On a devnet, a daemon needs no peers, so only the other nodes show that it is behind.
    pool.network.control("peers", json!({"daemon": 2, "count": 0})).await?;
    pool.network.produce_blocks(30).await?;
    wait_for_current_template(view).await?;
    let expected = ["stuck or on a minority fork", "help DaemonUnhealthy", "help DaemonsApart"];
    doctor_reports(&pool.member(1)?.process, &expected).await?;

    pool.network.control("peers", json!({"daemon": 2, "count": 8})).await?;
    ensure_contains(&follow_runbook(view, "DaemonUnhealthy", "Fix", &[]).await?, "is healthy")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lone_node_releases_its_miners_while_its_daemon_is_stuck() -> Result<()> {
    let mut pool = start(PoolOptions::default()).await?;
    pool.stop_node().await;
    let clock = pool.directory().join("node-clock");
    let clock_name = clock.display().to_string();
    write_clock_file(&clock, 240_000)?;
    let variables =
        [(CLOCK_FILE_VARIABLE, clock_name.as_str()), ("RAFTPOOL__DAEMON__PEERS_NEEDED", "true")];
    let expired = [("RAFTPOOL__DAEMON__STALL_TIMEOUT_MS", "200000")];
    pool.start_node(&[&variables[..], &expired].concat()).await?;
    doctor_reports(&pool.node, &["it is stuck: its newest block", "help DaemonUnhealthy"]).await?;
    ensure!(pool.node.probe("/readyz?for=stratum").await? == 503);
    ensure!(pool.node.is_closed_to(MINERS[0]).await, "a miner got a job from the stuck daemon");

    // The daemon's peers have no newer block either, so a longer timeout resumes mining.
    pool.stop_node().await;
    pool.start_node(&variables).await?;
    pool.node.wait_for_probe("/readyz?for=stratum", 200).await?;
    pool.node.connect_miner(MINERS[0], "rig", "x").await?;
    doctor_reports(&pool.node, &["has found no block for", "help NetworkStalled"]).await?;
    ensure!(pool.node.metric(STALLED).await? == 1.0);

    // The node's clock is still ahead, which must not matter once blocks arrive.
    pool.network.produce_blocks(1).await?;
    follow_runbook(&pool, "DaemonUnhealthy", "Fix", &[]).await?;
    pool.node.wait_for_metric(STALLED, |value| value == 0.0).await?;
    pool.node.connect_miner(MINERS[0], "rig", "x").await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn doctor_hides_the_login_of_a_proxy_and_reports_that_the_wallet_cannot_use_it() -> Result<()>
{
    let pool = start(PoolOptions::default()).await?;
    let daemon = format!("{:?}", pool.network.addresses.daemon);
    pool.node.replace_in_config(&daemon, &daemon.replace("://", "://user:hunter2@"))?;
    let output = run(&["doctor", &pool.config_file().display().to_string()])?;
    let printed = String::from_utf8([output.stdout, output.stderr].concat())?;
    ensure!(!printed.contains("hunter2"), "{printed}");
    ensure_contains(&printed, "daemon: after the restart: http://***@")?;
    ensure_contains(&printed, "set wallet.daemon_urls")
}
