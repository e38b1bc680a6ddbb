//! Tests of destinations, approvals and restores for sales (guarantee P3: never paid in both fiat
//! and coins).

mod approvals;
mod closure;
mod downtime;
mod lost;
mod rejections;

use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_ledger::Rule;
use raftpool_ledger::command::Provider::{Paypal, Stripe};
use raftpool_ledger::command::SaleState as State;
use raftpool_ledger::sales::{Sale, SaleStep, awaits_approval};
use raftpool_ledger::schedule::Blocker;
use raftpool_ledger::testing::{move_miner_funds, set_paused};
use raftpool_ledger::users::DELAY_MS;

use super::fixture::*;

const COIN: u64 = 100_000_000;

pub fn credit(miner: &str, amount_atomic: u64) -> Body {
    move_miner_funds(Account::Deposits, Account::Mature, miner, amount_atomic)
}

/// Returns a ledger in which `a` has 15 coins at 1 USD each and a pending destination, set by
/// session `t`.
fn pending(settings: Settings) -> TestLedger {
    pending_in(raftpool_ledger::COMMAND_VERSION, settings)
}

pub fn pending_in(version: u32, settings: Settings) -> TestLedger {
    let mut ledger = TestLedger::established(version);
    ledger
        .apply_ok(change_settings(Settings { gateway: Some(sample_gateway().into()), ..settings }));
    ledger.apply_ok(credit("a", 15 * COIN));
    ledger.apply_ok(sample_price("USD", 1_000_000_000, ledger.now_ms));
    ledger.log_in("t");
    ledger.apply_ok(sample_destination("t", "a", Paypal, 7));
    ledger
}

fn active(settings: Settings) -> TestLedger {
    let mut ledger = pending(settings);
    ledger.apply_ok(sign_destination("a", 7));
    ledger.advance(DELAY_MS);
    ledger.log_in("u");
    ledger
}

fn sale(ledger: &TestLedger, id: u64) -> Sale {
    ledger.view().sale(id).unwrap().unwrap()
}

fn step(ledger: &TestLedger, id: u64) -> SaleStep {
    ledger.view().sale_step(&sale(ledger, id), ledger.now_ms).unwrap()
}

fn sale_blocker(ledger: &TestLedger) -> Option<Blocker> {
    ledger.view().sale_quote("a", ledger.now_ms).unwrap().err()
}

fn balance_and_debt(ledger: &TestLedger) -> (u64, u64) {
    let miner = ledger.view().miner("a").unwrap().unwrap();
    (miner.balance_atomic, miner.debt_atomic)
}

fn prepaid_atomic(ledger: &TestLedger) -> u64 {
    ledger.view().miner("a").unwrap().unwrap().prepaid_atomic
}

fn is_paid_on_chain(ledger: &TestLedger) -> bool {
    let payable = ledger.view().payable(1, 10).unwrap();
    payable.iter().any(|it| it.0 == "a")
}

fn sell(ledger: &mut TestLedger, id: u64, result: SaleResult) {
    ledger.apply_ok(reserve_sale(id, "a"));
    ledger.apply_ok(attempt_sale(id, 1));
    ledger.apply_ok(record_sale_result(id, result));
}

fn resume_payouts() -> Body {
    set_paused(false, "test")
}

fn restore(ledger: &mut TestLedger) {
    restore_with(ledger, raftpool_ledger::COMMAND_VERSION);
}

/// Simulates a restore by a binary that supports command version `version`.
fn restore_with(ledger: &mut TestLedger, version: u32) {
    ledger.now_ms += HOUR_MS;
    ledger.apply_ok(Body::RecordRestore(RecordRestore {
        version,
        reason: "test".into(),
        ..RecordRestore::default()
    }));
}

fn reconcile_and_resume(ledger: &mut TestLedger) {
    for provider in [Paypal, Stripe] {
        ledger.apply_ok(reconcile_gateway(provider, ledger.now_ms, &[]));
        ledger.apply_ok(pause_gateway(provider, false));
    }
    ledger.resume();
}

