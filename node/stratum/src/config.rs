//! Settings of the stratum server, validated before it starts.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use crate::error::StratumError;
use crate::server::certificate::ServerCertificate;
use crate::server::listener::{Encryption, Listener};

/// Whether shares are hashed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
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

/// Thresholds and durations of automatic bans.
///
/// A share is bad if it is malformed, a duplicate or below its difficulty. Stale shares, shares
/// that the pool could not verify or store, and shares for another node's job are not bad.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BanConfig {
    /// Length of the window over which a worker's shares are counted.
    pub window_ms: u64,
    /// Minimum number of shares in the window before a worker can be banned.
    pub shares_min: u64,
    /// Percentage of bad shares at which a worker is banned; 0 disables these bans.
    pub bad_percent: u32,
    /// Duration of a worker ban, which applies on every node.
    pub duration_ms: u64,
    /// Number of banned workers within the window at which their IP address is blocked, unless it
    /// has more good miners than that; 0 disables this rule.
    pub workers_per_ip: usize,
    /// Number of connections within the window that send garbage before authorizing, at which their
    /// IP address is blocked, unless it has more good miners than that; 0 disables this rule.
    pub garbage_per_ip: usize,
    /// Duration of an IP address block, which applies only on this node.
    pub ip_duration_ms: u64,
}

impl Default for BanConfig {
    /// Like most pools, bans a worker for ten minutes if half of at least 50 shares within ten
    /// minutes are bad. Blocks an IP address after three banned workers or twenty connections with
    /// garbage.
    fn default() -> Self {
        Self {
            window_ms: 600_000,
            shares_min: 50,
            bad_percent: 50,
            duration_ms: 600_000,
            workers_per_ip: 3,
            garbage_per_ip: 20,
            ip_duration_ms: 600_000,
        }
    }
}

/// Settings of a [`StratumServer`](crate::StratumServer).
#[derive(Debug, Clone)]
pub struct StratumConfig {
    /// The listening addresses and their options.
    pub listeners: Vec<Listener>,
    /// The certificate of the TLS listeners.
    pub certificate: Option<Arc<ServerCertificate>>,
    /// Difficulty of a worker that is not in the ledger.
    pub starting_difficulty: u64,
    /// Minimum job difficulty, unless the network difficulty is lower.
    pub minimum_difficulty: u64,
    /// Maximum job difficulty.
    pub maximum_difficulty: u64,
    /// Target time between two shares of a worker.
    pub target_share_interval_ms: u64,
    /// Upper limit to which the target time is raised when shares arrive faster than they can be
    /// verified; 0 never raises it.
    pub share_interval_max_ms: u64,
    /// Number of threads that hash shares.
    pub verifier_threads: usize,
    pub verification: Verification,
    /// Whether the server uses neither sockets nor threads, so that it follows a paused clock.
    /// Miners then arrive through [`StratumServer::accept`](crate::StratumServer::accept), and
    /// their shares are hashed on the connection's task.
    pub is_simulated: bool,
    /// Maximum time from connecting to being subscribed and authorized.
    pub hello_timeout_ms: u64,
    /// Time without a line from the miner after which its connection is closed.
    pub idle_timeout_ms: u64,
    /// Maximum duration of a write before the peer is considered dead.
    pub write_timeout_ms: u64,
    /// Time between two pings.
    pub ping_interval_ms: u64,
    /// Maximum length of a line, in bytes.
    pub line_bytes_max: usize,
    /// Number of malformed lines at which a connection is closed. The count decays by one per
    /// minute.
    pub malformed_lines_max: u32,
    /// Maximum number of open connections.
    pub connections_max: usize,
    /// Maximum number of open connections per IP address.
    pub connections_per_ip_max: usize,
    /// Maximum number of open connections per network: a /24 for IPv4 or a /64 for IPv6.
    pub connections_per_network_max: usize,
    /// Maximum number of new connections per minute from one IP address, after a burst as large as
    /// its limit on open connections. A network gets four times this rate. The limits on
    /// unauthorized requests are four times these limits.
    pub connects_per_minute_per_ip_max: u32,
    /// Percentage of `connections_max` that is reserved for workers that the ledger knows.
    pub reserve_for_known_percent: u32,
    pub bans: BanConfig,
    /// Maximum number of requests on a connection before it is authorized.
    pub requests_before_authorization_max: u32,
    /// Maximum number of requests per second that are read from a connection until it has an
    /// accepted share and a good reputation, after a burst of five times as many. Further requests
    /// wait in the socket.
    pub unproven_requests_per_second: u32,
    /// Maximum number of shares per connection that await a response.
    pub shares_in_flight_per_connection: usize,
    /// Maximum number of shares per IP address (or IPv6 /64) that await verification.
    pub unverified_shares_per_ip_max: usize,
    /// Maximum total number of shares that await verification.
    pub verification_queue_max: usize,
    /// Maximum number of verified shares that wait to be batched.
    pub credit_queue_max: usize,
    /// How long a batch collects shares.
    pub batch_linger_ms: u64,
    /// How long a batch collects shares on a node that hashes the shares of many workers.
    pub batch_crowd_linger_ms: u64,
    /// Maximum number of shares per batch.
    pub batch_shares_max: usize,
    /// Maximum number of batches that are proposed concurrently.
    pub batches_in_flight: usize,
    /// How long a verified share waits for a quorum before it is rejected.
    pub no_quorum_wait_ms: u64,
    /// Maximum age of a job, in heights, for its shares to count in full. A share that meets the
    /// block target is submitted regardless of its job's age.
    pub grace_heights: u64,
    /// A job older than this is sent again with a fresh timestamp.
    pub job_refresh_ms: u64,
    /// Minimum time between two jobs with the same tips, which differ only in their transactions.
    pub same_tips_interval_ms: u64,
    /// How long a shutdown waits for shares in flight.
    pub drain_ms: u64,
}

