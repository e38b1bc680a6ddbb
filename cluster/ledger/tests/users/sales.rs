//! Tests of destinations, approvals and restores for sales (guarantee P3: never paid in both fiat
//! and coins).

use raftpool_ledger::command::Provider::{Paypal, Stripe};
use raftpool_ledger::command::SaleState as State;
use raftpool_ledger::sales::{NoSale, SALES_VERSION, Sale, SaleStep, awaits_approval};
use raftpool_ledger::users::DELAY_MS;

use super::books::*;

const COIN: u64 = 100_000_000;

pub fn credit(miner: &str, amount_atomic: u64) -> Body {
    Body::MoveFunds(MoveFunds {
        from: Account::Deposits.into(),
        to: Account::Mature.into(),
        miner: miner.into(),
        amount_atomic,
        reason: "test".into(),
        allows_debt: false,
    })
}

/// Returns a ledger in which `a` has 15 coins at 1 USD each and a pending destination, set by
/// session `t`.
fn pending(settings: Settings) -> Books {
    pending_in(raftpool_ledger::COMMAND_VERSION, settings)
}

fn pending_in(version: u32, settings: Settings) -> Books {
    let mut books = Books::established(version);
    books.done(change_settings(Settings { gateway: Some(sample_gateway().into()), ..settings }));
    books.done(credit("a", 15 * COIN));
    books.done(sample_price("USD", 1_000_000_000, books.now_ms));
    books.log_in("t");
    books.done(sample_destination("t", "a", Paypal, 7));
    books
}

fn active(settings: Settings) -> Books {
    let mut books = pending(settings);
    books.done(sign_destination("a", 7));
    books.pass(DELAY_MS);
    books.log_in("u");
    books
}

fn sale(books: &Books, id: u64) -> Sale {
    books.view().sale(id).unwrap().unwrap()
}

fn step(books: &Books, id: u64) -> SaleStep {
    books.view().sale_step(&sale(books, id), books.now_ms).unwrap()
}

fn obstacle(books: &Books) -> Option<NoSale> {
    books.view().sale_quote("a", books.now_ms).unwrap().err()
}

fn balance_and_debt(books: &Books) -> (u64, u64) {
    let miner = books.view().miner("a").unwrap().unwrap();
    (miner.balance_atomic, miner.debt_atomic)
}

fn is_paid_on_chain(books: &Books) -> bool {
    let payable = books.view().payable(1, 10).unwrap();
    payable.iter().any(|it| it.0 == "a")
}

fn sell(books: &mut Books, id: u64, result: SaleResult) {
    books.done(reserve_sale(id, "a"));
    books.done(attempt_sale(id, 1));
    books.done(note_sale(id, result));
}

fn resume_payouts() -> Body {
    Body::PausePayouts(PausePayouts { reason: "test".into(), ..PausePayouts::default() })
}

fn restore(books: &mut Books) {
    restore_with(books, raftpool_ledger::COMMAND_VERSION);
}

/// Simulates a restore by a binary that supports command version `version`.
fn restore_with(books: &mut Books, version: u32) {
    books.now_ms += HOUR_MS;
    books.done(Body::BeginAnew(BeginAnew { version, reason: "test".into() }));
}

fn reconcile_and_resume(books: &mut Books) {
    for provider in [Paypal, Stripe] {
        books.done(reconcile_gateway(provider, books.now_ms, &[]));
        books.done(pause_gateway(provider, false));
    }
    books.done(resume_payouts());
}

#[test]
fn a_destination_is_a_sensitive_change_that_securing_cancels() {
    let mut books = pending(sample_settings());
    assert_eq!(books.warnings(1, books.now_ms), [SecurityEvent::DestinationAwaited]);
    assert_eq!(obstacle(&books), Some(NoSale::Pending));
    books.refused(sample_destination("t", "b", Paypal, 8), NotOwned("b".into()));
    let mut later = books.clone();
    later.pass(10 * MINUTE_MS);
    later.refused(sample_destination("t", "a", Stripe, 8), StepUpNeeded);
    books.done(as_user("t", Change::SecureAccount(b"\0\0\0\x01new".to_vec())));
    books.pass(DELAY_MS);
    assert_eq!(obstacle(&books), Some(NoSale::NoDestination));
}

