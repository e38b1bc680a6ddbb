//! The fields of cryptonote-nodejs-pool's API that its clients read. The expectations follow
//! `CryptonoteNodejsPool.java` of Scala's MobileMiner, and `Get-PoolDataFromRequest` and
//! `Get-PoolPortsFromRequest` of RainbowMiner.

use anyhow::Result;
use raftpool_ledger::testing::{SAMPLE_COIN, change_settings, sample_coin_settings};
use serde_json::json;

use super::get;
use crate::coins::two_coins;
use crate::support::{ALICE, BOB, NOW_MS, TestPool};

const MONERO: &str = "/api/v1/coins/monero";

/// Bob has five sixths of a block of 0.6 XMR after a fee of 1%, and was paid 0.4 XMR of it.
async fn paid_pool() -> Result<TestPool> {
    let pool = two_coins().await?;
    pool.in_coin(SAMPLE_COIN, || {
        pool.propose(change_settings(sample_coin_settings()))?;
        pool.pay(1, &[(BOB, 400_000_001_000)])?;
        pool.confirm(1)
    })?;
    pool.clock.advance(100_000);
    Ok(pool)
}

#[tokio::test]
async fn pool_statistics_have_what_listings_read() -> Result<()> {
    let stats = get(&paid_pool().await?, &format!("{MONERO}/stats")).await?;
    let block = format!("{}:1800000000:1024:600:0:600000000000", "09".repeat(32));
    let payment = format!("{}:400000000000:800:0:1", "a1".repeat(32));
    for (pointer, expected) in [
        ("/config/coin", json!("monero")),
        ("/config/symbol", json!("XMR")),
        ("/config/coinUnits", json!(1_000_000_000_000_u64)),
        ("/config/denominationUnit", json!(1_000_000_000_000_u64)),
        ("/config/minPaymentThreshold", json!(1_000)),
        ("/config/fee", json!(1.0)),
        ("/config/ports", json!([{"port": 5077, "difficulty": 50_000, "desc": "", "ssl": false}])),
        ("/network/height", json!(42)),
        ("/network/difficulty", json!(u64::MAX)),
        ("/lastblock/height", json!(41)),
        ("/lastblock/reward", json!(145_000_000)),
        ("/lastblock/timestamp", json!(1_799_999_998)),
        ("/pool/miners", json!(2)),
        ("/pool/workers", json!(2)),
        ("/pool/totalBlocks", json!(1)),
        ("/pool/lastBlockFound", json!("1800000000000")),
        ("/pool/blocks", json!([block, "109"])),
        ("/pool/payments", json!([payment, "1800000000"])),
        ("/charts/hashrate", json!([[1_800_000_000, 6, 1]])),
    ] {
        assert_eq!(stats.pointer(pointer), Some(&expected), "{pointer}");
    }
    assert!(stats["pool"]["hashrate"].is_u64());
    let text = stats.to_string();
    assert!(!text.contains(ALICE) && !text.contains(BOB), "an address may be hidden: {text}");
    Ok(())
}

#[tokio::test]
async fn miner_statistics_have_what_apps_read() -> Result<()> {
    let pool = paid_pool().await?;
    let miner = get(&pool, &format!("{MONERO}/stats_address?address={BOB}&longpoll=false")).await?;
    assert_eq!(miner["stats"]["balance"], "94999999200");
    assert_eq!(miner["stats"]["paid"], "400000000000");
    assert_eq!(miner["stats"]["lastShare"], "1800000000");
    assert_eq!(miner["stats"]["hashes"], "500");
    assert_eq!(miner["workers"][0]["name"], "cpu");
    assert_eq!(miner["payments"][0], format!("{}:400000000000:800:0", "a1".repeat(32)));
    for query in ["", "?address=", "?address=xet:nobody", "?address=%00"] {
        let response = get(&pool, &format!("{MONERO}/stats_address{query}")).await?;
        assert_eq!(response, json!({"error": "Not found"}), "{query}");
    }
    pool.problem(&format!("/api/stats_address?address={BOB}"), 404).await?;
    Ok(())
}

#[tokio::test]
async fn default_coin_is_served_under_the_usual_base_urls() -> Result<()> {
    let pool = TestPool::with_deps(NOW_MS, crate::site::pools::use_monero).await?;
    for base in ["", "/api"] {
        assert_eq!(get(&pool, &format!("{base}/stats")).await?["config"]["coin"], "monero");
        assert_eq!(get(&pool, &format!("{base}/stats_address")).await?["error"], "Not found");
    }
    Ok(())
}
