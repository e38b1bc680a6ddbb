//! Collects the node's reports into the result of `raftpool status`, which is also its JSON output.

use std::path::Path;

use raftpool_api::cluster::types::{ClusterNode, ClusterStatus};
use raftpool_api::dto::Decimal;
use raftpool_api::paths;
use raftpool_api::pool::types::{PayoutState, Pool};
use raftpool_client::admin_client::AdminClient;
use raftpool_client::pool_coin::PoolCoin;
use raftpool_health::outcomes::{Outcomes, RecentBlocks};
use raftpool_health::{Closing, Gauges, Offer, Problem, Service, Verdict, problems};
use raftpool_server::terminal::formatting::error_chain;
use serde::Serialize;

use crate::restart::Restart;

#[derive(Default, Serialize)]
pub(super) struct PoolReport {
    pub(super) state: Verdict,
    /// Why the state is unknown.
    pub(super) error: Option<String>,
    pub(super) coins: Vec<CoinReport>,
    pub(super) leader_id: Option<u64>,
    pub(super) nodes: Vec<NodeReport>,
    /// The newest backup on any node that responds.
    pub(super) backup_at_ms: Option<u64>,
    /// The newest backup that was copied off its node.
    pub(super) backup_copied_at_ms: Option<u64>,
    pub(super) problems: Vec<Problem>,
    #[serde(flatten)]
    pub(super) restart: Restart,
}

#[derive(Serialize)]
pub(super) struct NodeReport {
    pub(super) id: u64,
    pub(super) is_reachable: bool,
    pub(super) is_under_maintenance: bool,
}

#[derive(Serialize)]
pub(super) struct CoinReport {
    #[serde(skip)]
    pub(super) coin: PoolCoin,
    name: String,
    #[serde(flatten)]
    pub(super) service: Service,
    /// `None` while the pool mines the coin.
    pub(super) closure: Option<Closing>,
    /// The nodes that are known to admit miners and store their shares.
    pub(super) serving_node_ids: Vec<u64>,
    pub(super) connections: u64,
    pub(super) nodes: Vec<NodeLoad>,
    /// `None` if no node reports them.
    pub(super) shares: Option<ShareFigures>,
    pub(super) blocks: Option<RecentBlocks>,
    /// The wallet's balance at the latest audit.
    pub(super) wallet_atomic: Option<Decimal>,
    pub(super) wallet_at_ms: Option<u64>,
    /// What the pool owed at that audit.
    pub(super) wallet_owed_atomic: Option<Decimal>,
    pub(super) has_wallet_check_failed: bool,
    /// What the leader's payouts last did, or why they wait.
    pub(super) payout_step: Option<String>,
    /// `None` if the node cannot read its ledger.
    pub(super) ledger: Option<LedgerFigures>,
}

/// One coin's miners on one node.
#[derive(Serialize)]
pub(super) struct NodeLoad {
    pub(super) id: u64,
    /// `None` if the node has not reported.
    pub(super) connections: Option<u64>,
    /// Whether DNS and the site send new miners to the node.
    pub(super) is_offered: bool,
}

/// The last five minutes on all nodes.
#[derive(Serialize)]
pub(super) struct ShareFigures {
    pub(super) accepted: u64,
    pub(super) rejected: u64,
    /// The mean on the slowest node.
    pub(super) response_ms: u64,
}

#[derive(Serialize)]
pub(super) struct LedgerFigures {
    pub(super) hashrate: u64,
    pub(super) last_block_found_at_ms: Option<u64>,
    pub(super) liabilities_atomic: Option<Decimal>,
    pub(super) payouts: PayoutState,
}

impl PoolReport {
    /// A failure is part of the report, because a script expects one in any case.
    pub(super) async fn collect(client: &AdminClient, config_file: &Path) -> Self {
        let failed = |error| Self { error: Some(error_chain(&error)), ..Self::default() };
        Self::query(client, config_file).await.unwrap_or_else(failed)
    }

