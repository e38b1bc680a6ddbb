//! A small Monero miner's pages in Chromium (`dashboard/e2e/laptop.mjs`): wrong hashes, and a balance
//! below the minimum payout, for which the real wallet signs.

use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use raftpool_monero_chain::regtest::{self, SigningKey};
use raftpool_monero_mining::miner::{Miner, Solution};
use raftpool_monero_payout::PAYOUT_STABILITY_BLOCKS;
use raftpool_tests::processes::tail;
use raftpool_tests::scenario::atomic;
use raftpool_tests::wait;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::process::Command;

use super::three_voters::{Pool, until_ready};
use crate::ci::monero::fixture::refresh;

#[tokio::test(flavor = "multi_thread")]
async fn miner_sees_its_wrong_hashes_and_collects_a_small_balance_in_chromium() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let mut pool = Pool::start_chain(directory.path()).await?;
    let result = async {
        pool.form_cluster(directory.path(), Ok).await?;
        until_ready(&pool.nodes[1], "/readyz").await?;
        // The payout shows the fee, and leaves the unused part of its budget as a balance.
        pool.mine_and_pay().await?;
        browse(&pool, "too-small", pool.payee.address().as_str()).await?;
        request_payout(&pool).await?;
        send_wrong_hash(&pool).await?;
        pool.nodes[0].verify_ledger()
    };
    result.await.inspect_err(|_| {
        for node in &pool.nodes {
            println!("===== {}\n{}", node.name(), tail(&node.log(), 40));
        }
    })
}

async fn request_payout(pool: &Pool) -> Result<()> {
    let (node, address) = (&pool.nodes[1], pool.payee.address().as_str());
    node.retry_cli(&["pool", "set"], &["payout_threshold", "1000 XMR", "--yes"]).await?;
    pool.mine().await?;
    let path = format!("/api/v1/miners/{address}");
    let balance = wait::until_ok("the block is credited", || async {
        let balance = atomic(&node.api(&path).await?["balance_atomic"]);
        balance.filter(|it| *it > 1_000_000_000_000).context("no reward yet")
    })
    .await?;
    let before = received(pool).await?;
    browse(pool, "request", address).await?;
    wait::until_true("the wallet has the requested payout", || async {
        pool.generate(1).await?;
        Ok(received(pool).await? > before)
    })
    .await?;
    pool.generate(PAYOUT_STABILITY_BLOCKS + 1).await?;
    let payout = wait::until_ok("the payout is confirmed", || async {
        let payout = node.api("/api/v1/payouts").await?["items"][0].take();
        ensure!(payout["id"] == 2 && payout["status"] == "confirmed", "{payout}");
        Ok(payout)
    })
    .await?;
    let amount = received(pool).await? - before;
    let fee = atomic(&payout["fee_atomic"]).context("the payout's fee")?;
    let rest = atomic(&node.api(&path).await?["balance_atomic"]).context("the balance")?;
    ensure!(amount + fee + rest == balance && rest < fee, "{amount} of {balance}: {payout}");
    browse(pool, "too-soon", address).await
}

async fn received(pool: &Pool) -> Result<u128> {
    refresh(&pool.payee).await?;
    Ok(pool.payee.client().balance().await?.total_atomic.into())
}

async fn send_wrong_hash(pool: &Pool) -> Result<()> {
    let stratum = pool.nodes[1].wait_for_stratum().await?;
    let address = regtest::address(7);
    let mut miner = Miner::connect(stratum, &format!("{address}.faulty"), None).await?;
    let share = Solution { job_id: miner.job().id.clone(), nonce: [1; 4], result: Some([0; 32]) };
    ensure!(miner.submit(&share).await.is_err(), "a wrong hash was accepted");
    browse(pool, "rejected", address.as_str()).await
}

/// Runs a step in the browser, and signs each message that it prints with the payee's wallet.
async fn browse(pool: &Pool, step: &str, address: &str) -> Result<()> {
    let api = pool.nodes[1].addresses().context("node 2 is down")?.api;
    let mut browser = Command::new("node")
        .args(["e2e/laptop.mjs", &format!("http://{api}"), address, step])
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../dashboard"))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .context("cannot run node")?;
    let mut input = browser.stdin.take().context("no input")?;
    let mut lines = BufReader::new(browser.stdout.take().context("no output")?).lines();
    while let Some(line) = lines.next_line().await? {
        let Some(message) = line.strip_prefix("sign ") else {
            println!("{line}");
            continue;
        };
        let message: String = serde_json::from_str(message)?;
        let signature = pool.payee.sign(&message, 0, SigningKey::Spend).await?;
        input.write_all(format!("{signature}\n").as_bytes()).await?;
    }
    let status = browser.wait().await?;
    ensure!(status.success(), "the step {step} failed: {status}");
    Ok(())
}
