//! Measures share throughput with all cores verifying, with and without more logins than the node
//! can hash. The login clients run on the same cores, which also reduces throughput.
//!
//! Also measures legitimate logins during the same flood.

use std::sync::atomic::AtomicU64;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_tests::account::TestBrowser;
use raftpool_tests::loadgen::Loadgen;
use raftpool_tests::logins::{NAME, SOURCES, login_flood, logins_during_flood};
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use serde_json::json;

/// Short, so that machine conditions are similar in adjacent rounds.
const ROUND: Duration = Duration::from_secs(2);
const HASHES: &str = "raftpool_password_hashes_total";
const SATURATING: [&str; 3] = ["--connections=4", "--saturate", "--in-flight=32"];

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
    TestBrowser::register(pool.node.addresses().context("its addresses")?.api, NAME).await?;
    // Compare the default niceness with no lowered priority.
    for nice in ["19", "0"] {
        ensure!(pool.node.stop().await, "the node did not stop");
        pool.node.start(&[("RAFTPOOL__ACCOUNTS__HASHING_NICE", nice)]).await?;
        let api = pool.node.addresses().context("its addresses")?.api;
        let (mut ratios, attempts) = (Vec::new(), AtomicU64::new(0));
        let mut before = shares_per_second(&pool).await?;
        for _ in 0..rounds {
            let during = tokio::select! {
                rate = shares_per_second(&pool) => rate?,
                Err(error) = login_flood(api, &attempts) => return Err(error),
            };
            let after = shares_per_second(&pool).await?;
            ratios.push(2.0 * during / (before + after));
            before = after;
        }
        ratios.sort_by(f64::total_cmp);
        println!(
            "  hashing_nice {nice}: {:.3} of the rounds before and after (aim 0.95; median of \
             {rounds}, quartiles {:.3} and {:.3}); {before:.0} shares a second without, {} log-ins \
             tried, {} hashed",
            ratios[ratios.len() / 2],
            ratios[ratios.len() / 4],
            ratios[ratios.len() * 3 / 4],
            attempts.into_inner(),
            pool.node.metric(HASHES).await?,
        );
        let half = format!("--shares-per-second={:.0}", before / 2.0);
        for load in [&["--connections=100", &half][..], &SATURATING] {
            let arguments = [load, &["--duration=60"]].concat();
            let _miners = Loadgen::start(&[pool.stratum()], MINERS[0], &arguments)?;
            println!("    beside {}: {}", load.join(" "), logins_during_flood(api).await?);
        }
    }
    Ok(())
}

async fn shares_per_second(pool: &Pool) -> Result<f64> {
    let duration = format!("--duration={}", ROUND.as_secs());
    let arguments = [&SATURATING[..], &[&duration]].concat();
    let load = Loadgen::start(&[pool.stratum()], MINERS[0], &arguments)?;
    let report = load.report_within(ROUND).await?;
    ensure!(report.unexpected() == 0, "{report}");
    Ok(report.accepted_per_second)
}
