//! Fees, income and the review of settings, over the admin socket.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Account, MoveFunds};
use raftpool_ledger::testing::finalize_version;
use raftpool_ledger::view::LedgerView;
use reqwest::Method;
use serde_json::json;

use crate::socket::{AdminSocket, by_otto};
use crate::support::{BOB, NOW_MS, TestPool};

const SETTINGS: &str = "/admin/v1/settings";
const WITHDRAW: &str = "/admin/v1/fees/withdraw";

async fn finalized() -> anyhow::Result<(TestPool, AdminSocket)> {
    let pool = TestPool::filled().await?;
    pool.propose(finalize_version(1))?;
    let socket = AdminSocket::over(&pool.cluster).await?;
    Ok((pool, socket))
}

#[tokio::test]
async fn repeated_withdrawal_is_rejected_and_first_is_on_statement() -> anyhow::Result<()> {
    let (pool, socket) = finalized().await?;
    let number = socket.get("/admin/v1/fees").await?["next_withdrawal"].take();
    let request = by_otto(json!({"address": BOB, "amount_atomic": "7", "number": number}));
    socket.post(WITHDRAW, &request).await?;
    let (_, problem) = socket.request(Method::POST, WITHDRAW, Some(&request)).await?;
    assert_eq!(problem["code"], "refused");
    let path = format!("/api/v1/miners/{BOB}/statement");
    let statement = pool.json(&path).await?;
    assert_eq!(statement["items"][0]["kind"], "fees_paid");
    assert_ne!(statement["items"][1]["kind"], "fees_paid");
    Ok(())
}

#[tokio::test]
async fn an_unpayable_address_can_be_debited_but_not_credited() -> anyhow::Result<()> {
    const UNPAYABLE: &str = "xet:unpayable";
    const MOVE: &str = "/admin/v1/funds/move";
    let (pool, socket) = finalized().await?;
    let mut settings = socket.get(SETTINGS).await?["settings"].take();
    settings["fee_recipients_bps"] = json!({UNPAYABLE: 10_000});
    let moved =
        |from, to| json!({"from": from, "to": to, "miner": UNPAYABLE, "amount_atomic": "7"});
    let row = json!({"miner": UNPAYABLE, "amount_atomic": "7", "threshold_atomic": "0"});
    let import = json!({"balances": [row], "is_undo": false, "is_forced": true});
    let withdrawal = json!({"address": UNPAYABLE, "amount_atomic": "7", "number": 1});
    for (path, body) in [
        (WITHDRAW, withdrawal),
        (MOVE, moved("fees_pplns", "mature")),
        ("/admin/v1/imports", import),
        (SETTINGS, json!({"settings": settings})),
    ] {
        let (_, problem) = socket.request(Method::POST, path, Some(&by_otto(body))).await?;
        let detail = "cannot credit xet:unpayable: no wallet can pay it";
        assert_eq!(problem["detail"], detail, "{path}");
    }

    pool.propose(Body::MoveFunds(MoveFunds {
        from: Account::FeesPplns.into(),
        to: Account::Mature.into(),
        miner: UNPAYABLE.into(),
        amount_atomic: 7,
        reason: "by an earlier version".into(),
        ..MoveFunds::default()
    }))?;
    let miner = format!("/api/v1/miners/{UNPAYABLE}");
    assert_eq!(pool.json(&miner).await?["balance_atomic"], "7");
    let debit = by_otto(moved("mature", "fees_pplns"));
    socket.post(MOVE, &debit).await?;
    assert_eq!(pool.json(&miner).await?["balance_atomic"], "0");
    Ok(())
}

#[tokio::test]
async fn income_matches_the_accounts_and_starts_at_the_given_time() -> anyhow::Result<()> {
    let (pool, socket) = finalized().await?;
    let accounts = LedgerView::new(&pool.cluster.state()).accounts()?;
    let income = socket.get("/admin/v1/income").await?;
    let day = &income["days"][0];
    assert_eq!(day["blocks_atomic"], accounts.income_atomic.to_string());
    assert_eq!(day["net_atomic"], accounts.pool_fees_atomic().to_string());
    assert!(income["next_from_index"].is_null());
    let later = format!("/admin/v1/income?since_ms={}", NOW_MS + 86_400_000);
    assert_eq!(socket.get(&later).await?["days"], json!([]));
    Ok(())
}

#[tokio::test]
async fn risky_change_warns_and_incident_shows_only_public_settings() -> anyhow::Result<()> {
    let (pool, socket) = finalized().await?;
    let mut settings = socket.get(SETTINGS).await?["settings"].take();
    let path = "/admin/v1/settings/review";
    let review = socket.post(path, &json!({"settings": settings})).await?;
    assert_eq!(review["warnings"], json!([]));

    settings["pplns_fee_bps"] = json!(9_000);
    settings["payout_two_approvals"] = json!(true);
    settings["fee_recipients_bps"] = json!({"bob": 10_000});
    let request = by_otto(json!({"settings": settings}));
    let (status, _) = socket.request(Method::POST, SETTINGS, Some(&request)).await?;
    assert_eq!(status, 400);

    settings["fee_recipients_bps"] = json!({BOB: 10_000});
    let review = socket.post(path, &json!({"settings": settings})).await?;
    let warnings = review["warnings"].to_string();
    for expected in ["1.00% to 90.00%", "two approvals", "new fee recipients"] {
        assert!(warnings.contains(expected), "{warnings}");
    }
    let request = by_otto(json!({"settings": settings}));
    socket.post(SETTINGS, &request).await?;
    assert_eq!(
        pool.json("/api/v1/incidents").await?["items"][0]["settings"],
        json!([{"key": "pplns_fee_bps", "before": "100", "after": "9000"}])
    );
    Ok(())
}
