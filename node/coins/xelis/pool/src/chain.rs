//! A node's access to a XELIS network, and the mining server and payout service on top of it.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use parking_lot::Mutex;
use raftpool_adapter::clock::Moment;
use raftpool_adapter::config::{ChainConfig, WalletSection};
use raftpool_adapter::forks::{ForkSchedule, ForkWatch};
use raftpool_adapter::{Chain, ChainDeps, CoinPeers, MiningDeps, PayoutStartDeps, network_alarms};
use raftpool_alarms::Alarm;
use raftpool_coin_traits::{Condition, DaemonState, TemplateInfo};
use raftpool_leader::time::Timer;
use raftpool_ledger::Clock;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::text::duration;
use raftpool_payout::{PayoutConfig, PayoutDeps, PayoutService};
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_stratum::{StratumDeps, StratumServer};
use raftpool_xelis_chain::{
    Address, BLOCK_TIME_MS, DaemonSet, HealthSettings, Network, RpcTransport, STALL_TIMEOUT,
    Template, TemplateFeed, Wallet, WalletClient,
};
use raftpool_xelis_mining::XelisDeps;
use raftpool_xelis_payout::{LimitedWallet, XelisPayouts};
use tokio::sync::watch;
use tokio::task::JoinSet;

use super::daemons::{ClusterDaemons, DaemonServer};
use super::wallets::{WalletServer, peer_wallets};
use super::{daemon_clients_through, network_of, peers_needed};

/// How long a template may be overdue before the jobs are out of date: about two blocks.
const TEMPLATE_OVERDUE_MAX_MS: u64 = 10_000;
const FORK_WATCH: ForkWatch =
    ForkWatch { version_max: 7, block_time_ms: BLOCK_TIME_MS, stops_payouts: false };

/// A node's access to a XELIS network.
pub struct XelisChain {
    clock: Arc<dyn Clock>,
    config: ChainConfig,
    network: Network,
    pool_address: Address,
    peers: Arc<CoinPeers>,
    /// This node's own daemons.
    local: Arc<DaemonSet>,
    /// This node's own daemons, followed by those of all other nodes.
    daemons: Arc<ClusterDaemons>,
    wallet: Option<Arc<dyn Wallet>>,
    templates: watch::Receiver<Option<Arc<Template>>>,
    /// When the latest template arrived.
    template_at: Arc<Mutex<Option<Moment>>>,
    fork_warning: watch::Receiver<Option<String>>,
    daemon_server: DaemonServer,
    wallet_server: Option<WalletServer>,
    _tasks: JoinSet<()>,
}

impl XelisChain {
    /// Starts following the chain. A `transport` replaces HTTP and the daemons' events.
    pub fn connect(
        deps: ChainDeps,
        now_ms: fn() -> u64,
        transport: Option<Arc<dyn RpcTransport>>,
    ) -> anyhow::Result<Self> {
        let limit = deps.daily_limit();
        let ChainDeps { config, params, cluster, clock, peers, .. } = deps;
        let (section, network) = (&config.daemon, network_of(&config)?);
        let pool_address = Address::parse(&config.pool.address, network)
            .with_context(|| config.key("pool.address"))?;
        let wallet = wallet_client(&config, network, transport.clone())?;
        let wallet = wallet.map(|wallet| LimitedWallet::wrap(wallet, limit));
        let health = HealthSettings {
            peers_needed: peers_needed(&config, network),
            now_ms: Some(now_ms),
            sleep: |interval| Box::pin(async move { Timer::default().sleep(interval).await }),
            stall_timeout: section.stall_timeout_or(STALL_TIMEOUT),
            ..HealthSettings::default()
        };
        let clients = daemon_clients_through(&config, transport.as_ref())?;
        let local = DaemonSet::start_with(clients.clone(), network, health);
        let daemons = ClusterDaemons::start(local.clone(), peers.clone(), network);
        let templates = TemplateFeed::start(
            daemons.clone(),
            if transport.is_some() { Vec::new() } else { section.urls.clone() },
            pool_address.clone(),
            Duration::from_millis(section.template_poll_ms),
        );
        let (mut tasks, template_at) = (JoinSet::new(), Arc::new(Mutex::new(None)));
        tasks.spawn(record_template_times(templates.clone(), template_at.clone(), now_ms));
        let serve_peer = |wallet| WalletServer::new(wallet, cluster, network, params.payees_max);
        Ok(Self {
            fork_warning: FORK_WATCH.spawn(&mut tasks, clients, fork_schedule),
            daemon_server: DaemonServer::new(local.clone(), network),
            wallet_server: wallet.clone().map(serve_peer),
            clock,
            config,
            network,
            pool_address,
            peers,
            local,
            daemons,
            wallet,
            templates,
            template_at,
            _tasks: tasks,
        })
    }

    async fn mining_server(&self, deps: MiningDeps) -> anyhow::Result<StratumServer> {
        let server_deps = StratumDeps {
            cluster: deps.cluster,
            clock: self.clock.clone(),
            registry: deps.registry,
            identity: deps.identity,
            availability: deps.availability,
        };
        let xelis = XelisDeps {
            daemons: self.daemons.clone(),
            templates: self.templates.clone(),
            extra_nonce_key: deps.secret_key,
            pool_address: self.pool_address.clone(),
            network: self.network,
        };
        Ok(raftpool_xelis_mining::start(deps.config, server_deps, xelis).await?)
    }