#[test]
fn an_address_that_loses_its_destination_is_paid_on_chain_and_its_unsent_sale_is_cancelled() {
    let endings: [fn(&mut Books); 5] = [
        |books| books.done(as_user("u", Change::RemoveDestination("a".into()))),
        |books| books.done(as_user("u", Change::UnfollowAddress("a".into()))),
        |books| books.done(as_user("u", Change::DeleteUser(true))),
        |books| books.done(change_settings(sample_settings())),
        |books| {
            let session = books.join(2);
            books.own(&session, "a");
        },
    ];
    for end in endings {
        let mut books = active(sample_settings());
        books.done(credit("b", COIN));
        assert_eq!(books.view().payable(1, 1).unwrap(), [("b".to_owned(), COIN)]);
        assert_eq!(books.view().sales_due(books.now_ms, 10).unwrap(), ["a"]);
        books.done(reserve_sale(1, "a"));
        end(&mut books);
        assert!(matches!(step(&books, 1), SaleStep::Cancel(_)));
        books.invalid(attempt_sale(1, 1), "attempt");
        books.done(note_sale(1, SaleResult::Cancelled));
        assert!(is_paid_on_chain(&books));
        assert_eq!(balance_and_debt(&books), (15 * COIN, 0));
    }
}

#[test]
fn holds_pauses_and_deposed_leaders_send_nothing() {
    let mut books = active(sample_settings());
    books.done(hold("a", true));
    assert_eq!(obstacle(&books), Some(NoSale::Held));
    books.done(hold("a", false));
    books.done(reserve_sale(1, "a"));
    let stale = AttemptSale { term: 0, sale_id: 1, attempt: 1 };
    let fenced = Rejection::Fenced { proposed: 0, written: 1 };
    books.refused(Body::AttemptSale(stale), fenced);
    books.done(reconcile_gateway(Paypal, books.now_ms, &["an unknown payment"]));
    books.invalid(attempt_sale(1, 1), "attempt");
    assert_eq!(books.view().payouts_paused().unwrap(), None);
    books.done(pause_gateway(Paypal, false));
    books.done(hold("a", true));
    assert_eq!(step(&books, 1), SaleStep::Cancel("the address is on hold"));
}

#[test]
fn two_returns_remove_the_destination_and_only_the_seller_is_notified() {
    let mut books = active(sample_settings());
    let follower = books.join(2);
    books.done(follow_address(&follower, "a"));
    books.done(add_contact(&follower, 1, Channel::Email, b"other"));
    books.done(confirm_contact(2, 1));
    sell(&mut books, 1, SaleResult::Failed);
    books.pass(DAY_MS);
    sell(&mut books, 2, SaleResult::Failed);
    assert!(is_paid_on_chain(&books));
    assert_eq!(books.warnings(1, books.now_ms), [SecurityEvent::DestinationRemoved]);
    books.pass(MINUTE_MS);
    let sales_told = |user| {
        let notices = books.view().user_notices(user, None, 100).unwrap();
        let facts = notices.into_iter().flat_map(|it| it.facts);
        Vec::from_iter(facts.filter(|it| it.provider != 0).map(|it| it.text))
    };
    assert_eq!(sales_told(1), ["14.31 USD"; 2]);
    assert!(sales_told(2).is_empty());
}

