//! A running node: starts the configured components in order and stops them in reverse.
//!
//! This is the only place where the components are wired together. Each receives the cluster as a
//! handle, the daemons and wallet as traits, and the clock and randomness as values. A node first
//! starts the log, the admin socket and the API. It serves miners and pays once it is a member of a
//! cluster whose settings it knows. Each coin starts independently (`launch.rs`).

mod accounts;
mod archive;
mod background;
mod backups;
mod bans;
pub(crate) mod bootstrap;
mod clock_monitor;
mod cluster_admin;
mod coin;
mod disk_watch;
pub(crate) mod drain;
mod endpoints;
mod epoch;
mod floor;
mod gateways;
pub(crate) mod gauges;
mod getwork;
mod health_watch;
mod interruptions;
mod issuer;
mod last_stop;
mod launch;
mod live_info;
mod metrics;
mod name_server;
mod onboarding;
mod outcomes;
mod payouts;
mod price;
mod regions;
mod report;
mod sampler;
pub(crate) mod serving;
mod test_hooks;
mod watchdog;

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use futures_util::future::join_all;
use raftpool_api::panel::{PanelDeps, PanelServer};
use raftpool_api::{
    AdminCoinDeps, AdminDeps, AdminServer, ApiDeps, ApiServer, ApiTls, CoinDeps, HealthCoinDeps,
    HealthDeps, HealthServer,
};
use raftpool_ledger::COMMAND_VERSION_MIN;
use raftpool_raft::{PeerSettings, RaftNode, RaftNodeConfig};
use raftpool_store::OnFatal;
use tokio::runtime::Handle;
use tokio::sync::{Mutex, mpsc};
use tokio::task::JoinSet;

use crate::config::{ClusterSection, Config};
use crate::host::disk::Space;
use crate::https::{AcmeManager, Https};
use crate::process::NodeAddresses;
use crate::system::{CertificateClock, SystemClock, guard_clock, now_ms};
use accounts::NodeAccounts;
use background::Background;
use backups::{BackupTasks, Backups};
use bans::NodeBans;
use cluster_admin::ClusterAdmin;
use coin::{NodeCoin, NodeCoins};
use drain::{DrainState, Drainer};
use issuer::Issuer;
use launch::Launcher;
use live_info::LiveInfo;
use name_server::NameServer;
use payouts::NodePayouts;
use report::Reporter;
use serving::Serving;
use watchdog::Watchdog;

pub use bootstrap::BootstrapError;
pub use last_stop::{LastStop, path_in as file_of_last_stop};
pub use price::Poller as PricePoller;
pub use test_hooks::TestHooks;

/// Capacity of the fatal error channel. Only the first error matters.
const FATAL_ERRORS_MAX: usize = 8;
/// Timeout for recording a fatal error, because the disk may hang.
const RECORD_FAILURE_TIMEOUT: Duration = Duration::from_secs(1);

/// The runtimes beside the main one, which serves miners, operators and probes.
pub struct Runtimes {
    pub consensus: Handle,
    /// Serves the site and the public API.
    pub visitors: Handle,
}

/// A running node.
pub struct Node {
    config: Config,
    raft: Arc<RaftNode>,
    coins: NodeCoins,
    launcher: Launcher,
    /// Tasks that start the non-default coins and watch for a move to another wallet.
    starting: Mutex<JoinSet<()>>,
    drainer: Drainer,
    api: ApiServer,
    admin: AdminServer,
    panel: Option<PanelServer>,
    background: Background,
    health: Option<HealthServer>,
    name_server: Option<NameServer>,
    backup_tasks: BackupTasks,
    acme_manager: Option<AcmeManager>,
    fatal: Mutex<mpsc::Receiver<String>>,
    /// Lasts until the end of a shutdown, which can hang too.
    _watchdog: Watchdog,
}

impl Node {
    /// Starts the services for other nodes, operators and API clients. Errors name the component
    /// that failed. The current runtime becomes the main one.
    pub async fn start(
        config: Config,
        hooks: TestHooks,
        runtimes: &Runtimes,
    ) -> anyhow::Result<Self> {
        let (fatal_sender, fatal) = mpsc::channel(FATAL_ERRORS_MAX);
        let raft = start_raft(&config, &hooks, fatal_sender, &runtimes.consensus).await?;
        guard_clock(clock_monitor::ledger_time_ms(&raft));
        let started =
            Self::start_services(raft.clone(), config, hooks, fatal, &runtimes.visitors).await;
        if started.is_err() {
            // The database threads must stop before the process exits.
            raft.shutdown().await;
        }
        started
    }

