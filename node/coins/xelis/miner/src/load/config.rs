//! Load test configuration, validated before the first connection.

use std::net::SocketAddr;
use std::time::Duration;

use super::tls::LoadTls;

/// Default age of a stale share's job. With one job per height, it is just beyond the three heights
/// for which Raftpool pays late work. With more jobs than heights, such a share may still be
/// credited.
pub const STALE_AGE_JOBS: u64 = 5;

/// Maximum number of emulated miners per process.
const CONNECTIONS_MAX: usize = 200_000;
/// Maximum number of source addresses. Each is in its own subnet.
const SOURCE_ADDRESSES_MAX: usize = 10_000;
/// Miners per source address if the number of addresses is not configured. An address has about
/// 28,000 ports.
const CONNECTIONS_PER_SOURCE: usize = 20_000;

/// The protocol used by the emulated miners.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LoadProtocol {
    /// JSON lines over TCP.
    Stratum,
    /// The daemon's WebSocket protocol, as used by the official miner. Responses do not identify
    /// their share, so each miner has at most one share in flight.
    Getwork,
}

/// The rate at which shares are submitted.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Rate {
    /// No shares. The miners only connect and receive jobs.
    Idle,
    /// Total shares per second across all miners, sent as a Poisson process that is independent of
    /// the pool's response time.
    PerSecond(f64),
    /// The rate of real miners with about this many hashes per second, at the difficulty that the
    /// pool assigns. Individual hashrates range from a third to three times this value.
    Hashrate(f64),
    /// Every miner always has the maximum number of shares in flight. This measures the pool's peak
    /// throughput, but the latencies mean little.
    Saturate,
}

/// Percentages of invalid shares by kind. The remainder is valid.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct Mix {
    /// Shares for expired jobs.
    pub stale: f64,
    /// Resubmitted shares.
    pub duplicate: f64,
    /// Shares below the difficulty. Every share is valid at difficulty 1, so this percentage of the
    /// miners requests a difficulty that none of their shares meets.
    pub low: f64,
    /// Shares with a malformed nonce or job.
    pub malformed: f64,
}

impl Mix {
    fn sum(&self) -> f64 {
        self.stale + self.duplicate + self.low + self.malformed
    }
}

/// Configuration of a load test.
#[derive(Debug, Clone)]
pub struct LoadConfig {
    /// The pool's nodes. Miners are spread evenly over them and fail over to the next one.
    pub pools: Vec<SocketAddr>,
    /// Confirms that the user operates every listed pool that is not on this machine.
    pub is_own_pool: bool,
    pub protocol: LoadProtocol,
    /// TLS settings, or `None` for plaintext.
    pub tls: Option<LoadTls>,
    /// Payout addresses, assigned round-robin. At least one is required.
    pub addresses: Vec<String>,
    /// Number of worker names per address, assigned round-robin.
    pub workers: usize,
    /// Password sent by every miner, followed by the requested difficulty.
    pub password: String,
    /// Difficulty to request, or 0 to request none.
    pub difficulty: u64,
    /// Difficulty requested by the miners that send low-difficulty shares.
    pub low_difficulty: u64,
    /// Number of emulated miners.
    pub connections: usize,
    /// Connection rate. With `None`, only [`LoadConfig::connecting_max`] limits it.
    pub connects_per_second: Option<f64>,
    /// Maximum number of concurrent connection attempts if no rate is set.
    pub connecting_max: usize,
    pub rate: Rate,
    /// Maximum number of shares per miner that await a response. Further shares are delayed, and
    /// the delay counts toward their latency.
    pub in_flight_max: usize,
    pub mix: Mix,
    /// Age of a stale share's job, in jobs. Until a miner has received that many, it uses a
    /// nonexistent job, which the pool rejects without hashing.
    pub stale_age_jobs: u64,
    /// Mean time after which a miner reconnects voluntarily.
    pub reconnect_every: Option<Duration>,
    /// Length of the measurement, which starts once every miner has tried to connect.
    pub duration: Duration,
    /// Timeout for connecting, up to the first job.
    pub connect_timeout: Duration,
    /// How long to wait for outstanding responses at the end.
    pub drain_timeout: Duration,
    /// Number of source addresses (127.x.y.1), each in its own subnet, so that a local pool does
    /// not treat all miners as one client. With 0, it follows from the number of miners.
    pub source_addresses: usize,
    /// Program name and version reported to the pool.
    pub agent: String,
    /// Seed for all random choices.
    pub seed: u64,
}

