//! Causes each problem in a real pool, and compares the three views with what a miner experiences.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use futures_util::TryFutureExt;
use raftpool_tests::account::{PASSWORD, TestBrowser};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS, Pool, PoolOptions};
use raftpool_tests::scenario::{PoolView, executed, mine_until_paid};
use raftpool_tests::wait;
use serde_json::{Value, json};

use crate::ci::health::status::{CASES, Experience, Trial, status};
use crate::fixtures::accounts::{api, panel};

const XEL: u64 = 100_000_000;
const STABLE_DEPTH: u64 = 4;
/// Longer than a step of the payout service.
const BLOCK_INTERVAL: Duration = Duration::from_millis(150);

#[tokio::test(flavor = "multi_thread")]
async fn all_views_agree_with_a_miner_of_a_single_node() -> Result<()> {
    let pool = Pool::start(options()).await?;
    let observer = Observer::start((&pool).into()).await?;
    let config = std::fs::read_to_string(pool.config_file())?;
    for (cause, experience, _) in CASES.iter().filter(|case| case.2 == Trial::OnOneNode) {
        let trial = async {
            let paid = observer.paid().await?;
            induce(&observer, cause).await?;
            observer.credit().await?;
            // This alarm ends once payouts have resumed, and `induce` has seen it.
            let listed = Some(*cause).filter(|cause| *cause != "unexplained_nonce");
            observer.expect(*experience, listed, paid).await?;
            check_other_commands(&pool.node, cause)?;
            std::fs::write(pool.config_file(), &config)?;
            undo(&observer, cause).await?;
            observer.expect(Experience::Working, None, paid).await
        };
        trial.await.context(*cause)?;
    }
    pool.node.kill().await;
    let (code, printed) = status(&pool.config_file(), &[])?;
    ensure!(code == 3, "{printed}");
    ensure_contains(&printed, "the node is not running")
}

#[tokio::test(flavor = "multi_thread")]
async fn all_views_agree_with_a_miner_of_a_cluster() -> Result<()> {
    let options =
        ClusterOptions { pool: options(), election_timeout_ms: 1_500, ..ClusterOptions::plain() };
    let pool = ClusterPool::start(options).await?;
    let (first, network) = (pool.member(1)?, &pool.network);
    let observer = Observer::start(PoolView { network, node: &first.process }).await?;
    for (cause, experience, _) in CASES.iter().filter(|case| case.2 == Trial::InCluster) {
        let killed = match *cause {
            "NodeDown" => vec![pool.member(3)?],
            "InsufficientMembers" => vec![pool.member(2)?, pool.member(3)?],
            _ => bail!("cannot induce {cause}"),
        };
        let paid = observer.paid().await?;
        // A credit needs the quorum, and must not be paid before the nodes fail.
        network.control("wallet", json!({"on": false})).await?;
        observer.credit().await?;
        for member in &killed {
            member.process.kill().await;
        }
        network.control("wallet", json!({"on": true})).await?;
        observer.expect(*experience, Some(cause), paid).await.context(*cause)?;
        for member in &killed {
            member.process.start(&[]).await?;
        }
        observer.expect(Experience::Working, None, paid).await.context(*cause)?;
    }
    Ok(())
}

fn options() -> PoolOptions {
    PoolOptions { has_accounts: true, stable_depth: STABLE_DEPTH, ..PoolOptions::default() }
}

