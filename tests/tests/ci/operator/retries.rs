//! A retry never moves funds twice (guarantee P4), and an amount needs its unit.

use std::io::{Read, Write};
use std::net::Shutdown;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::process::{Command, Output};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use serde_json::Value;

use super::migration::save;

const ADJUST: &[&str] = &["miner", "adjust"];
const MOVE: &[&str] = &["pool", "move"];

/// Relays one connection, and ends it when the node begins to respond to a change.
fn relay(mut client: UnixStream, socket: &Path) -> std::io::Result<()> {
    let mut node = UnixStream::connect(socket)?;
    let (mut from_client, mut to_node) = (client.try_clone()?, node.try_clone()?);
    let is_change = Arc::new(AtomicBool::new(false));
    let has_seen_change = Arc::clone(&is_change);
    std::thread::spawn(move || {
        let mut buffer = [0; 4_096];
        while let Ok(count @ 1..) = from_client.read(&mut buffer) {
            has_seen_change.fetch_or(buffer.starts_with(b"POST "), Ordering::SeqCst);
            to_node.write_all(&buffer[..count])?;
        }
        to_node.shutdown(Shutdown::Write)
    });
    let mut buffer = [0; 4_096];
    while let Ok(count @ 1..) = node.read(&mut buffer) {
        if is_change.load(Ordering::SeqCst) {
            break;
        }
        client.write_all(&buffer[..count])?;
    }
    client.shutdown(Shutdown::Both)
}

/// Runs a change that the node applies, and whose response is lost.
fn lose_response(pool: &Pool, command: &[&str], options: &[&str]) -> Result<Output> {
    let [socket, real] =
        ["admin.sock", "real.sock"].map(|it| pool.directory().join("data").join(it));
    std::fs::rename(&socket, &real)?;
    let (listener, target) = (UnixListener::bind(&socket)?, real.clone());
    std::thread::spawn(move || {
        while let Ok((client, _)) = listener.accept() {
            let target = target.clone();
            std::thread::spawn(move || relay(client, &target));
        }
    });
    let config = pool.config_file().display().to_string();
    let output = run(&[command, &[config.as_str()], options].concat());
    std::fs::rename(&real, &socket)?;
    output
}

fn balance_atomic(node: &NodeProcess, miner: &str) -> Result<Value> {
    Ok(node.run_cli_json(&["miner", "show"], &[miner])?["balance_atomic"].take())
}

/// Runs a change twice, and returns the first result, which the second must repeat.
fn twice(node: &NodeProcess, command: &[&str], options: &[&str]) -> Result<Value> {
    let first = node.run_cli_json(command, options)?;
    let second = node.run_cli_json(command, options)?;
    ensure!(first["changed"] == true && second["changed"] == false, "{first}, then {second}");
    let latest = node.run_cli_json(&["pool", "history"], &["--limit=1"])?;
    ensure!(latest[0]["index"] == first["index"], "{first}, then {latest}");
    if options.iter().any(|option| option.starts_with("--id")) {
        for field in ["index", "amount_atomic"] {
            ensure!(first[field] == second[field], "{first}, then {second}");
        }
    }
    Ok(first)
}

#[tokio::test(flavor = "multi_thread")]
async fn retry_after_a_lost_response_acts_once() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let (node, miner) = (&pool.node, MINERS[0]);
    pool.network.fund_wallet(10_000_000_000).await?;
    node.run_cli(&["payout", "pause"], &[])?;
    let credit = |amount| [miner, amount, "--account=deposits", "--force", "--reason=it's a gift"];
    ensure_contains(&node.usage_error(ADJUST, &credit("--credit=25"))?, "with its unit")?;

    let lost =
        lose_response(&pool, ADJUST, &[&credit("--credit=25XEL")[..], &["--json"]].concat())?;
    ensure!(lost.status.code() == Some(4), "{lost:?}");
    let error = serde_json::from_slice::<Value>(&lost.stdout)?["error"].take();
    let retry = error["retry"].as_str().context("no retry")?;
    ensure_contains(&String::from_utf8(lost.stderr)?, retry)?;
    let repeated = Command::new("sh").args(["-c", retry]).output()?;
    let result: Value = serde_json::from_slice(&repeated.stdout)?;
    ensure!(repeated.status.success() && result["changed"] == false, "{repeated:?}");
    let id = format!("--id={}", result["operation_id"].as_str().context("no ID")?);
    let other =
        node.cli_error(ADJUST, &[&credit("--credit=26XEL")[..], &[id.as_str()]].concat())?;
    ensure_contains(&other, &format!("was used at log index {}", result["index"]))?;
    ensure!(balance_atomic(node, miner)? == "2500000000");

    twice(node, &["miner", "pay"], &[miner])?;
    twice(node, &["pool", "reverse"], &[&result["index"].to_string(), "--reason=typo", "--id=r"])?;
    ensure!(balance_atomic(node, miner)? == "0");
    check_withdrawal(node)?;
    check_import(&pool)?;
    twice(node, &["price", "set"], &["0.05"])?;
    twice(node, &["price", "clear"], &[])?;
    ensure!(node.run_cli_json(&["price", "accept"], &[])?["changed"] == false);
    ensure_contains(&node.cli_error(&["pool", "confirm"], &["999999", "--reason=x"])?, "awaits no")
}

/// The retry of a withdrawal of all fees leaves the fees that have accrued since.
fn check_withdrawal(node: &NodeProcess) -> Result<()> {
    let deposit = ["--from=deposits", "--to=reserve", "--amount=9XEL", "--force", "--reason=x"];
    twice(node, MOVE, &[&deposit[..], &["--id=deposit"]].concat())?;
    let earn = ["--from=reserve", "--to=fees_pps", "--amount=2XEL", "--reason=x"];
    node.run_cli(MOVE, &earn)?;
    let (command, options) = (["pool", "withdraw-fees"], [MINERS[1], "--reason=x", "--id=fees"]);
    twice(node, &command, &options)?;
    node.run_cli(MOVE, &earn)?;
    ensure!(node.run_cli_json(&command, &options)?["changed"] == false);
    ensure!(balance_atomic(node, MINERS[1])? == "200000000");
    Ok(())
}

/// Neither an import nor its undo acts again after the other.
fn check_import(pool: &Pool) -> Result<()> {
    let file = save(pool.directory(), "a.csv", &format!("address,amount\n{},3\n", MINERS[0]))?;
    for (options, is_changed, expected_atomic) in [
        (["--force", "--id=first"], true, "300000000"),
        (["--undo", "--id=undo"], true, "0"),
        (["--force", "--id=first"], false, "0"),
        (["--force", "--id=second"], true, "300000000"),
        (["--undo", "--id=undo"], false, "300000000"),
    ] {
        let options = [&[file.as_str(), "--reason=x"], &options[..]].concat();
        let result = pool.node.run_cli_json(&["import"], &options)?;
        ensure!(result["changed"] == is_changed, "{options:?}: {result}");
        ensure!(balance_atomic(&pool.node, MINERS[0])? == expected_atomic, "{options:?}");
    }
    Ok(())
}