    async fn start_services(
        raft: Arc<RaftNode>,
        config: Config,
        hooks: TestHooks,
        fatal: mpsc::Receiver<String>,
        visitors: &Handle,
    ) -> anyhow::Result<Self> {
        let state = DrainState::default();
        let stopped_at_ms = LastStop::read(&config.raw.node.data_directory).map(|last| last.at_ms);
        let registry = start_registry(&raft, &state, stopped_at_ms)?;
        let accounts = NodeAccounts::start(&config.raw, &registry)?;
        let coins = NodeCoin::all(&config, &raft, &registry)?;
        let watchdog = Watchdog::start(&config, raft.clone(), visitors)?;
        let live = LiveInfo::all(&raft, &coins, &state, &watchdog.heartbeat);
        let public = &config.raw.public;
        let channels = accounts.as_ref().map(NodeAccounts::channel_names);
        let reporter = Reporter::start(raft.clone(), live.clone(), state.clone(), public, channels);
        let gauges = &reporter.observed.gauges;
        gauges.lock().stopped_at_ms = stopped_at_ms;
        let control = ClusterAdmin::start(&config, raft.clone(), reporter.clone(), coins.clone());
        let drainer =
            Drainer::new(raft.clone(), control.clone(), state.clone(), config.raw.node.clone());
        let (backups, backup_tasks) =
            Backups::start(&raft, &config, &registry, &reporter.observed)?;
        let (archived, verifier) = archive::open(&config, &raft, &registry, &reporter.observed)?;
        let deps = AdminDeps {
            backups: backups.clone(),
            verifier,
            accounts: accounts.as_ref().map(|accounts| accounts.api.clone()),
            cluster: archived.clone(),
            clock: Arc::new(SystemClock),
            drain: Arc::new(drainer.clone()),
            coins: admin_deps(&control),
            default_coin: coins[0].kind.coin().clone(),
        };
        let admin = AdminServer::start(&config.admin_socket(), deps).await;
        let admin = admin.context("cannot open the admin socket")?;
        let health = start_health(&config, &raft, &live, &coins).await?;
        let https = Https::start(&config, &registry, &raft, gauges)?;
        control.set_acme_store(https.store.as_ref());
        let deps = ApiDeps {
            accounts: accounts.as_ref().map(|accounts| accounts.api.clone()),
            cluster: archived,
            clock: Arc::new(SystemClock),
            coins: api_deps(&control, live),
            default_coin: coins[0].kind.coin().clone(),
            site: crate::embedded::get().dashboard.clone(),
            miners: getwork::router(coins[0].clone()).merge(https.router()),
            tls: https.tls.clone(),
        };
        let api = visitors.spawn(ApiServer::start(config.raw.api.to_config(), deps)).await?;
        let api = api.context("cannot start the API")?;
        reporter.set_api_address(api.local_addr());
        let panel = start_panel(&config, &admin, &api, https.tls).await?;
        let (controls, observed) = ((control.clone(), drainer.clone()), reporter.observed.clone());
        Ok(Self {
            name_server: start_name_server(&config, &control, &registry).await?,
            background: Background::start(&config, &raft, &registry, controls, accounts, observed)?,
            launcher: Launcher::new(&config, raft.clone(), hooks, state, backups.for_payouts()),
            starting: Mutex::default(),
            config,
            raft,
            coins,
            drainer,
            api,
            admin,
            health,
            panel,
            backup_tasks,
            acme_manager: https.manager.inspect(AcmeManager::begin),
            fatal: Mutex::new(fatal),
            _watchdog: watchdog,
        })
    }

    /// Waits until the node is a member of a cluster that has settings, then starts serving miners
    /// and running the leader's tasks.
    ///
    /// # Errors
    /// Fails if the default coin cannot start, or its configuration contradicts the cluster's
    /// settings.
    pub async fn serve(&self) -> anyhow::Result<()> {
        let on_wait =
            |reason: &str| self.coins.iter().for_each(|coin| coin.record_waiting(reason.into()));
        bootstrap::wait_for_settings(&self.raft, &self.config, now_ms, on_wait).await?;
        let mut starting = self.starting.lock().await;
        for coin in &self.coins[1..] {
            starting.spawn(self.launcher.clone().start_other(coin.clone()));
        }
        drop(starting);
        let settings = self.launcher.start_default(&self.coins[0]).await?;
        let (launcher, coin) = (self.launcher.clone(), self.coins[0].clone());
        let watching = async move { launcher.stop_mining_after_move(&coin, &settings).await };
        self.starting.lock().await.spawn(watching);
        Ok(())
    }

    /// Waits until a coin has opened or closed its mining listeners.
    pub async fn addresses_changed(&self) {
        self.launcher.listening.notified().await;
    }

