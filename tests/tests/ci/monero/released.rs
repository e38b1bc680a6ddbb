//! The released metrics and admin socket paths, on a node that also has Monero.

use anyhow::Result;

use crate::fixtures::monero::MoneroServers;
use crate::quick::released::node::check_node;

#[tokio::test(flavor = "multi_thread")]
async fn released_metrics_and_admin_paths_are_preserved_with_monero() -> Result<()> {
    let monero = MoneroServers::start().await?;
    check_node("monero", &monero.section()?, "raftpool_hasher_up").await
}
