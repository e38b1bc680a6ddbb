//! Exposes this node's local bans to the API.

use std::net::IpAddr;
use std::sync::Arc;

use raftpool_api::LocalBans;
use raftpool_api::node::types::NodeBan;
use raftpool_stratum::{LocalBan, LocalBanTarget};

use super::coin::NodeCoin;

/// The local bans of a coin's mining server. Empty until the server is running.
pub(super) struct NodeBans(pub(super) Arc<NodeCoin>);

impl NodeBans {
    fn lift(&self, target: &LocalBanTarget) -> bool {
        let is_lifted =
            self.0.serving.inspect_mining(|mining| mining.stratum.lift_local_ban(target));
        is_lifted.unwrap_or(false)
    }
}

impl LocalBans for NodeBans {
    fn list(&self) -> Vec<NodeBan> {
        let bans = self.0.serving.inspect_mining(|mining| mining.stratum.local_bans());
        bans.unwrap_or_default().into_iter().map(to_api).collect()
    }

    fn lift_worker(&self, miner: &str, worker: &str) -> bool {
        self.lift(&LocalBanTarget::Worker { address: miner.to_owned(), worker: worker.to_owned() })
    }

    fn lift_ip(&self, ip: IpAddr) -> bool {
        self.lift(&LocalBanTarget::Ip(ip))
    }
}

fn to_api(ban: LocalBan) -> NodeBan {
    let LocalBan { who: target, reason, until_ms } = ban;
    match target {
        LocalBanTarget::Worker { address, worker } => {
            NodeBan::of_worker(address, worker, reason, until_ms)
        }
        LocalBanTarget::Ip(ip) => NodeBan::of_ip(ip, reason, until_ms),
    }
}