#[test]
fn a_sale_follows_the_approval_rules_of_payouts() {
    let settings = Settings {
        payout_approval_above_atomic: Some(COIN),
        payout_two_approvals: true,
        ..sample_settings()
    };
    let mut books = active(settings);
    books.done(create_user(2, "anna", Role::Cashier));
    books.done(create_user(3, "owner", Role::Owner));
    books.done(reserve_sale(1, "a"));
    books.author = "anna".into();
    books.done(approve_sale(1));
    books.refused(approve_sale(1), ApprovedBefore);
    books.invalid(attempt_sale(1, 1), "attempt");
    books.author = "bert".into();
    books.done(approve_sale(1));
    assert_eq!(step(&books, 1), SaleStep::Attempt(1));
    books.done(manage_user(2, Action::Suspend(true)));
    assert!(awaits_approval(&sale(&books, 1)));

    let mut looser = books.view().settings().unwrap().unwrap();
    looser.gateway.as_mut().unwrap().approval_above_minor += 1;
    books.done(log_in(3, CredentialKind::PanelSession, "panel"));
    books.author = "owner".into();
    books.refused(as_operator("panel", change_settings(looser)), ApprovalsWeakened);
}

#[test]
fn resealing_reaches_destinations_and_open_sales() {
    let mut books = active(sample_settings());
    books.done(reserve_sale(1, "a"));
    let after = b"\0\0\0\x02destination".to_vec();
    let value = Resealed {
        user_id: 1,
        before: sale(&books, 1).sealed_destination,
        after: after.clone(),
        fingerprint: Vec::new(),
    };
    books.done(Body::Reseal(Reseal { values: vec![value] }));
    assert_eq!(sale(&books, 1).sealed_destination, after);
    assert_eq!(books.view().user_totals().unwrap().sealing_keys[&2], 2);
    books.done(note_sale(1, SaleResult::Cancelled));
    assert_eq!(books.view().user_totals().unwrap().sealing_keys[&2], 1);
}

#[test]
fn a_sale_that_a_restore_lost_is_not_paid_again_and_its_key_is_not_reused() {
    let mut restored = active(sample_settings());
    let mut lost = restored.clone();
    lost.done(credit("a", 3 * COIN));
    sell(&mut lost, 1, SaleResult::Paid);
    let paid = sale(&lost, 1);

    restore(&mut restored);
    restored.done(confirm_destination("a", 7));
    assert_eq!(obstacle(&restored), Some(NoSale::Paused));
    restored.invalid(resume_payouts(), "paused");
    restored.done(reconcile_gateway(Paypal, lost.now_ms, &[]));
    restored.invalid(pause_gateway(Paypal, false), "paused");
    let named = restored.view().miner_of_key(&paid.key).unwrap();
    assert_eq!(named.as_deref(), Some("a"));
    let of_other = Sale { miner: "b".into(), ..paid.clone() };
    restored.invalid(record_sale(&of_other, State::Paid), "key");

    let mut unrecorded = restored.clone();
    for _ in 0..2 {
        restored.done(record_sale(&paid, State::Paid));
        assert_eq!(balance_and_debt(&restored), (0, paid.amount_atomic - 15 * COIN));
    }
    reconcile_and_resume(&mut restored);
    assert_eq!(obstacle(&restored), Some(NoSale::BelowMinimum));

    // A sale with the same ID, address and amount is still a different payment.
    reconcile_and_resume(&mut unrecorded);
    unrecorded.done(credit("a", 3 * COIN));
    unrecorded.done(reserve_sale(1, "a"));
    assert_eq!(sale(&unrecorded, 1).amount_atomic, paid.amount_atomic);
    assert_ne!(sale(&unrecorded, 1).key, paid.key);
}

#[test]
fn a_sale_that_was_open_in_the_backup_is_never_sent_again() {
    let mut books = active(sample_settings());
    books.done(reserve_sale(1, "a"));
    restore(&mut books);
    assert_eq!(sale(&books, 1).state(), State::Unknown);
    let mut listed = books.clone();
    listed.done(record_sale(&sale(&books, 1), State::Paid));
    assert_eq!(sale(&listed, 1).state(), State::Paid);
    assert_eq!(balance_and_debt(&listed), (0, 0));

    // Alternatively, the sale was returned during the lost period and the coins were paid on chain.
    pause_until_reconciled(&mut books);
    reconcile_payment(&mut books, "a", 15 * COIN);
    reconcile_and_resume(&mut books);
    books.invalid(attempt_sale(1, 1), "attempt");
    books.done(resolve_sale(1, State::Unknown, State::Returned));
    assert_eq!(balance_and_debt(&books), (0, 0));
    assert_eq!(books.view().accounts().unwrap().reconciled_atomic, 0);
}

