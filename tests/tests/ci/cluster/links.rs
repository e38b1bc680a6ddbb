//! Followers that reach the leader but not each other.

use anyhow::{Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::proxy::ProxyLink;
use raftpool_tests::wait;

use crate::fixtures::health::{run_command, status};

#[tokio::test(flavor = "multi_thread")]
async fn leader_names_the_link_between_its_followers_and_must_not_be_stopped() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions::default()).await?;
    let hub = &pool.member(1)?.process;
    pool.links.set_both(2, 3, ProxyLink::HELD);
    wait::until_ok("the link is named", || async {
        hub.run_cli(&["cluster", "transfer"], &["1"])?;
        let (_, printed) = run_command(hub, &["cluster", "check"], &[])?;
        ensure_contains(&printed, "node 1  must not be stopped: the other voters would have no")?;
        ensure_contains(&printed, "node 2  can be stopped")?;
        ensure_contains(&printed, "problem: node 2 cannot reach node 3")?;
        ensure!(status(hub)?["health"] == "degraded");
        Ok(())
    })
    .await?;
    pool.links.heal();
    pool.wait_healthy(HEALING_DEADLINE).await.map(drop)
}
