//! A node's access to a Monero network, and the mining server and payout service on top of it.

use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_adapter::forks::{ForkSchedule, ForkWatch};
use raftpool_adapter::{Chain, ChainDeps, CoinPeers, MiningDeps, PayoutStartDeps, network_alarms};
use raftpool_alarms::{Alarm, AlarmKind};
use raftpool_coin_traits::{Condition, DaemonState, TemplateInfo};
use raftpool_ledger::Clock;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_monero_chain::daemon_set::{self, Health, MemberStatus};
use raftpool_monero_chain::template::SUPPORTED;
use raftpool_monero_chain::{Address, Daemon, DaemonSet, Network, TARGET_BLOCK_TIME};
use raftpool_monero_mining::{Feed, FeedStatus as Jobs, MoneroDeps};
use raftpool_monero_payout::{
    LocalWallet, MoneroPayouts, Priority, WalletPeers, WalletSaver, WalletServer,
};
use raftpool_monero_randomx::{HasherPool, Launcher, Mode, Settings, Status};
use raftpool_payout::{PayoutConfig, PayoutDeps, PayoutService};
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_stratum::{StratumDeps, StratumServer};
use tokio::sync::watch;
use tokio::task::JoinSet;

use super::config::{self, Options};
use super::peers::{
    CALL_WALLET, DaemonServer, PeerWallets, announce_daemons, borrow_daemons, is_mining_request,
};

/// One hour of blocks.
const SAMPLE_BLOCKS: u64 = 30;
/// A transaction can wait many minutes for the next block.
const STALL_TIMEOUT: Duration = Duration::from_secs(30 * 60);
const FORK_WATCH: ForkWatch = ForkWatch {
    version_max: *SUPPORTED.end(),
    block_time_ms: TARGET_BLOCK_TIME.as_secs() * 1_000,
    stops_payouts: true,
};

pub(super) struct MoneroChain {
    network: Network,
    pool_address: Address,
    clock: Arc<dyn Clock>,
    now_ms: fn() -> u64,
    launcher: fn() -> Launcher,
    payout: PayoutConfig,
    randomx_mode: Mode,
    peers: Arc<CoinPeers>,
    own: Vec<Daemon>,
    /// This node's own daemons, followed by those borrowed from other nodes.
    daemons: DaemonSet,
    wallet: Option<LocalWallet>,
    fee_priority: Priority,
    fork_warning: watch::Receiver<Option<String>>,
    daemon_server: DaemonServer,
    wallet_server: Option<WalletServer>,
    /// `None` unless this node mines Monero.
    mining: Mutex<Option<Mining>>,
    _tasks: JoinSet<()>,
}

struct Mining {
    feed: Feed,
    /// The mining server owns the hasher, so that it stops with the server.
    hasher: Weak<HasherPool>,
}

impl MoneroChain {
    pub(super) fn connect(
        deps: ChainDeps,
        now_ms: fn() -> u64,
        launcher: fn() -> Launcher,
    ) -> anyhow::Result<Self> {
        let limit = deps.daily_limit();
        let ChainDeps { config, cluster, clock, peers, signing_record, .. } = deps;
        let (network, own) = (config::network_of(&config)?, config::daemons(&config)?);
        let wallet = config::wallet(&config, config.wallet_password.clone())?;
        let daemons = DaemonSet::new(network, own.clone())
            .with_clock(now_ms)
            .with_stall_timeout(config.daemon.stall_timeout_or(daemon_set::STALL_TIMEOUT));
        let wallet = wallet.map(|client| LocalWallet::new(client, daemons.clone()));
        let wallet = wallet.map(|wallet| wallet.with_limit(limit, signing_record));
        let interval = Duration::from_millis(config.daemon.template_poll_ms);
        let (mut tasks, polled) = (JoinSet::new(), daemons.clone());
        tasks.spawn(async move { polled.run(interval).await });
        tasks.spawn(borrow_daemons(daemons.clone(), own.clone(), peers.clone()));
        if !own.is_empty() {
            tasks.spawn(announce_daemons(daemons.clone(), peers.clone()));
        }
        let pool_address = config::pool_address_of(&config)?;
        if let Some(wallet) = wallet.clone() {
            let saver =
                WalletSaver::new(wallet, pool_address.clone(), cluster.clone(), clock.clone());
            tasks.spawn(saver.run());
        }
        Ok(Self {
            network,
            pool_address,
            clock,
            now_ms,
            launcher,
            payout: config.payout.clone(),
            randomx_mode: config.options::<Options>()?.randomx_mode.into(),
            fee_priority: config.options::<Options>()?.fee_priority.into(),
            fork_warning: FORK_WATCH.spawn(&mut tasks, own.clone(), fork_schedule),
            daemon_server: DaemonServer::new(own.clone(), daemons.clone()),
            wallet_server: wallet.clone().map(|it| WalletServer::new(it, cluster)),
            peers,
            own,
            daemons,
            wallet,
            mining: Mutex::default(),
            _tasks: tasks,
        })
    }

