//! Faults that come and go stay in `status` between their episodes (guarantee P17).

use anyhow::{Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::proxy::ProxyLink;
use raftpool_tests::wait;
use serde_json::Value;

use crate::fixtures::health::run_command;

#[tokio::test(flavor = "multi_thread")]
async fn crashes_and_a_lost_link_are_counted_and_an_orderly_restart_is_not() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions::default()).await?;
    let (witness, victim) = (pool.member(1)?, pool.member(3)?);
    let file = victim.data_directory().join("interruptions.json");
    let until_recorded = async |is_storing: bool| {
        wait::until_ok("the node has recorded its state", || async {
            let record: Value = serde_json::from_slice(&std::fs::read(&file)?)?;
            ensure!(record["is_storing"] == is_storing, "{record}");
            Ok(record["episodes"]["count"].as_u64().unwrap_or(0))
        })
        .await
    };
    // A busy machine can interrupt the node while the cluster forms.
    let before = until_recorded(true).await?;
    ensure!(victim.process.stop().await, "the node did not stop cleanly");
    victim.process.start(&[]).await?;
    ensure!(until_recorded(true).await? == before);
    for count in [before + 1, before + 2] {
        victim.process.kill().await;
        victim.process.start(&[]).await?;
        wait::until_true("the crash is counted", || async {
            Ok(until_recorded(true).await? == count)
        })
        .await?;
    }
    pool.links.set_both(3, 1, ProxyLink::HELD);
    pool.links.set_both(3, 2, ProxyLink::HELD);
    until_recorded(false).await?;
    pool.links.heal();
    pool.wait_healthy(HEALING_DEADLINE).await?;
    let warning = format!("node 3: crashed or lost the cluster {} times", before + 3);
    expect_status(&witness.process, &warning).await
}

async fn expect_status(node: &NodeProcess, text: &str) -> Result<()> {
    wait::until_ok(text, || async {
        let (code, printed) = run_command(node, &["status"], &[])?;
        ensure!(code == 1, "{printed}");
        ensure_contains(&printed, text)
    })
    .await
}
