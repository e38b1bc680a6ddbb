//! The coins that this binary supports.
//!
//! The rest of the node knows a coin only as a [`CoinKind`] and, once it is connected, as a [`Chain`].
//! To add a coin, implement both in a module here and list it in `built_in_coins`.

mod confirmation;
mod monero;
mod peers;
pub(crate) mod xelis;

use std::fmt::Debug;
use std::sync::{Arc, LazyLock, OnceLock};

use prometheus::Registry;
use raftpool_api::dto::node::Daemon;
use raftpool_api::{Condition, TemplateInfo};
use raftpool_coin::Addresses;
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::coin::{Coin, CoinId, CoinParams};
use raftpool_ledger::command::Provider;
use raftpool_payout::{PayoutService, StepHook};
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_stratum::{Availability, NodeIdentity, StratumConfig, StratumServer};

use crate::clock::ChainClock;
use crate::config::{CoinConfig, ConfigError};
use crate::finding::Finding;
use monero::Monero;
use xelis::Xelis;

pub use confirmation::confirm_identity;
pub use peers::{CoinPeers, PeerRpc};
// Only XELIS, as the default coin, accepts miners on the API's listener.
pub(crate) use xelis::{GetworkAcceptor, getwork_router};

/// The built-in coins as each kind of pool numbers them: one list per default coin, which comes
/// first in its list. The first list is for pools that do not choose a default coin.
static BUILT_IN: LazyLock<Vec<Vec<Box<dyn CoinKind>>>> = LazyLock::new(|| {
    let kinds = built_in_coins(|coin| coin);
    kinds.iter().map(|kind| with_default(kind.coin().params.id)).collect()
});
static SIMULATED: OnceLock<Xelis> = OnceLock::new();

fn built_in_coins(renumber: impl Fn(Coin) -> Coin) -> Vec<Box<dyn CoinKind>> {
    vec![
        Box::new(Xelis::new(renumber(Coin::default()), "")),
        Box::new(Monero::new(renumber(raftpool_monero_chain::coin()))),
    ]
}

/// Returns the built-in coins, with the numbers of `default` and XELIS exchanged.
fn with_default(default: CoinId) -> Vec<Box<dyn CoinKind>> {
    let mut kinds = built_in_coins(|mut coin| {
        coin.params.id = match coin.params.id {
            CoinId::DEFAULT => default,
            id if id == default => CoinId::DEFAULT,
            id => id,
        };
        coin
    });
    kinds.sort_by_key(|kind| kind.coin().params.id);
    kinds
}

/// Returns the supported coins of a pool whose default coin has this name, starting with that coin.
/// Returns `None` if no built-in coin has the name.
pub fn of_pool(default: &str) -> Option<Vec<&'static dyn CoinKind>> {
    let kinds = BUILT_IN.iter().find(|kinds| kinds[0].coin().name == default)?;
    Some(kinds.iter().map(|kind| &**kind).chain(simulated()).collect())
}

/// Returns all supported coins. Their numbers are valid only if XELIS is the default coin; see
/// [`of_pool`].
pub fn all() -> impl Iterator<Item = &'static dyn CoinKind> {
    built_in().chain(simulated())
}

/// Like [`all`], but returns only the coins of the released binary.
pub(crate) fn built_in() -> impl Iterator<Item = &'static dyn CoinKind> {
    BUILT_IN[0].iter().map(|kind| &**kind)
}

fn simulated() -> Option<&'static dyn CoinKind> {
    SIMULATED.get().map(|kind| kind as &'static dyn CoinKind)
}

/// Returns the coin with exactly this name, numbered as in [`all`].
pub fn find(name: &str) -> Option<&'static dyn CoinKind> {
    all().find(|kind| kind.coin().name == name)
}

/// Adds a coin that runs on a second XELIS network, for tests of pools with several coins. `defaults` is
/// as in [`CoinKind::defaults`]. Only the first call has an effect.
pub fn register_simulated(coin: Coin, defaults: &'static str) {
    SIMULATED.get_or_init(|| Xelis::new(coin, defaults));
}

