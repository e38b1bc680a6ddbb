//! A hidden miner appears in no list, but its own endpoints keep working.

use anyhow::Result;
use serde_json::json;

use super::{POOL, POOL_V2, column, get};
use crate::hidden::hide_alice;
use crate::support::{ALICE, BOB, TestPool};

#[tokio::test]
async fn hidden_miner_is_removed_from_all_lists_immediately() -> Result<()> {
    let pool = TestPool::filled().await?;
    pool.credit(ALICE, "garage", 900_000)?;
    let mut paths = vec!["/api/pools".to_owned(), POOL.into(), format!("{POOL}/miners")];
    for list in ["blocks", "blocks?state=confirmed", "payments"] {
        paths.extend([format!("{POOL}/{list}"), format!("{POOL_V2}/{list}")]);
    }
    for path in &paths {
        assert!(get(&pool, path).await?.to_string().contains(ALICE), "{path}");
    }
    hide_alice(&pool).await?;
    for path in paths.iter().map(String::as_str).chain(["/stats"]) {
        let body = get(&pool, path).await?.to_string();
        assert!(!body.contains(ALICE), "{path}: {body}");
    }
    let payments = get(&pool, &format!("{POOL_V2}/payments")).await?;
    assert_eq!(column(&payments["result"], "address"), json!([BOB]));
    assert_eq!(payments["itemCount"], 1);
    let blocks = get(&pool, &format!("{POOL}/blocks")).await?;
    assert_eq!(column(&blocks, "miner"), json!(["", "", "", "", ""]));
    Ok(())
}

#[tokio::test]
async fn hidden_miner_endpoints_keep_working() -> Result<()> {
    let pool = TestPool::filled().await?;
    pool.clock.advance(600_000);
    let mut paths = vec!["/stats/ADDRESS".to_owned()];
    for rest in ["", "/performance", "/settings"] {
        paths.push(format!("{POOL}/miners/ADDRESS{rest}"));
    }
    for list in ["blocks", "payments", "balancechanges", "earnings/daily"] {
        paths.extend([POOL, POOL_V2].map(|base| format!("{base}/miners/ADDRESS/{list}")));
    }
    for is_hidden in [false, true] {
        if is_hidden {
            hide_alice(&pool).await?;
        }
        for path in &paths {
            let mut responses = Vec::new();
            for address in [ALICE, "xet:nobody"] {
                let response = pool.get(&path.replace("ADDRESS", address)).await?;
                responses.push((response.status(), response.text().await?));
            }
            assert_ne!(responses[0], responses[1], "{path}");
        }
    }
    Ok(())
}
