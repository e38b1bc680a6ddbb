//! Mining-only nodes whose work or certificates the cluster must not accept (P16).

use anyhow::{Context, Result, ensure};
use raftpool_base::time::DAY_MS;
use raftpool_raft::{CertificateAuthority, MINING_ONLY_NAME};
use raftpool_server::system::now_ms;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS, Pool, PoolOptions};
use raftpool_tests::wait;
use serde_json::json;

use crate::fixtures::health::{alert, run_command, wait_until_alert_clears, wait_until_serving};
use crate::fixtures::join::{PATIENT, address, invite, new_host, start_cluster};

async fn add_region(pool: &Pool, options: &[&str]) -> Result<NodeProcess> {
    let invitation = invite(&pool.node, &["--mining-only"])?.remove(0);
    let (region, address) = (new_host(pool, "region")?, address()?);
    let arguments = [invitation.as_str(), "--address", &address, "--no-start"];
    region.run_cli(&["cluster", "join"], &[&arguments, options].concat())?;
    region.start(&[]).await?;
    region.wait_for_stratum().await?;
    Ok(region)
}

async fn wait_for_output(node: &NodeProcess, command: &str, text: &str) -> Result<()> {
    wait::until_ok(text, || async {
        let (_, wrapped) = run_command(node, &[command], &[])?;
        ensure_contains(&Vec::from_iter(wrapped.split_whitespace()).join(" "), text)
    })
    .await
}

async fn wait_for_shares(pool: &Pool, count: u64) -> Result<()> {
    let has_count = |it: &serde_json::Value| (it["totals"]["shares"] == count).then_some(());
    pool.api_until("the expected shares", "/api/v1/pool", has_count).await
}

#[tokio::test(flavor = "multi_thread")]
async fn region_on_an_easier_chain_earns_nothing_until_it_takes_the_voters_jobs() -> Result<()> {
    let (pool, _) = start_cluster(&address()?).await?;
    let directory = tempfile::tempdir()?;
    let easier = PoolOptions { network_difficulty: 100_000_000, ..PoolOptions::default() };
    let fork = SimulatedNetwork::start(directory.path(), &easier).await?;
    let daemon = format!("--daemon={}", fork.addresses.urls_for_node(1).0);
    let region = add_region(&pool, &[&daemon]).await?;
    wait::until_true("the region has the fork's job", || async {
        let own = region.api("/api/v1/pool").await?;
        Ok(own["node"]["template"]["network_difficulty"] == "100000000")
    })
    .await?;

    // The miner is released before or after its shares are rejected, or is not even admitted.
    if region.stratum().is_some()
        && let Ok(mut miner) = region.connect_miner(MINERS[0], "rig", "x").await
    {
        let _ = miner.submit_and_wait(3).await;
        ensure!(miner.accepted == 0, "the shares of the easier chain were accepted");
    }
    let cause = "its network difficulty is 100000000 instead of 8000000000 to 12500000000";
    ensure_contains(&alert(&pool.node, "RegionRejected").await?, cause)?;
    wait_for_output(&pool.node, "status", &format!("the leader rejects its work: {cause}")).await?;
    ensure!(region.is_closed_to(MINERS[0]).await);

    drop(fork);
    wait_until_serving(&region).await?;
    let mut miner = region.connect_miner(MINERS[0], "rig", "x").await?;
    miner.submit_and_wait(2).await?;
    ensure!(miner.accepted == 2, "{:?}", miner.rejected);
    wait_for_shares(&pool, 2).await
}

#[tokio::test(flavor = "multi_thread")]
async fn only_voter_is_blamed_when_its_daemon_fails_beside_a_healthy_region() -> Result<()> {
    let pool = Pool::start(PoolOptions { backends: 2, ..PoolOptions::default() }).await?;
    invite(&pool.node, &["--address", &address()?])?;
    ensure!(pool.node.stop().await);
    pool.node.start(&PATIENT).await?;
    let daemon = format!("--daemon={}", pool.network.addresses.urls_for_node(2).0);
    let region = add_region(&pool, &[&daemon]).await?;
    wait_until_serving(&region).await?;

    pool.control("daemon", json!({"daemon": 0, "on": false})).await?;
    pool.network.produce_blocks(50).await?;
    let cause = "the leader rejects its work: the voters' daemons provide no recent job";
    wait_for_output(&pool.node, "status", cause).await?;
    ensure_contains(&alert(&pool.node, "RegionRejected").await?, "the voters' daemons")?;

    pool.control("daemon", json!({"daemon": 0, "on": true})).await?;
    wait_until_serving(&region).await
}

