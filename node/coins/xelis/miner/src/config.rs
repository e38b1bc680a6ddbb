//! Miner configuration.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

/// Maximum length of a pool address quoted in an error.
const QUOTE_MAX_CHARS: usize = 80;

#[derive(Debug, Clone)]
pub struct MinerConfig {
    /// Pools in order of preference. The miner fails over to the next one, and returns to the first
    /// when it recovers.
    pub pools: Vec<PoolAddress>,
    /// Payout address.
    pub address: String,
    /// Name of this machine in the pool's statistics.
    pub worker: String,
    /// Options for the pool, such as `d=1000`; most miners send `x`.
    pub password: String,
    /// Number of hashing threads, at least one.
    pub threads: usize,
    /// Program name and version reported to the pool.
    pub agent: String,
    /// Starting nonce. It should be random, so that two miners behind one proxy do not try the same
    /// nonces.
    pub nonce_seed: u64,
    /// Fraction of each thread's time spent hashing, in (0, 1]. `None` disables throttling.
    pub throttle: Option<f32>,
    pub timing: Timing,
}

impl MinerConfig {
    /// Checks that there is at least one pool and one thread, and that the throttle is in range.
    pub fn validate(&self) -> Result<(), MinerError> {
        if self.pools.is_empty() {
            return Err(MinerError::NoPool);
        }
        if self.threads == 0 {
            return Err(MinerError::NoThread);
        }
        match self.throttle {
            Some(part) if !(part > 0.0 && part <= 1.0) => Err(MinerError::Throttle { part }),
            _ => Ok(()),
        }
    }
}

/// A miner's timeouts and delays. The defaults suit public pools.
#[derive(Debug, Clone)]
pub struct Timing {
    /// Timeout for establishing a connection.
    pub connect_timeout: Duration,
    /// Combined timeout for subscribing, authorizing and receiving the first job.
    pub handshake_timeout: Duration,
    /// Idle time after which a pool is considered dead. Pools ping about every 25 seconds.
    pub idle_timeout: Duration,
    /// How long a pool may leave shares unanswered or reject all of them before the miner tries the
    /// next one. It outlasts an election, and ends before a node gives up waiting for a quorum.
    pub accept_timeout: Duration,
    /// Initial delay after all pools have failed. It doubles up to [`Timing::backoff_max`].
    pub backoff_min: Duration,
    /// Maximum delay between passes over the pools.
    pub backoff_max: Duration,
    /// Interval at which the first pool is retried while mining on another one.
    pub return_interval: Duration,
    /// How long a shutdown waits for responses to outstanding shares.
    pub drain_timeout: Duration,
}

impl Default for Timing {
    fn default() -> Self {
        Self {
            connect_timeout: Duration::from_secs(5),
            handshake_timeout: Duration::from_secs(20),
            idle_timeout: Duration::from_secs(90),
            accept_timeout: Duration::from_secs(9),
            backoff_min: Duration::from_millis(500),
            backoff_max: Duration::from_secs(30),
            return_interval: Duration::from_secs(60),
            drain_timeout: Duration::from_secs(2),
        }
    }
}

/// A pool's host and port, parsed from `host:port` or `stratum+tcp://host:port`. IPv6 addresses are
/// written in brackets.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct PoolAddress {
    host: String,
    port: u16,
}

impl PoolAddress {
    /// Returns the host name or IP address, without brackets.
    pub fn host(&self) -> &str {
        &self.host
    }

    /// Returns the TCP port, which is never zero.
    pub fn port(&self) -> u16 {
        self.port
    }
}

impl FromStr for PoolAddress {
    type Err = MinerError;

