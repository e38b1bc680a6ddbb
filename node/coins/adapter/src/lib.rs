//! The interface between the server and a coin.
//!
//! The server knows a coin only as a [`CoinKind`] and, once it is connected, as a [`Chain`]; start
//! reading there. Each coin's `pool` crate implements both, by connecting its daemons and wallet to
//! the mining server and the payout service.
//!
//! | Module | Contents |
//! |---|---|
//! | [`config`] | The sections that a coin reads, including `[daemon]` and `[wallet]` |
//! | [`clock`] | The chain as a time source |
//! | [`finding`] | The result of a `raftpool doctor` check |
//! | [`forks`] | The warning about a scheduled hard fork |
//! | [`versions`] | The tested versions of a daemon or wallet |
//! | `peers` | Requests to the same coin on other nodes |

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

pub mod clock;
pub mod config;
pub mod finding;
pub mod forks;
mod peers;
pub mod versions;

use std::fmt::{self, Debug};
use std::sync::Arc;
use std::time::Duration;

use prometheus::Registry;
use raftpool_alarms::{Alarm, AlarmKind};
use raftpool_coin_traits::payout::DailyLimit;
use raftpool_coin_traits::{Addresses, Condition, DaemonState, TemplateInfo};
use raftpool_config::ConfigError;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::coin::{Coin, CoinParams};
use raftpool_ledger::command::Provider;
use raftpool_ledger::{Clock, Cluster};
use raftpool_payout::{BackupWatch, PayoutService, StepHook};
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_stratum::{Availability, NodeIdentity, StratumConfig, StratumServer};

use clock::ChainClock;
use config::ChainConfig;
use finding::Finding;

pub use peers::{CoinPeers, PeerRpc};
pub use raftpool_coin_traits::payout::SigningRecord;
pub use raftpool_raft::PeerRpcError;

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

    /// Returns the URL of a daemon that runs on the same host with the network's default port.
    fn local_daemon_url(&self, network: &str) -> &'static str;

    /// Returns the network's public block explorer, if it has a well-known one.
    fn explorer(&self, _network: &str) -> Option<Explorer> {
        None
    }

    /// Returns the JSON schema of `[coins.NAME.options]`, if the coin has its own keys. See
    /// [`ChainConfig::options`].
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
    fn check(&self, config: &ChainConfig) -> Result<(), ConfigError>;

    /// Fails if a configured daemon is on another network. Returns the error of each daemon that does not
    /// respond.
    fn check_network<'a>(
        &'a self,
        config: &'a ChainConfig,
    ) -> BoxFuture<'a, anyhow::Result<Vec<String>>>;

    /// Returns the address that the configured wallet reports. `config` must include its secrets.
    fn wallet_address<'a>(
        &'a self,
        config: &'a ChainConfig,
    ) -> BoxFuture<'a, anyhow::Result<String>>;

    /// Returns the evidence that the pool's wallet has earned a block or paid anybody, or `None` if
    /// it has only received deposits. `config` must include its secrets. Fails unless a current
    /// daemon, and the wallet if it is needed, can tell.
    fn wallet_use<'a>(
        &'a self,
        config: &'a ChainConfig,
    ) -> BoxFuture<'a, anyhow::Result<Option<WalletUse>>>;

    /// Checks the configured daemons and wallet for `raftpool doctor`, in bounded time and without
    /// changing anything. `config` has no secrets, and subjects are relative to the coin's section.
    fn diagnose<'a>(&'a self, config: &'a ChainConfig) -> BoxFuture<'a, Vec<Finding>>;

    /// Returns a time source for each configured daemon. Only one coin's are used.
    fn clocks(&self, config: &ChainConfig) -> anyhow::Result<Vec<Box<dyn ChainClock>>>;

    /// Starts following the chain, without waiting for a daemon. A node without the coin's section
    /// has no daemon URLs and no wallet, and relies on its peers.
    fn connect(&self, deps: ChainDeps) -> anyhow::Result<Arc<dyn Chain>>;
}

