//! `raftpool loadgen`

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use clap::{Args, ValueEnum};
use raftpool_client::UsageError;
use raftpool_server::shutdown;
use raftpool_xelis_miner::PoolAddress;
use raftpool_xelis_miner::load::{
    LoadConfig, LoadProtocol, LoadTest, LoadTls, Mix, Rate, STALE_AGE_JOBS, Trust,
};
use serde_json::Value;

/// File descriptors needed in addition to the connections.
const OTHER_FILES: u64 = 64;

/// Upper bound for duration arguments, which keeps time arithmetic from overflowing.
const SECONDS_MAX: f64 = 1e6;

/// Load-test a pool with thousands of emulated miners
///
/// The emulated miners run in one process. They connect, receive jobs and submit shares without
/// hashing: they request difficulty 1, which every hash meets, so the pool does all the work. A
/// percentage of the shares can be stale, duplicate, low-difficulty or malformed. At the end of the
/// run, or on Ctrl-C, the command reports connection, response and job latencies, rejections by
/// reason, and its own resource usage. It only targets pools on this machine unless you pass
/// --i-own-this-pool.
#[derive(Debug, Args)]
pub struct LoadgenArgs {
    /// Pool node; repeat to spread the miners over several nodes
    #[arg(long = "pool", short = 'o', value_name = "HOST:PORT", required = true)]
    pools: Vec<String>,
    /// Mining address; repeat for several
    #[arg(long = "address", short = 'a', value_name = "ADDRESS", required = true)]
    addresses: Vec<String>,
    /// Mining protocol
    #[arg(long, value_enum, default_value_t = ProtocolName::Stratum)]
    protocol: ProtocolName,
    /// Number of worker names per address; miners share them because the pool stores each name
    /// permanently
    #[arg(long, value_name = "COUNT", default_value_t = 100)]
    workers: usize,
    /// Password for every miner, sent before the requested difficulty
    #[arg(long, short = 'p', default_value = "", hide_default_value = true)]
    password: String,
    /// Difficulty to request. At 1, every hash is a valid share, so no hashing is needed; the pool
    /// must allow it (`[stratum] minimum_difficulty = 1`). At 0, the pool chooses the difficulty
    /// and, unless it skips hash verification, rejects most shares as too low
    #[arg(long, default_value_t = 1)]
    difficulty: u64,
    /// Use TLS; requires --tls-ca or --tls-insecure
    #[arg(long)]
    tls: bool,
    /// PEM file with the certificates to trust
    #[arg(long, value_name = "FILE", requires = "tls", conflicts_with = "tls_insecure")]
    tls_ca: Option<PathBuf>,
    /// Accept any certificate, as many miners do
    #[arg(long, requires = "tls")]
    tls_insecure: bool,
    /// Server name to request and to verify in the certificate; defaults to the host of the first
    /// pool
    #[arg(long, value_name = "NAME", requires = "tls")]
    tls_name: Option<String>,
    /// Number of emulated miners
    #[arg(long, short = 'c', value_name = "COUNT", default_value_t = 100)]
    connections: usize,
    /// New connections per second; if omitted, limited only by --connecting
    #[arg(long, value_name = "RATE")]
    connects_per_second: Option<f64>,
    /// Maximum number of concurrent connection attempts when no rate is set
    #[arg(long, value_name = "COUNT", default_value_t = 256)]
    connecting: usize,
    /// Total shares per second across all miners. Shares are scheduled at random times, independent
    /// of the response time of the pool, and latencies are measured from these times. If omitted,
    /// the miners only receive jobs
    #[arg(long, value_name = "RATE")]
    shares_per_second: Option<f64>,
    /// Submit shares as fast as the pool responds, with --in-flight outstanding shares per miner
    #[arg(long, conflicts_with = "shares_per_second")]
    saturate: bool,
    /// Emulate miners with one third to three times this hashrate, at the difficulty that the pool
    /// assigns. Requires `--difficulty 0`, and `[stratum] verification = "cost-only"` on the pool
    #[arg(long, value_name = "HASHES_PER_SECOND", conflicts_with_all = ["shares_per_second", "saturate"])]
    hashrate: Option<f64>,
    /// Maximum number of outstanding shares per miner; always 1 with getwork, whose responses do
    /// not identify the share
    #[arg(long, value_name = "COUNT", default_value_t = 16)]
    in_flight: usize,
    /// Percentage of shares submitted for a stale job
    #[arg(long, value_name = "PERCENT", default_value_t = 0.0)]
    stale_percent: f64,
    /// Age of a stale job, in jobs; until that many jobs have arrived, a nonexistent job is used
    #[arg(long, value_name = "COUNT", default_value_t = STALE_AGE_JOBS)]
    stale_age_jobs: u64,
    /// Percentage of duplicate shares
    #[arg(long, value_name = "PERCENT", default_value_t = 0.0)]
    duplicate_percent: f64,
    /// Percentage of shares, and of miners, below the difficulty; these miners request
    /// --low-difficulty, which none of their shares meets
    #[arg(long, value_name = "PERCENT", default_value_t = 0.0)]
    low_percent: f64,
    /// Difficulty requested by the miners that submit low-difficulty shares; the pool limits it to
    /// a small part of the network difficulty
    #[arg(long, value_name = "DIFFICULTY", default_value_t = 1_000_000_000)]
    low_difficulty: u64,
    /// Percentage of shares with a malformed job ID or nonce
    #[arg(long, value_name = "PERCENT", default_value_t = 0.0)]
    malformed_percent: f64,
    /// Mean time after which a miner reconnects to the same node
    #[arg(long, value_name = "SECONDS")]
    reconnect_every: Option<f64>,
    /// Duration of the test, starting when every miner has attempted to connect
    #[arg(long, value_name = "SECONDS", default_value_t = 30.0)]
    duration: f64,
    /// Timeout for a connection's first job
    #[arg(long, value_name = "SECONDS", default_value_t = 20.0)]
    connect_timeout: f64,
    /// Number of source addresses (127.x.y.1), each in its own subnet, to stay below the
    /// per-address and per-network limits; 0 uses one per 20,000 miners
    #[arg(long, value_name = "COUNT", default_value_t = 0)]
    source_addresses: usize,
    /// Confirm that you own the pool; required for pools that are not on this machine
    #[arg(long)]
    i_own_this_pool: bool,
    /// Random seed; if omitted, one is generated and printed
    #[arg(long, value_name = "NUMBER")]
    seed: Option<u64>,
    /// Stop and print the report when standard input is closed
    #[arg(long)]
    exit_on_stdin_close: bool,
}

