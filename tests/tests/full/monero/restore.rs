//! A standalone Monero pool loses its host while a payout confirms, and again after it has moved to
//! another wallet. Only the remote backups and the wallets' seeds survive.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use raftpool_monero_chain::regtest::{self, RegtestDaemon, RegtestWallet};
use raftpool_monero_chain::{Address, COINBASE_LOCK_BLOCKS, Hash};
use raftpool_monero_payout::PAYOUT_STABILITY_BLOCKS;
use raftpool_server::system::now_ms;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::tail;
use raftpool_tests::remote::{PASSPHRASE_FILE, check_against_holder, files_in, write_passphrase};
use raftpool_tests::scenario::atomic;
use raftpool_tests::wait;

use crate::ci::monero::fixture::refresh;

const APPLY: [&str; 3] = ["--apply", "--reason", "test"];

struct Pool {
    root: PathBuf,
    node: NodeProcess,
    node_id: u64,
    daemon: RegtestDaemon,
    payee: RegtestWallet,
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_host_pays_nobody_twice_misses_no_block_and_never_pays_the_former_wallet() -> Result<()>
{
    let directory = tempfile::tempdir()?;
    let mut pool = Pool::new(directory.path()).await?;
    let result = async {
        let (wallet, subaddress) = pool.lose_host_during_payout().await?;
        pool.lose_host_after_move(&wallet, &subaddress).await
    };
    result.await.inspect_err(|_| println!("{}", tail(&pool.node.log(), 40)))
}

impl Pool {
    async fn new(root: &Path) -> Result<Self> {
        let daemon = RegtestDaemon::start(&root.join("daemon")).await?;
        daemon.generate(regtest::BLOCKS_BEFORE_MINING, &regtest::address(0)).await?;
        ensure!(daemon.client().peers_tip_height().await?.is_none());
        let payee = RegtestWallet::start(&root.join("payee"), &daemon).await?;
        std::fs::create_dir(root.join("remote"))?;
        std::fs::create_dir(root.join("host"))?;
        write_passphrase(&root.join("host"))?;
        let node = NodeProcess::new("node", &root.join("host"), Vec::new())?;
        Ok(Self { root: root.to_owned(), node, node_id: 1, daemon, payee })
    }

    /// Returns the restored wallet, and a subaddress of it that has a balance.
    async fn lose_host_during_payout(&mut self) -> Result<(RegtestWallet, Address)> {
        let wallet = RegtestWallet::start(&self.root.join("wallet"), &self.daemon).await?;
        let seed = wallet.seed().await?;
        let subaddress = wallet.create_subaddress().await?;
        self.configure(&wallet)?;
        self.node.start(&[]).await?;
        self.node.wait_for_stratum().await?;
        // A block's timestamp has whole seconds, and one from before the pool is not reported.
        let created_s = now_ms() / 1_000;
        wait::until_true("the next second", || async { Ok(now_ms() / 1_000 > created_s) }).await?;
        let blocks = self.daemon.generate(2, wallet.address()).await?;
        self.generate(COINBASE_LOCK_BLOCKS + 3, &wallet).await?;
        self.distribute(blocks[0], &subaddress).await?;
        self.distribute(blocks[1], self.payee.address()).await?;
        self.mine_payout(1, &wallet).await?;

        self.node.kill().await;
        let hidden = [subaddress.as_str(), self.payee.address().as_str()];
        check_against_holder(&self.node, &self.root.join("remote"), &hidden)?;
        drop(wallet);
        let wallet = RegtestWallet::restore(&self.root.join("seed"), &self.daemon, &seed).await?;
        self.generate(PAYOUT_STABILITY_BLOCKS + 1, &wallet).await?;
        self.restore(&self.newest_remote_backup()?, &wallet).await?;
        self.check_paid(1).await?;
        Ok((wallet, subaddress))
    }

    async fn lose_host_after_move(&mut self, old: &RegtestWallet, own: &Address) -> Result<()> {
        let backup = self.newest_remote_backup()?;
        let new = RegtestWallet::start(&self.root.join("new"), &self.daemon).await?;
        self.move_to(&new, own).await?;
        let blocks = self.daemon.generate(3, new.address()).await?;
        self.node.kill().await;
        self.generate(COINBASE_LOCK_BLOCKS + 3, old).await?;
        refresh(&new).await?;
        let before = old.client().balance().await?.total_atomic;

        self.restore(&backup, old).await?;
        ensure_contains(&self.scanned_strays().await?, "0 stray blocks")?;
        self.move_to(&new, own).await?;
        ensure_contains(&self.scanned_strays().await?, "3 stray blocks")?;
        // These two stand in for the funds of the old wallet.
        for block in &blocks[1..] {
            self.node
                .run_cli(&["block", "acknowledge"], &[&block.to_string(), "--reason", "test"])?;
        }
        self.node.retry_cli(&["payout", "reconcile"], &APPLY).await?;
        self.distribute(blocks[0], self.payee.address()).await?;
        self.node.end_pauses(&[])?;
        self.mine_payout(2, &new).await?;
        self.generate(PAYOUT_STABILITY_BLOCKS + 1, old).await?;
        ensure!(old.client().balance().await?.total_atomic == before, "the old wallet was paid");
        self.check_paid(2).await
    }

