//! Every confirmation shows a preview of its command, and is bound to it.

use std::collections::BTreeSet;

use anyhow::{Context, Result};
use raftpool_api::LocalBans;
use raftpool_api::node::types::NodeBan;
use raftpool_ledger::testing::{sample_coin, set_paused};
use serde_json::{Value, json};

use super::fixture::{PanelFixture, column};
use super::permissions::{prepare_changes, prepare_payout};
use crate::coins::add_monero;
use crate::gateways::offer_gateways;
use crate::socket::by_otto;
use crate::support::{ALICE, BOB, NOW_MS};

const COIN: u64 = 100_000_000;

/// An open dialog.
struct Dialog<'a> {
    fixture: &'a PanelFixture,
    session: &'a str,
    path: &'a str,
    body: Value,
    preview: Value,
}

impl<'a> Dialog<'a> {
    async fn open(
        fixture: &'a PanelFixture,
        session: &'a str,
        path: &'a str,
        body: Value,
    ) -> Result<Self> {
        let preview = fixture.post(session, &format!("{path}/preview"), body.clone(), "ok").await?;
        Ok(Self { fixture, session, path, body, preview })
    }

    async fn reopen(&self) -> Result<Self> {
        Self::open(self.fixture, self.session, self.path, self.body.clone()).await
    }

    async fn confirm(&self, expected: &str) -> Result<Value> {
        let binding = self.preview["binding"].as_str().context("a binding")?;
        let path = format!("{}?binding={binding}", self.path);
        self.fixture.post(self.session, &path, self.body.clone(), expected).await
    }

    #[track_caller]
    fn assert_says(&self, text: &str) {
        assert!(self.preview.to_string().contains(text), "{}", self.preview);
    }
}

/// Returns the endpoints that change something: all with a body, except previews and two queries.
fn confirming_actions() -> Result<BTreeSet<String>> {
    let document: Value = serde_json::from_str(&raftpool_api::panel::openapi_json())?;
    let mut actions = BTreeSet::new();
    for (path, item) in document["paths"].as_object().context("paths")? {
        let is_query = ["/preview", "/settings/forecast", "/settings/review"]
            .iter()
            .any(|ending| path.ends_with(ending));
        if item["post"].is_object() && !is_query {
            let preview = item["post"]["x-preview"].as_str().context(path.clone())?;
            assert_eq!(
                document["paths"][preview]["post"]["requestBody"],
                item["post"]["requestBody"]
            );
            actions.insert(path.replace("/admin/v1", ""));
        }
    }
    Ok(actions)
}

#[tokio::test]
async fn every_action_is_bound_to_a_preview_that_outlasts_shares_and_blocks() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    let pool = &fixture.pool;
    let changes = prepare_changes(&fixture).await?;
    let tried = BTreeSet::from_iter(changes.iter().map(|(_, path, _)| (*path).to_owned()));
    assert_eq!(tried, confirming_actions()?);
    for ((_, path, body), number) in changes.into_iter().zip(20_u8..) {
        prepare_payout(&fixture, &body).await?;
        let proposals = pool.cluster.proposal_count();
        let dialog = Dialog::open(&fixture, "owner", path, body).await?;
        assert_eq!(pool.cluster.proposal_count(), proposals, "{path}");
        assert!(dialog.preview["effects"][0].is_string(), "{path}: {}", dialog.preview);

        // The node finds the preview current, and another operator's command overtakes its own.
        fixture.inject_before_next(fixture.settings_change(|it| it.solo_fee_bps += 1)?);
        dialog.confirm("overtaken").await?;
        assert_eq!(pool.cluster.proposal_count(), proposals + 2, "{path}");
        dialog.confirm("overtaken").await?;
        assert_eq!(pool.cluster.proposal_count(), proposals + 2, "{path}");

        let dialog = dialog.reopen().await?;
        pool.credit(ALICE, "garage", 300)?;
        pool.credit(BOB, "rig", 500)?;
        pool.record_block(number)?;
        pool.settle_block(number, 1_000_000)?;
        dialog.confirm("ok").await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_binding_confirms_only_its_own_request() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    let ban = |duration_ms: u64| json!({"address": BOB, "duration_ms": duration_ms});
    let dialog = Dialog::open(&fixture, "support", "/bans", ban(60_000)).await?;
    Dialog { body: ban(120_000), ..dialog }.confirm("overtaken").await?;
    Ok(())
}

