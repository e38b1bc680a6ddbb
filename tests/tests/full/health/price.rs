//! A price jump or a failing price source raises an alert that an operator can resolve, and does
//! not affect the public status.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::{Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::Pool;
use raftpool_tests::wait;
use serde_json::json;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

use crate::fixtures::accounts::options;
use crate::fixtures::health::{alert, run_command, wait_until_alert_clears};

const ALERT: &str = "PriceUnavailable";

/// Starts a source that quotes `cents` on every path, and returns the configuration that polls it.
async fn start_price_source(cents: Arc<AtomicU64>) -> Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(respond(stream, cents.load(Ordering::Relaxed)));
        }
    });
    let source = |path: &str| {
        format!("[[price.source]]\nurl = \"http://{address}/{path}\"\npointer = \"/p\"\n")
    };
    let (a, b) = (source("a"), source("b"));
    Ok(format!("[price]\ninterval_ms = 1000\nlifetime_ms = 8000\n{a}{b}"))
}

async fn respond(mut stream: TcpStream, cents: u64) -> std::io::Result<()> {
    let mut lines = BufReader::new(&mut stream).lines();
    while lines.next_line().await?.is_some_and(|line| !line.is_empty()) {}
    let body = format!(r#"{{"p":{cents}e-2}}"#);
    let response = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len());
    stream.write_all(response.as_bytes()).await
}

async fn wait_for_price(node: &NodeProcess, nano: &str) -> Result<()> {
    wait::until_true("the API has the price", || async {
        let pool = node.api("/api/v1/pool").await?;
        Ok(pool["price"]["price_nano"] == nano)
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_held_or_expired_price_is_hidden_and_reported_until_an_operator_acts() -> Result<()> {
    let cents = Arc::new(AtomicU64::new(5));
    let pool = Pool::start(options(start_price_source(cents.clone()).await?)).await?;
    let node = &pool.node;
    pool.control("auto_mine", json!({"every_ms": 1_000})).await?;
    wait_for_price(node, "50000000").await?;
    let doctor = || run_command(node, &["doctor"], &[]).map(|(_, printed)| printed);
    ensure_contains(&doctor()?, "all sources agree on 0.05 USD")?;

    cents.store(9, Ordering::Relaxed);
    ensure_contains(&alert(node, ALERT).await?, "from 0.05 USD to 0.09 USD")?;
    ensure!(node.api("/api/v1/pool").await?["price"].is_null());
    let public = node.api("/api/v1/nodes").await?;
    ensure!(public["health"] == "healthy", "{public}");
    ensure_contains(&node.run_cli(&["price", "show"], &[])?, "held     0.09 USD")?;
    // The command is rejected if a poll replaces the held price while it runs.
    node.retry_cli(&["price", "accept"], &[]).await?;
    wait_for_price(node, "90000000").await?;
    wait_until_alert_clears(node, ALERT).await?;

    cents.store(0, Ordering::Relaxed);
    ensure_contains(&alert(node, ALERT).await?, "no valid price")?;
    ensure!(node.api("/api/v1/pool").await?["price"].is_null());
    ensure_contains(&alert(node, "PriceSourceFaulty").await?, "no valid price")?;
    ensure_contains(&doctor()?, "price: the sources do not agree")?;
    let (code, printed) = run_command(node, &["price", "set"], &["0.07", "--for", "1h"])?;
    ensure!(code != 0 && node.api("/api/v1/pool").await?["price"].is_null());
    ensure_contains(&printed, "more than 20% from the last known price, 0.09 USD")?;
    node.run_cli(&["price", "set"], &["0.07", "--for", "1h", "--confirm"])?;
    wait_for_price(node, "70000000").await?;
    wait_until_alert_clears(node, ALERT).await?;

    cents.store(7, Ordering::Relaxed);
    wait_until_alert_clears(node, "PriceSourceFaulty").await
}
