//! A price jump or a failing price source raises an alert that an operator can resolve, and does
//! not affect the public status.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::{Result, ensure};
use raftpool_tests::command::holds;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, Pool};
use raftpool_tests::wait;
use serde_json::json;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

use super::{alert, alert_ends, outcome};
use crate::accounts::scene::options;

const ALERT: &str = "PriceUnavailable";

/// Starts a source that quotes `cents` on every path, and returns the configuration that polls it.
async fn market(cents: Arc<AtomicU64>) -> Result<String> {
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

async fn shows(node: &NodeProcess, nano: &str) -> Result<()> {
    wait::until("the API has the price", DEADLINE, || async {
        let pool = node.api("/api/v1/pool").await?;
        Ok((pool["price"]["price_nano"] == nano).then_some(()))
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_held_or_expired_price_is_hidden_and_reported_until_an_operator_acts() -> Result<()> {
    let cents = Arc::new(AtomicU64::new(5));
    let pool = Pool::start(options(market(cents.clone()).await?)).await?;
    let node = &pool.node;
    pool.control("auto_mine", json!({"every_ms": 1_000})).await?;
    shows(node, "50000000").await?;
    let doctor = || outcome(node, &["doctor"], &[]).map(|(_, printed)| printed);
    holds(&doctor()?, "all sources agree on 0.05 USD")?;

    cents.store(9, Ordering::Relaxed);
    holds(&alert(node, ALERT).await?, "from 0.05 USD to 0.09 USD")?;
    ensure!(node.api("/api/v1/pool").await?["price"].is_null());
    let public = node.api("/api/v1/nodes").await?;
    ensure!(public["health"] == "healthy", "{public}");
    holds(&node.tell(&["price", "show"], &[])?, "held     0.09 USD")?;
    // The command is rejected if a poll replaces the held price while it runs.
    wait::until("the price is accepted", DEADLINE, || async {
        node.tell(&["price", "accept"], &[]).map(Some)
    })
    .await?;
    shows(node, "90000000").await?;
    alert_ends(node, ALERT).await?;

    cents.store(0, Ordering::Relaxed);
    holds(&alert(node, ALERT).await?, "no valid price")?;
    ensure!(node.api("/api/v1/pool").await?["price"].is_null());
    holds(&alert(node, "PriceSourceFaulty").await?, "no valid price")?;
    holds(&doctor()?, "price: the sources do not agree")?;
    let (code, printed) = outcome(node, &["price", "set"], &["0.07", "--for", "1h"])?;
    ensure!(code != 0 && node.api("/api/v1/pool").await?["price"].is_null());
    holds(&printed, "more than 20% from the last known price, 0.09 USD")?;
    node.tell(&["price", "set"], &["0.07", "--for", "1h", "--confirm"])?;
    shows(node, "70000000").await?;
    alert_ends(node, ALERT).await?;

    cents.store(7, Ordering::Relaxed);
    alert_ends(node, "PriceSourceFaulty").await
}