    async fn query(client: &AdminClient, config_file: &Path) -> anyhow::Result<Self> {
        let mut cluster = client.get(paths::CLUSTER).await?;
        let restart = Restart::of(&cluster, config_file);
        restart.amend(&mut cluster);
        // The findings say why the ledger, which lists the coins, cannot be read.
        let listed = client.coins().await.unwrap_or_else(|_| vec![client.coin().clone()]);
        let problems = problems(&cluster);
        let mut state = Verdict::Working;
        let mut coins = Vec::new();
        for coin in &listed {
            let client = client.for_coin(coin.clone());
            let status =
                if coin.is_default { cluster.clone() } else { client.get(paths::CLUSTER).await? };
            let pool = client.get(paths::POOL).await.ok().map(|pool| pool.value);
            state = state.max(Verdict::of_coin(&status, &coin.name, &problems));
            coins.push(CoinReport::new(coin, &status, pool));
        }
        Ok(Self {
            state,
            error: None,
            coins,
            leader_id: cluster.leader_id,
            nodes: cluster.nodes.iter().map(NodeReport::new).collect(),
            backup_at_ms: gauges(&cluster).filter_map(|it| it.backup_at_ms).max(),
            backup_copied_at_ms: gauges(&cluster).filter_map(|it| it.backup_copied_at_ms).max(),
            problems,
            restart,
        })
    }
}

impl NodeReport {
    fn new(node: &ClusterNode) -> Self {
        Self {
            id: node.id,
            is_reachable: node.reachable,
            is_under_maintenance: node.drain_phase.is_some(),
        }
    }
}

impl CoinReport {
    fn new(coin: &PoolCoin, status: &ClusterStatus, pool: Option<Pool>) -> Self {
        let service = Service::of_coin(status, &coin.name);
        let (audit, offer) = (status.latest_audit(), Offer::of(status));
        let is_open = status.closure.is_none();
        let load = |node: &ClusterNode| NodeLoad {
            id: node.id,
            connections: node.connections,
            is_offered: is_open && offer.includes(node.id),
        };
        let leader = status.nodes.iter().find(|node| Some(node.id) == status.leader_id);
        Self {
            coin: coin.clone(),
            name: coin.name.clone(),
            service,
            closure: status.closure.clone(),
            serving_node_ids: if is_open { service.serving_node_ids(status) } else { Vec::new() },
            connections: status.nodes.iter().filter_map(|node| node.connections).sum(),
            nodes: status.nodes.iter().map(load).collect(),
            shares: ShareFigures::new(status),
            blocks: status.recent_blocks().cloned(),
            wallet_atomic: audit.map(|it| it.balance_atomic),
            wallet_at_ms: audit.map(|it| it.at_ms),
            wallet_owed_atomic: audit.map(|it| it.owed_atomic),
            has_wallet_check_failed: status.has_wallet_check_failed(),
            payout_step: leader.and_then(|node| node.payout_status.clone()),
            ledger: pool.map(|pool| LedgerFigures {
                // The estimate decays only while the ledger advances.
                hashrate: if service.is_mining_stopped { 0 } else { pool.hashrate },
                last_block_found_at_ms: pool.last_block_found_at_ms,
                liabilities_atomic: pool.accounts.liabilities_atomic,
                payouts: pool.payouts,
            }),
        }
    }
}

impl ShareFigures {
    fn new(status: &ClusterStatus) -> Option<Self> {
        let reports = || status.nodes.iter().filter_map(ClusterNode::outcomes);
        let sum = |count: fn(&Outcomes) -> u64| reports().map(count).fold(0, u64::saturating_add);
        Some(Self {
            accepted: sum(|it| it.accepted_shares),
            rejected: sum(|it| it.rejected_shares),
            response_ms: reports().map(|it| it.response_ms).max()?,
        })
    }
}

fn gauges(status: &ClusterStatus) -> impl Iterator<Item = &Gauges> {
    status.trusted_nodes().filter_map(|node| Some(&node.vitals.as_ref()?.gauges))
}
