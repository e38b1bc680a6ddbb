//! Runs `docs/setup/first-cluster.md` verbatim on a workstation and three hosts that have only the
//! binary.
//!
//! Only the values that the page tells the reader to replace are substituted: addresses, the
//! network, the wallet's password and the invitations.

use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::files::repository;
use raftpool_tests::hosts::{Hosts, PROGRAM, in_namespace};
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{MINERS, PoolOptions, executable};
use raftpool_tests::wait;
use serde_json::json;
use tokio::process::{Child, Command};

const NODES: u8 = 3;
/// Timeout for one code block.
const BLOCK_TIMEOUT: Duration = Duration::from_secs(120);

/// A code block from the page, and the host on which it runs.
struct Block {
    location: String,
    is_background: bool,
    script: String,
}

fn blocks() -> Result<Vec<Block>> {
    let page = std::fs::read_to_string(repository().join("docs/setup/first-cluster.md"))?;
    let mut blocks = Vec::new();
    for (number, part) in page.split("```").enumerate() {
        // A `text` block shows output.
        if number % 2 == 0 || part.starts_with("text\n") {
            continue;
        }
        let (head, script) = part.split_once('\n').context("a block without lines")?;
        let location = head.strip_prefix("sh ");
        let location =
            location.with_context(|| format!("`{head}` does not say where it is run"))?;
        blocks.push(Block {
            is_background: location.ends_with(", stays"),
            location: location.trim_end_matches(", stays").to_owned(),
            script: script.to_owned(),
        });
    }
    ensure!(blocks.len() > 8, "only {} blocks", blocks.len());
    Ok(blocks)
}

struct Walkthrough {
    hosts: Hosts,
    home: PathBuf,
    network: SimulatedNetwork,
    /// Background processes, which are killed when the walkthrough is dropped.
    background: BTreeMap<String, Child>,
    /// The invitations that were printed and not used yet.
    invitations: VecDeque<String>,
}

impl Walkthrough {
    async fn start(hosts: Hosts, home: &Path) -> Result<Self> {
        let options = PoolOptions { network_host: hosts.own_ip(), ..PoolOptions::default() };
        for location in ["node-1", "node-2", "node-3", "workstation"] {
            std::fs::create_dir_all(home.join(location))?;
        }
        let network = SimulatedNetwork::start(home, &options).await?;
        network.control("auto_mine", json!({"every_ms": 1_000})).await?;
        hosts.add_public_ips()?;
        let names: String = (1..=NODES)
            .map(|id| format!("{} node-{id}.pool.example\n", Hosts::public_ip(id)))
            .collect();
        std::fs::write(home.join("hosts"), format!("127.0.0.1 localhost\n{names}"))?;
        std::fs::copy(
            repository().join("ops/prometheus/raftpool.rules.yml"),
            home.join("workstation/raftpool.rules.yml"),
        )?;
        let (background, invitations) = Default::default();
        Ok(Self { hosts, home: home.to_owned(), network, background, invitations })
    }

    /// Substitutes the values that a reader would fill in on a node.
    fn substitute(&self, script: &str) -> String {
        let replaced = [
            ("mainnet", "devnet".to_owned()),
            ("RPC PASSWORD", "secret".to_owned()),
            ("xel:YOURADDRESS", self.network.addresses.pool_address.clone()),
            ("http://127.0.0.1:8080", self.network.addresses.daemon.clone()),
            ("http://127.0.0.1:8081", self.network.addresses.wallet.clone()),
            ("INVITATION", self.invitations.front().cloned().unwrap_or_default()),
        ];
        let mut text = script.to_owned();
        for (shown, own) in replaced {
            text = text.replace(shown, &own);
        }
        text
    }

    fn command(&self, location: &str, script: &str) -> Result<Command> {
        let node = location.strip_prefix("node-").map(str::parse).transpose()?;
        // Bind-mounts the test's `/etc/hosts` for the duration of the command.
        let wrapper = format!(
            "mount --bind '{}' /etc/hosts && exec bash -eu -o pipefail -c \"$0\"",
            self.home.join("hosts").display()
        );
        let mut command = match node {
            Some(node) => {
                let mut command = Command::new(PROGRAM);
                command.args(["netns", "exec", &self.hosts.host(node).namespace]);
                command
            }
            None => {
                let mut command = Command::new("unshare");
                command.arg("--mount");
                command
            }
        };
        let program = executable()?;
        let programs = program.parent().context("a directory")?.display();
        let path = std::env::var("PATH").unwrap_or_default();
        command
            .args(["sh", "-c", &wrapper])
            .arg(self.substitute(script))
            .env("PATH", format!("{programs}:{path}"))
            .current_dir(self.home.join(location))
            .stdin(Stdio::null())
            .kill_on_drop(true);
        Ok(command)
    }

