//! Operator rules: approvals, holds, per-miner thresholds, the daily limit, the network fee payer
//! and abandoning a payout.

use raftpool_chain::SubmitTransactionAnswer as Answer;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    AbandonPayout, ApprovePayout, HoldAddress, NetworkFeePayer, RejectPayout, SetMinerPreferences,
    Settings,
};
use raftpool_ledger::view::PayoutStatus;
use raftpool_ledger::{Outcome, Rejection};

use super::chain::Tx;
use super::fixtures::{miner, settings};
use super::world::{Node, World};
use raftpool_payout::AlarmKind;
use raftpool_payout::PayoutStep;
use raftpool_payout::testing::{PayoutDriver, queries};

pub(super) const AMOUNT: u64 = 500_000;
const DAY_MS: u64 = 86_400_000;

fn owing_under(settings: Settings) -> World {
    let world = World::with(settings);
    world.credit(&miner(1), AMOUNT);
    world
}

pub(super) fn reason() -> String {
    "by the test".into()
}

fn approve(world: &World, payout_id: u64) -> Outcome {
    let reason = reason();
    world.propose(Body::ApprovePayout(ApprovePayout { payout_id, reason }))
}

fn reject(world: &World, payout_id: u64) -> Outcome {
    let reason = reason();
    world.propose(Body::RejectPayout(RejectPayout { payout_id, reason }))
}

fn abandon(world: &World, payout_id: u64) -> Outcome {
    give_up(world, payout_id, false)
}

/// Abandons a payout whose nonce is not known to be used, as an operator can by force.
fn abandon_by_force(world: &World, payout_id: u64) -> Outcome {
    give_up(world, payout_id, true)
}

fn give_up(world: &World, payout_id: u64, keeps_nonce: bool) -> Outcome {
    world.propose(Body::AbandonPayout(AbandonPayout { payout_id, reason: reason(), keeps_nonce }))
}

pub(super) fn hold(world: &World, number: u64, is_held: bool) {
    let (miner, reason) = (miner(number), reason());
    let hold = HoldAddress { miner, is_held, reason };
    assert_eq!(world.propose(Body::HoldAddress(hold)), Outcome::Done);
}

pub(super) fn prefer(world: &World, number: u64, payout_threshold_atomic: u64) {
    let preferences = SetMinerPreferences {
        miner: miner(number),
        payout_threshold_atomic,
        reason: reason(),
        ..SetMinerPreferences::default()
    };
    let outcome = world.propose(Body::SetMinerPreferences(preferences));
    assert_eq!(outcome, Outcome::Done);
}

fn waits_for(step: &PayoutStep, what: &str) {
    match step {
        PayoutStep::Waiting(reason) if reason.contains(what) => {}
        step => panic!("expected to wait for `{what}`, but: {step:?}"),
    }
}

/// Steps and mines until the driver has been idle for a while.
async fn settle_down(world: &World, driver: &mut Node<PayoutDriver>) {
    let mut quiet = 0;
    while quiet < 60 {
        match driver.step().await.acted() {
            true => quiet = 0,
            false => {
                quiet += 1;
                world.mine(1);
                world.clock.advance(100);
            }
        }
    }
}

#[tokio::test]
async fn a_payout_above_the_limit_is_signed_only_when_an_operator_has_approved_it() {
    let world =
        owing_under(Settings { payout_approval_above_atomic: Some(AMOUNT - 1), ..settings() });
    let mut driver = world.driver();
    assert!(driver.step().await.acted());
    for _ in 0..5 {
        waits_for(&driver.step().await, "is awaiting operator approval");
    }
    assert_eq!(driver.alarms(), [AlarmKind::ApprovalWanted]);
    assert_eq!(world.wallet.lock().builds, 0);
    // The next leader also waits for approval.
    world.next_term();
    let mut driver = world.driver();
    waits_for(&driver.step().await, "is awaiting operator approval");
    assert_eq!(approve(&world, 1), Outcome::Done);
    world.finish(&mut driver).await;
    assert_eq!(driver.alarms(), []);
    let approval = world.confirmed()[0].approval.clone();
    assert_eq!(approval.map(|approval| approval.author), Some("test".into()));
}

