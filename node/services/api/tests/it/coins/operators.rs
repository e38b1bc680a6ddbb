//! Two coins on the admin socket and in the panel.

use anyhow::Result;
use raftpool_ledger::command::ReservePayout;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::{SAMPLE_COIN, sample_payee};
use reqwest::Method;
use serde_json::{Value, json};

use super::{add_monero, two_coins};
use crate::panel::fixture::{PanelFixture, code, column};
use crate::socket::by_otto;
use crate::support::{ALICE, BOB, TestPool};

/// Creates a fixture in which XELIS payout 3 and Monero payout 1 await approval.
async fn with_open_payouts() -> Result<PanelFixture> {
    let fixture = PanelFixture::start().await?;
    let pool = &fixture.pool;
    fixture.require_approvals(false)?;
    pool.reserve(3, &[(ALICE, 100_000)])?;
    add_monero(pool)?;
    reserve_monero(pool, 1, BOB)?;
    Ok(fixture)
}

fn reserve_monero(pool: &TestPool, id: u8, address: &str) -> Result<()> {
    let reserve = Body::ReservePayout(ReservePayout {
        payout_id: id.into(),
        nonce: id.into(),
        inputs: vec![vec![id; 32]],
        reserved_height: 200,
        payees: vec![sample_payee(address, 100_000, 99_000)],
        term: 1,
        ..ReservePayout::default()
    });
    pool.in_coin(SAMPLE_COIN, || pool.propose(reserve)).map(drop)
}

#[tokio::test]
async fn the_public_summary_lists_every_open_payout() -> Result<()> {
    let pool = two_coins().await?;
    reserve_monero(&pool, 1, BOB)?;
    reserve_monero(&pool, 2, ALICE)?;
    let monero = pool.json("/api/v1/coins/monero/pool").await?;
    assert_eq!(column(&monero["payouts"]["open_payouts"], "id"), [1, 2]);
    assert_eq!(monero["payouts"]["open"]["id"], 1);
    let xelis = pool.json("/api/v1/pool").await?;
    assert_eq!(column(&xelis["payouts"]["open_payouts"], "id"), [2]);
    assert_eq!(xelis["payouts"]["open"]["id"], 2);
    Ok(())
}

/// P3: a request that could refer to several payouts cancels none of them.
#[tokio::test]
async fn decision_applies_to_the_named_open_payout() -> Result<()> {
    let fixture = with_open_payouts().await?;
    let approve = "/coins/monero/payouts/approve";
    let (first, second) = (json!({"payout_id": 1}), json!({"payout_id": 2}));
    fixture.post("cashier", approve, first, "ok").await?;
    reserve_monero(&fixture.pool, 2, ALICE)?;
    let status = fixture.read("/coins/monero/status").await?;
    assert_eq!(column(&status["open_payouts"], "id"), [1, 2]);
    assert_eq!(status["open_payouts"][0]["id"], 1);

    let release = "/coins/monero/payouts/release";
    fixture.post("cashier", release, json!({}), "bad_body").await?;
    fixture.post("cashier", approve, second.clone(), "ok").await?;
    fixture.post("cashier", release, second, "ok").await?;
    let status = fixture.read("/coins/monero/status").await?;
    assert_eq!(column(&status["open_payouts"], "id"), [1]);
    Ok(())
}

