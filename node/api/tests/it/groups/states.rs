//! Checks that all responses agree on a worker's state.

use anyhow::Result;
use raftpool_ledger::Clock;
use raftpool_ledger::command::BanWorker;
use raftpool_ledger::command::command::Body;
use serde_json::json;

use super::{GROUPS, HOUR_MS, column, credit_workers, farm, list_workers, propose};
use crate::support::ALICE;

#[tokio::test]
async fn stopped_and_banned_workers_are_not_online_in_any_response() -> Result<()> {
    let (pool, farm) = farm().await?;
    pool.clock.advance(2 * HOUR_MS);
    for _ in 0..3 {
        pool.clock.advance(60_000);
        credit_workers(&pool, ALICE, &["new"; 12], 10)?;
    }
    pool.clock.advance(300_000);
    credit_workers(&pool, ALICE, &["attic", "garage"], 10)?;
    let ban = BanWorker {
        miner: ALICE.into(),
        worker: "attic".into(),
        reason: "invalid shares".into(),
        until_ms: pool.clock.now_ms() + HOUR_MS,
    };
    propose(&pool, Body::BanWorker(ban))?;

    let miner = format!("/api/v1/miners/{ALICE}");
    let workers = pool.json(&format!("{miner}/workers")).await?;
    let states = column(&workers["items"], "state");
    assert_eq!(states, json!(["banned", "ok", "offline"]));
    let sums = pool.json(&miner).await?;
    let counts = ["active", "offline", "banned"].map(|state| sums["workers"][state].as_u64());
    assert_eq!(counts, [Some(1), Some(2), Some(1)]);
    assert_eq!(list_workers(&farm, "only=active").await?, json!(["garage"]));
    assert_eq!(
        farm.get(GROUPS).await?.expect(200)?["ungrouped"]["workers"],
        json!({ "active": 1, "offline": 3, "banned": 1 })
    );
    let active = json!({ "miners": 1, "workers": 1 });
    assert_eq!(pool.json("/api/v1/pool").await?["active"], active);
    Ok(())
}
