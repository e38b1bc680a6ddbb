//! A node process that tests can start, kill, suspend and query.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use raftpool_server::new_pool::Permit;
use raftpool_server::process::{NodeAddresses, Process};
use raftpool_store::stored_identity;
use reqwest::StatusCode;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use tokio::sync::Mutex;

use crate::hosts::Host;
use crate::miner::ScriptedMiner;
use crate::processes::{DEADLINE, executable, strings};

/// Timeout of an API request; a suspended node never responds.
const API_TIMEOUT: Duration = Duration::from_secs(10);

/// A node and its configuration file. The process may or may not be running.
pub struct NodeProcess {
    name: String,
    directory: PathBuf,
    environment: Vec<(String, String)>,
    /// The node's network namespace, if it differs from the test's.
    namespace: Option<String>,
    /// The binary to run; `None` for the one built for the tests.
    program: Option<PathBuf>,
    /// The coin whose API and mining ports are used; `None` for the default coin.
    pub(crate) coin: Option<String>,
    process: Mutex<Option<Process>>,
    has_started: AtomicBool,
    http: reqwest::Client,
}

impl NodeProcess {
    /// Creates a stopped node that is configured by `pool.toml` in `directory`. `name` names its
    /// log file, and `environment` is passed to each of its processes.
    pub fn new(name: &str, directory: &Path, environment: Vec<(String, String)>) -> Result<Self> {
        Ok(Self {
            name: name.into(),
            directory: directory.into(),
            environment,
            namespace: None,
            program: None,
            coin: None,
            process: Mutex::default(),
            has_started: AtomicBool::new(false),
            http: reqwest::Client::builder().timeout(API_TIMEOUT).build()?,
        })
    }

    /// Returns a view of this node that uses another coin's API and mining ports. The view cannot
    /// start or stop the process.
    pub fn for_coin(&self, coin: &str) -> Result<Self> {
        let mut view = Self::new(&self.name, &self.directory, Vec::new())?;
        view.coin = Some(coin.to_owned());
        Ok(view)
    }

    /// Runs the node on a separate host.
    #[must_use]
    pub fn on_host(mut self, host: &Host) -> Self {
        self.namespace = Some(host.namespace.clone());
        self
    }

    /// Runs the binary that is at `file` at each start.
    #[must_use]
    pub fn with_program(mut self, file: PathBuf) -> Self {
        self.program = Some(file);
        self
    }

    /// Starts the node, which must not be running, and waits until it listens. Only for its first
    /// start, a standalone node without a ledger gets a permit.
    pub async fn start(&self, environment: &[(&str, &str)]) -> Result<()> {
        let mut slot = self.process.lock().await;
        ensure!(slot.is_none(), "{} runs already", self.name);
        if !self.has_started.swap(true, Ordering::Relaxed)
            && !self.read_config()?.contains_key("cluster")
            && matches!(stored_identity(&self.data_directory()?), Ok(None))
        {
            self.permit(Permit::AnyWallet)?;
        }
        let mut process = self.spawn(environment)?;
        process.addresses::<NodeAddresses>(&self.addresses_file(), DEADLINE).await?;
        *slot = Some(process);
        Ok(())
    }

    /// Permits one new pool. Unlike `pool create`, this also accepts the configuration of the
    /// previous release, whose binary knows only [`Permit::AnyWallet`].
    pub fn permit(&self, permit: Permit) -> Result<()> {
        permit.give(&self.data_directory()?)
    }

    fn data_directory(&self) -> Result<PathBuf> {
        let config = self.read_config()?;
        let name = config.get("node").and_then(|node| node.get("data_directory")?.as_str());
        Ok(self.directory.join(name.context("no node.data_directory")?))
    }

    fn read_config(&self) -> Result<toml::Table> {
        Ok(std::fs::read_to_string(self.config_file())?.parse()?)
    }

    /// Starts the node without giving it a permit, expects it to exit, and returns its output.
    pub async fn start_expecting_failure(&self) -> Result<String> {
        let before = self.log().len();
        let mut process = self.spawn(&[])?;
        match tokio::time::timeout(DEADLINE, process.wait()).await {
            Ok(_) => {
                self.remove_addresses_file();
                Ok(self.log()[before..].to_owned())
            }
            Err(_) => bail!("{} started, but should have failed", self.name),
        }
    }

    fn spawn(&self, environment: &[(&str, &str)]) -> Result<Process> {
        self.remove_addresses_file();
        let arguments = strings(&[
            "run",
            &self.config_file().display().to_string(),
            &format!("--addresses-file={}", self.addresses_file().display()),
        ]);
        let common = self.environment.iter();
        let common = common.map(|(name, value)| (name.as_str(), value.as_str()));
        let environment: Vec<_> = common.chain(environment.iter().copied()).collect();
        let program = self.program.clone().map_or_else(executable, Ok)?;
        let (program, arguments) = self.command_on_host(program, arguments);
        let log = self.log_file();
        let started = Process::start(&self.name, &program, &arguments, &environment, &log);
        Ok(started?)
    }

