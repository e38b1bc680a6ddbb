//! The `[stratum]` section: miner listeners, difficulty, limits and bans.

use std::net::SocketAddr;
use std::path::PathBuf;

use ipnet::IpNet;
use raftpool_ledger::bans::BAN_MS_MAX;
use raftpool_stratum::{BanConfig, Encryption, Listener, Protocol};
use raftpool_xelis_mining::{GETWORK, XATUM};
use schemars::JsonSchema;
use serde::Deserialize;

use super::sections::require;
use super::settings::scheme;
use super::{ConfigError, forms};

/// How shares are checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum VerificationMode {
    /// Every share is hashed.
    Full,
    /// No share is hashed: for load tests on a private network only.
    WithoutHashing,
    /// Every share is hashed, and accepted whatever its hash is: for `loadgen --hashrate`, not on mainnet.
    CostOnly,
}

/// `[stratum]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct StratumSection {
    /// Addresses to listen on, using the settings of this section. They accept plain TCP, and also
    /// TLS on the same ports if a certificate is configured. Avoid port 8080, which some miners
    /// treat specially.
    #[serde(deserialize_with = "forms::addresses")]
    #[schemars(with = "Vec<String>")]
    pub listen: Vec<SocketAddr>,
    /// Additional listeners, each with its own settings.
    pub listener: Vec<ListenerSection>,
    /// TLS certificate for miner connections.
    pub tls: Option<TlsSection>,
    /// Initial difficulty for a worker with no history.
    pub starting_difficulty: u64,
    /// Lowest difficulty that a worker can be assigned or request.
    pub minimum_difficulty: u64,
    /// Highest difficulty that a worker can be assigned or request.
    pub maximum_difficulty: u64,
    /// Target interval between shares from one worker.
    pub target_share_interval_ms: u64,
    /// Upper limit to which the node raises the share interval when shares arrive faster than it
    /// can verify them. 0 disables the adjustment.
    pub share_interval_max_ms: u64,
    /// Number of share verification threads. 0 uses one per CPU core.
    pub verifier_threads: usize,
    /// Maximum age of a block template, in heights, for which shares are still accepted.
    pub grace_heights: u64,
    /// Maximum number of concurrent connections.
    pub connections_max: usize,
    /// Maximum number of concurrent connections from one IP address.
    pub connections_per_ip_max: usize,
    /// Maximum number of concurrent connections from one network (an IPv4 /24 or IPv6 /64).
    pub connections_per_network_max: usize,
    /// Rate limit for new connections from one IP address, per minute. It applies after an initial
    /// burst of up to the connection limit. The rate limit for a network is four times this value.
    pub connects_per_minute_per_ip_max: u32,
    /// Percentage of `connections_max` reserved for known workers.
    pub reserve_for_known_percent: u32,
    /// Maximum number of shares from one IP address that can be queued for verification.
    pub unverified_shares_per_ip_max: usize,
    /// Automatic bans of workers and IP addresses.
    pub bans: BansSection,
    /// Share verification mode. Values other than "full" are for load tests only. On mainnet,
    /// "without-hashing" is ignored and "cost-only" is rejected.
    #[serde(deserialize_with = "forms::case_insensitive")]
    pub verification: VerificationMode,
}

/// `[stratum.bans]`
#[derive(Debug, Clone, Copy, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct BansSection {
    /// Time window over which a worker's shares are counted.
    pub window_ms: u64,
    /// Minimum number of shares in the window before a worker can be banned.
    pub shares_min: u64,
    /// Percentage of invalid shares at which a worker is banned. 0 disables these bans.
    #[serde(rename = "invalid_percent")]
    pub bad_percent: u32,
    /// Duration of a worker ban, which applies on every node.
    pub duration_ms: u64,
    /// Number of banned workers at which their IP address is blocked. 0 disables this check.
    pub workers_per_ip: usize,
    /// Number of connections sending malformed data at which their IP address is blocked. 0
    /// disables this check.
    #[serde(rename = "malformed_per_ip")]
    pub garbage_per_ip: usize,
    /// Duration of an IP address block, which applies only on this node.
    pub ip_duration_ms: u64,
}

impl Default for BansSection {
    fn default() -> Self {
        let BanConfig {
            window_ms,
            shares_min,
            bad_percent,
            duration_ms,
            workers_per_ip,
            garbage_per_ip,
            ip_duration_ms,
        } = BanConfig::default();
        Self {
            window_ms,
            shares_min,
            bad_percent,
            duration_ms,
            workers_per_ip,
            garbage_per_ip,
            ip_duration_ms,
        }
    }
}

