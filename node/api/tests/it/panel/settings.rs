//! Validation that an owner sees before a settings or price change is applied.

use anyhow::Result;
use reqwest::Method;
use serde_json::{Value, json};

use super::fixture::{PanelFixture, send_request};
use crate::gateways::offer_gateways;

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
