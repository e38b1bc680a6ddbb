//! The state of one coin on this node. Every supported coin has one, whether or not the pool mines it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context, ensure};
use parking_lot::Mutex;
use prometheus::Registry;
use raftpool_alarms::Alarm;
use raftpool_api::PoolMetadata;
use raftpool_coin_traits::Addresses;
use raftpool_health::outcomes::Outcomes;
use raftpool_health::{DnsReport, Gauges, History};
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::read;
use raftpool_ledger::coin::{Coin, CoinCluster, CoinId, CoinParams};
use raftpool_ledger::command::{Provider, Settings};
use raftpool_ledger::view::{Closure, LedgerView};
use raftpool_raft::RaftNode;
use tokio::sync::watch;

use super::live_info::wait_reason;
use super::regions::Regions;
use super::sampler::RecentInterval;
use super::serving::ServingCell;
use crate::coins::{ChainConstants, CoinKind};
use crate::config::{CoinConfig, Config, MAINNET, PublicSection, TestMode};
use crate::terminal::formatting::error_chain;

/// Every supported coin, beginning with the default coin.
pub(super) type NodeCoins = Arc<[Arc<NodeCoin>]>;

pub(super) struct NodeCoin {
    pub(super) kind: &'static dyn CoinKind,
    pub(super) id: CoinId,
    /// `None` if the configuration has no section for the coin.
    pub(super) config: Option<CoinConfig>,
    pub(super) constants: ChainConstants,
    pub(super) cluster: Arc<dyn Cluster>,
    /// The process-wide registry for the default coin, or a separate one for any other coin.
    pub(super) registry: Registry,
    pub(super) serving: ServingCell,
    pub(super) regions: Arc<Regions>,
    /// The latest reading of the figures that the health model uses.
    pub(super) gauges: Mutex<Gauges>,
    /// Updated by the name server, if the node runs one.
    pub(super) dns: Mutex<Option<DnsReport>>,
    pub(super) outcomes: Mutex<Outcomes>,
    pub(super) history: Mutex<History>,
    /// Price alarms that need an operator.
    pub(super) price_alarms: Mutex<Vec<Alarm>>,
    /// The alarms and delays of the gateways. Empty unless this node leads.
    pub(super) gateway_reports: Mutex<BTreeMap<Provider, raftpool_gateway::Report>>,
    pub(super) share_interval: Mutex<RecentInterval>,
    public: PublicSection,
    /// Set once the network is certain: the ledger's takes precedence over the configured one.
    addresses: Mutex<Option<Arc<dyn Addresses>>>,
    /// Taken from the ledger once it has the coin, and from the configuration until then.
    is_mainnet: AtomicBool,
    /// Providers that this node has configured with a sandbox or a mock.
    sandboxes: Vec<Provider>,
    is_added: watch::Sender<bool>,
    not_mining: Mutex<Option<NotMining>>,
}

/// Why the node does not mine a coin.
#[derive(Clone, PartialEq, Eq)]
struct NotMining {
    reason: String,
    /// Whether an operator must act.
    is_failure: bool,
}

impl NodeCoin {
    pub(super) fn all(
        config: &Config,
        raft: &Arc<RaftNode>,
        registry: &Registry,
    ) -> anyhow::Result<NodeCoins> {
        let mut all = Vec::new();
        for kind in config.raw.kinds() {
            let mut coin = Self::new(kind, config, raft, registry);
            if coin.id.is_default() {
                coin.mark_added(&config.raw.pool.network)?;
            } else if let Ok(Some((_, settings))) = coin.find_in_ledger() {
                // The coin's own task reports any error.
                coin.constants = kind.constants(&settings.network);
            }
            all.push(Arc::new(coin));
        }
        Ok(all.into())
    }