/// Evidence that a wallet may have served a pool. It is displayed as what the wallet has done.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WalletUse {
    Paid,
    Earned,
    /// Without a complete history, these funds cannot be distinguished from block rewards.
    UnexplainedFunds,
}

impl fmt::Display for WalletUse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Paid => "has sent payments",
            Self::Earned => "has earned a block",
            Self::UnexplainedFunds => "holds block rewards or other funds that are not deposits",
        })
    }
}

/// A public block explorer. Its paths have the placeholders of the `public.explorer_*` keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Explorer {
    /// The scheme and host, without a trailing slash.
    pub origin: &'static str,
    pub block_path: &'static str,
    pub transaction_path: &'static str,
    /// `None` if the chain does not reveal addresses.
    pub address_path: Option<&'static str>,
}

/// A node's access to one coin's daemons and wallets. Dropping it stops its tasks.
pub trait Chain: Send + Sync + 'static {
    /// Starts the mining server. May be called again after a failure.
    fn start_mining(&self, deps: MiningDeps) -> BoxFuture<'_, anyhow::Result<StratumServer>>;

    /// Starts the payout service. Fails if its configuration is invalid.
    fn start_payouts(&self, deps: PayoutStartDeps) -> anyhow::Result<PayoutService>;

    /// Returns the cached state of this node's own daemons. One whose first check has not ended is
    /// omitted, so that a starting node raises no alarm about it.
    fn daemons(&self) -> Vec<DaemonState>;

    /// Returns the cached warnings about the network, which do not stop mining. See
    /// [`network_alarms`].
    fn warnings(&self) -> Vec<Alarm>;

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

    /// Returns whether an `Opaque` request only gets jobs or submits a block, so that a mining-only
    /// node may send it (guarantee P16).
    fn is_mining_request(&self, _request: &[u8]) -> bool {
        false
    }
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
    pub config: ChainConfig,
    /// The coin's parameters in the ledger.
    pub params: CoinParams,
    /// The coin's ledger, against which peers' wallet requests are checked.
    pub cluster: Arc<dyn Cluster>,
    pub clock: Arc<dyn Clock>,
    /// The host's own time. Unlike `clock`, it never follows the ledger or other nodes.
    pub host_clock: Arc<dyn Clock>,
    pub signing_record: Arc<dyn SigningRecord>,
    /// Transport to the same coin on the other nodes.
    pub peers: Arc<CoinPeers>,
}

impl ChainDeps {
    /// Returns the daily limit of this node's wallet, if it has one.
    pub fn daily_limit(&self) -> Option<DailyLimit> {
        let limit_atomic = self.config.wallet.as_ref()?.daily_limit_atomic?;
        Some(DailyLimit { limit_atomic, clock: self.host_clock.clone() })
    }
}

/// The arguments of [`Chain::start_mining`].
pub struct MiningDeps {
    /// The coin's `[stratum]` section.
    pub config: StratumConfig,
    /// The identity of this process.
    pub identity: NodeIdentity,
    /// A random key that only this mining server knows.
    pub secret_key: [u8; 32],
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
    /// The backups for which payouts wait, if they wait for any.
    pub backups: Option<BackupWatch>,
    /// Called at each step of a payout, in tests.
    pub step_hook: Option<StepHook>,
    /// The providers whose miners are paid on chain, because this node must not sell through them.
    pub disabled_gateways: Vec<Provider>,
}

/// Returns the alarms for a network whose newest block is `stalled_for` old while it appears to find
/// none, and for a scheduled `fork` that this release does not support.
pub fn network_alarms(stalled_for: Option<Duration>, fork: Option<String>) -> Vec<Alarm> {
    let stall = stalled_for.map(|age| {
        format!(
            "the network has found no block for {} minutes; mining continues until \
             daemon.stall_timeout_ms",
            age.as_secs() / 60
        )
    });
    Alarm::active([(AlarmKind::NetworkStalled, stall), (AlarmKind::ForkAhead, fork)])
}
