//! Exposes this node's local bans to the API.

use std::sync::Arc;

use raftpool_api::LocalBans;
use raftpool_api::node::types::NodeBan;
use raftpool_stratum::LocalBan;

use super::coin::NodeCoin;

/// The local bans of a coin's mining server. Empty until the server is running.
pub(super) struct NodeBans(pub(super) Arc<NodeCoin>);

impl LocalBans for NodeBans {
    fn list(&self) -> Vec<NodeBan> {
        let bans = self.0.serving.inspect_mining(|mining| mining.stratum.local_bans());
        bans.unwrap_or_default().into_iter().map(to_api).collect()
    }

    fn lift_worker(&self, miner: &str, worker: &str) -> bool {
        self.0
            .serving
            .inspect_mining(|mining| mining.stratum.lift_local_ban(miner, worker))
            .unwrap_or(false)
    }
}

fn to_api(LocalBan { address, worker, reason, until_ms }: LocalBan) -> NodeBan {
    NodeBan::of_worker(address, worker, reason, until_ms)
}