impl StratumConfig {
    /// Creates the default settings, listening on `listen` without TLS.
    pub fn new(listen: Vec<SocketAddr>) -> Self {
        Self {
            listeners: listen.into_iter().map(Listener::plain).collect(),
            certificate: None,
            starting_difficulty: 10_000,
            minimum_difficulty: 100,
            maximum_difficulty: 1_000_000_000_000,
            target_share_interval_ms: 5_000,
            share_interval_max_ms: 300_000,
            verifier_threads: 1,
            verification: Verification::Full,
            is_simulated: false,
            hello_timeout_ms: 20_000,
            idle_timeout_ms: 600_000,
            write_timeout_ms: 10_000,
            ping_interval_ms: 25_000,
            line_bytes_max: 16 * 1024,
            malformed_lines_max: 8,
            connections_max: 60_000,
            connections_per_ip_max: 4_096,
            connections_per_network_max: 16_384,
            connects_per_minute_per_ip_max: 600,
            reserve_for_known_percent: 5,
            bans: BanConfig::default(),
            requests_before_authorization_max: 32,
            unproven_requests_per_second: 10,
            shares_in_flight_per_connection: 64,
            unverified_shares_per_ip_max: 512,
            verification_queue_max: 2_048,
            credit_queue_max: 65_536,
            batch_linger_ms: 3,
            batch_crowd_linger_ms: 50,
            batch_shares_max: 1_024,
            batches_in_flight: 8,
            no_quorum_wait_ms: 10_000,
            grace_heights: 3,
            job_refresh_ms: 15_000,
            same_tips_interval_ms: 1_000,
            drain_ms: 5_000,
        }
    }

    /// Validates the settings.
    ///
    /// # Errors
    ///
    /// Returns the first invalid setting and the reason.
    pub fn check(&self) -> Result<(), StratumError> {
        let invalid = |setting, problem: &str| {
            Err(StratumError::InvalidConfig { setting, problem: problem.to_owned() })
        };
        for (setting, value) in self.must_be_positive() {
            if value == 0 {
                return invalid(setting, "must be at least 1");
            }
        }
        if self.listeners.is_empty() {
            return invalid("listeners", "requires at least one address");
        }
        if self.minimum_difficulty > self.maximum_difficulty {
            return invalid("maximum_difficulty", "must not be below minimum_difficulty");
        }
        if !(self.minimum_difficulty..=self.maximum_difficulty).contains(&self.starting_difficulty)
        {
            return invalid(
                "starting_difficulty",
                "must be between minimum_difficulty and maximum_difficulty",
            );
        }
        if self.reserve_for_known_percent > 90 {
            return invalid("reserve_for_known_percent", "must be at most 90");
        }
        if self.bans.bad_percent > 100 {
            return invalid("bans.invalid_percent", "must be at most 100");
        }
        if self.line_bytes_max < 1_024 {
            return invalid("line_bytes_max", "must be at least 1024");
        }
        self.listeners.iter().try_for_each(|one| self.check_listener(one))
    }