#[test]
fn a_destination_is_a_sensitive_change_that_securing_cancels() {
    let mut ledger = pending(sample_settings());
    assert_eq!(ledger.security_events(1, ledger.now_ms), [SecurityEvent::DestinationAwaited]);
    assert_eq!(sale_blocker(&ledger), Some(Blocker::Pending));
    ledger.assert_rejected(sample_destination("t", "b", Paypal, 8), NotOwned("b".into()));
    let mut later = ledger.clone();
    later.advance(10 * MINUTE_MS);
    later.assert_rejected(sample_destination("t", "a", Stripe, 8), StepUpNeeded);
    ledger.apply_ok(as_user("t", Change::SecureAccount(b"\0\0\0\x01new".to_vec())));
    ledger.advance(DELAY_MS);
    assert_eq!(sale_blocker(&ledger), Some(Blocker::NoDestination));
}

#[test]
fn losing_a_destination_cancels_the_unsent_sale_and_pays_on_chain() {
    let endings: [fn(&mut TestLedger); 5] = [
        |ledger| ledger.apply_ok(as_user("u", Change::RemoveDestination("a".into()))),
        |ledger| ledger.apply_ok(as_user("u", Change::UnfollowAddress("a".into()))),
        |ledger| ledger.apply_ok(as_user("u", Change::DeleteUser(true))),
        |ledger| ledger.apply_ok(change_settings(sample_settings())),
        |ledger| {
            let session = ledger.register(2);
            ledger.own(&session, "a");
        },
    ];
    for end in endings {
        let mut ledger = active(sample_settings());
        ledger.apply_ok(credit("b", COIN));
        assert_eq!(ledger.view().payable(1, 1).unwrap(), [("b".to_owned(), COIN)]);
        let due = ledger.view().due_sales(ledger.now_ms).unwrap();
        assert_eq!(Vec::from_iter(due.iter().map(|it| (&*it.miner, it.blocker))), [("a", None)]);
        ledger.apply_ok(reserve_sale(1, "a"));
        end(&mut ledger);
        assert!(matches!(step(&ledger, 1), SaleStep::Cancel(_)));
        ledger.assert_invalid(attempt_sale(1, 1), "attempt");
        ledger.apply_ok(record_sale_result(1, SaleResult::Cancelled));
        assert!(is_paid_on_chain(&ledger));
        assert_eq!(balance_and_debt(&ledger), (15 * COIN, 0));
    }
}

#[test]
fn holds_pauses_and_stale_terms_block_attempts() {
    let mut ledger = active(sample_settings());
    ledger.apply_ok(hold("a", true));
    assert_eq!(sale_blocker(&ledger), Some(Blocker::Held));
    ledger.apply_ok(hold("a", false));
    ledger.apply_ok(reserve_sale(1, "a"));
    let stale = AttemptSale { term: 0, sale_id: 1, attempt: 1 };
    let fenced = Rejection::Fenced { proposed: 0, written: 1 };
    ledger.assert_rejected(Body::AttemptSale(stale), fenced);
    ledger.apply_ok(reconcile_gateway(Paypal, ledger.now_ms, &["an unknown payment"]));
    ledger.assert_invalid(attempt_sale(1, 1), "attempt");
    assert_eq!(ledger.view().payouts_paused().unwrap(), None);
    ledger.apply_ok(pause_gateway(Paypal, false));
    ledger.apply_ok(hold("a", true));
    assert_eq!(step(&ledger, 1), SaleStep::Cancel("the address is on hold"));
}

