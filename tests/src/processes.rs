//! A single-node pool as real processes: a simulated network and a node that tests can kill and
//! restart.

use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use raftpool_xelis_devnet::{Dialect, MAINNET_TOPOHEIGHT_GAP};
use raftpool_xelis_pow::Algorithm;
use serde_json::Value;
use tempfile::TempDir;

use crate::devnet::SimulatedNetwork;
use crate::node::NodeProcess;
use crate::{configuration, wait};

/// Maximum time for a process to start or a condition to become true, allowing for a busy machine.
pub const DEADLINE: Duration = Duration::from_secs(60);

/// Valid test network addresses with no particular owner.
pub const MINERS: [&str; 2] = [
    "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca",
    "xet:gpw20kcesg7dfpxwvwtrmj7ygumysq92xv3wl4fpr7327yhcaywqqjdh97c",
];

/// Configuration of a test pool.
#[derive(Debug, Clone)]
pub struct PoolOptions {
    pub network_difficulty: u64,
    /// Response dialect of the simulated daemon and wallet.
    pub dialect: Dialect,
    /// Proof-of-work algorithm of the simulated network.
    pub algorithm: Algorithm,
    /// Additional arguments for `raftpool devnet`.
    pub network_arguments: Vec<String>,
    /// Listen address of the simulated network.
    pub network_host: IpAddr,
    /// Number of daemons, each with a wallet. Node N uses the Nth, or the first if there are fewer.
    pub backends: u8,
    /// Heights until a block is stable.
    pub stable_depth: u64,
    /// How far the topoheight is above the height. With a gap, the daemons are pruned.
    pub topoheight_gap: u32,
    /// Interval between foreign blocks; with 0, the test produces every block.
    pub foreign_block_every_ms: u64,
    /// Starting difficulty of every worker.
    pub share_difficulty: u64,
    /// Whether shares are verified by hashing.
    pub hashing: bool,
    /// Minimum balance for a payout.
    pub payout_threshold_atomic: u64,
    /// Minimum time between payouts.
    pub payout_interval_ms: u64,
    /// PPLNS fee in basis points.
    pub pplns_fee_bps: u32,
    /// Timeout of a wallet request.
    pub wallet_timeout_ms: u64,
    /// How long a node reports not ready after SIGTERM before it disconnects its miners.
    pub stop_wait_ms: u64,
    /// Share verification threads per node.
    pub verifier_threads: usize,
    /// Adds a getwork listener and enables TLS on the mining ports, with the certificate from
    /// [`crate::tls`].
    pub has_tls: bool,
    /// Whether cluster members serve DNS for `pool.example`, in which node N is 192.0.2.N.
    pub has_dns: bool,
    /// Maximum miner connections, both in total and per address.
    pub connections_max: usize,
    /// Enables accounts and the panel, with a shared key file; see [`crate::account`].
    pub has_accounts: bool,
    /// Additional sections for every node's configuration.
    pub sections: String,
}

impl PoolOptions {
    /// Removes the topoheight gap, for released binaries and their recorded ledgers. Releases up to
    /// 0.7.0 cannot orphan a block with it, and their ledgers continue from low topoheights.
    #[must_use]
    pub fn without_gap(self) -> Self {
        Self { topoheight_gap: 0, ..self }
    }
}

impl Default for PoolOptions {
    fn default() -> Self {
        Self {
            network_difficulty: 10_000_000_000,
            dialect: Dialect::default(),
            algorithm: Algorithm::V3,
            network_arguments: Vec::new(),
            network_host: Ipv4Addr::LOCALHOST.into(),
            backends: 1,
            stable_depth: 24,
            topoheight_gap: MAINNET_TOPOHEIGHT_GAP,
            foreign_block_every_ms: 0,
            share_difficulty: 1_000,
            hashing: false,
            payout_threshold_atomic: 1_000_000,
            payout_interval_ms: 200,
            pplns_fee_bps: 100,
            wallet_timeout_ms: 5_000,
            stop_wait_ms: 500,
            verifier_threads: 1,
            has_tls: false,
            has_dns: false,
            connections_max: 1_000,
            has_accounts: false,
            sections: String::new(),
        }
    }
}

/// A simulated network and a standalone node.
pub struct Pool {
    directory: TempDir,
    pub node: NodeProcess,
    pub network: SimulatedNetwork,
}

impl Pool {
    /// Starts the network and the node. A startup error includes the tail of the process's log.
    pub async fn start(options: PoolOptions) -> Result<Self> {
        let directory = tempfile::tempdir().context("make a directory")?;
        let network = SimulatedNetwork::start(directory.path(), &options).await?;
        let text = configuration::standalone(&options, &network.addresses, network.password_file());
        let node = NodeProcess::new("node", directory.path(), Vec::new())?;
        std::fs::write(node.config_file(), text).context("write the configuration")?;
        node.start(&[]).await?;
        Ok(Self { directory, node, network })
    }

