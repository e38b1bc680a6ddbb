//! Runs the operator's `raftpool cluster` commands through the CLI.

use std::process::{Output, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use raftpool_server::new_pool::Permit;
use serde_json::Value;

use super::{ClusterPool, Member};
use crate::command::ensure_contains;
use crate::processes::{executable, strings};
use crate::switches::CLOCK_FILE_VARIABLE;
use crate::wait;

/// Timeout of one command. Membership changes wait for the cluster, but only for a bounded time.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum time for which a command is retried across all nodes.
const RETRY_DEADLINE: Duration = Duration::from_secs(90);

/// The output of `raftpool cluster status`.
#[derive(Debug, Clone)]
pub struct Health {
    pub is_healthy: bool,
    /// The full JSON output.
    pub status: Value,
}

impl Health {
    /// Returns the ids of the voters.
    pub fn voters(&self) -> Vec<u64> {
        let nodes = self.status["nodes"].as_array().into_iter().flatten();
        let voters = nodes.filter(|node| node["is_voter"] == Value::Bool(true));
        voters.filter_map(|node| node["id"].as_u64()).collect()
    }

    /// Returns the ids of all members.
    pub fn ids(&self) -> Vec<u64> {
        let nodes = self.status["nodes"].as_array().into_iter().flatten();
        nodes.filter_map(|node| node["id"].as_u64()).collect()
    }
}

impl ClusterPool {
    pub(super) async fn create_ca(&self) -> Result<()> {
        let directory = self.root().join("authority").display().to_string();
        self.run_checked(&["cluster", "ca", "init", &directory]).await
    }

    pub(super) async fn issue_certificate(&self, member: &Member) -> Result<()> {
        let authority = self.root().join("authority").display().to_string();
        let (id, out) = (member.id.to_string(), member.certificates());
        let out = out.display().to_string();
        let mut arguments = vec!["cluster", "issue", &id, "--ca", &authority, "--out", &out];
        arguments.extend(self.options.renews_certificates.then_some("--with-ca"));
        self.run_checked(&arguments).await
    }

    /// Bootstraps the cluster on one node. Never retried on another node, which would create a
    /// second cluster.
    pub(super) async fn bootstrap(&self, first_node: &Member) -> Result<()> {
        first_node.process.permit(Permit::AnyWallet)?;
        let output = self.run_command_on(first_node, &["init"], &[]).await?;
        let last_error = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "cluster init: {last_error}");
        Ok(())
    }

    /// Runs `raftpool cluster COMMAND CONFIG ARGUMENTS` on each running node in turn until it
    /// succeeds or the deadline passes. All of these commands are idempotent.
    pub async fn retry_command(&self, command: &[&str], arguments: &[&str]) -> Result<()> {
        let (started, mut last_error) = (Instant::now(), "no node runs".to_owned());
        while started.elapsed() < RETRY_DEADLINE {
            for member in self.running().await {
                match self.run_command_on(&member, command, arguments).await {
                    Ok(output) if output.status.success() => return Ok(()),
                    Ok(output) => last_error = String::from_utf8_lossy(&output.stderr).into(),
                    Err(error) => last_error = format!("{error:#}"),
                }
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        bail!("cluster {command:?} {arguments:?}: not within {RETRY_DEADLINE:?}: {last_error}")
    }

    /// Runs `raftpool cluster COMMAND CONFIG ARGUMENTS` once on one node. Does not check the exit
    /// status.
    pub async fn run_command_on(
        &self,
        member: &Member,
        command: &[&str],
        arguments: &[&str],
    ) -> Result<Output> {
        let config = member.process.config_file().display().to_string();
        let mut all = vec!["cluster"];
        all.extend(command);
        all.push(&config);
        all.extend(arguments);
        self.run(&all).await
    }

    /// Returns the cluster's health as reported by the first member that responds.
    pub async fn health(&self) -> Result<Health> {
        let mut last_error = "no node runs".to_owned();
        for member in self.running().await {
            let command = self.run_command_on(&member, &["status"], &["--output", "json"]);
            let output = command.await?;
            let code = output.status.code();
            match serde_json::from_slice::<Value>(&output.stdout) {
                // The node is waiting to be added, or was removed.
                Ok(status) if status["is_member"] == Value::Bool(false) => {
                    last_error = format!("node {} is no member", member.id);
                }
                Ok(status) => {
                    let health_names = ["healthy", "degraded", "no_quorum"];
                    let expected =
                        code.and_then(|code| health_names.get(usize::try_from(code).ok()?));
                    ensure!(
                        expected.is_some_and(|name| status["health"] == **name),
                        "exit code {code:?} does not fit to {status}"
                    );
                    let is_healthy = code == Some(0);
                    return Ok(Health { is_healthy, status });
                }
                Err(_) => last_error = String::from_utf8_lossy(&output.stderr).into(),
            }
        }
        bail!("no node reports the cluster's status: {last_error}")
    }

    /// Waits until the ledgers of all nodes verify with the same digest at the same index.
    pub async fn wait_for_same_ledger(&self) -> Result<()> {
        wait::until_ok("all nodes have the same ledger", || async {
            let mut reports = Vec::new();
            for member in self.members() {
                reports.push(member.process.run_cli(&["ledger", "verify"], &[])?);
            }
            ensure!(reports.iter().all(|each| *each == reports[0]), "{reports:?}");
            ensure_contains(&reports[0], "every invariant holds")
        })
        .await
    }

    /// Waits until the cluster is healthy, and returns its status. Acknowledges any stray blocks
    /// caused by killed nodes.
    pub async fn wait_healthy(&self, deadline: Duration) -> Result<Health> {
        wait::until("the cluster is healthy", deadline, || async {
            let health = self.health().await?;
            if health.is_healthy {
                self.check_listeners(&health).await?;
                return Ok(Some(health));
            }
            let problems = health.status["problems"].to_string();
            if problems.contains("stray_blocks") {
                self.acknowledge_stray_blocks().await?;
            }
            // The timeout error includes this status.
            bail!("{}", health.status)
        })
        .await
    }

    /// Checks that every serving node has published its listeners.
    ///
    /// A status can be a second old and predate a restart, and a node reports that it serves miners
    /// before it writes the listeners to its addresses file.
    async fn check_listeners(&self, health: &Health) -> Result<()> {
        for member in self.running().await {
            let mut nodes = health.status["nodes"].as_array().into_iter().flatten();
            let is_serving = nodes.any(|node| node["id"] == member.id && node["serving"] == true);
            let addresses = member.process.addresses();
            let is_listening =
                addresses.is_some_and(|known| !known.stratum.is_empty() || !known.coins.is_empty());
            ensure!(
                is_listening || !is_serving,
                "node {} has no listener for miners yet",
                member.id
            );
        }
        Ok(())
    }

    async fn run_checked(&self, arguments: &[&str]) -> Result<()> {
        let output = self.run(arguments).await?;
        ensure!(
            output.status.success(),
            "raftpool {arguments:?}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        Ok(())
    }

    /// Runs `raftpool`, on the nodes' clock in a time lapse. Does not check the exit status.
    pub async fn run(&self, arguments: &[&str]) -> Result<Output> {
        let clock = self
            .options
            .time_lapse_from_ms
            .map(|_| (CLOCK_FILE_VARIABLE, self.network.clock_file()));
        let command = tokio::process::Command::new(executable()?)
            .args(strings(arguments))
            .envs(clock)
            .stdin(Stdio::null())
            .kill_on_drop(true)
            .output();
        tokio::time::timeout(COMMAND_TIMEOUT, command)
            .await
            .with_context(|| format!("raftpool {arguments:?}: not within {COMMAND_TIMEOUT:?}"))?
            .with_context(|| format!("run raftpool {arguments:?}"))
    }
}