    fn configure(&self, wallet: &RegtestWallet) -> Result<()> {
        let file = self.node.config_file();
        std::fs::write(file.with_file_name("daemon-password"), &self.daemon.login().password)?;
        std::fs::write(file.with_file_name("wallet-password"), &wallet.login().password)?;
        let text = format!(
            r#"
node = {{ id = {id}, data_directory = "data", stop_wait_ms = 0, stop_over_ms = 0 }}
pool = {{ coin = "monero", network = "regtest", address = "{address}" }}
daemon = {{ urls = ["{daemon}"] }}
wallet = {{ url = "{url}", username = "{username}", password_file = "wallet-password" }}
stratum = {{ listen = ["127.0.0.1:0"], verifier_threads = 1 }}
api = {{ listen = "127.0.0.1:0", requests_per_minute_per_ip_max = 0 }}
payout = {{ step_interval_ms = 500, retry_interval_ms = 1000, observation_interval_ms = 500 }}
backup = {{ directory = "backups", remote = {{ directory = {remote:?}, passphrase_file = "{PASSPHRASE_FILE}" }} }}
settings = {{ payout_interval_ms = 200, payout_threshold_atomic = 1000000000000 }}
[options]
randomx_mode = "light"
daemon_username = "{daemon_username}"
daemon_password_file = "daemon-password"
"#,
            id = self.node_id,
            address = wallet.address(),
            daemon = self.daemon.url(),
            url = wallet.url(),
            username = wallet.login().username,
            remote = self.root.join("remote"),
            daemon_username = self.daemon.login().username,
        );
        Ok(std::fs::write(file, text)?)
    }

    fn newest_remote_backup(&self) -> Result<String> {
        let indexes = files_in(&self.root.join("remote"), "backups")?;
        let newest = indexes.iter().filter_map(|index| index.file_stem()).max();
        Ok(newest.context("no remote backup")?.display().to_string())
    }

    /// Restores a backup on an empty host, and reconciles it without naming any payee.
    async fn restore(&mut self, backup: &str, wallet: &RegtestWallet) -> Result<()> {
        for directory in ["host/data", "host/backups"] {
            std::fs::remove_dir_all(self.root.join(directory))?;
        }
        self.node_id += 1;
        self.configure(wallet)?;
        self.node.run_cli(&["backup", "restore"], &[backup])?;
        self.node.start(&[]).await?;
        self.node.retry_cli(&["payout", "reconcile"], &APPLY).await.map(drop)
    }

    async fn move_to(&self, wallet: &RegtestWallet, held: &Address) -> Result<()> {
        self.configure(wallet)?;
        let printed = self.node.run_cli(&["pool", "move-wallet"], &["--reason=test", "--yes"])?;
        ensure_contains(&printed, held.as_str())?;
        ensure!(self.node.stop().await, "the node did not stop cleanly");
        self.node.start(&[]).await
    }

    async fn scanned_strays(&self) -> Result<String> {
        wait::until_ok("the scan ends", || async {
            let listed = self.node.run_cli(&["block", "list-stray"], &[])?;
            ensure_contains(&listed, "all stable blocks have been scanned")?;
            Ok(listed)
        })
        .await
    }

    async fn distribute(&self, block: Hash, finder: &Address) -> Result<()> {
        let solo = [&block.to_string(), "--scheme", "solo", "--miner", finder.as_str()];
        let arguments = [&solo[..], &APPLY].concat();
        let printed = self.node.retry_cli(&["block", "distribute"], &arguments).await?;
        ensure_contains(&printed, "XMR to 1 miner")
    }

    async fn generate(&self, count: u64, wallet: &RegtestWallet) -> Result<()> {
        self.daemon.generate(count, &regtest::address(0)).await?;
        refresh(wallet).await?;
        refresh(&self.payee).await
    }

    /// Mines until the payee has received `count` payouts. The last is not final yet.
    async fn mine_payout(&self, count: usize, wallet: &RegtestWallet) -> Result<()> {
        wait::until_true("the payee's wallet has the payout", || async {
            self.generate(1, wallet).await?;
            Ok(self.payee.client().unspent_outputs().await?.len() == count)
        })
        .await
    }

    /// Checks that the ledger has charged the payee for exactly the `count` payouts in its wallet.
    async fn check_paid(&self, count: usize) -> Result<()> {
        ensure!(self.payee.client().unspent_outputs().await?.len() == count);
        let received = u128::from(self.payee.client().balance().await?.total_atomic);
        wait::until_ok("the ledger has the payouts", || async {
            let miner = self.node.api(&format!("/api/v1/miners/{}", self.payee.address())).await?;
            let is_settled = atomic(&miner["balance_atomic"]).is_some_and(|it| it < received / 100);
            ensure!(atomic(&miner["paid_atomic"]) == Some(received) && is_settled, "{miner}");
            Ok(())
        })
        .await?;
        self.node.verify_ledger()
    }
}
