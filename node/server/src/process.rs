//! Runs `raftpool` as a child process, for the demo and the system tests.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::process::{Child, Command};

/// A node's listen addresses, as written to `--addresses-file`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeAddresses {
    /// The default coin's mining listeners. Empty while the node is waiting to join a cluster.
    pub stratum: Vec<std::net::SocketAddr>,
    pub api: std::net::SocketAddr,
    /// The peer listener, or `None` on a standalone node.
    pub peer: Option<std::net::SocketAddr>,
    /// The health check listener, if enabled.
    #[serde(default)]
    pub health: Option<std::net::SocketAddr>,
    /// The name server's UDP and TCP address, if enabled.
    #[serde(default)]
    pub dns: Option<std::net::SocketAddr>,
    /// The admin panel's listener, if enabled.
    #[serde(default)]
    pub panel: Option<std::net::SocketAddr>,
    /// The mining listeners by coin name. A coin appears once the node mines it.
    #[serde(default)]
    pub coins: BTreeMap<String, Vec<std::net::SocketAddr>>,
}

/// A simulated network's addresses, as written to `--addresses-file`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DevnetAddresses {
    /// URL of the daemon.
    pub daemon: String,
    /// URL of the wallet.
    pub wallet: String,
    /// URL of the control interface.
    pub control: String,
    /// The wallet's own address.
    pub pool_address: String,
    /// URLs of all daemons, starting with `daemon`.
    #[serde(default)]
    pub daemons: Vec<String>,
    /// URLs of all wallets, starting with `wallet`.
    #[serde(default)]
    pub wallets: Vec<String>,
}

impl DevnetAddresses {
    /// Returns a node's daemon and wallet URLs, or the first ones if it has none of its own.
    pub fn urls_for_node(&self, node_id: u64) -> (&str, &str) {
        let backends = self.daemons.iter().zip(&self.wallets);
        let own = (1..).zip(backends).find(|(id, _)| *id == node_id);
        let (daemon, wallet) = own.map_or((&self.daemon, &self.wallet), |(_, own)| own);
        (daemon, wallet)
    }
}

/// A child process failed to start.
#[derive(Debug, thiserror::Error)]
pub enum ProcessError {
    /// The program or its log file could not be opened.
    #[error("cannot start `{name}`")]
    Start {
        name: String,
        #[source]
        source: io::Error,
    },
    /// The child exited before it was listening.
    #[error("`{name}` exited with {status}; last lines of its log {}:\n{tail}", log.display())]
    Exited {
        name: String,
        status: std::process::ExitStatus,
        log: PathBuf,
        /// The last lines of the log.
        tail: String,
    },
    /// The child did not report its addresses in time.
    #[error("`{name}` did not start listening within {waited:?}; see its log {}", log.display())]
    Timeout { name: String, waited: Duration, log: PathBuf },
}

/// A running child process. It exits when this is dropped, and also when the parent is killed,
/// because its standard input then closes.
#[derive(Debug)]
pub struct Process {
    name: String,
    child: Child,
    log: PathBuf,
}

impl Process {
    /// Starts `executable` with `arguments`, and appends its output to `log`.
    pub fn start(
        name: &str,
        executable: &Path,
        arguments: &[String],
        environment: &[(&str, &str)],
        log: &Path,
    ) -> Result<Self, ProcessError> {
        let failed = |source| ProcessError::Start { name: name.into(), source };
        let output = File::options().create(true).append(true).open(log).map_err(failed)?;
        let errors = output.try_clone().map_err(failed)?;
        let child = Command::new(executable)
            .args(arguments)
            .arg("--exit-on-stdin-close")
            .envs(environment.iter().copied())
            .stdin(Stdio::piped())
            .stdout(output)
            .stderr(errors)
            .kill_on_drop(true)
            .spawn()
            .map_err(failed)?;
        Ok(Self { name: name.into(), child, log: log.into() })
    }

    /// Waits until the child has written `file`, and parses it. Fails if the child exits or the
    /// deadline passes.
    pub async fn addresses<T: DeserializeOwned>(
        &mut self,
        file: &Path,
        deadline: Duration,
    ) -> Result<T, ProcessError> {
        let start = Instant::now();
        loop {
            // The file is renamed into place, so a file that parses is complete.
            if let Ok(text) = std::fs::read(file)
                && let Ok(addresses) = serde_json::from_slice(&text)
            {
                return Ok(addresses);
            }
            if let Some(error) = self.exit_error() {
                return Err(error);
            }
            if start.elapsed() > deadline {
                let (name, log) = (self.name.clone(), self.log.clone());
                return Err(ProcessError::Timeout { name, waited: deadline, log });
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    /// Returns an error that describes the child's exit, if it has exited.
    pub fn exit_error(&mut self) -> Option<ProcessError> {
        let status = self.child.try_wait().ok().flatten()?;
        let text = std::fs::read_to_string(&self.log).unwrap_or_default();
        let lines: Vec<&str> = text.lines().collect();
        let tail = lines[lines.len().saturating_sub(12)..].join("\n");
        Some(ProcessError::Exited { name: self.name.clone(), status, log: self.log.clone(), tail })
    }

    /// Returns the process ID while the child is running.
    pub fn id(&self) -> Option<u32> {
        self.child.id()
    }

    /// Kills the child to simulate a crash, and waits for it to exit.
    pub async fn kill(&mut self) {
        // An error means that it has already exited.
        let _ = self.child.kill().await;
    }

    /// Stops the child by closing its standard input, and waits. Kills it at the deadline.
    pub async fn stop(&mut self, deadline: Duration) -> Option<std::process::ExitStatus> {
        drop(self.child.stdin.take());
        match tokio::time::timeout(deadline, self.child.wait()).await {
            Ok(status) => status.ok(),
            Err(_) => {
                self.kill().await;
                None
            }
        }
    }

    /// Waits for the child to exit on its own.
    pub async fn wait(&mut self) -> io::Result<std::process::ExitStatus> {
        // `Child::wait` would close standard input, which stops the child.
        let stdin = self.child.stdin.take();
        let status = self.child.wait().await;
        drop(stdin);
        status
    }

    /// Returns the child's output so far.
    pub fn log_text(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap_or_default()
    }
}

/// Writes `addresses` to `file` atomically.
pub fn write_addresses(file: &Path, addresses: &impl Serialize) -> io::Result<()> {
    crate::host::files::write(file, &serde_json::to_vec_pretty(addresses)?)
}
