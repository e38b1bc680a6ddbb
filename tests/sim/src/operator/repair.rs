//! The runbooks for a ledger that differs from the chain or the wallet. The operator acts only on
//! what the pool reports, and knows which addresses are miners.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{AcknowledgeBlock, AdoptBlock, DifferenceKind, MoveWallet, Scheme};
use raftpool_ledger::testing::{abandon_payout, end_pause};
use raftpool_ledger::view::{PayoutStatus, StrayBlock};
use raftpool_ledger::{Cluster, Outcome};
use raftpool_payout::{AlarmKind, PayoutQueries, ServiceStatus, Statements};
use tokio::time::sleep;

use super::{REASON, TASK_SECONDS, command, leader, pause, propose, release};
use crate::chain::Wallet;
use crate::runtime::note;
use crate::world::World;

/// Interval at which the operator checks the status, or repeats a command that has failed.
const INTERVAL: Duration = Duration::from_secs(2);
/// What the operator sends to a wallet that cannot pay.
const TOP_UP_ATOMIC: u64 = 200_000_000;

/// Responds to the pool's reports until `goal` completes.
pub async fn attend(world: &World, goal: impl Future<Output = ()>) {
    let responding = async {
        loop {
            if let Err(error) = respond(world).await {
                note(format_args!("operator: {error:#}"));
            }
            sleep(INTERVAL).await;
        }
    };
    tokio::select! {
        () = responding => {}
        () = goal => {}
    }
}

/// Records the transactions and blocks that a paused ledger lacks.
pub async fn reconcile(world: &World) {
    reconcile_payouts(world).await;
    repeat(world, "stray blocks are distributed", async || distribute_strays(world).await).await;
}

pub async fn reconcile_payouts(world: &World) {
    repeat(world, "the ledger is reconciled", async || record_transactions(world).await).await;
}

pub async fn resume(world: &World) {
    repeat(world, "payouts are resumed", async || end_pauses(world).await).await;
}

/// Moves the pool and its funds to the second wallet.
pub async fn move_wallet(world: &Arc<World>) -> anyhow::Result<()> {
    command(world, pause(true)).await;
    world.chain.sweep()?;
    switch_wallet(world).await?;
    // Blocks that were found in the meantime have paid the former wallet.
    world.chain.sweep()?;
    resume(world).await;
    Ok(())
}

/// Moves a paused ledger to the second wallet, and restarts the nodes with it.
pub async fn switch_wallet(world: &Arc<World>) -> anyhow::Result<()> {
    repeat(world, "no payout is open", async || close_payouts(world).await).await;
    // A real node stops its mining server at the move, which the simulated one does not.
    world.set_mining(|_| false);
    sleep(INTERVAL).await;
    let moved = async || {
        for stray in scanned_strays(world).await? {
            let body = AcknowledgeBlock { hash: stray.hash.to_vec(), reason: REASON.to_owned() };
            apply(world, Body::AcknowledgeBlock(body)).await?;
        }
        let defunct = queries(world)?.defunct_payout_ids().await;
        let body = Body::MoveWallet(MoveWallet {
            network: "devnet".to_owned(),
            pool_address: world.chain.address(Wallet::Second),
            defunct_payout_ids: defunct.map_err(anyhow::Error::msg)?,
            reason: REASON.to_owned(),
        });
        apply(world, body).await
    };
    repeat(world, "the pool has moved", moved).await;
    world.chain.use_wallet(Wallet::Second);
    for machine in world.machines() {
        sleep(INTERVAL).await;
        let machine = machine.reconfigure().await?;
        world.machines.lock()[machine.site] = machine.clone();
        machine.start().await?;
    }
    reconcile(world).await;
    Ok(())
}

async fn respond(world: &World) -> anyhow::Result<()> {
    let is_paused = world.view(|view| view.payouts_paused()).flatten().is_some();
    let differences = world.view(|view| view.differences()).unwrap_or_default();
    if is_paused {
        record_transactions(world).await?;
        distribute_strays(world).await?;
        record_balance(world).await?;
        return end_pauses(world).await;
    }
    distribute_strays(world).await?;
    let status = status(world)?;
    let lacks_funds = |kind| matches!(kind, AlarmKind::Insolvent | AlarmKind::BuildFailing);
    if status.payouts.is_some_and(|it| it.step.to_string().contains("send any small amount")) {
        world.chain.steal(1)?;
    } else if status.alarms.iter().any(|alarm| lacks_funds(alarm.kind)) {
        world.chain.deposit(TOP_UP_ATOMIC)?;
    } else if !differences.is_empty() {
        record_balance(world).await?;
    }
    Ok(())
}

/// `payout reconcile --apply`, with `--write-off` for each transaction that paid no miner.
async fn record_transactions(world: &World) -> anyhow::Result<()> {
    let preview = queries(world)?.reconciliation().await.map_err(anyhow::Error::msg)?;
    let mut statements = Statements::default();
    for spend in preview.spends {
        let is_miner = |address| world.miners.iter().any(|miner| miner.address == address);
        if !spend.payees.iter().any(|payee| is_miner(payee.address.as_str())) {
            statements.write_off.push(hex::encode(&spend.tx_hash));
        }
    }
    apply_statements(world, &statements).await
}

