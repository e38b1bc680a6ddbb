//! Presents the result of [`raftpool_health`] to operators, and serves the probes.

pub(crate) mod admin;
pub(crate) mod probes;

use raftpool_health::{ClusterStatus, HealthFinding, Service, causes};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::cluster::miner_addresses::public_name_problems;
use crate::foundation::dto::enums::PaymentMethodName;

/// Response of `GET /admin/v1/health`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PoolHealth {
    /// Whether no node accepts this coin's shares, for any reason.
    pub is_mining_stopped: bool,
    /// Whether the responding node lacks contact with the pool, which may be working. Use another
    /// node.
    pub is_cut_off: bool,
    /// Whether this coin's payouts by any method are paused, waiting for an operator, or stuck.
    pub are_payouts_delayed: bool,
    /// The methods whose payouts are delayed; without a quorum, all of them.
    pub delayed_methods: Vec<PaymentMethodName>,
    /// Findings that need attention, most severe first.
    pub findings: Vec<HealthFinding>,
    /// Status of the cluster and its nodes.
    pub cluster: ClusterStatus,
    /// Describes each node whose public name is missing or repeated.
    pub public_name_problems: Vec<String>,
    /// Whether the nodes have backups, and none has tried to copy one off its host.
    pub lacks_backup_copy: bool,
}

impl PoolHealth {
    /// Describes the status of the named coin, which has the findings of all coins.
    pub fn new(cluster: ClusterStatus, coin: &str) -> Self {
        let Service { is_mining_stopped, is_cut_off, are_payouts_delayed, delayed_methods } =
            Service::of_coin(&cluster, coin);
        let findings = causes(&cluster);
        let public_name_problems = public_name_problems(&cluster);
        Self {
            is_mining_stopped,
            is_cut_off,
            are_payouts_delayed,
            delayed_methods: delayed_methods.names(),
            findings,
            lacks_backup_copy: cluster.lacks_backup_copy(),
            cluster,
            public_name_problems,
        }
    }
}