    /// Returns the listen addresses. Mining addresses are included only once the node serves
    /// miners.
    pub fn addresses(&self) -> NodeAddresses {
        let listeners = |coin: &Arc<NodeCoin>| {
            Some((coin.name().to_owned(), coin.serving.stratum_addresses()?))
        };
        let default = self.coins[0].serving.stratum_addresses();
        NodeAddresses {
            stratum: default.unwrap_or_default(),
            coins: self.coins.iter().filter_map(listeners).collect(),
            api: self.api.local_addr(),
            peer: self.raft.peer_address(),
            health: self.health.as_ref().map(HealthServer::local_addr),
            panel: self.panel.as_ref().map(PanelServer::local_addr),
            dns: self.name_server.as_ref().map(|name_server| name_server.server.local_addr()),
        }
    }

    /// Waits for a fatal storage or consensus error or for removal, and returns its reason.
    pub async fn failed(&self) -> String {
        match self.fatal.lock().await.recv().await {
            Some(reason) => reason,
            None => std::future::pending().await,
        }
    }

    /// Returns whether [`Self::failed`] reports the node's removal from the cluster.
    pub fn is_removed(&self) -> bool {
        self.raft.is_removed()
    }

    /// Records the failure reason for the next start, on a best-effort basis.
    pub async fn record_failure(&self, reason: &str) {
        let (raft, reason) = (self.raft.clone(), reason.to_owned());
        let directory = self.config.raw.node.data_directory.clone();
        let writing = tokio::task::spawn_blocking(move || {
            let stop = LastStop {
                is_ledger_wrong: raft.status().divergence.as_ref() == Some(&reason),
                at_ms: now_ms(),
                reason,
            };
            stop.write(&directory)
        });
        match tokio::time::timeout(RECORD_FAILURE_TIMEOUT, writing).await {
            Ok(Ok(Ok(()))) => {}
            Ok(Ok(Err(error))) => {
                let error = format!("{error:#}");
                tracing::warn!(error, "cannot record the cause of this failure for the next start");
            }
            _ => tracing::warn!("cannot record the cause of this failure for the next start"),
        }
    }

    /// Drains the miners and transfers leadership before a shutdown. Returns quickly if no other
    /// node can take the miners. Cancel-safe.
    pub async fn drain_for_shutdown(&self) {
        self.drainer.drain_for_shutdown().await;
    }

    /// Stops every component. The log stops last, so that work promised to miners is still written.
    /// A leader transfers leadership first, so that the others need not wait for an election
    /// timeout.
    pub async fn shutdown(self) {
        self.drainer.cancel();
        let mut starting = self.starting.into_inner();
        starting.shutdown().await;
        drop(self.name_server);
        drop(self.backup_tasks);
        drop(self.acme_manager);
        // Stop these while the node still leads and can record the notifications that it has sent.
        self.background.shutdown().await;
        if self.raft.peer_address().is_some() && !self.raft.hand_over().await {
            tracing::info!("cannot transfer leadership: no other voter is ready");
        }
        self.api.shutdown().await;
        let running = self.coins.iter().filter_map(|coin| coin.serving.take());
        let stopping: Vec<_> = running.map(Serving::shutdown).collect();
        join_all(stopping).await;
        if let Some(panel) = self.panel {
            panel.shutdown().await;
        }
        self.admin.shutdown().await;
        if let Some(health) = self.health {
            health.shutdown().await;
        }
        self.raft.shutdown().await;
    }
}

fn admin_deps(admin: &Arc<ClusterAdmin>) -> Vec<AdminCoinDeps> {
    let deps = |coin: &Arc<NodeCoin>| AdminCoinDeps {
        id: coin.id,
        control: admin.control(coin),
        issuer: Arc::new(Issuer(coin.clone())),
        bans: Arc::new(NodeBans(coin.clone())),
        payouts: Arc::new(NodePayouts(coin.clone())),
    };
    admin.coins.iter().map(deps).collect()
}

/// `live` must be in the same order as the coins.
fn api_deps(admin: &Arc<ClusterAdmin>, live: Vec<Arc<LiveInfo>>) -> Vec<CoinDeps> {
    let deps = |(coin, live): (&Arc<NodeCoin>, Arc<LiveInfo>)| CoinDeps {
        id: coin.id,
        live,
        control: admin.control(coin),
        issuer: Arc::new(Issuer(coin.clone())),
        about: coin.about(),
        registry: coin.registry.clone(),
    };
    admin.coins.iter().zip(live).map(deps).collect()
}

