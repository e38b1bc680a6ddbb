//! Tests that a stalled payout reports its cause within a minute.

use std::time::Duration;

use raftpool_payout::testing::PayoutDriver;
use raftpool_payout::{AlarmKind, PayoutConfig};
use raftpool_payout_testkit::Node;
use raftpool_xelis_chain::SubmitTransactionResponse as Response;
use tokio::time::{Instant, advance};

use super::endpoints::CallOutcome;
use super::fixtures::miner;
use super::harness::PayoutFixture;

const AMOUNT: u64 = 500_000;
const MINUTE: Duration = Duration::from_secs(60);

/// Creates a pool that owes one miner and uses the production timeouts.
fn with_unpaid_miner() -> PayoutFixture {
    let mut fixture = PayoutFixture::new();
    fixture.credit(&miner(1), AMOUNT);
    fixture.config =
        PayoutConfig { sample_blocks: fixture.config.sample_blocks, ..PayoutConfig::default() };
    fixture
}

/// Steps the driver at its configured interval. Returns the detail of the stall alarm if it is
/// raised within `time`.
async fn alarm_within(driver: &mut Node<PayoutDriver>, time: Duration) -> Option<String> {
    let start = Instant::now();
    while start.elapsed() < time {
        driver.step().await;
        let active = driver.alarms.list();
        let alarm = active.into_iter().find(|alarm| alarm.kind == AlarmKind::Stalled);
        if alarm.is_some() {
            return alarm.map(|alarm| alarm.detail);
        }
        advance(driver.control_loop.context().config.step_interval).await;
    }
    None
}

/// Returns a new driver after `steps` steps, each of which must make progress.
async fn after_steps(fixture: &PayoutFixture, steps: usize) -> Node<PayoutDriver> {
    let mut driver = fixture.driver();
    for _ in 0..steps {
        let step = driver.step().await;
        assert!(step.acted(), "{step:?}");
    }
    driver
}

#[tokio::test(start_paused = true)]
async fn stall_cause_is_reported_within_a_minute() {
    // Steps before the failure, the failing method, and text expected in the alarm.
    let cases = [
        (0, "stable_nonce", "stable nonce"),
        (0, "is_online", "is online"),
        (1, "sync_status", "sync status"),
        (2, "execution", "execution"),
        (2, "is_pending", "mempool"),
        (3, "execution", "execution"),
    ];
    for (steps, method, expected) in cases {
        let fixture = with_unpaid_miner();
        let mut driver = after_steps(&fixture, steps).await;
        fixture.set_faults(move |called| {
            if called == method { CallOutcome::Fails } else { CallOutcome::Succeeds }
        });
        let alarm = alarm_within(&mut driver, MINUTE).await;
        let alarm =
            alarm.unwrap_or_else(|| panic!("{method} fails after {steps} steps in silence"));
        assert!(alarm.contains(expected), "{method}: {alarm}");
        fixture.set_faults(|_| CallOutcome::Succeeds);
        driver.step().await;
        driver.step().await;
        assert!(!driver.alarms().contains(&AlarmKind::Stalled), "{method}");
    }
}

#[tokio::test(start_paused = true)]
async fn leader_that_is_cut_off_reports_no_stall_but_a_later_one_is_reported() {
    let fixture = with_unpaid_miner();
    let mut driver = after_steps(&fixture, 3).await;
    fixture.ledger.fail_linearize("no quorum");
    assert_eq!(alarm_within(&mut driver, 2 * MINUTE).await, None);
    fixture.ledger.heal();
    assert!(alarm_within(&mut driver, MINUTE).await.is_some());
}

#[tokio::test(start_paused = true)]
async fn unmined_transaction_raises_alarm_but_maturing_one_does_not() {
    let fixture = with_unpaid_miner();
    let mut driver = after_steps(&fixture, 3).await;
    let alarm = alarm_within(&mut driver, MINUTE).await.unwrap();
    assert!(
        alarm.contains("check that the daemons have peers") && alarm.contains("restart the daemon"),
        "{alarm}"
    );
    // After execution, stability takes over a minute, but every block counts as progress.
    for _ in 0..20 {
        fixture.mine(1);
        driver.step().await;
        assert_eq!(driver.alarms(), []);
        advance(Duration::from_secs(6)).await;
    }
    // A halted chain does raise the alarm.
    let alarm = alarm_within(&mut driver, MINUTE).await.unwrap();
    assert!(alarm.contains("is confirming"), "{alarm}");
}