/// `payout reconcile --apply`, with the preview's `--shortfall` or `--surplus`.
async fn record_balance(world: &World) -> anyhow::Result<()> {
    let preview = queries(world)?.reconciliation().await.map_err(anyhow::Error::msg)?;
    let amount = |kind| {
        preview.differences.iter().find(|it| it.kind() == kind).map_or(0, |it| it.amount_atomic)
    };
    let statements = Statements {
        shortfall_atomic: amount(DifferenceKind::Shortfall),
        surplus_atomic: amount(DifferenceKind::Surplus),
        ..Statements::default()
    };
    if statements.shortfall_atomic + statements.surplus_atomic > 0 && preview.spends.is_empty() {
        apply_statements(world, &statements).await?;
    } else if amount(DifferenceKind::Uncovered) > 0 {
        world.chain.deposit(amount(DifferenceKind::Uncovered))?;
    }
    Ok(())
}

async fn apply_statements(world: &World, statements: &Statements) -> anyhow::Result<()> {
    let found =
        queries(world)?.reconciliation_with(statements).await.map_err(anyhow::Error::msg)?;
    for body in found.commands(REASON).map_err(anyhow::Error::msg)? {
        apply(world, body).await?;
    }
    ensure!(!found.is_reversal(), "the wallet must be compared after a reversal");
    Ok(())
}

/// `block distribute`, once all stable blocks are scanned. No log says under which scheme a block
/// was found, so the operator of a pool with several schemes leaves it.
async fn distribute_strays(world: &World) -> anyhow::Result<()> {
    if world.setup.mixes_schemes {
        return Ok(());
    }
    let queries = queries(world)?;
    for stray in scanned_strays(world).await? {
        let origin = queries.block_origin(stray.hash).await;
        let (mined_at_ms, network_difficulty) = origin.map_err(anyhow::Error::msg)?;
        let weights = world.view(|view| view.weights_nearest(mined_at_ms)).flatten();
        let body = Body::AdoptBlock(AdoptBlock {
            hash: stray.hash.to_vec(),
            scheme: Scheme::Pplns.into(),
            weights_block_number: weights.context("there are no weights")?.block_number,
            miner: String::new(),
            mined_at_ms,
            network_difficulty,
            reason: REASON.to_owned(),
        });
        world.observed.lock().has_borrowed_weights = true;
        apply(world, body).await?;
    }
    Ok(())
}

async fn scanned_strays(world: &World) -> anyhow::Result<Vec<StrayBlock>> {
    let queries = queries(world)?;
    let stable = queries.stable_topoheight().await.map_err(anyhow::Error::msg)?;
    sleep(INTERVAL).await;
    ensure!(queries.scanned_up_to() >= Some(stable), "the stable blocks are not scanned yet");
    world.view(|view| view.stray_blocks()).context("no node runs")
}

/// Cancels or abandons the payouts that cannot finish.
async fn close_payouts(world: &World) -> anyhow::Result<()> {
    for payout in world.view(|view| view.open_payouts()).context("no node runs")? {
        let body = if payout.status == PayoutStatus::Reserved {
            release(world, payout.id).context("there is no leader")?
        } else if queries(world)?.nonce_of(payout.id).is_some_and(|it| it.is_used_by_another) {
            abandon_payout(payout.id, REASON, false)
        } else {
            bail!("payout {} can still execute", payout.id);
        };
        apply(world, body).await?;
    }
    Ok(())
}

async fn repeat(world: &World, expectation: &str, task: impl AsyncFn() -> anyhow::Result<()>) {
    let attempt = async || {
        let Err(error) = task().await else { return Some(()) };
        note(format_args!("operator: {error:#}"));
        sleep(INTERVAL).await;
        None
    };
    world.until(expectation, TASK_SECONDS, attempt).await;
}

/// `payout resume --pause ID` for each pause.
async fn end_pauses(world: &World) -> anyhow::Result<()> {
    // A leader that is behind could miss a pause.
    leader(world).context("there is no leader")?.linearize().await?;
    for pause in world.view(|view| view.pauses()).context("there is no leader")? {
        apply(world, end_pause(pause.id)).await?;
    }
    Ok(())
}

async fn apply(world: &World, body: Body) -> anyhow::Result<()> {
    ensure!(propose(world, body).await == Some(Outcome::Done), "the command has failed");
    Ok(())
}

fn queries(world: &World) -> anyhow::Result<PayoutQueries> {
    let process = world.leader().and_then(|it| it.process()).context("there is no leader")?;
    process
        .services
        .lock()
        .as_ref()
        .map(|it| it.payouts.queries())
        .context("the leader is starting")
}

fn status(world: &World) -> anyhow::Result<ServiceStatus> {
    let process = world.leader().and_then(|it| it.process()).context("there is no leader")?;
    process.services.lock().as_ref().map(|it| it.payouts.status()).context("the leader is starting")
}
