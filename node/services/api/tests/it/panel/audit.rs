//! Runs every kind of audited change with two different values, and reads the audit log.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use raftpool_api::dto::enums::ChangeKind;
use raftpool_api::dto::open_enum::ApiEnum;
use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::record_trust_change::Kind;
use raftpool_ledger::command::{
    Account, CredentialKind, ImportBalances, Incentives, InviteNode, LogIn, OpeningBalance, Price,
    PriceAction, ReconcilePayouts, RecordRestore, RecordTrustChange, RedeemNodeInvitation,
    RewindTime, Role, SaleState, SetPrice, SetReferrer, SetTotp,
};
use raftpool_ledger::sales::PROVIDERS;
use raftpool_ledger::testing::{
    abandon_payout, as_user, attempt_sale, close_coin, create_user, discard_block, follow_address,
    import_balance, log_in, manage_user, note_refund, pause_gateway, reconcile_gateway,
    record_sale, report_block, resolve_sale, set_paused, settle_refund, waive_reconciliation,
};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{COMMAND_VERSION, Clock};
use serde_json::{Value, json};

use super::fixture::{PanelFixture, ROLES};
use crate::gateways::{offer_gateways, seller};
use crate::socket::by_otto;
use crate::support::{ALICE, BOB, NOW_MS};

/// The kinds that have no value of their own, apart from their author and reason.
const WITHOUT_VALUE: [&str; 4] =
    ["payouts_paused", "payouts_resumed", "coin_closed", "coin_reopened"];

/// Selects the first or the second of two values.
#[derive(Clone, Copy)]
struct Round(usize);

impl Round {
    fn of<T: Copy>(self, values: [T; 2]) -> T {
        values[self.0]
    }
}

#[tokio::test]
async fn every_kind_of_change_shows_its_values_and_is_found_by_its_words() -> Result<()> {
    let mut rounds = Vec::new();
    for round in [Round(0), Round(1)] {
        let fixture = PanelFixture::start().await?;
        // First, because a rewind also moves the times of earlier entries.
        change_cluster(&fixture, round)?;
        change_pool(&fixture, round).await?;
        change_payouts(&fixture, round).await?;
        change_funds(&fixture, round).await?;
        change_miners(&fixture, round).await?;
        change_accounts(&fixture, round).await?;
        let of_sales = PanelFixture::start().await?;
        change_sales(&of_sales, round).await?;
        let mut newest = newest_of_each_kind(&of_sales, "reader").await?;
        newest.extend(newest_of_each_kind(&fixture, "viewer").await?);
        rounds.push(newest);
    }
    // Only entries from before `Rule::NamedActions` have that kind.
    let current = ChangeKind::all().filter(|kind| *kind != ChangeKind::GatewayChanged);
    for kind in current.map(ChangeKind::wire_name) {
        let [first, second] = [&rounds[0], &rounds[1]].map(|shown| shown.get(kind));
        let first = first.with_context(|| format!("this test never makes the change {kind}"))?;
        assert_eq!(Some(first) == second, WITHOUT_VALUE.contains(&kind), "{first}");
    }
    for (kind, shown) in [
        ("preferences_set", "Payout settings changed xet:alice Scheme: from pool default to Solo"),
        ("settings_changed", "Settings changed Solo fee (%): from 0.5 to 0.75"),
        ("worker_banned", "Worker banned xet:alice worker attic for 1 hour"),
        ("network_banned", "IP address banned 203.0.113.0/24 for 30 days"),
        ("ban_lifted", "Ban lifted xet:alice worker attic"),
        ("funds_moved", "Funds moved 0.00000005 XEL from Deposits to Reserve"),
        ("role_set", "Role changed dora, role from viewer to support"),
        ("price_set", "Manual price set from 5 USD to 10 USD for 1 hour"),
        (
            "sale_rejected",
            "Gateway payment rejected xet:carol sale 1 (96.77 USD through PayPal) rejected 2 XEL",
        ),
        ("node_joined", "Node joined invitation 01010101, node 4 at node-4.internal:5078"),
        ("branding_changed", "Branding changed name: from not set to \"Acme\""),
    ] {
        assert_eq!(rounds[0][kind], shown);
    }
    Ok(())
}