#[tokio::test]
async fn a_payout_at_the_limit_needs_no_approval() {
    let world = owing_under(Settings { payout_approval_above_atomic: Some(AMOUNT), ..settings() });
    world.finish(&mut world.driver()).await;
    assert_eq!(world.confirmed().len(), 1);
}

#[tokio::test]
async fn a_rejected_payout_goes_back_and_does_not_come_again_at_once() {
    let world = owing_under(Settings { payout_approval_above_atomic: Some(0), ..settings() });
    let mut driver = world.driver();
    driver.step().await;
    assert_eq!(reject(&world, 1), Outcome::Done);
    assert_eq!(world.miner(&miner(1)).balance_atomic, AMOUNT);
    for _ in 0..5 {
        waits_for(&driver.step().await, "payout 1 was rejected: by the test");
    }
    assert_eq!((world.payouts().len(), driver.alarms()), (1, vec![]));
    world.pause(false);
    assert!(driver.step().await.acted());
    assert_eq!(approve(&world, 2), Outcome::Done);
    world.finish(&mut driver).await;
}

#[tokio::test]
async fn a_day_takes_no_more_than_its_limit_and_the_rest_is_paid_on_the_next_ones() {
    let limit = 700_000;
    let world = owing_under(Settings { payout_daily_limit_atomic: limit, ..settings() });
    world.credit(&miner(2), AMOUNT - 1);
    let mut driver = world.driver();
    settle_down(&world, &mut driver).await;
    let paid = |number| world.miner(&miner(number)).paid_atomic;
    assert!(paid(1) > 0 && paid(2) > 0);
    let debits: u64 = world.payouts()[0].payees.iter().map(|p| p.debit_atomic).sum();
    assert_eq!(debits, limit, "the second one is paid in part");
    waits_for(&driver.step().await, "the limit resets at midnight UTC");
    assert_eq!(world.payouts().len(), 1);
    world.clock.advance(DAY_MS);
    world.finish(&mut driver).await;
    assert_eq!(world.confirmed().len(), 2);
}

#[tokio::test]
async fn a_part_of_a_day_is_sent_only_when_it_reaches_the_miners_own_threshold_or_a_whole_day() {
    let limit = 700_000;
    let world = owing_under(Settings { payout_daily_limit_atomic: limit, ..settings() });
    world.credit(&miner(2), AMOUNT - 1);
    prefer(&world, 2, AMOUNT - 1);
    let mut driver = world.driver();
    settle_down(&world, &mut driver).await;
    let paid = |number| world.miner(&miner(number)).paid_atomic;
    assert_eq!((paid(1) > 0, paid(2)), (true, 0));
    world.clock.advance(DAY_MS);
    settle_down(&world, &mut driver).await;
    assert!(paid(2) > 0);
    // A threshold above the daily limit is paid in instalments of a full daily limit.
    world.credit(&miner(3), 2 * limit);
    prefer(&world, 3, 2 * limit);
    settle_down(&world, &mut driver).await;
    assert_eq!(paid(3), 0);
    world.clock.advance(DAY_MS);
    settle_down(&world, &mut driver).await;
    let largest = &world.payouts()[0].payees[0];
    assert_eq!((&largest.address, largest.debit_atomic), (&miner(3), limit));
    world.check_books();
}

#[tokio::test]
async fn the_pool_bears_the_fee_out_of_its_fees_or_nobody_is_paid() {
    let by_pool = Settings { network_fee_payer: NetworkFeePayer::Pool.into(), ..settings() };
    let world = owing_under(by_pool.clone());
    let mut driver = world.driver();
    for _ in 0..5 {
        waits_for(&driver.step().await, "the pool pays the network fee");
    }
    assert_eq!(driver.alarms(), [AlarmKind::PoolFeesTooLow]);
    assert!(world.payouts().is_empty());

    let world = World::with(Settings { solo_fee_bps: 1_000, ..by_pool });
    world.credit(&miner(1), AMOUNT);
    let mut driver = world.driver();
    world.finish(&mut driver).await;
    let paid = world.miner(&miner(1));
    let earned = AMOUNT - AMOUNT / 10;
    assert_eq!((paid.paid_atomic, paid.network_fees_atomic), (earned, 0));
    let accounts = world.view(|view| view.accounts());
    // The estimate is 110, the fee 10% more, and the budget was 220.
    assert_eq!(accounts.network_fees_pool_atomic, 121);
    assert_eq!(accounts.pool_fees_atomic(), u128::from(AMOUNT / 10) - 121);
    assert_eq!(accounts.fee_budget_atomic, 0);
}

