//! Starts the coins.
//!
//! The default coin's errors end the process, because they mean that the node is misconfigured. Every other
//! coin has a task of its own that adds it to the ledger, starts it and retries, so it affects nothing else.
//!
//! A coin keeps the network and address with which it started. When the ledger moves it to another wallet,
//! the node stops mining it until a restart, and stays a member of the cluster.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use prometheus::Registry;
use prometheus::core::{Collector, Desc};
use prometheus::proto::MetricFamily;
use raftpool_api::dto::enums::DrainPhase;
use raftpool_base::backoff::Backoff;
use raftpool_leader::node_command;
use raftpool_ledger::cluster::ProposeError;
use raftpool_ledger::coin::{CoinCluster, CoinParams};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{AddCoin, Settings};
use raftpool_ledger::{Cluster, Outcome};
use raftpool_payout::BackupWatch;
use raftpool_raft::RaftNode;
use raftpool_stratum::Availability;
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

use super::bootstrap::{self, BootstrapError};
use super::coin::NodeCoin;
use super::drain::DrainState;
use super::endpoints::Advertised;
use super::serving::{Mining, Serving, start_monitor, stratum_config};
use super::test_hooks::TestHooks;
use crate::coins::{self, Chain, ChainDeps, CoinPeers, MiningDeps, PayoutStartDeps};
use crate::config::{CoinConfig, Config, NodeSection};
use crate::signing_record::SigningRecordFile;
use crate::system::{HostClock, SystemClock, now_ms};

/// Interval for checking whether the ledger has added or moved a coin.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Delay between attempts to add a coin.
const ADD_INTERVAL: Duration = Duration::from_secs(3);
/// How long a new mining server may take to admit miners before its listeners are announced anyway.
const ANNOUNCE_TIMEOUT: Duration = Duration::from_secs(5);
/// The delay after a failure doubles from the first value to the second.
const RETRY_MIN: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_secs(60);

#[derive(Clone)]
pub(super) struct Launcher {
    raft: Arc<RaftNode>,
    node: NodeSection,
    /// `dns.zone`, if the node runs a name server.
    zone: Option<String>,
    hooks: TestHooks,
    drain: DrainState,
    backups: Option<BackupWatch>,
    /// Notified when a non-default coin has opened its listeners, or any coin has closed them.
    pub(super) listening: Arc<Notify>,
}

impl Launcher {
    pub(super) fn new(
        config: &Config,
        raft: Arc<RaftNode>,
        hooks: TestHooks,
        drain: DrainState,
        backups: Option<BackupWatch>,
    ) -> Self {
        Self {
            raft,
            node: config.raw.node.clone(),
            zone: config.raw.dns.as_ref().map(|dns| dns.zone.clone()),
            hooks,
            drain,
            backups,
            listening: Arc::default(),
        }
    }

    /// Starts the default coin, which must have settings in the ledger, and returns those settings.
    pub(super) async fn start_default(&self, coin: &NodeCoin) -> anyhow::Result<Settings> {
        let added = coin.find_in_ledger()?;
        let (params, settings) = added.context("the ledger has no default coin")?;
        let config = match usable_config(coin, &settings) {
            Ok(config) => config.context("the default coin has no configuration")?,
            Err(error) => {
                self.start_paying(coin, None, params, &settings)?;
                coin.record_failure(&error);
                return Ok(settings);
            }
        };
        bootstrap::check_network(config).await?;
        let chain = self.connect(coin, config.clone(), params)?;
        let registry = coin.registry.clone();
        let mining = self.start_mining(coin, &chain, config, registry).await?;
        self.start_payouts(coin, chain)?;
        coin.record_waiting("starting the mining server".into());
        self.admit_miners(coin, mining).await;
        Ok(settings)
    }

    /// Starts as much of a non-default coin as this node can run. Returns once the coin has moved
    /// to another wallet.
    pub(super) async fn start_other(self, coin: Arc<NodeCoin>) {
        let (params, settings) = loop {
            match self.add(&coin).await {
                Ok(Some(added)) => break added,
                Ok(None) => sleep(POLL_INTERVAL).await,
                Err(error) => {
                    coin.record_failure(&error);
                    sleep(ADD_INTERVAL).await;
                }
            }
        };
        // A retry must not open the listeners after a move.
        tokio::select! {
            () = self.start_added(&coin, params, &settings) => {}
            _ = until_moved(&coin, &settings) => {}
        }
        self.stop_mining_after_move(&coin, &settings).await;
    }

