//! Operator actions on payouts over the admin socket, and their public visibility.

use anyhow::Context;
use raftpool_api::payouts::admin_types::NonceStatus;
use raftpool_ledger::command::Settings;
use raftpool_ledger::testing::change_settings;
use raftpool_ledger::view::LedgerView;
use reqwest::Method;
use serde_json::{Value, json};

use crate::socket::{AdminSocket, by_otto};
use crate::support::{ALICE, BOB, TestPool};

/// An admin socket over a pool that has balances and in which payout 2 is signed and open.
struct Fixture {
    pool: TestPool,
    socket: AdminSocket,
}

impl Fixture {
    async fn over(pool: TestPool) -> anyhow::Result<Self> {
        let socket = AdminSocket::over(&pool.cluster).await?;
        Ok(Self { pool, socket })
    }

    async fn filled() -> anyhow::Result<Self> {
        Self::over(TestPool::filled().await?).await
    }

    async fn get(&self, path: &str) -> anyhow::Result<Value> {
        self.socket.get(&format!("/admin/v1/{path}")).await
    }

    async fn done(&self, path: &str, body: Value) -> anyhow::Result<Value> {
        let path = format!("/admin/v1/{path}");
        self.socket.post(&path, &by_otto(body)).await
    }

    async fn rejection(&self, path: &str, body: Value, code: &str) -> anyhow::Result<String> {
        let (path, body) = (format!("/admin/v1/{path}"), by_otto(body));
        let (status, response) = self.socket.try_post(&path, &body).await?;
        assert_ne!(status, 200, "{path}: {response}");
        assert_eq!(response["code"], json!(code), "{path}: {response}");
        Ok(response["detail"].as_str().context("no detail")?.to_owned())
    }

    /// Applies `change` to the current settings.
    fn change(&self, change: impl FnOnce(&mut Settings)) -> anyhow::Result<()> {
        let state = self.pool.cluster.state();
        let mut settings = LedgerView::new(&state).settings()?.context("no settings")?;
        change(&mut settings);
        self.pool.propose(change_settings(settings))?;
        Ok(())
    }
}

#[tokio::test]
async fn approval_records_author_and_rejection_pauses_payouts() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    pool.confirm(2)?;
    let fixture = Fixture::over(pool).await?;
    fixture.change(|settings| settings.payout_approval_above_atomic = Some(0))?;
    fixture.pool.reserve(3, &[(ALICE, 100_000)])?;
    let public = fixture.pool.json("/api/v1/payouts/3").await?;
    assert_eq!(public["awaits_approval"], json!(true));

    let approved = fixture.done("payouts/approve", json!({"payout_id": 3})).await?;
    assert_eq!(approved["change"], json!("payout_approved"));
    let status = fixture.get("status").await?;
    assert_eq!(status["open_payouts"][0]["approvals"][0]["author"], json!("otto"));
    assert_eq!(status["open_payouts"][0]["approvals"][0]["reason"], json!("a try"));
    assert_eq!(status["changes"][0]["details"][0], json!("payout 3"));
    let public = fixture.pool.json("/api/v1/payouts/3").await?;
    assert_eq!(public["awaits_approval"], json!(false));
    assert!(!public.to_string().contains("otto"), "{public}");

    let rejected = fixture.done("payouts/reject", json!({"payout_id": 3})).await?;
    assert_eq!(rejected["payout_id"], json!(3));
    let status = fixture.get("status").await?;
    let paused = "payout 3 was rejected: a try";
    assert_eq!(status["payouts_paused_reason"], json!(paused));
    let detail = fixture.rejection("payouts/approve", json!({"payout_id": 3}), "refused").await?;
    assert_eq!(detail, "payout 3 is not open");
    Ok(())
}

