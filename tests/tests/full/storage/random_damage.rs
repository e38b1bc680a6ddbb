//! Many rounds of seeded damage to a data directory (P1, P15).

use anyhow::Result;
use raftpool_testkit::{seed, setting};

use crate::ci::storage::random_damage::{damage_cluster, damage_standalone};

#[tokio::test(flavor = "multi_thread")]
async fn cluster_repairs_many_files() -> Result<()> {
    damage_cluster(seed(2), setting("RAFTPOOL_TEST_ROUNDS", 20)).await
}

#[tokio::test(flavor = "multi_thread")]
async fn standalone_node_repairs_or_reports_many_files() -> Result<()> {
    damage_standalone(seed(4), setting("RAFTPOOL_TEST_ROUNDS", 30)).await
}
