//! Builds each coin's cluster status from one round of requests to the members.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::join_all;
use raftpool_api::cluster::types::{ClusterNode, ClusterStatus, Health};
use raftpool_api::control::{Connections, ConnectionsQuery, Lookup, LookupSubject, ShareCap};
use raftpool_api::node::types::MemberChange;
use raftpool_api::{ClusterControl, MemberChangeError, MemberChangeStatus};
use raftpool_coin_traits::TemplateInfo;
use raftpool_health::{Closing, LedgerReport};
use raftpool_leader::time;
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::{BoxFuture, read};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::Settings;
use raftpool_ledger::sales::awaits_approval;
use raftpool_ledger::view::{self, LedgerView};
use raftpool_proto::node::NodeReport;
use raftpool_raft::ChangeError;

use super::describe::{describe, discard_outdated_progress, name_leader};
use super::{ClusterAdmin, STATUS_CACHE_TTL, ceil_ms, newest_common_checkpoint};
use crate::node::coin::NodeCoin;
use crate::node::live_info::wait_reason;
use crate::system::now_ms;

/// The cluster status of every supported coin. Each covers the nodes as a whole and that coin on
/// them.
pub(in crate::node) type Statuses = Arc<BTreeMap<CoinId, ClusterStatus>>;

/// The cluster control for one coin's API.
pub(in crate::node) struct CoinControl {
    pub(in crate::node) admin: Arc<ClusterAdmin>,
    pub(in crate::node) coin: Arc<NodeCoin>,
}

impl ClusterAdmin {
    /// Returns the statuses, cached for up to about a second.
    pub(in crate::node) async fn statuses(&self) -> Statuses {
        let mut cached = self.cached.lock().await;
        if let Some((at, statuses)) = &*cached
            && time::now() - *at < STATUS_CACHE_TTL
        {
            return statuses.clone();
        }
        let statuses = self.survey().await;
        *cached = Some((time::now(), statuses.clone()));
        statuses
    }

    /// Queries all members, bypassing and updating the cache.
    pub(in crate::node) async fn refresh_statuses(&self) -> Statuses {
        let mut cached = self.cached.lock().await;
        let statuses = self.survey().await;
        *cached = Some((time::now(), statuses.clone()));
        statuses
    }

    async fn survey(&self) -> Statuses {
        let mut survey = self.raft.member_statuses().await;
        discard_outdated_progress(&mut survey);
        let status = self.raft.status();
        let requests = survey.iter().map(|(member, status)| async move {
            match status {
                Ok(_) => self.report_of(member).await,
                Err(reason) => Err(reason.clone()),
            }
        });
        let reports = join_all(requests).await;
        let compared_index = newest_common_checkpoint(&survey);
        let leadership = self.raft.leadership();
        let common = ClusterStatus {
            cluster_id: hex::encode(self.raft.identity().cluster_id),
            node_id: leadership.node_id,
            is_member: status.joined,
            waiting_for: (!status.joined).then(|| wait_reason(&self.raft)),
            health: Health::Healthy,
            leader_id: None,
            term: leadership.term,
            next_node_id: self.raft.ids_up_to() + 1,
            round_trip_max_ms: ceil_ms(self.raft.round_trip_max()),
            joint_voters: status.joint_voters.clone(),
            finalized_version: Some(status.finalized_version).filter(|version| *version > 0),
            closure: None,
            problems: Vec::new(),
            findings: Vec::new(),
            outages: Vec::new(),
            nodes: Vec::new(),
        };
        let mut statuses = BTreeMap::new();
        for coin in self.coins.iter() {
            let (mut cluster, mut unconfigured) = (common.clone(), Vec::new());
            for ((member, node_status), report) in survey.iter().zip(&reports) {
                let report = report_for(coin, report);
                if report.as_ref().is_ok_and(|report| report.is_unconfigured) {
                    unconfigured.push(member.node_id);
                }
                let mut node =
                    describe(member.clone(), node_status.clone(), report, compared_index);
                node.round_trip_ms = status.round_trips.get(&node.id).copied().map(ceil_ms);
                cluster.nodes.push(node);
            }
            name_leader(&mut cluster, &survey);
            if coin.is_added() {
                evaluate_coin(&mut cluster, coin, &unconfigured);
            }
            statuses.insert(coin.id, cluster);
        }
        Arc::new(statuses)
    }
}

