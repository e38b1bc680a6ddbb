//! Follows the manual with the Debian package, as root and with the service's unprivileged user.
//!
//! Each host is a disposable copy of this machine (`tests/testdata/host`), in which a script stands in
//! for systemd. The commands come from the manual, with only its placeholders substituted.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::files::repository;
use raftpool_tests::hosts::{Hosts, PROGRAM, in_namespace};
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{MINERS, PoolOptions, executable};
use raftpool_tests::wait;
use serde_json::json;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child, Command};

const CONFIG: &str = "/etc/raftpool/raftpool.toml";
const COMMAND_TIMEOUT: Duration = Duration::from_secs(180);
/// The default minimum share difficulty, so that every share is a block.
const DIFFICULTY: u64 = 1_000;

/// Returns the commands under a heading of the manual, each with the host that its block names.
fn commands(page: &str, heading: &str) -> Result<Vec<(String, String)>> {
    let text = std::fs::read_to_string(repository().join("docs").join(page))?;
    let (_, rest) = text.split_once(&format!("# {heading}\n")).context("no such heading")?;
    let section = rest.split("\n#").next().unwrap_or_default();
    let mut commands = Vec::new();
    for block in section.split("```").skip(1).step_by(2) {
        let mut lines = block.lines().map(str::trim).filter(|line| !line.is_empty());
        let host = lines.next().and_then(|head| head.strip_prefix("sh ")).context("no host")?;
        commands.extend(lines.map(|line| (host.to_owned(), line.to_owned())));
    }
    ensure!(!commands.is_empty(), "no commands under `{heading}`");
    Ok(commands)
}

struct Operator {
    hosts: Hosts,
    directory: PathBuf,
    network: SimulatedNetwork,
    /// The process that keeps each host alive, by host number minus one.
    machines: Vec<Child>,
    invitations: VecDeque<String>,
    /// The version of the package to install.
    version: String,
}

impl Operator {
    async fn start(hosts: Hosts, directory: &Path) -> Result<Self> {
        let options = PoolOptions {
            network_host: hosts.own_ip(),
            network_difficulty: DIFFICULTY,
            ..PoolOptions::default()
        };
        let network = SimulatedNetwork::start(directory, &options).await?;
        let names = format!("127.0.0.1 localhost\n{} node-1.pool.example\n", hosts.host(1).ip);
        std::fs::write(directory.join("hosts"), names)?;
        let (machines, invitations, version) = Default::default();
        Ok(Self { hosts, directory: directory.into(), network, machines, invitations, version })
    }

    async fn release_package(&mut self, revision: u32) -> Result<()> {
        let output = Command::new(repository().join("ops/bin/debian-package.sh"))
            .args(["--development", "--revision", &revision.to_string(), "--binary"])
            .args([executable()?.with_file_name("raftpool"), self.directory.join("packages")])
            .env("DPKG_DEB_COMPRESSOR_TYPE", "none")
            .output()
            .await?;
        ensure!(output.status.success(), "{}", text_of(&output));
        self.version = format!("{}-{revision}", env!("CARGO_PKG_VERSION"));
        Ok(())
    }

    /// Starts a host with nothing but the package. An earlier host with this number is destroyed.
    async fn provision(&mut self, host: usize) -> Result<()> {
        if let Some(earlier) = self.machines.get_mut(host - 1) {
            earlier.kill().await?;
        }
        let root = self.directory.join(format!("host-{host}"));
        std::fs::create_dir_all(&root)?;
        let mut machine = Command::new(PROGRAM)
            .args(["netns", "exec", &self.hosts.host(host as u64).namespace])
            .args(["unshare", "--mount", "--pid", "--kill-child"])
            .args([repository().join("tests/testdata/host/boot.sh"), root, executable()?])
            .args([self.directory.join("hosts"), self.directory.join("packages")])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()?;
        let mut lines = BufReader::new(machine.stdout.take().context("stdout")?).lines();
        ensure!(lines.next_line().await?.as_deref() == Some("ready"), "host {host} did not boot");
        self.machines.truncate(host - 1);
        self.machines.push(machine);
        self.follow("setup/single-node.md", "2. Install Raftpool", host).await.map(drop)
    }

