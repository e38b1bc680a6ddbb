//! Records a data directory, a backup and exports with the previous release.
//!
//! On the last day of a month, the node mines and pays both coins and completes a sale. It then
//! keeps mining until that month is pruned. This takes several minutes and needs Monero's daemon
//! and wallet.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use raftpool_gateway::fake::{CLIENT_ID, Fake, SECRET};
use raftpool_ledger::Clock;
use raftpool_monero_chain::COINBASE_LOCK_BLOCKS;
use raftpool_monero_chain::regtest::{self, RegtestDaemon, RegtestWallet};
use raftpool_monero_mining::miner::Miner;
use raftpool_server::system::now_ms;
use raftpool_tests::account::TestBrowser;
use raftpool_tests::credits::noon_ms;
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::owner::Owner;
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions};
use raftpool_tests::scenario::{
    PoolView, atomic, find_block, hashing_options, is_all_paid, mine_until,
    wait_for_current_template,
};
use raftpool_tests::switches::{CLOCK_FILE_VARIABLE, write_clock_file};
use raftpool_tests::upgrade::Release;
use raftpool_tests::{configuration, wait};
use serde_json::{Value, json};

use super::{COINS, STORAGE, export_name, pruned_coins, recording_path, tar};
use crate::fixtures::monero::{STRATUM_SECTION, sections};