#[test]
fn two_returns_remove_the_destination_and_only_the_seller_is_notified() {
    let mut ledger = active(sample_settings());
    let follower = ledger.register(2);
    ledger.apply_ok(follow_address(&follower, "a"));
    ledger.apply_ok(add_contact(&follower, 1, Channel::Email, b"other"));
    ledger.apply_ok(confirm_contact(2, 1));
    sell(&mut ledger, 1, SaleResult::Failed);
    ledger.advance(DAY_MS);
    sell(&mut ledger, 2, SaleResult::Failed);
    assert!(is_paid_on_chain(&ledger));
    assert_eq!(ledger.security_events(1, ledger.now_ms), [SecurityEvent::DestinationRemoved]);
    ledger.advance(MINUTE_MS);
    let notified_sales = |user| {
        let notifications = ledger.view().user_notifications(user, None, 100).unwrap();
        let events = notifications.into_iter().flat_map(|it| it.facts);
        Vec::from_iter(
            events.filter(|it| it.kind() == NotificationKind::PayoutFailed).map(|it| it.text),
        )
    };
    assert_eq!(notified_sales(1), ["14.31 USD"; 2]);
    assert!(notified_sales(2).is_empty());
}

#[test]
fn a_payment_between_two_returns_keeps_the_destination() {
    let mut ledger = active(sample_settings());
    for (id, result) in (1..).zip([SaleResult::Failed, SaleResult::Paid, SaleResult::Failed]) {
        ledger.apply_ok(credit("a", 10 * COIN));
        sell(&mut ledger, id, result);
        ledger.advance(DAY_MS);
    }
    assert_eq!(sale_blocker(&ledger), None);
}

#[test]
fn an_attempted_sale_is_no_longer_due_and_its_retry_ignores_the_daily_limit() {
    let mut ledger = active(sample_settings());
    let due = |ledger: &TestLedger| ledger.view().due_sales(ledger.now_ms).unwrap().len();
    ledger.apply_ok(reserve_sale(1, "a"));
    assert_eq!(due(&ledger), 1);
    ledger.apply_ok(attempt_sale(1, 1));
    // The same amount does not fit into this limit again, but the provider may have paid it.
    let gateway =
        GatewaySettings { max_minor: 2_000, daily_limit_minor: 2_000, ..sample_gateway() };
    let settings = Settings { gateway: Some(gateway.into()), ..sample_settings() };
    ledger.apply_ok(change_settings(settings));
    assert_eq!(ledger.view().daily_sales_minor(ledger.now_ms).unwrap(), 1_470);
    assert_eq!((due(&ledger), step(&ledger, 1)), (0, SaleStep::Attempt(2)));
}

#[test]
fn a_returned_or_expired_sale_cannot_be_approved() {
    let mut expired =
        active(Settings { payout_approval_above_atomic: Some(COIN), ..sample_settings() });
    expired.apply_ok(reserve_sale(1, "a"));
    let mut returned = expired.clone();
    returned.apply_ok(resolve_sale(1, State::Reserved, State::Returned));
    expired.advance(DAY_MS);
    for mut ledger in [returned, expired] {
        ledger.assert_invalid(approve_sale(1), "sale_id");
    }
}

#[test]
fn a_sale_follows_the_approval_rules_of_payouts() {
    let settings = Settings {
        payout_approval_above_atomic: Some(COIN),
        payout_two_approvals: true,
        ..sample_settings()
    };
    let mut ledger = active(settings);
    ledger.apply_ok(create_user(2, "anna", Role::Cashier));
    ledger.apply_ok(create_user(3, "owner", Role::Owner));
    ledger.apply_ok(reserve_sale(1, "a"));
    ledger.author = "anna".into();
    ledger.apply_ok(approve_sale(1));
    ledger.assert_rejected(approve_sale(1), AlreadyApproved);
    ledger.assert_invalid(attempt_sale(1, 1), "attempt");
    ledger.author = "bert".into();
    ledger.apply_ok(approve_sale(1));
    assert_eq!(step(&ledger, 1), SaleStep::Attempt(1));
    ledger.apply_ok(manage_user(2, Action::Suspend(true)));
    assert!(awaits_approval(&sale(&ledger, 1)));

    let mut looser = ledger.view().settings().unwrap().unwrap();
    looser.gateway.as_mut().unwrap().approval_above_minor += 1;
    ledger.apply_ok(log_in(3, CredentialKind::PanelSession, "panel"));
    ledger.author = "owner".into();
    ledger.assert_rejected(as_operator("panel", change_settings(looser)), ApprovalsWeakened);
}

