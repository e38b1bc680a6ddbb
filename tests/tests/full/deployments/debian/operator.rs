//! An operator with three hosts, a simulated network and a bucket, who follows the manual.

use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::files::read;
use raftpool_tests::hosts::Hosts;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{MINERS, PoolOptions};
use raftpool_tests::remote::PASSPHRASE;
use raftpool_tests::s3::S3Server;
use raftpool_tests::scenario::executed;
use raftpool_tests::wait;
use serde_json::{Value, json};
use toml::Table;

use super::machine::Machine;
use super::manual::{Block, blocks, blocks_in};
use crate::fixtures::mail::RELAY_PASSWORD;

pub const CONFIG: &str = "/etc/raftpool/raftpool.toml";
/// The default minimum share difficulty, so that every share is a block.
const DIFFICULTY: u64 = 1_000;

pub struct Operator {
    hosts: Hosts,
    directory: PathBuf,
    machines: BTreeMap<u64, Machine>,
    invitations: VecDeque<String>,
    last_backup: String,
    /// The manual's placeholders and examples with their values here, in the order of replacement.
    values: Vec<(&'static str, String)>,
    pub network: SimulatedNetwork,
    /// The version of the package to install, and of the manual to follow.
    pub version: String,
    /// Number of the manual's commands that have been run.
    pub commands: usize,
    /// What the last of them printed.
    pub last_output: String,
    /// The file on each host with the only certificate that requests to the site trust.
    pub site_ca: &'static str,
}

impl Operator {
    pub async fn start(hosts: Hosts, directory: &Path) -> Result<Self> {
        let options = PoolOptions {
            network_host: hosts.own_ip(),
            network_difficulty: DIFFICULTY,
            ..PoolOptions::default().without_gap()
        };
        let network = SimulatedNetwork::start(directory, &options).await?;
        network.produce_blocks(2).await?;
        network.control("auto_mine", json!({"every_ms": 5_000})).await?;
        let values = vec![
            ("_amd64.deb", "_*.deb".to_owned()),
            ("RPC PASSWORD", "secret".to_owned()),
            ("PASSPHRASE", PASSPHRASE.to_owned()),
            ("MAIL PASSWORD", RELAY_PASSWORD.to_owned()),
            ("ADDRESS", format!("{} --network devnet", network.addresses.pool_address)),
            ("sudoedit", "sudo sed -i s/RPC_PASSWORD/secret/".to_owned()),
        ];
        Ok(Self {
            hosts,
            directory: directory.into(),
            machines: BTreeMap::new(),
            invitations: VecDeque::new(),
            values,
            network,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            site_ca: "/etc/raftpool/tls/fullchain.pem",
            last_backup: String::new(),
            last_output: String::new(),
            commands: 0,
        })
    }

    /// Replaces the manual's bucket, and its local daemon and wallet, with the test's addresses.
    pub fn use_remote_services(&mut self, storage: &S3Server) {
        let (addresses, bucket) = (&self.network.addresses, storage.bucket(""));
        self.values.extend([
            ("--wallet", format!("--daemon {} --wallet", addresses.daemon)),
            ("http://127.0.0.1:8081", addresses.wallet.clone()),
            ("https://s3.eu-central-1.amazonaws.com", bucket.url),
            ("raftpool-backups", bucket.name),
            ("ACCESS_KEY_ID", bucket.key_id),
            ("SECRET KEY", bucket.secret_key),
        ]);
    }

    pub fn host(&self, number: u64) -> &Machine {
        &self.machines[&number]
    }

    /// Starts a new host, and installs the package.
    pub async fn provision(&mut self, host: u64) -> Result<()> {
        self.boot(host).await?;
        let first = self.hosts.host(1).ip;
        let names =
            format!("127.0.0.1 localhost pool.example $(hostname)\n{first} node-1.pool.example");
        self.host(host).run(&format!("ldconfig; echo \"{names}\" >/etc/hosts")).await?;
        self.follow("docs/setup/install.md", "Install the package", host).await
    }

