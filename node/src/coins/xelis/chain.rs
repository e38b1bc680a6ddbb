//! A node's access to a XELIS network, and the mining server and payout service on top of it.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::Context;
use raftpool_api::TemplateFacts;
use raftpool_api::dto::node::Daemon;
use raftpool_chain::{
    Address, BLOCK_TIME_MS, DaemonSet, HealthSettings, Network, Template, TemplateFeed, Wallet,
    WalletClient,
};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_payout::{PayoutConfig, PayoutParts, PayoutService};
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_stratum::{StratumParts, StratumServer};
use raftpool_xelis_mining::XelisParts;
use raftpool_xelis_payout::XelisPayouts;
use tokio::sync::watch;
use tokio::task::JoinSet;

use super::daemons::{ClusterDaemons, DaemonServer};
use super::wallets::{WalletServer, peer_wallets};
use super::{daemon_clients, network_of};
use crate::coins::{Chain, ChainParts, CoinPeers, MiningParts, PayingParts};
use crate::config::CoinConfig;
use crate::system::{SystemClock, now_ms};

pub(super) struct XelisChain {
    config: CoinConfig,
    network: Network,
    pool_address: Address,
    peers: Arc<CoinPeers>,
    /// This node's own daemons.
    local: Arc<DaemonSet>,
    /// This node's own daemons, followed by those of all other nodes.
    daemons: Arc<ClusterDaemons>,
    wallet: Option<Arc<dyn Wallet>>,
    templates: watch::Receiver<Option<Arc<Template>>>,
    /// When the latest template arrived, in milliseconds since the Unix epoch.
    template_at_ms: Arc<AtomicU64>,
    daemon_server: DaemonServer,
    wallet_server: Option<WalletServer>,
    _tasks: JoinSet<()>,
}

impl XelisChain {
    pub(super) fn connect(parts: ChainParts) -> anyhow::Result<Self> {
        let ChainParts { config, params, cluster, peers } = parts;
        let (section, network) = (&config.sections.daemon, network_of(&config)?);
        let pool_address = Address::parse(&config.sections.pool.address, network)
            .with_context(|| config.key("pool.address"))?;
        let wallet = wallet_client(&config, network)?;
        let health = HealthSettings {
            peers_needed: section.peers_needed(network),
            ..HealthSettings::default()
        };
        let local = DaemonSet::start_with(daemon_clients(&config)?, network, health);
        let daemons = ClusterDaemons::start(local.clone(), peers.clone(), network);
        let templates = TemplateFeed::start(
            daemons.clone(),
            section.urls.clone(),
            pool_address.clone(),
            Duration::from_millis(section.template_poll_ms),
        );
        let (mut tasks, template_at_ms) = (JoinSet::new(), Arc::new(AtomicU64::new(0)));
        tasks.spawn(note_templates(templates.clone(), template_at_ms.clone()));
        let lend = |wallet| WalletServer::new(wallet, cluster, network, params.payees_max);
        Ok(Self {
            daemon_server: DaemonServer::new(local.clone(), network),
            wallet_server: wallet.clone().map(lend),
            config,
            network,
            pool_address,
            peers,
            local,
            daemons,
            wallet,
            templates,
            template_at_ms,
            _tasks: tasks,
        })
    }

    async fn mining_server(&self, parts: MiningParts) -> anyhow::Result<StratumServer> {
        let server_parts = StratumParts {
            cluster: parts.cluster,
            clock: Arc::new(SystemClock),
            registry: parts.registry,
            identity: parts.identity,
        };
        let xelis = XelisParts {
            daemons: self.daemons.clone(),
            templates: self.templates.clone(),
            extra_nonce_key: rand::random(),
            pool_address: self.pool_address.clone(),
            network: self.network,
        };
        Ok(raftpool_xelis_mining::start(parts.config, server_parts, xelis).await?)
    }