#[tokio::test]
async fn the_second_operator_sees_what_the_first_did() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.require_approvals(true)?;
    fixture.pool.reserve(3, &[(ALICE, 100_000)])?;
    let payout = || json!({"payout_id": 3});
    let approval = Dialog::open(&fixture, "owner", "/payouts/approve", payout()).await?;
    approval.assert_says("once a second operator also approves");
    fixture.post("cashier", "/payouts/approve", payout(), "ok").await?;
    approval.confirm("overtaken").await?;
    assert_eq!(fixture.read("/status").await?["open_payouts"][0]["awaits_approval"], true);
    let approval = approval.reopen().await?;
    approval.assert_says("already been approved by cashier: “a try”");
    approval.assert_says("signed and sent. This cannot be undone");

    let pause = Dialog::open(&fixture, "support", "/payouts/pause", json!({})).await?;
    fixture.post("cashier", "/payouts/reject", payout(), "ok").await?;
    assert!(approval.confirm("refused").await?.to_string().contains("rejected by cashier"));
    pause.confirm("overtaken").await?;
    pause.reopen().await?.assert_says("paused by cashier: “payout 3 was rejected: a try”");

    let named = json!({"pause_id": fixture.read("/status").await?["pauses"][0]["id"]});
    let resumption = Dialog::open(&fixture, "owner", "/payouts/resume", named).await?;
    fixture.post("cashier", "/payouts/resume", json!({}), "ok").await?;
    resumption.confirm("overtaken").await?;
    resumption.reopen().await?.assert_says("already been resumed by cashier");
    Ok(())
}

#[tokio::test]
async fn a_new_approver_learns_when_the_wait_ends_and_how_to_end_it() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    for role in ["viewer", "cashier"] {
        let change = json!({"name": "cashier", "role": role});
        fixture.post("owner", "/users/role", change, "ok").await?;
    }
    fixture.require_approvals(true)?;
    fixture.pool.reserve(3, &[(ALICE, 100_000)])?;
    let payout = json!({"payout_id": 3});
    let problem = fixture.post("cashier", "/payouts/approve/preview", payout, "refused").await?;
    for text in ["ends in 2 days", "raftpool account role"] {
        assert!(problem.to_string().contains(text), "{problem}");
    }
    Ok(())
}

#[tokio::test]
async fn a_paused_gateway_names_the_operator_who_paused_it() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    offer_gateways(&fixture.pool)?;
    let paypal = json!({"provider": "paypal"});
    fixture.post("support", "/gateways/pause", paypal.clone(), "ok").await?;
    let pause = Dialog::open(&fixture, "owner", "/gateways/pause", paypal).await?;
    pause.assert_says("PayPal has already been paused by support: “a try”");
    Ok(())
}

#[tokio::test]
async fn a_second_cancellation_does_not_claim_to_return_anything() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.require_approvals(false)?;
    fixture.pool.reserve(3, &[(ALICE, 100_000)])?;
    let cancel =
        Dialog::open(&fixture, "owner", "/payouts/release", json!({"payout_id": 3})).await?;
    fixture.post("cashier", cancel.path, cancel.body.clone(), "ok").await?;
    cancel.confirm("overtaken").await?;
    let cancel = cancel.reopen().await?;
    cancel.assert_says("It was cancelled by cashier");
    assert_eq!(cancel.preview["effects"], json!(["Nothing changes."]));
    Ok(())
}

