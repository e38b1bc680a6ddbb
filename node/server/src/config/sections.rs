//! The sections of the configuration file, with their defaults and limits.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use raftpool_api::dto::settings::SettingsSection;
use raftpool_chain::{Network, PeersNeeded};
use raftpool_ledger::coin::Coin;
use raftpool_payout::PayoutConfig;
use schemars::JsonSchema;
use serde::Deserialize;

use super::ConfigError;
use super::accounts::{AccountsSection, PanelSection};
use super::api::ApiSection;
use super::archive::ArchiveSection;
use super::backup::BackupSection;
use super::cluster::{ClusterSection, StorageSection};
use super::coins::{CoinConfig, CoinSections};
use super::dns::DnsSection;
use super::forms;
use super::gateways::GatewaysSection;
use super::health::HealthSection;
use super::notifications::NoticesSection;
use super::price::PriceSection;
use super::public::PublicSection;
use super::stratum::StratumSection;
use super::text::decode;

/// The whole file. `Deserialize` refuses unknown keys in every section.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("x-aliases" = super::aliases::schema(), "x-coins" = super::coins::schema()))]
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
    pub daemon: DaemonSection,
    /// The wallet that signs payouts. A leader without a wallet uses another node's wallet.
    pub wallet: Option<WalletSection>,
    /// Polling and retry timing for block tracking and payouts.
    #[serde(default)]
    pub payout: PayoutSection,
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
    pub panel: Option<PanelSection>,
    /// Notification channels. Use the same settings on every node.
    #[serde(default, rename = "notifications")]
    pub notices: NoticesSection,
    /// The listener for health checks and metrics.
    #[serde(default)]
    pub health: HealthSection,
    /// Automatic ledger backups. Without this section, the node creates no backups.
    pub backup: Option<BackupSection>,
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

/// `[node]`: this node alone.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeSection {
    /// This node's ID in the cluster. IDs are never reused.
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

/// `[daemon]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DaemonSection {
    /// URL of each daemon (`http://host:port` or `https://host`), in order of preference. If a
    /// proxy requires authentication, put `user:password@` before the host. To trust a private
    /// certificate authority, set `SSL_CERT_FILE`.
    #[serde(deserialize_with = "forms::urls")]
    pub urls: Vec<String>,
    /// Timeout for each request.
    #[serde(default = "DaemonSection::default_timeout_ms")]
    pub timeout_ms: u64,
    /// Interval for polling the block template when no event announces a new one.
    #[serde(default = "DaemonSection::default_template_poll_ms")]
    pub template_poll_ms: u64,
    /// Whether to stop using a daemon that remains without peers, because it may be on a dead
    /// chain. Enabled by default on mainnet and testnet. On mainnet, or if set to `true`, a daemon
    /// whose newest block is over 3 minutes old is not used either. Set it to `false` to allow
    /// isolated daemons.
    pub peers_needed: Option<bool>,
}

impl DaemonSection {
    /// Returns whether a daemon must have peers to be used.
    pub fn peers_needed(&self, network: Network) -> PeersNeeded {
        match self.peers_needed {
            None => PeersNeeded::on(network),
            Some(true) => PeersNeeded::Always,
            Some(false) => PeersNeeded::Never,
        }
    }

    pub(super) fn check(&self) -> Result<(), ConfigError> {
        require(
            !self.urls.is_empty(),
            "daemon.urls",
            "must list at least one daemon, such as \"http://127.0.0.1:8080\"".into(),
        )?;
        require(self.timeout_ms > 0, "daemon.timeout_ms", "must be greater than 0".into())?;
        require(
            self.template_poll_ms >= 50,
            "daemon.template_poll_ms",
            "must be at least 50 to avoid overloading the daemon".into(),
        )
    }

    fn default_timeout_ms() -> u64 {
        5_000
    }

    fn default_template_poll_ms() -> u64 {
        1_000
    }
}