/// The reason why a load test cannot start.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    /// There is no pool, no address or no miner.
    #[error("a load test requires at least one {0}")]
    Missing(&'static str),
    /// A pool is not on this machine, and `is_own_pool` is not set.
    #[error("{0} is not on this machine; load testing a pool that you do not operate is an attack")]
    NotLoopback(SocketAddr),
    #[error("{name} must be between {minimum} and {maximum}")]
    OutOfBounds { name: &'static str, minimum: f64, maximum: f64 },
    #[error("the percentages of invalid shares total {0}, which exceeds 100")]
    Mix(f64),
    /// Source addresses work only with a local IPv4 pool.
    #[error("source addresses 127.x.y.1 cannot reach {0}")]
    SourceAddresses(SocketAddr),
    #[error("cannot set up TLS")]
    Tls(#[source] tokio_rustls::rustls::Error),
}

impl LoadConfig {
    /// Creates a configuration for one idle miner with default settings.
    pub fn new(pools: Vec<SocketAddr>, address: String) -> Self {
        Self {
            pools,
            is_own_pool: false,
            protocol: LoadProtocol::Stratum,
            tls: None,
            addresses: vec![address],
            workers: 100,
            password: String::new(),
            difficulty: 1,
            low_difficulty: 1_000_000_000,
            connections: 1,
            connects_per_second: None,
            connecting_max: 256,
            rate: Rate::Idle,
            in_flight_max: 16,
            mix: Mix::default(),
            stale_age_jobs: STALE_AGE_JOBS,
            reconnect_every: None,
            duration: Duration::from_secs(30),
            connect_timeout: Duration::from_secs(20),
            drain_timeout: Duration::from_secs(10),
            source_addresses: 0,
            agent: "raftpool-loadgen".into(),
            seed: 1,
        }
    }

    /// Validates the configuration and returns the first error.
    pub fn check(&self) -> Result<(), LoadError> {
        for (name, is_missing) in [
            ("pool", self.pools.is_empty()),
            ("address", self.addresses.is_empty()),
            ("connection", self.connections == 0),
        ] {
            if is_missing {
                return Err(LoadError::Missing(name));
            }
        }
        if let Some(remote) = self.pools.iter().find(|pool| !pool.ip().is_loopback())
            && !self.is_own_pool
        {
            return Err(LoadError::NotLoopback(*remote));
        }
        if self.source_addresses > 0
            && let Some(pool) = self.pools.iter().find(|pool| !supports_source_addresses(pool))
        {
            return Err(LoadError::SourceAddresses(*pool));
        }
        self.check_numbers()
    }

    fn check_numbers(&self) -> Result<(), LoadError> {
        let count = |name, count: usize, minimum: usize, maximum: usize| {
            check_range(name, count as f64, minimum as f64, maximum as f64)
        };
        let percent = |name, percent| check_range(name, percent, 0.0, 100.0);
        count("connections", self.connections, 1, CONNECTIONS_MAX)?;
        if let Some(rate) = self.connects_per_second {
            check_range("connections per second", rate, 0.001, 1e6)?;
        }
        let (connecting, sources) = (self.connecting_max, self.source_addresses);
        count("concurrent connection attempts", connecting, 1, 100_000)?;
        if let Rate::PerSecond(rate) = self.rate {
            check_range("shares per second", rate, 0.001, 1e6)?;
        }
        if let Rate::Hashrate(rate) = self.rate {
            check_range("hashes per second", rate, 0.001, 1e12)?;
        }
        count("shares in flight", self.in_flight_max, 1, 1_024)?;
        count("workers", self.workers, 1, 1_000_000)?;
        check_range("age of stale jobs", self.stale_age_jobs as f64, 1.0, 200.0)?;
        count("source addresses", sources, 0, SOURCE_ADDRESSES_MAX)?;
        percent("percentage of stale shares", self.mix.stale)?;
        percent("percentage of duplicate shares", self.mix.duplicate)?;
        percent("percentage of low-difficulty shares", self.mix.low)?;
        percent("percentage of malformed shares", self.mix.malformed)?;
        match self.mix.sum() {
            sum if sum > 100.0 => Err(LoadError::Mix(sum)),
            _ => Ok(()),
        }
    }

    /// Returns the number of miners that send low-difficulty shares. They are the lowest-numbered
    /// ones.
    pub(super) fn low_miners(&self) -> usize {
        // The result is at most `connections`, so the cast cannot overflow.
        (self.connections as f64 * self.mix.low / 100.0).ceil() as usize
    }

    /// Returns the number of source addresses to use. With 0, the OS chooses the address.
    pub(super) fn sources(&self) -> usize {
        let can_choose = self.pools.iter().all(supports_source_addresses);
        match self.source_addresses {
            0 if can_choose && self.connections > CONNECTIONS_PER_SOURCE => {
                self.connections.div_ceil(CONNECTIONS_PER_SOURCE)
            }
            configured => configured,
        }
    }
}

/// Returns whether `pool` is reachable from source addresses 127.x.y.1.
fn supports_source_addresses(pool: &SocketAddr) -> bool {
    pool.ip().is_loopback() && pool.is_ipv4()
}

fn check_range(
    name: &'static str,
    value: f64,
    minimum: f64,
    maximum: f64,
) -> Result<(), LoadError> {
    // This form also rejects NaN.
    if (minimum..=maximum).contains(&value) {
        return Ok(());
    }
    Err(LoadError::OutOfBounds { name, minimum, maximum })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(pool: &str) -> LoadConfig {
        LoadConfig::new(vec![pool.parse().unwrap()], "xet:a".into())
    }

    #[test]
    fn remote_pool_requires_is_own_pool() {
        assert!(config("127.0.0.1:1").check().is_ok());
        assert!(config("[::1]:1").check().is_ok());
        let mut remote = config("198.51.100.7:1");
        assert!(matches!(remote.check(), Err(LoadError::NotLoopback(_))));
        remote.is_own_pool = true;
        assert!(remote.check().is_ok());
        remote.source_addresses = 2;
        assert!(matches!(remote.check(), Err(LoadError::SourceAddresses(_))));
    }

    #[test]
    fn out_of_range_error_names_the_setting() {
        let error_for = |change: fn(&mut LoadConfig)| {
            let mut config = config("127.0.0.1:1");
            change(&mut config);
            config.check().unwrap_err().to_string()
        };
        assert!(error_for(|config| config.connections = 0).contains("connection"));
        assert!(error_for(|config| config.rate = Rate::PerSecond(f64::NAN)).contains("shares per"));
        assert!(error_for(|config| config.mix.low = -1.0).contains("low"));
        assert!(
            error_for(|config| (config.mix.low, config.mix.stale) = (60.0, 60.0)).contains("120")
        );
    }

    #[test]
    fn many_miners_use_several_source_addresses() {
        let mut config = config("127.0.0.1:1");
        assert_eq!(config.sources(), 0);
        config.connections = 50_000;
        assert_eq!(config.sources(), 3);
        config.source_addresses = 200;
        assert_eq!(config.sources(), 200);
        config.mix.low = 0.01;
        assert_eq!(config.low_miners(), 5);
    }
}
