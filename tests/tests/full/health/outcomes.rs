//! Faults for which a node knows no cause reach `status` and an operator's mail (guarantee P17).

use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use futures_util::future::try_join_all;
use raftpool_tests::account::TestBrowser;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::hosts::in_namespace;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use raftpool_tests::scenario::{find_block, hashing_options, mine_until};
use raftpool_tests::wait;
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};

use crate::fixtures::accounts::api;
use crate::fixtures::health::run_command;
use crate::fixtures::mail::MailServer;

const OPERATOR: &str = "operator@mail.example";
const STATUS_DEADLINE: Duration = Duration::from_secs(400);
const SHARE_INTERVAL: Duration = Duration::from_millis(300);

/// The rigs send the hashes that a faulty verifier would compute, which is the same to the node.
#[tokio::test(flavor = "multi_thread")]
async fn rejecting_every_third_share_is_reported() -> Result<()> {
    let options = PoolOptions { hashing: true, share_difficulty: 2, ..PoolOptions::default() };
    let (pool, mut mail) = start(options).await?;
    let rigs = try_join_all(MINERS.map(|address| fail_every_third_share(&pool, address)));
    tokio::select! {
        ended = rigs => ended.map(drop),
        result = expect_report(&pool, &mut mail, "RejectRateHigh", "most as `low_difficulty`") => result,
    }
}

#[test]
fn a_mining_port_that_drops_all_packets_is_reported() -> Result<()> {
    let test = "full::health::outcomes::a_mining_port_that_drops_all_packets_is_reported";
    in_namespace(test, 1, |_| async {
        let (pool, mut mail) = start(PoolOptions::default()).await?;
        let rigs = MINERS.map(|address| pool.node.connect_miner(address, "rig", "d=1000"));
        let mut rigs = try_join_all(rigs).await?;
        // A node expects a miner to continue once it has worked for a minute.
        for _ in 0..270 {
            try_join_all(rigs.iter_mut().map(|rig| rig.submit_and_wait(1))).await?;
            sleep(SHARE_INTERVAL).await;
        }
        expect_status(&pool, 0, "% accepted").await?;
        let rule = format!("tcp dport {} drop", pool.stratum().port());
        let table = format!(
            "table ip fault {{ chain input {{ type filter hook input priority 0; {rule}; }}; }}"
        );
        ensure!(Command::new("/usr/sbin/nft").arg(table).status()?.success());
        expect_report(&pool, &mut mail, "HashrateDrop", "node 1: miners with 100 % of its work")
            .await
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn blocks_that_reach_no_daemon_are_reported() -> Result<()> {
    let (pool, mut mail) = start(hashing_options()).await?;
    let fault = json!({
        "endpoint": "daemon", "method": "submit_block", "kind": "refuse", "count": 1_000_000,
    });
    pool.control("auto_mine", json!({"every_ms": null})).await?;
    pool.control("fault", fault).await?;
    for _ in 0..3 {
        find_block(&pool).await?;
    }
    let are_orphaned = |pool: &Value| (pool["totals"]["blocks_orphaned"] == 3).then_some(());
    mine_until(&pool, "the blocks are orphaned", "/api/v1/pool", are_orphaned).await?;
    pool.control("auto_mine", json!({"every_ms": 5_000})).await?;
    expect_status(&pool, 1, "3 found, 3 orphaned").await?;
    expect_report(&pool, &mut mail, "OrphanRateHigh", "3 of the last 3 blocks are orphaned").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_check_of_the_wallet_is_shown_although_no_payout_is_due() -> Result<()> {
    let pool = Pool::start(PoolOptions { foreign_block_every_ms: 5_000, ..PoolOptions::default() })
        .await?;
    expect_status(&pool, 0, "and the pool owes 0 XEL (checked").await?;
    pool.control("wallet", json!({"on": false})).await?;
    expect_status(&pool, 1, "Warning node 1: the last check of the wallet failed").await?;
    pool.control("wallet", json!({"on": true})).await?;
    expect_status(&pool, 0, "ago) Nodes").await
}

#[tokio::test(flavor = "multi_thread")]
async fn status_has_a_note_while_no_operator_has_a_channel() -> Result<()> {
    const NOTE: &str = "no operator has a notification channel";
    let (pool, _mail) = start(PoolOptions::default()).await?;
    wait::until_true("the note ends", || async {
        Ok(!run_command(&pool.node, &["status"], &[])?.1.contains(NOTE))
    })
    .await?;
    TestBrowser::register(api(&pool.node)?, "heir").await?;
    pool.node.run_cli(&["account", "role"], &["heir", "owner"])?;
    pool.node.run_cli(&["account", "role"], &["boss", "none"])?;
    expect_status(&pool, 0, &format!("Note {NOTE}")).await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_only_node_reports_that_it_crashes_every_half_minute() -> Result<()> {
    const LIFE: Duration = Duration::from_secs(30);
    let (pool, mut mail) = start(PoolOptions::default()).await?;
    for _ in 0..8 {
        if let Ok(mail) = timeout(LIFE, mail.mail(OPERATOR, "keeps crashing")).await {
            return mail.map(drop);
        }
        pool.node.kill().await;
        pool.node.start(&[]).await?;
    }
    bail!("no mail has arrived")
}

/// Starts a healthy pool whose operator receives mail.
async fn start(options: PoolOptions) -> Result<(Pool, MailServer)> {
    let mut mail = MailServer::start().await?;
    let pool = Pool::start(PoolOptions {
        has_accounts: true,
        sections: mail.sections(),
        foreign_block_every_ms: 5_000,
        ..options
    })
    .await?;
    let mut operator = TestBrowser::register(api(&pool.node)?, "boss").await?;
    mail.confirm(&mut operator, OPERATOR).await?;
    pool.node.run_cli(&["account", "role"], &["boss", "owner"])?;
    expect_status(&pool, 0, "Miners can mine").await?;
    Ok((pool, mail))
}

/// Returns only with an error.
async fn fail_every_third_share(pool: &Pool, address: &str) -> Result<()> {
    let mut rig = pool.node.connect_miner(address, "rig", "d=2").await?;
    loop {
        let attempt = rig.hash_next_nonce()?;
        let must_fail = rig.accepted >= 2 * (rig.rejected.len() as u64 + 1);
        if attempt.meets(rig.difficulty)? != must_fail {
            rig.submit(attempt.nonce).await?;
            rig.read_responses().await?;
            sleep(SHARE_INTERVAL).await;
        }
    }
}

async fn expect_report(pool: &Pool, mail: &mut MailServer, alert: &str, text: &str) -> Result<()> {
    let runbook = format!("raftpool help {alert}");
    expect_status(pool, 1, text).await?;
    expect_status(pool, 1, &runbook).await?;
    // The upgrade script waits for this command.
    pool.node.retry_cli(&["cluster", "status"], &[]).await?;
    let mail = mail.mail(OPERATOR, &runbook).await?;
    ensure_contains(mail["text"].as_str().context("no text")?, text)
}

async fn expect_status(pool: &Pool, exit_code: i32, text: &str) -> Result<()> {
    let printed = wait::until(text, STATUS_DEADLINE, || async {
        sleep(Duration::from_secs(3)).await;
        let (code, printed) = run_command(&pool.node, &["status"], &[])?;
        ensure_contains(&Vec::from_iter(printed.split_whitespace()).join(" "), text)?;
        ensure!(code == exit_code, "exit code {code}: {printed}");
        Ok(Some(printed))
    });
    println!("{}", printed.await?);
    Ok(())
}