    async fn run(&mut self, location: &str, block: &Block) -> Result<()> {
        let mut command = self.command(location, &block.script)?;
        if block.is_background {
            let log = std::fs::File::create(self.home.join(location).join("node.log"))?;
            command.stdout(log.try_clone()?).stderr(log);
            if let Some(mut running) = self.background.remove(location) {
                running.kill().await?;
                std::fs::remove_file(self.home.join(location).join("data/admin.sock"))?;
                // The hosts share busy cores, and the page's checks fail during an election. The
                // joining nodes inherit this value.
                command.env("RAFTPOOL__CLUSTER__ELECTION_TIMEOUT_MS", "2000");
            }
            if block.script.contains("INVITATION") {
                self.invitations.pop_front();
            }
            self.background.insert(location.into(), command.spawn().context("start a node")?);
            return Ok(());
        }
        let output = tokio::time::timeout(BLOCK_TIMEOUT, command.output());
        let output = output.await.context("a block does not end")??;
        let stdout = String::from_utf8_lossy(&output.stdout);
        let stderr = String::from_utf8_lossy(&output.stderr);
        println!("--- {location}: {}\n{stdout}{stderr}", block.script.trim());
        ensure!(output.status.success(), "{location}: {}", output.status);
        let invitations = stdout.lines().filter(|line| line.starts_with("raftpool1-"));
        self.invitations.extend(invitations.map(str::to_owned));
        Ok(())
    }

    /// Waits after a node was started or the cluster was formed, as a reader would before typing
    /// the next command.
    async fn wait_until_ready(&self, block: &Block) -> Result<()> {
        let (check, locations) = match (block.is_background, block.location.as_str()) {
            (false, _) => return Ok(()),
            (true, "node-1") => ("raftpool pool show raftpool.toml", 1..=1),
            (true, "node-2") => ("grep 'together with the next node' node.log", 2..=2),
            (true, _) => (
                "grep 'node 3 has joined and is a voter' ../node-3/node.log && \
                 curl --fail --silent http://127.0.0.1:8001/readyz?for=stratum && \
                 raftpool cluster status raftpool.toml && raftpool cluster check raftpool.toml && \
                 test \"$(dig +short +time=1 @127.0.0.1 mine.pool.example A | wc -l)\" = 3",
                1..=NODES,
            ),
        };
        for id in locations {
            let location = format!("node-{id}");
            let ready = wait::until_ok(check, || async {
                let output = self.command(&location, check)?.output().await?;
                ensure!(output.status.success(), "{location}: {output:?}");
                Ok(())
            });
            ready.await.with_context(|| self.logs())?;
        }
        Ok(())
    }

    fn logs(&self) -> String {
        let log_of = |location| {
            let log = std::fs::read_to_string(self.home.join(location).join("node.log"));
            format!("--- {location}\n{}", log.unwrap_or_default())
        };
        self.background.keys().map(log_of).collect()
    }

    async fn walk(&mut self) -> Result<()> {
        for block in blocks()? {
            match block.location.as_str() {
                "every-node" => {
                    for id in 1..=NODES {
                        self.run(&format!("node-{id}"), &block).await?;
                    }
                }
                "workstation" | "node-1" | "node-2" | "node-3" => {
                    self.run(&block.location, &block).await?;
                }
                other => bail!("there is no place `{other}`"),
            }
            self.wait_until_ready(&block).await?;
        }
        Ok(())
    }

    /// Checks that the resulting pool accepts a share at its minimum difficulty.
    async fn check_mining(&self) -> Result<()> {
        let stratum = (self.hosts.host(3).ip, 5_077).into();
        let mut miner = ScriptedMiner::connect(stratum, MINERS[0], "rig", "d=1").await?;
        miner.mine(miner.difficulty).await?;
        ensure!(miner.accepted == 1, "{:?}", miner.rejected);
        Ok(())
    }
}

#[test]
fn first_cluster_guide_produces_a_working_pool() -> Result<()> {
    let own = "full::deployments::tutorial::first_cluster_guide_produces_a_working_pool";
    in_namespace(own, NODES, |hosts| async {
        let home = tempfile::tempdir()?;
        let mut walk = Walkthrough::start(hosts, home.path()).await?;
        walk.walk().await?;
        walk.check_mining().await
    })
}
