//! A slow or unreadable ledger fails individual requests, but not the server.

use std::sync::Arc;

use serde_json::Value;

use crate::clock::hide_stalls;
use crate::doubles::{OddCluster, Reads};
use crate::support::TestPool;

async fn odd_pool(request_timeout_ms: u64) -> anyhow::Result<(TestPool, Arc<OddCluster>)> {
    let mut odd = None;
    let limits = |config: &mut raftpool_api::ApiConfig| {
        config.reads_max = 1;
        config.request_timeout_ms = request_timeout_ms;
    };
    let pool = TestPool::over(limits, |inner| {
        let cluster = OddCluster::over(inner);
        odd = Some(cluster.clone());
        cluster
    });
    let pool = pool.await?;
    pool.set_up()?;
    Ok((pool, odd.expect("the pool was wrapped")))
}

#[tokio::test]
async fn a_slow_read_ends_its_request_and_keeps_its_turn() -> anyhow::Result<()> {
    hide_stalls();
    let (pool, cluster) = odd_pool(50).await?;
    cluster.set(Reads::Hang);
    for _ in 0..3 {
        let problem = pool.problem("/api/v1/pool", 503).await?;
        assert_eq!(problem["code"], "too_slow");
        assert_eq!(pool.get("/livez").await?.status(), 200, "liveness reads nothing");
    }
    cluster.set(Reads::Work);
    while pool.get("/api/v1/pool").await?.status() != 200 {}
    Ok(())
}

#[tokio::test]
async fn reads_above_the_limit_are_told_that_the_node_is_busy() -> anyhow::Result<()> {
    let (pool, cluster) = odd_pool(60_000).await?;
    cluster.set(Reads::Hang);
    let hanging = pool.json("/api/v1/pool");
    let refused = async {
        let mut hanging = cluster.hanging();
        hanging.wait_for(|hanging| *hanging > 0).await?;
        let problem = pool.problem("/api/v1/blocks", 503).await;
        cluster.set(Reads::Work);
        problem
    };
    let (hanging, refused) = tokio::join!(hanging, refused);
    assert_eq!(refused?["code"], "busy");
    assert_eq!(hanging?["index"], 1, "the one that had its turn is answered");
    Ok(())
}

#[tokio::test]
async fn a_ledger_that_cannot_be_read_is_not_ready_but_alive() -> anyhow::Result<()> {
    let (pool, cluster) = odd_pool(60_000).await?;
    cluster.set(Reads::Fail);
    for path in ["/api/v1/pool", "/api/v1/miners", "/api/v1/blocks", "/api/v1/payouts/1"] {
        let problem = pool.problem(path, 503).await?;
        assert_eq!(problem["code"], "ledger_unreadable");
        assert!(!problem.to_string().contains("the disk is gone"), "insides stay inside");
    }
    let metrics = pool.get("/metrics").await?;
    assert_eq!(metrics.status(), 200);
    assert!(metrics.text().await?.contains("raftpool_ledger_readable 0"));
    let readiness = pool.get("/readyz").await?;
    assert_eq!(readiness.status(), 503);
    let body: Value = readiness.json().await?;
    assert_eq!(body["conditions"][0]["met"], false);
    assert_eq!(pool.get("/livez").await?.status(), 200);
    cluster.set(Reads::Work);
    assert_eq!(pool.json("/api/v1/pool").await?["index"], 1);
    Ok(())
}