impl ClusterControl for CoinControl {
    fn connections(&self, query: ConnectionsQuery) -> BoxFuture<'_, Connections> {
        Box::pin(self.admin.collect_connections(&self.coin, query))
    }

    fn look_up(&self, subject: LookupSubject) -> BoxFuture<'_, Lookup> {
        Box::pin(self.admin.collect_lookup(&self.coin, subject))
    }

    fn share_interval_ms(&self) -> u64 {
        self.coin.share_interval.lock().longest_ms()
    }

    fn share_cap(&self, settings: &Settings) -> Option<ShareCap> {
        let serving = &self.coin.serving;
        let template = serving.inspect(|serving| serving.chain.template())??;
        let network = template.network_difficulty.parse().unwrap_or(u64::MAX);
        let difficulty = serving
            .inspect_mining(|mining| mining.stratum.share_difficulty_max(network, settings))?;
        Some(ShareCap { difficulty, network_hashrate: template.network_hashrate.parse().ok()? })
    }

    fn template(&self) -> Option<TemplateInfo> {
        self.coin.serving.inspect(|serving| serving.chain.template())?
    }

    fn is_mining_only(&self) -> bool {
        let raft = &self.admin.raft;
        raft.is_mining_only(raft.identity().node_id)
    }

    fn compare_files(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            let Some(startup) = self.admin.config.startup.clone() else {
                return;
            };
            let comparison = tokio::task::spawn_blocking(move || startup.compare());
            // A file system that hangs must not hide the status.
            if let Ok(Ok(keys)) = tokio::time::timeout(STATUS_CACHE_TTL, comparison).await {
                self.admin.cached.lock().await.take_if(|(_, statuses)| {
                    statuses[&self.coin.id].own_changed_keys().is_some_and(|known| known != keys)
                });
            }
        })
    }

    fn status(&self) -> BoxFuture<'_, ClusterStatus> {
        Box::pin(async {
            // A visitor must neither cancel nor delay the survey for which others are waiting.
            let admin = self.admin.clone();
            let survey = self.admin.main_runtime.spawn(async move { admin.statuses().await });
            let statuses = match survey.await {
                Ok(statuses) => statuses,
                Err(_) => self.admin.statuses().await,
            };
            statuses[&self.coin.id].clone()
        })
    }

    fn change(
        &self,
        change: MemberChange,
        author: String,
    ) -> BoxFuture<'_, Result<MemberChangeStatus, MemberChangeError>> {
        Box::pin(async {
            let result = self.admin.apply_change(change, author).await;
            *self.admin.cached.lock().await = None;
            result.map_err(|error| match error {
                ChangeError::NotLeader(reason) => MemberChangeError::NoLeader(reason),
                ChangeError::Rejected(reason) => MemberChangeError::Rejected(reason),
                ChangeError::Unknown(reason) => MemberChangeError::Unknown(reason),
            })
        })
    }
}

/// Extracts one coin's part of a node's report.
fn report_for(coin: &NodeCoin, report: &Result<NodeReport, String>) -> Result<NodeReport, String> {
    let report = report.as_ref().map_err(String::clone)?;
    if coin.id.is_default() {
        return Ok(report.clone());
    }
    let own = report.coins.get(&coin.id.number()).cloned();
    own.ok_or_else(|| format!("the node's version does not support {}", coin.name()))
}

/// Evaluates a coin's health. A node without the coin's section is not a problem as long as another
/// node serves the coin's miners.
fn evaluate_coin(cluster: &mut ClusterStatus, coin: &NodeCoin, unconfigured: &[u64]) {
    let currency = coin.kind.coin().params.currency;
    cluster.closure = coin.closure().map(|closure| Closing {
        outstanding: (!closure.is_finished()).then(|| closure.outstanding.describe(currency)),
        reason: closure.reason,
    });
    // A closed coin is served without its section.
    let unconfigured = if cluster.closure.is_some() { &[] } else { unconfigured };
    let set_serving = |nodes: &mut [ClusterNode], serving: bool| {
        for node in nodes.iter_mut().filter(|it| unconfigured.contains(&it.id)) {
            node.serving = serving;
        }
    };
    let is_served = cluster.nodes.iter().any(|node| node.serving);
    set_serving(&mut cluster.nodes, is_served);
    // An unreadable ledger has its own finding.
    let ledger = read(&*coin.cluster, |state| ledger_report(&LedgerView::new(state)));
    coin.history.lock().evaluate(cluster, &ledger.unwrap_or_default(), now_ms());
    set_serving(&mut cluster.nodes, false);
}

fn ledger_report(view: &LedgerView<'_>) -> view::Result<LedgerReport> {
    let payouts = view.open_payouts()?.into_iter().filter(|payout| payout.awaits_approval());
    let sales = view.open_sales()?.into_iter().filter(awaits_approval);
    Ok(LedgerReport {
        payouts_paused_reason: view.payouts_paused()?,
        awaits_recovery: view.awaits_recovery()?,
        lacks_alarm_recipient: view.alarm_recipients()?.is_empty(),
        unapproved_payout_id: payouts.map(|payout| payout.id).max().unwrap_or(0),
        unapproved_sale_id: sales.map(|sale| sale.id).max().unwrap_or(0),
        recurring: raftpool_notify::recurring_problems(view)?,
    })
}