#[tokio::test]
async fn removing_one_of_two_holds_says_that_the_other_stays() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    let hold = |is_held| json!({"address": BOB, "is_held": is_held});
    fixture.post("support", "/holds", hold(true), "ok").await?;
    fixture.post("cashier", "/holds", hold(true), "ok").await?;
    let removal = Dialog::open(&fixture, "cashier", "/holds", hold(false)).await?;
    removal.assert_says("stays on hold by support");
    removal.confirm("ok").await?;
    let last = Dialog::open(&fixture, "support", "/holds", hold(false)).await?;
    last.assert_says("Payouts to this address resume");
    Ok(())
}

#[tokio::test]
async fn a_binding_follows_the_coin_of_its_change() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    add_monero(&fixture.pool)?;
    let in_coin = |path| format!("/coins/{}{path}", sample_coin().name);
    let (pause, suspend) = (in_coin("/payouts/pause"), in_coin("/users/suspend"));
    let pause = Dialog::open(&fixture, "support", &pause, json!({})).await?;
    fixture.pool.propose(set_paused(true, "another coin"))?;
    pause.confirm("ok").await?;
    pause.confirm("overtaken").await?;
    let ann = json!({"name": "ann", "is_suspended": true});
    Dialog::open(&fixture, "support", &suspend, ann).await?.confirm("ok").await?;
    Ok(())
}

#[tokio::test]
async fn a_preview_does_not_lift_a_local_ban() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    let bans = &fixture.socket.bans;
    let ban = NodeBan::of_worker(BOB.into(), "rig".into(), "invalid shares".into(), 2 * NOW_MS);
    bans.0.lock().expect("no panic").push(ban);
    let body = json!({"miner": BOB, "worker": "rig"});
    let dialog = Dialog::open(&fixture, "support", "/bans/lift", body).await?;
    assert_eq!(bans.list().len(), 1);
    dialog.confirm("ok").await?;
    assert_eq!(bans.list(), []);
    Ok(())
}

#[tokio::test]
async fn an_approval_lists_the_manual_credits_until_they_are_reversed() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.require_approvals(false)?;
    let credit =
        json!({"from": "deposits", "to": "mature", "miner": BOB, "amount_atomic": "900000"});
    let index =
        fixture.socket.post("/admin/v1/funds/move", &by_otto(credit)).await?["index"].take();
    fixture.pool.reserve(3, &[(BOB, 1_400_000)])?;
    let payout = json!({"payout_id": 3});
    let approval = Dialog::open(&fixture, "cashier", "/payouts/approve", payout).await?;
    let credits = &approval.preview["manual_credits"];
    assert_eq!(credits, &fixture.read("/status").await?["open_payouts"][0]["manual_credits"]);
    assert_eq!(column(credits, "index"), [&index]);
    assert_eq!([&credits[0]["author"], &credits[0]["part_atomic"]], ["otto", "900000"]);

    let reversal =
        Dialog::open(&fixture, "owner", "/funds/reverse", json!({"index": index})).await?;
    reversal.assert_says("This stops");
    reversal.confirm("ok").await?;
    approval.confirm("overtaken").await?;
    let approval = approval.reopen().await?;
    assert_eq!(approval.preview["manual_credits"], json!([]));
    approval.assert_says("this payout is not sent");
    Ok(())
}

async fn review<'a>(fixture: &'a PanelFixture, settings: Value) -> Result<Dialog<'a>> {
    Dialog::open(fixture, "owner", "/settings", json!({"settings": settings})).await
}