    /// Wraps a command line so that it runs in the node's network namespace.
    fn command_on_host(&self, program: PathBuf, arguments: Vec<String>) -> (PathBuf, Vec<String>) {
        let Some(namespace) = &self.namespace else {
            return (program, arguments);
        };
        // `ip netns exec` execs the program, so the process id is the node's.
        let program = program.display().to_string();
        let prefix = strings(&["netns", "exec", namespace, &program]);
        (PathBuf::from(crate::hosts::PROGRAM), [prefix, arguments].concat())
    }

    /// Kills the node to simulate a crash.
    pub async fn kill(&self) {
        let mut slot = self.process.lock().await;
        self.remove_addresses_file();
        if let Some(mut process) = slot.take() {
            process.kill().await;
        }
    }

    /// Stops the node gracefully. Returns whether it exited cleanly.
    pub async fn stop(&self) -> bool {
        let mut slot = self.process.lock().await;
        let Some(mut process) = slot.take() else {
            return true;
        };
        let status = process.stop(DEADLINE).await;
        self.remove_addresses_file();
        status.is_some_and(|status| status.success())
    }

    /// Sends SIGTERM, as systemd does.
    pub async fn terminate(&self) -> Result<()> {
        self.signal(Signal::TERM).await
    }

    /// Waits for the node to exit and returns its exit code.
    pub async fn exit_code(&self) -> Result<Option<i32>> {
        let mut slot = self.process.lock().await;
        let mut process = slot.take().context("not running")?;
        let ended = tokio::time::timeout(DEADLINE, process.wait()).await;
        self.remove_addresses_file();
        match ended {
            Ok(status) => Ok(status?.code()),
            Err(_) => bail!("the node did not end; its log:\n{}", process.log_text()),
        }
    }

    /// Returns the HTTP status of `GET path` on the health listener.
    pub async fn probe(&self, path: &str) -> Result<u16> {
        Ok(self.get_diagnostics(path).await?.status().as_u16())
    }

    /// Returns the payout alarms with their details, which the site omits. Without any, returns the
    /// payout step.
    pub async fn payout_condition(&self) -> Result<String> {
        let path = match &self.coin {
            Some(coin) => format!("/api/v1/coins/{coin}/readyz"),
            None => "/readyz".to_owned(),
        };
        let readiness: Value = self.get_diagnostics(&path).await?.json().await?;
        let mut conditions = readiness["conditions"].as_array().into_iter().flatten();
        let detail = conditions.find(|it| it["name"] == "payouts").map(|it| &it["detail"]);
        Ok(detail.and_then(Value::as_str).with_context(|| readiness.to_string())?.to_owned())
    }

    async fn get_diagnostics(&self, path: &str) -> Result<reqwest::Response> {
        let addresses = self.addresses().context("the node does not run")?;
        let health = addresses.health.context("no health listener")?;
        Ok(self.http.get(format!("http://{health}{path}")).send().await?)
    }

    /// Waits for the node to exit.
    pub async fn wait_for_exit(&self) -> Result<()> {
        if self.is_running().await {
            self.exit_code().await?;
        }
        Ok(())
    }

    /// Returns whether the node is running, and cleans up if it has exited.
    pub async fn is_running(&self) -> bool {
        let mut slot = self.process.lock().await;
        if slot.as_mut().is_some_and(|process| process.exit_error().is_some()) {
            self.remove_addresses_file();
            *slot = None;
        }
        slot.is_some()
    }

    /// Suspends the process with SIGSTOP to simulate a frozen machine.
    pub async fn freeze(&self) -> Result<()> {
        self.signal(Signal::STOP).await
    }

    /// Resumes a suspended process.
    pub async fn thaw(&self) -> Result<()> {
        self.signal(Signal::CONT).await
    }

    /// Returns the process id if the node is running.
    pub async fn id(&self) -> Option<u32> {
        self.process.lock().await.as_ref().and_then(Process::id)
    }

    async fn signal(&self, signal: Signal) -> Result<()> {
        let slot = self.process.lock().await;
        let id = slot.as_ref().and_then(Process::id).context("not running")?;
        let pid = Pid::from_raw(i32::try_from(id)?).context("a process id")?;
        Ok(kill_process(pid, signal)?)
    }

    /// Returns the listeners from the node's addresses file, or `None` if it is not listening.
    pub fn addresses(&self) -> Option<NodeAddresses> {
        addresses_in(&self.addresses_file())
    }

