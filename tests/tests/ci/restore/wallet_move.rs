//! The operator moves the pool's funds to a new wallet, and follows the alarm's advice meanwhile (P4).

use anyhow::{Result, ensure};
use raftpool_payout::AlarmKind;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::PoolOptions;
use raftpool_tests::scenario::{PoolView, atomic, find_block, hashing_options, mine_until_paid};
use serde_json::json;

use super::theft::{check_transfer_is_not_recorded_as_a_payout, switch_network, with_new_wallet};
use crate::fixtures::runbooks::{alarm, follow_runbook, run_all, send_coins, start, wallet_atomic};

/// The seed of the wallet that receives the simulated network's `foreign_spend`.
const NEW_SEED: &str = "foreign payee";
/// Stays behind for the network fee, and is less than the pool's fees.
const REMAINDER_ATOMIC: u128 = 200_000;

#[tokio::test(flavor = "multi_thread")]
async fn move_keeps_the_reserve_and_the_public_totals() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let chain_file = directory.path().join("chain.json");
    let network_arguments = vec![format!("--state-file={}", chain_file.display())];
    let pool = start(PoolOptions { network_arguments, ..hashing_options() }).await?;
    let (old, node) = (PoolView::from(&pool), &pool.node);
    find_block(old).await?;
    mine_until_paid(old).await?;
    let deposit = send_coins(old).await?;
    follow_runbook(old, "ReserveLow", "Fix", &[("AMOUNT", &deposit)]).await?;
    let before = pool.api("/api/v1/pool").await?;

    node.run_cli(&["payout", "pause"], &[])?;
    let sent_atomic = u64::try_from(wallet_atomic(old).await? - REMAINDER_ATOMIC)?;
    pool.control("foreign_spend", json!({"amount_atomic": sent_atomic})).await?;
    alarm(old, AlarmKind::UnexplainedNonce).await?;
    check_transfer_is_not_recorded_as_a_payout(old).await?;

    let network = &with_new_wallet(&pool.network, &chain_file, "new", NEW_SEED).await?;
    let new = PoolView { network, node };
    switch_network(node, &pool.network, network)?;
    let command = ["pool", "move-wallet"];
    let preview = node.run_cli(&command, &["--reason=test", "--dry-run"])?;
    ensure_contains(&preview, "remain in the wallet")?;
    ensure_contains(&node.usage_error(&command, &["--reason=test"])?, "pass --yes")?;
    let moved = node.run_cli_json(&command, &["--reason=test", "--yes"])?;
    let again = node.run_cli_json(&command, &["--reason=test"])?;
    ensure!(moved["changed"] == true && again["changed"] == false, "{moved}, then {again}");
    ensure!(node.stop().await, "the node did not stop cleanly");
    node.start(&[]).await?;
    let steps = [
        "raftpool payout reconcile --apply --reason TEXT",
        "raftpool payout resume --pause wallet-move",
        "raftpool payout resume",
    ];
    run_all(new, steps.into_iter(), &[]).await?;

    let after = pool.api("/api/v1/pool").await?;
    ensure!(wallet_atomic(new).await? == u128::from(sent_atomic));
    ensure!(after["accounts"]["reserve_atomic"] == deposit.trim_end_matches("atomic"), "{after}");
    let paid_atomic = atomic(&before["accounts"]["paid_atomic"]);
    ensure!(paid_atomic > Some(0) && atomic(&after["accounts"]["paid_atomic"]) == paid_atomic);
    ensure!(after["totals"] == before["totals"], "{before}\n{after}");
    Ok(())
}