    async fn mining_server(&self, deps: MiningDeps) -> anyhow::Result<StratumServer> {
        let config = deps.config;
        let settings = Settings {
            mode: self.randomx_mode,
            threads: config.section.verifier_threads,
            ..Settings::default()
        };
        let hasher = HasherPool::start((self.launcher)(), settings, &deps.registry)?;
        let hasher = Arc::new(hasher);
        let server_deps = StratumDeps {
            cluster: deps.cluster,
            clock: self.clock.clone(),
            registry: deps.registry,
            identity: deps.identity,
            availability: deps.availability,
        };
        let monero = MoneroDeps {
            daemons: self.daemons.clone(),
            hasher: hasher.clone(),
            pool_address: self.pool_address.clone(),
            network: self.network,
            reconnect_to: None,
        };
        let (server, feed) = raftpool_monero_mining::start(config, server_deps, monero).await?;
        let hasher = Arc::downgrade(&hasher);
        *self.mining.lock() = Some(Mining { feed, hasher });
        Ok(server)
    }

    async fn serve_peer(&self, from_node: u64, request: Request) -> Result<Response, String> {
        let Request::Opaque(request) = request else {
            return Err("this coin does not support the request type".into());
        };
        let response = match request.as_slice() {
            [CALL_WALLET, call @ ..] => {
                let wallet = self.wallet_server.as_ref();
                let wallet = wallet.ok_or("this node has no wallet")?;
                wallet.respond(from_node, call).await
            }
            call => self.daemon_server.respond(from_node, call).await,
        };
        response.map(Response::Opaque)
    }
}

impl Chain for MoneroChain {
    fn start_mining(&self, deps: MiningDeps) -> BoxFuture<'_, anyhow::Result<StratumServer>> {
        Box::pin(self.mining_server(deps))
    }

    fn start_payouts(&self, deps: PayoutStartDeps) -> anyhow::Result<PayoutService> {
        let config = PayoutConfig {
            sample_blocks: SAMPLE_BLOCKS,
            stall_timeout: STALL_TIMEOUT,
            wallet_lag_max: daemon_set::LAG_BLOCKS_MAX,
            disabled_gateways: deps.disabled_gateways,
            ..self.payout.clone()
        };
        let peers: Arc<dyn WalletPeers> = Arc::new(PeerWallets(self.peers.clone()));
        let members = peers.clone();
        let coin = MoneroPayouts {
            daemons: self.daemons.clone(),
            has_own_daemon: !self.own.is_empty(),
            other_nodes: Arc::new(move || members.other_members()),
            network: self.network,
            pool_address: self.pool_address.clone(),
            cluster: deps.cluster.clone(),
            wallet: self.wallet.clone(),
            peers: Some(peers),
            view_key: None,
            fee_priority: self.fee_priority,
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
        own_daemon_states(&self.daemons, &self.own)
    }

    fn warnings(&self) -> Vec<Alarm> {
        let fork = self.fork_warning.borrow().clone();
        let mut alarms = network_alarms(self.daemons.stalled_for(), fork);
        alarms.extend(self.daemons.statuses().iter().filter_map(lag_alarm));
        alarms
    }

    fn template(&self) -> Option<TemplateInfo> {
        let feed = self.mining.lock().as_ref()?.feed.clone();
        let (template, age) = (feed.template()?, feed.template_age()?);
        let hashrate = template.difficulty.get() / u128::from(TARGET_BLOCK_TIME.as_secs());
        let age_ms = u64::try_from(age.as_millis()).unwrap_or(u64::MAX);
        Some(TemplateInfo {
            height: template.height,
            topoheight: template.height.saturating_sub(1),
            network_difficulty: template.difficulty.to_string(),
            network_hashrate: hashrate.to_string(),
            miner_reward_atomic: feed.base_reward_atomic(),
            algorithm: template.algorithm.name().to_owned(),
            received_at_ms: (self.now_ms)().saturating_sub(age_ms),
        })
    }

    fn conditions(&self) -> Vec<Condition> {
        let mining = self.mining.lock();
        let Some(Mining { feed, hasher }) = mining.as_ref() else {
            return Vec::new();
        };
        let jobs = feed.status();
        let mut conditions = vec![Condition::new("jobs", jobs.is_mining(), jobs.to_string())];
        conditions.extend(hasher.upgrade().map(|it| hasher_condition(&it.status())));
        conditions
    }

    fn jobs_fault(&self) -> Option<String> {
        let jobs = self.mining.lock().as_ref()?.feed.status();
        match jobs {
            Jobs::Starting | Jobs::Mining => None,
            Jobs::NoDaemon(_) | Jobs::Unsupported(_) | Jobs::HasherUnavailable => {
                Some(format!("stopped serving jobs: {jobs}"))
            }
        }
    }

    fn respond(&self, from_node: u64, request: Request) -> BoxFuture<'_, Result<Response, String>> {
        Box::pin(self.serve_peer(from_node, request))
    }

    fn is_mining_request(&self, request: &[u8]) -> bool {
        is_mining_request(request)
    }
}

