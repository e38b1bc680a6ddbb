//! Joining and leaving a cluster, with real processes.

mod advice;
mod certificates;
mod mining_only;
mod rotation;
mod second_region;

use std::path::Path;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::free_address;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{Pool, PoolOptions};
use raftpool_tests::wait;
use serde_json::Value;

/// A stalled process must not cause an election. Joining nodes inherit the value.
const PATIENT: [(&str, &str); 1] = [("RAFTPOOL__CLUSTER__ELECTION_TIMEOUT_MS", "1000")];

const MINER_HOST: &str = "--miner-host=one.pool.example";
const LIST: &[&str] = &["cluster", "invitation", "list"];
const CANCEL: &[&str] = &["cluster", "invitation", "cancel"];

/// Starts a standalone node, turns it into a cluster at `address`, and returns two invitations.
async fn start_cluster(address: &str) -> Result<(Pool, Vec<String>)> {
    let pool = Pool::start(PoolOptions::default()).await?;
    ensure_contains(&pool.node.cli_error(&["cluster", "invite"], &[])?, "add `--address")?;
    let invitations = invite(&pool.node, &["--address", address, "--count", "2", MINER_HOST])?;
    ensure!(pool.node.stop().await);
    pool.node.start(&PATIENT).await?;
    Ok((pool, invitations))
}

fn invite(node: &NodeProcess, options: &[&str]) -> Result<Vec<String>> {
    Ok(node.run_cli(&["cluster", "invite"], options)?.lines().map(str::to_owned).collect())
}

fn new_host(pool: &Pool, name: &str) -> Result<NodeProcess> {
    let directory = pool.directory().join(name);
    std::fs::create_dir(&directory)?;
    NodeProcess::new(name, &directory, Vec::new())
}

fn join(host: &NodeProcess, invitation: &str, address: &str) -> Result<String> {
    host.run_cli(&["cluster", "join"], &[invitation, "--address", address, "--no-start"])
}

fn address() -> Result<String> {
    Ok(free_address().to_string())
}

fn cluster_status(node: &NodeProcess) -> Result<Value> {
    let output = raftpool_tests::command::run(&[
        Path::new("cluster"),
        Path::new("status"),
        &node.config_file(),
        Path::new("--output=json"),
    ])?;
    Ok(serde_json::from_slice(&output.stdout)?)
}

/// Returns each member's ID, and whether it is a voter.
async fn members(node: &NodeProcess) -> Result<Vec<(u64, bool)>> {
    let status = cluster_status(node)?;
    let member = |node: &Value| Some((node["id"].as_u64()?, node["is_voter"].as_bool()?));
    Ok(status["nodes"].as_array().context("nodes")?.iter().filter_map(member).collect())
}

async fn wait_for_members(node: &NodeProcess, expected: &[(u64, bool)]) -> Result<()> {
    wait::until_ok("the expected members", || async {
        let found = members(node).await?;
        ensure!(found == expected, "{found:?}");
        Ok(())
    })
    .await
}