#[tokio::test]
async fn hold_is_public_but_its_reason_is_admin_only() -> anyhow::Result<()> {
    let fixture = Fixture::filled().await?;
    let upper = ALICE.to_uppercase();
    let held = fixture.done("holds", json!({"address": upper, "is_held": true})).await?;
    assert_eq!(held["change"], json!("address_held"));
    let list = fixture.get("holds").await?;
    assert_eq!(list["items"][0]["address"], json!(ALICE));
    assert_eq!(list["items"][0]["reason"], json!("a try"));
    assert_eq!(list["items"][0]["author"], json!("otto"));
    let public = fixture.pool.json(&format!("/api/v1/miners/{ALICE}")).await?;
    assert_eq!(public["on_hold"], json!(true));
    assert!(!public.to_string().contains("a try"), "{public}");

    fixture.done("holds", json!({"address": ALICE, "is_held": false})).await?;
    assert_eq!(fixture.get("holds").await?["items"], json!([]));
    let unknown = json!({"address": "xet:nobody", "is_held": true});
    let detail = fixture.rejection("holds", unknown, "refused").await?;
    assert!(detail.contains("has no accepted shares on this pool"), "{detail}");
    Ok(())
}

#[tokio::test]
async fn preferences_are_set_shown_and_bounded_by_the_pools_threshold() -> anyhow::Result<()> {
    let fixture = Fixture::filled().await?;
    let path = format!("miners/{BOB}");
    let before = fixture.get(&path).await?;
    assert_eq!(before["preferences"]["own_threshold_atomic"], json!(null));
    assert_eq!(before["preferences"]["threshold_atomic"], json!("50000"));
    let preferences = |threshold: &str, scheme: Value| json!({"address": BOB, "payout_threshold_atomic": threshold, "scheme": scheme});
    let set = |body| fixture.done("miners/preferences", body);
    set(preferences("60000", json!("solo"))).await?;
    set(json!({"address": BOB, "payout_threshold_atomic": "70000"})).await?;
    let after = fixture.get(&path).await?;
    assert_eq!(after["preferences"]["threshold_atomic"], json!("70000"));
    assert_eq!(after["preferences"]["own_scheme"], json!("solo"));
    assert_eq!(after["preferred_by"], json!("otto"));
    let public = fixture.pool.json(&format!("/api/v1/miners/{BOB}")).await?;
    assert_eq!(public["payout_threshold_atomic"], json!("70000"));
    assert_eq!(public["preferences"]["scheme"], json!("solo"));

    let low = fixture
        .rejection("miners/preferences", preferences("49999", json!(null)), "refused")
        .await?;
    assert!(low.contains("must be between the pool's minimum payout of 0.0005 XEL and"), "{low}");
    let unknown = fixture
        .rejection("miners/preferences", preferences("0", json!("pps9")), "bad_body")
        .await?;
    assert!(unknown.contains("pps9"), "{unknown}");
    set(preferences("0", json!(null))).await?;
    let after = fixture.get(&path).await?;
    assert_eq!(after["preferred_by"], json!(null));
    Ok(())
}

#[tokio::test]
async fn signed_payout_is_abandoned_only_after_leader_sees_nonce_used() -> anyhow::Result<()> {
    let fixture = Fixture::filled().await?;
    let pause = json!({});
    fixture.done("payouts/pause", pause).await?;
    let abandon = |is_forced: bool| json!({"payout_id": 2, "is_forced": is_forced});
    let unobserved = fixture.rejection("payouts/abandon", abandon(false), "may_execute").await?;
    assert!(
        unobserved.contains("has not yet observed the on-chain state of payout 2"),
        "{unobserved}"
    );
    let nonce_state = |payout_id, is_used_by_another| NonceStatus {
        payout_id,
        nonce: 12,
        stable_nonce: 12,
        top_nonce: 13,
        stable_topoheight: 300,
        is_used_by_another,
        at_ms: 1,
    };
    for insight in [nonce_state(2, false), nonce_state(1, true)] {
        fixture.socket.payouts.set_nonce(insight);
        fixture.rejection("payouts/abandon", abandon(false), "may_execute").await?;
    }
    fixture.socket.payouts.set_nonce(nonce_state(2, true));
    let status = fixture.get("status").await?;
    assert_eq!(status["nonce"]["is_used_by_another"], json!(true));
    fixture.done("payouts/resume", json!({})).await?;
    let running = fixture.rejection("payouts/abandon", abandon(false), "refused").await?;
    assert_eq!(running, "payouts are not paused: pause them first");
    fixture.done("payouts/pause", json!({})).await?;
    fixture.done("payouts/abandon", abandon(false)).await?;
    let public = fixture.pool.json("/api/v1/payouts/2").await?;
    assert_eq!(public["status"], json!("abandoned"));
    assert_eq!(public["release_reason"], "the pool stopped waiting for the payout's transaction");
    assert_eq!(fixture.get("payouts").await?["items"][0]["release_reason"], "a try");
    Ok(())
}

