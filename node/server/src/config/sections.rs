//! The sections of the configuration file, with their defaults and limits.

use std::collections::BTreeMap;
use std::path::PathBuf;

use raftpool_adapter::config::{DaemonSection, WalletSection};
use raftpool_api::panel::PanelConfig;
use raftpool_api::settings::types::SettingsSection;
use raftpool_config::{forms, require};
use raftpool_ledger::coin::Coin;
use raftpool_payout::PayoutConfig;
use raftpool_stratum::StratumSection;
use schemars::JsonSchema;
use serde::Deserialize;

use super::ConfigError;
use super::accounts::AccountsSection;
use super::api::ApiSection;
use super::archive::ArchiveSection;
use super::backup::BackupSection;
use super::cluster::{ClusterSection, StorageSection};
use super::coins::{CoinConfig, CoinSections};
use super::dns::DnsSection;
use super::gateways::GatewaysSection;
use super::health::HealthSection;
use super::notifications::NotificationsSection;
use super::price::PriceSection;
use super::public::PublicSection;

/// The whole file. Every section rejects unknown keys.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("x-coins" = super::coins::schema()))]
pub struct RawConfig {
    /// The pool's default coin, network and wallet address.
    pub pool: PoolSection,
    /// This node's identity, data directory, and drain and shutdown timing.
    pub node: NodeSection,
    /// Cluster membership. Without this section, the node runs standalone.
    pub cluster: Option<ClusterSection>,
    /// On-disk storage of the ledger.
    #[serde(default)]
    pub storage: StorageSection,
    /// The daemons that this node connects to.
    #[serde(default)]
    pub daemon: DaemonSection,
    /// The wallet that signs payouts. A leader without a wallet uses another node's wallet.
    pub wallet: Option<WalletSection>,
    /// Timing of payouts.
    #[serde(default)]
    pub payout: PayoutConfig,
    /// Miner connections, difficulty and share verification.
    #[serde(default)]
    pub stratum: StratumSection,
    /// The HTTP API and the site.
    #[serde(default)]
    pub api: ApiSection,
    /// User accounts, with their worker groups and notifications. Without this section, login is
    /// disabled on this node.
    pub accounts: Option<AccountsSection>,
    /// The admin panel, served on its own listener. Without this section, the panel is disabled on
    /// this node.
    pub panel: Option<PanelConfig>,
    /// Notification channels. Use the same settings on every node.
    #[serde(default)]
    pub notifications: NotificationsSection,
    /// The listener for health checks and metrics.
    #[serde(default)]
    pub health: HealthSection,
    /// Automatic ledger backups. Every node creates them, unless it is mining-only.
    #[serde(default)]
    pub backup: BackupSection,
    /// The archive of history that is older than `settings.history_days`.
    #[serde(default)]
    pub archive: ArchiveSection,
    /// The price feed for fiat values. Use the same settings on every voter. Without this section,
    /// the node contacts no price source.
    pub price: Option<PriceSection>,
    /// Credentials of the payment providers. Use the same settings on every voter. Buying coins from
    /// miners may require a licence.
    #[serde(default)]
    pub gateways: GatewaysSection,
    /// The built-in name server for the pool's domain name. Without this section, it is disabled on
    /// this node.
    pub dns: Option<DnsSection>,
    /// Public information about the pool and this node.
    #[serde(default)]
    pub public: PublicSection,
    /// Fees, windows and thresholds. They take effect when the cluster is created; change them later
    /// with `raftpool pool set` or `raftpool pool apply`.
    #[serde(default)]
    pub settings: SettingsSection,
    /// The full keys of the settings that the file or the environment sets, for all coins.
    #[serde(skip)]
    pub written_settings: Vec<String>,
    /// Log format and verbosity.
    #[serde(default)]
    pub log: LogSection,
    /// The keys that only the default coin has.
    #[serde(default)]
    #[schemars(skip)]
    pub options: toml::Table,
    /// The other coins, by name.
    #[serde(default)]
    #[schemars(skip)]
    pub coins: BTreeMap<String, CoinSections>,
}

/// `[pool]`: the same on every node of a cluster.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PoolSection {
    /// The pool's default coin, which the top-level sections configure: xelis or monero. Cannot
    /// change once the pool is created.
    #[serde(default = "PoolSection::default_coin")]
    pub coin: String,
    /// The coin's network: mainnet, testnet, stagenet, or devnet for XELIS and regtest for Monero.
    pub network: String,
    /// Address that receives block rewards. Must be the address of the pool's wallet.
    pub address: String,
}

impl PoolSection {
    pub(super) fn default_coin() -> String {
        Coin::default().name
    }
}

/// `[node]`: the settings that are specific to this node.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeSection {
    /// This node's ID in the cluster. IDs are never reused. If it is omitted, a cluster member takes
    /// the ID in its certificate, and a standalone node the one in its data directory.
    #[serde(default = "NodeSection::default_id")]
    pub id: u64,
    /// Directory in which the ledger is stored.
    pub data_directory: PathBuf,
    /// How long a draining node reports that it is not ready before it disconnects miners. This
    /// gives load balancers and DNS resolvers time to react.
    #[serde(default = "NodeSection::default_drain_wait_ms")]
    pub drain_wait_ms: u64,
    /// Period over which a draining node disconnects its miners, unless the drain command specifies
    /// one.
    #[serde(default = "NodeSection::default_drain_over_ms")]
    pub drain_over_ms: u64,
    /// Replaces `drain_wait_ms` during a graceful shutdown.
    #[serde(default = "NodeSection::default_stop_wait_ms")]
    pub stop_wait_ms: u64,
    /// Replaces `drain_over_ms` during a graceful shutdown.
    #[serde(default = "NodeSection::default_stop_over_ms")]
    pub stop_over_ms: u64,
}

impl NodeSection {
    fn default_id() -> u64 {
        1
    }

    fn default_drain_wait_ms() -> u64 {
        30_000
    }

    fn default_drain_over_ms() -> u64 {
        120_000
    }

    fn default_stop_wait_ms() -> u64 {
        5_000
    }

    fn default_stop_over_ms() -> u64 {
        10_000
    }
}

/// The format of log lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum LogFormat {
    /// One human-readable line per event.
    Text,
    /// One JSON object per event.
    Json,
}

/// `[log]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct LogSection {
    /// Log format: human-readable text, or one JSON object per line.
    #[serde(deserialize_with = "forms::case_insensitive")]
    pub format: LogFormat,
    /// Log level, or a filter such as `info,raftpool_stratum=debug`.
    pub filter: String,
}

impl Default for LogSection {
    fn default() -> Self {
        Self { format: LogFormat::Text, filter: "info,openraft=error".into() }
    }
}

impl RawConfig {
    /// Checks the constraints that the types cannot express.
    pub(super) fn check(&self) -> Result<(), ConfigError> {
        require(self.node.id > 0, "node.id", "must be at least 1".into())?;
        require(
            u32::try_from(self.node.id).is_ok(),
            "node.id",
            "must fit in 32 bits, because it is part of every extra nonce".into(),
        )?;
        self.coin_configs().iter().try_for_each(CoinConfig::check)?;
        self.check_listeners()?;
        self.api.check(self.dns.as_ref().map(|dns| dns.zone.as_str()))?;
        if let Some(dns) = &self.dns {
            dns.check()?;
        }
        self.check_accounts()?;
        self.notifications.check()?;
        self.gateways.check()?;
        if let Some(cluster) = &self.cluster {
            cluster.check()?;
        }
        self.storage.check()?;
        self.archive.check()?;
        self.backup.check()
    }
}