/// Returns what the panel displays of each kind's newest entry. Checks every entry for internal
/// names, and that a search for its words finds it.
async fn newest_of_each_kind(
    fixture: &PanelFixture,
    session: &str,
) -> Result<BTreeMap<String, String>> {
    let log = fixture.read_as(session, "/changes?limit=100").await?;
    assert!(log["next_before"].is_null());
    let mut newest = BTreeMap::new();
    for entry in log["items"].as_array().context("no items")? {
        let details = entry["details"].as_array().context("no details")?;
        let parts = [&entry["title"], &entry["address"]].into_iter().chain(details);
        let shown = Vec::from_iter(parts.filter_map(Value::as_str)).join(" ");
        assert!(!shown.contains('_'), "{shown}");
        let typed: String = shown.to_uppercase().chars().take(250).collect();
        let found = fixture.search(session, "/changes", &typed).await?;
        let found = found["items"].as_array().context("no items")?;
        assert!(found.contains(entry) && found.len() < 10, "{typed} finds {found:?}");
        newest.entry(entry["change"].as_str().context("no kind")?.to_owned()).or_insert(shown);
    }
    Ok(newest)
}

async fn post(fixture: &PanelFixture, path: &str, body: Value) -> Result<Value> {
    fixture.post("owner", path, body, "ok").await
}

async fn change_pool(fixture: &PanelFixture, round: Round) -> Result<()> {
    post(fixture, "/branding", json!({"name": round.of(["Acme", "Zenith"])})).await?;
    let set_price = |action: PriceAction, price_nano, set_at_ms| {
        let price = Price {
            currency: "USD".into(),
            price_nano,
            set_at_ms,
            expires_at_ms: NOW_MS + HOUR_MS,
        };
        let price = (action != PriceAction::Clear).then_some(price);
        let reason = "a try".into();
        fixture.pool.propose(Body::SetPrice(SetPrice { action: action.into(), price, reason }))
    };
    let price_nano = round.of([5_000_000_000, 7_000_000_000]);
    // The jump from the first report holds the second.
    set_price(PriceAction::Report, 1_000_000_000, NOW_MS - 1)?;
    for action in [PriceAction::Report, PriceAction::Accept] {
        set_price(action, price_nano, NOW_MS)?;
    }
    set_price(PriceAction::Override, 2 * price_nano, NOW_MS)?;
    set_price(PriceAction::Clear, 0, 0)?;
    post(fixture, "/gateways/pause", json!({"provider": round.of(["paypal", "stripe"])})).await?;
    Ok(())
}

async fn change_payouts(fixture: &PanelFixture, round: Round) -> Result<()> {
    let pool = &fixture.pool;
    let debits = [(ALICE, round.of([100_000, 110_000]))];
    pool.confirm(2)?;
    pool.pay(3, &debits)?;
    post(fixture, "/payouts/pause", json!({})).await?;
    pool.propose(abandon_payout(3, "a try", false))?;
    pool.propose(Body::ReconcilePayouts(ReconcilePayouts {
        is_complete: round.of([true, false]),
        reason: "a try".into(),
        ..ReconcilePayouts::default()
    }))?;
    pool.propose(set_paused(true, "a try"))?;
    let pauses = fixture.read("/status").await?["pauses"].take();
    for position in round.of([[0_usize, 1], [1, 0]]) {
        post(fixture, "/payouts/resume", json!({"pause_id": pauses[position]["id"]})).await?;
    }
    pool.propose(fixture.settings_change(|settings| {
        settings.payout_approval_above_atomic = Some(0);
        settings.incentives = Some(Incentives { referral_bps: 1_000, ..Default::default() }.into());
    })?)?;
    pool.reserve(4, &debits)?;
    post(fixture, "/payouts/approve", json!({"payout_id": 4})).await?;
    post(fixture, "/payouts/release", json!({"payout_id": 4})).await?;
    pool.reserve(5, &debits)?;
    post(fixture, "/payouts/reject", json!({"payout_id": 5})).await?;
    pool.propose(fixture.settings_change(|settings| settings.solo_fee_bps = round.of([75, 80]))?)?;
    Ok(())
}

