//! Payout approvals, and changes of settings or the price with the validation that precedes them.

use anyhow::Result;
use reqwest::Method;
use serde_json::{Value, json};

use super::fixture::{PanelFixture, column, send_request};
use crate::gateways::offer_gateways;
use crate::socket::by_otto;
use crate::support::{ALICE, BOB};

#[tokio::test]
async fn two_approvals_require_two_distinct_operators() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.require_approvals(true)?;
    fixture.pool.reserve(3, &[(ALICE, 100_000)])?;
    let approve =
        |session| fixture.post(session, "/payouts/approve", json!({"payout_id": 3}), "ok");
    approve("cashier").await?;
    let again = json!({"payout_id": 3});
    fixture.post("cashier", "/payouts/approve", again, "refused").await?;
    let as_another = json!({"payout_id": 3, "author": "owner"});
    fixture.post("cashier", "/payouts/approve", as_another, "bad_body").await?;
    let status = fixture.read("/status").await?;
    let open = &status["open_payouts"][0];
    assert_eq!(open["approvals_needed"], 2);
    assert_eq!(column(&open["approvals"], "author"), ["cashier"]);
    assert_eq!(open["awaits_approval"], true);

    approve("owner").await?;
    let open = fixture.read("/status").await?["open_payouts"][0].take();
    assert_eq!(column(&open["approvals"], "author"), ["cashier", "owner"]);
    assert_eq!(open["awaits_approval"], false);
    assert_eq!(fixture.read("/payouts").await?["items"][0]["approved_by"], "cashier, owner");
    Ok(())
}

#[tokio::test]
async fn change_says_whether_it_starts_the_cumulative_period() -> Result<()> {
    for needs_two in [false, true] {
        let fixture = PanelFixture::start().await?;
        fixture.require_approvals(needs_two)?;
        let body = json!({"address": BOB, "payout_threshold_atomic": "70000"});
        let changed = fixture.post("cashier", "/miners/preferences", body, "ok").await?;
        assert_eq!(changed["starts_cumulative_period"] == true, needs_two);
    }
    Ok(())
}

#[tokio::test]
async fn approver_sees_who_moved_funds_from_whom() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.require_approvals(true)?;
    for (from, to, miner) in [("mature", "fees_pplns", BOB), ("fees_pplns", "mature", ALICE)] {
        let body = json!({"from": from, "to": to, "miner": miner, "amount_atomic": "25"});
        let index = fixture.post("owner", "/funds/move", body, "ok").await?["index"].take();
        fixture.post("cashier", "/funds/confirm", json!({"index": index}), "ok").await?;
    }
    fixture.pool.reserve(3, &[(ALICE, 100_000)])?;
    let moved = json!([{
        "address": ALICE, "amount_atomic": "25", "author": "owner",
        "from_account": "mature", "from_address": BOB,
    }]);
    assert_eq!(fixture.read("/status").await?["open_payouts"][0]["moved"], moved);
    Ok(())
}

#[tokio::test]
async fn concurrently_changed_settings_are_not_overwritten() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    let before = fixture.read("/settings").await?["settings"].take();
    let mut body = json!({"settings": before, "replaces": before});
    body["settings"]["pplns_fee_bps"] = json!(200);
    fixture.inject_before_next(fixture.settings_change(|settings| settings.solo_fee_bps = 77)?);
    fixture.post("owner", "/settings", body.clone(), "overtaken").await?;
    fixture.post("owner", "/settings", body, "overtaken").await?;
    let after = fixture.read("/settings").await?["settings"].take();
    assert_eq!([&after["pplns_fee_bps"], &after["solo_fee_bps"]], [100, 77]);
    Ok(())
}