/// `[wallet]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct WalletSection {
    /// URL of the wallet's RPC server (`http://host:port`).
    #[serde(deserialize_with = "forms::url")]
    pub url: String,
    /// RPC username. A XELIS wallet requires it.
    pub username: Option<String>,
    /// File containing the RPC password. Must be set together with `username`.
    pub password_file: Option<PathBuf>,
    /// Timeout for each request. Building a transaction with 255 payees takes several seconds.
    #[serde(default = "WalletSection::default_timeout_ms")]
    pub timeout_ms: u64,
    /// Daemons to which an offline wallet is reconnected. The URLs must be reachable from the
    /// wallet's host. If empty, `daemon.urls` is used.
    #[serde(default, deserialize_with = "forms::urls")]
    pub daemon_urls: Vec<String>,
}

impl WalletSection {
    /// Reads the password file. Returns `None` if the wallet has no authentication.
    pub fn read_password(&self) -> Result<Option<String>, ConfigError> {
        let Some(file) = &self.password_file else {
            return Ok(None);
        };
        let secret = std::fs::read(file).map_err(|source| ConfigError::Secret {
            key: "wallet.password_file".into(),
            path: file.clone(),
            source,
        })?;
        let secret = decode(&secret);
        let problem = format!("{} is not valid UTF-8", file.display());
        require(!secret.has_unreadable, "wallet.password_file", problem)?;
        Ok(Some(secret.text.trim_end_matches(['\r', '\n']).to_owned()))
    }

    pub(super) fn check(&self) -> Result<(), ConfigError> {
        require(
            self.username.is_some() == self.password_file.is_some(),
            "wallet.password_file",
            "must be set together with `username`".into(),
        )
    }

    fn default_timeout_ms() -> u64 {
        60_000
    }
}

/// `[payout]`: this node's patience; nothing here changes who is owed what.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct PayoutSection {
    /// Interval for polling the chain when no event triggers a check.
    pub step_interval_ms: u64,
    /// Interval between rebroadcasts of the same transaction.
    pub resend_interval_ms: u64,
    /// Delay before a failed operation is retried.
    pub retry_interval_ms: u64,
    /// Minimum interval between two observations of the chain for them to count separately, when a
    /// decision requires several that agree.
    #[serde(rename = "observation_interval_ms")]
    pub sighting_gap_ms: u64,
    /// Number of heights past stability before an unordered or unknown block can be marked as
    /// orphaned.
    pub orphan_margin_heights: u64,
}

impl PayoutSection {
    /// Returns the payout service's default configuration with this section's timing.
    pub fn to_config(&self) -> PayoutConfig {
        PayoutConfig {
            step_interval: Duration::from_millis(self.step_interval_ms),
            observation_gap: Duration::from_millis(self.sighting_gap_ms),
            resend_interval: Duration::from_millis(self.resend_interval_ms),
            retry_interval: Duration::from_millis(self.retry_interval_ms),
            orphan_margin_heights: self.orphan_margin_heights,
            ..PayoutConfig::default()
        }
    }
}

impl Default for PayoutSection {
    fn default() -> Self {
        Self {
            step_interval_ms: 5_000,
            resend_interval_ms: 15_000,
            retry_interval_ms: 30_000,
            sighting_gap_ms: 10_000,
            orphan_margin_heights: 24,
        }
    }
}

/// Form of the log lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum LogFormat {
    /// One readable line each.
    Text,
    /// One JSON object each.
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
        self.notices.check()?;
        self.gateways.check()?;
        if let Some(cluster) = &self.cluster {
            cluster.check()?;
        }
        self.storage.check()?;
        self.archive.check()?;
        if let Some(backup) = &self.backup {
            backup.check()?;
        }
        Ok(())
    }
}

/// Returns an error for `key` unless `condition` is true.
pub(super) fn require(condition: bool, key: &str, problem: String) -> Result<(), ConfigError> {
    match condition {
        true => Ok(()),
        false => Err(ConfigError::value(key, problem)),
    }
}