    /// Drains a node of a cluster, and installs the package again.
    pub async fn upgrade(&mut self, host: u64) -> Result<()> {
        self.host(host).until("raftpool cluster check").await?;
        let heading = "Rolling upgrade with the Debian package";
        self.follow("docs/operations/upgrading.md", heading, host).await
    }

    pub async fn reboot(&mut self, host: u64) -> Result<()> {
        self.machines.remove(&host).context("no such host")?.shut_down().await?;
        self.boot(host).await
    }

    /// Cuts a host's power and destroys its disk.
    pub fn lose(&mut self, host: u64) -> Result<()> {
        self.machines.remove(&host);
        Ok(std::fs::remove_dir_all(self.disk(host))?)
    }

    /// Runs the commands under a heading, and adds its keys to the configuration. A block that names
    /// no particular node applies to `any_host`.
    pub async fn follow(&mut self, page: &str, heading: &str, any_host: u64) -> Result<()> {
        for block in blocks(&self.read_page(page)?, heading)? {
            if block.info == "toml" {
                self.configure(any_host, &self.fill_in(&block)).await?;
            } else {
                self.enter_all(&block, any_host).await?;
            }
        }
        Ok(())
    }

    /// Runs all commands of a page, and pastes its configuration exactly as printed.
    pub async fn follow_page(&mut self, page: &str, any_host: u64) -> Result<()> {
        for block in blocks_in(&self.read_page(page)?)? {
            if block.info == "toml" {
                self.paste(any_host, &block).await?;
            } else {
                self.enter_all(&block, any_host).await?;
            }
        }
        Ok(())
    }

    /// Sets keys in a host's configuration file.
    pub async fn configure(&self, host: u64, keys: &str) -> Result<()> {
        let machine = self.host(host);
        let text = machine.until(&format!("cat {CONFIG}")).await?;
        let mut table: Table = text.parse()?;
        for (name, keys) in keys.parse::<Table>()? {
            let section = table.entry(name).or_insert_with(|| Table::new().into());
            section.as_table_mut().context("not a section")?.extend(keys.try_into::<Table>()?);
        }
        machine.until(&format!("cat >{CONFIG} <<'END'\n{table}END")).await.map(drop)
    }

    /// Waits until the cluster is healthy and has exactly these voters.
    pub async fn wait_for_voters(&self, expected: &[u64]) -> Result<()> {
        let command = format!("raftpool cluster status {CONFIG} --output json");
        wait::until_ok("the cluster is healthy", || async {
            let output = self.host(1).output(&command).await?;
            let status: Value = serde_json::from_slice(&output.stdout)?;
            let nodes = status["nodes"].as_array().context("nodes")?.iter();
            let voters = nodes.filter(|node| node["is_voter"] == true);
            let is_expected = voters.filter_map(|node| node["id"].as_u64()).eq(expected.to_vec());
            ensure!(is_expected && output.status.success(), "{status}");
            Ok(())
        })
        .await
    }

    pub async fn wait_until_ready(&self, host: u64) -> Result<()> {
        let probe = "curl --fail-with-body --silent http://127.0.0.1:8001/readyz?for=stratum";
        self.host(host).until(probe).await.map(drop)
    }

    /// Finds a block, and waits until the chain and the site both have exactly `payouts` payouts.
    pub async fn mine_until_paid(&self, host: u64, payouts: usize) -> Result<()> {
        self.wait_until_ready(host).await?;
        let stratum = (self.hosts.host(host).ip, 5_077).into();
        // Another miner's block would make the share stale.
        self.network.control("auto_mine", json!({"every_ms": null})).await?;
        let mut miner = ScriptedMiner::connect(stratum, MINERS[0], "rig", "d=1").await?;
        miner.mine(DIFFICULTY).await?;
        ensure!(miner.accepted == 1, "{:?}", miner.rejected);
        self.network.control("auto_mine", json!({"every_ms": 200})).await?;
        wait::until_ok("the block is paid once", || async {
            let (_, mut on_chain) = executed(&self.network).await?;
            on_chain.reverse();
            let page = self.site(host, "/api/v1/payouts").await?;
            let listed = page["items"].as_array().context("items")?;
            ensure!(listed.iter().all(|payout| payout["status"] == "confirmed"), "{page}");
            let is_same = listed.iter().map(|payout| &payout["tx_hash"]).eq(&on_chain);
            ensure!(is_same && on_chain.len() == payouts, "{on_chain:?}, {page}");
            Ok(())
        })
        .await?;
        self.network.control("auto_mine", json!({"every_ms": 5_000})).await.map(drop)
    }

