//! Fees, income, the review of settings, deposits, reversals and the distribution of stray blocks,
//! over the admin socket.

use anyhow::Context;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Account, Difference, DifferenceKind, MoveFunds, ReportDifferences};
use raftpool_ledger::testing::{Fault, report_block};
use raftpool_ledger::view::LedgerView;
use reqwest::Method;
use serde_json::{Value, json};

use crate::doubles::WALLET_SURPLUS_ATOMIC;
use crate::socket::{AdminSocket, TestAdmin, by_otto, finalized};
use crate::support::{ALICE, BOB, NOW_MS, hold_clock};

const SETTINGS: &str = "/admin/v1/settings";
const WITHDRAW: &str = "/admin/v1/fees/withdraw";

#[tokio::test]
async fn repeated_withdrawal_is_rejected_and_first_is_on_statement() -> anyhow::Result<()> {
    let (pool, socket) = finalized().await?;
    let number = socket.get("/admin/v1/fees").await?["next_withdrawal"].take();
    let request = by_otto(json!({"address": BOB, "amount_atomic": "7", "number": number}));
    socket.post(WITHDRAW, &request).await?;
    let (_, problem) = socket.try_post(WITHDRAW, &request).await?;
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
        let (_, problem) = socket.try_post(path, &by_otto(body)).await?;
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
    assert_eq!(
        day["net_atomic"],
        (accounts.pool_fees_atomic() + accounts.rounding_atomic).to_string()
    );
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
    let (status, _) = socket.try_post(SETTINGS, &request).await?;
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

const MOVE: &str = "/admin/v1/funds/move";
const REVERSE: &str = "/admin/v1/funds/reverse";
const DISTRIBUTION: &str = "/admin/v1/blocks/distribution";

/// Posts a request that must be rejected, and returns the error code.
async fn rejection(socket: &AdminSocket, path: &str, body: &Value) -> anyhow::Result<Value> {
    let (status, mut problem) = socket.try_post(path, body).await?;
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

fn deposit_with_id(amount_atomic: u64) -> Value {
    by_otto(json!({
        "from": "deposits", "to": "reserve", "amount_atomic": amount_atomic.to_string(),
        "operation_id": "ticket 7",
    }))
}

#[tokio::test]
async fn retry_on_another_node_acts_once_whether_or_not_the_first_was_applied() -> anyhow::Result<()>
{
    for (fault, is_applied) in [(Fault::UnknownApplied, true), (Fault::UnknownLost, false)] {
        let (pool, socket) = finalized().await?;
        let accounts = || LedgerView::new(&pool.cluster.state()).accounts();
        let expected_atomic = accounts()?.reserve_atomic + 5;
        pool.cluster.fail_next(1, fault);
        assert_eq!(rejection(&socket, MOVE, &deposit_with_id(5)).await?, "outcome_unknown");

        let other = AdminSocket::over(&pool.cluster).await?;
        let retried = other.post(MOVE, &deposit_with_id(5)).await?;
        assert_eq!(retried["is_repeat"] == true, is_applied);
        let proposals = pool.cluster.proposal_count();
        let again = socket.post(MOVE, &deposit_with_id(5)).await?;
        assert_eq!((&again["index"], &again["is_repeat"]), (&retried["index"], &json!(true)));
        let reversal = by_otto(json!({"index": again["index"], "operation_id": "ticket 7"}));
        for (path, request) in [(MOVE, deposit_with_id(6)), (REVERSE, reversal)] {
            assert_eq!(socket.try_post(path, &request).await?.1["parameter"], "operation_id");
        }
        assert_eq!(accounts()?.reserve_atomic, expected_atomic);
        assert_eq!(pool.cluster.proposal_count(), proposals);
    }
    Ok(())
}

#[tokio::test]
async fn operation_id_is_rejected_until_every_member_enforces_it() -> anyhow::Result<()> {
    let TestAdmin { pool, socket } = TestAdmin::start().await?;
    assert_eq!(socket.get("/admin/v1/fees").await?["has_operation_ids"], false);
    let proposals = pool.cluster.proposal_count();
    assert_eq!(socket.try_post(MOVE, &deposit_with_id(5)).await?.1["parameter"], "operation_id");
    assert_eq!(pool.cluster.proposal_count(), proposals);
    Ok(())
}

#[tokio::test]
async fn distribution_preview_changes_nothing_and_reports_errors() -> anyhow::Result<()> {
    let (pool, socket) = finalized().await?;
    pool.propose(report_block([0xee; 32], 7, 8, 1_000_000))?;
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

#[tokio::test]
async fn listing_and_preview_count_the_stray_blocks_that_they_omit() -> anyhow::Result<()> {
    let (pool, socket) = finalized().await?;
    for number in 1..=1_003_u64 {
        let mut hash = [0xee; 32];
        hash[..8].copy_from_slice(&number.to_be_bytes());
        pool.propose(report_block(hash, number, number, 1_000))?;
    }
    let count = |response: &Value| response["blocks"].as_array().map(Vec::len);
    let listed = socket.get("/admin/v1/blocks/stray").await?;
    assert_eq!((count(&listed), &listed["kept"]), (Some(1_000), &json!(1_003)));
    let plan = socket.get("/admin/v1/blocks/stray/plan").await?;
    assert_eq!((count(&plan), &plan["remaining"]), (Some(1_000), &json!(3)));
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn short_series_of_distributions_does_not_wait_for_settlement() -> anyhow::Result<()> {
    // With the clock held, a request that waits never completes.
    let _clock = hold_clock();
    let (pool, socket) = finalized().await?;
    for number in 101..=132_u8 {
        let hash = [number; 32];
        pool.propose(report_block(hash, number.into(), number.into(), 1_000))?;
        socket.post(DISTRIBUTION, &by_otto(json!({"hash": hex::encode(hash)}))).await?;
    }
    Ok(())
}

#[tokio::test]
async fn accounts_omit_a_reported_loss_when_nothing_is_left_to_cover() -> anyhow::Result<()> {
    let (pool, socket) = finalized().await?;
    let differences = [DifferenceKind::Uncovered, DifferenceKind::Shortfall]
        .map(|kind| Difference { kind: kind.into(), amount_atomic: 7, ..Difference::default() })
        .to_vec();
    pool.propose(Body::ReportDifferences(ReportDifferences { differences, term: 1 }))?;
    let listed = socket.get("/admin/v1/accounts").await?["differences"].take();
    assert_eq!(listed.as_array().map(Vec::len), Some(1), "{listed}");
    assert_eq!(listed[0]["kind"], "shortfall");
    Ok(())
}
