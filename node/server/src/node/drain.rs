//! Takes the node out of service gracefully, and returns it to service.
//!
//! A drain proceeds in this order:
//!
//! 1. Report not ready, and wait for load balancers and resolvers to react.
//! 2. Stop accepting miners.
//! 3. Transfer leadership.
//! 4. Disconnect the miners gradually, each after its pending shares have a response.
//!
//! A drained node still replicates the log and votes, so stopping it costs the cluster nothing
//! more.
//!
//! From step 3 on, the node leads only while no other voter can.
//!
//! An operator's drain outlasts a restart. One for a shutdown or a full disk ends with the process.

mod record;

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use parking_lot::Mutex;
use raftpool_api::DrainControl;
use raftpool_api::cluster::drain::DrainStatus;
use raftpool_api::cluster::types::{ClusterNode, ClusterStatus};
use raftpool_api::dto::enums::DrainPhase as Phase;
use raftpool_api::dto::open_enum::ApiEnum;
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::coin::CoinId;
use raftpool_raft::RaftNode;
use raftpool_stratum::DrainHandle;
use tokio::task::JoinHandle;

use self::record::DrainRecord;
use super::cluster_admin::ClusterAdmin;
use crate::config::NodeSection;
use crate::system::now_ms;

/// The current drain phase, shared with every component that reports it.
#[derive(Clone, Default)]
pub(super) struct DrainState(Arc<Mutex<Option<(Phase, u64)>>>);

impl DrainState {
    /// Returns the phase and its start time in milliseconds since the Unix epoch.
    pub(super) fn get(&self) -> Option<(Phase, u64)> {
        *self.0.lock()
    }

    /// Returns whether new miners should be directed to other nodes.
    pub(super) fn is_draining(&self) -> bool {
        self.get().is_some_and(|(phase, _)| phase != Phase::Asking)
    }

    fn set(&self, phase: Option<Phase>) {
        *self.0.lock() = phase.map(|phase| (phase, now_ms()));
        if let Some(phase) = phase {
            tracing::info!(phase = phase.wire_name(), "draining");
        }
    }

    /// Enters the precheck phase. Returns `None` if a drain has already begun.
    fn begin(&self) -> Option<PrecheckGuard> {
        let mut state = self.0.lock();
        if state.is_some() {
            return None;
        }
        *state = Some((Phase::Asking, now_ms()));
        Some(PrecheckGuard(self.clone()))
    }
}

/// Held while the node checks the other members, and clears that phase when dropped. Otherwise a
/// cancelled request would leave the phase set and block every other node from draining.
struct PrecheckGuard(DrainState);

impl Drop for PrecheckGuard {
    fn drop(&mut self) {
        let mut state = self.0.0.lock();
        state.take_if(|(phase, _)| *phase == Phase::Asking);
    }
}

#[derive(Clone)]
pub(super) struct Drainer {
    raft: Arc<RaftNode>,
    cluster_admin: Arc<ClusterAdmin>,
    state: DrainState,
    record: Arc<DrainRecord>,
    node: NodeSection,
    task: Arc<Mutex<Option<JoinHandle<()>>>>,
}

impl Drainer {
    /// Continues an operator's drain from before the restart. No coin may have started yet.
    pub(super) fn new(
        raft: Arc<RaftNode>,
        cluster_admin: Arc<ClusterAdmin>,
        state: DrainState,
        node: NodeSection,
    ) -> Self {
        let record = Arc::new(DrainRecord::open(&node.data_directory, raft.identity().cluster_id));
        if record.is_stored() {
            tracing::warn!("the node is still drained; `raftpool node undrain` ends that");
            state.set(Some(Phase::Drained));
            raft.set_draining(true);
        }
        Self { raft, cluster_admin, state, record, node, task: Arc::default() }
    }

    /// Starts a drain that ends with the process, or returns why it is rejected.
    pub(super) async fn begin(&self, over: Duration, is_forced: bool) -> Result<(), String> {
        // Set the phase first, so that two nodes that are drained concurrently see each other.
        let Some(_guard) = self.state.begin() else {
            return Ok(());
        };
        let blocker = if is_forced { None } else { self.blocker().await };
        if let Some(blocker) = blocker {
            return Err(format!("{blocker}; use --force to drain this node anyway"));
        }
        // Set the phase here as well, because the next request may arrive before the task starts.
        self.state.set(Some(Phase::Waiting));
        let (drainer, wait) = (self.clone(), Duration::from_millis(self.node.drain_wait_ms));
        *self.task.lock() = Some(tokio::spawn(async move { drainer.run_drain(wait, over).await }));
        Ok(())
    }

