//! Tests of roles and of payouts that need two approvals.

use std::collections::BTreeSet;

use prost::Message;
use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_ledger::operators::{ROLES, role_name};
use raftpool_ledger::testing::ban_worker;
use raftpool_ledger::view;
use raftpool_ledger::{Rule, command_name};

use super::fixture::*;

const SUPPORT: u64 = 12;
const CASHIER: u64 = 13;
const OWNER: u64 = 14;

/// Returns a ledger with one operator per role. The role's name is also the operator's name and
/// session.
fn with_operators() -> TestLedger {
    add_operators(TestLedger::new())
}

fn add_operators(mut ledger: TestLedger) -> TestLedger {
    for (role, id) in ROLES.into_iter().zip(10..).skip(1) {
        ledger.apply_ok(create_user(id, role_name(role), role));
        ledger.apply_ok(log_in(id, CredentialKind::PanelSession, role_name(role)));
    }
    ledger
}

fn act(ledger: &mut TestLedger, operator: &str, body: Body) -> Outcome {
    ledger.author = operator.into();
    ledger.run(as_operator(operator, body))
}

fn rejected(reason: impl Into<Rejection>) -> Outcome {
    Outcome::Rejected(reason.into())
}

fn set_role(id: u64, role: Role) -> Body {
    manage_user(id, Action::SetRole(role.into()))
}

fn approve() -> Body {
    Body::ApprovePayout(ApprovePayout { payout_id: 1, reason: "test".into() })
}

/// Returns commands with the minimum role that they require: every command with empty fields, plus
/// the variants whose role depends on a field.
fn role_table() -> Vec<(Body, Option<Role>)> {
    let support = Some(Role::Support);
    let cashier = Some(Role::Cashier);
    let owner = Some(Role::Owner);
    let empty = (10..256).filter_map(|tag| {
        let mut bytes = Vec::new();
        prost::encoding::message::encode(tag, &(), &mut bytes);
        Command::decode(&bytes[..]).unwrap().body
    });
    let mut role_table = Vec::from_iter(empty.map(|body| match command_name(&body) {
        "hold_address" | "ban_worker" | "lift_ban" | "revoke_token" => (body, support),
        "impose_ban" | "lift_broad_ban" => (body, support),
        "approve_payout" | "reject_payout" | "release_payout" | "pause_payouts" => (body, cashier),
        "acknowledge_block" | "set_miner_preferences" | "make_token" | "require_token" => {
            (body, cashier)
        }
        "request_payout" | "confirm_move" => (body, cashier),
        "withdraw_fees" => (body, owner),
        "approve_sale" | "pause_gateway" => (body, cashier),
        "resolve_sale" => (body, owner),
        "set_branding" => (body, owner),
        "change_settings" | "move_funds" | "reverse_move" | "adopt_block" => (body, owner),
        "change_invitation" => (body, owner),
        _ => (body, None),
    }));
    let pause = |more: fn(&mut PausePayouts)| {
        let mut pause = PausePayouts { paused: true, ..PausePayouts::default() };
        more(&mut pause);
        Body::PausePayouts(pause)
    };
    let confirmed = SettleBlock { reason: "test".into(), ..SettleBlock::default() };
    role_table.extend([
        (pause(|_| ()), support),
        (pause(|pause| pause.until_reconciled = true), None),
        (pause(|pause| pause.unexplained_nonce = 1), None),
        (pause(|pause| pause.executed_tx_hash = vec![1]), None),
        (Body::SettleBlock(confirmed), owner),
        (sample_price("USD", 1, 0), owner),
        (pause_gateway(Provider::Stripe, true), support),
        (resolve_sale(1, SaleState::Reserved, SaleState::Returned), cashier),
        (manage_user(1, Action::Activate(true)), support),
        (manage_user(1, Action::Suspend(true)), support),
        (manage_user(1, Action::Unlock(true)), support),
        (manage_user(1, Action::RemoveFactors(true)), support),
        (manage_user(1, Action::EndCredentials(true)), support),
        (manage_user(1, Action::Delete(true)), owner),
        (set_role(1, Role::Viewer), owner),
        (manage_user(1, Action::SetPassword(vec![1])), None),
    ]);
    role_table
}

#[test]
fn each_role_is_permitted_exactly_the_listed_commands() {
    let ledger = with_operators();
    let table = role_table();
    let names = BTreeSet::from_iter(table.iter().map(|(body, _)| command_name(body)));
    assert_eq!(names, COMMAND_NAMES.iter().copied().collect());
    for (body, min_role) in table {
        for role in &ROLES[1..] {
            let rejection = match act(&mut ledger.clone(), role_name(*role), body.clone()) {
                Outcome::Rejected(Rejection::User(rejection)) => Some(rejection),
                _ => None,
            };
            let expected = min_role.map_or(Some(SocketOnly), |min_role| {
                (*role < min_role).then_some(RoleNeeded(min_role))
            });
            assert_eq!(rejection, expected, "{role:?}: {body:?}");
        }
    }
}

#[test]
fn owner_can_waive_a_reconciliation_only_in_earlier_logs() {
    let waiver = || waive_reconciliation(Provider::Paypal);
    let version = Rule::SocketOnlyWaiver.version();
    let mut earlier = add_operators(TestLedger::of_version(version - 1));
    assert_eq!(act(&mut earlier, "cashier", waiver()), rejected(RoleNeeded(Role::Owner)));
    assert_eq!(act(&mut earlier, "owner", waiver()), Outcome::Done);

    let mut ledger = add_operators(TestLedger::of_version(version));
    assert_eq!(act(&mut ledger, "owner", waiver()), rejected(SocketOnly));
    ledger.apply_ok(waiver());
}

