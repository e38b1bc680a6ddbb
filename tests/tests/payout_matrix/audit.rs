//! The invariants that must hold after each round.

use std::time::Duration;

use anyhow::{Result, ensure};
use raftpool_tests::cluster::ClusterPool;
use raftpool_tests::processes::{DEADLINE, MINERS};
use raftpool_tests::scenario::audit_payouts;
use raftpool_tests::wait;
use serde_json::{Value, json};

use super::fixture::{PayoutFixture, Snapshot, is_done};

/// Timeout for reading one node's ledger digest.
const POLL_TIMEOUT: Duration = Duration::from_secs(2);

/// Checks that every miner was paid once, no operator was needed, and all ledgers are equal.
///
/// `before` is the network's state at the start of the round, and `blocks` is the number of blocks
/// that the pool has found so far.
pub async fn audit_round(fixture: &PayoutFixture<'_>, blocks: u64, before: &Value) -> Result<()> {
    let is_injected = fixture.injector.lock().await.is_finished();
    ensure!(is_injected, "the trouble did not strike as often as it should");
    let Snapshot { leader, summary, .. } = wait_until_idle(fixture, blocks).await?;
    let paused = &summary["payouts"]["paused_reason"];
    ensure!(paused.is_null(), "payouts were stopped: {paused}");
    let settled = &summary["totals"]["blocks_settled"];
    ensure!(*settled == json!(blocks), "{settled} of {blocks} settled");
    audit_payouts(fixture.through(&leader)).await?;
    let state = fixture.pool.network.state().await?;
    for miner in MINERS {
        let (earlier, now) = (payments_to(before, miner), payments_to(&state, miner));
        ensure!(now.len() > earlier.len(), "{miner} was not paid in this round");
    }
    for queue in ["faults", "mempool"] {
        ensure!(state[queue] == json!([]), "{queue}: {}", state[queue]);
    }
    Ok(())
}

/// Waits until all ledgers are equal, all work is done, and no alarm remains.
pub async fn wait_until_idle(fixture: &PayoutFixture<'_>, blocks: u64) -> Result<Snapshot> {
    wait_for_equal_ledgers(fixture.pool).await?;
    let wait_until_idle = wait::until("no alarm is left", DEADLINE, || async {
        let snapshot = fixture.tick().await?;
        let snapshot = snapshot.filter(|snapshot| is_done(snapshot, blocks));
        Ok(snapshot.filter(|snapshot| snapshot.summary["node"]["payout_alarms"] == json!([])))
    });
    fixture.with_leader_status(wait_until_idle.await).await
}

/// Returns the payments to `payee` on chain, in atomic units.
pub fn payments_to(state: &Value, payee: &str) -> Vec<u64> {
    let executed = state["executed"].as_array().into_iter().flatten();
    let payments = executed.flat_map(|item| item["payments"].as_array().into_iter().flatten());
    let to_payee = payments.filter(|payment| payment[0] == json!(payee));
    to_payee.filter_map(|payment| payment[1].as_u64()).collect()
}

/// Waits until every node is running and has the same ledger digest.
async fn wait_for_equal_ledgers(pool: &ClusterPool) -> Result<()> {
    wait::until("all nodes have the same books", DEADLINE, || async {
        let mut ledgers = Vec::new();
        for member in pool.members() {
            let request = member.process.api("/api/v1/pool");
            let summary = tokio::time::timeout(POLL_TIMEOUT, request).await??;
            ledgers.push((summary["index"].clone(), summary["digest"].clone()));
        }
        Ok(ledgers.iter().all(|item| *item == ledgers[0]).then_some(()))
    })
    .await
}
