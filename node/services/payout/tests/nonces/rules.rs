//! Operator rules: approvals, holds, per-miner thresholds, the daily limit, the network fee payer
//! and abandoning a payout.

use raftpool_base::time::DAY_MS;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Account, ApprovePayout, CredentialKind, HoldAddress, NetworkFeePayer, RejectPayout, Role,
    SecondFactorRule, SetMinerPreferences, Settings,
};
use raftpool_ledger::testing::{
    abandon_payout, as_operator, create_user, log_in, move_miner_funds, request_payout, sweep,
};
use raftpool_ledger::view::PayoutStatus;
use raftpool_ledger::{Outcome, Rejection};
use raftpool_payout::testing::PayoutDriver;
use raftpool_payout::{AlarmKind, LeftOutReason, PayoutStep};
use raftpool_payout_testkit::Node;
use raftpool_xelis_chain::SubmitTransactionResponse as Response;

use super::chain::Tx;
use super::fixtures::{miner, settings};
use super::harness::{PayoutFixture, assert_waiting};

pub(super) const AMOUNT: u64 = 500_000;

pub(super) fn fixture_with_balance(settings: Settings) -> PayoutFixture {
    let fixture = PayoutFixture::with(settings);
    fixture.credit(&miner(1), AMOUNT);
    fixture
}

pub(super) fn reason() -> String {
    "by the test".into()
}

pub(super) fn approve(fixture: &PayoutFixture, payout_id: u64) -> Outcome {
    let reason = reason();
    fixture.propose(Body::ApprovePayout(ApprovePayout { payout_id, reason }))
}

fn reject(fixture: &PayoutFixture, payout_id: u64) -> Outcome {
    let reason = reason();
    fixture.propose(Body::RejectPayout(RejectPayout { payout_id, reason }))
}

fn abandon(fixture: &PayoutFixture, payout_id: u64) -> Outcome {
    propose_abandon(fixture, payout_id, false)
}

/// Abandons a payout whose nonce is not known to be used, as an operator can by force.
fn abandon_by_force(fixture: &PayoutFixture, payout_id: u64) -> Outcome {
    propose_abandon(fixture, payout_id, true)
}

fn propose_abandon(fixture: &PayoutFixture, payout_id: u64, keeps_nonce: bool) -> Outcome {
    fixture.propose(abandon_payout(payout_id, &reason(), keeps_nonce))
}

pub(super) fn hold(fixture: &PayoutFixture, number: u64, is_held: bool) {
    let miner = miner(number);
    let reason = reason();
    let hold = HoldAddress { miner, is_held, reason, ..HoldAddress::default() };
    assert_eq!(fixture.propose(Body::HoldAddress(hold)), Outcome::Done);
}

pub(super) fn set_threshold(fixture: &PayoutFixture, number: u64, payout_threshold_atomic: u64) {
    let preferences = SetMinerPreferences {
        miner: miner(number),
        payout_threshold_atomic,
        reason: reason(),
        ..SetMinerPreferences::default()
    };
    let outcome = fixture.propose(Body::SetMinerPreferences(preferences));
    assert_eq!(outcome, Outcome::Done);
}

/// Steps and mines until the driver has been idle for a while.
pub(super) async fn run_until_idle(fixture: &PayoutFixture, driver: &mut Node<PayoutDriver>) {
    let mut idle_steps = 0;
    while idle_steps < 60 {
        if driver.step().await.acted() {
            idle_steps = 0
        } else {
            idle_steps += 1;
            fixture.mine(1);
            fixture.clock.advance(100);
        }
    }
}

#[tokio::test]
async fn payout_above_limit_is_signed_only_after_approval() {
    let fixture = fixture_with_balance(Settings {
        payout_approval_above_atomic: Some(AMOUNT - 1),
        ..settings()
    });
    let mut driver = fixture.driver();
    assert!(driver.step().await.acted());
    for _ in 0..5 {
        assert_waiting(&driver.step().await, "is awaiting operator approval");
    }
    assert_eq!(driver.alarms(), [AlarmKind::ApprovalWanted]);
    assert!(!driver.alarms.list()[0].detail.contains("count together"));
    assert_eq!(fixture.wallet.lock().builds, 0);
    // The next leader also waits for approval.
    fixture.next_term();
    let mut driver = fixture.driver();
    assert_waiting(&driver.step().await, "is awaiting operator approval");
    assert_eq!(approve(&fixture, 1), Outcome::Done);
    fixture.finish(&mut driver).await;
    assert_eq!(driver.alarms(), []);
    let approval = fixture.confirmed()[0].approval.clone();
    assert_eq!(approval.map(|approval| approval.author), Some("test".into()));
}

