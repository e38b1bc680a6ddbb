//! The pool's seed is stolen and the cluster moves to a new wallet. A backup from before the move
//! is then restored.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use raftpool_payout::AlarmKind;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::{ensure_contains, run, run_cli};
use raftpool_tests::configuration;
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions};
use raftpool_tests::scenario::{
    PoolView, atomic, find_block, hashing_options, mine_until, mine_until_paid,
};
use raftpool_tests::wait;
use serde_json::json;

use crate::fixtures::runbooks::{
    alarm, follow_runbook, hold_next_payout, run_all, send_coins, wallet_atomic,
};

const RUNBOOK: &str = "ForeignSpend";
const SECURE: &str = "Stolen seed: secure the funds";
const MOVE: &str = "Stolen seed: move the pool";
const RESUME: &str = "Stolen seed: resume payouts";
const MOVED: &str = "the pool has moved from";

#[tokio::test(flavor = "multi_thread")]
async fn after_a_theft_the_miner_is_paid_from_the_new_wallet_exactly_once() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let chain_file = directory.path().join("chain.json");
    let pool = ClusterPool::start(ClusterOptions {
        pool: PoolOptions {
            network_arguments: vec![format!("--state-file={}", chain_file.display())],
            sections: "[backup]\ndirectory = \"backups\"\nafter_payouts = false\n".into(),
            ..hashing_options()
        },
        // Prevents unplanned elections.
        election_timeout_ms: 3_000,
        ..ClusterOptions::plain()
    })
    .await?;
    recover(&pool, &chain_file).await.inspect_err(|_| pool.keep_files())
}

async fn recover(pool: &ClusterPool, chain_file: &Path) -> Result<()> {
    let first = pool.member(1)?;
    let (node, network) = (&first.process, &pool.network);
    let old = PoolView { network, node };
    pool.retry_command(&["transfer"], &["1"]).await?;
    steal(old, chain_file).await?;
    check_script_leaves_the_pause(old)?;
    follow_runbook(old, RUNBOOK, SECURE, &[]).await?;
    check_transfer_is_not_recorded_as_a_payout(old).await?;
    // This block pays the old wallet, and is still maturing at the move.
    find_block(old).await?;
    let created = node.run_cli(&["backup", "create"], &[])?;
    let (name, _) = created.split_once(": ").context("the backup's name")?;
    let backup = first.directory().join("backups").join(name);

    let network = &with_new_wallet(network, chain_file, "final", "new").await?;
    let new = PoolView { network, node };
    switch_network(node, &pool.network, network)?;
    check_doctor_reports_the_address(node)?;
    follow_runbook(new, RUNBOOK, MOVE, &[]).await?;
    ensure_contains(&node.run_cli(&["pool", "history"], &[])?, "pool.address")?;
    restart_each_node(pool, new).await?;

    follow_runbook(new, RUNBOOK, RESUME, &[]).await?;
    alarm(new, AlarmKind::Insolvent).await?;
    mine_until(new, "the last block settles", "/api/v1/pool", |summary| {
        (summary["totals"]["blocks_settled"] == 3).then_some(())
    })
    .await?;
    for _ in 0..2 {
        send_coins(new).await?;
    }
    check_paid_once_from_the_new_wallet(new).await?;
    pool.wait_for_same_ledger().await?;
    for member in pool.members() {
        member.process.kill().await;
    }
    restore(pool, network, &backup).await
}

/// Simulates the theft: after one payout, the thief uses the nonce of the next, which the operator
/// has force-abandoned.
async fn steal(old: PoolView<'_>, chain_file: &Path) -> Result<()> {
    let PoolView { network, node } = old;
    network.produce_blocks(2).await?;
    find_block(old).await?;
    mine_until_paid(old).await?;
    find_block(old).await?;
    hold_next_payout(old).await?;
    node.run_cli(&["payout", "pause"], &[])?;
    node.run_cli_twice(&["payout", "abandon"], &["--force"])?;

    let early = with_new_wallet(network, chain_file, "early", "new").await?;
    switch_network(node, network, &early)?;
    let rejected = node.cli_error(&["pool", "move-wallet"], &["--reason=too early", "--yes"])?;
    ensure_contains(&rejected, "can still execute")?;
    switch_network(node, &early, network)?;

    let stolen = json!({"amount_atomic": u64::try_from(wallet_atomic(old).await? / 10 * 9)?});
    network.control("drop_mempool", json!({})).await?;
    network.control("stall_execution", json!({"on": false})).await?;
    network.control("foreign_spend", stolen).await?;
    node.run_cli(&["payout", "resume"], &[])?;
    alarm(old, AlarmKind::UnexplainedNonce).await?;
    mine_until(old, "payouts are paused", "/api/v1/pool", |summary| {
        summary["payouts"]["paused_reason"].as_str().map(drop)
    })
    .await
}

