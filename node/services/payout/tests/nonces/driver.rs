//! What the driver concludes from evidence that changes between its queries, and how often it
//! repeats them.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_base::time::DAY_MS;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Difference, DifferenceKind, ExecutedSpend, PaidTo, ReconcilePayouts, RepairDifference,
    ReservePayout, Settings,
};
use raftpool_ledger::compose;
use raftpool_ledger::testing::{abandon_payout, sample_payee, set_paused, sweep};
use raftpool_payout::testing::PayoutDriver;
use raftpool_payout::{AlarmKind, CrashPoint, PayoutStep, StepHook};
use raftpool_payout_testkit::{Node, START_MS};
use tokio::time::advance;

use super::audit::{listed, repair, trusting};
use super::endpoints::CallOutcome;
use super::faults::{Fault, Method};
use super::fixtures::{miner, settings};
use super::harness::{PayoutFixture, assert_waiting};

const AMOUNT: u64 = 500_000;
const HOUR: Duration = Duration::from_secs(3_600);

// The number of steps after which a payout is in each state.
const RESERVED: usize = 1;
const SIGNED: usize = 2;
const SENT: usize = 3;

fn with_unpaid_miner() -> PayoutFixture {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), AMOUNT);
    fixture
}

async fn driver_after(fixture: &PayoutFixture, steps: usize) -> Node<PayoutDriver> {
    let mut driver = fixture.driver();
    driver.run_steps(steps).await;
    driver
}

/// Returns the methods of the daemon and the wallet that the next step calls.
async fn calls_of_step(
    fixture: &PayoutFixture,
    driver: &mut Node<PayoutDriver>,
) -> Vec<&'static str> {
    let calls = Arc::new(Mutex::new(Vec::new()));
    let log = calls.clone();
    fixture.set_faults(move |method| {
        log.lock().push(method);
        CallOutcome::Succeeds
    });
    driver.step().await;
    calls.lock().clone()
}

#[tokio::test]
async fn execution_must_be_stable_for_the_daemons_before_and_after_a_failover() {
    for lags_afterwards in [false, true] {
        let fixture = with_unpaid_miner();
        let mut driver = driver_after(&fixture, SENT).await;
        fixture.mine_to_stability();
        let chain = fixture.chain.clone();
        let lagging_top = chain.lock().top() - 1;
        let has_read_execution = AtomicBool::new(false);
        fixture.set_faults(move |method| {
            let is_afterwards = has_read_execution.fetch_or(method == "execution", Relaxed);
            let lags = method == "info" && is_afterwards == lags_afterwards;
            chain.lock().view_limit = lags.then_some(lagging_top);
            CallOutcome::Succeeds
        });
        assert_waiting(&driver.step().await, "is confirming");

        fixture.set_faults(|_| CallOutcome::Succeeds);
        fixture.chain.lock().view_limit = None;
        assert!(matches!(driver.step().await, PayoutStep::Confirmed { .. }));
    }
}

#[tokio::test]
async fn pause_for_the_nonce_of_an_unsigned_payout_records_that_nonce() {
    let fixture = with_unpaid_miner();
    let mut driver = driver_after(&fixture, RESERVED).await;
    fixture.chain.lock().foreign_spend();
    fixture.mine_to_stability();
    driver.run_steps(3).await;
    assert_eq!(fixture.view(|view| view.payout_unexplained_nonce()), 1);
}

#[tokio::test]
async fn pause_that_overtakes_a_reservation_raises_no_alarm() {
    let fixture = with_unpaid_miner();
    let ledger = fixture.ledger.clone();
    let hook: StepHook = Arc::new(move |point| {
        if point == CrashPoint::BeforeReserve {
            ledger.propose_now(compose("test", START_MS, set_paused(true, "test"))).unwrap();
        }
    });
    let mut driver = fixture.driver_on(fixture.cluster(), Some(hook));
    assert_waiting(&driver.step().await, "paused");
    assert_eq!(driver.alarms(), []);
}

#[tokio::test]
async fn abandoned_payout_is_followed_again_once_a_reorganization_frees_its_nonce() {
    let fixture = with_unpaid_miner();
    let mut driver = driver_after(&fixture, SIGNED).await;
    let tx = fixture.open_payout().unwrap().variants.remove(0).tx;
    let height = fixture.chain.lock().top();
    fixture.chain.lock().foreign_spend();
    fixture.mine_to_stability();
    driver.run_steps(3).await;
    fixture.apply(abandon_payout(1, "test", false));
    driver.step().await;

    fixture.chain.lock().fork(height);
    driver.run_steps(4).await;
    repair(&fixture, trusting()).await.unwrap();
    fixture.chain.lock().submit(&tx);
    fixture.mine_to_stability();
    assert!(matches!(driver.step().await, PayoutStep::Confirmed { payout_id: 1, .. }));
}