#[tokio::test]
async fn one_login_approves_payouts_of_both_coins_with_same_roles() -> Result<()> {
    let fixture = with_open_payouts().await?;
    for (prefix, id) in [("/coins/monero", 1), ("", 3)] {
        let status = format!("{prefix}/status");
        let before = fixture.read(&status).await?;
        assert_eq!(before["open_payouts"][0]["id"], id);
        assert_eq!(column(&before["open_payouts"], "awaits_approval"), [true]);
        assert_eq!(column(&before["open_payouts"], "approvals_needed"), [1]);
        let approve = format!("{prefix}/payouts/approve");
        for (session, result) in
            [("nobody", "login_required"), ("support", "forbidden"), ("cashier", "ok")]
        {
            let body = json!({"payout_id": id});
            fixture.post(session, &approve, body, result).await?;
        }
        let after = fixture.read(&status).await?;
        let approvals = &after["open_payouts"][0]["approvals"];
        assert_eq!(column(approvals, "author"), ["cashier"]);
    }
    let (abandon, body) = ("/coins/monero/payouts/abandon", json!({"payout_id": 1}));
    fixture.post("owner", abandon, body, "forbidden").await?;
    for (path, expected) in [("/coins/monero/status", "ok"), ("/coins/doge/status", "not_found")] {
        let request = || fixture.request_as("owner", Method::GET, path);
        assert_eq!(code(request()).await?, expected);
        let elsewhere = request().header("host", "other.example");
        assert_eq!(code(elsewhere).await?, "forbidden");
    }
    Ok(())
}

#[tokio::test]
async fn panel_has_pages_and_settings_form_per_coin() -> Result<()> {
    let fixture = with_open_payouts().await?;
    for (prefix, label, is_default) in
        [("", "Minimum payout (XEL)", true), ("/coins/monero", "Minimum payout (XMR)", false)]
    {
        let operator = fixture.read(&format!("{prefix}/operator")).await?;
        let labels = column(&operator["setting_fields"], "label");
        assert!(labels.contains(&&json!(label)), "{labels:?}");
        assert_eq!(labels.contains(&&json!("Registration")), is_default);
    }
    for (path, shown) in [
        ("/coins/monero/panel/payouts", "/coins/monero/panel/payouts"),
        ("/coins/monero/blocks", "/coins/monero/panel"),
    ] {
        let page = fixture.bare_request(Method::GET, path).send().await?;
        assert_eq!((page.status().as_u16(), page.url().path()), (200, shown));
    }
    Ok(())
}

#[tokio::test]
async fn health_covers_both_coins_and_names_the_affected_one() -> Result<()> {
    let fixture = with_open_payouts().await?;
    let pause = "/coins/monero/payouts/pause";
    fixture.post("support", pause, json!({}), "ok").await?;
    let status = fixture.read("/status").await?;
    assert_eq!(status["payouts_paused_reason"], Value::Null);
    for path in ["/health", "/coins/monero/health"] {
        let found = fixture.read(path).await?["findings"].take();
        let summaries = ["disk of 10.0.0.1 is slow", "Monero: payouts are paused: a try"];
        assert_eq!(column(&found, "summary"), summaries);
        assert_eq!(column(&found, "coin"), [&Value::Null, &json!("monero")]);
    }
    Ok(())
}

#[tokio::test]
async fn socket_exports_and_formats_amounts_in_requested_coin() -> Result<()> {
    let fixture = with_open_payouts().await?;
    let socket = &fixture.socket;
    let listed = socket.get("/admin/v1/coins").await?;
    assert_eq!(column(&listed["coins"], "name"), ["xelis", "monero"]);
    let unknown = socket.request(Method::GET, "/admin/v1/coins/doge/status", None);
    let (status, problem) = unknown.await?;
    assert_eq!((status, &problem["code"]), (404, &json!("not_found")));

    let monero = json!({"name": "monero", "symbol": "XMR", "decimals": 12});
    let deposit = json!({"from": "deposits", "to": "reserve", "amount_atomic": "2500000000000"});
    let deposit = by_otto(deposit);
    for (root, coin, required) in [
        ("/admin/v1", None, "25000 XEL is required"),
        ("/admin/v1/coins/monero", Some(&monero), "2.5 XMR is required"),
    ] {
        let lines = socket.lines(&format!("{root}/ledger/export")).await?;
        assert_eq!(lines[0].get("coin"), coin);
        let path = format!("{root}/funds/move");
        let (_, problem) = socket.try_post(&path, &deposit).await?;
        let detail = problem["detail"].as_str().unwrap_or_default();
        assert!(detail.contains(required), "{problem}");
    }
    Ok(())
}