    async fn serve_peer(&self, from_node: u64, request: Request) -> Result<Response, String> {
        match request {
            Request::Daemon(request) => {
                let response = self.daemon_server.reply(from_node, request).await?;
                Ok(Response::Daemon(response))
            }
            Request::Wallet(request) => {
                let wallet = self.wallet_server.as_ref();
                let wallet = wallet.ok_or("this node has no wallet")?;
                Ok(Response::Wallet(wallet.reply(from_node, request).await?))
            }
            _ => Err("this coin does not support the request type".into()),
        }
    }
}

impl Chain for XelisChain {
    fn start_mining(&self, deps: MiningDeps) -> BoxFuture<'_, anyhow::Result<StratumServer>> {
        Box::pin(self.mining_server(deps))
    }

    fn start_payouts(&self, deps: PayoutStartDeps) -> anyhow::Result<PayoutService> {
        let config = PayoutConfig {
            disabled_gateways: deps.disabled_gateways,
            ..self.config.payout.clone()
        };
        let coin = XelisPayouts {
            daemons: self.daemons.clone(),
            wallet: self.wallet.clone(),
            peer_wallets: peer_wallets(self.peers.clone()),
            pool_address: self.pool_address.clone(),
            network: self.network,
            peers_needed: peers_needed(&self.config, self.network),
        };
        let service_deps = PayoutDeps {
            cluster: deps.cluster,
            clock: self.clock.clone(),
            coin: coin.into_coin(),
            registry: deps.registry,
            backups: deps.backups,
            step_hook: deps.step_hook,
        };
        Ok(PayoutService::start(config, service_deps)?)
    }

    fn daemons(&self) -> Vec<DaemonState> {
        let daemons = self.local.health().into_iter().filter(|daemon| daemon.is_checked);
        let daemons = daemons.map(|daemon| DaemonState {
            name: daemon.name,
            healthy: daemon.healthy,
            height: daemon.height,
            problem: daemon.problem,
        });
        daemons.collect()
    }

    fn warnings(&self) -> Vec<Alarm> {
        let fork = self.fork_warning.borrow().clone();
        network_alarms(self.local.stalled_for(), fork)
    }

    fn template(&self) -> Option<TemplateInfo> {
        let template = self.templates.borrow().clone()?;
        Some(TemplateInfo {
            height: template.height,
            topoheight: template.topoheight,
            network_difficulty: template.difficulty.to_string(),
            network_hashrate: template.difficulty.per_second(BLOCK_TIME_MS).to_string(),
            miner_reward_atomic: (template.miner_reward_atomic > 0)
                .then_some(template.miner_reward_atomic),
            algorithm: template.algorithm.to_string(),
            received_at_ms: self.template_at.lock().map_or(0, Moment::ms),
        })
    }

    fn conditions(&self) -> Vec<Condition> {
        let Some(received) = *self.template_at.lock() else {
            return vec![Condition::new("jobs", false, "no block template yet")];
        };
        let age_ms = received.age_ms();
        let overdue_ms = age_ms.saturating_sub(self.config.daemon.template_poll_ms);
        let detail = format!("the last block template arrived {} ago", duration(age_ms));
        vec![Condition::new("jobs", overdue_ms <= TEMPLATE_OVERDUE_MAX_MS, detail)]
    }

    fn respond(&self, from_node: u64, request: Request) -> BoxFuture<'_, Result<Response, String>> {
        Box::pin(self.serve_peer(from_node, request))
    }
}

/// Creates a client for the pool's wallet, if this node has one.
pub(super) fn wallet_client(
    config: &ChainConfig,
    network: Network,
    transport: Option<Arc<dyn RpcTransport>>,
) -> anyhow::Result<Option<Arc<dyn Wallet>>> {
    let (Some(wallet), Some(password)) = (&config.wallet, &config.wallet_password) else {
        return Ok(None);
    };
    let timeout = Duration::from_millis(wallet.timeout_ms);
    let username = wallet.username.as_deref().unwrap_or_default();
    let client = WalletClient::new(&wallet.url, username, password, network, timeout)
        .with_context(|| config.key("wallet.url"))?;
    let daemons = wallet_daemons(config, wallet);
    Ok(Some(Arc::new(client.with_daemons(&daemons).with_transport(transport))))
}

/// Returns the daemons to which the wallet can be reconnected. It cannot log in to a proxy, so a URL
/// with credentials would only disclose them.
pub(super) fn wallet_daemons(config: &ChainConfig, wallet: &WalletSection) -> Vec<String> {
    let urls =
        if wallet.daemon_urls.is_empty() { &config.daemon.urls } else { &wallet.daemon_urls };
    urls.iter().filter(|url| !url.contains('@')).cloned().collect()
}

async fn fork_schedule(daemon: Arc<dyn raftpool_xelis_chain::Daemon>) -> Option<ForkSchedule> {
    let forks = daemon.hard_forks().await.ok()?;
    Some(ForkSchedule { height: daemon.info().await.ok()?.height, forks })
}

/// Records when each template arrives.
async fn record_template_times(
    mut templates: watch::Receiver<Option<Arc<Template>>>,
    template_at: Arc<Mutex<Option<Moment>>>,
    now_ms: fn() -> u64,
) {
    while templates.changed().await.is_ok() {
        *template_at.lock() = Some(Moment::now(now_ms));
    }
}
