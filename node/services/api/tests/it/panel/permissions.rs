//! Checks every role against every path.

use std::collections::BTreeSet;

use raftpool_api::LocalBans;
use raftpool_api::node::types::NodeBan;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::{CredentialKind, Role};
use raftpool_ledger::testing::{create_token, create_user, log_in, manage_user, report_block};
use raftpool_ledger::tokens::{token_hash, token_id};
use raftpool_ledger::users::STEP_UP_MS;
use reqwest::Method;
use serde_json::{Value, json};

use super::fixture::{CASHIER_ID, OWNER_ID, PanelFixture, ROLES, code};
use crate::gateways::{CAROL, attempt_sale_once, offer_gateways, seller};
use crate::socket::by_otto;
use crate::support::{ALICE, BOB, NOW_MS};

/// Returns every change with its minimum role, ordered so that all of them can succeed in sequence.
#[rustfmt::skip]
fn changes(settings: &Value, deposit_index: u64, waiting_index: &Value) -> Vec<(&'static str, &'static str, Value)> {
    let token = hex::encode(token_id(&token_hash("a token")));
    let (ann, block) = (json!({"name": "ann"}), "04".repeat(32));
    vec![
        ("cashier", "/sales/approve", json!({"sale_id": 2})),
        ("cashier", "/sales/reject", json!({"sale_id": 2})),
        ("owner", "/sales/resolve", json!({"sale_id": 1, "from": "sending", "to": "unknown"})),
        ("support", "/gateways/pause", json!({"provider": "paypal"})),
        ("cashier", "/gateways/resume", json!({"provider": "paypal"})),
        ("cashier", "/payouts/approve", json!({"payout_id": 3})),
        ("cashier", "/payouts/release", json!({"payout_id": 3})),
        ("cashier", "/payouts/reject", json!({"payout_id": 4})),
        ("cashier", "/payouts/resume", json!({})),
        ("support", "/payouts/pause", json!({})),
        ("cashier", "/payouts/resume", json!({})),
        ("support", "/holds", json!({"address": BOB, "is_held": true})),
        ("support", "/holds", json!({"address": BOB, "is_held": false})),
        ("support", "/bans", json!({"address": BOB, "worker": "rig", "duration_ms": 60_000})),
        ("support", "/bans/lift", json!({"miner": BOB, "worker": "rig"})),
        ("support", "/bans", json!({"network": "203.0.113.0/24", "duration_ms": 60_000})),
        ("support", "/bans/lift", json!({"network": "203.0.113.0/24"})),
        ("support", "/tokens/revoke", json!({"address": BOB, "id": token})),
        ("cashier", "/tokens/make", json!({"address": BOB})),
        ("cashier", "/tokens/require", json!({"address": BOB, "is_required": true})),
        ("cashier", "/miners/pay", json!({"address": BOB})),
        ("cashier", "/miners/preferences", json!({"address": BOB, "payout_threshold_atomic": "70000"})),
        ("cashier", "/blocks/acknowledge", json!({"hash": "ee".repeat(32)})),
        ("support", "/users/unlock", ann.clone()),
        ("support", "/users/log-out", ann.clone()),
        ("support", "/users/reset-factors", ann.clone()),
        ("support", "/users/suspend", json!({"name": "ann", "is_suspended": true})),
        ("support", "/users/suspend", json!({"name": "ann", "is_suspended": false})),
        ("owner", "/users/role", json!({"name": "ann", "role": "viewer"})),
        ("owner", "/users/delete", ann),
        ("owner", "/invitations/create", json!({"name": "carl", "role": "viewer"})),
        ("owner", "/invitations/revoke", json!({"name": "carl"})),
        ("owner", "/settings", json!({"settings": settings})),
        ("owner", "/branding", json!({"name": "Acme Hash"})),
        ("owner", "/price", json!({"change": "clear"})),
        ("owner", "/funds/move", json!({"from": "deposits", "to": "reserve", "amount_atomic": "5"})),
        ("owner", "/funds/reverse", json!({"index": deposit_index})),
        ("cashier", "/funds/confirm", json!({"index": waiting_index})),
        ("owner", "/fees/withdraw", json!({"address": BOB, "amount_atomic": "5", "number": 1})),
        ("owner", "/blocks/distribution", json!({"hash": "ee".repeat(32)})),
        ("owner", "/blocks/confirm", json!({"hash": block, "amount_atomic": "6000000000"})),
    ]
}

fn stray_block() -> Body {
    report_block([0xee; 32], 7, 8, 900)
}

