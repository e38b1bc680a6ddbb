//! Payout approvals and settings changes.

use serde_json::{Value, json};

use super::scene::{Scene, column};
use crate::socket::by_otto;
use crate::support::ALICE;

#[tokio::test]
async fn two_approvals_take_two_operators_whatever_a_request_says() -> anyhow::Result<()> {
    let scene = Scene::begin().await?;
    scene.want_approvals(true)?;
    scene.pool.reserve(3, &[(ALICE, 100_000)])?;
    let approve = |session| scene.post(session, "/payouts/approve", json!({"payout_id": 3}), "ok");
    approve("cashier").await?;
    let again = json!({"payout_id": 3});
    scene.post("cashier", "/payouts/approve", again, "refused").await?;
    let as_another = json!({"payout_id": 3, "author": "owner"});
    scene.post("cashier", "/payouts/approve", as_another, "bad_body").await?;
    let status = scene.read("/status").await?;
    assert_eq!(status["approvals_needed"], 2);
    assert_eq!(column(&status["approvals"], "author"), ["cashier"]);
    assert_eq!(status["approval"], Value::Null);
    assert_eq!(status["open_payout"]["awaits_approval"], true);

    approve("owner").await?;
    let status = scene.read("/status").await?;
    assert_eq!(column(&status["approvals"], "author"), ["cashier", "owner"]);
    assert_eq!(status["open_payout"]["awaits_approval"], false);
    assert_eq!(scene.read("/payouts").await?["items"][0]["approved_by"], "cashier, owner");
    Ok(())
}

#[tokio::test]
async fn settings_that_another_node_changed_meanwhile_are_not_overwritten() -> anyhow::Result<()> {
    let scene = Scene::begin().await?;
    let before = scene.read("/settings").await?["settings"].take();
    let mut body = json!({"settings": before, "replaces": before});
    body["settings"]["pplns_fee_bps"] = json!(200);
    scene.overtake_with(scene.setting(|settings| settings.solo_fee_bps = 77)?);
    scene.post("owner", "/settings", body.clone(), "overtaken").await?;
    scene.post("owner", "/settings", body, "overtaken").await?;
    let after = scene.read("/settings").await?["settings"].take();
    assert_eq!([&after["pplns_fee_bps"], &after["solo_fee_bps"]], [100, 77]);
    Ok(())
}

#[tokio::test]
async fn a_client_that_does_not_know_a_setting_does_not_reset_it() -> anyhow::Result<()> {
    let scene = Scene::begin().await?;
    let apply = async |settings: &Value, replaces: &Value| {
        let body = by_otto(json!({"settings": settings, "replaces": replaces}));
        scene.socket.post("/admin/v1/settings", &body).await?;
        anyhow::Ok(scene.read("/settings").await?["settings"].take())
    };
    let first = scene.read("/settings").await?["settings"].take();
    let mut new = first.clone();
    new["registration"] = json!("closed");
    new["payout_two_approvals"] = json!(true);
    assert_eq!(apply(&new, &first).await?, new);
    let old = scene.socket.get("/admin/v1/settings").await?["settings"].take();
    assert_eq!(old.get("registration"), None);
    assert_eq!(apply(&old, &old).await?, new);
    assert_eq!(apply(&old, &Value::Null).await?, new);
    assert_eq!(apply(&first, &new).await?, first);
    new["registration"] = json!("invited");
    scene.post("owner", "/settings", json!({"settings": new}), "bad_body").await?;
    Ok(())
}
