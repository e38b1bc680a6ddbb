//! Accounts, operators, notifications and referrals, which all coins share.

use raftpool_base::time::DAY_MS;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::users::addresses_in;
use raftpool_ledger::view;

use super::{FIRST, SECOND, both, solo_block, two_coins, with_second};
use crate::users::fixture::*;

fn addresses(ledger: &TestLedger) -> [Vec<String>; 2] {
    let user = ledger.user();
    let of = |coin: CoinId| addresses_in(&user, coin).map(|it| it.miner.clone()).collect();
    [of(FIRST), of(SECOND)]
}

#[test]
fn one_session_follows_owns_and_groups_the_addresses_of_both_coins() {
    let mut ledger = two_coins();
    let unknown = Rejection::UnknownMiner("b".into());
    ledger.assert_rejected(follow_address("s", "b"), unknown);
    ledger.own("s", "x");
    assert_eq!(addresses(&ledger), [["a"], ["x"]]);
    ledger.apply_ok(Body::ChangeByOwner(change_terms("s", "x")));

    ledger.coin = FIRST;
    ledger.assert_invalid(Body::ChangeByOwner(change_terms("s", "x")), "miner");
    ledger.apply_ok(create_group("s", 1, "hall", &[]));
    ledger.apply_ok(assign_workers("s", 1, "x", &["w"]));
    let user = ledger.user();
    let [_, worker] = both(&ledger, |view| view.user_worker(&user, "x", "w"));
    assert_eq!(worker.unwrap().group_id, Some(1));

    ledger.apply_ok(change(Change::UnfollowAddress("x".into())));
    assert!(addresses(&ledger)[1].is_empty());
    let secure = Change::SecureAccount(b"\0\0\0\x01new".to_vec());
    ledger.apply_ok(change(secure));
    assert!(addresses(&ledger)[1].is_empty());
    ledger.coin = SECOND;
    assert_eq!(ledger.reset_by_wallet("x"), Outcome::Done);
}

#[test]
fn ownership_proof_is_not_valid_across_coins() {
    let mut ledger = two_coins();
    ledger.work("a", &["w"]);
    let session = ledger.register(2);
    let proof = ledger.sign("a");
    ledger.assert_invalid(as_user(&session, Change::OwnAddress(proof)), "miner");
    ledger.assert_invalid(follow_address(&session, "a"), "miner");
}

#[test]
fn work_in_any_coin_keeps_an_account_active() {
    let mut ledger = two_coins();
    ledger.apply_ok(follow_address("s", "x"));
    ledger.advance(300 * DAY_MS);
    ledger.work("x", &["w"]);
    ledger.coin = FIRST;
    ledger.advance(100 * DAY_MS);
    ledger.advance(8 * DAY_MS);
    assert!(ledger.view().user(1).unwrap().is_some());
}

#[test]
fn pool_wide_settings_apply_to_every_coin() {
    let mut ledger = TestLedger::new();
    ledger.apply_ok(create_user(2, "owner", Role::Owner));
    ledger.apply_ok(log_in(2, CredentialKind::PanelSession, "panel"));
    ledger.apply_ok(change_settings(Settings {
        registration: Registration::Closed.into(),
        operator_second_factor: SecondFactorRule::Required.into(),
        ..sample_settings()
    }));
    let mut ledger = with_second(ledger, sample_coin_settings());
    ledger.assert_rejected(register_user(3, "late", "late"), RegistrationClosed);
    ledger.author = "owner".into();
    ledger.assert_rejected(as_operator("panel", hold("x", true)), OperatorFactorNeeded);
}

#[test]
fn suspension_withdraws_operator_approvals_in_every_coin() {
    let settings = Settings {
        payout_approval_above_atomic: Some(1_000),
        payout_two_approvals: true,
        ..sample_coin_settings()
    };
    let mut ledger = TestLedger::new();
    let operator_second_factor = SecondFactorRule::Optional.into();
    ledger.apply_ok(change_settings(Settings { operator_second_factor, ..settings.clone() }));
    let mut ledger = with_second(ledger, settings);
    for (id, name, role) in [(2, "cashier", Role::Cashier), (3, "owner", Role::Owner)] {
        ledger.apply_ok(create_user(id, name, role));
        ledger.apply_ok(log_in(id, CredentialKind::PanelSession, name));
    }
    let approved = |ledger: &TestLedger| {
        both(ledger, |view| Ok(view.payout(1)?.is_some_and(|it| it.first_approval.is_some())))
    };
    ledger.author = "cashier".into();
    for (coin, expected) in [(FIRST, [true, false]), (SECOND, [true, true])] {
        ledger.coin = coin;
        ledger.reserve(1);
        let approve = Body::ApprovePayout(ApprovePayout { payout_id: 1, reason: "test".into() });
        ledger.apply_ok(as_operator("cashier", approve));
        assert_eq!(approved(&ledger), expected);
    }
    ledger.author = "owner".into();
    ledger.apply_ok(as_operator("owner", manage_user(2, Action::Suspend(true))));
    assert_eq!(approved(&ledger), [false; 2]);
    let [first, second] = both(&ledger, |view| Ok(view.audits(None, 1)?.remove(0)));
    assert!(matches!(first.change, view::Change::UserManaged(_)));
    assert_eq!(first.author_id, Some(3));
    assert_eq!(second.change, view::Change::PayoutApproved(1));
}

