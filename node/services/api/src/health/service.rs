//! Whether the pool works for one coin's miners. `raftpool status`, the site and the panel all show
//! this verdict.

use raftpool_alarms::{AlarmKind, Effect};
use serde::Serialize;

use super::types::HealthFinding;
use crate::cluster::types::{ClusterNode, ClusterStatus, Health};

/// What a coin's miners experience.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Service {
    /// Whether no node accepts shares.
    pub is_mining_stopped: bool,
    /// Whether payouts on the chain are paused, waiting for an operator, or stuck.
    pub are_payouts_delayed: bool,
}

impl Service {
    /// Judges the status of a coin that has no other coin's findings.
    pub(crate) fn of(cluster: &ClusterStatus) -> Self {
        Self::judge(cluster, |_| true)
    }

    /// Judges the status of the named coin, whose findings may be those of all coins.
    pub fn of_coin(cluster: &ClusterStatus, coin: &str) -> Self {
        Self::judge(cluster, |finding| finding.coin.as_deref().is_none_or(|name| name == coin))
    }

    fn judge(cluster: &ClusterStatus, is_relevant: impl Fn(&HealthFinding) -> bool) -> Self {
        let cannot_commit = cluster.health == Health::NoQuorum;
        let mut findings = cluster.findings.iter().filter(|finding| is_relevant(finding));
        let voters = cluster.nodes.iter().filter(|node| node.is_voter && node.reachable);
        let all_have = |effect| voters.clone().all(|node| has_fault_with(node, effect));
        let is_disabled = all_have(Effect::DisablesWallet) || all_have(Effect::DisablesDaemons);
        Self {
            // The nodes' own state decides, so that a cause without an alarm counts too.
            is_mining_stopped: cannot_commit
                || !cluster.nodes.iter().any(ClusterNode::admits_miners),
            are_payouts_delayed: cannot_commit
                || is_disabled
                || findings.any(|finding| finding.effect() == Effect::DelaysPayouts),
        }
    }
}

fn has_fault_with(node: &ClusterNode, effect: Effect) -> bool {
    let mut faults = node.vitals.iter().flat_map(|vitals| &vitals.faults);
    faults.any(|fault| AlarmKind::from_name(&fault.kind).is_some_and(|it| it.effect() == effect))
}