#[tokio::test]
async fn operator_can_force_abandoning_a_payout() -> anyhow::Result<()> {
    let fixture = Fixture::filled().await?;
    fixture.done("payouts/pause", json!({})).await?;
    let forced = json!({"payout_id": 2, "is_forced": true});
    let submit = fixture.done("payouts/abandon", forced).await?;
    assert_eq!(submit["change"], json!("payout_abandoned"));
    Ok(())
}

#[tokio::test]
async fn the_history_has_fee_confirmations_and_payees_on_request() -> anyhow::Result<()> {
    let fixture = Fixture::filled().await?;
    let history = fixture.get("payouts").await?;
    assert_eq!(history["stable_topoheight"], json!(400));
    let newest = &history["items"][0];
    assert_eq!((&newest["id"], &newest["confirmations"]), (&json!(2), &json!(null)));
    assert_eq!(newest["transfers"], json!(null));
    let older = &history["items"][1];
    assert_eq!(older["fee_atomic"], json!("800"));
    // Executed at 301, and stable up to 400.
    assert_eq!(older["confirmations"], json!(100));
    let page = fixture.get("payouts?limit=1&payees=1").await?;
    assert_eq!(page["next_before"], json!(2));
    assert!(page["items"][0]["transfers"][0]["address"].is_string(), "{page}");
    Ok(())
}

#[tokio::test]
async fn simulation_is_returned_or_reported_unavailable() -> anyhow::Result<()> {
    let fixture = Fixture::filled().await?;
    let (status, response) =
        fixture.socket.request(Method::GET, "/admin/v1/payouts/simulation", None).await?;
    assert_eq!((status, &response["code"]), (503, &json!("not_simulated")));
    assert_eq!(response["detail"], json!("this node does not serve yet"));
    fixture.socket.payouts.simulate_as(vec!["payouts are paused: x".into()]);
    let simulation = fixture.get("payouts/simulation").await?;
    assert_eq!(simulation["obstacles"], json!(["payouts are paused: x"]));
    assert!(simulation["index"].is_u64(), "{simulation}");
    Ok(())
}

#[tokio::test]
async fn payout_rules_are_changed_through_settings() -> anyhow::Result<()> {
    let fixture = Fixture::filled().await?;
    let mut settings = fixture.get("settings").await?["settings"].clone();
    assert_eq!(settings["payout_daily_limit_atomic"], json!("0"));
    assert_eq!(settings["payout_approval_above_atomic"], json!(null));
    assert_eq!(settings["network_fee_payer"], json!("miners"));
    settings["payout_daily_limit_atomic"] = json!("60000");
    settings["payout_approval_above_atomic"] = json!("0");
    settings["network_fee_payer"] = json!("pool");
    fixture.done("settings", json!({"settings": settings})).await?;
    let public = fixture.pool.json("/api/v1/pool").await?["settings"].clone();
    assert_eq!(public["payout_daily_limit_atomic"], json!("60000"));
    assert_eq!(public["network_fee_payer"], json!("pool"));
    let shown = fixture.get("settings").await?["settings"].clone();
    assert_eq!(shown, settings);
    settings["network_fee_payer"] = json!("nobody");
    let rejection =
        fixture.rejection("settings", json!({"settings": settings}), "bad_body").await?;
    assert!(rejection.contains("expected miners or pool"), "{rejection}");
    Ok(())
}
