//! Deposits, reversals and the distribution of stray blocks, over the admin socket.

use anyhow::Context;
use raftpool_ledger::command::ReportBlock;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::finalize_version;
use raftpool_ledger::view::LedgerView;
use reqwest::Method;
use serde_json::{Value, json};

use crate::doubles::WALLET_SURPLUS_ATOMIC;
use crate::socket::{AdminSocket, by_otto};
use crate::support::{ALICE, TestPool};

const MOVE: &str = "/admin/v1/funds/move";
const REVERSE: &str = "/admin/v1/funds/reverse";
const DISTRIBUTION: &str = "/admin/v1/blocks/distribution";

async fn finalized() -> anyhow::Result<(TestPool, AdminSocket)> {
    let pool = TestPool::filled().await?;
    pool.propose(finalize_version(1))?;
    let socket = AdminSocket::over(&pool.cluster).await?;
    Ok((pool, socket))
}

/// Posts a request that must be rejected, and returns the error code.
async fn rejection(socket: &AdminSocket, path: &str, body: &Value) -> anyhow::Result<Value> {
    let (status, mut problem) = socket.request(Method::POST, path, Some(body)).await?;
    anyhow::ensure!(status != 200, "{path} accepted {body}");
    Ok(problem["code"].take())
}

#[tokio::test]
async fn deposit_above_surplus_needs_force_and_is_reversible_once() -> anyhow::Result<()> {
    let (pool, socket) = finalized().await?;
    let accounts = || LedgerView::new(&pool.cluster.state()).accounts();
    let deposit = |amount: u64, is_forced: bool| {
        by_otto(json!({
            "from": "deposits", "to": "reserve", "amount_atomic": amount.to_string(),
            "is_forced": is_forced,
        }))
    };
    socket.post(MOVE, &deposit(WALLET_SURPLUS_ATOMIC, false)).await?;
    let before = accounts()?;
    let too_much = WALLET_SURPLUS_ATOMIC + 1;
    let code = rejection(&socket, MOVE, &deposit(too_much, false)).await?;
    assert_eq!((code, accounts()?), (json!("not_in_wallet"), before));

    let forced = socket.post(MOVE, &deposit(too_much, true)).await?;
    let reversal = by_otto(json!({"index": forced["index"]}));
    let reversed = socket.post(REVERSE, &reversal).await?;
    assert_eq!(accounts()?, before);
    assert_eq!(rejection(&socket, REVERSE, &reversal).await?, "refused");
    let changes = &socket.get("/admin/v1/changes?limit=3").await?["items"];
    assert_eq!(changes[0]["change"], "move_reversed");
    assert_eq!(changes[1]["reversed_at_index"], reversed["index"]);
    assert_eq!(changes[2]["reversed_at_index"], Value::Null);
    Ok(())
}

#[tokio::test]
async fn distribution_preview_changes_nothing_and_reports_errors() -> anyhow::Result<()> {
    let (pool, socket) = finalized().await?;
    pool.propose(Body::ReportBlock(ReportBlock {
        hash: vec![0xee; 32],
        height: 7,
        topoheight: 8,
        amount_atomic: 1_000_000,
    }))?;
    let (hash, proposals) = ("ee".repeat(32), pool.cluster.proposal_count());
    let path = |query: &str| format!("{DISTRIBUTION}?hash={hash}{query}");
    let solo = socket.get(&path(&format!("&scheme=Solo&miner={ALICE}"))).await?;
    assert_eq!(solo["parts"][0]["miner"], ALICE);
    assert_eq!(solo["parts"][0]["amount_atomic"], solo["credited_atomic"]);
    assert_eq!(socket.get(&path("&scheme=pps")).await?["miners"], 0);
    assert_eq!(socket.get(&path("")).await?["miners"], 2);
    for (query, expected) in [("&scheme=solo", "miner"), ("&scheme=prop", "prop"), ("0", "hash")] {
        let (_, problem) = socket.request(Method::GET, &path(query), None).await?;
        let detail = problem["detail"].as_str().context(query)?;
        assert!(detail.contains(expected), "{query}: {detail}");
    }
    assert_eq!(pool.cluster.proposal_count(), proposals);

    let request = by_otto(json!({"hash": hash}));
    socket.post(DISTRIBUTION, &request).await?;
    assert_eq!(rejection(&socket, DISTRIBUTION, &request).await?, "refused");
    Ok(())
}
