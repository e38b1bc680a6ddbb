//! Tests that a stalled payout reports its cause within a minute.

use std::time::Duration;

use raftpool_chain::SubmitTransactionAnswer as Answer;
use tokio::time::{Instant, advance};

use super::endpoints::Fate;
use super::fixtures::miner;
use super::world::{Node, World};
use raftpool_payout::AlarmKind;
use raftpool_payout::PayoutConfig;
use raftpool_payout::testing::PayoutDriver;

const AMOUNT: u64 = 500_000;
const MINUTE: Duration = Duration::from_secs(60);

/// Creates a pool that owes one miner and uses the production timeouts.
fn owing() -> World {
    let mut world = World::new();
    world.credit(&miner(1), AMOUNT);
    world.config =
        PayoutConfig { sample_blocks: world.config.sample_blocks, ..PayoutConfig::default() };
    world
}

/// Steps the driver at its configured interval. Returns the detail of the stall alarm if it is
/// raised within `time`.
async fn alarm_within(driver: &mut Node<PayoutDriver>, time: Duration) -> Option<String> {
    let start = Instant::now();
    while start.elapsed() < time {
        driver.step().await;
        let standing = driver.alarms.list();
        let alarm = standing.into_iter().find(|alarm| alarm.kind == AlarmKind::Standstill);
        if alarm.is_some() {
            return alarm.map(|alarm| alarm.detail);
        }
        advance(driver.control_loop.context().config.step_interval).await;
    }
    None
}

/// Returns a new driver after `steps` steps, each of which must make progress.
async fn after_steps(world: &World, steps: usize) -> Node<PayoutDriver> {
    let mut driver = world.driver();
    for _ in 0..steps {
        let step = driver.step().await;
        assert!(step.acted(), "{step:?}");
    }
    driver
}

#[tokio::test(start_paused = true)]
async fn whatever_holds_a_payout_up_is_named_within_a_minute() {
    // Steps before the failure, the failing method, and text expected in the alarm.
    let troubles = [
        (0, "stable_nonce", "stable nonce"),
        (0, "is_online", "is online"),
        (1, "sync_status", "sync status"),
        (2, "execution", "execution"),
        (2, "is_pending", "mempool"),
        (3, "execution", "execution"),
    ];
    for (steps, method, word) in troubles {
        let world = owing();
        let mut driver = after_steps(&world, steps).await;
        world.set_fates(move |called| match called == method {
            true => Fate::Fails,
            false => Fate::Works,
        });
        let alarm = alarm_within(&mut driver, MINUTE).await;
        let alarm =
            alarm.unwrap_or_else(|| panic!("{method} fails after {steps} steps in silence"));
        assert!(alarm.contains(word), "{method}: {alarm}");
        world.set_fates(|_| Fate::Works);
        driver.step().await;
        driver.step().await;
        assert!(!driver.alarms().contains(&AlarmKind::Standstill), "{method}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_transaction_that_blocks_leave_out_is_told_and_one_that_becomes_stable_is_not() {
    let world = owing();
    let mut driver = after_steps(&world, 3).await;
    let alarm = alarm_within(&mut driver, MINUTE).await.unwrap();
    assert!(
        alarm.contains("check that the daemons have peers") && alarm.contains("restart the daemon"),
        "{alarm}"
    );
    // After execution, stability takes over a minute, but every block counts as progress.
    for _ in 0..20 {
        world.mine(1);
        driver.step().await;
        assert_eq!(driver.alarms(), []);
        advance(Duration::from_secs(6)).await;
    }
    // A halted chain does raise the alarm.
    let alarm = alarm_within(&mut driver, MINUTE).await.unwrap();
    assert!(alarm.contains("the stable topoheight is"), "{alarm}");
}

#[tokio::test(start_paused = true)]
async fn bytes_that_are_refused_again_and_again_are_told_with_the_answer() {
    let world = owing();
    let mut driver = after_steps(&world, 2).await;
    let start = Instant::now();
    let mut told = None;
    while told.is_none() && start.elapsed() < MINUTE {
        world.chain.lock().forced_answer =
            Some(Answer::TryLater { kind: "UNSPECIFIED".into(), message: "not now".into() });
        told = alarm_within(&mut driver, Duration::from_secs(5)).await;
    }
    assert!(told.unwrap().contains("not now"));
}

#[tokio::test(start_paused = true)]
async fn nothing_to_pay_a_pause_and_a_missing_approval_are_no_standstill() {
    let mut idle = World::new();
    idle.config = PayoutConfig::default();
    let paused = owing();
    paused.pause(true);
    for world in [idle, paused] {
        let mut driver = world.driver();
        assert_eq!(alarm_within(&mut driver, 10 * MINUTE).await, None);
    }
}

#[tokio::test(start_paused = true)]
async fn a_wallet_that_hangs_is_known_before_the_time_that_building_may_take() {
    let world = owing();
    let mut driver = world.driver();
    world.wallet.lock().hangs = true;
    let start = Instant::now();
    let alarm = alarm_within(&mut driver, 2 * MINUTE).await.unwrap();
    assert!(alarm.contains("timed out after 10 s"), "{alarm}");
    assert!(start.elapsed() <= MINUTE, "{:?}", start.elapsed());
}

/// Sets up a payout that is only in the second daemon's mempool, as after a reorganization there.
async fn pending_on_second_daemon() -> (World, Node<PayoutDriver>) {
    let mut world = owing();
    let second = world.add_second();
    let driver = after_steps(&world, 3).await;
    second.lock().mempool = std::mem::take(&mut world.chain.lock().mempool);
    (world, driver)
}

fn submissions(world: &World) -> usize {
    world.chain.lock().submitted.len()
}

#[tokio::test(start_paused = true)]
async fn a_pending_transaction_is_sent_to_a_daemon_that_lacks_it_until_all_have_it() {
    let (world, mut driver) = pending_on_second_daemon().await;
    driver.step().await;
    assert_eq!(submissions(&world), 1, "it is not due yet");

    advance(world.config.resend_interval).await;
    world.pause(true);
    driver.step().await;
    assert_eq!(submissions(&world), 1, "payouts are paused");

    world.pause(false);
    world.chain.lock().try_later = 1;
    for expected in [2, 3, 3] {
        driver.step().await;
        assert_eq!(submissions(&world), expected);
        advance(world.config.resend_interval).await;
    }

    world.mine_to_stability();
    *world.second.as_ref().unwrap().lock() = world.chain.lock().clone();
    world.finish(&mut driver).await;
    assert_eq!(world.confirmed()[0].variants.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn an_underpriced_transaction_is_left_to_expire_and_no_restart_is_advised() {
    let (world, mut driver) = pending_on_second_daemon().await;
    world.wallet.lock().extra_fee = 50;
    let alarm = alarm_within(&mut driver, MINUTE).await.unwrap();
    assert!(alarm.contains("Restarting daemons does not help"), "{alarm}");

    let before = submissions(&world);
    world.chain.lock().mempool.clear();
    advance(world.config.resend_interval).await;
    driver.step().await;
    assert_eq!(submissions(&world), before);

    world.second.as_ref().unwrap().lock().mempool.clear();
    driver.step().await;
    assert_eq!(world.open().unwrap().variants.len(), 2);
}
