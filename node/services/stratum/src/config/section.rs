//! The keys of the `[stratum]` section, with their defaults and valid ranges.

use std::net::SocketAddr;

use raftpool_config::{ConfigError, forms, require};
use raftpool_ledger::bans::BAN_MS_MAX;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::server::listener::{ListenerSection, TlsSection};

/// The `[stratum]` section.
///
/// The doc comments of the keys are the text of the configuration reference.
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
    /// TLS certificate for miner connections. Defaults to that of `[api.tls]`.
    pub tls: Option<TlsSection>,
    /// Difficulty for a worker with no history, which its jobs reach from above within seconds.
    pub starting_difficulty: u64,
    /// Lowest difficulty that a worker can be assigned or request.
    pub minimum_difficulty: u64,
    /// Highest difficulty that a worker can be assigned or request. A share is also limited to a
    /// small part of the PPLNS window.
    pub maximum_difficulty: u64,
    /// Lowest difficulty for a connection from NiceHash, which requires a minimum. Only the node's
    /// load then raises it above this value or 4000000, whichever is higher. 0 treats it like any
    /// other miner.
    pub rental_minimum_difficulty: u64,
    /// Target interval between shares from one worker.
    pub target_share_interval_ms: u64,
    /// Upper limit to which the node raises the share interval when shares arrive faster than it
    /// can verify them. 0 disables every adjustment to the load, including the high first difficulty
    /// of a new worker.
    pub share_interval_max_ms: u64,
    /// Number of share verification threads. 0 uses one per CPU core.
    pub verifier_threads: usize,
    /// Maximum age of a block template, in heights, for which shares are still accepted.
    pub grace_heights: u64,
    /// Maximum number of concurrent connections.
    pub connections_max: usize,
    /// Maximum number of concurrent connections from one IP address. Like the other limits per IP
    /// address or network, it does not apply to loopback and private addresses.
    pub connections_per_ip_max: usize,
    /// Maximum number of concurrent connections from one network (an IPv4 /24 or IPv6 /64).
    pub connections_per_network_max: usize,
    /// Rate limit for new connections from one IP address, per minute. It applies after an initial
    /// burst of up to the connection limit. The rate limit for a network is four times this value.
    pub connects_per_minute_per_ip_max: u32,
    /// Percentage of `connections_max` reserved for known workers.
    pub reserve_for_known_percent: u32,
    /// Maximum number of shares from one IP address that can be queued for verification. Each
    /// connection can queue one regardless.
    pub unverified_shares_per_ip_max: usize,
    /// Automatic bans of workers.
    pub bans: BanConfig,
    /// Share verification mode. Values other than "full" are for load tests only. On mainnet,
    /// "without-hashing" is ignored and "cost-only" is rejected.
    #[serde(deserialize_with = "forms::case_insensitive")]
    pub verification: Verification,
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
            rental_minimum_difficulty: 0,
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
            bans: BanConfig::default(),
            verification: Verification::Full,
        }
    }
}

impl StratumSection {
    /// Validates the keys, except for those of each listener.
    pub fn check(&self) -> Result<(), ConfigError> {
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
        self.bans.check()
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

    /// Returns the number of connections above which only known workers are admitted.
    pub(crate) fn unreserved_connections(&self) -> usize {
        let percent = self.reserve_for_known_percent as usize;
        // Divide first to avoid overflow. The reserve is rounded down, so it can be 0 below 100
        // connections.
        let reserve =
            self.connections_max / 100 * percent + self.connections_max % 100 * percent / 100;
        self.connections_max.saturating_sub(reserve)
    }
}

/// Whether shares are hashed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Verification {
    /// Every share is hashed.
    #[default]
    Full,
    /// No share is hashed. Each well-formed share counts as meeting its difficulty, and none as a
    /// block. Only for benchmarking everything except hashing; a pool that pays out must not use
    /// it.
    WithoutHashing,
    /// Every share is hashed, but accepted regardless of its hash. Only for benchmarks with
    /// emulated miners.
    CostOnly,
}

/// `[stratum.bans]`: thresholds and durations of automatic bans.
///
/// A share is bad if it is malformed, a duplicate or below its difficulty. Stale shares, shares
/// that the pool could not verify or store, and shares for another node's job are not bad.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct BanConfig {
    /// Time window over which a worker's shares are counted.
    pub window_ms: u64,
    /// Minimum number of shares in the window before a worker can be banned.
    pub shares_min: u64,
    /// Percentage of invalid shares at which a worker is banned. 0 disables these bans.
    pub invalid_percent: u32,
    /// Duration of a worker ban, which applies on every node.
    pub duration_ms: u64,
    // Files of 0.11.0 may have these keys, which are accepted and ignored.
    #[schemars(skip)]
    workers_per_ip: u64,
    #[schemars(skip)]
    malformed_per_ip: u64,
    #[schemars(skip)]
    ip_duration_ms: u64,
}

impl Default for BanConfig {
    /// Like most pools, bans a worker for ten minutes if half of at least 50 shares within ten
    /// minutes are bad.
    fn default() -> Self {
        Self {
            window_ms: 600_000,
            shares_min: 50,
            invalid_percent: 50,
            duration_ms: 600_000,
            workers_per_ip: 0,
            malformed_per_ip: 0,
            ip_duration_ms: 0,
        }
    }
}

impl BanConfig {
    fn check(&self) -> Result<(), ConfigError> {
        require(
            self.invalid_percent <= 100,
            "stratum.bans.invalid_percent",
            format!("{} exceeds the maximum of 100", self.invalid_percent),
        )?;
        require(self.shares_min > 0, "stratum.bans.shares_min", "must be at least 1".into())?;
        let times = [
            ("stratum.bans.window_ms", self.window_ms),
            ("stratum.bans.duration_ms", self.duration_ms),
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn defaults_are_valid_and_errors_name_the_invalid_setting() {
        let config = StratumSection::default();
        config.check().unwrap();

        let problem = |change: fn(&mut StratumSection)| {
            let mut bad = config.clone();
            change(&mut bad);
            bad.check().unwrap_err().to_string()
        };
        assert!(problem(|bad| bad.starting_difficulty = 1).contains("starting_difficulty"));
        assert!(problem(|bad| bad.listen.clear()).contains("stratum.listen"));
        assert_eq!(
            problem(|bad| bad.bans.invalid_percent = 101),
            "stratum.bans.invalid_percent: 101 exceeds the maximum of 100"
        );
    }
}
