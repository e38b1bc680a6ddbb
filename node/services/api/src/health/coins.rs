//! Combines the health findings of several coins.

use raftpool_alarms::Scope;
use raftpool_ledger::coin::{Coin, CoinId};

use super::findings::derive_health;
use super::types::HealthFinding;
use crate::admin::Admin;
use crate::cluster::types::ClusterStatus;

/// Replaces a status's findings with those of all coins, if there are several, and updates its
/// health and problems.
///
/// Findings about nodes and the cluster come from the default coin, whose registry contains the
/// process metrics.
pub fn merge_coin_findings(cluster: &mut ClusterStatus, coins: Vec<(Coin, Vec<HealthFinding>)>) {
    if coins.len() < 2 {
        return;
    }
    cluster.findings.clear();
    for (coin, findings) in coins {
        for finding in findings {
            if is_about_coin(&finding) {
                cluster.findings.push(with_coin(finding, &coin));
            } else if coin.params.id.is_default() {
                cluster.findings.push(finding);
            }
        }
    }
    cluster.findings.sort_by_key(|finding| finding.severity);
    derive_health(cluster);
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

fn is_about_coin(finding: &HealthFinding) -> bool {
    match finding.alert() {
        Some(alert) => alert.row().scope == Scope::Coin,
        None => finding.is_not_serving() || finding.is_wallet_check(),
    }
}

/// Labels a finding with its coin. The default coin's keys get no prefix, so they do not change
/// when a second coin is added.
fn with_coin(mut finding: HealthFinding, coin: &Coin) -> HealthFinding {
    if !coin.params.id.is_default() {
        finding.key = format!("{}/{}", coin.name, finding.key);
    }
    finding.summary = format!("{}: {}", coin.display_name, finding.summary);
    finding.coin = Some(coin.name.clone());
    finding
}