/// Returns the audit log's entries about nodes, newest first.
async fn audit_log(pool: &Pool) -> Result<Vec<String>> {
    let socket = pool.directory().join("data/admin.sock");
    let client = reqwest::Client::builder().unix_socket(socket).build()?;
    let status: Value = client.get("http://localhost/admin/v1/status").send().await?.json().await?;
    let changes = status["changes"].as_array().context("changes")?.iter();
    let entry =
        |it: &Value| Some(format!("{} by {}", it["change"].as_str()?, it["author"].as_str()?));
    Ok(changes.filter_map(entry).filter(|entry| entry.starts_with("node_")).collect())
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_join_in_any_order_and_a_dead_one_is_replaced_at_its_address() -> Result<()> {
    let (pool, invitations) = start_cluster(&address()?).await?;
    let (second, third) = (new_host(&pool, "second")?, new_host(&pool, "third")?);
    let second_address = address()?;
    ensure_contains(&join(&second, &invitations[0], &second_address)?, "for node 2")?;
    let named =
        [invitations[1].as_str(), "--address", &address()?, "--miner-host=3.example", "--no-start"];
    ensure_contains(&third.run_cli(&["cluster", "join"], &named)?, "for node 3")?;
    third.start(&[]).await?;
    third.wait_for_probe("/readyz?for=stratum", 200).await?;
    wait_for_members(&pool.node, &[(1, true), (2, false), (3, false)]).await?;
    second.start(&[]).await?;
    wait_for_members(&pool.node, &[(1, true), (2, true), (3, true)]).await?;
    wait::until_ok("miners are offered each node's own name", || async {
        let status = cluster_status(&pool.node)?;
        let hosts = [0, 1, 2].map(|node| &status["nodes"][node]["public"]["endpoints"][0]["host"]);
        ensure!(hosts == ["one.pool.example", "127.0.0.1", "3.example"], "{status}");
        Ok(())
    })
    .await?;

    let fourth = new_host(&pool, "fourth")?;
    ensure_contains(&third.cli_error(&["cluster", "invite"], &["--replace=9"])?, "not a voter")?;
    let replacement = invite(&third, &["--replace=2"])?.remove(0);
    second.kill().await;
    let arguments = [replacement.as_str(), "--address", &second_address];
    let error = second.cli_error(&["cluster", "join"], &arguments)?;
    ensure_contains(&error, "contains the ledger of node 2")?;
    let additional = invite(&third, &[])?.remove(0);
    let error =
        fourth.cli_error(&["cluster", "join"], &[&additional, "--address", &second_address])?;
    ensure_contains(&error, "create the invitation with `--replace 2`")?;
    join(&fourth, &replacement, &second_address)?;
    // Whichever node leads next finishes the replacement.
    pool.node.kill().await;
    fourth.start(&[]).await?;
    pool.node.start(&PATIENT).await?;
    wait_for_members(&pool.node, &[(1, true), (3, true), (4, true)]).await?;
    let log = audit_log(&pool).await?;
    let invited = "node_invited by otto";
    ensure!(log[..4] == ["node_joined by node 3", invited, invited, "node_joined by node 1"]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn unusable_invitations_are_rejected_and_change_nothing() -> Result<()> {
    let own_address = address()?;
    let (other, foreign) = start_cluster(&own_address).await?;
    other.node.kill().await;
    let (pool, invitations) = start_cluster(&own_address).await?;
    let (used, valid) = (&invitations[0], &invitations[1]);
    join(&new_host(&pool, "second")?, used, &address()?)?;
    let expired = invite(&pool.node, &["--expires-in=1ms"])?.remove(0);
    let cancelled = invite(&pool.node, &[])?.remove(0);
    let listed = pool.node.run_cli_json(LIST, &[])?;
    ensure!(listed["items"].as_array().context("items")?.len() == 2, "{listed}");
    let id = listed["items"][1]["id"].as_str().context("id")?;
    ensure_contains(&pool.node.run_cli(LIST, &[])?, id)?;
    pool.node.run_cli(CANCEL, &[id])?;
    ensure_contains(&pool.node.run_cli(CANCEL, &[&cancelled])?, id)?;
    ensure!(!pool.node.run_cli(LIST, &[])?.contains(id));
    ensure_contains(&pool.node.cli_error(CANCEL, &[used])?, "cluster remove 2")?;
    ensure_contains(&pool.node.cli_error(CANCEL, &["0123"])?, "cluster invitation list")?;
    let typo = if valid[20..].starts_with('x') { 'y' } else { 'x' };
    let mistyped = format!("{}{typo}{}", &valid[..20], &valid[21..]);

    let (host, free) = (new_host(&pool, "third")?, address()?);
    let before = audit_log(&pool).await?;
    let reject = |invitation: &str, address: &str, expected: &str| {
        let arguments = [invitation, "--address", address, "--no-start"];
        ensure_contains(&host.cli_error(&["cluster", "join"], &arguments)?, expected)
    };
    reject(&expired, &free, "invitation: expired")?;
    reject(used, &free, "invitation: already used by node 2")?;
    reject(&mistyped, &free, "mistyped or incomplete")?;
    reject(&valid[..valid.len() - 9], &free, "mistyped or incomplete")?;
    reject(&foreign[0], &free, "belongs to another cluster")?;
    reject(&cancelled, &free, "invitation: cancelled")?;
    ensure!(std::fs::read_dir(pool.directory().join("third"))?.count() == 0, "files were written");
    std::fs::write(host.config_file(), format!("cluster.listen = \"{}\"", address()?))?;
    reject(valid, &free, "cannot reach this host")?;
    std::fs::remove_file(host.config_file())?;

    ensure!(audit_log(&pool).await? == before);
    ensure!(members(&pool.node).await? == [(1, true), (2, false)]);
    ensure_contains(&join(&host, valid, &free)?, "for node 3")
}
