//! Three nodes that share the daemon, and poll at the default intervals. Each has its own wallet,
//! because a wallet can hang when two nodes reconnect it at the same time.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, executable};
use raftpool_tests::wait;
use serde_json::{Value, json};
use tokio::process::Command;

use super::programs::{Daemon, RPC_PASSWORD, RPC_USERNAME, Wallet};
use crate::fixtures::disaster::complete_backups;
use crate::fixtures::health::run_command;
use crate::fixtures::join::{PATIENT, address, invite, wait_for_members};

const NODES: [&str; 3] = ["node-1", "node-2", "node-3"];

pub(super) struct Pool {
    nodes: Vec<NodeProcess>,
    root: PathBuf,
}

impl Pool {
    /// Writes the first node's configuration, which the others receive when they join.
    pub(super) fn configure(root: &Path, daemon: &Daemon, wallet: &Wallet) -> Result<Self> {
        let crash_file = root.join("crash").display().to_string();
        let mut nodes = Vec::new();
        for name in NODES {
            std::fs::create_dir(root.join(name))?;
            let environment = vec![("RAFTPOOL_TEST_CRASH_FILE".to_owned(), crash_file.clone())];
            nodes.push(NodeProcess::new(name, &root.join(name), environment)?);
        }
        let password_file = root.join("wallet-password");
        std::fs::write(&password_file, RPC_PASSWORD)?;
        std::fs::write(nodes[0].config_file(), configuration(daemon, wallet, &password_file))?;
        Ok(Self { nodes, root: root.to_owned() })
    }

    pub(super) fn first(&self) -> &NodeProcess {
        &self.nodes[0]
    }

    /// Ignores the findings about this host.
    pub(super) fn check_doctor(&self) -> Result<()> {
        let (_, report) = run_command(self.first(), &["doctor"], &[])?;
        for subject in ["daemon:", "wallet:"] {
            let findings: Vec<&str> = report
                .lines()
                .filter(|line| line.split_whitespace().nth(1) == Some(subject))
                .collect();
            ensure!(!findings.is_empty(), "`{subject}` is not in: {report}");
            for finding in findings {
                ensure!(finding.starts_with("fine") || finding.starts_with("note"), "{finding}");
            }
        }
        Ok(())
    }

    pub(super) async fn start(&self, peer_wallets: &[Wallet; 2]) -> Result<()> {
        let first = self.first();
        first.start(&[]).await?;
        first.wait_for_stratum().await?;
        let options = ["--address", &address()?, "--count=2", "--miner-host=127.0.0.1"];
        let invitations = invite(first, &options)?;
        first.stop().await;
        first.start(&PATIENT).await?;
        for ((node, invitation), wallet) in
            self.nodes[1..].iter().zip(&invitations).zip(peer_wallets)
        {
            let (address, url) = (address()?, wallet.rpc.url());
            let options =
                [invitation.as_str(), "--address", &address, "--wallet", &url, "--no-start"];
            node.run_cli(&["cluster", "join"], &options)?;
            node.start(&[]).await?;
        }
        wait_for_members(first, &[(1, true), (2, true), (3, true)]).await
    }

    /// Mines one share for each address. Only the last one solves a block.
    pub(super) async fn mine_block(&self, addresses: &[&str], difficulty: u64) -> Result<()> {
        for address in addresses {
            let connect = || self.first().connect_miner(address, "rig", "d=1");
            let mut miner = wait::until_ok("the miner gets a job", connect).await?;
            if Some(address) == addresses.last() {
                // A node on a busy machine may release its miners for a moment.
                while submit_block(&mut miner, difficulty).await.is_err() {
                    miner = wait::until_ok("the miner reconnects", connect).await?;
                }
                miner.read_responses().await?;
            } else {
                miner.withhold_blocks(difficulty).await?;
            }
            ensure!(miner.accepted == 1, "the pool rejected a share: {:?}", miner.rejected);
        }
        Ok(())
    }

    /// Makes the first node that reaches this step of a payout abort.
    pub(super) fn request_crash(&self, step: &str) -> Result<()> {
        Ok(std::fs::write(self.root.join("crash"), step)?)
    }

    /// Returns the node that has crashed on request, and another one.
    pub(super) async fn dead_and_survivor(&self) -> Result<(&NodeProcess, &NodeProcess)> {
        ensure!(!self.root.join("crash").exists(), "no node has reached that step");
        for (node, next) in self.nodes.iter().zip(self.nodes.iter().cycle().skip(1)) {
            if !node.is_running().await {
                return Ok((node, next));
            }
        }
        bail!("all nodes are running")
    }

