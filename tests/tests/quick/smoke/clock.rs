//! A node finds the time again after a downtime.

use anyhow::{Result, ensure};
use raftpool_base::time::MINUTE_MS;
use raftpool_server::system::now_ms;
use raftpool_tests::processes::{Pool, PoolOptions};
use raftpool_tests::switches::CLOCK_FILE_VARIABLE;
use raftpool_tests::wait;
use serde_json::json;

use crate::fixtures::join::cluster_status;

#[tokio::test(flavor = "multi_thread")]
async fn daemon_that_has_not_caught_up_does_not_overrule_the_clock() -> Result<()> {
    let mut pool = Pool::start(PoolOptions { backends: 2, ..PoolOptions::default() }).await?;
    pool.network.produce_blocks(30).await?;
    pool.stop_node().await;
    let daemons = &pool.network.addresses.daemons;
    let first = format!("urls = [\"{}\"]", daemons[0]);
    pool.node.replace_in_config(&first, &format!("urls = {daemons:?}"))?;
    pool.control("sync", json!({"daemon": 0, "on": false})).await?;
    let later_ms = now_ms() + 70 * MINUTE_MS;
    pool.network.advance_time(later_ms).await?;

    let clock_file = pool.network.clock_file().display().to_string();
    pool.start_node(&[(CLOCK_FILE_VARIABLE, &clock_file)]).await?;
    pool.api_until("the node trusts its clock", "/api/v1/pool", |state| {
        (state["node"]["now_ms"].as_u64() >= Some(later_ms)).then_some(())
    })
    .await?;
    wait::until_ok("the node's start follows its clock", || async {
        let status = cluster_status(&pool.node)?;
        let started_at_ms = status["nodes"][0]["started_at_ms"].as_u64();
        ensure!(started_at_ms > Some(later_ms - 10 * MINUTE_MS), "{status}");
        Ok(())
    })
    .await
}