    fn new(
        kind: &'static dyn CoinKind,
        config: &Config,
        raft: &Arc<RaftNode>,
        registry: &Registry,
    ) -> Self {
        let id = kind.coin().params.id;
        let own = config.coin(Some(kind.coin().name.as_str())).ok();
        let (network, public) = match &own {
            Some(own) => (own.sections.pool.network.clone(), own.sections.public.clone()),
            // Until the ledger has the coin, its network is assumed to be that of the default coin.
            None => (
                config.raw.pool.network.clone(),
                PublicSection::default().inheriting(&config.raw.public),
            ),
        };
        Self {
            is_mainnet: AtomicBool::new(own.as_ref().is_some_and(CoinConfig::is_mainnet)),
            sandboxes: config.raw.sandboxes(),
            kind,
            id,
            config: own,
            constants: kind.constants(&network),
            cluster: CoinCluster::wrap(raft.clone(), id),
            registry: if id.is_default() { registry.clone() } else { Registry::new() },
            serving: ServingCell::default(),
            regions: Regions::new(raft.clone(), id, kind.constants(&network).block_time_ms),
            gauges: Mutex::default(),
            dns: Mutex::default(),
            outcomes: Mutex::default(),
            history: Mutex::default(),
            price_alarms: Mutex::default(),
            gateway_reports: Mutex::default(),
            share_interval: Mutex::default(),
            public,
            addresses: Mutex::default(),
            is_added: watch::Sender::new(false),
            not_mining: Mutex::default(),
        }
    }