#[test]
fn resealing_covers_destinations_and_open_sales() {
    let mut ledger = active(sample_settings());
    ledger.apply_ok(reserve_sale(1, "a"));
    let after = b"\0\0\0\x02destination".to_vec();
    let value = Resealed {
        user_id: 1,
        before: sale(&ledger, 1).sealed_destination,
        after: after.clone(),
        fingerprint: Vec::new(),
    };
    ledger.apply_ok(Body::Reseal(Reseal { values: vec![value] }));
    assert_eq!(sale(&ledger, 1).sealed_destination, after);
    assert_eq!(ledger.view().user_totals().unwrap().sealing_keys[&2], 2);
    ledger.apply_ok(record_sale_result(1, SaleResult::Cancelled));
    assert_eq!(ledger.view().user_totals().unwrap().sealing_keys[&2], 1);
}

#[test]
fn sale_lost_in_a_restore_is_not_repaid_and_its_key_is_not_reused() {
    let mut restored = active(sample_settings());
    let mut lost = restored.clone();
    lost.apply_ok(credit("a", 3 * COIN));
    sell(&mut lost, 1, SaleResult::Paid);
    let paid = sale(&lost, 1);

    restore(&mut restored);
    restored.apply_ok(confirm_destination("a", 7));
    assert_eq!(sale_blocker(&restored), Some(Blocker::Paused));
    restored.assert_invalid(resume_payouts(), "paused");
    restored.apply_ok(reconcile_gateway(Paypal, lost.now_ms, &[]));
    restored.assert_invalid(pause_gateway(Paypal, false), "paused");
    let named = restored.view().miner_of_key(&paid.key).unwrap();
    assert_eq!(named.as_deref(), Some("a"));
    let other_miners_sale = Sale { miner: "b".into(), ..paid.clone() };
    restored.assert_invalid(record_sale(&other_miners_sale, State::Paid), "key");

    let mut unrecorded = restored.clone();
    for _ in 0..2 {
        restored.apply_ok(record_sale(&paid, State::Paid));
        assert_eq!(balance_and_debt(&restored), (0, 0));
        assert_eq!(prepaid_atomic(&restored), paid.amount_atomic - 15 * COIN);
    }
    reconcile_and_resume(&mut restored);
    assert_eq!(sale_blocker(&restored), Some(Blocker::BelowMinimum));

    // A sale with the same ID, address and amount is still a different payment.
    reconcile_and_resume(&mut unrecorded);
    unrecorded.apply_ok(credit("a", 3 * COIN));
    unrecorded.apply_ok(reserve_sale(1, "a"));
    assert_eq!(sale(&unrecorded, 1).amount_atomic, paid.amount_atomic);
    assert_ne!(sale(&unrecorded, 1).key, paid.key);
}

#[test]
fn a_sale_that_was_open_in_the_backup_is_never_sent_again() {
    let mut ledger = active(sample_settings());
    ledger.apply_ok(reserve_sale(1, "a"));
    restore(&mut ledger);
    assert_eq!(sale(&ledger, 1).state(), State::Unknown);
    let mut listed = ledger.clone();
    listed.apply_ok(record_sale(&sale(&ledger, 1), State::Paid));
    assert_eq!(sale(&listed, 1).state(), State::Paid);
    assert_eq!(balance_and_debt(&listed), (0, 0));

    // Alternatively, the sale was returned during the lost period and the coins were paid on chain.
    pause_until_reconciled(&mut ledger);
    reconcile_payment(&mut ledger, "a", 15 * COIN);
    reconcile_and_resume(&mut ledger);
    ledger.assert_invalid(attempt_sale(1, 1), "attempt");
    ledger.apply_ok(resolve_sale(1, State::Unknown, State::Returned));
    assert_eq!(balance_and_debt(&ledger), (0, 0));
    assert_eq!(ledger.view().accounts().unwrap().reconciled_atomic, 0);
}