#[test]
fn a_waiver_frees_only_on_chain_payouts_and_a_restore_drops_pending_destinations() {
    let mut books = pending(sample_settings());
    restore(&mut books);
    assert_eq!(obstacle(&books), Some(NoSale::NoDestination));
    books.done(waive_reconciliation(Paypal));
    books.invalid(resume_payouts(), "paused");
    books.done(waive_reconciliation(Stripe));
    books.done(resume_payouts());
    books.invalid(pause_gateway(Paypal, false), "paused");
}

#[test]
fn a_rewind_does_not_prolong_the_life_of_a_key() {
    let mut books = active(sample_settings());
    let true_ms = books.now_ms;
    books.pass(5 * DAY_MS);
    books.done(reserve_sale(1, "a"));
    books.done(attempt_sale(1, 1));
    books.now_ms = true_ms;
    books.done(Body::RewindTime(RewindTime { time_ms: true_ms, reason: "test".into() }));
    assert_eq!(sale(&books, 1).state(), State::Unknown);
}

/// Returns a backup from the first version that supports sales, with the destination of `a` in
/// effect.
fn older_backup() -> Books {
    let mut books = pending_in(SALES_VERSION, sample_settings());
    books.pass(DELAY_MS);
    books
}

fn withdraw_bought(amount_atomic: u64) -> Body {
    Body::MoveFunds(MoveFunds {
        from: Account::Bought.into(),
        to: Account::Mature.into(),
        miner: "operator".into(),
        amount_atomic,
        reason: "test".into(),
        allows_debt: false,
    })
}

fn pause_until_reconciled(books: &mut Books) {
    books.done(Body::PausePayouts(PausePayouts {
        paused: true,
        until_reconciled: true,
        reason: "test".into(),
        ..PausePayouts::default()
    }));
}

fn reconcile_payment(books: &mut Books, address: &str, amount_atomic: u64) {
    let spend = ExecutedSpend {
        tx_hash: vec![1; 32],
        block_hash: vec![2; 32],
        payees: vec![PaidTo { address: address.into(), amount_atomic }],
        ..ExecutedSpend::default()
    };
    books.done(Body::ReconcilePayouts(ReconcilePayouts {
        spend: Some(spend),
        is_complete: true,
        reason: "test".into(),
        ..ReconcilePayouts::default()
    }));
}

fn bought_and_reconciled(books: &Books) -> (u128, u128) {
    let accounts = books.view().accounts().unwrap();
    (accounts.bought_atomic, accounts.reconciled_atomic)
}

#[test]
fn a_restored_destination_is_reported_and_waits_again() {
    let mut books = older_backup();
    restore(&mut books);
    assert_eq!(books.warnings(1, books.now_ms), [SecurityEvent::DestinationRestored]);
    reconcile_and_resume(&mut books);
    books.pass(DELAY_MS - 1);
    assert_eq!(obstacle(&books), Some(NoSale::Pending));
    assert!(is_paid_on_chain(&books));

    let mut secured = books.clone();
    secured.log_in("v");
    let secure = Change::SecureAccount(b"\0\0\0\x01new".to_vec());
    secured.done(as_user("v", secure));
    assert_eq!(obstacle(&secured), Some(NoSale::NoDestination));
    books.pass(1);
    assert_eq!(obstacle(&books), None);
}

