//! Tests of roles and of payouts that need two approvals.

use std::collections::BTreeSet;

use prost::Message;
use raftpool_ledger::command_name;
use raftpool_ledger::operators::{ROLES, by_operator_seeing, role_name};
use raftpool_ledger::view;

use super::books::*;

const SUPPORT: u64 = 12;
const CASHIER: u64 = 13;
const OWNER: u64 = 14;

/// Returns a ledger with one operator per role. The role's name is also the operator's name and
/// session.
fn staffed() -> Books {
    let mut books = Books::new();
    for (role, id) in ROLES.into_iter().zip(10..).skip(1) {
        books.done(create_user(id, role_name(role), role));
        books.done(log_in(id, CredentialKind::PanelSession, role_name(role)));
    }
    books
}

fn act(books: &mut Books, operator: &str, body: Body) -> Outcome {
    books.author = operator.into();
    books.run(as_operator(operator, body))
}

fn no(why: impl Into<Rejection>) -> Outcome {
    Outcome::Rejected(why.into())
}

fn set_role(id: u64, role: Role) -> Body {
    manage_user(id, Action::SetRole(role.into()))
}

fn approve() -> Body {
    Body::ApprovePayout(ApprovePayout { payout_id: 1, reason: "test".into() })
}

/// Returns commands with the minimum role that they require: every command with empty fields, plus
/// the variants whose role depends on a field.
fn table() -> Vec<(Body, Option<Role>)> {
    let (support, cashier, owner) = (Some(Role::Support), Some(Role::Cashier), Some(Role::Owner));
    let empty = (10..256).filter_map(|tag| {
        let mut bytes = Vec::new();
        prost::encoding::message::encode(tag, &(), &mut bytes);
        Command::decode(&bytes[..]).unwrap().body
    });
    let mut table = Vec::from_iter(empty.map(|body| match command_name(&body) {
        "hold_address" | "ban_worker" | "lift_ban" | "revoke_token" => (body, support),
        "impose_ban" | "lift_broad_ban" => (body, support),
        "approve_payout" | "reject_payout" | "release_payout" | "pause_payouts" => (body, cashier),
        "acknowledge_block" | "set_miner_preferences" | "make_token" | "require_token" => {
            (body, cashier)
        }
        "withdraw_fees" => (body, owner),
        "approve_sale" | "pause_gateway" => (body, cashier),
        "resolve_sale" | "waive_reconciliation" => (body, owner),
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
    table.extend([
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
    table
}

#[test]
fn each_role_gives_the_commands_of_the_table_and_no_others() {
    let (books, table) = (staffed(), table());
    let names = BTreeSet::from_iter(table.iter().map(|(body, _)| command_name(body)));
    assert_eq!(names, COMMAND_NAMES.iter().copied().collect());
    for (body, least) in table {
        for role in &ROLES[1..] {
            let refusal = match act(&mut books.clone(), role_name(*role), body.clone()) {
                Outcome::Rejected(Rejection::User(refusal)) => Some(refusal),
                _ => None,
            };
            let wanted = least
                .map_or(Some(SocketOnly), |least| (*role < least).then_some(RoleNeeded(least)));
            assert_eq!(refusal, wanted, "{role:?}: {body:?}");
        }
    }
}

#[test]
fn a_session_or_role_that_ended_between_click_and_log_lets_nothing_through() {
    for (between, why) in [
        (manage_user(SUPPORT, Action::EndCredentials(true)), SessionOver),
        (manage_user(SUPPORT, Action::Suspend(true)), SessionOver),
        (set_role(SUPPORT, Role::None), SessionOver),
        (set_role(SUPPORT, Role::Viewer), RoleNeeded(Role::Support)),
    ] {
        let mut books = staffed();
        assert_eq!(act(&mut books, "support", hold("a", true)), Outcome::Done);
        books.done(between);
        assert_eq!(act(&mut books, "support", hold("b", true)), no(why));
    }
}

#[test]
fn the_panel_takes_its_own_session_a_recent_proof_and_the_true_author() {
    let mut books = staffed();
    books.refused(log_in(1, CredentialKind::PanelSession, "t"), RoleNeeded(Role::Viewer));
    books.invalid(as_operator("owner", hold("a", true)), "author");
    books.author = "owner".into();
    books.done(log_in(OWNER, CredentialKind::Session, "public"));
    books.refused(as_operator("public", hold("a", true)), SessionOver);
    books.now_ms += 5 * MINUTE_MS + 1;
    books.refused(as_operator("owner", hold("a", true)), StepUpNeeded);
    books.now_ms += 12 * HOUR_MS;
    books.refused(as_operator("owner", hold("a", true)), SessionOver);
}

#[test]
fn what_operators_do_is_kept_with_their_name_and_a_plain_reason() {
    let mut books = staffed();
    let ban = BanWorker {
        miner: "a".into(),
        worker: "w".into(),
        reason: "two\nlines".into(),
        until_ms: 2 * DAY_MS,
    };
    act(&mut books, "support", Body::BanWorker(ban));
    act(&mut books, "owner", set_role(1, Role::Viewer));
    books.invalid(as_operator("owner", Body::PausePayouts(PausePayouts::default())), "reason");
    let audits = books.view().audits(None, 2).unwrap();
    assert_eq!([&audits[1].author, &audits[1].reason], ["support", "two lines"]);
    let managed = view::UserManaged {
        user_id: 1,
        name: "farm".into(),
        action: view::UserAction::RoleSet.into(),
        role: Role::Viewer.into(),
    };
    assert_eq!(audits[0].change, view::Change::UserManaged(managed));
}

#[test]
fn settings_are_changed_only_from_what_the_operator_saw() {
    let mut books = staffed();
    books.author = "owner".into();
    let to = |solo_fee_bps| {
        by_operator_seeing(
            &hash("owner"),
            sample_settings(),
            change_settings(Settings { solo_fee_bps, ..sample_settings() }),
        )
    };
    books.done(to(1));
    books.invalid(to(2), "settings");
}

#[test]
fn only_an_owner_manages_operators_and_never_itself() {
    let mut books = staffed();
    let strip = || manage_user(CASHIER, Action::RemoveFactors(true));
    assert_eq!(act(&mut books, "support", strip()), no(RoleNeeded(Role::Owner)));
    assert_eq!(act(&mut books, "owner", strip()), Outcome::Done);
    books.done(set_role(CASHIER, Role::Owner));
    assert_eq!(act(&mut books, "owner", set_role(OWNER, Role::Viewer)), no(OwnAccount));
}

#[test]
fn the_last_owner_stays() {
    for way in [
        set_role(OWNER, Role::Cashier),
        manage_user(OWNER, Action::Suspend(true)),
        manage_user(OWNER, Action::Delete(true)),
    ] {
        let mut books = staffed();
        books.done(set_role(1, Role::Owner));
        books.done(manage_user(1, Action::Suspend(true)));
        books.refused(way.clone(), LastOwner);
        books.done(manage_user(1, Action::Activate(true)));
        books.done(way);
    }
}

#[test]
fn a_payout_that_wants_two_approvals_is_signed_only_after_those_of_two_operators() {
    let mut books = staffed();
    books.done(change_settings(Settings {
        payout_approval_above_atomic: Some(0),
        payout_two_approvals: true,
        ..sample_settings()
    }));
    books.reserve(1);
    // The settings at the time of the reservation apply.
    books.done(change_settings(sample_settings()));
    assert_eq!(act(&mut books, "cashier", approve()), Outcome::Done);
    assert_eq!(act(&mut books, "cashier", approve()), no(ApprovedBefore));
    books.author = "Cashier ".into();
    books.refused(approve(), ApprovedBefore);
    books.refused(sign_payout(1), Rejection::NotApproved(1));
    assert!(books.view().payout(1).unwrap().unwrap().awaits_approval());
    assert_eq!(act(&mut books, "owner", approve()), Outcome::Done);
    books.done(sign_payout(1));
    let payout = books.view().payout(1).unwrap().unwrap();
    let authors = [payout.first_approval, payout.approval].map(|each| each.unwrap().author);
    assert_eq!(authors, ["cashier", "owner"]);
}
