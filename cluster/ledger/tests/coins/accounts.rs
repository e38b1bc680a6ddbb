//! Accounts, operators, notifications and referrals, which all coins share.

use raftpool_ledger::coin::CoinId;
use raftpool_ledger::users::addresses_in;
use raftpool_ledger::view;

use super::{FIRST, SECOND, both, solo_block, two_coins, with_second};
use crate::users::books::*;

fn addresses(books: &Books) -> [Vec<String>; 2] {
    let user = books.user();
    let of = |coin: CoinId| addresses_in(&user, coin).map(|it| it.miner.clone()).collect();
    [of(FIRST), of(SECOND)]
}

#[test]
fn one_session_follows_owns_and_groups_the_addresses_of_both_coins() {
    let mut books = two_coins();
    let unknown = Rejection::UnknownMiner("b".into());
    books.refused(follow_address("s", "b"), unknown);
    books.own("s", "x");
    assert_eq!(addresses(&books), [["a"], ["x"]]);
    books.done(Body::ChangeByOwner(change_terms("s", "x")));

    books.coin = FIRST;
    books.invalid(Body::ChangeByOwner(change_terms("s", "x")), "miner");
    books.done(make_group("s", 1, "hall", &[]));
    books.done(place_workers("s", 1, "x", &["w"]));
    let user = books.user();
    let [_, worker] = both(&books, |view| view.user_worker(&user, "x", "w"));
    assert_eq!(worker.unwrap().group_id, Some(1));

    books.done(change(Change::UnfollowAddress("x".into())));
    assert!(addresses(&books)[1].is_empty());
    let secure = Change::SecureAccount(b"\0\0\0\x01new".to_vec());
    books.done(change(secure));
    assert!(addresses(&books)[1].is_empty());
    books.coin = SECOND;
    assert_eq!(books.reset_by_wallet("x"), Outcome::Done);
}

#[test]
fn a_proof_in_one_coin_takes_no_address_of_another() {
    let mut books = two_coins();
    books.work("a", &["w"]);
    let (session, proof) = (books.join(2), books.sign("a"));
    books.invalid(as_user(&session, Change::OwnAddress(proof)), "miner");
    books.invalid(follow_address(&session, "a"), "miner");
}

#[test]
fn work_in_any_coin_keeps_an_account() {
    let mut books = two_coins();
    books.done(follow_address("s", "x"));
    books.pass(300 * DAY_MS);
    books.work("x", &["w"]);
    books.coin = FIRST;
    books.pass(100 * DAY_MS);
    books.pass(8 * DAY_MS);
    assert!(books.view().user(1).unwrap().is_some());
}

#[test]
fn pool_wide_settings_hold_under_every_coin() {
    let mut books = Books::new();
    books.done(create_user(2, "owner", Role::Owner));
    books.done(log_in(2, CredentialKind::PanelSession, "panel"));
    books.done(change_settings(Settings {
        registration: Registration::Closed.into(),
        operator_second_factor: SecondFactorRule::Required.into(),
        ..sample_settings()
    }));
    let mut books = with_second(books, sample_coin_settings());
    books.refused(register_user(3, "late", "late"), RegistrationClosed);
    books.author = "owner".into();
    books.refused(as_operator("panel", hold("x", true)), OperatorFactorNeeded);
}

#[test]
fn an_operator_approves_in_each_coin_and_a_suspension_withdraws_both_approvals() {
    let settings = Settings {
        payout_approval_above_atomic: Some(1_000),
        payout_two_approvals: true,
        ..sample_coin_settings()
    };
    let mut books = Books::new();
    books.done(change_settings(settings.clone()));
    let mut books = with_second(books, settings);
    for (id, name, role) in [(2, "cashier", Role::Cashier), (3, "owner", Role::Owner)] {
        books.done(create_user(id, name, role));
        books.done(log_in(id, CredentialKind::PanelSession, name));
    }
    let approved = |books: &Books| {
        both(books, |view| Ok(view.payout(1)?.is_some_and(|it| it.first_approval.is_some())))
    };
    books.author = "cashier".into();
    for (coin, expected) in [(FIRST, [true, false]), (SECOND, [true, true])] {
        books.coin = coin;
        books.reserve(1);
        let approve = Body::ApprovePayout(ApprovePayout { payout_id: 1, reason: "test".into() });
        books.done(as_operator("cashier", approve));
        assert_eq!(approved(&books), expected);
    }
    books.author = "owner".into();
    books.done(as_operator("owner", manage_user(2, Action::Suspend(true))));
    assert_eq!(approved(&books), [false; 2]);
    let [first, second] = both(&books, |view| Ok(view.audits(None, 1)?.remove(0)));
    assert!(matches!(first.change, view::Change::UserManaged(_)));
    assert_eq!(first.author_id, Some(3));
    assert_eq!(second.change, view::Change::PayoutApproved { payout_id: 1 });
}

