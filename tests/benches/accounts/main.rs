//! Benchmarks the cost of accounts on one node: share throughput with and without a login flood,
//! and the latency of logins and account pages on a large ledger compared with a miner's public
//! page.
//!
//! `RAFTPOOL_BENCH_ACCOUNTS` (default 100,000; 0 skips the pages), `RAFTPOOL_BENCH_WORKERS`
//! (1,000,000) and `RAFTPOOL_BENCH_ROUNDS` (21 flood rounds; 0 skips the flood) set the scale.

mod login_flood;
mod seed;

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use raftpool_tests::account::{PASSWORD, TestBrowser};
use raftpool_tests::environment::number;
use raftpool_tests::processes::{Pool, PoolOptions};
use serde_json::Value;

use seed::{GROUP, WORKERS_EACH, address, name, session};

const REQUESTS_PER_PAGE: u64 = 200;
/// Below the per-network limit for a burst of login attempts.
const LOG_INS: u64 = 25;

#[tokio::main]
async fn main() -> Result<()> {
    let accounts = number("RAFTPOOL_BENCH_ACCOUNTS", 100_000)?;
    let farms = number("RAFTPOOL_BENCH_WORKERS", 1_000_000)?.div_ceil(WORKERS_EACH);
    let rounds = number("RAFTPOOL_BENCH_ROUNDS", 21)?;
    if rounds > 0 {
        login_flood::measure(rounds).await?;
    }
    if accounts > 0 {
        measure_pages(accounts, farms.clamp(1, accounts)).await?;
    }
    Ok(())
}

async fn measure_pages(accounts: u64, farms: u64) -> Result<()> {
    let pool = Pool::start(PoolOptions { has_accounts: true, ..PoolOptions::default() }).await?;
    ensure!(pool.node.stop().await, "the node did not stop");
    seed::fill(pool.directory(), accounts, farms).await?;
    pool.node.start(&[]).await?;
    let mut browser = TestBrowser::new(pool.node.addresses().context("its addresses")?.api);
    println!("one visitor at a time, each of another account, the pages in turn");
    println!("{:<40}{:>9}{:>9}", "", "p50 ms", "p99 ms");
    let mut latencies = Vec::new();
    for round in 0..LOG_INS {
        let (began, name) = (Instant::now(), name(1 + round * accounts / LOG_INS));
        browser.log_in(&name, PASSWORD).await?.expect(201)?;
        latencies.push(began.elapsed());
    }
    print("log-in", latencies);
    let cookie = browser.cookie.split_once('=').context("a cookie")?.0.to_owned();
    let pages = [
        "account".into(),
        "account/groups".into(),
        format!("account/workers?group={GROUP}"),
        format!("account/groups/{GROUP}/series"),
        format!("account/groups/{GROUP}/earnings"),
        "miners/ADDRESS".into(),
        "miners/ADDRESS/workers".into(),
    ];
    let mut latencies = vec![Vec::new(); pages.len()];
    for round in 0..REQUESTS_PER_PAGE {
        for (page_index, (page, latencies)) in (0..).zip(pages.iter().zip(&mut latencies)) {
            // Use a different farm for each page, so that no request warms the cache for the next.
            let farm = 1 + (round * farms / REQUESTS_PER_PAGE + 5 * page_index) % farms;
            browser.cookie = format!("{cookie}={}", session(farm));
            let path = format!("/api/v1/{}", page.replace("ADDRESS", &address(farm)));
            let began = Instant::now();
            browser.request_once("GET", &path, &Value::Null).await?.expect(200)?;
            latencies.push(began.elapsed());
        }
    }
    let groups = browser.get("/groups").await?.expect(200)?;
    ensure!(groups["items"][0]["figures"]["shares"] == WORKERS_EACH, "{groups}");
    pages.iter().zip(latencies).for_each(|(page, latencies)| print(page, latencies));
    println!("the node has {} MB", pool.node.resident_bytes().await? / 1_000_000);
    Ok(())
}

fn print(label: &str, mut latencies: Vec<Duration>) {
    latencies.sort();
    let at = |percent: usize| 1_000.0 * latencies[latencies.len() * percent / 100].as_secs_f64();
    println!("{label:<40}{:>9.1}{:>9.1}", at(50), at(99));
}