    /// Returns the node to service, without changing the record of an operator's drain.
    pub(super) fn end(&self) {
        self.cancel();
        self.raft.set_draining(false);
        // Clear the phase first: while it is set, a coin that starts concurrently closes its
        // server.
        self.state.set(None);
        self.exits().iter().for_each(DrainHandle::open);
        tracing::info!("node returned to service");
    }

    /// Completes any remaining drain before the process stops. Returns immediately if no other node
    /// can take the miners.
    pub(super) async fn drain_for_shutdown(&self) {
        self.cancel();
        let phase = self.state.get().map(|(phase, _)| phase);
        if phase == Some(Phase::Drained) || !self.has_serving_peer().await {
            return;
        }
        let wait = match phase {
            Some(Phase::Leaving) => Duration::ZERO,
            _ => Duration::from_millis(self.node.stop_wait_ms),
        };
        self.run_drain(wait, Duration::from_millis(self.node.stop_over_ms)).await;
    }

    /// Aborts the background drain task, leaving the phase unchanged.
    pub(super) fn cancel(&self) {
        if let Some(task) = self.task.lock().take() {
            task.abort();
        }
    }

    /// Returns whether another node may be serving miners.
    async fn has_serving_peer(&self) -> bool {
        if self.raft.peer_address().is_none() || self.exits().is_empty() {
            return false;
        }
        let statuses = self.cluster_admin.refresh_statuses().await;
        let own = self.raft.status();
        let has_leader = own.leadership.leader_id.is_some() && own.address_problem.is_none();
        statuses.values().any(|status| may_be_served_elsewhere(status, has_leader))
    }

    /// Returns a handle for each coin that this node mines.
    fn exits(&self) -> Vec<DrainHandle> {
        let coins = self.cluster_admin.coins.iter();
        let exits =
            coins.filter_map(|coin| coin.serving.inspect_mining(|it| it.stratum.drain_handle()));
        exits.collect()
    }

    /// Runs the phases from "not ready" to "drained".
    async fn run_drain(&self, wait: Duration, over: Duration) {
        self.state.set(Some(Phase::Waiting));
        tokio::time::sleep(wait).await;
        self.state.set(Some(Phase::Leaving));
        leave(&self.raft, &self.exits(), over).await;
        self.state.set(Some(Phase::Drained));
    }

    /// Returns the reason why the node cannot be drained now, if any: it must not be stopped, or its
    /// miners have nowhere else to go.
    async fn blocker(&self) -> Option<String> {
        let statuses = self.cluster_admin.refresh_statuses().await;
        let status = &statuses[&CoinId::DEFAULT];
        if status.trusted_nodes().all(|node| node.id == status.node_id) {
            let reason = "this is the only node that stores shares, so its miners have no other \
                          node to connect to";
            return Some(reason.to_owned());
        }
        status.stop_blocker(status.node_id).or_else(|| {
            if status.is_expendable(status.node_id) {
                return None;
            }
            let mut coins = self.cluster_admin.coins.iter();
            let coin = coins.find(|coin| is_served_only_here(&statuses[&coin.id]))?;
            Some(format!("no other node serves {} miners", coin.name()))
        })
    }

    fn current_status(&self) -> DrainStatus {
        let leadership = self.raft.leadership();
        let exits = self.exits();
        let state = self.state.get();
        let coins = self.cluster_admin.coins.iter().filter(|coin| coin.config.is_some());
        let mut is_available = false;
        let mut rejection_reasons = Vec::new();
        for coin in coins.clone() {
            match coin.availability(&self.raft) {
                Ok(()) => is_available = true,
                Err(reason) if coins.clone().count() == 1 => rejection_reasons.push(reason),
                Err(reason) => rejection_reasons.push(format!("{}: {reason}", coin.name())),
            }
        }
        let is_closed = matches!(state, Some((Phase::Leaving | Phase::Drained, _)));
        DrainStatus {
            node_id: leadership.node_id,
            drain_phase: state.map(|(phase, _)| phase.into()),
            outlasts_restart: self.record.is_stored(),
            since_ms: state.map(|(_, since_ms)| since_ms),
            connections: exits.iter().map(|exit| exit.connections() as u64).sum(),
            is_leader: leadership.is_leader(),
            serving: is_available && !is_closed,
            rejection_reasons,
        }
    }
}

impl DrainControl for Drainer {
    fn drain(
        &self,
        over: Option<Duration>,
        is_forced: bool,
    ) -> BoxFuture<'_, Result<DrainStatus, String>> {
        Box::pin(async move {
            let over = over.unwrap_or(Duration::from_millis(self.node.drain_over_ms));
            self.begin(over, is_forced).await?;
            // A concurrent request may still be checking whether the node can be drained.
            if self.state.is_draining() {
                self.record.set(true).await;
            }
            Ok(self.current_status())
        })
    }

    fn undrain(&self) -> BoxFuture<'_, DrainStatus> {
        Box::pin(async move {
            self.end();
            self.record.set(false).await;
            self.current_status()
        })
    }

    fn status(&self) -> DrainStatus {
        self.current_status()
    }
}