    /// Runs the commands under a heading, and returns their number. A block that names no
    /// particular node runs on `any_host`.
    async fn follow(&mut self, page: &str, heading: &str, any_host: usize) -> Result<usize> {
        let commands = commands(page, heading)?;
        for (location, command) in &commands {
            let host = location.strip_prefix("node-").map_or(Ok(any_host), str::parse)?;
            let addresses = &self.network.addresses;
            let daemon = format!("--network devnet --daemon {} --wallet", addresses.daemon);
            let mut command = command
                .replace("RPC PASSWORD", "secret")
                .replace("ADDRESS", &addresses.pool_address)
                .replace("--wallet", &daemon)
                .replace("http://127.0.0.1:8081", &addresses.wallet)
                .replace("VERSION", &self.version);
            if command.contains("INVITATION") {
                let invitation = self.invitations.pop_front().context("no invitation")?;
                command = command.replace("INVITATION", &invitation);
            }
            // Warnings about this machine, such as a slow disk, are no reason to stop.
            if command.contains(" doctor ") {
                command += " || [ $? = 1 ]";
            }
            let output = self.run(host, &command).await?;
            let invitations = output.lines().filter(|line| line.starts_with("raftpool1-"));
            self.invitations.extend(invitations.map(str::to_owned));
        }
        Ok(commands.len())
    }

    /// Runs a command that must succeed, and returns its output.
    async fn run(&self, host: usize, command: &str) -> Result<String> {
        let output = self.output(host, command).await?;
        let text = text_of(&output);
        println!("--- host {host}: {command}\n{text}");
        if !output.status.success() {
            println!("{}", text_of(&self.output(host, "tail -n 15 /var/log/raftpool.log").await?));
        }
        ensure!(output.status.success(), "host {host}: {command}: {}\n{text}", output.status);
        Ok(text)
    }

    async fn output(&self, host: usize, command: &str) -> Result<Output> {
        let process = self.machines[host - 1].id().context("the host has stopped")?;
        let output = Command::new("nsenter")
            .args(["--target", &process.to_string(), "--mount", "--net"])
            .arg(format!("--pid=/proc/{process}/ns/pid_for_children"))
            .args(["bash", "-o", "pipefail", "-c", &format!("cd /packages && {command}")])
            .env_clear()
            .envs([
                ("PATH", "/usr/sbin:/usr/bin:/sbin:/bin"),
                ("DEBIAN_FRONTEND", "noninteractive"),
            ])
            .stdin(Stdio::null())
            .kill_on_drop(true)
            .output();
        Ok(tokio::time::timeout(COMMAND_TIMEOUT, output).await.context(command.to_owned())??)
    }

    /// Repeats a command until it succeeds.
    async fn until(&self, host: usize, command: &str) -> Result<()> {
        wait::until_ok(command, || async {
            let output = self.output(host, command).await?;
            ensure!(output.status.success(), "{}", text_of(&output));
            Ok(())
        })
        .await
    }

    /// Waits until the cluster is healthy and has exactly these voters.
    async fn wait_for_voters(&self, expected: &[u64]) -> Result<()> {
        let command = format!("raftpool cluster status {CONFIG} --output json");
        wait::until_ok("the cluster is healthy", || async {
            let output = self.output(1, &command).await?;
            let status: serde_json::Value = serde_json::from_slice(&output.stdout)?;
            let nodes = status["nodes"].as_array().context("nodes")?.iter();
            let voters = nodes.filter(|node| node["is_voter"] == true);
            let is_expected = voters.filter_map(|node| node["id"].as_u64()).eq(expected.to_vec());
            ensure!(is_expected && output.status.success(), "{status}");
            Ok(())
        })
        .await
    }