#[test]
fn notifications_and_reports_of_different_coins_are_never_merged() {
    let books = Books::with_contact(Channel::Email);
    let mut books = with_second(books, sample_coin_settings());
    books.done(follow_address("s", "x"));
    for (coin, miner) in [(FIRST, "a"), (SECOND, "x")] {
        books.coin = coin;
        books.done(hold(miner, true));
        let mut offline = finding(NoticeKind::WorkerSilent, "w");
        offline.fact.as_mut().unwrap().miner = miner.into();
        books.done(raise(vec![offline]));
    }
    books.sweep();
    let notices = books.notices();
    for kind in [NoticeKind::PayoutHeld, NoticeKind::WorkerSilent] {
        let of_kind = notices.iter().filter(|notice| notice.kind() == kind);
        let coins = of_kind.map(|it| (it.coin, it.facts[0].coin, it.facts.len()));
        assert_eq!(Vec::from_iter(coins), [(2, 2, 1), (0, 0, 1)], "{kind:?}");
    }
    let reports = |books: &Books| both(books, |view| Ok(view.reports(1)?.len()));
    assert_eq!(reports(&books), [1, 1]);
    books.coin = FIRST;
    books.done(raise(vec![finding(NoticeKind::WorkerBack, "w")]));
    assert_eq!(reports(&books), [0, 1]);
    books.done(change(Change::DeleteUser(true)));
    assert_eq!(reports(&books), [0, 0]);
}

#[test]
fn one_referral_code_earns_a_commission_in_each_coin() {
    let books = Books::established(raftpool_ledger::COMMAND_VERSION);
    let settings = Settings {
        incentives: books.view().settings().unwrap().unwrap().incentives,
        ..sample_coin_settings()
    };
    let mut books = with_second(books, settings);
    let referrers = |books: &Books| both(books, |view| Ok(view.referrer(1)?.unwrap()));
    assert_eq!(referrers(&books).map(|it| it.code), ["farmcode"; 2]);
    books.log_in("t");
    books.refused(set_payee("t", "a"), NotFollowed("a".into()));
    books.done(follow_address("t", "x"));
    books.done(set_payee("t", "x"));
    // The code already earns in the first coin, so that coin's payee must consent.
    books.pass(2 * DAY_MS);
    assert_eq!(referrers(&books).map(|it| it.payee), ["a", ""]);
    books.invalid(sign_payee(1, "x", "x"), "signer");
    books.invalid(sign_payee(1, "a", "x"), "signer");
    books.coin = FIRST;
    books.done(sign_payee(1, "a", "x"));
    for (coin, miner, reward) in [(FIRST, "c", 100_000_000), (SECOND, "y", 600_000_000_000)] {
        books.coin = coin;
        let share = Share { referral_code: "farmcode".into(), ..sample_share(miner, 1, 100) };
        solo_block(&mut books, 1, share, reward);
    }
    books.pass(DAY_MS);
    for coin in [FIRST, FIRST, SECOND, SECOND] {
        books.coin = coin;
        books.done(Body::CreditMiners(CreditMiners {}));
    }
    // A tenth of the fee of 0.5%.
    let earned = referrers(&books).map(|it| it.earned_atomic);
    assert_eq!(earned, [50_000, 300_000_000]);
    assert_eq!(referrers(&books).map(|it| it.payee), ["a", "x"]);

    books.coin = SECOND;
    books.log_in("u");
    books.done(follow_address("u", "y"));
    books.done(set_payee("u", "y"));
    books.done(sign_payee(1, "x", "y"));
    books.coin = FIRST;
    let secure = Change::SecureAccount(b"\0\0\0\x01new".to_vec());
    books.done(as_user("u", secure));
    books.pass(2 * DAY_MS);
    assert_eq!(referrers(&books).map(|it| it.payee), ["a", "x"]);
    books.done(manage_user(1, Action::Delete(true)));
    assert_eq!(both(&books, |view| view.referrer(1)), [None, None]);
}
