//! Test fixture with a cluster, a regtest chain and two wallets.

use std::sync::Arc;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use raftpool_monero_chain::regtest::{self, RegtestDaemon, RegtestWallet};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{PoolOptions, tail};
use raftpool_tests::{tls, wait};
use serde_json::Value;
use tempfile::TempDir;

use crate::fixtures::monero::{STRATUM_SECTION, sections};

pub const COIN: &str = "monero";
pub const SHARE_DIFFICULTY: u64 = 4;

pub struct MoneroFixture {
    pub pool: Arc<ClusterPool>,
    /// A handle to node 1 for Monero's API and stratum listener.
    pub first: NodeProcess,
    pub daemon: RegtestDaemon,
    /// The pool's wallet.
    pub wallet: RegtestWallet,
    pub payee: RegtestWallet,
    start: Instant,
    // Dropped last, so that the processes exit before their files are deleted.
    directory: TempDir,
}

impl MoneroFixture {
    /// Starts all processes concurrently. The nodes have no Monero section yet.
    pub async fn start() -> Result<Self> {
        let (start, directory) = (Instant::now(), tempfile::tempdir()?);
        let cluster = ClusterPool::start(ClusterOptions {
            pool: PoolOptions {
                has_tls: true,
                sections: "[backup]\ndirectory = \"backups\"\nafter_payouts = false\n".into(),
                ..PoolOptions::default()
            },
            // RandomX keeps the cores busy, which must not trigger an election.
            heartbeat_ms: 300,
            election_timeout_ms: 3_000,
            has_crash_file: true,
            ..ClusterOptions::plain()
        });
        let chain = async {
            let paths = ["daemon", "wallet", "payee"].map(|name| directory.path().join(name));
            let daemon = RegtestDaemon::start(&paths[0]).await?;
            let others = regtest::address(0);
            let (wallet, payee, _) = tokio::try_join!(
                RegtestWallet::start(&paths[1], &daemon),
                RegtestWallet::start(&paths[2], &daemon),
                daemon.generate(regtest::BLOCKS_BEFORE_MINING, &others)
            )?;
            anyhow::Ok((daemon, wallet, payee))
        };
        let (pool, (daemon, wallet, payee)) = tokio::try_join!(cluster, chain)?;
        let first = pool.member(1)?.process.for_coin(COIN)?;
        Ok(Self { pool, first, daemon, wallet, payee, start, directory })
    }

    pub fn step(&self, name: &str) {
        println!("{:>4} s  {name}", self.start.elapsed().as_secs());
    }

    /// Restarts nodes 1 and 3 in turn with the coin's sections.
    pub async fn add_coin(&self) -> Result<()> {
        for id in [1, 3] {
            let member = self.pool.member(id)?;
            ensure!(member.process.stop().await, "node {id} did not stop cleanly");
            self.configure(&member.process, id == 1)?;
            member.process.start(&[]).await?;
        }
        self.first.wait_for_stratum().await.map(drop)
    }

    /// Appends the coin's sections to a node's configuration, and writes the passwords next to it.
    pub fn configure(&self, node: &NodeProcess, has_wallet: bool) -> Result<()> {
        let file = node.config_file();
        let directory = file.parent().context("no directory")?;
        let servers = sections(directory, &self.daemon, &self.wallet, has_wallet)?;
        let [certificate, key] = tls::paths(self.pool.root());
        node.append_to_config(&format!(
            r#"{servers}fee_priority = "normal"
{STRATUM_SECTION}
minimum_difficulty = {SHARE_DIFFICULTY}
starting_difficulty = {SHARE_DIFFICULTY}
maximum_difficulty = {SHARE_DIFFICULTY}
[coins.monero.stratum.tls]
certificate = {certificate:?}
key = {key:?}
[coins.monero.payout]
step_interval_ms = 500
resend_interval_ms = 1000
retry_interval_ms = 1000
observation_interval_ms = 500
[coins.monero.settings]
payout_threshold_atomic = 1000000000000
payout_interval_ms = 200
"#
        ))
    }

    /// Mines blocks to an unrelated address, and refreshes the pool's wallet.
    pub async fn generate(&self, count: u64) -> Result<()> {
        let others = regtest::address(0);
        let generated = self.daemon.generate(count, &others).await;
        generated.context("cannot generate blocks")?;
        refresh(&self.wallet).await
    }

    pub async fn payee_balance(&self) -> Result<u64> {
        refresh(&self.payee).await?;
        Ok(self.payee.client().balance().await?.total_atomic)
    }

    /// Waits until node 1's response for Monero satisfies the condition, and returns it.
    pub async fn until(
        &self,
        description: &str,
        path: &str,
        condition: impl Fn(&Value) -> bool,
    ) -> Result<Value> {
        wait::until_ok(description, || async {
            let response = self.first.api(path).await?;
            ensure!(condition(&response), "{path} is {response}");
            Ok(response)
        })
        .await
    }

    /// Prints the state of the chain and of every node, and keeps all files.
    pub async fn report(&mut self) {
        self.pool.keep_files();
        self.directory.disable_cleanup(true);
        println!("Monero's files are in {}", self.directory.path().display());
        println!("daemon: {:?}", self.daemon.client().info().await);
        for (name, wallet) in [("pool", &self.wallet), ("payee", &self.payee)] {
            let wallet = wallet.client();
            let (height, balance) = (wallet.tip_height().await, wallet.balance().await);
            println!("{name}'s wallet: height {height:?}, {balance:?}");
        }
        for member in self.pool.members() {
            let node = &member.process;
            println!("===== {}\n{}", node.name(), tail(&node.log(), 40));
            for path in ["pool", "blocks", "payouts"] {
                let response = node.api(&format!("/api/v1/coins/{COIN}/{path}")).await;
                let text = response.map_or_else(|error| format!("{error:#}"), |it| it.to_string());
                println!("--- {path}: {text}");
            }
            match node.run_cli(&["payout", "status"], &["--coin", COIN]) {
                Ok(status) => println!("--- payout status:\n{status}"),
                Err(error) => println!("--- {error:#}"),
            }
        }
    }
}

/// Refreshes a wallet with retries, because its first call to a restarted daemon fails.
pub async fn refresh(wallet: &RegtestWallet) -> Result<()> {
    wait::until_ok("a wallet scans the chain", || async {
        wallet.client().refresh().await?;
        Ok(())
    })
    .await
}
