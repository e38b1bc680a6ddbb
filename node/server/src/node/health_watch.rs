//! Acts on the health model: exports it as metrics, logs this node's findings, and drains the node while
//! its disk is full.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use prometheus::{IntGauge, IntGaugeVec, Opts, Registry};
use raftpool_alarms::Alert;
use raftpool_api::DrainControl;
use raftpool_api::cluster::types::{ClusterStatus, Health};
use raftpool_health::{HealthFinding, Severity, merge_coin_findings};
use raftpool_ledger::coin::{Coin, CoinId};

use super::cluster_admin::ClusterAdmin;
use super::coin::NodeCoin;
use super::drain::Drainer;
use super::sampler::Observations;
use crate::host::disk::Level;

const INTERVAL: Duration = Duration::from_secs(5);
/// Period over which miners are disconnected from a node whose disk is full.
const DRAIN_OVER: Duration = Duration::from_secs(10);

pub(super) struct HealthWatch {
    admin: Arc<ClusterAdmin>,
    drain: Drainer,
    observed: Arc<Observations>,
    /// One entry per coin in the ledger.
    coins: BTreeMap<CoinId, CoinHealth>,
    has_drained: bool,
}

/// The health metrics of one coin.
struct CoinHealth {
    status: IntGauge,
    findings: IntGaugeVec,
    /// Keys of the findings that have been logged.
    logged: BTreeSet<String>,
}

impl HealthWatch {
    pub(super) fn new(
        admin: Arc<ClusterAdmin>,
        drain: Drainer,
        observed: Arc<Observations>,
    ) -> prometheus::Result<Self> {
        let default = CoinHealth::new(&admin.coins[0].registry)?;
        Ok(Self {
            admin,
            drain,
            observed,
            coins: BTreeMap::from([(CoinId::DEFAULT, default)]),
            has_drained: false,
        })
    }

    /// Never returns.
    pub(super) async fn run(mut self) {
        let coins = self.admin.coins.clone();
        let mut pause = INTERVAL;
        loop {
            tokio::time::sleep(pause).await;
            // The site surveys the nodes just as often, so this falls into step and shares its surveys.
            let (statuses, age) = self.admin.recent_statuses(INTERVAL).await;
            pause = INTERVAL.saturating_sub(age);
            for coin in coins.iter().filter(|coin| coin.is_added()) {
                let mut status = statuses[&coin.id].clone();
                if !coin.id.is_default() {
                    // A finding about a node as a whole raises one alert, not one per coin.
                    let own = (coin.kind.coin().clone(), status.findings.clone());
                    merge_coin_findings(&mut status, vec![(Coin::default(), Vec::new()), own]);
                }
                if let Err(error) = self.watch(coin, &status) {
                    tracing::warn!(coin = coin.name(), %error, "cannot register health metrics");
                }
            }
            self.drain_while_full().await;
        }
    }

    fn watch(&mut self, coin: &NodeCoin, status: &ClusterStatus) -> prometheus::Result<()> {
        let reports = status.nodes.iter().flat_map(|node| &node.vitals);
        let longest = reports.filter_map(|it| it.gauges.share_interval_ms).max();
        coin.share_interval.lock().record(longest.unwrap_or(0));
        let health = match self.coins.entry(coin.id) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => entry.insert(CoinHealth::new(&coin.registry)?),
        };
        health.export(status);
        health.log(status);
        Ok(())
    }

    /// Drains the node while its disk is full. The drain is not forced, so a node whose miners have
    /// no alternative serves them for as long as it can. Free space does not end an operator's drain.
    async fn drain_while_full(&mut self) {
        let level = self.observed.disk.lock().0;
        let status = self.drain.status();
        self.has_drained &= !status.outlasts_restart;
        if level == Level::Full && status.drain_phase.is_none() {
            self.has_drained = self.drain.begin(DRAIN_OVER, false).await.is_ok();
        } else if level == Level::Enough && std::mem::take(&mut self.has_drained) {
            self.drain.end();
        }
    }
}

impl CoinHealth {
    fn new(registry: &Registry) -> prometheus::Result<Self> {
        let status = IntGauge::new(
            "raftpool_health_status",
            "Cluster health as seen by this node (the exit code of `cluster status`): 0 healthy, \
             1 degraded, 2 no quorum",
        )?;
        let help = "Number of `cluster status` findings about this node, the pool, or nodes that \
                    this node cannot reach";
        let findings = IntGaugeVec::new(Opts::new("raftpool_health_findings", help), &["alert"])?;
        for alert in Alert::detected_by_nodes() {
            findings.with_label_values(&[alert.name()]).set(0);
        }
        registry.register(Box::new(status.clone()))?;
        registry.register(Box::new(findings.clone()))?;
        Ok(Self { status, findings, logged: BTreeSet::new() })
    }

    /// Each node exports its own findings, so that an alert names the instance that it is about.
    fn export(&self, status: &ClusterStatus) {
        self.status.set(match status.health {
            Health::Healthy => 0,
            Health::Degraded => 1,
            Health::NoQuorum => 2,
        });
        let others = status.nodes.iter().filter(|node| node.id != status.node_id);
        let is_about_peer = |finding: &HealthFinding| {
            let mut others = others.clone();
            others.any(|node| node.reachable && Some(node.id) == finding.node_id)
        };
        for alert in Alert::detected_by_nodes() {
            let found = status.findings.iter().filter(|it| !is_about_peer(it));
            let count = found.filter(|it| it.alert() == Some(alert)).count();
            let gauge = self.findings.with_label_values(&[alert.name()]);
            gauge.set(i64::try_from(count).unwrap_or(i64::MAX));
        }
    }

    fn log(&mut self, status: &ClusterStatus) {
        let own = status.findings.iter().filter(|finding| {
            finding.node_id == Some(status.node_id) && finding.severity < Severity::Info
        });
        for finding in own.clone().filter(|it| !self.logged.contains(&it.key)) {
            tracing::warn!(runbook = finding.runbook, "{}", finding.line());
        }
        self.logged = own.map(|finding| finding.key.clone()).collect();
    }
}