    fn from_str(text: &str) -> Result<Self, MinerError> {
        let invalid = || MinerError::PoolAddress {
            text: text.chars().filter(|c| !c.is_control()).take(QUOTE_MAX_CHARS).collect(),
        };
        let rest = text.strip_prefix("stratum+tcp://").unwrap_or(text);
        let rest = rest.strip_suffix('/').unwrap_or(rest);
        let (host, port) = rest.rsplit_once(':').ok_or_else(invalid)?;
        // Integer parsing alone would also accept a sign.
        let is_number = port.bytes().all(|byte| byte.is_ascii_digit());
        let port = port.parse().ok().filter(|port| is_number && *port > 0).ok_or_else(invalid)?;
        let is_name = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_');
        let in_brackets = || host.strip_prefix('[')?.strip_suffix(']');
        let host = match in_brackets() {
            Some(inner) if inner.parse::<std::net::Ipv6Addr>().is_ok() => inner,
            None if !host.is_empty() && host.chars().all(is_name) => host,
            _ => return Err(invalid()),
        };
        Ok(Self { host: host.to_owned(), port })
    }
}

impl fmt::Display for PoolAddress {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.host.contains(':') {
            write!(formatter, "[{}]:{}", self.host, self.port)
        } else {
            write!(formatter, "{}:{}", self.host, self.port)
        }
    }
}

/// The reason why a miner cannot start.
#[derive(Debug, thiserror::Error)]
pub enum MinerError {
    #[error("at least one pool is required")]
    NoPool,
    #[error("at least one thread is required")]
    NoThread,
    #[error("invalid throttle {part}: expected a value above 0 and at most 1")]
    Throttle { part: f32 },
    #[error(
        "invalid pool address `{text}`: expected a host and port, such as pool.example.com:3333"
    )]
    PoolAddress {
        /// The input, truncated if it is long.
        text: String,
    },
    #[error("cannot start hashing thread {thread_idx}")]
    SpawnThread {
        thread_idx: usize,
        #[source]
        source: std::io::Error,
    },
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pool_addresses_round_trip() {
        for (text, shown) in [
            ("pool.example.com:3333", "pool.example.com:3333"),
            ("stratum+tcp://node-1:1225", "node-1:1225"),
            ("stratum+tcp://node-1:1225/", "node-1:1225"),
            ("127.0.0.1:65535", "127.0.0.1:65535"),
            ("[::1]:3333", "[::1]:3333"),
        ] {
            let address: PoolAddress = text.parse().unwrap();
            assert_eq!(address.to_string(), shown);
            assert_eq!(shown.parse::<PoolAddress>().unwrap(), address);
        }
        assert_eq!("[::1]:3333".parse::<PoolAddress>().unwrap().host(), "::1");
    }

    #[test]
    fn invalid_pool_addresses_are_rejected() {
        for text in [
            "",
            "pool",
            ":3333",
            "pool:",
            "pool:0",
            "pool:65536",
            "pool:x",
            "po ol:1",
            "::1:3333",
            "[pool]:1",
            "http://pool:1",
            "pool:1:2",
            "pool:+1",
        ] {
            assert!(text.parse::<PoolAddress>().is_err(), "`{text}` was taken");
        }
        let error = "\u{1b}[31m".repeat(1000).parse::<PoolAddress>().unwrap_err().to_string();
        assert!(error.len() < 200 && !error.contains('\u{1b}'), "{error}");
    }

    #[test]
    fn invalid_configurations_are_rejected() {
        let good = MinerConfig {
            pools: vec!["pool:1".parse().unwrap()],
            address: String::new(),
            worker: String::new(),
            password: String::new(),
            threads: 1,
            agent: String::new(),
            nonce_seed: 0,
            throttle: Some(1.0),
            timing: Timing::default(),
        };
        assert!(good.validate().is_ok());
        let error_for = |change: &dyn Fn(&mut MinerConfig)| {
            let mut bad = good.clone();
            change(&mut bad);
            bad.validate().unwrap_err()
        };
        let no_pool = error_for(&|bad| bad.pools.clear());
        assert!(matches!(no_pool, MinerError::NoPool));
        let no_thread = error_for(&|bad| bad.threads = 0);
        assert!(matches!(no_thread, MinerError::NoThread));
        for part in [0.0, -1.0, 1.01, f32::NAN] {
            let throttled = error_for(&|bad| bad.throttle = Some(part));
            assert!(matches!(throttled, MinerError::Throttle { .. }), "{part}");
        }
    }
}