async fn change_funds(fixture: &PanelFixture, round: Round) -> Result<()> {
    let (pool, amount_atomic) = (&fixture.pool, round.of([5, 6]));
    let amount = amount_atomic.to_string();
    pool.propose(import_balance("xet:newcomer", amount_atomic))?;
    pool.propose(Body::ImportBalances(ImportBalances {
        balances: vec![OpeningBalance { miner: "xet:newcomer".into(), ..Default::default() }],
        reason: "a try".into(),
        is_undo: true,
    }))?;
    let stray = [round.of([0xee, 0xef]); 32];
    pool.propose(report_block(stray, 7, 8, 900))?;
    post(fixture, "/blocks/acknowledge", json!({"hash": hex::encode(stray)})).await?;
    post(fixture, "/blocks/distribution", json!({"hash": hex::encode(stray)})).await?;
    let confirmed = hex::encode([round.of([4, 5]); 32]);
    post(fixture, "/blocks/confirm", json!({"hash": confirmed, "amount_atomic": "6000000000"}))
        .await?;
    pool.propose(discard_block([round.of([5, 4]); 32], "a try"))?;
    // The log index of the confirmed move must differ between the rounds.
    let bonus = json!({"from": "fees_pplns", "to": "bonus", "amount_atomic": amount});
    let first = post(fixture, "/funds/move", bonus.clone()).await?;
    let second = post(fixture, "/funds/move", bonus).await?;
    let index = round.of([&first["index"], &second["index"]]);
    fixture.post("cashier", "/funds/confirm", json!({"index": index}), "ok").await?;
    let deposit = json!({"from": "deposits", "to": "reserve", "amount_atomic": amount});
    let moved = fixture.socket.post("/admin/v1/funds/move", &by_otto(deposit)).await?;
    post(fixture, "/funds/reverse", json!({"index": moved["index"]})).await?;
    Ok(())
}

/// Also makes the moves to a miner. The restore at the end would hinder the other changes.
async fn change_sales(fixture: &PanelFixture, round: Round) -> Result<()> {
    let pool = &fixture.pool;
    let credit = json!({"from": "fees_pplns", "to": "mature", "miner": round.of([ALICE, BOB])});
    let withdrawal = json!({"address": round.of([ALICE, BOB]), "number": 1});
    for (path, mut body) in [("/funds/move", credit), ("/fees/withdraw", withdrawal)] {
        body["amount_atomic"] = "7".into();
        let moved = post(fixture, path, body).await?;
        post(fixture, "/funds/reverse", json!({"index": moved["index"]})).await?;
    }
    offer_gateways(pool)?;
    fixture.require_approvals(false)?;
    let names = round.of([["carol", "dave", "erin"], ["fay", "gus", "hal"]]);
    for (name, id) in names.into_iter().zip(1..) {
        seller(pool, name, &format!("xet:{name}"), id).await?;
    }
    post(fixture, "/sales/reject", json!({"sale_id": 1})).await?;
    post(fixture, "/sales/approve", json!({"sale_id": 2})).await?;
    let provider = round.of(PROVIDERS);
    let lost = LedgerView::new(&pool.cluster.state()).sale(3)?.context("no sale")?;
    for body in [
        attempt_sale(2, 1),
        resolve_sale(2, SaleState::Sending, SaleState::Unknown),
        resolve_sale(2, SaleState::Unknown, SaleState::Paid),
        note_refund(2, 100),
        settle_refund(2, 100, Account::Unspecified),
        Body::RecordRestore(RecordRestore {
            version: COMMAND_VERSION,
            reason: "a try".into(),
            ..RecordRestore::default()
        }),
        record_sale(&lost, SaleState::Paid),
        waive_reconciliation(provider),
        reconcile_gateway(provider, pool.clock.now_ms(), &[]),
        pause_gateway(provider, false),
        close_coin(true),
        close_coin(false),
        create_user(30, "reader", Role::Viewer),
    ] {
        pool.propose(body)?;
    }
    // The restore has ended the sessions, and raised the version of every password.
    let reader = LedgerView::new(&pool.cluster.state()).user(30)?.context("no user")?;
    let mut body = log_in(30, CredentialKind::PanelSession, "reader");
    if let Body::LogIn(LogIn { proof: Some(proof), .. }) = &mut body {
        proof.secrets_version = reader.secrets_version;
    }
    pool.propose(body)?;
    Ok(())
}