    /// Returns the name and value of every setting that must not be 0.
    fn must_be_positive(&self) -> Vec<(&'static str, u64)> {
        vec![
            ("minimum_difficulty", self.minimum_difficulty),
            ("target_share_interval_ms", self.target_share_interval_ms),
            ("hello_timeout_ms", self.hello_timeout_ms),
            ("idle_timeout_ms", self.idle_timeout_ms),
            ("write_timeout_ms", self.write_timeout_ms),
            ("ping_interval_ms", self.ping_interval_ms),
            ("no_quorum_wait_ms", self.no_quorum_wait_ms),
            ("job_refresh_ms", self.job_refresh_ms),
            ("verifier_threads", self.verifier_threads as u64),
            ("connections_max", self.connections_max as u64),
            ("connections_per_ip_max", self.connections_per_ip_max as u64),
            ("connections_per_network_max", self.connections_per_network_max as u64),
            ("connects_per_minute_per_ip_max", self.connects_per_minute_per_ip_max.into()),
            ("requests_before_authorization_max", self.requests_before_authorization_max.into()),
            ("unproven_requests_per_second", self.unproven_requests_per_second.into()),
            ("shares_in_flight_per_connection", self.shares_in_flight_per_connection as u64),
            ("unverified_shares_per_ip_max", self.unverified_shares_per_ip_max as u64),
            ("bans.window_ms", self.bans.window_ms),
            ("bans.shares_min", self.bans.shares_min),
            ("bans.duration_ms", self.bans.duration_ms),
            ("bans.ip_duration_ms", self.bans.ip_duration_ms),
            ("verification_queue_max", self.verification_queue_max as u64),
            ("credit_queue_max", self.credit_queue_max as u64),
            ("batch_shares_max", self.batch_shares_max as u64),
            ("batches_in_flight", self.batches_in_flight as u64),
        ]
    }

    fn check_listener(&self, listener: &Listener) -> Result<(), StratumError> {
        let invalid = |problem: String| {
            Err(StratumError::InvalidConfig {
                setting: "listeners",
                problem: format!("of {}: {problem}", listener.address),
            })
        };
        if listener.encryption != Encryption::Plain && self.certificate.is_none() {
            return invalid("TLS requires a certificate".to_owned());
        }
        let bounds = self.minimum_difficulty..=self.maximum_difficulty;
        match listener.starting_difficulty {
            Some(difficulty) if !bounds.contains(&difficulty) => invalid(format!(
                "starting difficulty {difficulty} must be between {} and {}",
                bounds.start(),
                bounds.end()
            )),
            _ => Ok(()),
        }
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

    /// Returns the time within which a miner must log in.
    pub(crate) fn hello_timeout(&self, protocol_max: Option<Duration>) -> Duration {
        let hello_timeout = Duration::from_millis(self.hello_timeout_ms);
        protocol_max.map_or(hello_timeout, |max| hello_timeout.min(max))
    }

    pub(crate) fn no_quorum_wait(&self) -> Duration {
        Duration::from_millis(self.no_quorum_wait_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_protocol_can_shorten_the_hello_timeout_but_not_extend_it() {
        let mut config = StratumConfig::new(Vec::new());
        let five = Some(Duration::from_secs(5));
        assert_eq!(config.hello_timeout(None).as_secs(), 20);
        assert_eq!(config.hello_timeout(five).as_secs(), 5);
        config.hello_timeout_ms = 3_000;
        assert_eq!(config.hello_timeout(five).as_secs(), 3);
    }

    #[test]
    fn defaults_are_valid_and_errors_name_the_invalid_setting() {
        let config = StratumConfig::new(vec![([127, 0, 0, 1], 0).into()]);
        config.check().unwrap();

        let problem = |change: fn(&mut StratumConfig)| {
            let mut bad = config.clone();
            change(&mut bad);
            bad.check().unwrap_err().to_string()
        };
        assert!(problem(|bad| bad.starting_difficulty = 1).contains("starting_difficulty"));
        assert!(problem(|bad| bad.listeners.clear()).contains("listeners"));
        assert!(problem(|bad| bad.verifier_threads = 0).contains("verifier_threads"));
        let percent_error = problem(|bad| bad.bans.bad_percent = 101);
        assert!(
            percent_error.contains("bans.invalid_percent") && percent_error.contains("at most 100")
        );
        let tls_error = problem(|bad| bad.listeners[0].encryption = Encryption::Both);
        assert!(tls_error.contains("127.0.0.1:0") && tls_error.contains("certificate"));
        let port_error = problem(|bad| bad.listeners[0].starting_difficulty = Some(1));
        assert!(port_error.contains("between 100"));
    }
}