    async fn lend(&self, from_node: u64, request: Request) -> Result<Response, String> {
        match request {
            Request::Daemon(request) => {
                let response = self.daemon_server.answer(from_node, request).await?;
                Ok(Response::Daemon(response))
            }
            Request::Wallet(request) => {
                let wallet = self.wallet_server.as_ref();
                let wallet = wallet.ok_or("this node has no wallet")?;
                Ok(Response::Wallet(wallet.answer(from_node, request).await?))
            }
            _ => Err("this coin does not support the request type".into()),
        }
    }
}

impl Chain for XelisChain {
    fn start_mining(&self, parts: MiningParts) -> BoxFuture<'_, anyhow::Result<StratumServer>> {
        Box::pin(self.mining_server(parts))
    }

    fn start_payouts(&self, parts: PayingParts) -> anyhow::Result<PayoutService> {
        let config = PayoutConfig {
            disabled_gateways: parts.disabled_gateways,
            ..self.config.sections.payout.to_config()
        };
        let coin = XelisPayouts {
            daemons: self.daemons.clone(),
            wallet: self.wallet.clone(),
            peer_wallets: match parts.hides_peer_wallets {
                true => Arc::new(Vec::new),
                false => peer_wallets(self.peers.clone()),
            },
            pool_address: self.pool_address.clone(),
            network: self.network,
            peers_needed: self.config.sections.daemon.peers_needed(self.network),
        };
        let service_parts = PayoutParts {
            cluster: parts.cluster,
            clock: Arc::new(SystemClock),
            coin: coin.into_coin(),
            registry: parts.registry,
            step_hook: parts.step_hook,
        };
        Ok(PayoutService::start(config, service_parts)?)
    }

    fn daemons(&self) -> Vec<Daemon> {
        let daemons = self.local.health().into_iter();
        let daemons = daemons.map(|daemon| Daemon {
            name: daemon.name,
            healthy: daemon.healthy,
            height: daemon.height,
            problem: daemon.problem,
        });
        daemons.collect()
    }

    fn template(&self) -> Option<TemplateFacts> {
        let template = self.templates.borrow().clone()?;
        Some(TemplateFacts {
            height: template.height,
            topoheight: template.topoheight,
            network_difficulty: template.difficulty.to_string(),
            network_hashrate: template.difficulty.per_second(BLOCK_TIME_MS).to_string(),
            miner_reward_atomic: (template.miner_reward_atomic > 0)
                .then_some(template.miner_reward_atomic),
            algorithm: template.algorithm.to_string(),
            received_at_ms: self.template_at_ms.load(Ordering::Relaxed),
        })
    }

    fn respond(&self, from_node: u64, request: Request) -> BoxFuture<'_, Result<Response, String>> {
        Box::pin(self.lend(from_node, request))
    }
}

/// Creates a client for the pool's wallet, if this node has one.
pub(super) fn wallet_client(
    config: &CoinConfig,
    network: Network,
) -> anyhow::Result<Option<Arc<dyn Wallet>>> {
    let (Some(wallet), Some(password)) = (&config.sections.wallet, &config.wallet_password) else {
        return Ok(None);
    };
    let timeout = Duration::from_millis(wallet.timeout_ms);
    let username = wallet.username.as_deref().unwrap_or_default();
    let client = WalletClient::new(&wallet.url, username, password, network, timeout)
        .with_context(|| config.key("wallet.url"))?;
    let daemons = match wallet.daemon_urls.is_empty() {
        true => &config.sections.daemon.urls,
        false => &wallet.daemon_urls,
    };
    Ok(Some(Arc::new(client.with_daemons(daemons))))
}

/// Records when each template arrives.
async fn note_templates(
    mut templates: watch::Receiver<Option<Arc<Template>>>,
    template_at_ms: Arc<AtomicU64>,
) {
    while templates.changed().await.is_ok() {
        template_at_ms.store(now_ms(), Ordering::Relaxed);
    }
}