async fn change_miners(fixture: &PanelFixture, round: Round) -> Result<()> {
    let address = round.of([ALICE, BOB]);
    let token = post(fixture, "/tokens/make", json!({"address": address, "label": "shed"})).await?;
    // The other values differ for the same miner.
    let (worker, scheme) = round.of([("attic", "solo"), ("garage", "pplns")]);
    let duration_ms = round.of([30 * DAY_MS, DAY_MS]);
    for (path, body) in [
        ("/tokens/revoke", json!({"address": address, "id": token["id"]})),
        ("/tokens/require", json!({"address": address, "is_required": true})),
        ("/tokens/require", json!({"address": address, "is_required": false})),
        ("/holds", json!({"address": address, "is_held": true})),
        ("/holds", json!({"address": address, "is_held": false})),
        ("/miners/pay", json!({"address": address})),
        (
            "/miners/preferences",
            json!({"address": ALICE, "payout_threshold_atomic": "0", "scheme": scheme}),
        ),
        ("/bans", json!({"address": ALICE, "worker": worker, "duration_ms": HOUR_MS})),
        ("/bans/lift", json!({"miner": ALICE, "worker": worker})),
        ("/bans", json!({"address": ALICE, "duration_ms": duration_ms})),
        ("/bans", json!({"network": "203.0.113.0/24", "duration_ms": duration_ms})),
    ] {
        post(fixture, path, body).await?;
    }
    Ok(())
}

async fn change_accounts(fixture: &PanelFixture, round: Round) -> Result<()> {
    let (pool, name, user_id) = (&fixture.pool, round.of(["dora", "emil"]), 20);
    post(fixture, "/invitations/create", json!({"name": name, "role": "viewer"})).await?;
    post(fixture, "/invitations/revoke", json!({"name": name})).await?;
    pool.propose(create_user(user_id, name, Role::Viewer))?;
    pool.propose(log_in(user_id, CredentialKind::Session, name))?;
    pool.propose(follow_address(name, BOB))?;
    let referrer = SetReferrer { code: "abcd2345".into(), payee: BOB.into() };
    pool.propose(as_user(name, Change::SetReferrer(referrer)))?;
    let totp = SetTotp { sealed_secret: b"sealed".to_vec(), step: 1, recovery_codes: None };
    pool.propose(as_user(name, Change::SetTotp(totp)))?;
    for action in [
        Action::ConfirmPayee(BOB.into()),
        Action::SetRole(Role::Support.into()),
        Action::Suspend(true),
        Action::Activate(true),
        Action::Unlock(true),
        Action::RemoveFactors(true),
        Action::EndCredentials(true),
        Action::SetPassword(b"sealed".to_vec()),
        Action::Delete(true),
    ] {
        pool.propose(manage_user(user_id, action))?;
    }
    Ok(())
}

fn change_cluster(fixture: &PanelFixture, round: Round) -> Result<()> {
    let (hash, reason) = (vec![round.of([1, 2]); 32], || "a try".to_owned());
    for body in [
        Body::InviteNode(InviteNode {
            hash: hash.clone(),
            lifetime_ms: HOUR_MS,
            reason: reason(),
            ..InviteNode::default()
        }),
        Body::RedeemNodeInvitation(RedeemNodeInvitation {
            hash,
            claim: vec![3; 32],
            node_ids_up_to: 3,
            address: "node-4.internal:5078".into(),
        }),
        Body::RecordTrustChange(RecordTrustChange {
            kind: Kind::NodeRestricted.into(),
            node_id: round.of([2, 3]),
            reason: reason(),
            ..RecordTrustChange::default()
        }),
        Body::RewindTime(RewindTime {
            time_ms: NOW_MS - round.of([60_000, 120_000]),
            reason: reason(),
        }),
    ] {
        fixture.pool.propose(body)?;
    }
    // The rewind has ended the sessions.
    for (name, user_id) in ROLES.into_iter().zip(1..) {
        fixture.pool.propose(log_in(user_id, CredentialKind::PanelSession, name))?;
    }
    Ok(())
}
