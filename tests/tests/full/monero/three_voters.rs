//! A cluster of three whose only coin is Monero, configured by `config init`.
//!
//! Only node 1 has the wallet, and the miner connects to node 2.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use raftpool_monero_chain::COINBASE_LOCK_BLOCKS;
use raftpool_monero_chain::regtest::{self, RegtestDaemon, RegtestWallet};
use raftpool_monero_mining::miner::Miner;
use raftpool_monero_payout::PAYOUT_STABILITY_BLOCKS;
use raftpool_testkit::free_address;
use raftpool_tests::command::run_cli;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::DEADLINE;
use raftpool_tests::scenario::atomic;
use raftpool_tests::wait;
use serde_json::Value;
use tokio::time::timeout;

use crate::ci::monero::fixture::refresh;

pub(super) struct Pool {
    pub(super) nodes: Vec<NodeProcess>,
    pub(super) daemon: RegtestDaemon,
    pub(super) wallet: RegtestWallet,
    pub(super) payee: RegtestWallet,
}

impl Pool {
    pub(super) async fn start_chain(root: &Path) -> Result<Self> {
        let paths = ["daemon", "wallet", "payee"].map(|name| root.join(name));
        let daemon = RegtestDaemon::start(&paths[0]).await?;
        let others = regtest::address(0);
        let (wallet, payee, _) = tokio::try_join!(
            RegtestWallet::start(&paths[1], &daemon),
            RegtestWallet::start(&paths[2], &daemon),
            daemon.generate(regtest::BLOCKS_BEFORE_MINING, &others)
        )?;
        Ok(Self { nodes: Vec::new(), daemon, wallet, payee })
    }

    /// `prepare` can change each configured node before it starts.
    pub(super) async fn form_cluster(
        &mut self,
        root: &Path,
        prepare: impl Fn(NodeProcess) -> Result<NodeProcess>,
    ) -> Result<()> {
        let ca = root.join("ca").display().to_string();
        run_cli(&["cluster", "ca", "init", &ca])?;
        for id in ["1", "2", "3"] {
            let (name, address) = (format!("node-{id}"), free_address().to_string());
            let directory = root.join(&name);
            std::fs::create_dir(&directory)?;
            let out = directory.join("certificates").display().to_string();
            run_cli(&["cluster", "issue", id, "--ca", &ca, "--out", &out, "--with-ca"])?;
            let node = NodeProcess::new(&name, &directory, Vec::new())?;
            self.configure(&node, id, &address)?;
            let node = prepare(node)?;
            if id == "1" {
                node.permit(raftpool_server::new_pool::Permit::AnyWallet)?;
            }
            node.start(&[]).await?;
            self.nodes.push(node);
            match id {
                "1" => self.change_members("init", &[]).await?,
                _ => self.change_members("add", &[id, &address]).await?,
            }
        }
        self.change_members("promote", &["2", "3"]).await
    }

    async fn change_members(&self, command: &str, arguments: &[&str]) -> Result<()> {
        self.nodes[0].retry_cli(&["cluster", command], arguments).await.map(drop)
    }