    /// Starts the node, which must not be running, and waits until it listens.
    pub async fn start_node(&mut self, environment: &[(&str, &str)]) -> Result<()> {
        self.node.start(environment).await
    }

    /// Kills the node to simulate a crash.
    pub async fn kill_node(&mut self) {
        self.node.kill().await;
    }

    /// Stops the node gracefully. Returns whether it exited cleanly.
    pub async fn stop_node(&mut self) -> bool {
        self.node.stop().await
    }

    /// Returns the stratum address.
    pub fn stratum(&self) -> std::net::SocketAddr {
        self.node.stratum().expect("a node was started")
    }

    /// Returns the API's JSON response to `GET path`. Fails on an error status.
    pub async fn api(&self, path: &str) -> Result<Value> {
        self.node.api(path).await
    }

    /// Sends a request to the simulated network's control endpoint.
    pub async fn control(&self, action: &str, body: Value) -> Result<Value> {
        self.network.control(action, body).await
    }

    /// Returns the full state of the simulated network, which is the oracle of the payout tests.
    pub async fn network_state(&self) -> Result<Value> {
        self.network.state().await
    }

    /// Runs `raftpool ledger verify` on the stopped node. Fails if a ledger invariant is violated.
    pub fn verify_ledger(&self) -> Result<()> {
        self.node.verify_ledger()
    }

    pub fn config_file(&self) -> PathBuf {
        self.node.config_file()
    }

    /// Returns the node's output across all its starts.
    pub fn node_log(&self) -> String {
        self.node.log()
    }

    /// Returns the directory with the processes' files, which is removed on drop.
    pub fn directory(&self) -> &Path {
        self.directory.path()
    }

    /// Polls `path` until `probe` returns a value. The timeout error includes the tail of the
    /// node's log.
    pub async fn api_until<T>(
        &self,
        description: &str,
        path: &str,
        probe: impl Fn(&Value) -> Option<T>,
    ) -> Result<T> {
        let probe = &probe;
        wait::until(description, DEADLINE, || async move { Ok(probe(&self.api(path).await?)) })
            .await
            .with_context(|| tail(&self.node_log(), 30))
    }
}

/// Returns the last `count` lines.
pub fn tail(text: &str, count: usize) -> String {
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(count)..].join("\n")
}

/// Returns the path of `raftpool-under-test`, which is `raftpool` with the test hooks of
/// [`crate::switches`]. `RAFTPOOL_BENCH_BINARY` can name another binary: an optimised build for the
/// full suite, or a release build for benchmarks.
pub fn executable() -> Result<PathBuf> {
    if let Some(binary) = std::env::var_os("RAFTPOOL_BENCH_BINARY") {
        return Ok(binary.into());
    }
    let test = std::env::current_exe().context("find this test's file")?;
    // The test lies somewhere below the profile's directory; the depth is cargo's own affair.
    let mut paths = test.ancestors().skip(1).map(|directory| directory.join("raftpool-under-test"));
    paths
        .find(|path| path.is_file())
        .context("raftpool-under-test is not built; `cargo test --workspace --test NAME` builds it")
}

/// Returns the path of `raftpool`, which has no test hooks, or the binary that
/// `RAFTPOOL_BENCH_BINARY` names.
pub fn production_executable() -> Result<PathBuf> {
    let mut path = executable()?;
    if path.ends_with("raftpool-under-test") {
        path.set_file_name("raftpool");
    }
    if !path.is_file() {
        bail!("{} is not built; `make build` builds it", path.display());
    }
    Ok(path)
}

/// Returns a process's memory without mapped files, which the kernel loads and evicts as it sees fit.
pub fn anonymous_kib(process_id: u32) -> Result<u64> {
    let status = std::fs::read_to_string(format!("/proc/{process_id}/status"))?;
    let value = status.lines().find_map(|line| line.strip_prefix("RssAnon:"));
    Ok(value.context("the process has exited")?.trim_end_matches("kB").trim().parse()?)
}

/// Returns the user and system time of a process or thread, from its directory under `/proc`.
pub fn cpu_seconds(directory: &Path) -> Result<f64> {
    const TICKS_PER_SECOND: f64 = 100.0;
    let stat = std::fs::read_to_string(directory.join("stat"))?;
    let (_, fields) = stat.rsplit_once(')').context("the name of the process")?;
    let ticks = fields.split_whitespace().skip(11).take(2).map(str::parse::<f64>);
    Ok(ticks.sum::<Result<f64, _>>()? / TICKS_PER_SECOND)
}

pub(crate) fn strings(arguments: &[&str]) -> Vec<String> {
    arguments.iter().map(|argument| (*argument).to_owned()).collect()
}