#[tokio::test]
async fn reopened_payout_without_stored_bytes_is_signed_before_anything_is_sent() {
    let fixture = with_unpaid_miner();
    fixture.pause(true);
    let spend = ExecutedSpend {
        tx_hash: vec![1; 32],
        block_hash: vec![2; 32],
        fee_atomic: 1_000,
        payees: vec![PaidTo { address: miner(1), amount_atomic: AMOUNT - 1_000 }],
        ..ExecutedSpend::default()
    };
    fixture.apply(Body::ReconcilePayouts(ReconcilePayouts {
        spend: Some(spend),
        reason: "test".into(),
        ..ReconcilePayouts::default()
    }));
    let kind = DifferenceKind::LostPayout.into();
    let difference = Some(Difference { kind, hash: vec![1; 32], number: 1, amount_atomic: 0 });
    fixture.apply(Body::RepairDifference(RepairDifference { difference, reason: "test".into() }));
    fixture.pause(false);
    assert!(matches!(fixture.driver().step().await, PayoutStep::Signed { payout_id: 1, .. }));
}

#[tokio::test]
async fn signed_payout_waits_while_the_fee_exceeds_its_budget() {
    let fixture = with_unpaid_miner();
    let mut driver = driver_after(&fixture, SIGNED).await;
    fixture.chain.lock().rejected_salts.insert(1);
    fixture.wallet.lock().extra_fee = 10_000;
    assert!(matches!(driver.step().await, PayoutStep::Sent { .. }));
    assert_eq!(driver.alarms(), [], "no build is attempted while the stored bytes may do");
    driver.run_until_idle().await;
    assert_waiting(&driver.step().await, "the network fee has risen");
    fixture.wallet.lock().extra_fee = 0;
    fixture.finish(&mut driver).await;
}

#[tokio::test(start_paused = true)]
async fn search_of_several_steps_cancels_the_payout_once_for_all_faulty_payees() {
    let fixture = with_unpaid_miner();
    for number in [2, 3] {
        fixture.credit(&miner(number), AMOUNT);
        fixture.wallet.lock().faults.insert(miner(number), (Method::Build, Fault::Hangs));
    }
    fixture.driver().run_steps(10).await;
    assert_eq!(Vec::from_iter(fixture.payouts().iter().map(|it| it.payees.len())), [1, 3]);
}

#[tokio::test(start_paused = true)]
async fn cancellation_for_a_faulty_payee_ends_the_retry_delay() {
    let mut fixture = with_unpaid_miner();
    fixture.config.retry_interval = HOUR;
    fixture.wallet.lock().extra_fee = AMOUNT;
    let mut driver = driver_after(&fixture, 1).await;
    fixture.wallet.lock().extra_fee = 0;
    assert_waiting(&driver.step().await, "retrying shortly");

    fixture.credit("invalid", AMOUNT);
    let payees = vec![sample_payee("invalid", AMOUNT, AMOUNT)];
    let reservation = ReservePayout { payout_id: 1, term: 1, payees, ..ReservePayout::default() };
    fixture.apply(Body::ReservePayout(reservation));
    assert!(matches!(driver.step().await, PayoutStep::Released { .. }));
    assert_eq!(driver.step().await, PayoutStep::Reserved { payout_id: 2 });
}

#[tokio::test]
async fn daily_limit_follows_the_ledger_time_if_the_clock_is_behind_it() {
    let fixture =
        PayoutFixture::with(Settings { payout_daily_limit_atomic: 2 * AMOUNT, ..settings() });
    fixture.credit(&miner(3), AMOUNT);
    fixture.credit(&miner(1), AMOUNT);
    let mut driver = fixture.driver();
    fixture.finish(&mut driver).await;
    fixture.credit(&miner(2), AMOUNT);
    assert_waiting(&driver.step().await, "limit");
    fixture.ledger.propose_now(compose("test", START_MS + DAY_MS, sweep())).unwrap();
    assert_eq!(driver.step().await, PayoutStep::Reserved { payout_id: 2 });
}