#[tokio::test]
async fn a_held_address_is_never_a_payee_and_the_others_are_paid() {
    let world = owing_under(settings());
    world.credit(&miner(2), AMOUNT);
    hold(&world, 1, true);
    let mut driver = world.driver();
    world.finish(&mut driver).await;
    assert_eq!(world.miner(&miner(1)).balance_atomic, AMOUNT);
    assert!(world.miner(&miner(2)).paid_atomic > 0);
    hold(&world, 1, false);
    world.clock.advance(1_000);
    world.finish(&mut driver).await;
    assert!(world.miner(&miner(1)).paid_atomic > 0);
}

#[tokio::test]
async fn a_payee_held_after_the_reservation_is_not_paid_and_the_payout_planned_anew() {
    let world = owing_under(settings());
    world.credit(&miner(2), AMOUNT);
    let mut driver = world.driver();
    driver.step().await;
    hold(&world, 1, true);
    let step = driver.step().await;
    assert!(matches!(step, PayoutStep::Released { .. }), "{step:?}");
    world.finish(&mut driver).await;
    assert_eq!(world.miner(&miner(1)).paid_atomic, 0);
    assert!(world.miner(&miner(2)).paid_atomic > 0);
}

#[tokio::test]
async fn a_payee_the_wallet_refused_and_that_is_held_is_not_tried_again() {
    let mut world = owing_under(settings());
    world.config.payee_quarantine = std::time::Duration::ZERO;
    world.wallet.lock().refuses.insert(miner(1));
    let mut driver = world.driver();
    for _ in 0..4 {
        driver.step().await;
    }
    hold(&world, 1, true);
    settle_down(&world, &mut driver).await;
    let tried = world.payouts().len();
    settle_down(&world, &mut driver).await;
    assert_eq!(world.payouts().len(), tried);
    waits_for(&driver.step().await, "no balance has reached the payout threshold");
}

#[tokio::test]
async fn a_threshold_of_ones_own_is_waited_for() {
    let world = owing_under(settings());
    world.credit(&miner(2), AMOUNT);
    prefer(&world, 1, AMOUNT + 1);
    let mut driver = world.driver();
    world.finish(&mut driver).await;
    assert_eq!(world.miner(&miner(1)).paid_atomic, 0);
    world.clock.advance(1_000);
    world.credit(&miner(1), 1);
    world.finish(&mut driver).await;
    assert!(world.miner(&miner(1)).paid_atomic > 0);
}

/// Creates a signed payout whose nonce a foreign transaction has used, as confirmed by enough
/// observations.
async fn stolen() -> (World, Node<PayoutDriver>) {
    let world = owing_under(settings());
    // Fund the foreign spend, so that the pool stays solvent.
    world.chain.lock().mine_for_pool(10_000);
    world.mine_to_stability();
    let mut driver = world.driver();
    driver.step().await;
    driver.step().await;
    world.chain.lock().foreign_spend();
    let nonce = |driver: &Node<PayoutDriver>| queries(&driver.control_loop).nonce();
    driver.step().await;
    assert!(!nonce(&driver).unwrap().is_used_by_another);
    world.mine_to_stability();
    driver.step().await;
    assert!(!nonce(&driver).unwrap().is_used_by_another, "seen once only");
    for _ in 0..3 {
        driver.step().await;
    }
    let facts = nonce(&driver).unwrap();
    assert!(facts.is_used_by_another, "{facts:?}");
    assert_eq!((facts.payout_id, facts.nonce, facts.stable_nonce), (1, 0, 1));
    (world, driver)
}