    async fn mine(&self, host: usize) -> Result<()> {
        self.until(host, "curl --fail --silent http://127.0.0.1:8001/readyz?for=stratum").await?;
        let stratum = (self.hosts.host(host as u64).ip, 5_077).into();
        let mut miner = ScriptedMiner::connect(stratum, MINERS[0], "rig", "d=1").await?;
        miner.mine(DIFFICULTY).await?;
        ensure!(miner.accepted == 1, "{:?}", miner.rejected);
        Ok(())
    }

    async fn ensure_paid(&self, host: usize) -> Result<()> {
        let miner = format!("http://127.0.0.1:8000/api/v1/miners/{}", MINERS[0]);
        self.until(host, &format!("curl --silent {miner} | grep -E '\"paid_atomic\":\"?[1-9]'"))
            .await
    }

    /// Follows the advice that `doctor` gives about a key that only root can read.
    async fn repair_unreadable_ca_key(&self) -> Result<()> {
        self.run(2, "chmod 0600 /etc/raftpool/certificates/ca.key").await?;
        let status = format!("{{ raftpool cluster status {CONFIG} || true; }}");
        self.until(1, &format!("{status} | grep 'node 2 cannot use the CA'")).await?;
        let report = self.run(2, &format!("raftpool doctor {CONFIG} || [ $? = 2 ]")).await?;
        ensure_contains(&report, "user raftpool cannot read /etc/raftpool/certificates/ca.key")?;
        let advice = report.split('`').find(|part| part.starts_with("chgrp ")).context("advice")?;
        self.run(2, advice).await.map(drop)
    }
}

fn text_of(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr].concat()).into_owned()
}

async fn operate(mut operator: Operator) -> Result<()> {
    const CLUSTER: &str = "operations/cluster.md";
    operator.release_package(1).await?;
    operator.provision(1).await?;
    operator.network.produce_blocks(2).await?;
    operator.follow("setup/single-node.md", "Run as a systemd service", 1).await?;
    operator.mine(1).await?;
    operator.network.control("auto_mine", json!({"every_ms": 300})).await?;
    operator.ensure_paid(1).await?;
    operator.network.control("auto_mine", json!({"every_ms": 5_000})).await?;

    operator.provision(2).await?;
    operator.provision(3).await?;
    ensure!(operator.follow(CLUSTER, "Expand a single node to a cluster", 0).await? == 3);
    operator.wait_for_voters(&[1, 2, 3]).await?;
    operator.repair_unreadable_ca_key().await?;
    operator.wait_for_voters(&[1, 2, 3]).await?;

    operator.provision(3).await?;
    ensure!(operator.follow(CLUSTER, "Replace a failed node", 0).await? == 2);
    operator.wait_for_voters(&[1, 2, 4]).await?;
    operator.ensure_paid(3).await?;
    operator.run(3, &format!("sudo raftpool backup create {CONFIG}")).await?;

    operator.release_package(2).await?;
    for host in [3, 2, 1] {
        let before = operator.run(host, "cat /run/raftpool.pid").await?;
        let heading = "Rolling upgrade with the Debian package";
        operator.follow("operations/upgrading.md", heading, host).await?;
        ensure!(operator.run(host, "cat /run/raftpool.pid").await? != before, "not restarted");
        operator.wait_for_voters(&[1, 2, 4]).await?;
    }
    for host in 1..=3 {
        let report = operator.run(host, &format!("raftpool doctor {CONFIG} || [ $? = 1 ]")).await?;
        ensure_contains(&report, "user raftpool can read the node's files")?;
        // Neither files that the service cannot use, nor secrets that other users can read.
        let misplaced = "find /var/lib/raftpool ! -user raftpool; \
                         find /etc/raftpool -type f ! -name '*.pem' -perm /o+r";
        ensure!(operator.run(host, misplaced).await?.is_empty());
    }
    operator.mine(3).await
}

#[test]
fn manual_leads_from_installation_to_an_upgraded_cluster() -> Result<()> {
    let own = "packaged::manual_leads_from_installation_to_an_upgraded_cluster";
    in_namespace(own, 3, |hosts| async {
        let directory = tempfile::tempdir()?;
        operate(Operator::start(hosts, directory.path()).await?).await
    })
}
