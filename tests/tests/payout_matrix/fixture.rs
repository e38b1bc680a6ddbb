//! The parts of a round that all combinations share: tracking the leader, finding blocks, advancing
//! the chain and driving the fault.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::join_all;
use raftpool_tests::cluster::{ClusterPool, Member};
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{DEADLINE, MINERS};
use raftpool_tests::scenario::{PoolView, find_block, is_all_paid};
use raftpool_tests::wait;
use serde_json::{Value, json};
use tokio::sync::Mutex;

use super::injector::FaultInjector;

/// Timeout for polling one node. A frozen node never responds.
const POLL_TIMEOUT: Duration = Duration::from_secs(1);
/// Share difficulty of the miner that does not find the block.
const SHARE_DIFFICULTY: u64 = 4;

/// The state of the cluster and the network at one moment.
pub struct Snapshot {
    pub leader: Arc<Member>,
    /// The leader's `/api/v1/pool` response.
    pub summary: Value,
    /// The simulated network's state.
    pub state: Value,
}

pub struct PayoutFixture<'a> {
    pub pool: &'a ClusterPool,
    pub injector: Mutex<FaultInjector>,
    /// The frozen node, which must not be queried.
    pub frozen: Mutex<Option<u64>>,
}

impl PayoutFixture<'_> {
    /// Takes a snapshot, drives the fault, and produces a block if the fault allows it. Returns
    /// `None` while there is no leader.
    pub async fn tick(&self) -> Result<Option<Snapshot>> {
        let Some((snapshot, may_grow)) = self.snapshot().await? else {
            return Ok(None);
        };
        if may_grow {
            let one = json!({"count": 1});
            self.pool.network.control("produce_blocks", one).await?;
        }
        Ok(Some(snapshot))
    }

    /// Takes a snapshot and drives the fault. Also returns whether the chain may advance.
    async fn snapshot(&self) -> Result<Option<(Snapshot, bool)>> {
        let Some((leader, summary)) = self.current_leader().await? else {
            return Ok(None);
        };
        let network = &self.pool.network;
        let state = network.state().await?;
        let mut injector = self.injector.lock().await;
        let may_grow = injector.drive(network, &summary, &state).await?;
        let snapshot = Snapshot { leader, summary, state };
        Ok(Some((snapshot, may_grow)))
    }

    /// Returns the node that claims leadership in the highest term, and its pool summary.
    pub async fn current_leader(&self) -> Result<Option<(Arc<Member>, Value)>> {
        let frozen = *self.frozen.lock().await;
        let mut running = self.pool.running().await;
        running.retain(|member| Some(member.id) != frozen);
        let requests = running.iter().map(|member| async move {
            let request = member.process.api("/api/v1/pool");
            tokio::time::timeout(POLL_TIMEOUT, request).await
        });
        let mut current_leader: Option<(u64, _, _)> = None;
        for (member, summary) in running.iter().zip(join_all(requests).await) {
            // A node that is about to exit or freeze does not respond, which is not an error.
            let Ok(Ok(summary)) = summary else { continue };
            let term = summary["node"]["term"].as_u64().context("term")?;
            let is_newer = current_leader.as_ref().is_none_or(|(newest, ..)| term > *newest);
            if summary["node"]["leader_id"] == json!(member.id) && is_newer {
                current_leader = Some((term, member.clone(), summary));
            }
        }
        Ok(current_leader.map(|(_, member, summary)| (member, summary)))
    }

    /// Waits for a leader other than `before`.
    pub async fn wait_for_successor(&self, before: u64) -> Result<Arc<Member>> {
        wait::until("another node leads", DEADLINE, || async {
            let current_leader = self.current_leader().await?;
            let others = current_leader.filter(|(member, _)| member.id != before);
            Ok(others.map(|(member, _)| member))
        })
        .await
    }

    /// Finds a block to which both miners have contributed. Returns the pool's total number of
    /// blocks.
    pub async fn mine_block(&self) -> Result<u64> {
        let leader = self.leader_with_new_jobs().await?;
        let stratum = leader.process.stratum().context("no miners are served")?;
        let mut miner = ScriptedMiner::connect(stratum, MINERS[1], "helper", "x").await?;
        miner.mine(SHARE_DIFFICULTY).await?;
        ensure!(miner.accepted == 1, "refused: {:?}", miner.rejected);
        let block = find_block(self.through(&leader)).await?;
        // The block is submitted to the daemons while it is being recorded. If a daemon were
        // partitioned now, only that daemon would have the block, and the chain would continue
        // without it.
        let network = &self.pool.network;
        wait::until("the daemon has the block", DEADLINE, || async {
            Ok(network.has_block(&block).await?.then_some(()))
        })
        .await?;
        // The helper's share may have been a block as well.
        let summary = leader.process.api("/api/v1/pool").await?;
        summary["totals"]["blocks"].as_u64().context("totals.blocks")
    }

    /// Waits until the leader's jobs build on the chain tip. After its daemon was behind, its jobs
    /// are briefly stale, and a block found on them would be orphaned.
    async fn leader_with_new_jobs(&self) -> Result<Arc<Member>> {
        wait::until("the leader has new jobs", DEADLINE, || async {
            // The snapshot also drives the fault: a lagging daemon is detected even when there is
            // no work left.
            let Some((snapshot, _)) = self.snapshot().await? else {
                return Ok(None);
            };
            let top = snapshot.state["height"].as_u64();
            let height = snapshot.summary["node"]["template"]["height"].as_u64();
            let is_new = height.is_some() && height == top.map(|top| top + 1);
            Ok(is_new.then_some(snapshot.leader))
        })
        .await
    }

    /// Advances the chain until `blocks` blocks are settled and paid.
    pub async fn settle_and_pay(&self, blocks: u64) -> Result<Snapshot> {
        let description = "everything settled and paid";
        let result = wait::until(description, DEADLINE, || async {
            let snapshot = self.tick().await?;
            Ok(snapshot.filter(|snapshot| is_done(snapshot, blocks)))
        });
        self.with_leader_status(result.await).await
    }

    /// Adds the leader's payout status to an error.
    pub async fn with_leader_status<T>(&self, result: Result<T>) -> Result<T> {
        match result {
            Ok(value) => Ok(value),
            Err(error) => Err(error.context(self.describe_leader().await)),
        }
    }

    async fn describe_leader(&self) -> String {
        let Ok(Some((leader, summary))) = self.current_leader().await else {
            return "nobody leads".into();
        };
        let (node, payouts) = (&summary["node"], &summary["payouts"]);
        format!(
            "node {} leads: {}; alarms {}; payouts {payouts}; totals {}",
            leader.id, node["payout_status"], node["payout_alarms"], summary["totals"]
        )
    }

    pub fn through<'a>(&'a self, member: &'a Member) -> PoolView<'a> {
        PoolView { network: &self.pool.network, node: &member.process }
    }
}

/// Returns whether the leader has exactly `blocks` blocks and no pending work for them.
pub fn is_done(snapshot: &Snapshot, blocks: u64) -> bool {
    snapshot.summary["totals"]["blocks"] == json!(blocks)
        && is_all_paid(&snapshot.summary) == Some(true)
}