#[tokio::test]
async fn a_payout_whose_nonce_is_gone_is_given_up_and_its_payees_paid_with_the_next_nonce() {
    let (world, mut driver) = stolen().await;
    assert_eq!(abandon(&world, 1), Outcome::Done);
    assert_eq!(world.miner(&miner(1)).balance_atomic, AMOUNT);
    world.clock.advance(1_000);
    world.pause(false);
    world.finish(&mut driver).await;
    assert_eq!(driver.alarms(), []);
    assert_eq!(world.confirmed()[0].nonce, 1);
    driver.step().await;
    assert!(queries(&driver.control_loop).nonce().is_none());
    let abandoned = &world.payouts()[1];
    assert!(matches!(abandoned.status, PayoutStatus::Abandoned { .. }));
}

#[tokio::test]
async fn a_payout_is_not_given_up_while_payouts_run() {
    let (world, _) = stolen().await;
    world.pause(false);
    let refused = Outcome::Rejected(Rejection::PayoutsNotPaused);
    assert_eq!(abandon(&world, 1), refused);
}

fn stops(step: &PayoutStep) {
    assert!(matches!(step, PayoutStep::Stopped { .. }), "{step:?}");
}

/// Force-abandons a payout whose transaction the chain rejects, and returns that transaction.
async fn forced() -> (World, Tx) {
    let mut world = owing_under(settings());
    world.config.variants_max = 1;
    world.chain.lock().refused_salts.insert(1);
    let mut driver = world.driver();
    for _ in 0..8 {
        driver.step().await;
    }
    assert_eq!(driver.alarms(), [AlarmKind::VariantsExhausted]);
    let bytes = world.open().unwrap().variants[0].tx.clone();
    world.pause(true);
    assert_eq!(abandon_by_force(&world, 1), Outcome::Done);
    assert_eq!(world.miner(&miner(1)).balance_atomic, AMOUNT);
    // The daemon would now accept the rejected transaction.
    world.chain.lock().refused_salts.clear();
    world.clock.advance(1_000);
    (world, Tx::decode(&bytes).unwrap())
}

#[tokio::test]
async fn after_an_end_by_force_the_next_payout_takes_the_same_nonce_and_only_one_executes() {
    let (world, old) = forced().await;
    world.pause(false);
    world.next_term();
    let mut driver = world.driver();
    world.finish(&mut driver).await;
    assert_eq!(driver.alarms(), []);
    assert_eq!(world.confirmed()[0].nonce, old.nonce);
    let answer = world.chain.lock().submit(&old.encode());
    assert!(matches!(answer, Answer::NonceConflict { .. }), "{answer:?}");
    world.mine_to_stability();
    // The ledger and the chain agree on the amounts paid.
    world.check_books();
    assert!(!driver.step().await.acted());
    assert_eq!(driver.alarms(), []);
}

#[tokio::test]
async fn a_nonce_that_an_operator_has_accepted_stops_payouts_only_once_whoever_leads() {
    let world = owing_under(settings());
    world.finish(&mut world.driver()).await;
    world.chain.lock().mine_for_pool(10_000);
    world.chain.lock().foreign_spend();
    world.credit(&miner(1), AMOUNT);
    world.clock.advance(1_000);
    let mut driver = world.driver();
    for _ in 0..2 {
        waits_for(&driver.step().await, "was used by a transaction");
    }
    stops(&driver.step().await);
    assert_eq!(driver.alarms(), [AlarmKind::UnexplainedNonce]);
    world.pause(false);
    world.next_term();
    let mut other = world.driver();
    world.finish(&mut other).await;
    assert_eq!(other.alarms(), []);
    assert_eq!(world.confirmed().len(), 2);
}

#[tokio::test]
async fn a_nonce_below_what_the_books_know_as_used_is_an_alarm_when_it_stays() {
    let world = owing_under(settings());
    world.finish(&mut world.driver()).await;
    world.credit(&miner(1), AMOUNT);
    world.clock.advance(1_000);
    let seen = world.chain.lock().blocks.clone();
    for block in &mut world.chain.lock().blocks {
        block.executed.clear();
    }
    let mut driver = world.driver();
    for _ in 0..2 {
        waits_for(&driver.step().await, "records all nonces below 1 as used");
        assert_eq!(driver.alarms(), []);
    }
    driver.step().await;
    assert_eq!(driver.alarms(), [AlarmKind::NonceBehind]);
    world.chain.lock().blocks = seen;
    driver.step().await;
    assert_eq!(driver.alarms(), []);
}
