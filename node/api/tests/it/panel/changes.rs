//! Payout approvals and settings changes.

use serde_json::{Value, json};

use super::fixture::{PanelFixture, column};
use crate::socket::by_otto;
use crate::support::ALICE;

#[tokio::test]
async fn two_approvals_require_two_distinct_operators() -> anyhow::Result<()> {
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
    assert_eq!(status["approvals_needed"], 2);
    assert_eq!(column(&status["approvals"], "author"), ["cashier"]);
    assert_eq!(status["approval"], Value::Null);
    assert_eq!(status["open_payout"]["awaits_approval"], true);

    approve("owner").await?;
    let status = fixture.read("/status").await?;
    assert_eq!(column(&status["approvals"], "author"), ["cashier", "owner"]);
    assert_eq!(status["open_payout"]["awaits_approval"], false);
    assert_eq!(fixture.read("/payouts").await?["items"][0]["approved_by"], "cashier, owner");
    Ok(())
}

#[tokio::test]
async fn concurrently_changed_settings_are_not_overwritten() -> anyhow::Result<()> {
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
async fn older_client_does_not_reset_unknown_settings() -> anyhow::Result<()> {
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
    let old = fixture.socket.get("/admin/v1/settings").await?["settings"].take();
    assert_eq!(old.get("registration"), None);
    assert_eq!(apply(&old, &old).await?, new);
    assert_eq!(apply(&old, &Value::Null).await?, new);
    assert_eq!(apply(&first, &new).await?, first);
    new["registration"] = json!("invited");
    fixture.post("owner", "/settings", json!({"settings": new}), "bad_body").await?;
    Ok(())
}