    pub(super) fn name(&self) -> &'static str {
        let kind: &'static dyn CoinKind = self.kind;
        &kind.coin().name
    }

    /// Returns the pool's public information and the chain's constants.
    pub(super) fn about(&self) -> PoolMetadata {
        let public = self.public.clone();
        let stratum = self.config.as_ref().map(|config| &config.sections.stratum);
        PoolMetadata {
            pool_name: public.pool_name,
            contact_url: public.contact_url,
            main_site_url: public.main_site_url,
            explorer_block_url: public.explorer_block_url,
            explorer_transaction_url: public.explorer_transaction_url,
            explorer_address_url: public.explorer_address_url,
            address_prefix: self.constants.address_prefix,
            block_time_ms: self.constants.block_time_ms,
            algorithm: self.constants.algorithm,
            family: self.constants.family,
            miningcore_pool_ids: public.miningcore_pool_ids,
            difficulty_range: stratum.map(|it| (it.minimum_difficulty, it.maximum_difficulty)),
        }
    }

    pub(super) fn addresses(&self) -> Result<Arc<dyn Addresses>, String> {
        let addresses = self.addresses.lock().clone();
        addresses.ok_or_else(|| format!("{} has not started on this node yet", self.name()))
    }

    /// Returns the coin's parameters and settings if the ledger has them, and marks the coin as
    /// added.
    ///
    /// # Errors
    /// Fails if the ledger is unreadable, or has a different coin with the same number, name or
    /// symbol.
    pub(super) fn find_in_ledger(&self) -> anyhow::Result<Option<(CoinParams, Settings)>> {
        let (coins, settings) = read(&*self.cluster, |state| {
            let view = LedgerView::new(state);
            Ok((view.coins()?, view.stored_settings()?))
        })?;
        let known = self.kind.coin();
        let is_related = |stored: &Coin| {
            stored.params.id == self.id
                || stored.name == known.name
                || stored.params.currency.symbol() == known.params.currency.symbol()
        };
        let Some(stored) = coins.into_iter().find(is_related) else {
            return Ok(None);
        };
        let identity = |coin: &Coin| (coin.params.id, coin.name.clone(), coin.params.currency);
        ensure!(
            identity(&stored) == identity(known),
            "the ledger's coin {} (`{}`) conflicts with this version's definition of `{}`",
            stored.params.id,
            stored.name,
            known.name
        );
        let settings = settings.context("the ledger has no settings for the coin")?;
        self.mark_added(&settings.network)?;
        Ok(Some((stored.params, settings)))
    }

    fn mark_added(&self, network: &str) -> anyhow::Result<()> {
        let addresses = self.kind.addresses(network).map_err(anyhow::Error::msg)?;
        *self.addresses.lock() = Some(addresses);
        self.is_mainnet.store(network == MAINNET, Ordering::SeqCst);
        self.is_added.send_replace(true);
        Ok(())
    }

    /// Returns the providers through which this node must not sell the coin. Final once the coin is
    /// added.
    pub(super) fn disabled_gateways(&self) -> Vec<Provider> {
        if self.is_mainnet.load(Ordering::SeqCst) { self.sandboxes.clone() } else { Vec::new() }
    }

    /// Returns the providers whose miners wait. Those of a disabled gateway are paid on chain.
    pub(super) fn delayed_providers(&self) -> Vec<Provider> {
        let disabled = self.disabled_gateways();
        self.gateway_reports
            .lock()
            .iter()
            .filter(|(provider, report)| report.is_delayed && !disabled.contains(provider))
            .map(|(provider, _)| *provider)
            .collect()
    }

    /// Returns the test settings that this node overrides for the coin.
    pub(super) fn test_modes(&self) -> Vec<TestMode> {
        let config = self.config.as_ref();
        let verification = config.and_then(CoinConfig::overridden_verification);
        let gateways = self.disabled_gateways().into_iter();
        let gateways = gateways.map(TestMode::of_gateway);
        verification.into_iter().chain(gateways).collect()
    }

    /// Returns whether this node has seen the coin in the ledger.
    pub(super) fn is_added(&self) -> bool {
        *self.is_added.borrow()
    }

    pub(super) async fn until_added(&self) {
        let mut is_added = self.is_added.subscribe();
        // The sender outlives this borrow.
        let _ = is_added.wait_for(|is_added| *is_added).await;
    }

    /// Records a normal reason for not mining the coin.
    pub(super) fn record_waiting(&self, reason: String) {
        if self.set_not_mining(&reason, false) && self.config.is_some() {
            tracing::info!(coin = self.name(), reason, "coin is not started yet");
        }
    }

    /// Records a reason for not mining the coin that needs an operator.
    pub(super) fn record_failure(&self, error: &anyhow::Error) {
        let error = error_chain(error);
        if self.set_not_mining(&error, true) {
            tracing::error!(coin = self.name(), error, "cannot start the coin");
        }
    }

    pub(super) fn record_started(&self) {
        *self.not_mining.lock() = None;
    }

    /// Returns whether the reason is new.
    fn set_not_mining(&self, reason: &str, is_failure: bool) -> bool {
        let reason = reason.to_owned();
        let not_mining = NotMining { reason, is_failure };
        self.not_mining.lock().replace(not_mining.clone()) != Some(not_mining)
    }

    /// Returns the startup failure, if any, with the coin's name.
    pub(super) fn failure(&self) -> Option<String> {
        let not_mining =
            self.not_mining.lock().clone().filter(|not_mining| not_mining.is_failure)?;
        self.closure()
            .is_none()
            .then(|| format!("cannot start {}: {}", self.name(), not_mining.reason))
    }

    /// Returns `None` while the coin is open. An unreadable ledger has its own alarm.
    pub(super) fn closure(&self) -> Option<Closure> {
        read(&*self.cluster, |state| LedgerView::new(state).closure()).ok()?
    }

    /// Returns the reason if this node does not serve the coin's miners. A closed coin needs no jobs,
    /// and its mining server only if that stands for the whole node.
    pub(super) fn availability(&self, raft: &RaftNode) -> Result<(), String> {
        match self.serving.inspect_mining(|mining| mining.availability.current()) {
            Some(current) => current.map_err(|reason| reason.to_string()),
            None if !self.id.is_default() && self.closure().is_some() => Ok(()),
            None => Err(self.wait_reason(raft)),
        }
    }

    /// Returns the reason why the coin has no mining server.
    pub(super) fn wait_reason(&self, raft: &RaftNode) -> String {
        let not_mining = self.not_mining.lock().clone();
        not_mining.map_or_else(|| wait_reason(raft), |not_mining| not_mining.reason)
    }
}