#[tokio::test]
async fn earnings_are_paid_at_once_and_funds_moved_in_the_panel_after_two_days() {
    let operator_second_factor = SecondFactorRule::Optional.into();
    let fixture = fixture_with_balance(Settings { operator_second_factor, ..settings() });
    fixture.credit(&miner(2), 5 * AMOUNT);
    fixture.apply(create_user(1, "test", Role::Owner));
    fixture.apply(log_in(1, CredentialKind::PanelSession, "session"));
    for (from, to, number, amount) in [
        (Account::Mature, Account::Reserve, 2, 5 * AMOUNT),
        (Account::Reserve, Account::Mature, 1, 2 * AMOUNT),
        (Account::Reserve, Account::Mature, 3, 3 * AMOUNT),
    ] {
        fixture.apply(as_operator("session", move_miner_funds(from, to, &miner(number), amount)));
    }
    // The network fee is far less than `AMOUNT`.
    let received = || [1, 3].map(|number| fixture.executed_to(&miner(number)).div_ceil(AMOUNT));
    let mut driver = fixture.driver();
    fixture.finish(&mut driver).await;
    assert_eq!((received(), driver.alarms()), ([1, 0], vec![]));
    let left_out = driver.queries().simulate().await.unwrap().left_out;
    assert!(matches!(left_out[0].reason, LeftOutReason::Moved { .. }), "{left_out:?}");

    fixture.clock.advance(2 * DAY_MS);
    fixture.apply(sweep());
    fixture.finish(&mut driver).await;
    assert_eq!(received(), [3, 3]);
}

#[tokio::test]
async fn approval_alarm_names_the_cumulative_period_even_after_its_end() {
    let fixture = fixture_with_balance(Settings {
        payout_approval_above_atomic: Some(AMOUNT),
        payout_two_approvals: true,
        operator_second_factor: SecondFactorRule::Optional.into(),
        ..settings()
    });
    fixture.apply(create_user(1, "test", Role::Owner));
    fixture.apply(log_in(1, CredentialKind::PanelSession, "session"));
    fixture.apply(as_operator("session", request_payout(&miner(1))));
    let mut driver = fixture.driver();
    fixture.finish(&mut driver).await;
    fixture.credit(&miner(2), AMOUNT);
    for _ in 0..2 {
        run_until_idle(&fixture, &mut driver).await;
        assert_eq!(driver.alarms(), [AlarmKind::ApprovalWanted]);
        assert!(driver.alarms.list()[0].detail.contains("count together"));
        fixture.clock.advance(DAY_MS);
    }
}

#[tokio::test]
async fn requested_balance_below_the_threshold_is_paid_once_and_dust_delays_nobody() {
    let fixture =
        fixture_with_balance(Settings { payout_threshold_atomic: 2 * AMOUNT, ..settings() });
    fixture.credit(&miner(2), AMOUNT);
    fixture.credit(&miner(3), 5);
    for number in [1, 3] {
        assert_eq!(fixture.propose(request_payout(&miner(number))), Outcome::Done);
    }
    let mut driver = fixture.driver();
    run_until_idle(&fixture, &mut driver).await;
    let received = fixture.executed_to(&miner(1));
    assert!((AMOUNT * 9 / 10..AMOUNT).contains(&received), "{received}");

    fixture.credit(&miner(1), AMOUNT);
    fixture.clock.advance(DAY_MS);
    run_until_idle(&fixture, &mut driver).await;
    assert_eq!([1, 2, 3].map(|number| fixture.executed_to(&miner(number))), [received, 0, 0]);
    assert_eq!(driver.alarms(), []);
    fixture.check_ledger();
}

#[tokio::test]
async fn payout_at_limit_needs_no_approval() {
    let fixture =
        fixture_with_balance(Settings { payout_approval_above_atomic: Some(AMOUNT), ..settings() });
    fixture.finish(&mut fixture.driver()).await;
    assert_eq!(fixture.confirmed().len(), 1);
}

#[tokio::test]
async fn rejected_payout_is_refunded_and_not_retried_immediately() {
    let fixture =
        fixture_with_balance(Settings { payout_approval_above_atomic: Some(0), ..settings() });
    let mut driver = fixture.driver();
    driver.step().await;
    assert_eq!(reject(&fixture, 1), Outcome::Done);
    assert_eq!(fixture.miner(&miner(1)).balance_atomic, AMOUNT);
    for _ in 0..5 {
        assert_waiting(&driver.step().await, "payout 1 was rejected: by the test");
    }
    assert_eq!((fixture.payouts().len(), driver.alarms()), (1, vec![]));
    fixture.pause(false);
    assert!(driver.step().await.acted());
    assert_eq!(approve(&fixture, 2), Outcome::Done);
    fixture.finish(&mut driver).await;
}