impl BansSection {
    pub fn to_config(self) -> BanConfig {
        BanConfig {
            window_ms: self.window_ms,
            shares_min: self.shares_min,
            bad_percent: self.bad_percent,
            duration_ms: self.duration_ms,
            workers_per_ip: self.workers_per_ip,
            garbage_per_ip: self.garbage_per_ip,
            ip_duration_ms: self.ip_duration_ms,
        }
    }

    fn check(&self) -> Result<(), ConfigError> {
        require(
            self.bad_percent <= 100,
            "stratum.bans.invalid_percent",
            format!("{} exceeds the maximum of 100", self.bad_percent),
        )?;
        require(self.shares_min > 0, "stratum.bans.shares_min", "must be at least 1".into())?;
        let times = [
            ("stratum.bans.window_ms", self.window_ms),
            ("stratum.bans.duration_ms", self.duration_ms),
            ("stratum.bans.ip_duration_ms", self.ip_duration_ms),
        ];
        for (key, value) in times {
            require(
                (1_000..=BAN_MS_MAX).contains(&value),
                key,
                format!("{value} must be between 1000 (1 second) and {BAN_MS_MAX} (1 year)"),
            )?;
        }
        Ok(())
    }
}

/// `[stratum.tls]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TlsSection {
    /// PEM file with the certificate and its chain.
    pub certificate: PathBuf,
    /// PEM file with the private key.
    pub key: PathBuf,
}

/// Whether a listener speaks TLS.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum EncryptionMode {
    /// Never.
    Plain,
    /// Always.
    Tls,
    /// As the miner begins.
    Both,
}

/// What miners speak on a listener.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DialectMode {
    /// Stratum, or Xatum as the miner begins.
    #[default]
    Stratum,
    /// Xatum alone.
    Xatum,
    /// The daemon's getwork WebSocket.
    Getwork,
}

/// An additional listener with its own settings. Repeat the section for each listener.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ListenerSection {
    /// Address to listen on.
    #[serde(deserialize_with = "forms::address")]
    #[schemars(with = "String")]
    pub address: SocketAddr,
    /// Mining protocol: "stratum", "xatum" or "getwork".
    #[serde(default, deserialize_with = "forms::case_insensitive")]
    pub dialect: DialectMode,
    /// Whether the listener accepts "plain" connections, "tls" or "both". Defaults to the behaviour
    /// of `stratum.listen`.
    #[serde(default, deserialize_with = "forms::optional_case_insensitive")]
    pub encryption: Option<EncryptionMode>,
    /// Networks of trusted proxies, which must send a PROXY protocol v2 header.
    #[serde(default, deserialize_with = "forms::networks")]
    #[schemars(with = "Vec<String>")]
    pub proxied_from: Vec<IpNet>,
    /// Initial difficulty for a worker with no history. Overrides `stratum.starting_difficulty`.
    pub starting_difficulty: Option<u64>,
    /// Payment scheme for miners that do not choose one. Overrides the pool's default.
    pub default_scheme: Option<String>,
    /// Read `ADDRESS.NUMBER` as a starting difficulty, as xelis-pool does, instead of as a worker name.
    #[serde(default)]
    pub difficulty_after_dot: bool,
}

impl Default for StratumSection {
    fn default() -> Self {
        Self {
            listen: vec![SocketAddr::from(([0, 0, 0, 0], 5077))],
            listener: Vec::new(),
            tls: None,
            starting_difficulty: 50_000,
            minimum_difficulty: 1_000,
            maximum_difficulty: 1_000_000_000_000,
            target_share_interval_ms: 5_000,
            share_interval_max_ms: 300_000,
            verifier_threads: 0,
            grace_heights: 3,
            connections_max: 20_000,
            connections_per_ip_max: 1_000,
            connections_per_network_max: 4_000,
            connects_per_minute_per_ip_max: 600,
            reserve_for_known_percent: 5,
            unverified_shares_per_ip_max: 512,
            bans: BansSection::default(),
            verification: VerificationMode::Full,
        }
    }
}