    /// Generates the file, and adds the daemon's login, free ports and the timing of a test.
    fn configure(&self, node: &NodeProcess, id: &str, address: &str) -> Result<()> {
        let (file, daemon, wallet) = (node.config_file(), self.daemon.login(), self.wallet.login());
        std::fs::write(file.with_file_name("daemon-password"), &daemon.password)?;
        std::fs::write(file.with_file_name("wallet-password"), &wallet.password)?;
        let mut command = format!(
            "config init member --id {id} --network regtest --pool-address {} --daemon {} \
             --cluster-address {address}",
            self.wallet.address(),
            self.daemon.url()
        );
        if id == "1" {
            command +=
                &format!(" --wallet {} --wallet-user {}", self.wallet.url(), wallet.username);
        }
        // RandomX keeps the cores busy, which must not trigger an election.
        let cluster =
            format!("listen = {address:?}\nheartbeat_ms = 300\nelection_timeout_ms = 3000");
        let stratum = "minimum_difficulty = 1\nstarting_difficulty = 1\nverifier_threads = 1";
        let text = run_cli(&Vec::from_iter(command.split(' ')))?
            .replace("[node]", "[node]\nstop_wait_ms = 0\nstop_over_ms = 0")
            .replace("[cluster]", &format!("[cluster]\n{cluster}"))
            .replace("[stratum]", &format!("[stratum]\n{stratum}"))
            .replace("[api]", "[api]\nrequests_per_minute_per_ip_max = 0")
            .replace("[::]:3333", "127.0.0.1:0")
            .replace("0.0.0.0:3333", "127.0.0.1:0")
            .replace("127.0.0.1:8000\"", "127.0.0.1:0\"");
        let rest = format!(
            "[options]\nrandomx_mode = \"light\"\ndaemon_username = {:?}\n\
             daemon_password_file = \"daemon-password\"\n\
             [payout]\nstep_interval_ms = 500\nresend_interval_ms = 1000\n\
             retry_interval_ms = 1000\nobservation_interval_ms = 500\n\
             [health]\nlisten = \"127.0.0.1:0\"\n[settings]\npayout_interval_ms = 200\n",
            daemon.username
        );
        Ok(std::fs::write(file, text + &rest)?)
    }

    /// Finds a block for the payee, and makes it final.
    pub(super) async fn mine(&self) -> Result<()> {
        self.find_block().await?;
        self.generate(COINBASE_LOCK_BLOCKS + 3).await
    }

    /// At the chain's difficulty of 1, the first share is a block.
    pub(super) async fn find_block(&self) -> Result<()> {
        let (node, payee) = (&self.nodes[1], self.payee.address());
        let stratum = node.wait_for_stratum().await?;
        let height = self.daemon.client().tip().await?.height + 1;
        wait::until_true("node 2 has a job on the tip", || async {
            Ok(node.api("/api/v1/pool").await?["node"]["template"]["height"] == height)
        })
        .await?;
        let mining =
            async { Miner::connect(stratum, payee.as_str(), None).await?.mine_share().await };
        timeout(DEADLINE, mining).await??;
        self.daemon.wait_for_height(height).await?;
        Ok(())
    }

    pub(super) async fn mine_and_pay(&self) -> Result<()> {
        let node = &self.nodes[1];
        self.mine().await?;
        let block = until_first_item(node, "/api/v1/blocks", "settled").await?;
        wait::until_true("the payee's wallet has the payout", || async {
            self.generate(1).await?;
            refresh(&self.payee).await?;
            Ok(!self.payee.client().unspent_outputs().await?.is_empty())
        })
        .await?;
        self.generate(PAYOUT_STABILITY_BLOCKS + 1).await?;
        let payout = until_first_item(node, "/api/v1/payouts", "confirmed").await?;
        let received = u128::from(self.payee.client().balance().await?.total_atomic);
        let remaining = u128::from(self.wallet.client().balance().await?.total_atomic);
        let fee = atomic(&payout["fee_atomic"]).context("the payout's fee")?;
        let miner = node.api(&format!("/api/v1/miners/{}", self.payee.address())).await?;
        ensure!(
            atomic(&miner["paid_atomic"]) == Some(received)
                && atomic(&block["amount_atomic"]) == Some(remaining + received + fee),
            "the payee has {received} and the pool {remaining}: {block} {payout}"
        );
        Ok(())
    }

    pub(super) async fn generate(&self, count: u64) -> Result<()> {
        self.daemon.generate(count, &regtest::address(0)).await?;
        refresh(&self.wallet).await
    }
}

pub(super) async fn until_ready(node: &NodeProcess, path: &str) -> Result<()> {
    node.wait_for_probe(path, 200).await
}

/// Waits until the first item of a list has the status, and returns that item.
pub(super) async fn until_first_item(
    node: &NodeProcess,
    path: &str,
    status: &str,
) -> Result<Value> {
    wait::until_ok(&format!("{path} has an item that is {status}"), || async {
        let item = node.api(path).await?["items"][0].clone();
        ensure!(item["status"] == status, "{item}");
        Ok(item)
    })
    .await
}