#[tokio::test]
async fn daily_limit_defers_remainder_to_following_days() {
    let limit = 1_200_000;
    let fixture = fixture_with_balance(Settings { payout_daily_limit_atomic: limit, ..settings() });
    fixture.credit(&miner(4), AMOUNT);
    fixture.credit(&miner(2), AMOUNT - 1);
    let mut driver = fixture.driver();
    run_until_idle(&fixture, &mut driver).await;
    let paid = |number| fixture.miner(&miner(number)).paid_atomic;
    assert!(paid(1) > 0 && paid(2) > 0);
    let debits: u64 = fixture.payouts()[0].payees.iter().map(|p| p.debit_atomic).sum();
    assert_eq!(debits, limit, "the last one is paid in part");
    assert_waiting(&driver.step().await, "the limit resets at midnight UTC");
    assert_eq!(fixture.payouts().len(), 1);
    fixture.clock.advance(DAY_MS);
    fixture.finish(&mut driver).await;
    assert_eq!(fixture.confirmed().len(), 2);
}

#[tokio::test]
async fn partial_payment_must_reach_miner_threshold_or_half_of_the_daily_limit() {
    let limit = 1_200_000;
    let fixture = fixture_with_balance(Settings { payout_daily_limit_atomic: limit, ..settings() });
    fixture.credit(&miner(4), AMOUNT);
    fixture.credit(&miner(2), AMOUNT - 1);
    set_threshold(&fixture, 2, AMOUNT / 2);
    let mut driver = fixture.driver();
    run_until_idle(&fixture, &mut driver).await;
    let paid = |number| fixture.miner(&miner(number)).paid_atomic;
    assert_eq!((paid(1) > 0, paid(2)), (true, 0));
    fixture.clock.advance(DAY_MS);
    run_until_idle(&fixture, &mut driver).await;
    assert!(paid(2) > 0);
    // A threshold above the daily limit is paid in instalments of half of it.
    fixture.credit(&miner(3), 3 * limit);
    set_threshold(&fixture, 3, 2 * limit);
    run_until_idle(&fixture, &mut driver).await;
    let first = &fixture.payouts()[0].payees[0];
    assert_eq!((&first.address, first.debit_atomic), (&miner(3), limit / 2));
    fixture.check_ledger();
}

#[tokio::test]
async fn pool_paid_network_fee_requires_enough_pool_fees() {
    let by_pool = Settings { network_fee_payer: NetworkFeePayer::Pool.into(), ..settings() };
    let fixture = fixture_with_balance(by_pool.clone());
    let mut driver = fixture.driver();
    for _ in 0..5 {
        assert_waiting(&driver.step().await, "the pool pays the network fee");
    }
    assert_eq!(driver.alarms(), [AlarmKind::PoolFeesTooLow]);
    assert!(fixture.payouts().is_empty());

    let fixture = PayoutFixture::with(Settings { solo_fee_bps: 1_000, ..by_pool });
    fixture.credit(&miner(1), AMOUNT);
    let mut driver = fixture.driver();
    fixture.finish(&mut driver).await;
    let paid = fixture.miner(&miner(1));
    let earned = AMOUNT - AMOUNT / 10;
    assert_eq!((paid.paid_atomic, paid.network_fees_atomic), (earned, 0));
    let accounts = fixture.view(|view| view.accounts());
    // The estimate is 110, the fee 10% more, and the budget was 220.
    assert_eq!(accounts.network_fees_pool_atomic, 121);
    assert_eq!(accounts.pool_fees_atomic(), u128::from(AMOUNT / 10) - 121);
    assert_eq!(accounts.fee_budget_atomic, 0);
}

#[tokio::test]
async fn held_address_is_skipped_and_others_are_paid() {
    let fixture = fixture_with_balance(settings());
    fixture.credit(&miner(2), AMOUNT);
    hold(&fixture, 1, true);
    let mut driver = fixture.driver();
    fixture.finish(&mut driver).await;
    assert_eq!(fixture.miner(&miner(1)).balance_atomic, AMOUNT);
    assert!(fixture.miner(&miner(2)).paid_atomic > 0);
    hold(&fixture, 1, false);
    fixture.clock.advance(1_000);
    fixture.finish(&mut driver).await;
    assert!(fixture.miner(&miner(1)).paid_atomic > 0);
}