/// 31 January 2026.
const FIRST_DAY: u64 = 20_484;
/// The minimum retention period for detailed history. Only days with work count towards it.
const HISTORY_DAYS: u64 = 100;
/// A day counts only once later work has closed it.
const WORK_DAYS: u64 = HISTORY_DAYS + 1;
/// High enough that no share is a block.
const UNREACHABLE_DIFFICULTY: u64 = 1_000_000_000_000;
const EMAIL: &str = "seller@example.org";
/// The limits allow one sale of 1 USD a day.
const SETTINGS: &str = "\
incentives = { referral_bps = 1000, tiers = [{ days_min = 1, rebate_bps = 5000 }] }
gateway = { providers = [\"paypal\"], min_minor = 100, first_max_minor = 100, max_minor = 100, \
daily_limit_minor = 100, approval_above_minor = 100 }";

pub async fn record(name: &str) -> Result<()> {
    let mut directory = tempfile::tempdir()?;
    let written = write(name, directory.path()).await;
    directory.disable_cleanup(written.is_err());
    written.with_context(|| format!("the files are in {}", directory.path().display()))
}

async fn write(name: &str, directory: &Path) -> Result<()> {
    let mut recorder = Recorder::start(directory).await?;
    let seller = recorder.sell_and_pay_xelis().await?;
    recorder.pay_monero().await?;
    recorder.work_until_pruned().await?;
    recorder.leave_recent_history().await?;
    recorder.run(&["account", "role"], &["miner", "owner"])?;
    // The responses need the amounts that a pool with hidden miners withholds.
    recorder.hide_monero_miners("false")?;
    let responses = recorder.responses(&seller).await?;
    recorder.hide_monero_miners("true")?;
    recorder.run(&["backup", "create"], &[])?;
    ensure!(recorder.node.stop().await, "the node did not stop cleanly");

    let exports = COINS.map(export_name);
    for (coin, file) in COINS.into_iter().zip(&exports) {
        let export = recorder.run(&["ledger", "export"], &["--coin", coin])?;
        std::fs::write(directory.join(file), export)?;
    }
    let verified = recorder.run(&["ledger", "verify"], &[])?;
    std::fs::write(recording_path(name, "txt"), verified)?;
    std::fs::write(recording_path(name, "json"), format!("{responses:#}\n"))?;
    let mut arguments = vec!["--create", "--gzip", "--sort=name", "--owner=0", "--group=0"];
    // RocksDB never reads its own text logs.
    arguments.extend(["--exclude=LOG", "--exclude=LOG.old.*"]);
    arguments.extend(["data", "backups", "accounts.key"]);
    arguments.extend(exports.iter().map(String::as_str));
    tar(&arguments, &recording_path(name, "tar.gz"), directory)
}

/// A clock that reads its offset from the clock file shared with the other processes.
struct FileClock(PathBuf);

impl Clock for FileClock {
    fn now_ms(&self) -> u64 {
        let text = std::fs::read_to_string(&self.0).expect("read the clock file");
        now_ms().saturating_add_signed(text.parse().expect("an offset"))
    }
}

struct Recorder {
    binary: PathBuf,
    node: NodeProcess,
    /// A handle to the same node for Monero's API and stratum listener.
    monero: NodeProcess,
    network: SimulatedNetwork,
    daemon: RegtestDaemon,
    wallet: RegtestWallet,
    paypal: Fake,
}

impl Recorder {
    async fn start(directory: &Path) -> Result<Self> {
        let binary = Release::Previous.program_under_test()?;
        let daemon = RegtestDaemon::start(&directory.join("monerod")).await?;
        let wallet = RegtestWallet::start(&directory.join("monero-wallet"), &daemon).await?;
        let others = regtest::address(0);
        let generated = daemon.generate(regtest::BLOCKS_BEFORE_MINING, &others);
        generated.await?;

        let options = PoolOptions { has_accounts: true, ..hashing_options().without_gap() };
        let clock = directory.join("clock");
        let offset_ms = noon_ms(FIRST_DAY).cast_signed() - now_ms().cast_signed();
        write_clock_file(&clock, offset_ms)?;
        let network = SimulatedNetwork::start(directory, &options).await?;
        let environment = vec![(CLOCK_FILE_VARIABLE.into(), clock.display().to_string())];
        let node = NodeProcess::new("node", directory, environment)?.with_program(binary.clone());
        let recorder = Self {
            binary,
            monero: node.for_coin("monero")?,
            node,
            network,
            daemon,
            wallet,
            paypal: Fake::paypal(Arc::new(FileClock(clock))).await?,
        };
        recorder.configure(directory, &options)?;
        recorder.node.start(&[]).await?;
        wait::until("both coins are served", DEADLINE, || async {
            Ok(recorder.node.stratum().and(recorder.monero.stratum()))
        })
        .await?;
        Ok(recorder)
    }

    fn configure(&self, directory: &Path, options: &PoolOptions) -> Result<()> {
        let servers = sections(directory, &self.daemon, &self.wallet, true)?;
        std::fs::write(directory.join("paypal-secret"), SECRET)?;
        let (addresses, password) = (&self.network.addresses, self.network.password_file());
        let settings = format!("[settings]\nhistory_days = {HISTORY_DAYS}\n{SETTINGS}");
        let xelis = configuration::standalone(options, addresses, password);
        // A new worker would otherwise start at a difficulty that the test cannot reach.
        let stratum = format!("[stratum]\nmaximum_difficulty = {}", options.share_difficulty);
        let xelis = xelis.replace("[settings]", &settings).replace("[stratum]", &stratum);
        let text = format!(
            r#"{xelis}{STORAGE}interval_ms = 31536000000
[archive]
check_interval_ms = 500
[gateways.paypal]
client_id = "{CLIENT_ID}"
secret_file = "paypal-secret"
url = "{paypal_url}"
{servers}{STRATUM_SECTION}
minimum_difficulty = 1
starting_difficulty = 1
maximum_difficulty = 1
[coins.monero.payout]
step_interval_ms = 500
resend_interval_ms = 1000
retry_interval_ms = 1000
observation_interval_ms = 500
[coins.monero.settings]
history_days = {HISTORY_DAYS}
payout_interval_ms = 200
"#,
            paypal_url = self.paypal.url(),
        );
        Ok(std::fs::write(self.node.config_file(), text)?)
    }

    /// Runs a command of the previous release, and returns its output.
    fn run(&self, command: &[&str], options: &[&str]) -> Result<String> {
        let output = Command::new(&self.binary)
            .args(command)
            .arg(self.node.config_file())
            .args(options)
            .env("SUDO_USER", "operator")
            .env(CLOCK_FILE_VARIABLE, self.network.clock_file())
            .output()?;
        ensure!(output.status.success(), "{command:?}: {output:?}");
        Ok(String::from_utf8(output.stdout)?)
    }

    fn hide_monero_miners(&self, value: &str) -> Result<()> {
        self.run(&["pool", "set"], &["miners_hidden", value, "--yes", "--coin=monero"]).map(drop)
    }

    fn xelis(&self) -> PoolView<'_> {
        PoolView { network: &self.network, node: &self.node }
    }

    /// Pays two miners on chain and one through PayPal, and returns the address of the latter.
    async fn sell_and_pay_xelis(&self) -> Result<String> {
        self.set_xelis_difficulty(UNREACHABLE_DIFFICULTY).await?;
        let seller = self.register_seller().await?;
        let difficulty = hashing_options().network_difficulty;
        self.set_xelis_difficulty(difficulty).await?;
        for (miner, worker) in [(MINERS[1], "cellar"), (&seller, "rig"), (MINERS[1], "attic")] {
            self.mine_xelis_share(miner, worker).await?;
        }
        find_block(self.xelis()).await?;
        // The price expires before the next day's sale would be due.
        let price = ["100", "--for", "1h", "--coin", "xelis"];
        self.run(&["price", "set"], &price)?;
        let description = "a payout and a sale are complete";
        mine_until(self.xelis(), description, "/api/v1/pool", |pool| {
            let is_sold = atomic(&pool["accounts"]["sold_atomic"]) > Some(0);
            (is_sold && is_paid(pool, 1)).then_some(())
        })
        .await?;
        Ok(seller)
    }

    /// Creates the account `miner`, with a group and an address that is paid through PayPal.
    async fn register_seller(&self) -> Result<String> {
        let stratum = self.node.stratum().context("no listener")?;
        let owner = Owner::with_work(stratum, 1).await?;
        let address = owner.address.as_str();
        let api = self.node.addresses().context("no API")?.api;
        let mut browser = TestBrowser::register(api, "miner").await?;
        let group = browser.send("POST", "/groups", json!({"name": "cellar"}));
        group.await?.expect(201)?;
        let request = json!({"name": "miner", "purpose": "own", "address": address});
        let challenge = browser.send("POST", "/challenge", request).await?;
        let challenge = challenge.expect(200)?;
        let text = challenge["text"].as_str().context("no challenge")?;
        let proof = json!({"text": text, "signature": owner.sign(text)?});
        let method = json!({"provider": "paypal", "email": EMAIL});
        for (endpoint, body) in [("ownership", proof), ("payout-method", method)] {
            let path = format!("/addresses/{address}/{endpoint}");
            browser.send("PUT", &path, body).await?.expect(204)?;
        }
        owner.sign_destination(&mut browser).await?;
        let options = [address, "--account", EMAIL, "--reason=known", "--coin=xelis"];
        self.run(&["gateway", "confirm-destination"], &options)?;
        Ok(owner.address)
    }

    async fn set_xelis_difficulty(&self, difficulty: u64) -> Result<()> {
        let network = &self.network;
        let rule = json!({"every_ms": null, "difficulty": difficulty});
        network.control("auto_mine", rule).await?;
        let blocks = json!({"count": 2});
        network.control("produce_blocks", blocks).await?;
        wait_for_current_template(self.xelis()).await
    }

    async fn mine_xelis_share(&self, address: &str, worker: &str) -> Result<()> {
        let mut miner = self.node.connect_miner(address, worker, "x").await?;
        miner.mine(miner.difficulty).await?;
        ensure!(miner.accepted == 1, "{:?}", miner.rejected);
        Ok(())
    }

    /// Has two miners find a block each. The first is paid. The second is on hold and keeps its
    /// balance.
    async fn pay_monero(&self) -> Result<()> {
        for number in [1, 2] {
            let height = self.wait_for_monero_job(1).await?;
            self.mine_monero_share(number).await?;
            self.daemon.wait_for_height(height).await?;
        }
        let held = regtest::address(2);
        let options = [held.as_str(), "--reason=under review", "--coin=monero"];
        self.run(&["payout", "hold"], &options)?;
        let others = regtest::address(0);
        self.daemon.generate(COINBASE_LOCK_BLOCKS, &others).await?;
        wait::until("Monero is paid", 5 * DEADLINE, || async {
            self.daemon.generate(1, &others).await?;
            self.wallet.client().refresh().await?;
            let pool = self.monero.api("/api/v1/pool").await?;
            ensure!(is_paid(&pool, 1), "{pool}");
            Ok(Some(()))
        })
        .await
    }

    /// Waits for a job on the daemon's tip, and returns its height.
    async fn wait_for_monero_job(&self, difficulty: u64) -> Result<u64> {
        let height = self.daemon.client().tip().await?.height + 1;
        wait::until_ok("the Monero job is current", || async {
            let template = &self.monero.api("/api/v1/pool").await?["node"]["template"];
            let is_current = template["height"] == height
                && atomic(&template["network_difficulty"]) == Some(difficulty.into());
            ensure!(is_current, "{template}");
            Ok(height)
        })
        .await
    }

    async fn mine_monero_share(&self, miner: u64) -> Result<()> {
        let stratum = self.monero.stratum().context("no listener")?;
        let login = format!("{}.rig", regtest::address(miner));
        let mut miner = wait::until("the node admits Monero miners", DEADLINE, || async {
            Ok(Some(Miner::connect(stratum, &login, None).await?))
        })
        .await?;
        Ok(miner.mine_share().await?)
    }

    /// Mines one share of each coin per day until the first month is pruned.
    async fn work_until_pruned(&mut self) -> Result<()> {
        let restarted = self.daemon.restart_with_difficulty(UNREACHABLE_DIFFICULTY);
        restarted.await?;
        self.wait_for_monero_job(UNREACHABLE_DIFFICULTY).await?;
        self.set_xelis_difficulty(UNREACHABLE_DIFFICULTY).await?;
        for day in 1..=WORK_DAYS {
            self.advance_to(day).await?;
            self.mine_xelis_share(MINERS[1], "cellar").await?;
            self.mine_monero_share(1).await?;
        }
        wait::until_ok("the first month is pruned", || async {
            let status = self.run(&["ledger", "archive"], &["--output=json"])?;
            let is_pruned = pruned_coins(&serde_json::from_str(&status)?) == COINS;
            ensure!(is_pruned, "{status}");
            Ok(())
        })
        .await
    }

    /// Moves the clock to a later day, and waits for the node's daily run.
    async fn advance_to(&self, day: u64) -> Result<()> {
        let time_ms = noon_ms(FIRST_DAY + day);
        self.network.advance_time(time_ms).await?;
        wait::until_true("the node accepts the time", || async {
            let pool = self.node.api("/api/v1/pool").await?;
            Ok(pool["node"]["now_ms"].as_u64() >= Some(time_ms))
        })
        .await?;
        self.node.wait_for_metric("raftpool_credits_due", |value| value == 0.0).await?;
        wait_for_current_template(self.xelis()).await
    }

    /// Adds a block and a payout that are not archived, and a block that is still maturing.
    async fn leave_recent_history(&self) -> Result<()> {
        let payouts = self.node.api("/api/v1/pool").await?["totals"]["payouts"].as_u64();
        let payouts = payouts.context("no number of payouts")?;
        let difficulty = hashing_options().network_difficulty;
        self.set_xelis_difficulty(difficulty).await?;
        find_block(self.xelis()).await?;
        mine_until(self.xelis(), "the block is paid", "/api/v1/pool", |pool| {
            is_paid(pool, payouts + 1).then_some(())
        })
        .await?;
        // Otherwise the day's rebates would be credited when a test opens the directory.
        self.advance_to(WORK_DAYS + 1).await?;
        find_block(self.xelis()).await.map(drop)
    }

    /// Returns the time-independent parts of API responses, keyed by path and JSON pointer.
    async fn responses(&self, seller: &str) -> Result<Value> {
        let [paid, held] = [1, 2].map(regtest::address);
        let miners = [[MINERS[1], seller], [paid.as_str(), held.as_str()]];
        let mut requests = Vec::new();
        for (coin, miners) in COINS.into_iter().zip(miners) {
            let root = format!("/api/v1/coins/{coin}");
            let accounts = ["balances", "paid", "sold", "pool_fees"];
            let accounts = accounts.map(|it| format!("/accounts/{it}_atomic"));
            requests.push((format!("{root}/pool"), accounts.to_vec()));
            for miner in miners {
                let amounts = ["balance", "earned", "paid", "sold"];
                let amounts = amounts.map(|it| format!("/{it}_atomic"));
                requests.push((format!("{root}/miners/{miner}"), amounts.to_vec()));
                for list in ["statement", "payouts"] {
                    let path = format!("{root}/miners/{miner}/{list}");
                    requests.push((path, vec!["/items".into()]));
                }
            }
        }
        let mut responses = BTreeMap::<String, BTreeMap<String, Value>>::new();
        for (path, pointers) in requests {
            let response = self.node.api(&path).await?;
            let parts = responses.entry(path).or_default();
            for pointer in pointers {
                let part = response.pointer(&pointer);
                let part = part.with_context(|| format!("no {pointer} in {response}"))?;
                parts.insert(pointer, part.clone());
            }
        }
        let sales = self.run(&["gateway", "list"], &["--output=json"])?;
        Ok(json!({"api": responses, "sales": serde_json::from_str::<Value>(&sales)?}))
    }
}

/// Returns whether all blocks are settled, no payment is pending, and at least `payouts` payouts
/// are confirmed.
fn is_paid(pool: &Value, payouts: u64) -> bool {
    let is_empty = |account: &str| atomic(&pool["accounts"][account]) == Some(0);
    is_all_paid(pool) == Some(true)
        && pool["totals"]["payouts"].as_u64() >= Some(payouts)
        && is_empty("selling_atomic")
        && is_empty("undistributed_atomic")
}