    /// Waits until the ledger has another network or address than `started`, then disconnects the miners.
    pub(super) async fn stop_mining_after_move(&self, coin: &NodeCoin, started: &Settings) {
        let current = until_moved(coin, started).await;
        coin.record_failure(&BootstrapError::moved(&started.pool_address, &current).into());
        if let Some(mining) = coin.serving.take_mining() {
            mining.stratum.shutdown().await;
            self.listening.notify_one();
        }
    }

    async fn start_added(&self, coin: &NodeCoin, params: CoinParams, settings: &Settings) {
        let mut backoff = Backoff::new(RETRY_MIN, RETRY_MAX);
        // Without a usable section the node can still lead, so it must be able to pay.
        let usable = usable_config(coin, settings);
        let config = usable.as_ref().ok().copied().flatten();
        let chain = loop {
            match self.start_paying(coin, config, params, settings) {
                Ok(chain) => break chain,
                Err(error) => coin.record_failure(&error),
            }
            sleep(backoff.next_delay()).await;
        };
        let Some(config) = config else {
            match &usable {
                Err(error) => coin.record_failure(error),
                Ok(_) => coin.record_waiting(format!("no [coins.{}] section", coin.name())),
            }
            return;
        };
        coin.record_waiting("starting the mining server".into());
        while let Err(error) = self.try_mining(coin, &chain, config).await {
            coin.record_failure(&error);
            sleep(backoff.next_delay()).await;
        }
        self.listening.notify_one();
    }

    /// Returns the coin's parameters and settings if the ledger has it, and otherwise proposes to add it.
    async fn add(&self, coin: &NodeCoin) -> anyhow::Result<Option<(CoinParams, Settings)>> {
        if let Some(added) = coin.find_in_ledger()? {
            return Ok(Some(added));
        }
        let Some(config) = &coin.config else {
            coin.record_waiting("the pool does not mine this coin".into());
            return Ok(None);
        };
        let body = Body::AddCoin(AddCoin {
            coin: Some(coin.kind.coin().to_definition()),
            settings: Some(Box::new(config.ledger_settings()?)),
            reason: format!("[coins.{}] was configured", coin.name()),
        });
        // A node without a wallet waits here until one with a wallet has added the coin.
        coins::confirm_identity(config).await?;
        let command = node_command(&*self.raft, now_ms(), body);
        match self.raft.propose(command).await.map(|done| done.outcome) {
            Ok(Outcome::Rejected(rejection)) => Err(rejection).context("cannot add the coin"),
            Ok(_) => coin.find_in_ledger(),
            Err(ProposeError::NotAccepted(reason) | ProposeError::Unknown(reason)) => {
                coin.record_waiting(format!("the coin is not in the ledger yet: {reason}"));
                sleep(RETRY_MIN).await;
                Ok(None)
            }
            Err(error) => Err(error).context("cannot add the coin"),
        }
    }

    fn start_paying(
        &self,
        coin: &NodeCoin,
        config: Option<&CoinConfig>,
        params: CoinParams,
        settings: &Settings,
    ) -> anyhow::Result<Arc<dyn Chain>> {
        let config = match config {
            Some(config) => config.clone(),
            None => CoinConfig::remote(coin.kind, settings)?,
        };
        let chain = self.connect(coin, config, params)?;
        self.start_payouts(coin, chain.clone())?;
        Ok(chain)
    }

    /// Each attempt has its own registry, because a failed one may leave metrics registered.
    async fn try_mining(
        &self,
        coin: &NodeCoin,
        chain: &Arc<dyn Chain>,
        config: &CoinConfig,
    ) -> anyhow::Result<()> {
        let registry = Registry::new();
        let starting = self.start_mining(coin, chain, config, registry.clone());
        let mining = starting.await?;
        coin.registry.register(Box::new(NestedRegistry(registry)))?;
        self.admit_miners(coin, mining).await;
        Ok(())
    }