/// A supported coin. Every `network` argument is a name returned by [`CoinKind::network`].
pub trait CoinKind: Debug + Send + Sync + 'static {
    /// Returns the definition with which the coin is added to a ledger.
    fn coin(&self) -> &Coin;

    /// Returns a TOML document with the defaults that differ from those of the top-level sections.
    ///
    /// It must set at least `stratum.listen`, `settings.payout_threshold_atomic` and
    /// `settings.payout_payees_max`. Defaults for `[wallet]` and `[price]` apply only if the
    /// section is present.
    fn defaults(&self) -> &'static str;

    /// Returns the URL of a daemon that runs on the same host with its default port.
    fn local_daemon_url(&self) -> &'static str;

    /// Returns the JSON schema of `[coins.NAME.options]`, if the coin has its own keys. See
    /// [`CoinConfig::options`].
    fn options_schema(&self) -> Option<serde_json::Value> {
        None
    }

    /// Maps the operator's lowercase name for a network to the ledger's (mainnet, testnet, stagenet
    /// or devnet). The error lists the valid names.
    fn network(&self, name: &str) -> Result<String, String>;

    /// Returns the canonical form of the pool's address. Fails if it cannot receive block rewards.
    fn pool_address(&self, network: &str, text: &str) -> Result<String, String>;

    /// Returns the parser for miners' addresses. Fails if the coin has no such network.
    fn addresses(&self, network: &str) -> Result<Arc<dyn Addresses>, String>;

    /// Returns how the wallet's history lists transfers to a canonical address.
    fn recipient(&self, _network: &str, address: &str) -> Recipient {
        Recipient::plain(address)
    }

    /// Returns the maximum number of payees per payout, regardless of the pool's setting.
    fn payout_payees_max(&self) -> u32 {
        self.coin().params.payees_max
    }

    fn constants(&self, network: &str) -> ChainConstants;

    /// Validates coin-specific configuration, such as URLs and options, without network access. The
    /// error names the first invalid key, relative to the coin's section.
    fn check(&self, config: &CoinConfig) -> Result<(), ConfigError>;

    /// Fails if a configured daemon is on another network. Returns the error of each daemon that does not
    /// respond.
    fn check_network<'a>(
        &'a self,
        config: &'a CoinConfig,
    ) -> BoxFuture<'a, anyhow::Result<Vec<String>>>;

    /// Returns the address that the configured wallet reports. `config` must include its secrets.
    fn wallet_address<'a>(
        &'a self,
        config: &'a CoinConfig,
    ) -> BoxFuture<'a, anyhow::Result<String>>;

    /// Checks the configured daemons and wallet for `raftpool doctor`, in bounded time and without
    /// changing anything. `config` has no secrets, and subjects are relative to the coin's section.
    fn diagnose<'a>(&'a self, config: &'a CoinConfig) -> BoxFuture<'a, Vec<Finding>>;

    /// Returns a time source that reads the configured daemons. Used only for the default coin.
    fn clock(&self, config: &CoinConfig) -> anyhow::Result<Box<dyn ChainClock>>;

    /// Starts following the chain, without waiting for a daemon. A node without the coin's section
    /// has no daemon URLs and no wallet, and relies on its peers.
    fn connect(&self, deps: ChainDeps) -> anyhow::Result<Arc<dyn Chain>>;
}

/// A node's access to one coin's daemons and wallets. Dropping it stops its tasks.
pub trait Chain: Send + Sync + 'static {
    /// Starts the mining server. May be called again after a failure.
    fn start_mining(&self, deps: MiningDeps) -> BoxFuture<'_, anyhow::Result<StratumServer>>;

    /// Starts the payout service. Fails if its configuration is invalid.
    fn start_payouts(&self, deps: PayoutStartDeps) -> anyhow::Result<PayoutService>;

    /// Returns the cached state of this node's own daemons.
    fn daemons(&self) -> Vec<Daemon>;

    /// Returns the latest cached block template.
    fn template(&self) -> Option<TemplateInfo>;

    /// Returns the conditions for serving miners from cached state, including whether the jobs are
    /// current. While any condition other than a hint is unmet, the node releases and rejects this
    /// coin's miners.
    fn conditions(&self) -> Vec<Condition>;

    /// Returns why the mining server has withdrawn its jobs, such as an unsupported fork, or `None`
    /// while it is starting or serving jobs. A fault raises the `JobsStopped` alert.
    fn jobs_fault(&self) -> Option<String> {
        None
    }

    /// Handles a `Daemon`, `Wallet` or `Opaque` request that `from_node`, an authenticated member, sent
    /// through its [`CoinPeers`]. It uses only this node's own daemons and wallet. An error means that
    /// nothing was executed.
    fn respond(&self, from_node: u64, request: Request) -> BoxFuture<'_, Result<Response, String>>;
}

/// The recipient of a transfer in a wallet's history.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Recipient {
    /// The address, without any integrated data.
    pub address: String,
    /// The integrated data, as JSON text.
    pub data: Option<String>,
}

impl Recipient {
    /// Creates a recipient without integrated data.
    pub fn plain(address: &str) -> Self {
        Self { address: address.to_owned(), data: None }
    }
}

/// The fixed properties of a chain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ChainConstants {
    /// The address prefix without the colon, or empty if there is none.
    pub address_prefix: &'static str,
    /// The target interval between blocks.
    pub block_time_ms: u64,
    /// The depth at which a block is final.
    pub stability_heights: u64,
    /// The proof-of-work algorithm, as Miningcore names it.
    pub algorithm: &'static str,
    /// The coin family, as Miningcore names it.
    pub family: &'static str,
}

/// The arguments of [`CoinKind::connect`].
pub struct ChainDeps {
    /// The coin's configuration, with its secrets.
    pub config: CoinConfig,
    /// The coin's parameters in the ledger.
    pub params: CoinParams,
    /// The coin's ledger, against which peers' wallet requests are checked.
    pub cluster: Arc<dyn Cluster>,
    /// Transport to the same coin on the other nodes.
    pub peers: Arc<CoinPeers>,
}

/// The arguments of [`Chain::start_mining`].
pub struct MiningDeps {
    /// The coin's `[stratum]` section.
    pub config: StratumConfig,
    /// The identity of this process.
    pub identity: NodeIdentity,
    /// Whether the node can serve the coin.
    pub availability: Availability,
    /// The coin's ledger.
    pub cluster: Arc<dyn Cluster>,
    pub registry: Registry,
}

/// The arguments of [`Chain::start_payouts`].
pub struct PayoutStartDeps {
    /// The coin's ledger.
    pub cluster: Arc<dyn Cluster>,
    pub registry: Registry,
    /// Called at each step of a payout, in tests.
    pub step_hook: Option<StepHook>,
    /// The providers whose miners are paid on chain, because this node must not sell through them.
    pub disabled_gateways: Vec<Provider>,
}