impl StratumSection {
    /// Returns all listeners, starting with those in `listen`. Fails if one names an unknown
    /// scheme.
    pub fn listeners(&self) -> Result<Vec<Listener>, ConfigError> {
        let standard = self.listen.iter().map(|address| {
            Ok(Listener { encryption: self.default_encryption(), ..Listener::plain(*address) })
        });
        let custom = self.listener.iter().map(|section| {
            Ok(Listener {
                address: section.address,
                protocol: match section.dialect {
                    DialectMode::Stratum => Protocol::STRATUM,
                    DialectMode::Xatum => XATUM,
                    DialectMode::Getwork => GETWORK,
                },
                encryption: match section.encryption {
                    None => self.default_encryption(),
                    Some(EncryptionMode::Plain) => Encryption::Plain,
                    Some(EncryptionMode::Tls) => Encryption::Tls,
                    Some(EncryptionMode::Both) => Encryption::Both,
                },
                proxied_from: section.proxied_from.clone(),
                starting_difficulty: section.starting_difficulty,
                default_scheme: section
                    .default_scheme
                    .as_deref()
                    .map(|name| scheme("stratum.listener.default_scheme", name))
                    .transpose()?,
                difficulty_after_dot: section.difficulty_after_dot,
            })
        });
        standard.chain(custom).collect()
    }

    fn default_encryption(&self) -> Encryption {
        match self.tls {
            Some(_) => Encryption::Both,
            None => Encryption::Plain,
        }
    }

    pub(super) fn check(&self) -> Result<(), ConfigError> {
        require(
            !(self.listen.is_empty() && self.listener.is_empty()),
            "stratum.listen",
            "must list at least one address unless a [[stratum.listener]] is configured".into(),
        )?;
        self.check_difficulty()?;
        require(
            self.grace_heights <= 8,
            "stratum.grace_heights",
            format!(
                "{} exceeds the maximum of 8, beyond which late blocks earn no reward",
                self.grace_heights
            ),
        )?;
        let connections = [
            ("stratum.connections_max", self.connections_max),
            ("stratum.connections_per_ip_max", self.connections_per_ip_max),
            ("stratum.connections_per_network_max", self.connections_per_network_max),
            (
                "stratum.connects_per_minute_per_ip_max",
                self.connects_per_minute_per_ip_max as usize,
            ),
        ];
        for (key, value) in connections {
            require(value > 0, key, "must be at least 1, or no miner can connect".into())?;
        }
        require(
            self.unverified_shares_per_ip_max > 0,
            "stratum.unverified_shares_per_ip_max",
            "must be at least 1, or no share can be verified".into(),
        )?;
        require(
            self.reserve_for_known_percent <= 90,
            "stratum.reserve_for_known_percent",
            format!(
                "{} exceeds the maximum of 90; new workers need some connections too",
                self.reserve_for_known_percent
            ),
        )?;
        self.bans.check()?;
        for listener in self.listeners()? {
            self.check_listener(&listener)?;
        }
        Ok(())
    }

    fn check_difficulty(&self) -> Result<(), ConfigError> {
        require(
            0 < self.minimum_difficulty
                && self.minimum_difficulty <= self.starting_difficulty
                && self.starting_difficulty <= self.maximum_difficulty,
            "stratum.starting_difficulty",
            format!(
                "must satisfy 0 < minimum ({}) <= starting ({}) <= maximum ({})",
                self.minimum_difficulty, self.starting_difficulty, self.maximum_difficulty
            ),
        )?;
        require(
            self.target_share_interval_ms >= 100,
            "stratum.target_share_interval_ms",
            "must be at least 100".into(),
        )?;
        require(
            self.share_interval_max_ms <= 3_600_000,
            "stratum.share_interval_max_ms",
            "must be at most 3600000 (1 hour)".into(),
        )
    }

    fn check_listener(&self, listener: &Listener) -> Result<(), ConfigError> {
        let address = listener.address;
        require(
            listener.encryption == Encryption::Plain || self.tls.is_some(),
            "stratum.listener.encryption",
            format!(
                "{address} uses TLS, which requires [stratum.tls] with `certificate` and `key`"
            ),
        )?;
        require(
            listener.protocol != XATUM
                || listener.encryption != Encryption::Plain
                || !listener.proxied_from.is_empty(),
            "stratum.listener.dialect",
            format!(
                "{address} uses Xatum, which miners support only over TLS: configure \
                 [stratum.tls], or set `proxied_from` if a proxy terminates TLS"
            ),
        )?;
        let bounds = self.minimum_difficulty..=self.maximum_difficulty;
        require(
            listener.starting_difficulty.is_none_or(|difficulty| bounds.contains(&difficulty)),
            "stratum.listener.starting_difficulty",
            format!(
                "the value for {address} must be between minimum_difficulty ({}) and \
                 maximum_difficulty ({})",
                self.minimum_difficulty, self.maximum_difficulty
            ),
        )
    }
}