async fn start_panel(
    config: &Config,
    admin: &AdminServer,
    api: &ApiServer,
    tls: Option<ApiTls>,
) -> anyhow::Result<Option<PanelServer>> {
    let Some(section) = &config.raw.panel else {
        return Ok(None);
    };
    let embedded = crate::embedded::get();
    let runbooks = embedded.runbooks.iter().map(|page| (page.topic, page.text)).collect();
    let has_contact_url = config.raw.public.contact_url.is_some();
    let deps =
        PanelDeps { admin, api, site: embedded.dashboard.clone(), runbooks, has_contact_url, tls };
    let started = PanelServer::start(section.clone(), deps).await;
    Ok(Some(started.context("cannot start the admin panel")?))
}

async fn start_name_server(
    config: &Config,
    cluster_admin: &Arc<ClusterAdmin>,
    registry: &prometheus::Registry,
) -> anyhow::Result<Option<NameServer>> {
    let Some(section) = &config.raw.dns else {
        return Ok(None);
    };
    let started =
        NameServer::start(section, &config.raw.node, cluster_admin.clone(), registry).await;
    Ok(Some(started?))
}

async fn start_health(
    config: &Config,
    raft: &Arc<RaftNode>,
    live: &[Arc<LiveInfo>],
    coins: &NodeCoins,
) -> anyhow::Result<Option<HealthServer>> {
    let Some(address) = config.raw.health.listen else {
        return Ok(None);
    };
    let for_coin = |(coin, live): (&Arc<NodeCoin>, &Arc<LiveInfo>)| HealthCoinDeps {
        id: coin.id,
        live: live.clone(),
        registry: coin.registry.clone(),
    };
    let deps = HealthDeps {
        cluster: raft.clone(),
        coins: coins.iter().zip(live).map(for_coin).collect(),
        default_coin: coins[0].kind.coin().clone(),
    };
    let started = HealthServer::start(address, deps).await;
    Ok(Some(started.context("cannot start the health check listener")?))
}

/// Creates the metrics registry, with the Raft and storage metrics.
fn start_registry(
    raft: &Arc<RaftNode>,
    state: &DrainState,
    stopped_at_ms: Option<u64>,
) -> anyhow::Result<prometheus::Registry> {
    let registry = prometheus::Registry::new();
    metrics::register(&registry, raft.clone(), state.clone(), stopped_at_ms.unwrap_or(0))
        .context("cannot register metrics")?;
    Ok(registry)
}

async fn start_raft(
    config: &Config,
    hooks: &TestHooks,
    fatal: mpsc::Sender<String>,
    consensus: &Handle,
) -> anyhow::Result<Arc<RaftNode>> {
    let directory = &config.raw.node.data_directory;
    let on_fatal: OnFatal = Arc::new(move |reason: &str| {
        // A full channel already holds a reason.
        let _ = fatal.try_send(reason.to_owned());
    });
    bootstrap::check_empty_directory(config).await?;
    let mut raft = raft_config(config, on_fatal)?;
    raft.version_floor = COMMAND_VERSION_MIN;
    raft.fault = hooks.fault.clone();
    let started = consensus.spawn(RaftNode::start(raft)).await.context("cannot start consensus")?;
    started.with_context(|| format!("cannot open the ledger in {}", directory.display()))
}

/// Builds the node's log and consensus configuration.
pub fn raft_config(config: &Config, on_fatal: OnFatal) -> anyhow::Result<RaftNodeConfig> {
    let directory = &config.raw.node.data_directory;
    let identity = bootstrap::data_identity(config)?;
    let storage = &config.raw.storage;
    let mut raft = RaftNodeConfig::new(directory, identity, on_fatal);
    raft.clock = Some(Arc::new(SystemClock));
    raft.certificate_clock = Some(Arc::new(CertificateClock));
    raft.instance = rand::random();
    raft.free_bytes = |directory| Space::of(directory).ok().map(|space| space.free_bytes);
    raft.backup_directory = Some(config.backup_directory().to_owned());
    raft.buffer_bytes = storage.buffer_bytes;
    raft.log_policy = storage.log_policy();
    raft.snapshot_bytes_per_second = storage.snapshot_bytes_per_second;
    raft.sync_stall_limit = storage.sync_stall_limit();
    raft.finalize_after = match &config.raw.cluster {
        Some(cluster) => cluster.finalize_after(),
        None => Some(ClusterSection::FINALIZE_AFTER),
    };
    if let Some(cluster) = &config.raw.cluster {
        raft.timing = cluster.timing();
        raft.peers = Some(PeerSettings {
            listen: cluster.listen,
            address: cluster.address.clone(),
            certificates: cluster.certificates.clone(),
            seeds: cluster.peers.clone(),
            authority: cluster.ca_directory.clone(),
            connect_from: cluster.connect_from,
        });
    }
    Ok(raft)
}
