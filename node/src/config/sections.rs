//! The sections of the file as they are written, with their defaults and bounds.

use std::path::PathBuf;
use std::time::Duration;

use raftpool_api::dto::settings::SettingsSection;
use raftpool_chain::{ChainError, DaemonClient, Network, PeersNeeded, WalletClient};
use schemars::JsonSchema;
use serde::Deserialize;

use super::ConfigError;
use super::accounts::{AccountsSection, PanelSection};
use super::api::ApiSection;
use super::backup::BackupSection;
use super::cluster::{ClusterSection, StorageSection};
use super::dns::DnsSection;
use super::forms;
use super::health::HealthSection;
use super::notices::NoticesSection;
use super::public::PublicSection;
use super::stratum::StratumSection;
use super::text::decode;

/// The whole file. `Deserialize` refuses unknown keys in every section.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RawConfig {
    /// What the pool mines for.
    pub pool: PoolSection,
    /// Who this node is.
    pub node: NodeSection,
    /// How it is a member of a cluster of several; a node without one runs alone.
    pub cluster: Option<ClusterSection>,
    /// How the ledger is kept on disk.
    #[serde(default)]
    pub storage: StorageSection,
    /// The XELIS daemons this node works with.
    pub daemon: DaemonSection,
    /// The wallet that pays; a node without one never pays.
    pub wallet: Option<WalletSection>,
    /// How patiently blocks are followed and payouts made.
    #[serde(default)]
    pub payout: PayoutSection,
    /// The miners' side.
    #[serde(default)]
    pub stratum: StratumSection,
    /// The HTTP side.
    #[serde(default)]
    pub api: ApiSection,
    /// People's accounts, with their groups and notices; nobody logs in to a node without it.
    pub accounts: Option<AccountsSection>,
    /// The operators' panel, on a listener of its own; a node without it has none.
    pub panel: Option<PanelSection>,
    /// How notices go out; the same on every node.
    #[serde(default)]
    pub notices: NoticesSection,
    /// The listener for probes.
    #[serde(default)]
    pub health: HealthSection,
    /// Where and when this node backs up its books; a node without it never does.
    pub backup: Option<BackupSection>,
    /// The name server for the pool's name; a node without one answers nobody.
    pub dns: Option<DnsSection>,
    /// What strangers are told.
    #[serde(default)]
    pub public: PublicSection,
    /// Fees, windows and thresholds a cluster is created with, and `raftpool pool apply` proposes.
    #[serde(default)]
    pub settings: SettingsSection,
    /// What the log looks like.
    #[serde(default)]
    pub log: LogSection,
}

/// `[pool]`: the same on every node of a cluster.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PoolSection {
    /// mainnet, testnet, stagenet or devnet.
    #[serde(deserialize_with = "network")]
    #[schemars(with = "String")]
    pub network: Network,
    /// The address blocks pay to: the wallet's own.
    pub address: String,
}

fn network<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Network, D::Error> {
    let text = String::deserialize(deserializer)?;
    forms::name(&text).parse().map_err(|_| {
        serde::de::Error::custom(format!(
            "network `{text}` is unknown; known are mainnet, testnet, stagenet and devnet"
        ))
    })
}

/// `[node]`: this node alone.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeSection {
    /// Number of this node in its cluster, never reused.
    #[serde(default = "NodeSection::default_id")]
    pub id: u64,
    /// Where the ledger is kept; relative to the file.
    pub data_directory: PathBuf,
    /// When the node is drained: how long it is not ready before miners have to go, so that balancers
    /// and resolvers notice first.
    #[serde(default = "NodeSection::default_drain_wait_ms")]
    pub drain_wait_ms: u64,
    /// When the node is drained: the time over which its miners go, unless the command says.
    #[serde(default = "NodeSection::default_drain_over_ms")]
    pub drain_over_ms: u64,
    /// As `drain_wait_ms`, when the process is told to stop.
    #[serde(default = "NodeSection::default_stop_wait_ms")]
    pub stop_wait_ms: u64,
    /// As `drain_over_ms`, when the process is told to stop.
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
    /// `http://host:port` of each daemon, the preferred one first.
    #[serde(deserialize_with = "forms::urls")]
    pub urls: Vec<String>,
    /// Longest wait for one answer.
    #[serde(default = "DaemonSection::default_timeout_ms")]
    pub timeout_ms: u64,
    /// How often a template is asked for when no event says that there is a new one.
    #[serde(default = "DaemonSection::default_template_poll_ms")]
    pub template_poll_ms: u64,
    /// Whether a daemon that stays without peers is not used, because its chain may be dead. Not
    /// given, it is so on mainnet and testnet; `false` lets daemons stand alone.
    pub peers_needed: Option<bool>,
}

