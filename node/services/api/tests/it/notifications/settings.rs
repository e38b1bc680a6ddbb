//! Notification rules, quiet hours and history, verified through the outbox.

use anyhow::{Context, Result};
use raftpool_base::time::HOUR_MS;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    ClaimNotifications, Delivery, NotificationResult, RecordDeliveries,
};
use serde_json::{Value, json};

use super::{CONTACTS, NOTIFICATIONS, add_confirmed, latest_offline_notification, report_offline};
use crate::browser::{Browser, Reply};
use crate::groups::{column, create_group, farm, propose};
use crate::support::{ALICE, BOB};

async fn set(browser: &Browser, rules: Value) -> Result<Reply> {
    browser.patch(&format!("{NOTIFICATIONS}/rules"), json!({ "rules": rules })).await
}

async fn settings(browser: &Browser) -> Result<Value> {
    browser.get(&format!("{NOTIFICATIONS}/settings")).await?.expect(200)
}

#[tokio::test]
async fn rule_precedence_is_worker_group_address_account() -> Result<()> {
    let (pool, farm) = farm().await?;
    add_confirmed(&pool, &farm, "mail", "a@example.org").await?;
    let (group, kind) = (create_group(&farm, "North", &["n"]).await?, "worker_silent");
    pool.credit(ALICE, "n1", 10)?;
    pool.credit(ALICE, "n2", 10)?;
    let rules = json!([
        { "kind": kind, "is_on": false },
        { "kind": kind, "is_on": true, "address": ALICE },
        { "kind": kind, "is_on": false, "group": group },
        { "kind": kind, "is_on": true, "address": ALICE, "worker": " n2 " },
    ]);
    set(&farm.token(false).await?, rules).await?.expect(204)?;
    report_offline(&pool, BOB, "rig", 0)?;
    report_offline(&pool, ALICE, "attic", 0)?;
    report_offline(&pool, ALICE, "n1", group)?;
    report_offline(&pool, ALICE, "n2", group)?;
    assert_eq!(
        column(&latest_offline_notification(&farm).await?["subjects"], "worker"),
        json!(["attic", "n2"])
    );

    set(&farm, json!([{ "kind": kind, "is_on": null, "group": group }])).await?.expect(204)?;
    report_offline(&pool, ALICE, "n1", group)?;
    assert_eq!(latest_offline_notification(&farm).await?["subjects"][2]["worker"], "n1");
    assert_eq!(column(&settings(&farm).await?["rules"], "worker"), json!([null, "n2"]));
    Ok(())
}

#[tokio::test]
async fn threshold_is_stored_and_inapplicable_rule_is_rejected() -> Result<()> {
    let (_pool, farm) = farm().await?;
    set(&farm, json!([{ "kind": "low_work", "is_on": true, "percent": 70 }])).await?.expect(204)?;
    let before = settings(&farm).await?;
    let kinds = before["kinds"].as_array().context("no kinds")?;
    assert!(kinds.iter().any(|set| set["kind"] == "low_work" && set["percent"] == 70));
    assert!(kinds.iter().all(|set| set["kind"] != "alarm"), "it is no operator");
    for (mut rule, status) in [
        (json!({ "kind": "silent" }), 400),
        (json!({ "kind": "security", "address": BOB }), 400),
        (json!({ "kind": "payout_sent", "group": 7 }), 400),
        (json!({ "kind": "payout_sent", "percent": 5 }), 400),
        (json!({ "kind": "refusals", "percent": 101 }), 400),
        (json!({ "kind": "refusals", "worker": "rig" }), 400),
        (json!({ "kind": "refusals", "group": 0 }), 400),
        (json!({ "kind": "refusals", "group": 7 }), 404),
        (json!({ "kind": "refusals", "address": BOB, "worker": "typo" }), 409),
    ] {
        rule["is_on"] = true.into();
        assert_eq!(set(&farm, json!([rule])).await?.status, status, "{rule}");
    }
    assert_eq!(settings(&farm).await?, before);
    Ok(())
}

#[tokio::test]
async fn a_new_account_has_back_online_enabled() -> Result<()> {
    let (_pool, farm) = farm().await?;
    let settings = settings(&farm).await?;
    let mut kinds = settings["kinds"].as_array().context("no kinds")?.iter();
    assert!(kinds.any(|set| set["kind"] == "worker_back" && set["is_on"] == true));
    Ok(())
}

#[tokio::test]
async fn time_zone_and_quiet_hours_are_parsed_leniently() -> Result<()> {
    let (_pool, farm) = farm().await?;
    let path = format!("{NOTIFICATIONS}/hours");
    let hours =
        |zone, from, until| json!({ "time_zone": zone, "quiet_from": from, "quiet_until": until });
    farm.put(&path, hours(" america/new_york", "22", "7.30")).await?.expect(204)?;
    for wrong in [
        hours("Berlin", "22", "7"),
        hours("UTC", "24:01", "7"),
        hours("UTC", "22", "7.5"),
        hours("UTC", "24:00", "0"),
        hours("UTC", "22", ""),
    ] {
        farm.put(&path, wrong).await?.expect(400)?;
    }
    assert_eq!(settings(&farm).await?["hours"], hours("America/New_York", "22:00", "07:30"));
    // Chromium lists some zones under legacy names such as this one.
    farm.put(&path, json!({ "time_zone": "Asia/Calcutta" })).await?.expect(204)?;
    assert_eq!(settings(&farm).await?["hours"]["quiet_from"], Value::Null);
    Ok(())
}

#[tokio::test]
async fn history_shows_delivery_state_and_omits_muted_contact() -> Result<()> {
    let (pool, farm) = farm().await?;
    add_confirmed(&pool, &farm, "mail", "a@example.org").await?;
    let muted = add_confirmed(&pool, &farm, "telegram", "1234").await?;
    let without = json!({ "muted_kinds": ["worker_silent"] });
    farm.patch(&format!("{CONTACTS}/{muted}"), without).await?.expect(204)?;
    for (delivery, state, detail) in
        [(Delivery::Sent, "sent", None), (Delivery::Refused, "failed", Some("550 no such user"))]
    {
        report_offline(&pool, BOB, "rig", 0)?;
        let waiting = latest_offline_notification(&farm).await?;
        assert!(waiting["state"] == "waiting" && waiting["way"] == "mail", "{waiting}");
        let id = waiting["id"].as_u64().context("no id")?;
        pool.clock.advance(HOUR_MS);
        let claim = ClaimNotifications {
            term: 1,
            claim_id: id,
            notice_ids: vec![id],
            lease_ms: 60_000,
            ..ClaimNotifications::default()
        };
        propose(&pool, Body::ClaimNotifications(claim))?;
        let results = vec![NotificationResult {
            notice_id: id,
            claim_id: id,
            delivery: delivery.into(),
            detail: detail.unwrap_or_default().into(),
            ..NotificationResult::default()
        }];
        propose(&pool, Body::RecordDeliveries(RecordDeliveries { results }))?;
        let finished = latest_offline_notification(&farm).await?;
        let shown = detail.map(|_| "the message could not be delivered");
        assert!(finished["state"] == state && finished["words"].as_str() == shown, "{finished}");
    }
    let newest = farm.get(&format!("{NOTIFICATIONS}?limit=1")).await?.expect(200)?;
    let older = format!("{NOTIFICATIONS}?limit=1&before={}", newest["next_before"]);
    assert_eq!(column(&farm.get(&older).await?.expect(200)?["items"], "state"), json!(["sent"]));
    assert_eq!(latest_offline_notification(&pool.register("other").await?).await?, Value::Null);
    Ok(())
}
