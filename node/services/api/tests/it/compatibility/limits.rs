//! Page bounds, errors, rate limits and CORS.

use anyhow::Result;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{RecordBlock, Scheme, Share};
use serde_json::json;

use super::{POOL, POOL_V2, column, get};
use crate::support::{ALICE, NOW_MS, TestPool, trust_loopback};

fn record_solo_block(pool: &TestPool, height: u64) -> Result<()> {
    let share = Share {
        miner: ALICE.into(),
        worker: "garage".into(),
        scheme: Scheme::Solo as i32,
        difficulty: 100,
        network_difficulty: vec![4, 0],
        height,
        received_at_ms: NOW_MS,
        ..Share::default()
    };
    pool.propose(Body::RecordBlock(RecordBlock {
        hash: height.to_be_bytes().repeat(4),
        height,
        share: Some(share),
        heights_late: 0,
        node_id: 1,
    }))?;
    Ok(())
}

#[tokio::test]
async fn pages_and_scans_are_bounded() -> Result<()> {
    let pool = TestPool::with(|config| config.request_timeout_ms = 60_000).await?;
    pool.set_up()?;
    for height in 1..=2_005 {
        record_solo_block(&pool, height)?;
    }
    let huge = "9".repeat(30);
    let page = get(&pool, &format!("{POOL}/blocks?pageSize={huge}")).await?;
    assert_eq!(page.as_array().map(Vec::len), Some(100));
    let last = get(&pool, &format!("{POOL}/blocks?pageSize=500&page=20")).await?;
    assert_eq!(column(&last, "blockHeight"), json!([5, 4, 3, 2, 1]));
    let alice = format!("miners/{ALICE}");
    let own = get(&pool, &format!("{POOL_V2}/{alice}/blocks")).await?;
    assert_eq!(own["itemCount"], 2_000);
    let summary = get(&pool, &format!("{POOL}/{alice}")).await?;
    assert_eq!(summary.get("totalConfirmedBlocks"), None, "a partial count is omitted");

    let own = ["blocks", "payments", "balancechanges", "earnings/daily"];
    let own = own.map(|list| format!("{alice}/{list}"));
    for list in own.iter().map(String::as_str).chain(["blocks", "payments", "miners"]) {
        let path = format!("{POOL}/{list}?page={huge}&pageSize={huge}");
        assert_eq!(get(&pool, &path).await?, json!([]), "{path}");
    }
    Ok(())
}

#[tokio::test]
async fn invalid_requests_get_json_errors_and_pages_are_still_served() -> Result<()> {
    let pool = TestPool::filled().await?;
    for (path, status) in [
        ("/api/pools/other", 404),
        ("/api/pools/xel1/other", 404),
        ("/api/v2/pools/other/blocks", 404),
        ("/stats/xet:alice/other", 404),
        ("/ministats/other", 404),
        ("/stats/no-address", 400),
        ("/api/pools/xel1/miners/%FF", 400),
        ("/api/pools/xel1/blocks?page=-1", 400),
        ("/api/pools/xel1/blocks?pageSize=0", 400),
        ("/api/pools/xel1/blocks?state=lost", 400),
        ("/api/pools/xel1/performance?r=Year", 400),
    ] {
        pool.problem(path, status).await?;
    }
    let settings = pool.url(&format!("{POOL}/miners/{ALICE}/settings"));
    assert_eq!(pool.http.post(settings).send().await?.status(), 405);
    for page in ["/status", "/start", "/api", "/blocks"] {
        let text = pool.get(page).await?.text().await?;
        assert!(text.starts_with("<!doctype html>"), "{page}");
    }
    let document = raftpool_api::openapi_json();
    assert!(!format!("{document:?}").contains("/api/pools"));
    Ok(())
}

#[tokio::test]
async fn both_apis_share_the_rate_limit_and_cors_setting() -> Result<()> {
    let pool = TestPool::with(|config| {
        trust_loopback(config);
        config.requests_per_minute_per_ip_max = 4;
    });
    let pool = pool.await?.with_public_visitor()?;
    for path in ["/stats", "/api/pools"] {
        let response = pool.get_with(path, &[("origin", "https://list.example")]).await?;
        assert_eq!(response.status(), 200);
        assert_eq!(response.headers()["access-control-allow-origin"], "*");
    }
    for path in ["/stats", "/stats/xet:alice", "/ministats", "/info", POOL, "/api/v1/pool"] {
        pool.problem(path, 429).await?;
    }
    Ok(())
}