impl DaemonSection {
    /// What its daemons need to be believed.
    pub fn peers_needed(&self, network: Network) -> PeersNeeded {
        match self.peers_needed {
            None => PeersNeeded::on(network),
            Some(true) => PeersNeeded::Always,
            Some(false) => PeersNeeded::Never,
        }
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
    /// `http://host:port` of the wallet's RPC server.
    #[serde(deserialize_with = "forms::url")]
    pub url: String,
    /// Its user name.
    pub username: String,
    /// A file with its password, relative to the configuration file.
    pub password_file: PathBuf,
    /// Longest wait for one answer; building a transaction of 255 payees takes seconds.
    #[serde(default = "WalletSection::default_timeout_ms")]
    pub timeout_ms: u64,
}

impl WalletSection {
    /// Reads the password from its file.
    ///
    /// # Errors
    /// When the file cannot be read, or is no text.
    pub fn read_password(&self) -> Result<String, ConfigError> {
        let secret = std::fs::read(&self.password_file);
        let secret = secret.map_err(|source| ConfigError::Secret {
            path: self.password_file.clone(),
            source,
        })?;
        let secret = decode(&secret);
        let problem = format!("{} is not saved as UTF-8", self.password_file.display());
        require(!secret.has_unreadable, "wallet.password_file", problem)?;
        Ok(secret.text.trim_end_matches(['\r', '\n']).to_owned())
    }

    fn default_timeout_ms() -> u64 {
        60_000
    }
}

/// `[payout]`: this node's patience; nothing here changes who is owed what.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct PayoutSection {
    /// Time between two looks at the chain when nothing else asks for one.
    pub step_interval_ms: u64,
    /// Time between two sendings of the same transaction.
    pub resend_interval_ms: u64,
    /// Time between two tries of something that failed.
    pub retry_interval_ms: u64,
    /// Shortest time between two looks that count as two, where several must agree.
    pub sighting_gap_ms: u64,
    /// Heights past stability before an unordered or unknown block may be given up.
    pub orphan_margin_heights: u64,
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
    /// Form of the lines.
    #[serde(deserialize_with = "forms::word")]
    pub format: LogFormat,
    /// Which lines: a level or a filter such as `info,raftpool_stratum=debug`.
    pub filter: String,
}

impl Default for LogSection {
    fn default() -> Self {
        Self {
            format: LogFormat::Text,
            filter: "info,openraft=warn".into(),
        }
    }
}

impl RawConfig {
    /// Checks the bounds that types cannot express.
    pub(super) fn check(&self) -> Result<(), ConfigError> {
        require(self.node.id > 0, "node.id", "must be 1 or more".into())?;
        require(
            u32::try_from(self.node.id).is_ok(),
            "node.id",
            "must fit 32 bits: it is part of every extra nonce".into(),
        )?;
        require(
            !self.daemon.urls.is_empty(),
            "daemon.urls",
            "must name at least one daemon, such as \"http://127.0.0.1:8080\"".into(),
        )?;
        require(
            self.daemon.timeout_ms > 0,
            "daemon.timeout_ms",
            "must be above 0".into(),
        )?;
        self.check_urls()?;
        require(
            self.daemon.template_poll_ms >= 50,
            "daemon.template_poll_ms",
            "must be 50 or more, or the daemon is flooded".into(),
        )?;
        require(
            self.payout.step_interval_ms > 0,
            "payout.step_interval_ms",
            "must be above 0".into(),
        )?;
        self.check_listening()?;
        self.stratum.check()?;
        self.api
            .check(self.dns.as_ref().map(|dns| dns.zone.as_str()))?;
        if let Some(dns) = &self.dns {
            dns.check()?;
        }
        self.public.check()?;
        self.check_accounts()?;
        self.notices.check()?;
        if let Some(cluster) = &self.cluster {
            cluster.check()?;
        }
        self.storage.check()?;
        if let Some(backup) = &self.backup {
            backup.check()?;
        }
        self.ledger_settings().map(drop)
    }

    /// Asks those who will use the URLs; nobody is called.
    fn check_urls(&self) -> Result<(), ConfigError> {
        let (network, timeout) = (self.pool.network, Duration::from_secs(1));
        for url in &self.daemon.urls {
            let client = DaemonClient::new(url, network, timeout);
            client.map_err(|error| unusable("daemon.urls", &error))?;
        }
        if let Some(wallet) = &self.wallet {
            let client = WalletClient::new(&wallet.url, "", "", network, timeout);
            client.map_err(|error| unusable("wallet.url", &error))?;
        }
        Ok(())
    }
}

fn unusable(key: &'static str, error: &ChainError) -> ConfigError {
    let problem = error.with_causes();
    ConfigError::Value { key, problem }
}

/// Nothing when it holds, otherwise that the key's value has a problem.
pub(super) fn require(holds: bool, key: &'static str, problem: String) -> Result<(), ConfigError> {
    match holds {
        true => Ok(()),
        false => Err(ConfigError::Value { key, problem }),
    }
}
