//! Two coins with different decimals in one cluster. Each is paid exactly (P3) and independently of
//! the other (P10).
//!
//! Nodes 1 and 2 are configured for the second coin. Node 3 never has a usable section for it, and
//! as leader pays that coin through the other nodes' daemons and wallets.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use hickory_proto::rr::RecordType;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::command::{ensure_contains, run, run_cli};
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::dns_client::{query, texts};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions};
use raftpool_tests::scenario::{
    PoolView, atomic, audit_payouts, find_block, hashing_options, mine_until, mine_until_paid,
};
use raftpool_tests::switches::SIMCOIN;
use raftpool_tests::{configuration, wait};
use serde_json::{Value, json};

#[tokio::test(flavor = "multi_thread")]
async fn a_coin_added_to_a_running_cluster_is_mined_and_paid_independently() -> Result<()> {
    let options = PoolOptions {
        has_dns: true,
        sections: "[backup]\ndirectory = \"backups\"\nafter_payouts = false\n".into(),
        ..hashing_options()
    };
    let pool = ClusterPool::start(ClusterOptions {
        pool: options,
        // Only the test changes the leader. A killed leader is replaced without waiting for this
        // timeout.
        election_timeout_ms: 2_000,
        ..ClusterOptions::plain()
    })
    .await?;
    let directory = pool.root().join(SIMCOIN);
    std::fs::create_dir(&directory)?;
    let sim = SimulatedNetwork::start(&directory, &hashing_options()).await?;
    for network in [&pool.network, &sim] {
        let blocks = json!({"count": 2});
        network.control("produce_blocks", blocks).await?;
    }
    scenario(&pool, &sim).await.inspect_err(|_| pool.keep_files())
}

async fn scenario(pool: &ClusterPool, sim: &SimulatedNetwork) -> Result<()> {
    add_coin(pool, sim).await?;
    let (first, third) = (pool.member(1)?, pool.member(3)?);
    let first_sim = first.process.for_coin(SIMCOIN)?;
    let xelis = PoolView { network: &pool.network, node: &first.process };
    let simcoin = PoolView { network: sim, node: &first_sim };

    // The leader pays the coin although it has no section for it.
    pool.retry_command(&["transfer"], &["3"]).await?;
    let paid = mine_and_pay(simcoin).await?;
    let untouched = xelis.node.api("/api/v1/pool").await?;
    ensure!(untouched["totals"]["blocks"] == 0, "{untouched}");

    // The leader dies while a block is unsettled.
    find_block(simcoin).await?;
    third.process.kill().await;
    mine_until_paid(simcoin).await?;
    ensure!(audit_payouts(simcoin).await? >= 2, "one payout is missing");
    let paid_later = paid_atomic(simcoin.node).await?;
    ensure!(paid_later > paid, "the second block was not paid");

    // It restarts with a section that has the wrong address, while the coin's daemon is down.
    sim.control("daemon", json!({"on": false})).await?;
    third.process.append_to_config(&coin_section(sim, MINERS[1]))?;
    third.process.start(&[]).await?;
    wait::until_true("node 3 reports the contradiction", || async {
        ensure_contains(&third.process.log(), "coins.simcoin.pool.address is")?;
        Ok(third.process.probe("/readyz").await? == 200)
    })
    .await?;
    let third_sim = third.process.for_coin(SIMCOIN)?;
    ensure!(third_sim.stratum().is_none(), "it mines for another pool");
    let paid_xelis = mine_and_pay(xelis).await?;
    ensure!(paid_atomic(simcoin.node).await? == paid_later);
    pool.wait_for_same_ledger().await?;
    inspect(&first.process)?;

    let restored = restore(pool, sim).await?;
    ensure!(paid_atomic(&restored).await? == paid_xelis);
    let restored_sim = restored.for_coin(SIMCOIN)?;
    ensure!(paid_atomic(&restored_sim).await? == paid_later);
    for node in [&restored, &restored_sim] {
        let summary = node.api("/api/v1/pool").await?;
        ensure!(summary["payouts"]["paused_reason"].is_string(), "{summary}");
    }
    change(&restored)?;
    restored.verify_ledger()?;
    ensure!(restored.stop().await, "the restored node did not stop cleanly");
    export(&restored)
}