#[test]
fn notifications_and_reports_of_different_coins_are_never_merged() {
    let ledger = TestLedger::with_contact(Channel::Email);
    let mut ledger = with_second(ledger, sample_coin_settings());
    ledger.apply_ok(follow_address("s", "x"));
    for (coin, miner) in [(FIRST, "a"), (SECOND, "x")] {
        ledger.coin = coin;
        ledger.apply_ok(hold(miner, true));
        let mut offline = finding(NotificationKind::WorkerSilent, "w");
        offline.fact.as_mut().unwrap().miner = miner.into();
        ledger.apply_ok(raise(vec![offline]));
    }
    ledger.sweep();
    let notifications = ledger.notifications();
    for kind in [NotificationKind::PayoutHeld, NotificationKind::WorkerSilent] {
        let of_kind = notifications.iter().filter(|notification| notification.kind() == kind);
        let coins = of_kind.map(|it| (it.coin, it.facts[0].coin, it.facts.len()));
        assert_eq!(Vec::from_iter(coins), [(2, 2, 1), (0, 0, 1)], "{kind:?}");
    }
    let reports = |ledger: &TestLedger| both(ledger, |view| Ok(view.reports(1)?.expose().len()));
    assert_eq!(reports(&ledger), [1, 1]);
    ledger.coin = FIRST;
    ledger.apply_ok(raise(vec![finding(NotificationKind::WorkerBack, "w")]));
    assert_eq!(reports(&ledger), [0, 1]);
    ledger.apply_ok(change(Change::DeleteUser(true)));
    assert_eq!(reports(&ledger), [0, 0]);
}

#[test]
fn one_referral_code_earns_a_commission_in_each_coin() {
    let ledger = TestLedger::established(raftpool_ledger::COMMAND_VERSION);
    let settings = Settings {
        incentives: ledger.view().settings().unwrap().unwrap().incentives,
        ..sample_coin_settings()
    };
    let mut ledger = with_second(ledger, settings);
    let referrers = |ledger: &TestLedger| both(ledger, |view| Ok(view.referrer(1)?.unwrap()));
    assert_eq!(referrers(&ledger).map(|it| it.code), ["farmcode"; 2]);
    ledger.log_in("t");
    ledger.assert_rejected(set_payee("t", "a"), NotFollowed("a".into()));
    ledger.apply_ok(follow_address("t", "x"));
    ledger.apply_ok(set_payee("t", "x"));
    // The code already earns in the first coin, so that coin's payee must consent.
    ledger.advance(2 * DAY_MS);
    assert_eq!(referrers(&ledger).map(|it| it.payee), ["a", ""]);
    ledger.assert_invalid(sign_payee(1, "x", "x"), "signer");
    ledger.assert_invalid(sign_payee(1, "a", "x"), "signer");
    ledger.coin = FIRST;
    ledger.apply_ok(sign_payee(1, "a", "x"));
    for (coin, miner, reward) in [(FIRST, "c", 100_000_000), (SECOND, "y", 600_000_000_000)] {
        ledger.coin = coin;
        let share = Share { referral_code: "farmcode".into(), ..sample_share(miner, 1, 100) };
        solo_block(&mut ledger, 1, share, reward);
    }
    ledger.advance(DAY_MS);
    for coin in [FIRST, FIRST, SECOND, SECOND] {
        ledger.coin = coin;
        ledger.apply_ok(Body::CreditMiners(CreditMiners {}));
    }
    // A tenth of the fee of 0.5%.
    let earned = referrers(&ledger).map(|it| it.earned_atomic);
    assert_eq!(earned, [50_000, 300_000_000]);
    assert_eq!(referrers(&ledger).map(|it| it.payee), ["a", "x"]);

    ledger.coin = SECOND;
    ledger.log_in("u");
    ledger.apply_ok(follow_address("u", "y"));
    ledger.apply_ok(set_payee("u", "y"));
    ledger.apply_ok(sign_payee(1, "x", "y"));
    ledger.coin = FIRST;
    let secure = Change::SecureAccount(b"\0\0\0\x01new".to_vec());
    ledger.apply_ok(as_user("u", secure));
    ledger.advance(2 * DAY_MS);
    assert_eq!(referrers(&ledger).map(|it| it.payee), ["a", "x"]);
    ledger.apply_ok(manage_user(1, Action::Delete(true)));
    assert_eq!(both(&ledger, |view| view.referrer(1)), [None, None]);
}