    /// Returns the findings that `payout reconcile` prints.
    pub(super) async fn audit(&self) -> Result<Value> {
        let socket = self.root.join(NODES[0]).join("data/admin.sock");
        let client = reqwest::Client::builder().unix_socket(socket).build()?;
        Ok(client
            .get("http://localhost/admin/v1/payouts/reconciliation")
            .send()
            .await?
            .json()
            .await?)
    }

    /// Returns the path of a new backup.
    pub(super) fn back_up(&self) -> Result<String> {
        self.first().run_cli(&["backup", "create"], &[])?;
        let name = complete_backups(self.first())?.pop().context("there is no backup")?;
        Ok(self.root.join(NODES[0]).join("backups").join(name).display().to_string())
    }

    pub(super) async fn kill(&self) {
        for node in &self.nodes {
            node.kill().await;
        }
    }

    /// Replaces the ledger of the first node, and starts it alone.
    pub(super) async fn restore(&self, backup: &str) -> Result<()> {
        std::fs::remove_dir_all(self.root.join(NODES[0]).join("data"))?;
        self.first().run_cli(&["backup", "restore"], &[backup])?;
        self.first().start(&[]).await?;
        self.first().wait_for_stratum().await.map(drop)
    }

    /// Runs `payout recover`, which has no deadline of its own.
    pub(super) async fn recover(&self) -> Result<()> {
        let log = self.root.join("recover.log");
        let output = File::create(&log)?;
        let mut command = Command::new(executable()?)
            .args(["payout", "recover", "--yes"])
            .arg(self.first().config_file())
            .stdout(output.try_clone()?)
            .stderr(output)
            .kill_on_drop(true)
            .spawn()?;
        match tokio::time::timeout(3 * DEADLINE, command.wait()).await {
            Ok(Ok(status)) if status.success() => Ok(()),
            _ => bail!("payout recover did not succeed:\n{}", std::fs::read_to_string(log)?),
        }
    }

    /// Returns each node's last warnings and what it waits for, which name any rejected call.
    pub(super) fn diagnosis(&self) -> String {
        let describe = |node: &NodeProcess| {
            let log = node.log();
            let warnings: Vec<&str> = log
                .lines()
                .filter(|line| line.contains("WARN") || line.contains("ERROR"))
                .collect();
            let last = warnings[warnings.len().saturating_sub(5)..].join("\n");
            let (_, status) = run_command(node, &["payout", "status"], &[]).unwrap_or_default();
            format!("\n{}:\n{last}\n{status}", node.name())
        };
        self.nodes.iter().map(describe).collect()
    }
}

/// Waits until a node logs a response that it cannot read, and returns that line. The node itself
/// would keep retrying.
pub(super) async fn unexpected_response(root: &Path) -> String {
    loop {
        for name in NODES {
            let file = root.join(name).join(format!("{name}.log"));
            let log = std::fs::read_to_string(file).unwrap_or_default();
            if let Some(line) = log.lines().find(|line| line.contains("unexpected response to")) {
                return format!("{name}: {line}");
            }
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// Searches for a block and submits it. The connection is kept alive, because an unlucky search can
/// outlast the pool's idle timeout.
async fn submit_block(miner: &mut ScriptedMiner, difficulty: u64) -> Result<()> {
    loop {
        miner.send(&json!({"id": 1, "method": "mining.pong"})).await?;
        while miner.read_within(Duration::from_millis(1)).await?.is_some() {}
        for _ in 0..100 {
            let attempt = miner.hash_next_nonce()?;
            if attempt.meets(difficulty)? {
                return miner.submit(attempt.nonce).await.map(drop);
            }
        }
    }
}

fn configuration(daemon: &Daemon, wallet: &Wallet, password_file: &Path) -> String {
    let (address, daemon, wallet) = (&wallet.address, daemon.rpc.url(), wallet.rpc.url());
    format!(
        r#"[pool]
network = "devnet"
address = "{address}"
[node]
data_directory = "data"
[daemon]
urls = ["{daemon}"]
peers_needed = false
[wallet]
url = "{wallet}"
username = "{RPC_USERNAME}"
password_file = {password_file:?}
[stratum]
listen = ["127.0.0.1:0"]
minimum_difficulty = 1
[api]
listen = "127.0.0.1:0"
requests_per_minute_per_ip_max = 0
[health]
listen = "127.0.0.1:0"
[backup]
directory = "backups"
# The restore must find the payout in the wallet's history alone.
after_payouts = false
[log]
filter = "info,openraft=error,raftpool_payout=debug,raftpool_xelis_chain=debug"
"#
    )
}