fn check_script_leaves_the_pause(pool: PoolView<'_>) -> Result<()> {
    let node = pool.node;
    node.run_cli(&["payout", "pause"], &["--reason", "nightly maintenance"])?;
    let printed = node.run_cli(&["payout", "resume"], &[])?;
    ensure_contains(&printed, "payouts remain paused by the audit")?;
    ensure_contains(&node.cli_error(&["payout", "resume"], &[])?, "you have placed none")
}

/// To the pool, the theft looks like the operator's transfer to the new wallet.
pub(super) async fn check_transfer_is_not_recorded_as_a_payout(old: PoolView<'_>) -> Result<()> {
    let preview = run_all(old, ["raftpool payout reconcile"].into_iter(), &[]).await?;
    ensure_contains(&preview, "recording this charges the pool")?;
    ensure_contains(&preview, "pool move-wallet")?;
    let rejected = old.node.cli_error(&["payout", "reconcile"], &["--apply", "--reason=test"])?;
    ensure_contains(&rejected, "nothing was changed, because most of the funds")
}

/// A simulated network has one wallet, so the new wallet runs on a copy of the chain.
pub(super) async fn with_new_wallet(
    old: &SimulatedNetwork,
    chain_file: &Path,
    name: &str,
    seed: &str,
) -> Result<SimulatedNetwork> {
    let directory = &chain_file.with_file_name(name);
    std::fs::create_dir(directory)?;
    let copy = &directory.join("chain.json");
    let options = &PoolOptions {
        network_arguments: vec![
            format!("--state-file={}", copy.display()),
            format!("--wallet-seed={seed}"),
        ],
        ..hashing_options()
    };
    wait::until("the copy has the whole chain", DEADLINE, || async move {
        std::fs::copy(chain_file, copy)?;
        let _ = std::fs::remove_file(directory.join("network.json"));
        let new = SimulatedNetwork::start(directory, options).await?;
        let is_complete = new.state().await?["topoheight"] == old.state().await?["topoheight"];
        Ok(is_complete.then_some(new))
    })
    .await
}

/// Replaces the pool address, daemon and wallet in a node's configuration.
pub(super) fn switch_network(
    node: &NodeProcess,
    from: &SimulatedNetwork,
    to: &SimulatedNetwork,
) -> Result<()> {
    let (from, to) = (&from.addresses, &to.addresses);
    let mut text = std::fs::read_to_string(node.config_file())?;
    for (old, new) in [
        (&from.pool_address, &to.pool_address),
        (&from.daemon, &to.daemon),
        (&from.wallet, &to.wallet),
    ] {
        text = text.replace(&format!("\"{old}\""), &format!("\"{new}\""));
    }
    Ok(std::fs::write(node.config_file(), text)?)
}

fn check_doctor_reports_the_address(node: &NodeProcess) -> Result<()> {
    let output = run(&["doctor", &node.config_file().display().to_string()])?;
    let printed = String::from_utf8(output.stdout)?;
    ensure!(!output.status.success(), "{printed}");
    ensure_contains(&printed, "but the ledger has")
}

async fn wait_until_not_mining(node: &NodeProcess, message_count: usize) -> Result<()> {
    wait::until_true("the node stops mining", || async {
        let has_logged_reason = node.log().matches(MOVED).count() >= message_count;
        Ok(has_logged_reason && node.stratum().is_none())
    })
    .await?;
    ensure!(node.probe("/readyz?for=stratum").await? == 503);
    Ok(())
}