#[tokio::test]
async fn socket_returns_every_setting_and_a_change_keeps_omitted_ones() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    let apply = async |settings: &Value, replaces: &Value| {
        let body = by_otto(json!({"settings": settings, "replaces": replaces}));
        fixture.socket.post("/admin/v1/settings", &body).await?;
        anyhow::Ok(fixture.read("/settings").await?["settings"].take())
    };
    let first = fixture.read("/settings").await?["settings"].take();
    let mut new = first.clone();
    new["registration"] = json!("closed");
    new["payout_two_approvals"] = json!(true);
    assert_eq!(apply(&new, &first).await?, new);
    assert_eq!(fixture.socket.get("/admin/v1/settings").await?["settings"], new);
    let partial = json!({"solo_fee_bps": new["solo_fee_bps"]});
    assert_eq!(apply(&partial, &partial).await?, new);
    assert_eq!(apply(&partial, &Value::Null).await?, new);
    assert_eq!(apply(&first, &new).await?, first);
    new["registration"] = json!("invited");
    fixture.post("owner", "/settings", json!({"settings": new}), "bad_body").await?;
    Ok(())
}

async fn errors_in_panel(fixture: &PanelFixture, settings: &Value) -> Result<Value> {
    let request = fixture.request_as("owner", Method::POST, "/settings/review");
    let request = request.header("sec-fetch-site", "same-origin");
    let (_, mut review) = send_request(request.json(&json!({"settings": settings}))).await?;
    Ok(review["errors"].take())
}

#[tokio::test]
async fn the_review_and_the_rejection_name_the_same_field() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    offer_gateways(&fixture.pool)?;
    let mut settings = fixture.read("/settings").await?["settings"].take();
    assert_eq!(errors_in_panel(&fixture, &settings).await?, json!([]));

    settings["gateway"]["fee_minor"] = json!(2_500);
    let errors = errors_in_panel(&fixture, &settings).await?;
    assert_eq!(errors[0]["field"], "gateway.min_minor");
    assert_eq!(errors[0]["is_restricted"], false);
    let body = json!({"settings": settings});
    let problem = fixture.post("owner", "/settings", body, "refused").await?;
    assert_eq!(problem["parameter"], "gateway.min_minor");

    settings["pplns_fee_bps"] = json!("many");
    let body = json!({"settings": settings});
    let problem = fixture.post("owner", "/settings", body, "bad_body").await?;
    assert_eq!(problem["parameter"], "pplns_fee_bps");
    Ok(())
}

#[tokio::test]
async fn only_panel_review_reports_cli_only_settings() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.require_approvals(true)?;
    let mut settings = fixture.read("/settings").await?["settings"].take();
    settings["pplns_fee_bps"] = json!(101);
    let errors = errors_in_panel(&fixture, &settings).await?;
    assert_eq!(errors[0]["field"], "pplns_fee_bps");
    assert_eq!(errors[0]["is_restricted"], true);
    let body = json!({"settings": settings});
    let review = fixture.socket.post("/admin/v1/settings/review", &body).await?;
    assert_eq!(review["errors"], json!([]));
    Ok(())
}

/// Guarantee P13.
#[tokio::test]
async fn an_owner_sets_the_price_until_two_approvals_are_required() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    offer_gateways(&fixture.pool)?;
    let set = |price_nano: &str, is_confirmed: bool| {
        json!({"change": {"set": {
            "currency": "USD", "price_nano": price_nano, "lifetime_ms": 60_000,
            "is_confirmed": is_confirmed,
        }}})
    };
    let problem = fixture.post("owner", "/price", set("5", false), "bad_body").await?;
    assert_eq!(problem["parameter"], "is_confirmed");
    fixture.post("owner", "/price", set("5", true), "ok").await?;

    fixture.require_approvals(true)?;
    for change in [set("6", true), json!({"change": "clear"})] {
        fixture.post("owner", "/price", change, "refused").await?;
    }
    assert_eq!(fixture.read("/price").await?["current"]["price_nano"], "5");
    let (_, operator) = send_request(fixture.request_as("owner", Method::GET, "/operator")).await?;
    let allowed = operator["may_post"].to_string();
    assert!(allowed.contains("/branding") && !allowed.contains("/price"));
    Ok(())
}
