//! A node's rejections of workers that are not in the ledger.

use serde_json::{Value, json};

use crate::doubles::REJECTED_MINER;
use crate::support::TestPool;

#[tokio::test]
async fn miner_unknown_to_ledger_sees_its_rejections() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    let rejections_of = async |address: &str| -> anyhow::Result<Value> {
        let path = format!("/api/v1/miners/{address}/refusals");
        Ok(pool.get(&path).await?.error_for_status()?.json().await?)
    };
    let body = rejections_of(REJECTED_MINER).await?;
    assert_eq!((&body["node_id"], &body["is_complete"]), (&json!(1), &json!(true)));
    assert_eq!(body["items"].as_array().map(Vec::len), Some(1));
    let worker = &body["items"][0];
    assert_eq!(worker["name"], "rig <1>");
    assert_eq!(worker["rejects"], json!({"low_difficulty": 3}));
    assert_eq!(worker["logins"], json!({"token": 2}));
    assert_eq!(worker["last_words"], "low difficulty share");
    assert!(worker["first_at_ms"].as_u64() < worker["last_at_ms"].as_u64());

    assert_eq!(rejections_of("xet:other").await?["items"], json!([]));
    pool.problem("/api/v1/miners/xet:other/refusals?x=1", 400).await?;
    Ok(())
}