fn own_daemon_states(daemons: &DaemonSet, own: &[Daemon]) -> Vec<DaemonState> {
    let mut members = daemons.statuses();
    members.retain(|member| member.health != Health::Unchecked);
    members.retain(|member| own.iter().any(|own| own.name() == member.daemon.name()));
    let states = members.into_iter().map(|member| {
        let healthy = member.health == Health::Healthy;
        DaemonState {
            name: member.daemon.name().to_owned(),
            healthy,
            height: member.info.map(|info| info.tip_height),
            problem: (!healthy).then(|| format!("the daemon {}", member.health)),
        }
    });
    states.collect()
}

fn lag_alarm(member: &MemberStatus) -> Option<Alarm> {
    let blocks = member.own_lag_blocks()?;
    let name = member.daemon.name();
    let detail = format!("daemon {name} is {blocks} blocks behind the pool's highest");
    Some(Alarm::new(AlarmKind::DaemonBehind, detail))
}

async fn fork_schedule(daemon: Daemon) -> Option<ForkSchedule> {
    let forks = daemon.hard_forks().await.ok()?;
    Some(ForkSchedule { height: daemon.info().await.ok()?.tip_height, forks })
}

/// Only a hint, because miners stay connected during a hasher restart, and the `jobs` condition
/// fails if it does not come back.
fn hasher_condition(status: &Status) -> Condition {
    let detail = match (status.is_up, &status.last_error) {
        (true, _) => format!(
            "the hasher runs in {} mode{}",
            if status.is_fast { "fast" } else { "light" },
            if status.is_jit { "" } else { ", without JIT" }
        ),
        (false, Some(error)) => format!("the hasher is not running: {error}"),
        (false, None) => "the hasher is starting".to_owned(),
    };
    Condition::hint("hasher", status.is_up, detail)
}

#[cfg(test)]
mod tests {
    use raftpool_monero_chain::HttpTransport;

    use super::*;

    #[tokio::test]
    async fn daemon_is_reported_as_unusable_only_after_a_poll() -> anyhow::Result<()> {
        let url = format!("http://{}", raftpool_testkit::free_address());
        let transport = HttpTransport::new(&url, None, Duration::from_secs(60))?;
        let own = [Daemon::new(Arc::new(transport))];
        let daemons = DaemonSet::new(Network::Regtest, own.to_vec());
        assert_eq!(own_daemon_states(&daemons, &own), []);
        daemons.poll().await;
        let states = own_daemon_states(&daemons, &own);
        assert_eq!(Vec::from_iter(states.iter().map(|state| state.healthy)), [false]);
        Ok(())
    }
}