#[test]
fn waiver_unblocks_only_payouts_and_restore_drops_pending_destinations() {
    let mut ledger = pending(sample_settings());
    restore(&mut ledger);
    assert_eq!(sale_blocker(&ledger), Some(Blocker::NoDestination));
    ledger.apply_ok(waive_reconciliation(Paypal));
    ledger.assert_invalid(resume_payouts(), "paused");
    ledger.apply_ok(waive_reconciliation(Stripe));
    ledger.resume();
    ledger.assert_invalid(pause_gateway(Paypal, false), "paused");
}

#[test]
fn rewind_does_not_extend_an_idempotency_keys_lifetime() {
    let mut ledger = active(sample_settings());
    let true_ms = ledger.now_ms;
    ledger.advance(5 * DAY_MS);
    ledger.apply_ok(reserve_sale(1, "a"));
    ledger.apply_ok(attempt_sale(1, 1));
    ledger.now_ms = true_ms;
    ledger.apply_ok(Body::RewindTime(RewindTime { time_ms: true_ms, reason: "test".into() }));
    assert_eq!(sale(&ledger, 1).state(), State::Unknown);
}

/// Returns a backup from the first version that supports sales, with the destination of `a` in
/// effect.
fn older_backup() -> TestLedger {
    let mut ledger = pending_in(Rule::Sales.version(), sample_settings());
    ledger.advance(DELAY_MS);
    ledger
}

fn withdraw_bought(amount_atomic: u64) -> Body {
    move_miner_funds(Account::Bought, Account::Mature, "operator", amount_atomic)
}

fn pause_until_reconciled(ledger: &mut TestLedger) {
    ledger.apply_ok(Body::PausePayouts(PausePayouts {
        paused: true,
        until_reconciled: true,
        reason: "test".into(),
        ..PausePayouts::default()
    }));
}

fn reconcile_payment(ledger: &mut TestLedger, address: &str, amount_atomic: u64) {
    let spend = ExecutedSpend {
        tx_hash: vec![1; 32],
        block_hash: vec![2; 32],
        payees: vec![PaidTo { address: address.into(), amount_atomic }],
        ..ExecutedSpend::default()
    };
    ledger.apply_ok(Body::ReconcilePayouts(ReconcilePayouts {
        spend: Some(spend),
        is_complete: true,
        reason: "test".into(),
        ..ReconcilePayouts::default()
    }));
}

fn bought_and_reconciled(ledger: &TestLedger) -> (u128, u128) {
    let accounts = ledger.view().accounts().unwrap();
    (accounts.bought_atomic, accounts.reconciled_atomic)
}

#[test]
fn restored_destination_is_reported_and_delayed_again() {
    let mut ledger = older_backup();
    restore(&mut ledger);
    assert_eq!(ledger.security_events(1, ledger.now_ms), [SecurityEvent::DestinationRestored]);
    reconcile_and_resume(&mut ledger);
    ledger.advance(DELAY_MS - 1);
    assert_eq!(sale_blocker(&ledger), Some(Blocker::Pending));
    assert!(!is_paid_on_chain(&ledger));

    let mut secured = ledger.clone();
    secured.log_in("v");
    let secure = Change::SecureAccount(b"\0\0\0\x01new".to_vec());
    secured.apply_ok(as_user("v", secure));
    assert_eq!(sale_blocker(&secured), Some(Blocker::NoDestination));
    ledger.advance(1);
    assert_eq!(sale_blocker(&ledger), None);
}

#[test]
fn lost_withdrawal_of_bought_coins_is_charged_to_bought_coins() {
    let mut ledger = older_backup();
    sell(&mut ledger, 1, SaleResult::Paid);
    let bought = sale(&ledger, 1).amount_atomic;
    restore(&mut ledger);
    pause_until_reconciled(&mut ledger);
    ledger.assert_invalid(withdraw_bought(bought), "amount_atomic");
    reconcile_payment(&mut ledger, "operator", bought);
    assert_eq!(bought_and_reconciled(&ledger), (0, 0));
    assert!(!ledger.try_apply(withdraw_bought(bought)));
}