#[test]
fn a_lost_withdrawal_of_bought_coins_is_covered_from_them() {
    let mut books = older_backup();
    sell(&mut books, 1, SaleResult::Paid);
    let bought = sale(&books, 1).amount_atomic;
    restore(&mut books);
    pause_until_reconciled(&mut books);
    books.invalid(withdraw_bought(bought), "amount_atomic");
    reconcile_payment(&mut books, "operator", bought);
    assert_eq!(bought_and_reconciled(&books), (0, 0));
    assert!(!books.is_done(withdraw_bought(bought)));
}

#[test]
fn a_lost_withdrawal_that_the_reserve_covered_is_not_paid_again() {
    let mut books = older_backup();
    books.done(move_funds(Account::Deposits, Account::Reserve, 20 * COIN));
    sell(&mut books, 1, SaleResult::Paid);
    let bought = sale(&books, 1).amount_atomic;
    restore(&mut books);
    pause_until_reconciled(&mut books);
    reconcile_payment(&mut books, "operator", bought);
    books.done(withdraw_bought(bought));
    let operator = books.view().miner("operator").unwrap().unwrap();
    assert_eq!((operator.balance_atomic, operator.paid_atomic), (0, bought));
    let reserve_atomic = books.view().accounts().unwrap().reserve_atomic;
    assert_eq!(reserve_atomic, u128::from(20 * COIN));
}

#[test]
fn coins_of_a_sale_that_is_recorded_after_their_lost_withdrawal_are_retained() {
    let mut books = older_backup();
    let mut lost = books.clone();
    sell(&mut lost, 1, SaleResult::Paid);
    let paid = sale(&lost, 1);
    restore(&mut books);
    pause_until_reconciled(&mut books);
    reconcile_payment(&mut books, "operator", 10 * COIN);
    books.done(record_sale(&paid, State::Paid));
    let free = paid.amount_atomic - 10 * COIN;
    for to in [Account::Reserve, Account::FeesPplns] {
        books.invalid(move_funds(Account::Bought, to, free + 1), "amount_atomic");
    }
    books.invalid(withdraw_bought(free + 1), "amount_atomic");
    books.done(move_funds(Account::Bought, Account::Reserve, free));
    books.done(move_funds(Account::Bought, Account::Reconciled, 10 * COIN));
    assert_eq!(bought_and_reconciled(&books), (0, 0));
}

#[test]
fn a_restore_in_the_log_of_the_previous_version_keeps_its_effects() {
    let mut books = older_backup();
    sell(&mut books, 1, SaleResult::Paid);
    let bought = sale(&books, 1).amount_atomic;
    restore_with(&mut books, SALES_VERSION);
    assert_eq!(books.warnings(1, books.now_ms), []);
    assert!(books.view().is_paid_in_fiat("a").unwrap());
    pause_until_reconciled(&mut books);
    reconcile_payment(&mut books, "operator", bought);
    assert_eq!(bought_and_reconciled(&books), (bought.into(), bought.into()));
    books.invalid(move_funds(Account::Bought, Account::Reconciled, 1), "from");
    books.done(withdraw_bought(bought));
    let operator = books.view().miner("operator").unwrap().unwrap();
    assert_eq!(operator.balance_atomic, bought);
}

#[test]
fn sale_keys_keep_their_prefix_when_the_coin_moves_to_another_wallet() {
    let mut books = active(sample_settings());
    let prefix = books.view().sale_key_prefix().unwrap();
    books.done(Body::MoveWallet(MoveWallet {
        network: sample_settings().network,
        pool_address: "new pool".into(),
        defunct_payout_ids: Vec::new(),
        reason: "test".into(),
    }));
    assert_eq!(books.view().sale_key_prefix().unwrap(), prefix);
    books.done(Body::ReconcilePayouts(ReconcilePayouts {
        is_complete: true,
        reason: "test".into(),
        ..ReconcilePayouts::default()
    }));
    books.done(Body::PausePayouts(PausePayouts::default()));
    books.done(sample_price("USD", 1_000_000_000, books.now_ms));
    books.done(reserve_sale(1, "a"));
    assert!(sale(&books, 1).key.starts_with(&prefix));
}