async fn restart_each_node(pool: &ClusterPool, new: PoolView<'_>) -> Result<()> {
    for member in pool.members() {
        wait_until_not_mining(&member.process, 1).await?;
    }
    // Until it restarts, the node would compare the ledger with the old wallet.
    let stale = new.node.cli_error(&["payout", "reconcile"], &[])?;
    ensure_contains(&stale, "but this node's is")?;

    let third = pool.member(3)?;
    ensure!(third.process.stop().await, "node 3 did not stop cleanly");
    check_doctor_reports_the_address(&third.process)?;
    let message_count = third.process.log().matches(MOVED).count();
    third.process.start(&[]).await?;
    wait_until_not_mining(&third.process, message_count + 1).await?;
    for id in [2, 3, 1] {
        let member = pool.member(id)?;
        ensure!(member.process.stop().await, "node {id} did not stop cleanly");
        if id == 2 {
            // This needs the vote of node 3, whose configuration has the old address.
            run_all(new, ["raftpool payout pause --reason TEXT"].into_iter(), &[]).await?;
        }
        switch_network(&member.process, &pool.network, new.network)?;
        member.process.start(&[]).await?;
        member.process.wait_for_stratum().await?;
    }
    pool.retry_command(&["transfer"], &["1"]).await
}

/// Checks that the miner has received the earnings of three blocks: one from the old wallet and two
/// from the new one.
async fn check_paid_once_from_the_new_wallet(new: PoolView<'_>) -> Result<()> {
    let PoolView { network, node } = new;
    mine_until_paid(new).await?;
    let state = network.state().await?;
    let (mut received, mut is_from_new) = (0, Vec::new());
    for executed in state["executed"].as_array().context("executed")? {
        let payment = &executed["payments"][0];
        if payment[0] == MINERS[0] {
            received += u128::from(payment[1].as_u64().context("amount")?);
            is_from_new.push(executed["source"] == json!(network.addresses.pool_address));
        }
    }
    ensure!(is_from_new == [false, true], "{}", state["executed"]);
    let miner = node.api(&format!("/api/v1/miners/{}", MINERS[0])).await?;
    let amount = |name: &str| atomic(&miner[format!("{name}_atomic")]).context("an amount");
    let earned = amount("earned")?;
    let is_exact = amount("paid")? == received && received <= earned;
    ensure!(is_exact && received > earned / 100 * 99, "{received}: {miner}");
    let summary = node.api("/api/v1/pool").await?;
    ensure!(summary["totals"]["blocks_settled"] == 3, "{summary}");
    node.verify_ledger()?;
    let export = node.config_file().with_file_name("export.jsonl");
    let export = export.display().to_string();
    node.run_cli(&["ledger", "export"], &["--output", &export])?;
    run_cli(&["ledger", "replay", &export]).map(drop)
}

/// Restores a backup that has the old address and a balance that the new wallet has since paid.
async fn restore(pool: &ClusterPool, new: &SimulatedNetwork, backup: &Path) -> Result<()> {
    let (old, directory) = (&pool.network, pool.root().join("restored"));
    std::fs::create_dir(&directory)?;
    let node = &NodeProcess::new("restored", &directory, Vec::new())?;
    let options =
        PoolOptions { sections: "[backup]\ndirectory = \"backups\"\n".into(), ..hashing_options() };
    let text = configuration::standalone(&options, &new.addresses, new.password_file());
    let text = text.replace("[node]\n", "[node]\nid = 9\n");
    std::fs::write(node.config_file(), text)?;
    let backup = backup.display().to_string();
    ensure_contains(&node.cli_error(&["backup", "restore"], &[&backup])?, RUNBOOK)?;
    switch_network(node, new, old)?;
    node.run_cli(&["backup", "restore"], &[&backup])?;
    node.start(&[]).await?;
    let reconcile = ["raftpool payout reconcile --apply --reason TEXT"];
    run_all(PoolView { network: old, node }, reconcile.into_iter(), &[]).await?;

    switch_network(node, old, new)?;
    let new = PoolView { network: new, node };
    follow_runbook(new, RUNBOOK, MOVE, &[]).await?;
    ensure!(node.stop().await, "the restored node did not stop cleanly");
    node.start(&[]).await?;
    follow_runbook(new, RUNBOOK, RESUME, &[]).await?;
    node.run_cli(&["payout", "resume"], &["--pause=restore"])?;
    check_paid_once_from_the_new_wallet(new).await
}