#[tokio::test]
async fn hold_after_reservation_replans_payout_without_payee() {
    let fixture = fixture_with_balance(settings());
    fixture.credit(&miner(2), AMOUNT);
    let mut driver = fixture.driver();
    driver.step().await;
    hold(&fixture, 1, true);
    let step = driver.step().await;
    assert!(matches!(step, PayoutStep::Released { .. }), "{step:?}");
    fixture.finish(&mut driver).await;
    assert_eq!(fixture.miner(&miner(1)).paid_atomic, 0);
    assert!(fixture.miner(&miner(2)).paid_atomic > 0);
}

#[tokio::test]
async fn held_payee_rejected_by_wallet_is_not_retried() {
    let mut fixture = fixture_with_balance(settings());
    fixture.config.payee_quarantine = std::time::Duration::ZERO;
    fixture.wallet.lock().rejected_payees.insert(miner(1));
    let mut driver = fixture.driver();
    driver.run_steps(4).await;
    hold(&fixture, 1, true);
    run_until_idle(&fixture, &mut driver).await;
    let tried = fixture.payouts().len();
    run_until_idle(&fixture, &mut driver).await;
    assert_eq!(fixture.payouts().len(), tried);
    assert_waiting(&driver.step().await, "no balance has reached the payout threshold");
}

#[tokio::test]
async fn miner_threshold_applies_after_the_network_fee() {
    let fixture = fixture_with_balance(settings());
    fixture.credit(&miner(2), AMOUNT);
    set_threshold(&fixture, 1, AMOUNT + 1);
    let mut driver = fixture.driver();
    fixture.finish(&mut driver).await;
    assert_eq!(fixture.miner(&miner(1)).paid_atomic, 0);
    fixture.clock.advance(1_000);
    // The fee budget is 220, so one unit is missing.
    fixture.credit(&miner(1), 220);
    assert_waiting(&driver.step().await, "after the network fee");
    let reason = LeftOutReason::BelowThreshold { threshold_atomic: AMOUNT + 221 };
    assert_eq!(driver.queries().simulate().await.unwrap().left_out[0].reason, reason);
    fixture.credit(&miner(1), 1);
    fixture.finish(&mut driver).await;
    assert_eq!(fixture.executed_to(&miner(1)), AMOUNT + 1);
}

/// Creates a signed payout whose nonce a foreign transaction has used, as confirmed by enough
/// observations.
async fn payout_with_stolen_nonce() -> (PayoutFixture, Node<PayoutDriver>) {
    let fixture = fixture_with_balance(settings());
    // Fund the foreign spend, so that the pool stays solvent.
    fixture.chain.lock().mine_for_pool(10_000);
    fixture.mine_to_stability();
    let mut driver = fixture.driver();
    driver.step().await;
    driver.step().await;
    fixture.chain.lock().foreign_spend();
    let nonce = |driver: &Node<PayoutDriver>| driver.queries().nonce();
    driver.step().await;
    assert!(!nonce(&driver).unwrap().is_used_by_another);
    fixture.mine_to_stability();
    driver.step().await;
    assert!(!nonce(&driver).unwrap().is_used_by_another, "seen once only");
    driver.run_steps(3).await;
    let info = nonce(&driver).unwrap();
    assert!(info.is_used_by_another, "{info:?}");
    assert_eq!((info.payout_id, info.nonce, info.stable_nonce), (1, 0, 1));
    (fixture, driver)
}

#[tokio::test]
async fn abandoned_payout_with_used_nonce_is_repaid_with_next_nonce() {
    let (fixture, mut driver) = payout_with_stolen_nonce().await;
    assert_eq!(abandon(&fixture, 1), Outcome::Done);
    assert_eq!(fixture.miner(&miner(1)).balance_atomic, AMOUNT);
    fixture.clock.advance(1_000);
    fixture.pause(false);
    fixture.finish(&mut driver).await;
    assert_eq!(driver.alarms(), []);
    assert_eq!(fixture.confirmed()[0].nonce, 1);
    driver.step().await;
    assert!(driver.queries().nonce().is_none());
    let abandoned = &fixture.payouts()[1];
    assert!(matches!(abandoned.status, PayoutStatus::Abandoned { .. }));
}

