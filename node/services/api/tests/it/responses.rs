//! Checks that each response round-trips without loss through its type in `raftpool_api::paths`,
//! which the command line uses.

use anyhow::{Context, ensure};
use raftpool_api::cluster::types::ClusterStatus;
use raftpool_api::dto::enums::Role;
use raftpool_api::paths::{self, Get, public};
use reqwest::Method;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::socket::AdminSocket;
use crate::support::{ALICE, BOB, TestPool};

fn check<T: Serialize + DeserializeOwned>(path: &str, response: &Value) -> anyhow::Result<()> {
    let read: T = serde_json::from_value(response.clone()).context(path.to_owned())?;
    let written = serde_json::to_value(read)?;
    ensure!(written == *response, "{path}: {response} was read as {written}");
    Ok(())
}

async fn check_admin<T: Serialize + DeserializeOwned>(
    socket: &AdminSocket,
    endpoint: Get<T>,
) -> anyhow::Result<()> {
    let path = endpoint.path();
    check::<T>(path, &socket.get(path).await?)
}

async fn check_public<T: Serialize + DeserializeOwned>(
    pool: &TestPool,
    endpoint: Get<T>,
) -> anyhow::Result<()> {
    let path = endpoint.path();
    let response: Value = pool.get(path).await?.error_for_status()?.json().await?;
    check::<T>(path, &response)
}

#[tokio::test]
async fn admin_responses_round_trip_through_client_types() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let socket = AdminSocket::over(&pool.cluster).await?;
    socket.payouts.simulate_as(vec!["nothing is due".into()]);
    let hold = json!({"author": "otto", "reason": "x", "address": BOB, "is_held": true});
    let token_request = json!({"author": "otto", "reason": "x", "address": ALICE, "label": "rig"});
    socket.post(paths::HOLD.path(), &hold).await?;
    socket.post(paths::MAKE_TOKEN.path(), &token_request).await?;
    check_admin(&socket, paths::STATUS).await?;
    check_admin(&socket, paths::POOL).await?;
    check_admin(&socket, paths::CHANGES).await?;
    check_admin(&socket, paths::SETTINGS).await?;
    check_admin(&socket, paths::BRANDING).await?;
    check_admin(&socket, paths::ACCOUNTS).await?;
    check_admin(&socket, paths::POOL_FEES).await?;
    check_admin(&socket, paths::VERIFY).await?;
    check_admin(&socket, paths::VERIFY_PROGRESS).await?;
    check_admin(&socket, paths::ARCHIVE).await?;
    check_admin(&socket, paths::PAYOUTS).await?;
    check_admin(&socket, paths::SIMULATION).await?;
    check_admin(&socket, paths::RECONCILIATION).await?;
    check_admin(&socket, paths::HOLDS).await?;
    check_admin(&socket, paths::MINER_TERMS.with_segment(BOB)).await?;
    check_admin(&socket, paths::TOKEN_RULES).await?;
    check_admin(&socket, paths::TOKENS.with_segment(ALICE)).await?;
    check_admin(&socket, paths::BANS).await?;
    check_admin(&socket, paths::PRICE).await?;
    check_admin(&socket, paths::MINERS).await?;
    check_admin(&socket, paths::TOP_MINERS).await?;
    check_admin(&socket, paths::MINER_WORKERS.with_segment(ALICE)).await?;
    check_admin(&socket, paths::WORKERS).await?;
    check_admin(&socket, paths::BLOCKS).await?;
    check_admin(&socket, paths::INCOME).await?;
    check_admin(&socket, paths::USERS).await?;
    check_admin(&socket, paths::STANDING).await?;
    check_admin(&socket, paths::NODE_INVITATIONS).await?;
    check_admin(&socket, paths::STRAY_BLOCKS).await?;
    check_admin(&socket, paths::BLOCK_SIMULATION).await?;
    let (_, cluster) = socket.request_unindexed(Method::GET, paths::CLUSTER.path(), None).await?;
    let read: ClusterStatus = serde_json::from_value(cluster)?;
    assert_eq!(read.nodes[0].role, Role::Leader);
    Ok(())
}

#[tokio::test]
async fn public_responses_round_trip_through_client_types() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    check_public(&pool, public::POOL).await?;
    check_public(&pool, public::NODES).await?;
    check_public(&pool, public::BLOCKS).await?;
    check_public(&pool, public::PAYOUTS).await?;
    check_public(&pool, public::MINER.with_segment(ALICE)).await
}
