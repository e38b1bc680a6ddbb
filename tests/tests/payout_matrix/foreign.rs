//! The only case that may need an operator: while the leader is down, a foreign transaction spends
//! from the pool's wallet and consumes the nonce that a payout has or would have used.

use std::process::Stdio;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::{Context, Result, ensure};
use raftpool_tests::cluster::{ClusterPool, Member};
use raftpool_tests::processes::{DEADLINE, MINERS, executable};
use raftpool_tests::scenario::atomic;
use raftpool_tests::wait;
use serde_json::json;

use super::audit::{payments_to, wait_until_idle};
use super::combination::{Combination, Fault, FaultTiming, LeaderCrash};
use super::fixture::{PayoutFixture, Snapshot, is_done};
use super::round::Round;

/// Runs one round. Returns whether the leader crashed.
pub async fn run(pool: &ClusterPool, crash: LeaderCrash) -> Result<bool> {
    let combination = Combination { crash, fault: Fault::None, timing: FaultTiming::FromStart };
    let round = Round::new(pool, combination).await;
    let fixture = &round.fixture;
    let before = pool.network.state().await?;
    let blocks = fixture.mine_block().await.context("find a block")?;
    round.arm().await?;
    let victim = round.wait_for_crash(blocks).await.context("until the death")?;
    let amount = json!({"amount_atomic": 1});
    pool.network.control("foreign_spend", amount).await?;
    let (recovery, interventions) = (round.recover_victim(victim.as_ref()), AtomicU64::new(0));
    tokio::try_join!(recovery, drive_as_operator(fixture, blocks, &interventions))?;
    // A spend that follows the payout is detected by the next payout.
    let blocks = fixture.mine_block().await.context("find a second block")?;
    drive_as_operator(fixture, blocks, &interventions).await?;
    audit(fixture, blocks).await?;
    // Before the first payout, the ledger does not know the wallet's nonce.
    let is_first = before["executed"] == json!([]);
    let is_detected = interventions.into_inner() > 0;
    ensure!(is_detected || is_first, "nobody was told of the spend");
    Ok(victim.is_some())
}

/// Advances the chain until everything is settled and paid. Whenever payouts are paused, follows
/// the documented operator procedure and counts the intervention.
async fn drive_as_operator(
    fixture: &PayoutFixture<'_>,
    blocks: u64,
    interventions: &AtomicU64,
) -> Result<()> {
    let description = "an operator has brought it to an end";
    let result = wait::until(description, DEADLINE, || async {
        let Some(snapshot) = fixture.tick().await? else {
            return Ok(None);
        };
        let payouts = &snapshot.summary["payouts"];
        if payouts["paused_reason"].is_null() {
            return Ok(is_done(&snapshot, blocks).then_some(()));
        }
        let command = match payouts["open"]["status"].as_str() {
            Some("reserved") => "release",
            Some("signed") => "abandon",
            _ => "resume",
        };
        interventions.fetch_add(1, Ordering::Relaxed);
        run_payout_command(&snapshot.leader, command).await?;
        Ok(None)
    });
    fixture.with_leader_status(result.await).await
}

/// Runs `raftpool payout COMMAND`. A rejection is tolerated, because a payout can be abandoned only
/// after the leader has observed often enough that its nonce is used.
async fn run_payout_command(leader: &Member, command: &str) -> Result<()> {
    let mut raftpool = tokio::process::Command::new(executable()?);
    raftpool.args(["payout", command]);
    raftpool.arg(leader.process.config_file());
    raftpool.args(["--reason", "a foreign spend"]);
    raftpool.stdin(Stdio::null()).kill_on_drop(true);
    let output = raftpool.output().await.context("run raftpool payout")?;
    if !output.status.success() {
        let stderr = String::from_utf8_lossy(&output.stderr);
        println!("payout {command} is refused: {}", stderr.trim());
    }
    Ok(())
}

/// Checks that each miner's payments on chain equal those in the ledger.
async fn audit(fixture: &PayoutFixture<'_>, blocks: u64) -> Result<()> {
    let Snapshot { leader, summary, .. } = wait_until_idle(fixture, blocks).await?;
    let paused = &summary["payouts"]["paused_reason"];
    ensure!(paused.is_null(), "payouts are still stopped: {paused}");
    let state = fixture.pool.network.state().await?;
    for address in MINERS {
        let path = format!("/api/v1/miners/{address}");
        let miner = leader.process.api(&path).await?;
        let paid = payments_to(&state, address).into_iter().map(u128::from);
        let (paid, recorded) = (paid.sum::<u128>(), atomic(&miner["paid_atomic"]));
        ensure!(
            Some(paid) == recorded && paid > 0,
            "the chain paid {paid} to {address}, the books say {miner}"
        );
    }
    Ok(())
}