    fn connect(
        &self,
        coin: &NodeCoin,
        config: CoinConfig,
        params: CoinParams,
    ) -> anyhow::Result<Arc<dyn Chain>> {
        let record = SigningRecordFile::new(&self.node.data_directory, &coin.kind.coin().name);
        coin.kind.connect(ChainDeps {
            config: config.chain(),
            clock: Arc::new(SystemClock),
            host_clock: Arc::new(HostClock),
            signing_record: Arc::new(record),
            params,
            cluster: coin.cluster.clone(),
            peers: Arc::new(CoinPeers::new(self.raft.clone(), coin.id)),
        })
    }

    fn start_payouts(&self, coin: &NodeCoin, chain: Arc<dyn Chain>) -> anyhow::Result<()> {
        let payouts = chain.start_payouts(PayoutStartDeps {
            cluster: self.cluster_for(coin),
            registry: coin.registry.clone(),
            backups: self.backups.clone(),
            step_hook: self.hooks.step_hook.clone(),
            disabled_gateways: coin.disabled_gateways(),
        });
        coin.serving.put(Serving {
            payouts: payouts.context("cannot start the payout service")?,
            chain,
            mining: None,
        });
        Ok(())
    }

    async fn start_mining(
        &self,
        coin: &NodeCoin,
        chain: &Arc<dyn Chain>,
        config: &CoinConfig,
        registry: Registry,
    ) -> anyhow::Result<Mining> {
        let (cluster, availability) = (self.cluster_for(coin), Availability::new());
        let mut own = stratum_config(config)?;
        if let Some(configure) = self.hooks.configure_mining {
            configure(&mut own);
        }
        let certificate = own.certificate.clone();
        let deps = MiningDeps {
            availability: availability.clone(),
            config: own.clone(),
            secret_key: rand::random(),
            identity: bootstrap::identity(&*cluster, &self.node, now_ms())?,
            cluster,
            registry,
        };
        let stratum = chain.start_mining(deps).await;
        let stratum = stratum.context("cannot start the mining server")?;
        let advertised = Advertised::new(config, self.zone.as_deref(), stratum.local_addresses())?;
        let (raft, regions) = (self.raft.clone(), Some(coin.regions.clone()));
        let mut monitor =
            start_monitor(coin.name(), availability.clone(), raft, chain.clone(), regions);
        monitor.spawn(coin.regions.clone().record_offers(chain.clone(), own));
        Ok(Mining { stratum, advertised, availability, certificate, _monitor: monitor })
    }

    /// Installs the mining server. It starts closed if the node is already disconnecting miners or
    /// is drained.
    async fn admit_miners(&self, coin: &NodeCoin, mining: Mining) {
        // A script that connects as soon as the listeners are announced should be served.
        let _ = timeout(ANNOUNCE_TIMEOUT, mining.availability.until_available()).await;
        // Under the slot's lock, so that a concurrent `undrain` reopens the server afterwards.
        coin.serving.put_mining(mining, |mining| {
            if let Some((DrainPhase::Leaving | DrainPhase::Drained, _)) = self.drain.get() {
                mining.stratum.drain_handle().close();
            }
        });
        coin.record_started();
    }

    fn cluster_for(&self, coin: &NodeCoin) -> Arc<dyn Cluster> {
        CoinCluster::wrap(self.raft.clone(), coin.id)
    }
}

/// Returns the coin's section, if there is one. Fails if it contradicts the ledger.
fn usable_config<'a>(
    coin: &'a NodeCoin,
    settings: &Settings,
) -> anyhow::Result<Option<&'a CoinConfig>> {
    if let Some(config) = &coin.config {
        if let Some(mismatch) = bootstrap::check_identity(config, &*coin.cluster)? {
            return Err(mismatch.into());
        }
        bootstrap::compare_settings(config, settings)?;
    }
    Ok(coin.config.as_ref())
}

/// Returns the coin's settings once their network or address differs from that of `started`.
async fn until_moved(coin: &NodeCoin, started: &Settings) -> Settings {
    loop {
        // An unreadable ledger stops the node elsewhere.
        if let Ok(Some((_, current))) = coin.find_in_ledger()
            && (current.network != started.network || current.pool_address != started.pool_address)
        {
            return current;
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Exports one registry through another.
struct NestedRegistry(Registry);

impl Collector for NestedRegistry {
    fn desc(&self) -> Vec<&Desc> {
        Vec::new()
    }

    fn collect(&self) -> Vec<MetricFamily> {
        self.0.gather()
    }
}
