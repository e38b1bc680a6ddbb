//! Validation that an owner sees before a settings or price change is applied.

use anyhow::Result;
use reqwest::Method;
use serde_json::{Value, json};

use super::scene::{Scene, answer};
use crate::gateways::offer;

async fn errors_in_panel(scene: &Scene, settings: &Value) -> Result<Value> {
    let request = scene.by("owner", Method::POST, "/settings/review");
    let request = request.header("sec-fetch-site", "same-origin");
    let (_, mut review) = answer(request.json(&json!({"settings": settings}))).await?;
    Ok(review["errors"].take())
}

#[tokio::test]
async fn the_review_and_the_rejection_name_the_same_field() -> Result<()> {
    let scene = Scene::begin().await?;
    offer(&scene.pool)?;
    let mut settings = scene.read("/settings").await?["settings"].take();
    assert_eq!(errors_in_panel(&scene, &settings).await?, json!([]));

    settings["gateway"]["fee_minor"] = json!(2_500);
    let errors = errors_in_panel(&scene, &settings).await?;
    assert_eq!(errors[0]["field"], "gateway.min_minor");
    assert_eq!(errors[0]["is_restricted"], false);
    let body = json!({"settings": settings});
    let problem = scene.post("owner", "/settings", body, "refused").await?;
    assert_eq!(problem["parameter"], "gateway.min_minor");

    settings["pplns_fee_bps"] = json!("many");
    let body = json!({"settings": settings});
    let problem = scene.post("owner", "/settings", body, "bad_body").await?;
    assert_eq!(problem["parameter"], "pplns_fee_bps");
    Ok(())
}

#[tokio::test]
async fn only_the_panels_review_reports_what_needs_the_command_line() -> Result<()> {
    let scene = Scene::begin().await?;
    scene.want_approvals(true)?;
    let mut settings = scene.read("/settings").await?["settings"].take();
    settings["pplns_fee_bps"] = json!(101);
    let errors = errors_in_panel(&scene, &settings).await?;
    assert_eq!(errors[0]["field"], "pplns_fee_bps");
    assert_eq!(errors[0]["is_restricted"], true);
    let body = json!({"settings": settings});
    let review = scene.socket.post("/admin/v1/settings/review", &body).await?;
    assert_eq!(review["errors"], json!([]));
    Ok(())
}

/// Guarantee P13.
#[tokio::test]
async fn an_owner_sets_the_price_until_two_approvals_are_required() -> Result<()> {
    let scene = Scene::begin().await?;
    offer(&scene.pool)?;
    let set = |price_nano: &str, is_confirmed: bool| {
        json!({"change": {"set": {
            "currency": "USD", "price_nano": price_nano, "lifetime_ms": 60_000,
            "is_confirmed": is_confirmed,
        }}})
    };
    let problem = scene.post("owner", "/price", set("5", false), "bad_body").await?;
    assert_eq!(problem["parameter"], "is_confirmed");
    scene.post("owner", "/price", set("5", true), "ok").await?;

    scene.want_approvals(true)?;
    for change in [set("6", true), json!({"change": "clear"})] {
        scene.post("owner", "/price", change, "refused").await?;
    }
    assert_eq!(scene.read("/price").await?["current"]["price_nano"], "5");
    let (_, operator) = answer(scene.by("owner", Method::GET, "/operator")).await?;
    let allowed = operator["may_post"].to_string();
    assert!(allowed.contains("/branding") && !allowed.contains("/price"));
    Ok(())
}