#[tokio::test]
async fn reported_difference_stands_until_three_audits_agree_on_another() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), 1_000);
    let mut driver = fixture.driver();
    let mut reported = Vec::new();
    for shortfall in [40, 50] {
        fixture.wallet.lock().shortfall = shortfall;
        for _ in 0..2 {
            driver.step().await;
            assert_eq!(listed(&fixture), reported);
        }
        driver.run_steps(2).await;
        reported = vec![(DifferenceKind::Shortfall, shortfall)];
        assert_eq!(listed(&fixture), reported);
    }
    fixture.set_faults(|method| match method {
        "balance" => CallOutcome::Fails,
        _ => CallOutcome::Succeeds,
    });
    driver.run_steps(3).await;
    assert_eq!(listed(&fixture), reported);
}

#[tokio::test]
async fn long_list_of_differences_names_the_oldest_and_sums_the_rest() {
    let fixture = PayoutFixture::new();
    let height = fixture.chain.lock().top();
    (1..=83).for_each(|amount_atomic| fixture.credit(&miner(1), amount_atomic));
    fixture.chain.lock().fork(height);
    fixture.driver().run_steps(3).await;
    let mut amounts = Vec::from_iter(listed(&fixture).into_iter().map(|(_, amount)| amount));
    amounts.sort_unstable();
    assert_eq!(amounts, Vec::from_iter((1..=80).chain([81 + 82 + 83])));
}

#[tokio::test(start_paused = true)]
async fn open_payout_does_not_clear_an_alarm_of_the_audit() {
    let mut fixture = PayoutFixture::new();
    let height = fixture.chain.lock().top();
    fixture.credit(&miner(1), AMOUNT);
    fixture.driver().run_steps(SENT).await;
    fixture.add_second_daemon();
    fixture.chain.lock().fork(height);
    fixture.config.observation_gap = HOUR;
    let mut driver = fixture.driver();
    for _ in 0..2 {
        driver.step().await;
        assert_eq!(driver.alarms(), [AlarmKind::DaemonsDisagree]);
    }
}

#[tokio::test(start_paused = true)]
async fn stall_alarm_keeps_its_text_while_only_its_numbers_change() {
    let fixture = with_unpaid_miner();
    fixture.chain.lock().peers_top = Some(1_000);
    let mut driver = driver_after(&fixture, 1).await;
    advance(fixture.config.stall_timeout).await;
    driver.step().await;
    let stall = |driver: &Node<PayoutDriver>| {
        driver.alarms.list().into_iter().find(|it| it.kind == AlarmKind::Stalled).unwrap().detail
    };
    let detail = stall(&driver);
    fixture.chain.lock().peers_top = Some(1_001);
    driver.step().await;
    assert_eq!(stall(&driver), detail);
}

#[tokio::test(start_paused = true)]
async fn waiting_for_a_lower_fee_is_no_stall() {
    let mut fixture = with_unpaid_miner();
    fixture.config.retry_interval = HOUR;
    fixture.wallet.lock().extra_fee = AMOUNT;
    let mut driver = driver_after(&fixture, 2).await;
    advance(fixture.config.stall_timeout).await;
    assert_waiting(&driver.step().await, "retrying shortly");
    assert_eq!(driver.alarms(), []);
}

#[tokio::test(start_paused = true)]
async fn fee_of_a_pending_payout_is_estimated_only_once_it_has_stalled() {
    let fixture = with_unpaid_miner();
    let mut driver = driver_after(&fixture, SENT).await;
    assert!(!calls_of_step(&fixture, &mut driver).await.contains(&"estimate_fee"));
    advance(fixture.config.stall_timeout).await;
    assert!(calls_of_step(&fixture, &mut driver).await.contains(&"estimate_fee"));
}

#[tokio::test(start_paused = true)]
async fn exhausted_wallet_limit_keeps_its_alarm_without_queries_until_the_next_plan() {
    let mut fixture = with_unpaid_miner();
    fixture.config.retry_interval = HOUR;
    fixture.config.audit_delay = 2 * HOUR;
    fixture.wallet.lock().daily_limit_atomic = Some(1);
    let mut driver = driver_after(&fixture, 1).await;
    assert!(calls_of_step(&fixture, &mut driver).await.is_empty());
    assert_eq!(driver.alarms(), [AlarmKind::WalletLimit]);
    advance(HOUR).await;
    assert!(calls_of_step(&fixture, &mut driver).await.contains(&"spends"));
}