/// Restarts nodes 1 and 2 in turn with the coin's section, and checks how the cluster reports the
/// coin.
async fn add_coin(pool: &ClusterPool, sim: &SimulatedNetwork) -> Result<()> {
    let third = pool.member(3)?;
    let third = &third.process;
    ensure!(list_coins(third).await? == [json!(["xelis", "XEL", 8, true])]);
    for id in [1, 2] {
        let member = pool.member(id)?;
        ensure!(member.process.stop().await, "node {id} did not stop cleanly");
        member.process.append_to_config(&coin_section(sim, &sim.addresses.pool_address))?;
        member.process.start(&[]).await?;
        wait_for_listeners(&member.process).await?;
    }
    pool.wait_healthy(HEALING_DEADLINE).await?;
    wait::until_ok("node 3 lists the coin", || async {
        let coins = list_coins(third).await?;
        let expected = json!([SIMCOIN, "SIM", 12, false]);
        ensure!(coins.get(1) == Some(&expected), "{coins:?}");
        Ok(())
    })
    .await?;
    let third_sim = third.for_coin(SIMCOIN)?;
    ensure!(third_sim.stratum().is_none(), "it has no section");
    let summary = third_sim.api("/api/v1/pool").await?;
    ensure!(summary["settings"]["schemes"][0]["fee_bps"] == 300, "{summary}");

    let server = third.addresses().and_then(|all| all.dns).context("DNS")?;
    let serving = BTreeSet::from(["192.0.2.1", "192.0.2.2"].map(String::from));
    wait::until("the coin's name has its nodes", DEADLINE, || async {
        let response = query(server, "simcoin.pool.example.", RecordType::A).await?;
        Ok(response.filter(|it| texts(it) == serving).map(drop))
    })
    .await?;
    let metrics = pool.member(1)?.process.metrics().await?;
    let mut lines = metrics.lines();
    let has_coin_label =
        |line: &str| line.starts_with("raftpool_stratum_") && line.contains("coin=\"simcoin\"");
    ensure!(lines.any(has_coin_label), "{metrics}");
    Ok(())
}

/// Finds the coin's first block and waits for its payout. Returns the amount paid to the finder.
async fn mine_and_pay(coin: PoolView<'_>) -> Result<u128> {
    let path = format!("/api/v1/blocks/{}", find_block(coin).await?);
    let reward = mine_until(coin, "the block settles", &path, |block| {
        atomic(&block["amount_atomic"]).filter(|_| block["status"] == "settled")
    })
    .await?;
    mine_until_paid(coin).await?;
    ensure!(audit_payouts(coin).await? >= 1, "nothing was paid");
    let summary = coin.node.api("/api/v1/pool").await?;
    let fee_bps = summary["settings"]["schemes"][0]["fee_bps"].as_u64();
    let fee = reward * u128::from(fee_bps.context("the fee")?) / 10_000;
    let miner = format!("/api/v1/miners/{}", MINERS[0]);
    let miner = coin.node.api(&miner).await?;
    let earned = atomic(&miner["earned_atomic"]).context("earned")?;
    ensure!(earned.abs_diff(reward - fee) <= 1, "{reward}: {miner}");
    paid_atomic(coin.node).await
}

/// Starts a standalone node from a new backup of node 1.
async fn restore(pool: &ClusterPool, sim: &SimulatedNetwork) -> Result<NodeProcess> {
    let first = pool.member(1)?;
    let created = first.process.run_cli(&["backup", "create"], &[])?;
    let (name, _) = created.split_once(": ").context("the backup's name")?;
    let backup = first.directory().join("backups").join(name);
    let directory = pool.root().join("restored");
    std::fs::create_dir(&directory)?;
    let node = NodeProcess::new("restored", &directory, Vec::new())?;
    let (addresses, password) = (&pool.network.addresses, pool.network.password_file());
    let text = configuration::standalone(&hashing_options(), addresses, password);
    let text = text.replace("[node]\n", "[node]\nid = 9\n");
    std::fs::write(node.config_file(), text)?;
    node.append_to_config(&coin_section(sim, &sim.addresses.pool_address))?;
    let steps = node.run_cli(&["backup", "restore"], &[&backup.display().to_string()])?;
    ensure_contains(&steps, "payout recover --coin xelis")?;
    ensure_contains(&steps, "payout recover --coin simcoin")?;
    node.start(&[]).await?;
    wait_for_listeners(&node).await?;
    Ok(node)
}

fn coin_section(sim: &SimulatedNetwork, address: &str) -> String {
    let (daemon, wallet) = (&sim.addresses.daemon, &sim.addresses.wallet);
    let password_file = sim.password_file();
    format!(
        r#"
[coins.simcoin.pool]
network = "devnet"
address = "{address}"
[coins.simcoin.daemon]
urls = ["{daemon}"]
[coins.simcoin.wallet]
url = "{wallet}"
username = "pool"
password_file = {password_file:?}
[coins.simcoin.stratum]
starting_difficulty = 4
[coins.simcoin.settings]
pplns_fee_bps = 300
"#
    )
}

