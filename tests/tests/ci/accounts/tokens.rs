//! Tokens on real nodes: a token created on one node is valid on all, can be revoked on any, and is
//! never written to disk.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::files::files_containing;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::owner::Owner;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use raftpool_tests::wait;
use serde_json::{Value, json};

/// Timeout for one message from the pool.
const READ_TIMEOUT: Duration = Duration::from_secs(30);

fn list_tokens(node: &NodeProcess) -> Result<Vec<Value>> {
    let response = node.run_cli_json(&["token", "list"], &[MINERS[0]])?;
    Ok(response["items"].as_array().context("no items")?.clone())
}

async fn connect(node: &NodeProcess, password: &str) -> Result<ScriptedMiner> {
    node.connect_miner(MINERS[0], "rig", password).await
}

async fn is_accepted(miner: &mut ScriptedMiner) -> Result<bool> {
    let before = miner.accepted;
    miner.submit_and_wait(1).await?;
    Ok(miner.accepted > before)
}

/// Reads until the connection closes, and returns the last message.
async fn last_message(miner: &mut ScriptedMiner) -> Value {
    let mut last = Value::Null;
    while let Ok(message) = miner.read_one(READ_TIMEOUT).await {
        last = message;
    }
    last
}

#[tokio::test(flavor = "multi_thread")]
async fn token_is_valid_on_all_nodes_and_revocation_disconnects_miners() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        // A stalled process must not cause an election.
        election_timeout_ms: 1_500,
        ..ClusterOptions::plain()
    })
    .await?;
    let blocks = json!({"count": 2});
    pool.network.control("produce_blocks", blocks).await?;
    let nodes = [pool.member(1)?, pool.member(2)?, pool.member(3)?];
    let [one, two, three] = nodes.each_ref().map(|member| &member.process);

    let mut unauthenticated = connect(two, "x").await?;
    ensure!(is_accepted(&mut unauthenticated).await?, "nothing is required yet");
    let created = one.run_cli(&["token", "create"], &[MINERS[0], "--label", "garage"])?;
    let secret = created.trim();
    ensure!(secret.starts_with("rpt_"), "{created}");
    three.run_cli(&["token", "require"], &[MINERS[0]])?;
    let last = last_message(&mut unauthenticated).await.to_string();
    ensure_contains(&last, "requires a token")?;

    // The token is valid on a node as soon as that node has applied the change.
    let mut miners = Vec::new();
    for node in [one, two, three] {
        let known = wait::until_true("the node knows the token", || async move {
            Ok(list_tokens(node)?.len() == 1)
        });
        known.await?;
        let mut miner = connect(node, &format!("d=1,token={secret}")).await?;
        ensure!(is_accepted(&mut miner).await?, "a good token");
        miners.push(miner);
    }
    let id = list_tokens(two)?[0]["id"].as_str().context("no id")?.to_owned();
    two.run_cli(&["token", "revoke"], &[MINERS[0], &id, "--reason", "lost"])?;
    for miner in &mut miners {
        let last = last_message(miner).await.to_string();
        ensure_contains(&last, "revoked")?;
    }
    let login = connect(three, secret).await;
    ensure!(login.is_err(), "a revoked token let somebody in");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn token_and_session_secrets_are_never_written_to_disk() -> Result<()> {
    let mut pool = Pool::start(PoolOptions::default()).await?;
    ensure!(pool.stop_node().await, "the node did not stop cleanly");
    pool.start_node(&[("RAFTPOOL__LOG__FILTER", "trace")]).await?;
    pool.network.produce_blocks(2).await?;
    let node = &pool.node;

    let none = node.run_cli(&["token", "list"], &[])?;
    ensure!(none == "no address has tokens or requires one\n", "{none}");
    let created =
        node.run_cli(&["token", "create"], &[MINERS[0], "--worker", "rig", "--days", "2"])?;
    let secret = created.trim().to_owned();
    let text = node.run_cli(&["token", "require"], &[MINERS[0]])?;
    ensure!(!text.contains("no miner can mine"), "{text}");
    let text = node.run_cli(&["token", "require"], &[MINERS[1], "--reason", "closed"])?;
    ensure_contains(&text, "no miner can mine")?;
    let list = node.run_cli(&["token", "list"], &[MINERS[0]])?;
    let ending = &secret[secret.len() - 4..];
    for expected in ["requires a token", ending, "worker rig", "expires in 1 day 23 hours", "otto"]
    {
        ensure_contains(&list, expected)?;
    }
    ensure!(!list.contains(&secret), "{list}");
    let list = node.run_cli(&["token", "list"], &[])?;
    ensure!(list.lines().count() == 2, "{list}");

    let mut miner = connect(node, &secret).await?;
    ensure!(is_accepted(&mut miner).await?, "a good token");
    ensure!(connect(node, "rpt_wrong").await.is_err(), "a wrong token");
    let api = node.addresses().context("the node runs")?.api;
    let getwork = format!("ws://{api}/getwork/{}/rig?token=", MINERS[0]);
    tokio_tungstenite::connect_async(format!("{getwork}{secret}")).await?;
    let login = tokio_tungstenite::connect_async(format!("{getwork}rpt_wrong")).await;
    ensure!(login.is_err(), "a wrong token over getwork");
    let error = node.cli_error(&["token", "create"], &["xet:nobody"])?;
    ensure_contains(&error, "address")?;

    let owner = Owner::with_work(pool.stratum(), 5).await?;
    let session = owner.session(api).await?;
    ensure!(owner.settings_status(api, &session).await? == 200, "a good session");

    ensure!(pool.stop_node().await, "the node did not stop cleanly");
    let log = pool.node_log();
    ensure!(log.contains("TRACE"), "the log is not as talkative as it should be");
    ensure!(log.contains("authorization rejected"), "a refusal is not in the log");
    for text in [secret.as_str(), "rpt_wrong", session.as_str()] {
        ensure!(!log.contains(text), "{text} is in the log");
    }
    pool.verify_ledger()?;
    for text in [&secret, &session] {
        let found = files_containing(pool.directory(), text)?;
        ensure!(found.is_empty(), "{text} is in {found:?}");
    }
    Ok(())
}