#[tokio::test]
async fn abandon_requires_paused_payouts() {
    let (fixture, _) = payout_with_stolen_nonce().await;
    fixture.pause(false);
    let rejected = Outcome::Rejected(Rejection::PayoutsNotPaused);
    assert_eq!(abandon(&fixture, 1), rejected);
}

fn assert_stopped(step: &PayoutStep) {
    assert!(matches!(step, PayoutStep::Stopped { .. }), "{step:?}");
}

/// Force-abandons a payout whose transaction the chain rejects, and returns that transaction.
async fn force_abandoned_payout() -> (PayoutFixture, Tx) {
    let mut fixture = fixture_with_balance(settings());
    fixture.config.variants_max = 1;
    fixture.chain.lock().rejected_salts.insert(1);
    let mut driver = fixture.driver();
    driver.run_steps(8).await;
    assert_eq!(driver.alarms(), [AlarmKind::VariantsExhausted]);
    let bytes = fixture.open_payout().unwrap().variants[0].tx.clone();
    fixture.pause(true);
    assert_eq!(abandon_by_force(&fixture, 1), Outcome::Done);
    assert_eq!(fixture.miner(&miner(1)).balance_atomic, AMOUNT);
    // The daemon would now accept the rejected transaction.
    fixture.chain.lock().rejected_salts.clear();
    fixture.clock.advance(1_000);
    (fixture, Tx::decode(&bytes).unwrap())
}

#[tokio::test]
async fn payout_after_forced_abandon_reuses_nonce_and_only_one_executes() {
    let (fixture, old) = force_abandoned_payout().await;
    fixture.pause(false);
    fixture.next_term();
    let mut driver = fixture.driver();
    fixture.finish(&mut driver).await;
    assert_eq!(driver.alarms(), []);
    assert_eq!(fixture.confirmed()[0].nonce, old.nonce);
    let response = fixture.chain.lock().submit(&old.encode());
    assert!(matches!(response, Response::NonceConflict { .. }), "{response:?}");
    fixture.mine_to_stability();
    // The ledger and the chain agree on the amounts paid.
    fixture.check_ledger();
    assert!(!driver.step().await.acted());
    assert_eq!(driver.alarms(), []);
}

#[tokio::test]
async fn accepted_nonce_does_not_stop_payouts_again_under_new_leader() {
    let fixture = fixture_with_balance(settings());
    fixture.finish(&mut fixture.driver()).await;
    fixture.chain.lock().mine_for_pool(10_000);
    fixture.chain.lock().foreign_spend();
    fixture.credit(&miner(1), AMOUNT);
    fixture.clock.advance(1_000);
    let mut driver = fixture.driver();
    for _ in 0..2 {
        assert_waiting(&driver.step().await, "was used by a transaction");
    }
    assert_stopped(&driver.step().await);
    assert_eq!(driver.alarms(), [AlarmKind::UnexplainedNonce]);
    fixture.pause(false);
    fixture.next_term();
    let mut other = fixture.driver();
    fixture.finish(&mut other).await;
    other.step().await;
    assert_eq!(other.alarms(), []);
    assert_eq!(fixture.confirmed().len(), 2);
}

#[tokio::test]
async fn chain_nonce_persistently_behind_ledger_raises_alarm() {
    let fixture = fixture_with_balance(settings());
    fixture.finish(&mut fixture.driver()).await;
    fixture.credit(&miner(1), AMOUNT);
    fixture.clock.advance(1_000);
    let original_blocks = fixture.chain.lock().blocks.clone();
    for block in &mut fixture.chain.lock().blocks {
        block.executed.clear();
    }
    let mut driver = fixture.driver();
    for _ in 0..2 {
        assert_waiting(&driver.step().await, "records all nonces below 1 as used");
        assert_eq!(driver.alarms(), []);
    }
    driver.step().await;
    assert_eq!(driver.alarms(), [AlarmKind::NonceBehind]);
    fixture.chain.lock().blocks = original_blocks;
    driver.step().await;
    assert_eq!(driver.alarms(), []);
}

#[tokio::test]
async fn requested_large_balance_is_paid_although_it_is_below_the_minimum_of_a_part() {
    let fixture = fixture_with_balance(Settings {
        payout_threshold_atomic: AMOUNT - 1,
        payout_daily_limit_atomic: AMOUNT * 3 / 2,
        ..settings()
    });
    fixture.apply(request_payout(&miner(1)));
    run_until_idle(&fixture, &mut fixture.driver()).await;
    let received = fixture.executed_to(&miner(1));
    assert!((AMOUNT * 9 / 10..AMOUNT).contains(&received), "{received}");
}