#[test]
fn command_is_denied_if_session_or_role_ends_before_it_is_applied() {
    for (between, reason) in [
        (manage_user(SUPPORT, Action::EndCredentials(true)), SessionExpired),
        (manage_user(SUPPORT, Action::Suspend(true)), SessionExpired),
        (set_role(SUPPORT, Role::None), SessionExpired),
        (set_role(SUPPORT, Role::Viewer), RoleNeeded(Role::Support)),
    ] {
        let mut ledger = with_operators();
        assert_eq!(act(&mut ledger, "support", hold("a", true)), Outcome::Done);
        ledger.apply_ok(between);
        assert_eq!(act(&mut ledger, "support", hold("b", true)), rejected(reason));
    }
}

#[test]
fn panel_requires_panel_session_recent_proof_and_matching_author() {
    let mut ledger = with_operators();
    ledger.assert_rejected(log_in(1, CredentialKind::PanelSession, "t"), RoleNeeded(Role::Viewer));
    ledger.assert_invalid(as_operator("owner", hold("a", true)), "author");
    ledger.author = "owner".into();
    ledger.apply_ok(log_in(OWNER, CredentialKind::Session, "public"));
    ledger.assert_rejected(as_operator("public", hold("a", true)), SessionExpired);
    ledger.now_ms += 5 * MINUTE_MS + 1;
    ledger.assert_rejected(as_operator("owner", hold("a", true)), StepUpNeeded);
    ledger.now_ms += 12 * HOUR_MS;
    ledger.assert_rejected(as_operator("owner", hold("a", true)), SessionExpired);
}

#[test]
fn operator_actions_are_audited_with_name_and_sanitized_reason() {
    let mut ledger = with_operators();
    act(&mut ledger, "support", ban_worker("a", "w", "two\nlines", 2 * DAY_MS));
    act(&mut ledger, "owner", set_role(1, Role::Viewer));
    ledger.assert_invalid(
        as_operator("owner", Body::PausePayouts(PausePayouts::default())),
        "reason",
    );
    let audits = ledger.view().audits(None, 2).unwrap();
    assert_eq!([&audits[1].author, &audits[1].reason], ["support", "two lines"]);
    let managed = view::UserManaged {
        user_id: 1,
        name: "farm".into(),
        action: view::UserAction::RoleSet.into(),
        role: Role::Viewer.into(),
        role_before: Some(Role::None.into()),
    };
    assert_eq!(audits[0].change, view::Change::UserManaged(managed));
}

#[test]
fn logged_change_with_stale_seen_settings_is_rejected() {
    let mut ledger = with_operators();
    ledger.author = "owner".into();
    let to = |solo_fee_bps| {
        let change = change_settings(Settings { solo_fee_bps, ..sample_settings() });
        Body::ByOperator(Box::new(ByOperator {
            session_hash: hash("owner"),
            command: Some(Box::new(Command { body: Some(change), ..Command::default() })),
            seen_settings: Some(Box::new(sample_settings())),
            basis: Vec::new(),
        }))
    };
    ledger.apply_ok(to(1));
    ledger.assert_invalid(to(2), "settings");
}

#[test]
fn only_owners_manage_operators_and_never_their_own_account() {
    let mut ledger = with_operators();
    let strip = || manage_user(CASHIER, Action::RemoveFactors(true));
    assert_eq!(act(&mut ledger, "support", strip()), rejected(RoleNeeded(Role::Owner)));
    assert_eq!(act(&mut ledger, "owner", strip()), Outcome::Done);
    ledger.apply_ok(set_role(CASHIER, Role::Owner));
    assert_eq!(act(&mut ledger, "owner", set_role(OWNER, Role::Viewer)), rejected(OwnAccount));
}

#[test]
fn last_owner_cannot_be_removed() {
    for removal in [
        set_role(OWNER, Role::Cashier),
        manage_user(OWNER, Action::Suspend(true)),
        manage_user(OWNER, Action::Delete(true)),
    ] {
        let mut ledger = with_operators();
        ledger.apply_ok(set_role(1, Role::Owner));
        ledger.apply_ok(manage_user(1, Action::Suspend(true)));
        ledger.assert_rejected(removal.clone(), LastOwner);
        ledger.apply_ok(manage_user(1, Action::Activate(true)));
        ledger.apply_ok(removal);
    }
}

#[test]
fn two_approvals_must_come_from_different_operators() {
    let mut ledger = with_operators();
    ledger.apply_ok(change_settings(Settings {
        payout_approval_above_atomic: Some(0),
        payout_two_approvals: true,
        ..sample_settings()
    }));
    ledger.reserve(1);
    // The settings at the time of the reservation apply.
    ledger.apply_ok(change_settings(sample_settings()));
    assert_eq!(act(&mut ledger, "cashier", approve()), Outcome::Done);
    assert_eq!(act(&mut ledger, "cashier", approve()), rejected(AlreadyApproved));
    ledger.author = "Cashier ".into();
    ledger.assert_rejected(approve(), AlreadyApproved);
    ledger.assert_rejected(sign_payout(1), Rejection::NotApproved(1));
    assert!(ledger.view().payout(1).unwrap().unwrap().awaits_approval());
    assert_eq!(act(&mut ledger, "owner", approve()), Outcome::Done);
    ledger.apply_ok(sign_payout(1));
    let payout = ledger.view().payout(1).unwrap().unwrap();
    let authors = [payout.first_approval, payout.approval].map(|each| each.unwrap().author);
    assert_eq!(authors, ["cashier", "owner"]);
}