#[tokio::test(start_paused = true)]
async fn repeated_rejection_raises_alarm_with_daemon_message() {
    let fixture = with_unpaid_miner();
    let mut driver = after_steps(&fixture, 2).await;
    let start = Instant::now();
    let mut detail = None;
    while detail.is_none() && start.elapsed() < MINUTE {
        fixture.chain.lock().forced_response =
            Some(Response::TryLater { kind: "UNSPECIFIED".into(), message: "not now".into() });
        detail = alarm_within(&mut driver, Duration::from_secs(5)).await;
    }
    assert!(detail.unwrap().contains("not now"));
}

#[tokio::test(start_paused = true)]
async fn idle_or_paused_pool_is_not_stalled() {
    let mut idle = PayoutFixture::new();
    idle.config = PayoutConfig::default();
    let paused = with_unpaid_miner();
    paused.pause(true);
    for fixture in [idle, paused] {
        let mut driver = fixture.driver();
        assert_eq!(alarm_within(&mut driver, 10 * MINUTE).await, None);
    }
}

#[tokio::test(start_paused = true)]
async fn hanging_wallet_is_reported_before_build_timeout() {
    let fixture = with_unpaid_miner();
    let mut driver = fixture.driver();
    fixture.wallet.lock().hangs = true;
    let start = Instant::now();
    let alarm = alarm_within(&mut driver, 2 * MINUTE).await.unwrap();
    assert!(alarm.contains("timed out after 10 s"), "{alarm}");
    assert!(start.elapsed() <= MINUTE, "{:?}", start.elapsed());
}

/// Sets up a payout that is only in the second daemon's mempool, as after a reorganization there.
async fn pending_on_second_daemon() -> (PayoutFixture, Node<PayoutDriver>) {
    let mut fixture = with_unpaid_miner();
    let second = fixture.add_second_daemon();
    let driver = after_steps(&fixture, 3).await;
    second.lock().mempool = std::mem::take(&mut fixture.chain.lock().mempool);
    (fixture, driver)
}

fn submissions(fixture: &PayoutFixture) -> usize {
    fixture.chain.lock().submitted.len()
}

#[tokio::test(start_paused = true)]
async fn pending_transaction_is_resent_until_all_daemons_have_it() {
    let (fixture, mut driver) = pending_on_second_daemon().await;
    driver.step().await;
    assert_eq!(submissions(&fixture), 1, "it is not due yet");

    advance(fixture.config.resend_interval).await;
    fixture.pause(true);
    driver.step().await;
    assert_eq!(submissions(&fixture), 1, "payouts are paused");

    fixture.pause(false);
    fixture.chain.lock().try_later = 1;
    for expected in [2, 3, 3] {
        driver.step().await;
        assert_eq!(submissions(&fixture), expected);
        advance(fixture.config.resend_interval).await;
    }

    fixture.mine_to_stability();
    *fixture.second.as_ref().unwrap().lock() = fixture.chain.lock().clone();
    fixture.finish(&mut driver).await;
    assert_eq!(fixture.confirmed()[0].variants.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn underpriced_transaction_expires_without_restart_advice() {
    let (fixture, mut driver) = pending_on_second_daemon().await;
    fixture.wallet.lock().extra_fee = 50;
    let alarm = alarm_within(&mut driver, MINUTE).await.unwrap();
    assert!(alarm.contains("Restarting daemons does not help"), "{alarm}");

    let before = submissions(&fixture);
    fixture.chain.lock().mempool.clear();
    advance(fixture.config.resend_interval).await;
    driver.step().await;
    assert_eq!(submissions(&fixture), before);

    fixture.second.as_ref().unwrap().lock().mempool.clear();
    driver.step().await;
    assert_eq!(fixture.open_payout().unwrap().variants.len(), 2);
}
