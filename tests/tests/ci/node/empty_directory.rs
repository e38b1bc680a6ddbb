//! An empty pool never silently replaces one that may owe money (guarantee P20).

use std::os::unix::net::UnixListener;
use std::path::Path;
use std::sync::Arc;

use anyhow::{Result, ensure};
use raftpool_monero_chain::regtest::{self, RegtestDaemon, RegtestWallet};
use raftpool_server::new_pool::Permit;
use raftpool_server::process::DevnetAddresses;
use raftpool_server::system::now_ms;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::{ensure_contains, run, run_cli};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{Pool, PoolOptions};
use raftpool_tests::scenario::{find_block, hashing_options, mine_until_paid};
use raftpool_tests::{configuration, wait};
use raftpool_xelis_devnet::{DEFAULT_WALLET_SEED, Devnet, DevnetConfig};
use serde_json::json;

use crate::fixtures::monero::{STRATUM_SECTION, sections};

const CREATED: &str = "created a new pool";
const NO_PERMIT: &str = "no permit to create one";
const WAITING: &str = "waiting before a pool is created";

/// Leaves the node with nothing but its configuration.
async fn lose_volume(node: &NodeProcess, host: &Path) -> Result<()> {
    node.kill().await;
    for directory in ["data", "data-backups"].map(|name| host.join(name)) {
        if directory.exists() {
            std::fs::remove_dir_all(directory)?;
        }
    }
    Ok(())
}

/// Runs `config init --output` beside the node's file, as on a rebuilt host.
fn init_config(pool: &Pool) -> Result<()> {
    let (file, address) = (pool.directory().join("new.toml"), &pool.network.addresses.pool_address);
    let init = ["config", "init", "single", "--network=devnet", "--pool-address", address.as_str()];
    run_cli(&[&init[..], &["--output", file.display().to_string().as_str()]].concat())?;
    Ok(std::fs::remove_file(file)?)
}

/// Checks that the node exits, names both ways on, and leaves its directory ready for a restore.
async fn ensure_creates_no_pool(pool: &Pool, evidence: &str) -> Result<()> {
    let printed = pool.node.start_expecting_failure().await?;
    for part in [evidence, "`raftpool help RestoreFromBackup`", "`raftpool pool create`"] {
        ensure_contains(&printed, part)?;
    }
    Ok(raftpool_store::ensure_empty(&pool.directory().join("data"))?)
}

#[tokio::test(flavor = "multi_thread")]
async fn young_pool_without_its_volume_creates_no_pool() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let (node, data) = (&pool.node, pool.directory().join("data"));
    lose_volume(node, pool.directory()).await?;
    ensure_creates_no_pool(&pool, NO_PERMIT).await?;
    let doctor = run(&["doctor", &pool.config_file().display().to_string()])?;
    ensure_contains(&String::from_utf8(doctor.stdout)?, "PROBLEM  data directory")?;

    init_config(&pool)?;
    node.start(&[]).await?;
    node.wait_for_stratum().await?;
    let created = node.run_cli(&["backup", "create"], &[])?;
    node.kill().await;
    init_config(&pool)?;
    ensure!(!has_permit(&data)?, "a permit has outlasted the creation of the pool");

    // On a rebuilt host, the backups count before the permit, which does not hinder a restore.
    std::fs::remove_dir_all(&data)?;
    init_config(&pool)?;
    ensure_contains(&node.start_expecting_failure().await?, "has backups of one")?;
    node.run_cli(&["backup", "restore"], &[created.split(':').next().unwrap_or_default()])?;
    node.start(&[]).await?;
    node.wait_for_stratum().await?;
    ensure!(!has_permit(&data)? && pool.node_log().matches(CREATED).count() == 2);
    Ok(())
}

fn has_permit(data: &Path) -> Result<bool> {
    let mut names = std::fs::read_dir(data)?.flatten().map(|entry| entry.file_name());
    Ok(names.any(|name| name.to_string_lossy().starts_with("new-pool")))
}