/// With blocks of 1 XEL, a risk of 0.1% needs ln(1000) / (2 f) XEL, and a reserve of R has a risk of
/// exp(-2 f R).
#[tokio::test]
async fn a_change_of_the_reserve_gives_its_size_and_risk_before_and_after() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.pool.record_block_worth(9, COIN)?;
    let offer = json!({
        "schemes": ["pplns", "pps"], "pps_fee_bps": 200, "reserve_ruin_per_million": 1_000,
    });
    let unfunded = review(&fixture, offer.clone()).await?;
    unfunded.assert_says("from 0 XEL to 172.69");
    unfunded.assert_says("from 0.0000% to 100.0000%");
    assert!(unfunded.preview["acknowledgement"].is_string());

    let amount = (100 * COIN).to_string();
    let deposit = json!({"from": "deposits", "to": "reserve", "amount_atomic": amount});
    fixture.post("owner", "/funds/move", deposit, "ok").await?;
    let funded = review(&fixture, offer).await?;
    funded.assert_says("from 0.0000% to 1.831");
    assert!(funded.preview["acknowledgement"].is_null());
    funded.confirm("ok").await?;
    // Nobody has mined PPS yet.
    let finance = fixture.read("/accounts").await?["reserve"].take();
    assert_eq!(finance["level"], "low");
    assert_eq!(crate::support::decimal(&finance["required_atomic"])? / 1_000_000, 17_269);
    assert_eq!(finance["ruin_per_million"].as_u64().map(|it| it / 10), Some(1_831));
    assert_eq!(fixture.pool.json("/api/v1/reserve").await?["reserve"], finance);

    fixture.require_approvals(true)?;
    let cheap = review(&fixture, json!({"pps_fee_bps": 20})).await?;
    for text in ["XEL to 1726.9", "% to 67.03", "the admin panel cannot undo this"] {
        cheap.assert_says(text);
    }
    assert!(cheap.preview["acknowledgement"].is_null());
    let free = review(&fixture, json!({"pps_fee_bps": 0})).await?;
    assert!(free.preview["acknowledgement"].is_string());
    free.confirm("ok").await?;

    let repair = json!({"settings": {"pps_fee_bps": 200}});
    let repair = fixture.socket.post("/admin/v1/settings/review", &repair).await?;
    assert_eq!(repair["is_ruin_certain"], false);
    assert!(repair.to_string().contains("from 100.0000% to 1.831"), "{repair}");
    Ok(())
}

#[tokio::test]
async fn unlikely_settings_get_a_note() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    let tier = |hashrate_min: &str, rebate_bps: u32| json!({"hashrate_min": hashrate_min, "days_min": 0, "rebate_bps": rebate_bps});
    let tiers = |tiers: Value| json!({"incentives": {"tiers": tiers}});
    for (settings, note) in [
        (
            json!({"payout_threshold_atomic": "100000000000000"}),
            Some("to 1000000 XEL, which is unusual"),
        ),
        (json!({"payout_threshold_atomic": "100000"}), None),
        (json!({"reserve_floor_atomic": "1"}), Some("takes the whole reserve")),
        (tiers(json!([tier("5", 100), tier("9", 0)])), Some("tier 2 gives nothing")),
        (tiers(json!([tier("9", 100), tier("5", 200)])), Some("as much from tier 2")),
        (tiers(json!([tier("5", 100), tier("9", 200)])), None),
    ] {
        let dialog = review(&fixture, settings).await?;
        match note {
            Some(note) => dialog.assert_says(note),
            None => assert_eq!(dialog.preview["warnings"], json!([])),
        }
    }
    Ok(())
}

#[tokio::test]
async fn only_the_command_line_is_told_of_its_options() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    let deposit = json!({"from": "deposits", "to": "reserve", "amount_atomic": "9000000000000"});
    let in_panel = fixture.post("owner", "/funds/move", deposit.clone(), "not_in_wallet").await?;
    assert!(!in_panel.to_string().contains("--force"), "{in_panel}");
    let on_socket = fixture.socket.post("/admin/v1/funds/move", &by_otto(deposit)).await;
    assert!(format!("{on_socket:?}").contains("--force"), "{on_socket:?}");
    Ok(())
}