    /// Returns the stratum address, or `None` if the node is not serving miners.
    pub fn stratum(&self) -> Option<SocketAddr> {
        let addresses = self.addresses()?;
        let listeners = match &self.coin {
            Some(coin) => addresses.coins.get(coin)?,
            None => &addresses.stratum,
        };
        listeners.first().copied()
    }

    /// Waits until the node serves miners, logs one in, and waits for its first job.
    pub async fn connect_miner(
        &self,
        address: &str,
        worker: &str,
        password: &str,
    ) -> Result<ScriptedMiner> {
        ScriptedMiner::connect(self.wait_for_stratum().await?, address, worker, password).await
    }

    /// Returns whether the node rejects a miner now, or does not even listen.
    pub async fn is_closed_to(&self, address: &str) -> bool {
        self.stratum().is_none() || self.connect_miner(address, "rig", "x").await.is_err()
    }

    /// Returns the API's JSON response to `GET path`. Fails on an error status.
    pub async fn api(&self, path: &str) -> Result<Value> {
        let found = self.api_if_found(path).await?;
        found.with_context(|| format!("{path} is not found"))
    }

    /// Like `api`, but returns `None` on 404.
    pub async fn api_if_found(&self, path: &str) -> Result<Option<Value>> {
        let path = match &self.coin {
            Some(coin) => raftpool_api::paths::for_coin(path, coin),
            None => path.to_owned(),
        };
        let api = self.addresses().context("the node does not run")?.api;
        let response = self.http.get(format!("http://{api}{path}")).send().await?;
        if response.status() == StatusCode::NOT_FOUND {
            return Ok(None);
        }
        Ok(Some(response.error_for_status()?.json().await?))
    }

    /// Returns all metrics in the Prometheus text format.
    pub async fn metrics(&self) -> Result<String> {
        Ok(self.get_diagnostics("/metrics").await?.error_for_status()?.text().await?)
    }

    /// Returns the value of a metric, or 0 if it does not exist. If `name` has no labels, returns
    /// the sum over all label sets.
    pub async fn metric(&self, name: &str) -> Result<f64> {
        let text = self.metrics().await?;
        let values = text.lines().filter_map(|line| {
            let (full_name, value) = line.rsplit_once(' ')?;
            let is_match = full_name == name || full_name.split('{').next() == Some(name);
            is_match.then(|| value.parse::<f64>().ok()).flatten()
        });
        Ok(values.sum())
    }

    /// Returns the process's resident memory.
    pub async fn resident_bytes(&self) -> Result<u64> {
        let id = self.id().await.context("the node does not run")?;
        let status = std::fs::read_to_string(format!("/proc/{id}/status"))?;
        let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
        let kib = line.and_then(|rest| rest.trim().strip_suffix(" kB"));
        let kib: u64 = kib.context("VmRSS")?.trim().parse()?;
        Ok(1_024 * kib)
    }

    /// Runs `raftpool ledger verify` on the stopped node. Fails if a ledger invariant is violated.
    pub fn verify_ledger(&self) -> Result<()> {
        let verified = self.run_cli(&["ledger", "verify"], &[]);
        verified.map(drop).context("the ledger does not verify")
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn config_file(&self) -> PathBuf {
        self.directory.join("pool.toml")
    }

    /// Replaces `from`, which must occur, in the configuration file.
    pub fn replace_in_config(&self, from: &str, to: &str) -> Result<()> {
        let text = std::fs::read_to_string(self.config_file())?;
        ensure!(text.contains(from), "`{from}` is not in {text}");
        Ok(std::fs::write(self.config_file(), text.replace(from, to))?)
    }

    pub fn append_to_config(&self, sections: &str) -> Result<()> {
        let text = std::fs::read_to_string(self.config_file())?;
        Ok(std::fs::write(self.config_file(), text + sections)?)
    }

    /// Returns the node's output across all its starts.
    pub fn log(&self) -> String {
        let bytes = std::fs::read(self.log_file()).unwrap_or_default();
        String::from_utf8_lossy(&bytes).into_owned()
    }

    fn log_file(&self) -> PathBuf {
        self.directory.join(format!("{}.log", self.name))
    }

    /// Returns the file to which the node writes its listen addresses.
    pub fn addresses_file(&self) -> PathBuf {
        self.directory.join(format!("{}.json", self.name))
    }

    /// The file of an exited process lists ports that may be reassigned.
    fn remove_addresses_file(&self) {
        let _ = std::fs::remove_file(self.addresses_file());
    }
}

/// Reads a node's addresses file. Returns `None` if the node is not listening.
pub fn addresses_in(file: &Path) -> Option<NodeAddresses> {
    let text = std::fs::read(file).ok()?;
    // The file is renamed into place, so a file that parses is complete.
    serde_json::from_slice(&text).ok()
}