#[tokio::test(flavor = "multi_thread")]
async fn pool_create_gives_no_permit_while_the_node_does_not_respond() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    pool.node.kill().await;
    let data = pool.directory().join("data");
    std::fs::remove_file(data.join("admin.sock"))?;
    let socket = UnixListener::bind(data.join("admin.sock"))?;
    std::thread::spawn(move || socket.incoming().for_each(drop));
    let output = run(&["pool", "create", &pool.config_file().display().to_string(), "--yes"])?;
    ensure!(output.status.code() == Some(3), "{output:?}");
    let error = String::from_utf8(output.stderr)?;
    ensure_contains(&error, "cannot check whether the node has a pool")?;
    ensure!(!has_permit(&data)?);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn used_wallet_gets_a_new_pool_only_on_purpose_and_only_once() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    let node = &pool.node;
    find_block(&pool).await?;
    ensure_contains(&node.run_cli(&["pool", "create"], &["--yes"])?, "already has a pool")?;
    lose_volume(node, pool.directory()).await?;
    init_config(&pool)?;
    ensure_contains(&node.usage_error(&["pool", "create"], &[])?, "pass --yes")?;
    ensure_creates_no_pool(&pool, "the xelis wallet holds block rewards").await?;
    node.run_cli(&["pool", "create"], &["--yes"])?;
    ensure!(node.run_cli_json(&["pool", "create"], &[])?["changed"] == false);
    node.start(&[]).await?;
    find_block(&pool).await?;
    mine_until_paid(&pool).await?;

    // The chain shows a payment even if the wallet is lost with the host.
    lose_volume(node, pool.directory()).await?;
    init_config(&pool)?;
    pool.control("wallet", json!({"wallet": 0, "on": false})).await?;
    ensure_creates_no_pool(&pool, "the xelis wallet has sent payments").await?;
    ensure!(pool.node_log().matches(CREATED).count() == 2);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn wallet_with_only_deposits_is_new() -> Result<()> {
    let (host, mut config) = (tempfile::tempdir()?, DevnetConfig::new(Arc::new(now_ms), 1));
    config.wallet_username = "pool".into();
    let password_file = host.path().join("wallet-password");
    std::fs::write(&password_file, &config.wallet_password)?;
    let devnet = Devnet::start(config).await?;
    let control = devnet.control();
    control.produce_blocks(1, Some(&control.address_from_seed("savings")))?;
    control.produce_blocks(30, None)?;
    for amount_atomic in [5_000, 70_000] {
        control.transfer("savings", DEFAULT_WALLET_SEED, amount_atomic)?;
    }
    let addresses = DevnetAddresses {
        daemons: devnet.daemon_urls(),
        wallets: devnet.wallet_urls(),
        daemon: devnet.daemon_url(),
        wallet: devnet.wallet_url(),
        control: devnet.control_url(),
        pool_address: control.wallet_address(),
    };
    let node = NodeProcess::new("node", host.path(), Vec::new())?;
    let text = configuration::standalone(&PoolOptions::default(), &addresses, &password_file);
    std::fs::write(node.config_file(), text)?;
    // After this start, the node gets no permit but the test's.
    node.start(&[]).await?;
    lose_volume(&node, host.path()).await?;
    node.permit(Permit::NewWallet)?;
    node.start(&[]).await?;

    lose_volume(&node, host.path()).await?;
    node.permit(Permit::NewWallet)?;
    control.produce_blocks(1, Some(&addresses.pool_address))?;
    ensure_contains(&node.start_expecting_failure().await?, "holds block rewards")
}

#[tokio::test(flavor = "multi_thread")]
async fn node_waits_until_a_current_daemon_and_wallet_can_tell() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    lose_volume(&pool.node, pool.directory()).await?;
    init_config(&pool)?;
    // The daemon has not reached the pool's block, as on a reinstalled host.
    pool.control("peers", json!({"daemon": 0, "count": 3})).await?;
    pool.control("sync", json!({"daemon": 0, "on": false})).await?;
    let own = json!({"count": 1, "miner": pool.network.addresses.pool_address});
    pool.control("produce_blocks", own).await?;
    pool.network.produce_blocks(20).await?;
    pool.control("wallet", json!({"wallet": 0, "on": false})).await?;
    // This also leaves the wallet offline.
    pool.control("daemon", json!({"daemon": 0, "on": false})).await?;
    let recovery = async {
        for (cause, switch, part) in [
            (WAITING, "daemon", "daemon"),
            ("21 blocks behind its peers", "sync", "daemon"),
            ("cannot reach wallet", "wallet", "wallet"),
        ] {
            wait::until_true(cause, || async { Ok(pool.node_log().contains(cause)) }).await?;
            pool.control(switch, json!({part: 0, "on": true})).await?;
        }
        anyhow::Ok(())
    };
    tokio::try_join!(ensure_creates_no_pool(&pool, "holds block rewards"), recovery).map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn cluster_init_and_a_member_turned_standalone_need_a_permit_too() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions { nodes: 1, ..ClusterOptions::plain() }).await?;
    let member = pool.member(1)?;
    let node = &member.process;
    node.wait_for_stratum().await?;
    let own = json!({"count": 1, "miner": pool.network.addresses.pool_address});
    pool.network.control("produce_blocks", own).await?;
    node.run_cli(&["cluster", "init"], &[])?;

    lose_volume(node, &member.directory().join("disk")).await?;
    node.start(&[]).await?;
    ensure_contains(&node.cli_error(&["cluster", "init"], &[])?, NO_PERMIT)?;
    node.permit(Permit::NewWallet)?;
    ensure_contains(&node.cli_error(&["cluster", "init"], &[])?, "holds block rewards")?;
    node.run_cli(&["pool", "create"], &["--yes"])?;
    node.run_cli(&["cluster", "init"], &[])?;
    node.wait_for_stratum().await?;

    lose_volume(node, &member.directory().join("disk")).await?;
    node.start(&[]).await?;
    node.kill().await;
    let mut file: toml::Table = std::fs::read_to_string(node.config_file())?.parse()?;
    file.remove("cluster");
    std::fs::write(node.config_file(), file.to_string())?;
    ensure_contains(&node.start_expecting_failure().await?, NO_PERMIT)?;
    ensure!(node.log().matches(CREATED).count() == 2);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn used_wallet_of_a_second_coin_counts() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let (node, host) = (&pool.node, pool.directory());
    let daemon = RegtestDaemon::start(&host.join("monerod")).await?;
    let wallet = RegtestWallet::start(&host.join("monero-wallet"), &daemon).await?;
    daemon.generate(2, &regtest::address(0)).await?;
    lose_volume(node, host).await?;
    node.append_to_config(&(sections(host, &daemon, &wallet, true)? + STRATUM_SECTION))?;
    init_config(&pool)?;
    node.start(&[]).await?;

    lose_volume(node, host).await?;
    ensure_creates_no_pool(&pool, NO_PERMIT).await?;
    init_config(&pool)?;
    daemon.generate(1, wallet.address()).await?;
    ensure_creates_no_pool(&pool, "the monero wallet has earned a block").await
}
