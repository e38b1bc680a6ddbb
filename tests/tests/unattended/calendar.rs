//! Three nodes, set up as documented, run for 400 days without an operator. They are restarted in
//! turn, and one is permanently lost after half a year.

use anyhow::{Context, Result, ensure};
use raftpool::system::now_ms;
use raftpool_tests::account::TestBrowser;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions};
use raftpool_tests::scenario::{PoolView, audit_payouts, find_block, mine_until_paid};
use raftpool_tests::wait;
use serde_json::{Value, json};

use super::{DAY_MS, status, wait_until_serving};
use crate::accounts::fixture::{api, options};
use crate::accounts::mail::MailServer;

const DAYS: u64 = 400;
const STEP_DAYS: u64 = 10;
const RESTART_DAYS: u64 = 40;
const LOST_ON_DAY: u64 = 180;
const MAILBOX: &str = "miner@mail.example";

#[tokio::test(flavor = "multi_thread")]
async fn after_400_days_the_pool_still_mines_pays_credits_backs_up_and_notifies() -> Result<()> {
    let mut relay = MailServer::start().await?;
    let sections = relay.sections() + "[backup]\ndirectory = \"backups\"\nkeep = 2\n";
    let pool = ClusterPool::start(ClusterOptions {
        pool: PoolOptions { pplns_fee_bps: 500, ..options(sections) },
        has_clock_file: true,
        is_plain: true,
        // Longer than most stalls. A higher value would delay every restart that loses the quorum.
        election_timeout_ms: 800,
        ..ClusterOptions::default()
    })
    .await?;
    let result = simulate_days(&pool, &mut relay).await;
    result.inspect_err(|_| pool.keep_files())
}

async fn simulate_days(pool: &ClusterPool, relay: &mut MailServer) -> Result<()> {
    let (network, node) = (&pool.network, &pool.member(2)?.process);
    let through = PoolView { network, node };
    network.control("produce_blocks", json!({"count": 2})).await?;
    node.apply_settings("incentives.tiers = [{ days_min = 1, rebate_bps = 5000 }]")?;
    find_block(through).await?;
    mine_until_paid(through).await?;
    let mut miner = TestBrowser::register(api(node)?, "miner").await?;
    relay.confirm(&mut miner, MAILBOX).await?;
    let address = format!("/addresses/{}", MINERS[0]);
    miner.send("PUT", &address, Value::Null).await?.expect(204)?;

    let start_ms = now_ms() / DAY_MS * DAY_MS + DAY_MS / 2;
    for day in (1..=DAYS / STEP_DAYS).map(|step| step * STEP_DAYS) {
        let time_ms = start_ms + day * DAY_MS;
        let step = async {
            pool.set_clock(time_ms).await?;
            wait_for_renewal(pool, time_ms).await?;
            if day == LOST_ON_DAY {
                pool.member(1)?.process.kill().await;
            }
            if day % RESTART_DAYS == 0 {
                let running = pool.running().await;
                let next = &running[usize::try_from(day / RESTART_DAYS)? % running.len()].process;
                next.kill().await;
                next.start(&[]).await?;
                wait_until_serving(next).await?;
                wait_until_serving(node).await?;
                mine_and_back_up(through, time_ms).await?;
                // Payout notifications within an hour are batched.
                pool.set_clock(time_ms + DAY_MS / 12).await?;
                relay.mail(MAILBOX, &mail_date(time_ms)?).await?;
            }
            anyhow::Ok(())
        };
        step.await.with_context(|| format!("day {day}"))?;
    }

    pool.set_clock(start_ms + (DAYS + 1) * DAY_MS).await?;
    let credits = format!("/api/v1/miners/{}/credits", MINERS[0]);
    wait::until("the last day's rebate is credited", DEADLINE, || async {
        let day = node.api(&credits).await?["items"][0]["day"].as_u64();
        Ok((day >= Some(start_ms / DAY_MS + DAYS)).then_some(()))
    })
    .await?;
    mine_until_paid(through).await?;
    ensure!(audit_payouts(through).await? > DAYS / RESTART_DAYS);
    wait::until("only the lost node is a problem", DEADLINE, || async {
        let status = status(node)?;
        let findings = status["findings"].as_array().context("findings")?.iter();
        // Other tests fill the same disk, which looks like growth while days pass in seconds.
        let problems = findings.filter(|it| {
            it["severity"] != "info"
                && it["runbook"] != "BackupOld"
                && it["runbook"] != "DiskFillingUp"
        });
        let problems: Vec<_> = problems.map(|it| &it["key"]).collect();
        ensure!(problems == ["1/NodeDown"], "{}", status["problems"]);
        Ok(Some(()))
    })
    .await?;
    node.verify_ledger()
}

/// Formats a date as in an email's `Date` header.
fn mail_date(time_ms: u64) -> Result<String> {
    let printed = std::process::Command::new("date")
        .env("LC_ALL", "C")
        .args(["-u", &format!("--date=@{}", time_ms / 1_000), "+%d %b %Y"])
        .output()?;
    ensure!(printed.status.success(), "{printed:?}");
    Ok(String::from_utf8(printed.stdout)?.trim().to_owned())
}

/// Waits for certificate renewal. A real node has days to renew, but the test would leave it only
/// milliseconds.
async fn wait_for_renewal(pool: &ClusterPool, time_ms: u64) -> Result<()> {
    for member in pool.running().await {
        let name = "raftpool_peer_certificate_expires_timestamp_seconds";
        wait_for_time(&member.process, name, time_ms + 45 * DAY_MS).await?;
    }
    Ok(())
}

async fn mine_and_back_up(through: PoolView<'_>, time_ms: u64) -> Result<()> {
    find_block(through).await?;
    mine_until_paid(through).await?;
    let name = "raftpool_backup_newest_timestamp_seconds";
    wait_for_time(through.node, name, time_ms - 1_000).await
}

async fn wait_for_time(node: &NodeProcess, metric: &str, time_ms: u64) -> Result<()> {
    let seconds = f64::from(u32::try_from(time_ms / 1_000)?);
    wait::until(metric, DEADLINE, || async {
        Ok((node.metric(metric).await? >= seconds).then_some(()))
    })
    .await
}
