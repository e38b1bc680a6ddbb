//! `make test-xelis`: pools with the official XELIS daemon, wallet and miner of any version, on
//! private chains. No suite includes it.

mod calls;
mod chain;
mod payees;
mod pool;
mod programs;
mod reorganization;

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, ensure};
use raftpool_tests::scenario::{all_items, atomic};
use raftpool_tests::wait;
use raftpool_xelis_chain::{Hash, Wallet as _};
use serde_json::{Value, json};

use chain::Chain;
use payees::Payees;
use pool::Pool;
use programs::{Peer, ProofOfWork, Wallet};

const STEP_DEADLINE: Duration = Duration::from_mins(30);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the XELIS programs"]
async fn pool_mines_pays_and_recovers_with_the_official_programs() -> Result<()> {
    programs::print_versions().await?;
    keep_logs_of_failure(run_steps).await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the XELIS programs"]
async fn pool_credits_the_official_miner_what_a_reorganized_chain_pays() -> Result<()> {
    keep_logs_of_failure(reorganization::run_steps).await
}

async fn keep_logs_of_failure(steps: impl AsyncFnOnce(&Path) -> Result<()>) -> Result<()> {
    let directory = tempfile::tempdir()?;
    let outcome = Box::pin(steps(directory.path())).await;
    if outcome.is_err() {
        println!("the logs are kept in {}", directory.keep().display());
    }
    outcome
}

async fn run_steps(root: &Path) -> Result<()> {
    let title = "1. The guide's options start both programs, and doctor accepts them";
    let mut fixture = step(root, title, Fixture::start(root)).await?;
    let title = "2. The daemon verifies a block of the pool, which settles with the chain's amount";
    let block = step(root, title, fixture.mine_and_settle()).await?;
    let title = "3. Three kinds of address are paid once, although the leader dies after signing";
    let payout = step(root, title, fixture.pay_across_failover()).await?;
    let title = "4. The audit agrees with the wallet, and a restore recovers the payout";
    step(root, title, fixture.audit_and_restore(&block, &payout)).await
}

/// Runs a step, and prints its line.
async fn step<T>(root: &Path, title: &str, work: impl Future<Output = Result<T>>) -> Result<T> {
    let start = Instant::now();
    let outcome = tokio::select! {
        outcome = Box::pin(work) => outcome,
        line = pool::unexpected_response(root) => Err(anyhow!(line)),
        () = tokio::time::sleep(STEP_DEADLINE) => Err(anyhow!("not within {STEP_DEADLINE:?}")),
    };
    let verdict = if outcome.is_ok() { "ok" } else { "FAILED" };
    println!("{verdict:6} {title} ({} s)", start.elapsed().as_secs());
    outcome
}

struct Fixture {
    pool: Pool,
    /// The first node's wallet.
    wallet: Wallet,
    peer_wallets: [Wallet; 2],
    payees: Payees,
    chain: Chain,
}

struct SettledBlock {
    /// What the daemon reports as paid.
    amount_atomic: u64,
    /// The path of a backup in which the block is settled, and nobody is paid.
    backup: String,
}

impl Fixture {
    async fn start(root: &Path) -> Result<Self> {
        let mut chain = Chain::start(&root.join("daemon")).await?;
        let mut wallet = Wallet::create(root, "pool", &chain.daemon).await?;
        wallet.save_database().await?;
        let payees = Payees::create(root, &chain).await?;
        chain.pass_early_forks().await?;
        chain.daemon.restart(ProofOfWork::Verified, Peer::None).await?;
        let pool = Pool::configure(root, &chain.daemon, &wallet)?;
        wait::until_ok("doctor accepts both programs", || async {
            wallet.client.reconnect().await?;
            pool.check_doctor()
        })
        .await?;
        let peer_wallets = [
            wallet.duplicate(root, "pool-2", &chain.daemon).await?,
            wallet.duplicate(root, "pool-3", &chain.daemon).await?,
        ];
        Ok(Self { pool, wallet, peer_wallets, payees, chain })
    }

    async fn mine_and_settle(&mut self) -> Result<SettledBlock> {
        let Self { pool, wallet, peer_wallets, payees, chain } = self;
        pool.start(peer_wallets).await?;
        let node = pool.first();
        node.retry_cli(&["payout", "pause"], &["--reason", "backup"]).await?;
        chain.check_work_is_verified().await?;
        pool.mine_block(&payees.addresses(), chain.difficulty().await?).await?;
        let hash = wait::until_ok("the daemon accepts the pool's block", || async {
            let hash = node.api("/api/v1/blocks").await?["items"][0]["hash"].take();
            chain.daemon.rpc.call("get_block_by_hash", json!({"hash": hash})).await?;
            Ok(serde_json::from_value::<Hash>(hash)?)
        })
        .await
        .with_context(|| pool.diagnosis())?;

        chain.daemon.restart(ProofOfWork::Skipped, Peer::None).await?;
        let path = format!("/api/v1/blocks/{hash}");
        let settled = chain
            .grow_until("the block settles", async || {
                with_status(node.api(&path).await?, "settled")
            })
            .await
            .with_context(|| pool.diagnosis())?;
        let block = chain.daemon.rpc.call("get_block_by_hash", json!({"hash": hash})).await?;
        let amount_atomic = block.get::<u64>("miner_reward")? + block.get::<u64>("total_fees")?;
        ensure!(
            atomic(&settled["amount_atomic"]) == Some(amount_atomic.into()),
            "`miner_reward` and `total_fees` of get_block_by_hash are {amount_atomic}: {settled}"
        );
        wallet.wait_for_balance(amount_atomic).await?;
        Ok(SettledBlock { amount_atomic, backup: pool.back_up()? })
    }

    /// Returns the confirmed payout.
    async fn pay_across_failover(&self) -> Result<Value> {
        let Self { pool, wallet, payees, chain, .. } = self;
        payees.check_registration(chain).await?;
        pool.request_crash("after-sign")?;
        pool.first().retry_cli(&["payout", "resume"], &["--reason", "backed up"]).await?;
        let (dead, survivor) = chain
            .grow_until("the leader signs a payout", async || pool.dead_and_survivor().await)
            .await
            .with_context(|| pool.diagnosis())?;
        let confirmed = async || with_status(survivor.api("/api/v1/payouts/1").await?, "confirmed");
        let payout = chain
            .grow_until("the next leader confirms the payout", confirmed)
            .await
            .with_context(|| pool.diagnosis())?;
        ensure!(
            payout["tx_hash"] == payout["variants"][0]["tx_hash"],
            "the transaction that the dead leader signed did not execute: {payout}"
        );
        dead.start(&[]).await?;
        dead.wait_for_stratum().await?;
        calls::check_optional_fields(&chain.daemon, wallet, &payout["tx_hash"]).await?;
        self.check_paid_once(&payout).await?;
        Ok(payout)
    }

    async fn audit_and_restore(&mut self, block: &SettledBlock, payout: &Value) -> Result<()> {
        let amount = |field: &str| atomic(&payout[field]).with_context(|| format!("no {field}"));
        let spent_atomic = u64::try_from(amount("transfer_atomic")? + amount("fee_atomic")?)?;
        let left_atomic = block.amount_atomic - spent_atomic;
        // A node requests a rescan only after a fault.
        self.wallet.client.rescan(0).await?;
        self.chain.grow().await?;
        check_audit(&self.pool, &self.wallet, &self.chain, left_atomic).await?;

        self.pool.kill().await;
        self.wallet.restore_database().await?;
        self.pool.restore(&block.backup).await?;
        let node = self.pool.first();
        ensure!(all_items(node, "/api/v1/payouts").await?.is_empty(), "the backup has a payout");
        self.pool.recover().await?;
        let recovered = with_status(node.api("/api/v1/payouts/1").await?, "confirmed")?;
        for field in ["tx_hash", "nonce", "fee_atomic", "transfer_atomic", "block_hash"] {
            ensure!(recovered[field] == payout[field], "`{field}` differs: {recovered}, {payout}");
        }
        node.end_pauses(&[])?;
        let next = node.run_cli_json(&["payout", "simulate"], &[])?;
        ensure!(next["payees"] == json!([]), "the restored pool would pay again: {next}");
        check_audit(&self.pool, &self.wallet, &self.chain, left_atomic).await?;
        self.check_paid_once(&recovered).await?;
        node.verify_ledger()
    }

    async fn check_paid_once(&self, payout: &Value) -> Result<()> {
        // A second transaction would execute now.
        self.chain.grow().await?;
        let account = json!({"address": self.wallet.address});
        self.chain.daemon.rpc.call("get_nonce", account).await?.check("nonce", 1)?;
        self.payees.check_received(payout).await
    }
}

async fn check_audit(
    pool: &Pool,
    wallet: &Wallet,
    chain: &Chain,
    balance_atomic: u64,
) -> Result<()> {
    wallet.wait_for_balance(balance_atomic).await?;
    let audit = async || {
        let found = pool.audit().await?;
        for list in ["problems", "differences", "spends"] {
            ensure!(found[list] == json!([]), "it has {list}: {found}");
        }
        ensure!(atomic(&found["wallet_atomic"]) == Some(balance_atomic.into()), "{found}");
        Ok(())
    };
    chain.grow_until("the audit agrees with the wallet", audit).await
}

fn with_status(record: Value, status: &str) -> Result<Value> {
    ensure!(record["status"] == status, "{record}");
    Ok(record)
}
