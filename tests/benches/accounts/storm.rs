//! Miners that keep every core checking shares, with and without more log-ins than the node can hash.
//! Whoever logs in runs on the same cores, and that counts against the miners as well.

use std::convert::Infallible;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use raftpool_tests::loadgen::Loadgen;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use serde_json::json;

const ROUND: Duration = Duration::from_secs(4);
/// Addresses of the loopback, each of which tries once a second: as often as the node lets it.
const SOURCES: u8 = 100;
const HASHES: &str = "raftpool_password_hashes_total";

pub async fn measure(rounds: u64) -> Result<()> {
    let pool = Pool::start(PoolOptions {
        share_difficulty: 1,
        hashing: true,
        verifier_threads: 0,
        has_accounts: true,
        ..PoolOptions::default()
    })
    .await?;
    pool.control("produce_blocks", json!({"count": 2})).await?;
    println!(
        "accepted shares with v3 hashing on all cores, beside {SOURCES} wrong log-ins a second"
    );
    // The default, and what the same storm would take without it.
    for nice in ["19", "0"] {
        ensure!(pool.node.stop().await, "the node did not stop");
        pool.node
            .start(&[("RAFTPOOL__ACCOUNTS__HASHING_NICE", nice)])
            .await?;
        let api = pool.node.addresses().context("its addresses")?.api;
        let (mut ratios, tries) = (Vec::new(), AtomicU64::new(0));
        let mut before = shares_per_second(&pool).await?;
        for _ in 0..rounds {
            let beside = tokio::select! {
                rate = shares_per_second(&pool) => rate?,
                Err(error) = storm(api, &tries) => return Err(error),
            };
            let after = shares_per_second(&pool).await?;
            ratios.push(2.0 * beside / (before + after));
            before = after;
        }
        ratios.sort_by(f64::total_cmp);
        println!(
            "  hashing_nice {nice}: {:.3} of the rounds before and after (aim 0.95; median of \
             {ratios:.2?}); {before:.0} shares a second without, {} log-ins tried, {} hashed",
            ratios[ratios.len() / 2],
            tries.into_inner(),
            pool.node.metric(HASHES).await?,
        );
    }
    Ok(())
}

async fn shares_per_second(pool: &Pool) -> Result<f64> {
    let duration = format!("--duration={}", ROUND.as_secs());
    let arguments = ["--connections=4", "--saturate", "--in-flight=32", &duration];
    let load = Loadgen::start(&[pool.stratum()], MINERS[0], &arguments)?;
    let report = load.report_within(ROUND).await?;
    ensure!(report.unexpected() == 0, "{report}");
    Ok(report.accepted_per_second)
}

/// At fixed times, whether the earlier ones were answered or not.
async fn storm(api: SocketAddr, tries: &AtomicU64) -> Result<Infallible> {
    let client = |last| {
        reqwest::Client::builder()
            .local_address(IpAddr::from([127, 1, last, 1]))
            .build()
    };
    let clients = (0..SOURCES).map(client).collect::<Result<Vec<_>, _>>()?;
    let url = format!("http://{api}/api/v1/account/session");
    let mut ticks = tokio::time::interval(Duration::from_secs(1) / u32::from(SOURCES));
    let mut open = FuturesUnordered::new();
    loop {
        tokio::select! {
            _ = ticks.tick() => {
                let number = tries.fetch_add(1, Ordering::Relaxed) as usize;
                let body = json!({"name": format!("guess-{number}"), "password": "not the right one"});
                open.push(clients[number % clients.len()].post(&url).json(&body).send());
            }
            Some(answer) = open.next() => {
                let status = answer?.status().as_u16();
                ensure!([401, 429].contains(&status), "a log-in was answered with {status}");
            }
        }
    }
}