async fn induce(observer: &Observer<'_>, cause: &str) -> Result<()> {
    let PoolView { network, node } = observer.pool;
    let cli = |command, options| node.run_cli(command, options).map(drop);
    let set = |lines| node.apply_settings(lines).map(drop);
    match cause {
        "DrainedTooLong" => cli(&["node", "drain"], &["--force"]),
        "reserve_exhausted" => set("schemes = [\"pps\"]\ndefault_scheme = \"pps\""),
        "no_daemon" => network.control("daemon", json!({"on": false})).await.map(drop),
        "PayoutsPaused" => cli(&["payout", "pause"], &[]),
        "approval_wanted" => set("payout_approval_above_atomic = 0"),
        "pool_fees_too_low" => set("network_fee_payer = \"pool\""),
        "insolvent" => credit(node, MINERS[1], "5000 XEL").await,
        "no_wallet" => {
            let config = std::fs::read_to_string(node.config_file())?;
            let section = config.find("[wallet]").zip(config.find("[stratum]"));
            let (start, end) = section.context("no wallet")?;
            node.replace_in_config(&config[start..end], "")?;
            restart(node).await
        }
        "wallet_unusable" => {
            node.replace_in_config("username = \"pool\"", "username = \"typo\"")?;
            restart(node).await
        }
        "standstill" => network.control("wallet", json!({"on": false})).await.map(drop),
        "wallet_shortfall" => cli(
            &["pool", "move"],
            &["--from=deposits", "--to=reserve", "--amount=900XEL", "--force", "--reason=test"],
        ),
        "unexplained_nonce" => {
            network.control("foreign_spend", json!({"amount_atomic": XEL})).await?;
            observer.expect_views(Experience::Delayed, Some(cause)).await?;
            cli(&["payout", "resume"], &["--pause=audit"])
        }
        _ => bail!("cannot induce {cause}"),
    }
}

/// The configuration file has been restored already.
async fn undo(observer: &Observer<'_>, cause: &str) -> Result<()> {
    let PoolView { network, node } = observer.pool;
    let cli = |command, options| node.run_cli(command, options).map(drop);
    match cause {
        "DrainedTooLong" => cli(&["node", "undrain"], &[]),
        "reserve_exhausted" => {
            cli(&["pool", "set"], &["schemes", "pplns,solo,pps", "--yes"])?;
            cli(&["pool", "set"], &["default_scheme", "pplns", "--yes"])?;
            cli(&["pool", "set"], &["schemes", "pplns,solo", "--yes"])
        }
        "pool_fees_too_low" => cli(&["pool", "set"], &["network_fee_payer", "miners", "--yes"]),
        "no_daemon" => network.control("daemon", json!({"on": true})).await.map(drop),
        "PayoutsPaused" => cli(&["payout", "resume"], &[]),
        "approval_wanted" => {
            cli(&["payout", "approve"], &[])?;
            cli(&["pool", "set"], &["payout_approval_above", "none", "--yes"])
        }
        "insolvent" => network.fund_wallet(5_000 * XEL).await,
        "no_wallet" | "wallet_unusable" => restart(node).await,
        "standstill" => network.control("wallet", json!({"on": true})).await.map(drop),
        "wallet_shortfall" => network.fund_wallet(900 * XEL).await,
        _ => Ok(()),
    }
}

/// Without a daemon, `node status` gives the reason, and `doctor` and `status` have one problem.
fn check_other_commands(node: &NodeProcess, cause: &str) -> Result<()> {
    if cause != "no_daemon" {
        return Ok(());
    }
    let printed = node.run_cli(&["node", "status"], &[])?;
    ensure_contains(&printed, "node 1 is not serving miners")?;
    ensure_contains(&printed, "no current jobs")?;
    let (_, printed) = status(&node.config_file(), &[])?;
    ensure!(printed.matches("-> ").count() - printed.matches("\nNote ").count() == 1, "{printed}");
    let output = run(&["doctor", &node.config_file().display().to_string(), "--output=json"])?;
    let mut findings: Vec<Value> = serde_json::from_slice(&output.stdout)?;
    findings.retain(|it| it["severity"] != "fine");
    findings.retain(|it| it["subject"] == "daemon" || it["subject"] == "cluster");
    ensure!(findings.len() == 1 && findings[0]["subject"] == "daemon", "{findings:?}");
    Ok(())
}

async fn restart(node: &NodeProcess) -> Result<()> {
    node.stop().await;
    node.start(&[]).await
}

