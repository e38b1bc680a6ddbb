//! Tests of a template's reward, which comes from a separate request that may be slow or fail.

use std::time::Duration;

use raftpool_testkit::hide_stalls;

use super::replay;
use crate::daemon_client::DaemonClient;
use crate::testing::{FakeEndpoint, Reply, exchange, pool, with_timeout};
use crate::{ChainReader, MiningDaemon, Network};

#[tokio::test]
async fn template_has_the_reported_reward_or_zero() -> anyhow::Result<()> {
    hide_stalls();
    let template = exchange("daemon", "get_block_template", "");
    let info = exchange("daemon", "get_info", "");
    let (endpoint, client) = replay(&[&template, &info, &template]).await;
    for _ in 0..2 {
        let template = client.template(&pool()).await?;
        assert_eq!(template.miner_reward_atomic, 43_869_008);
    }
    assert_eq!(endpoint.count("get_info"), 1, "what is fresh is not asked for again");

    let (_endpoint, client) = replay(&[&info, &template]).await;
    client.info().await?;
    let read = client.template(&pool()).await?;
    assert_eq!(read.miner_reward_atomic, 43_869_008, "whoever asked for it");

    let (_endpoint, client) = replay(&[&template]).await;
    assert_eq!(client.template(&pool()).await?.miner_reward_atomic, 0);
    Ok(())
}

#[tokio::test]
async fn hanging_reward_request_does_not_block_the_template() -> anyhow::Result<()> {
    let template = exchange("daemon", "get_block_template", "").reply();
    let endpoint = FakeEndpoint::start(move |request| match request["method"].as_str() {
        Some("get_block_template") => template.clone(),
        _ => Reply::Never,
    })
    .await;
    // The request's own timeout cannot end the wait within this test.
    let client = DaemonClient::new(&endpoint.url, Network::Devnet, Duration::from_secs(3600))?;
    let template = with_timeout("the template", client.template(&pool())).await?;
    assert_eq!(template.miner_reward_atomic, 0);
    Ok(())
}