#[tokio::test(flavor = "multi_thread")]
async fn region_without_a_setting_is_credited_one_burst_and_then_the_voters_work() -> Result<()> {
    // Each share is a tenth of a block, and the network has 4,000 H/s.
    let options = PoolOptions {
        network_difficulty: 20_000,
        share_difficulty: 2_000,
        ..PoolOptions::default()
    };
    let pool = Pool::start(options).await?;
    pool.node.replace_in_config("minimum_difficulty = 1\n", "minimum_difficulty = 2000\n")?;
    invite(&pool.node, &["--address", &address()?])?;
    ensure!(pool.node.stop().await);
    pool.node.start(&PATIENT).await?;
    let region = add_region(&pool, &[]).await?;
    wait_until_serving(&region).await?;

    let credited = mine_until_released(&pool, &region, "x").await?;
    ensure_contains(&alert(&pool.node, "RegionRejected").await?, "all trusted nodes together")?;
    wait_for_output(&pool.node, "status", "`mining_only_hashrate_max`").await?;
    wait_for_output(&pool.node, "doctor", "the hashrate of the trusted nodes").await?;

    let mut moved = pool.node.connect_miner(MINERS[0], "rig", "x").await?;
    for _ in 0..credited {
        moved.submit_and_wait(1).await?;
    }
    wait_until_serving(&region).await
}

/// Expects a burst of 16 shares, after half of which the region may release the miner. Returns the
/// number of credited shares.
async fn mine_until_released(pool: &Pool, region: &NodeProcess, password: &str) -> Result<u64> {
    let mut miner = region.connect_miner(MINERS[0], "rig", password).await?;
    for _ in 0..20 {
        if miner.submit_and_wait(1).await.is_err() || !miner.rejected.is_empty() {
            break;
        }
    }
    let released = async { while miner.read_within(DEADLINE).await.is_ok() {} };
    tokio::time::timeout(DEADLINE, released).await.context("the miner is not released")?;
    let totals = &pool.node.api("/api/v1/pool").await?["totals"];
    let credited = totals["shares"].as_u64().context("no shares")?;
    ensure!((9..=16).contains(&credited), "{credited} shares are credited");
    Ok(credited)
}

#[tokio::test(flavor = "multi_thread")]
async fn region_above_its_cap_releases_its_miners_until_the_cap_is_raised() -> Result<()> {
    let (pool, _) = start_cluster(&address()?).await?;
    let region = add_region(&pool, &[]).await?;
    let cap = |hashrate| ["mining_only_hashrate_max", hashrate, "--yes"];
    pool.node.run_cli(&["pool", "set"], &cap("1"))?;
    ensure_contains(&region.cli_error(&["pool", "set"], &cap("0"))?, "this node is mining-only")?;

    wait_until_serving(&region).await?;
    mine_until_released(&pool, &region, "d=100000").await?;
    ensure_contains(&alert(&pool.node, "RegionRejected").await?, "above the 1 H/s")?;
    wait_for_output(&pool.node, "status", "the leader rejects its work: its hashrate").await?;

    pool.node.run_cli(&["pool", "set"], &cap("1000000"))?;
    wait_until_serving(&region).await
}

#[tokio::test(flavor = "multi_thread")]
async fn region_with_the_ca_key_raises_an_alarm_until_the_ca_is_rotated() -> Result<()> {
    let (pool, _) = start_cluster(&address()?).await?;
    let region = add_region(&pool, &[]).await?;
    let key_of = |host: &str| pool.directory().join(host).join("certificates/ca.key");
    std::fs::copy(key_of(""), key_of("region"))?;
    ensure_contains(&alert(&region, "CertificateFaulty").await?, "has the CA key")?;
    wait_for_output(&pool.node, "status", "this mining-only node has the CA key").await?;
    pool.node.retry_cli(&["cluster", "ca", "rotate"], &[]).await?;
    wait_until_alert_clears(&pool.node, "CertificateFaulty").await
}

#[tokio::test(flavor = "multi_thread")]
async fn region_with_an_expired_certificate_is_invited_again_without_the_ca_key() -> Result<()> {
    let (pool, _) = start_cluster(&address()?).await?;
    let region = add_region(&pool, &[]).await?;
    region.stop().await;
    let host = pool.directory().join("region");
    let authority = CertificateAuthority::load(&pool.directory().join("certificates"))?;
    let issued_ms = now_ms() - 100 * DAY_MS;
    authority.issue(&host.join("certificates"), 2, &[MINING_ONLY_NAME.into()], issued_ms)?;
    region.start(&[]).await?;
    wait_for_output(&region, "status", "`raftpool cluster invite --mining-only`").await?;

    pool.node.run_cli(&["cluster", "remove"], &["2"])?;
    region.kill().await;
    std::fs::remove_dir_all(&host)?;
    wait_until_serving(&add_region(&pool, &[]).await?).await?;
    ensure!(!host.join("certificates/ca.key").exists());
    Ok(())
}