/// Gives the pool something for each of [`changes`] to act on, and returns them.
pub async fn prepare_changes(
    fixture: &PanelFixture,
) -> anyhow::Result<Vec<(&'static str, &'static str, Value)>> {
    offer_gateways(&fixture.pool)?;
    seller(&fixture.pool, "carol", CAROL, 1).await?;
    attempt_sale_once(&fixture.pool, 1)?;
    fixture.require_approvals(false)?;
    seller(&fixture.pool, "dave", "xet:dave", 2).await?;
    fixture.pool.propose(create_token(BOB, "a token"))?;
    fixture.pool.propose(stray_block())?;
    let deposit = by_otto(json!({"from": "deposits", "to": "reserve", "amount_atomic": "5"}));
    let deposit = fixture.socket.post("/admin/v1/funds/move", &deposit).await?;
    let deposit_index = deposit["index"].as_u64().expect("an index");
    fixture.pool.propose(create_user(90, "olga", Role::Owner))?;
    fixture.pool.propose(log_in(90, CredentialKind::PanelSession, "olga"))?;
    let credit = json!({"from": "fees_pplns", "to": "mature", "miner": BOB, "amount_atomic": "5"});
    let waiting = fixture.post("olga", "/funds/move", credit, "ok").await?;
    Ok(changes(&fixture.read("/settings").await?["settings"], deposit_index, &waiting["index"]))
}

/// Reserves the payout that a change names, unless one is open.
pub async fn prepare_payout(fixture: &PanelFixture, change: &Value) -> anyhow::Result<()> {
    if let Some(id) = change["payout_id"].as_u64()
        && fixture.read("/status").await?["open_payouts"][0].is_null()
    {
        fixture.pool.reserve(id, &[(ALICE, 100_000)])?;
    }
    Ok(())
}

#[tokio::test]
async fn each_role_can_make_only_its_permitted_changes() -> anyhow::Result<()> {
    for (rank, role) in ROLES.into_iter().enumerate() {
        let fixture = PanelFixture::start().await?;
        let mut allowed = BTreeSet::new();
        for (min_role, path, body) in prepare_changes(&fixture).await? {
            prepare_payout(&fixture, &body).await?;
            let before = fixture.pool.cluster.proposal_count();
            let is_allowed = ROLES[..=rank].contains(&min_role);
            let expected = if is_allowed { "ok" } else { "forbidden" };
            for path in [&format!("{path}/preview"), path] {
                fixture.post("nobody", path, body.clone(), "login_required").await?;
                fixture.post(role, path, body.clone(), expected).await?;
            }
            let proposed = fixture.pool.cluster.proposals().split_off(before);
            let authors: Vec<_> = proposed.iter().map(|command| &command.author).collect();
            assert_eq!(authors, Vec::from_iter(is_allowed.then_some(role)), "{path}");
            allowed.extend(is_allowed.then(|| format!("/admin/v1{path}")));
        }
        let reported = fixture.request_as(role, Method::GET, "/operator").send().await?;
        let reported = reported.json::<Value>().await?["may_post"].take();
        assert_eq!(serde_json::from_value::<BTreeSet<String>>(reported)?, allowed);
    }
    Ok(())
}

#[tokio::test]
async fn all_roles_can_read_everything_and_non_operators_nothing() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.socket.payouts.simulate_as(Vec::new());
    fixture.pool.propose(stray_block())?;
    let distribution = format!("distribution?hash={}", "ee".repeat(32));
    let document: Value = serde_json::from_str(&raftpool_api::panel::openapi_json())?;
    let paths = document["paths"].as_object().expect("paths").iter();
    let paths: Vec<_> = paths.filter(|(_, item)| item["get"].is_object()).collect();
    assert_eq!(paths.len(), 38);
    for (path, _) in paths {
        let path = path.replace("/admin/v1", "").replace("{address}", ALICE);
        let path = path
            .replace("by-name/{name}", "by-name/ann")
            .replace("distribution", &distribution)
            .replace("undo/preview", "undo/preview?index=1")
            .replace("{name}", "NodeDown");
        fixture.read(&path).await?;
        for role in ROLES {
            let response = fixture.request_as(role, Method::GET, &path).send().await?;
            assert_eq!(response.status(), 200, "{role} at {path}");
            assert_eq!(response.headers()["cache-control"], "no-store");
        }
        for invalid_session in ["", "ann"] {
            assert_eq!(
                code(fixture.request_as(invalid_session, Method::GET, &path)).await?,
                "login_required",
                "{path}"
            );
        }
    }
    Ok(())
}