/// Stops accepting miners, transfers leadership, and disconnects the miners within `over`.
pub async fn leave(raft: &RaftNode, exits: &[DrainHandle], over: Duration) {
    exits.iter().for_each(DrainHandle::close);
    raft.set_draining(true);
    if !raft.hand_over().await {
        tracing::warn!("draining, but no other voter is ready to take over leadership");
    }
    join_all(exits.iter().map(|exit| exit.disconnect_all(over))).await;
}

/// Returns whether `node` is another node, and serves the miners of this status's coin.
fn takes_miners(status: &ClusterStatus, node: &ClusterNode) -> bool {
    node.id != status.node_id && node.serving && node.drain_phase.is_none()
}

/// Returns whether another node takes the miners. Also counts a member that missed the status
/// request, which may only be slow as long as this node hears from a leader.
fn may_be_served_elsewhere(status: &ClusterStatus, has_leader: bool) -> bool {
    let mut nodes = status.nodes.iter();
    let is_unknown = nodes.any(|node| node.id != status.node_id && node.version.is_none());
    status.nodes.iter().any(|node| takes_miners(status, node)) || is_unknown && has_leader
}

/// Returns whether draining would leave the miners of this status's coin without a node. A coin
/// that has no jobs here either has no miners to lose, and its outage must not block maintenance or
/// an upgrade. A mining-only node does not count, because no miner is sent to it.
fn is_served_only_here(status: &ClusterStatus) -> bool {
    status.node(status.node_id).is_some_and(|own| own.serving)
        && !status.trusted_nodes().any(|node| takes_miners(status, node))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn status(nodes: &[(u64, bool, Option<&str>)]) -> ClusterStatus {
        let node = |(id, is_up, phase): &(u64, bool, Option<&str>)| -> Value {
            json!({
                "id": id, "address": "a:1", "reachable": is_up, "serving": is_up,
                "version": null, "role": "follower", "is_voter": true, "term": 1,
                "is_mining_only": false, "unreachable_ids": [],
                "applied_index": 1, "lag": 0, "digest": null, "digest_index": null,
                "database_bytes": null, "daemon_height": null, "connections": null,
                "shares_per_second": null, "hashrate": null, "payout_status": null, "api": null,
                "started_at_ms": null, "drain_phase": phase, "errors": [],
            })
        };
        let status = json!({
            "cluster_id": "c1", "node_id": 1, "is_member": true, "waiting_for": null,
            "health": "healthy", "leader_id": 1, "term": 1, "next_node_id": 4,
            "round_trip_max_ms": 100, "findings": [],
            "nodes": nodes.iter().map(node).collect::<Vec<_>>(),
        });
        serde_json::from_value(status).unwrap()
    }

    #[test]
    fn cancelled_precheck_resets_the_drain_state() {
        let state = DrainState::default();
        let guard = state.begin().unwrap();
        assert!(state.begin().is_none() && !state.is_draining());
        drop(guard);
        assert_eq!(state.get(), None);
        let guard = state.begin().unwrap();
        state.set(Some(Phase::Waiting));
        drop(guard);
        assert!(state.is_draining());
    }

    #[test]
    fn a_stopping_node_drains_unless_no_other_node_can_be_serving() {
        let mut cluster = status(&[(1, true, None), (2, false, None), (3, false, None)]);
        assert!(may_be_served_elsewhere(&cluster, true), "the peers are slow");
        assert!(!may_be_served_elsewhere(&cluster, false), "the peers are gone");
        for node in &mut cluster.nodes {
            node.version = Some("0.4.0".into());
        }
        assert!(!may_be_served_elsewhere(&cluster, true), "the peers are idle");
    }

    #[test]
    fn a_coin_prevents_draining_only_on_the_last_node_that_serves_it() {
        let prevents = |serving: [bool; 2]| {
            let mut coin = status(&[(1, true, Some("asking")), (2, true, None)]);
            for (node, serving) in coin.nodes.iter_mut().zip(serving) {
                node.serving = serving;
            }
            is_served_only_here(&coin)
        };
        assert!(prevents([true, false]));
        assert!(!prevents([true, true]));
        assert!(!prevents([false, false]), "an outage on every node");
    }

    #[test]
    fn miners_are_not_left_to_a_mining_only_node() {
        let mut coin = status(&[(1, true, Some("asking")), (2, true, None)]);
        (coin.nodes[1].is_voter, coin.nodes[1].is_mining_only) = (false, true);
        assert!(is_served_only_here(&coin));
    }
}