async fn wait_for_listeners(node: &NodeProcess) -> Result<()> {
    let sim = node.for_coin(SIMCOIN)?;
    wait::until("both coins have listeners", DEADLINE, || async {
        Ok(node.stratum().and(sim.stratum()).map(drop))
    })
    .await
}

/// Returns the name, symbol, decimals and `is_default` of each coin.
async fn list_coins(node: &NodeProcess) -> Result<Vec<Value>> {
    let list = node.api("/api/v1/coins").await?;
    let coins = list["coins"].as_array().context("coins")?.iter();
    let row = |it: &Value| json!([it["name"], it["symbol"], it["decimals"], it["is_default"]]);
    Ok(coins.map(row).collect())
}

async fn paid_atomic(node: &NodeProcess) -> Result<u128> {
    let miner = node.api(&format!("/api/v1/miners/{}", MINERS[0])).await?;
    atomic(&miner["paid_atomic"]).context("paid")
}

const SIM: &str = "--coin=SIM";

/// Runs read-only commands for both coins on a running node that has paid both.
fn inspect(node: &NodeProcess) -> Result<()> {
    ensure_contains(&node.run_cli(&["coin", "list"], &[])?, "simcoin  SIM     12")?;
    let history = node.run_cli(&["payout", "history"], &["--coin", "Simcoin"])?;
    ensure_contains(&history, " SIM, reserved")?;
    ensure!(!history.contains("nonce") && !history.contains("XEL"), "{history}");
    ensure_contains(&node.run_cli(&["payout", "history"], &[])?, " XEL, reserved")?;
    let unknown = node.usage_error(&["payout", "status"], &["--coin", "doge"])?;
    ensure_contains(&unknown, "the pool has xelis, simcoin")?;

    // The coin's daemon is down, so these two commands report it and fail.
    let config = node.config_file().display().to_string();
    let status = run(&["cluster", "status", config.as_str()])?;
    ensure_contains(&String::from_utf8(status.stdout)?, "\nsimcoin  2  ")?;
    let doctor = run(&["doctor", config.as_str()])?;
    let findings = String::from_utf8(doctor.stdout)?;
    ensure_contains(&findings, "PROBLEM  coins.simcoin.daemon: ")?;
    export(node)
}

/// Changes the second coin on a running node, and checks that the first one is untouched.
fn change(node: &NodeProcess) -> Result<()> {
    let accounts = node.run_cli_json(&["pool", "accounts"], &[])?["accounts"].take();
    let fees = ["--from=fees_pplns", "--to=reserve", "--reason=test"];
    let args = |more: &[&'static str]| [&fees[..], more].concat();
    let unnamed = node.usage_error(&["pool", "move"], &args(&["--amount=1atomic"]))?;
    ensure_contains(&unnamed, "requires --coin")?;
    let other_unit = node.usage_error(&["pool", "move"], &args(&[SIM, "--amount=1 XEL"]))?;
    ensure_contains(&other_unit, "expected SIM")?;
    let moved = node.run_cli(&["pool", "move"], &args(&[SIM, "--amount=0.000000000007 sim"]))?;
    ensure_contains(&moved, "0.000000000007 SIM moved")?;
    ensure!(node.run_cli_json(&["pool", "accounts"], &[])?["accounts"] == accounts);

    let file = node.config_file();
    let text = std::fs::read_to_string(&file)?;
    let text = text.replace("pplns_fee_bps = 300", "pplns_fee_bps = 250");
    std::fs::write(&file, text)?;
    let applied = node.run_cli(&["pool", "apply"], &[SIM, "--yes"])?;
    ensure_contains(&applied, "+ coins.simcoin.settings.pplns_fee_bps = 250")?;
    let default = node.run_cli(&["pool", "show"], &[])?;
    ensure!(!default.contains("pplns_fee_bps = 250"), "{default}");

    let table = file.with_file_name("balances.csv");
    let rows = format!("address,amount (SIM)\n{},0.000000000123\n", MINERS[1]);
    std::fs::write(&table, rows)?;
    let table = table.display().to_string();
    let imported = node.run_cli(&["import"], &[&table, SIM, "--force", "--reason=test"])?;
    ensure_contains(&imported, "Imported 0.000000000123 SIM")
}

/// Exports and replays the second coin, whether or not the node is running.
fn export(node: &NodeProcess) -> Result<()> {
    let file = node.config_file().with_file_name("simcoin.jsonl");
    let file = file.display().to_string();
    node.run_cli(&["ledger", "export"], &[SIM, "--output", &file])?;
    let replayed = run_cli(&["ledger", "replay", file.as_str()])?;
    ensure_contains(&replayed, "ledger of simcoin at log index")
}