/// The protocol of the emulated miners.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum ProtocolName {
    /// JSON lines over TCP, used by nearly all miners
    Stratum,
    /// The daemon's WebSocket protocol on the HTTP listener, used by the official miner
    Getwork,
}

/// Runs the test, and returns its report as text and as JSON.
pub fn execute(args: &LoadgenArgs) -> anyhow::Result<(String, Value)> {
    let runtime = raftpool_server::system::runtime()?;
    let result = runtime.block_on(run(args));
    // Do not wait for the remaining tasks: a blocking read of standard input may never return.
    runtime.shutdown_background();
    result
}

async fn run(args: &LoadgenArgs) -> anyhow::Result<(String, Value)> {
    raftpool_server::system::log_to_stderr("warn");
    let config = configuration(args).await?;
    let files = config.connections as u64 + OTHER_FILES;
    if let Err(allowed) = raftpool_server::system::raise_open_file_limit(files) {
        bail!(
            "the open file limit is {allowed}, but {files} are needed: raise the limit with \
             `ulimit -n`, or use several processes"
        );
    }
    eprintln!("seed {}", config.seed);
    let load = LoadTest::start(config).context("cannot start the load test")?;
    let stopped = async {
        match shutdown::requested(args.exit_on_stdin_close).await {
            Ok(reason) => eprintln!("stopping: {reason}"),
            Err(error) => eprintln!("stopping: {error:#}"),
        }
    };
    let report = load.run(stopped).await;
    Ok((report.to_string(), serde_json::to_value(&report).context("cannot write the report")?))
}

async fn configuration(args: &LoadgenArgs) -> anyhow::Result<LoadConfig> {
    let mut pools = Vec::new();
    let mut first_host = None;
    for pool in &args.pools {
        let address: PoolAddress = pool.parse().context(UsageError("invalid --pool".into()))?;
        pools.push(resolve(&address).await?);
        first_host.get_or_insert_with(|| address.host().to_owned());
    }
    let tls = if args.tls {
        Some(LoadTls {
            trust: trust(args)?,
            server_name: args.tls_name.clone().or(first_host).unwrap_or_default(),
        })
    } else {
        None
    };
    let seconds = |option: &str, value: f64| {
        ensure!(
            (0.0..=SECONDS_MAX).contains(&value),
            UsageError(format!("invalid {option} {value}: expected 0 to {SECONDS_MAX} seconds"))
        );
        Ok(Duration::from_secs_f64(value))
    };
    let defaults = LoadConfig::new(pools, String::new());
    Ok(LoadConfig {
        is_own_pool: args.i_own_this_pool,
        protocol: match args.protocol {
            ProtocolName::Stratum => LoadProtocol::Stratum,
            ProtocolName::Getwork => LoadProtocol::Getwork,
        },
        tls,
        addresses: args.addresses.clone(),
        workers: args.workers,
        password: args.password.clone(),
        difficulty: args.difficulty,
        low_difficulty: args.low_difficulty,
        connections: args.connections,
        connects_per_second: args.connects_per_second,
        connecting_max: args.connecting,
        rate: match (args.shares_per_second, args.saturate) {
            (_, true) => Rate::Saturate,
            (Some(rate), false) => Rate::PerSecond(rate),
            (None, false) => args.hashrate.map_or(Rate::Idle, Rate::Hashrate),
        },
        in_flight_max: args.in_flight,
        mix: Mix {
            stale: args.stale_percent,
            duplicate: args.duplicate_percent,
            low: args.low_percent,
            malformed: args.malformed_percent,
        },
        stale_age_jobs: args.stale_age_jobs,
        reconnect_every: args
            .reconnect_every
            .map(|every| seconds("--reconnect-every", every))
            .transpose()?,
        duration: seconds("--duration", args.duration)?,
        connect_timeout: seconds("--connect-timeout", args.connect_timeout)?,
        source_addresses: args.source_addresses,
        agent: concat!("raftpool-loadgen/", env!("CARGO_PKG_VERSION")).into(),
        seed: args.seed.unwrap_or_else(rand::random),
        ..defaults
    })
}

async fn resolve(pool: &PoolAddress) -> anyhow::Result<SocketAddr> {
    let found = tokio::net::lookup_host((pool.host(), pool.port())).await;
    let mut found = found.with_context(|| format!("cannot resolve {pool}"))?;
    found.next().with_context(|| format!("cannot resolve {pool}: no address found"))
}

fn trust(args: &LoadgenArgs) -> anyhow::Result<Trust> {
    match (&args.tls_ca, args.tls_insecure) {
        (_, true) => Ok(Trust::Anything),
        (Some(file), false) => {
            let text =
                std::fs::read(file).with_context(|| format!("cannot read {}", file.display()))?;
            Ok(Trust::Pem(text))
        }
        (None, false) => bail!(UsageError("--tls requires --tls-ca FILE or --tls-insecure".into())),
    }
}