#[tokio::test]
async fn dangerous_operations_are_available_only_on_socket() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    for path in [
        "/cluster/remove",
        "/cluster/finalize",
        "/node/drain",
        "/node/undrain",
        "/backups",
        "/blocks/discard",
        "/payouts/abandon",
        "/payouts/reconciliation",
        "/users/create",
        "/users/password",
        "/users/confirm-payee",
        "/wallet/move",
        "/closure",
    ] {
        fixture.post("owner", path, json!({}), "forbidden").await?;
    }
    for path in [
        "/ledger/export",
        "/ledger/verify",
        "/ledger/verify/progress",
        "/ledger/archive",
        "/payouts/reconciliation",
        "/node",
        "/cluster",
    ] {
        assert_eq!(
            code(fixture.request_as("owner", Method::GET, path)).await?,
            "forbidden",
            "{path}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn socket_does_not_serve_panel_only_endpoints() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    for (method, path) in [
        (Method::GET, "/operator"),
        (Method::GET, "/overview"),
        (Method::GET, "/health"),
        (Method::GET, "/runbooks/NodeDown"),
        (Method::GET, "/invitations"),
        (Method::POST, "/invitations/create"),
        (Method::POST, "/invitations/revoke"),
    ] {
        let path = format!("/admin/v1{path}");
        assert_eq!(fixture.socket.request(method, &path, None).await?.0, 404, "{path}");
    }
    Ok(())
}

#[tokio::test]
async fn node_local_action_needs_role_and_step_up() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    let ban = NodeBan::of_worker(ALICE.into(), "rig".into(), "bad shares".into(), 2 * NOW_MS);
    fixture.socket.bans.0.lock().expect("no panic").push(ban);
    let body = json!({"miner": ALICE, "worker": "rig"});
    let lift = |session, expected| fixture.post(session, "/bans/lift", body.clone(), expected);
    lift("viewer", "forbidden").await?;
    fixture.pool.clock.advance(STEP_UP_MS + 1);
    lift("owner", "step_up_required").await?;
    assert_eq!(fixture.read("/bans").await?["of_this_node"][0]["worker"], "rig");
    fixture.pool.propose(log_in(OWNER_ID, CredentialKind::PanelSession, "fresh"))?;
    lift("fresh", "ok").await?;
    assert_eq!(fixture.socket.bans.list(), []);
    Ok(())
}

#[tokio::test]
async fn pausing_a_gateway_needs_no_recent_authentication() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.pool.clock.advance(STEP_UP_MS + 1);
    let post =
        |path, expected| fixture.post("owner", path, json!({"provider": "paypal"}), expected);
    post("/gateways/pause", "ok").await?;
    post("/gateways/resume", "step_up_required").await?;
    Ok(())
}

#[tokio::test]
async fn approval_fails_if_session_or_role_is_revoked_before_commit() -> anyhow::Result<()> {
    for (action, expected) in [
        (Action::EndCredentials(true), "login_required"),
        (Action::Suspend(true), "login_required"),
        (Action::SetRole(Role::Support.into()), "forbidden"),
    ] {
        let fixture = PanelFixture::start().await?;
        fixture.require_approvals(false)?;
        fixture.pool.reserve(3, &[(ALICE, 100_000)])?;
        fixture.inject_before_next(manage_user(CASHIER_ID, action));
        fixture.post("cashier", "/payouts/approve", json!({"payout_id": 3}), expected).await?;
        assert_eq!(fixture.read("/status").await?["open_payouts"][0]["awaits_approval"], true);
    }
    Ok(())
}

#[tokio::test]
async fn last_owner_cannot_be_removed_and_only_owners_manage_operators() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    let demote = json!({"name": "owner", "role": null});
    for (path, body) in [
        ("/users/role", demote.clone()),
        ("/users/suspend", json!({"name": "owner", "is_suspended": true})),
        ("/users/delete", json!({"name": "owner"})),
    ] {
        fixture.post("owner", path, body.clone(), "refused").await?;
        fixture.post("cashier", path, body.clone(), "forbidden").await?;
        let (path, body) = (format!("/admin/v1{path}"), by_otto(body));
        assert_eq!(fixture.socket.try_post(&path, &body).await?.0, 409, "{path}");
    }
    fixture
        .post("support", "/users/reset-factors", json!({"name": "cashier"}), "forbidden")
        .await?;
    let promote = json!({"name": " Cashier", "role": "Owner "});
    fixture.post("owner", "/users/role", promote, "ok").await?;
    fixture.pool.propose(log_in(CASHIER_ID, CredentialKind::PanelSession, "second"))?;
    fixture.post("second", "/users/role", demote, "ok").await?;
    assert_ne!(code(fixture.request_as("owner", Method::GET, "/status")).await?, "ok");
    Ok(())
}
