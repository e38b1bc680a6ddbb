//! Presents the result of [`raftpool_health`] to operators, and serves the probes.

pub(crate) mod probes;

use raftpool_health::{ClusterStatus, HealthFinding, Service, causes, merge_coin_findings};
use raftpool_ledger::coin::CoinId;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::cluster::miner_addresses::public_name_problems;
use crate::foundation::admin::Admin;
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
            cluster,
            public_name_problems,
        }
    }
}

impl Admin {
    /// Returns this coin's status with the findings of all coins. `amend` is first applied to each
    /// coin's own status.
    pub(crate) async fn status_of_all_coins(
        &self,
        amend: impl Fn(CoinId, &mut ClusterStatus) + Send + Sync,
    ) -> ClusterStatus {
        let mut own = self.control.status().await;
        amend(self.coin_id, &mut own);
        let mut all = Vec::new();
        for coin in self.coins.served().await {
            let id = coin.params.id;
            let findings = match self.controls.get(&id) {
                Some(control) if id != self.coin_id => {
                    let mut status = control.status().await;
                    amend(id, &mut status);
                    status.findings
                }
                _ => own.findings.clone(),
            };
            all.push((coin, findings));
        }
        merge_coin_findings(&mut own, all);
        own
    }
}
