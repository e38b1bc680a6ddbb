//! Tracks the cluster's other members, which change at runtime, and the health of their daemons.

use std::sync::Arc;
use std::time::Duration;

use raftpool_adapter::PeerRpc;
use raftpool_xelis_chain::{ChainReader, DaemonSet, Network};
use tokio::task::JoinSet;
use tokio::time::{self, MissedTickBehavior};

use super::peer::PeerDaemon;
use super::peer_health::PeerHealth;

/// Interval between health probes of each other node's daemons.
const PROBE_INTERVAL: Duration = Duration::from_secs(5);

/// The other members' daemons.
#[derive(Clone)]
pub(super) struct RemoteDaemons {
    peers: Arc<dyn PeerRpc>,
    network: Network,
    health: Arc<PeerHealth>,
}

impl RemoteDaemons {
    pub(super) fn new(peers: Arc<dyn PeerRpc>, network: Network) -> Self {
        Self { peers, network, health: Arc::default() }
    }

    /// Returns the other current members in query order.
    pub(super) fn in_order(&self) -> Vec<u64> {
        self.health.in_order(self.peers.other_members())
    }

    pub(super) fn daemon(&self, node_id: u64) -> Arc<PeerDaemon> {
        let (peers, health) = (self.peers.clone(), self.health.clone());
        Arc::new(PeerDaemon::new(node_id, self.network, peers, health))
    }

    /// Returns whether the node's daemons responded recently enough to be trusted.
    pub(super) fn is_responsive(&self, node_id: u64) -> bool {
        self.health.is_responsive(node_id)
    }

    /// Makes subsequent reads start with this node.
    pub(super) fn prefer(&self, node_id: u64) {
        self.health.prefer(node_id);
    }

    /// Probes every member periodically, and passes their tips to `local` for comparison. Each call
    /// records its own result in the health state.
    pub(super) async fn probe(self, local: Arc<DaemonSet>) {
        let mut ticks = time::interval(PROBE_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            let members = self.peers.other_members();
            self.health.retain(&members);
            let mut probes = JoinSet::new();
            for node_id in members {
                let daemon = self.daemon(node_id);
                probes.spawn(async move { daemon.info().await });
            }
            let mut tips = Vec::new();
            while let Some(probed) = probes.join_next().await {
                tips.extend(probed.ok().and_then(Result::ok));
            }
            local.set_other_tips(tips);
        }
    }
}