    /// Requests a path on port 443.
    pub async fn site(&self, host: u64, path: &str) -> Result<Value> {
        let curl = format!("curl --fail --silent --show-error --cacert {}", self.site_ca);
        let body = self.host(host).until(&format!("{curl} https://pool.example{path}")).await?;
        Ok(serde_json::from_str(&body)?)
    }

    pub async fn print_journals(&self) {
        for machine in self.machines.values() {
            let _ = machine
                .run("journalctl --unit 'raftpool*' --unit 'xelis*' --lines 25 --output cat")
                .await;
        }
    }

    fn read_page(&self, page: &str) -> Result<String> {
        if self.version == env!("CARGO_PKG_VERSION") {
            return read(page);
        }
        // `build_packages` has checked out the previous release.
        std::fs::read_to_string(self.directory.join("sources").join(page)).context(page.to_owned())
    }

    fn fill_in(&self, block: &Block) -> String {
        let mut text = block.lines.join("\n").replace("VERSION", &format!("{}-1", self.version));
        for (placeholder, value) in &self.values {
            text = text.replace(placeholder, value);
        }
        text
    }

    /// Replaces the section with which a block begins by the whole block.
    async fn paste(&self, host: u64, block: &Block) -> Result<()> {
        let old = self.host(host).until(&format!("cat {CONFIG}")).await?;
        let kept = Vec::from_iter(
            old.split("\n\n").filter(|section| !section.starts_with(&block.lines[0])),
        );
        let text = format!("{}\n\n{}", kept.join("\n\n").trim_end(), block.lines.join("\n"));
        self.host(host).run(&format!("cat >{CONFIG} <<'END'\n{text}\nEND")).await.map(drop)
    }

    async fn enter_all(&mut self, block: &Block, any_host: u64) -> Result<()> {
        let host = block.info.strip_prefix("sh node-").map_or(Ok(any_host), str::parse)?;
        for command in self.fill_in(block).lines() {
            let command = command.replace("verify NAME", &format!("verify {}", self.last_backup));
            self.enter(host, command).await?;
        }
        Ok(())
    }

    async fn enter(&mut self, host: u64, mut command: String) -> Result<()> {
        if command.contains("INVITATION") {
            let invitation = self.invitations.pop_front().context("no invitation")?;
            command = command.replace("INVITATION", &invitation);
        }
        // Warnings about this machine, such as a slow disk, are no reason to stop.
        if command.contains("raftpool doctor") {
            command += " || [ $? = 1 ]";
        }
        let output = self.host(host).run(&command).await?;
        let invitations = output.lines().filter(|line| line.starts_with("raftpool1-"));
        self.invitations.extend(invitations.map(str::to_owned));
        if command.ends_with("backup create") {
            self.last_backup = output.split_once(':').context("no backup")?.0.to_owned();
        }
        self.last_output = output;
        self.commands += 1;
        Ok(())
    }

    pub async fn boot(&mut self, host: u64) -> Result<()> {
        let machine =
            Machine::boot(&self.hosts.host(host), &self.disk(host), &self.directory).await?;
        self.machines.insert(host, machine);
        Ok(())
    }

    fn disk(&self, host: u64) -> PathBuf {
        self.directory.join(format!("host-{host}"))
    }
}