/// Credits a miner without asking the wallet, which may be failing.
async fn credit(node: &NodeProcess, miner: &str, amount: &str) -> Result<()> {
    let options = [miner, "--credit", amount, "--account=deposits", "--force", "--reason=test"];
    node.retry_cli(&["miner", "adjust"], &options).await.map(drop)
}

/// A miner and an operator, who use one node.
struct Observer<'a> {
    pool: PoolView<'a>,
    operator: TestBrowser,
}

impl<'a> Observer<'a> {
    /// Funds the wallet, and checks that the healthy pool is shown as such.
    async fn start(pool: PoolView<'a>) -> Result<Self> {
        pool.network.fund_wallet(100 * XEL).await?;
        pool.network.produce_blocks(2 * STABLE_DEPTH).await?;
        TestBrowser::register(api(pool.node)?, "boss").await?;
        pool.node.run_cli(&["account", "role"], &["boss", "viewer"])?;
        let mut operator = TestBrowser::new(panel(pool.node)?);
        operator.log_in("boss", PASSWORD).await?.expect(201)?;
        let observer = Self { pool, operator };
        observer.credit().await?;
        observer.expect(Experience::Working, None, 0).await.context("healthy")?;
        Ok(observer)
    }

    /// Makes a payout due.
    async fn credit(&self) -> Result<()> {
        credit(self.pool.node, MINERS[0], "1 XEL").await
    }

    /// Returns what the miner has received on the chain.
    async fn paid(&self) -> Result<u128> {
        Ok(executed(self.pool.network).await?.0.get(MINERS[0]).copied().unwrap_or(0))
    }

    /// Checks the views, a share, and whether the miner receives more than `paid`.
    async fn expect(&self, experience: Experience, cause: Option<&str>, paid: u128) -> Result<()> {
        self.expect_views(experience, cause).await?;
        wait::until_ok("the miner's share agrees", || async {
            let mined = self.mine().await;
            ensure!(mined.is_ok() == experience.can_mine(), "{mined:?}");
            Ok(())
        })
        .await?;
        if experience.is_paid() {
            wait::until_true("the payout arrives", || async {
                self.produce_block().await?;
                Ok(self.paid().await? > paid)
            })
            .await?;
            mine_until_paid(self.pool).await?;
        } else {
            for _ in 0..3 * STABLE_DEPTH {
                self.produce_block().await?;
            }
            ensure!(self.paid().await? == paid, "a payout arrived");
        }
        self.expect_views(experience, cause).await
    }

    async fn expect_views(&self, experience: Experience, cause: Option<&str>) -> Result<()> {
        // A stall is reported only after most of a minute.
        let probe = || self.check_views(experience, cause).map_ok(Some);
        wait::until("the views agree", 2 * DEADLINE, probe).await
    }

    async fn check_views(&self, experience: Experience, cause: Option<&str>) -> Result<()> {
        let node = self.pool.node;
        self.produce_block().await?;
        let site = node.api("/api/v1/nodes").await?;
        experience.check("the site", &site)?;
        let mut operator = self.operator.with_node(panel(node)?);
        let reply = operator.request_once("GET", "/admin/v1/health", &Value::Null).await?;
        // The panel cannot verify a session without a quorum, and says so instead.
        if reply.status != 503 || site["health"] != "no_quorum" {
            experience.check("the panel", &reply.expect(200)?)?;
        }
        experience.check_status(&node.config_file(), cause)
    }

    async fn mine(&self) -> Result<()> {
        let mut miner = self.pool.node.connect_miner(MINERS[0], "rig", "x").await?;
        miner.submit_and_wait(1).await?;
        ensure!(miner.accepted == 1, "{:?}", miner.rejected);
        Ok(())
    }

    async fn produce_block(&self) -> Result<()> {
        tokio::time::sleep(BLOCK_INTERVAL).await;
        self.pool.network.produce_blocks(1).await
    }
}