#[test]
fn a_lost_withdrawal_that_the_reserve_covered_is_not_paid_again() {
    let mut ledger = older_backup();
    ledger.apply_ok(move_funds(Account::Deposits, Account::Reserve, 20 * COIN));
    sell(&mut ledger, 1, SaleResult::Paid);
    let bought = sale(&ledger, 1).amount_atomic;
    restore(&mut ledger);
    pause_until_reconciled(&mut ledger);
    reconcile_payment(&mut ledger, "operator", bought);
    ledger.apply_ok(withdraw_bought(bought));
    let operator = ledger.view().miner("operator").unwrap().unwrap();
    assert_eq!((operator.balance_atomic, operator.paid_atomic), (0, bought));
    let reserve_atomic = ledger.view().accounts().unwrap().reserve_atomic;
    assert_eq!(reserve_atomic, u128::from(20 * COIN));
}

#[test]
fn sale_recorded_after_a_lost_withdrawal_retains_its_coins() {
    let mut ledger = older_backup();
    let mut lost = ledger.clone();
    sell(&mut lost, 1, SaleResult::Paid);
    let paid = sale(&lost, 1);
    restore(&mut ledger);
    pause_until_reconciled(&mut ledger);
    reconcile_payment(&mut ledger, "operator", 10 * COIN);
    ledger.apply_ok(record_sale(&paid, State::Paid));
    let free = paid.amount_atomic - 10 * COIN;
    for to in [Account::Reserve, Account::FeesPplns] {
        ledger.assert_invalid(move_funds(Account::Bought, to, free + 1), "amount_atomic");
    }
    ledger.assert_invalid(withdraw_bought(free + 1), "amount_atomic");
    ledger.apply_ok(move_funds(Account::Bought, Account::Reserve, free));
    ledger.apply_ok(move_funds(Account::Bought, Account::Reconciled, 10 * COIN));
    assert_eq!(bought_and_reconciled(&ledger), (0, 0));
}

#[test]
fn restore_logged_by_the_previous_version_keeps_its_old_effects() {
    let mut ledger = older_backup();
    sell(&mut ledger, 1, SaleResult::Paid);
    let bought = sale(&ledger, 1).amount_atomic;
    restore_with(&mut ledger, Rule::Sales.version());
    assert_eq!(ledger.security_events(1, ledger.now_ms), []);
    assert!(ledger.view().is_paid_in_fiat("a").unwrap());
    pause_until_reconciled(&mut ledger);
    reconcile_payment(&mut ledger, "operator", bought);
    assert_eq!(bought_and_reconciled(&ledger), (bought.into(), bought.into()));
    ledger.assert_invalid(move_funds(Account::Bought, Account::Reconciled, 1), "from");
    ledger.apply_ok(withdraw_bought(bought));
    let operator = ledger.view().miner("operator").unwrap().unwrap();
    assert_eq!(operator.balance_atomic, bought);
}

#[test]
fn sale_keys_keep_their_prefix_when_the_coin_moves_to_another_wallet() {
    let mut ledger = active(sample_settings());
    let prefix = ledger.view().sale_key_prefix().unwrap();
    ledger.apply_ok(Body::MoveWallet(MoveWallet {
        network: sample_settings().network,
        pool_address: "new pool".into(),
        defunct_payout_ids: Vec::new(),
        reason: "test".into(),
    }));
    assert_eq!(ledger.view().sale_key_prefix().unwrap(), prefix);
    ledger.apply_ok(Body::ReconcilePayouts(ReconcilePayouts {
        is_complete: true,
        reason: "test".into(),
        ..ReconcilePayouts::default()
    }));
    ledger.resume();
    ledger.apply_ok(sample_price("USD", 1_000_000_000, ledger.now_ms));
    ledger.apply_ok(reserve_sale(1, "a"));
    assert!(sale(&ledger, 1).key.starts_with(&prefix));
}
