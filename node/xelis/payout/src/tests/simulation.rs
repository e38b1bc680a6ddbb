//! Tests the simulation of the next payout.

use raftpool_ledger::command::Settings;

use super::fixtures::{THRESHOLD, miner, pool, settings};
use super::rules::{AMOUNT, hold, prefer, reason};
use super::world::{Node, World};
use raftpool_payout::testing::PayoutDriver;
use raftpool_payout::testing::simulate;
use raftpool_payout::{LeftOutReason, Simulation};

pub(super) async fn simulated(driver: &Node<PayoutDriver>) -> Simulation {
    let insight = driver.control_loop.insight().lock().clone();
    let ctx = driver.control_loop.context();
    simulate(&ctx, insight).await.unwrap()
}

#[tokio::test]
async fn a_simulation_says_who_would_be_paid_and_why_the_others_would_not() {
    let world = World::with(Settings {
        payout_daily_limit_atomic: 4 * AMOUNT,
        payout_approval_above_atomic: Some(AMOUNT),
        payout_threshold_atomic: 600,
        payout_payees_max: 4,
        ..settings()
    });
    for number in 1..=5 {
        world.credit(&miner(number), AMOUNT + 10 * number);
    }
    world.credit(pool().as_str(), 2 * AMOUNT);
    world.credit(&miner(6), 599);
    hold(&world, 5, true);
    prefer(&world, 4, AMOUNT + 41);
    let driver = world.driver();
    let proposals = world.ledger.proposal_count();
    let seen = simulated(&driver).await;
    let payees: Vec<&str> = seen.payees.iter().map(|p| p.address.as_str()).collect();
    assert_eq!(payees, [miner(3), miner(2), miner(1)]);
    assert!(seen.needs_approval && seen.is_complete && seen.obstacles.is_empty());
    assert!(!seen.is_leading, "the driver has not looked yet");
    let why: Vec<_> =
        seen.left_out.iter().map(|left| (left.address.clone(), left.reason.clone())).collect();
    let expected = [
        (pool().as_str().to_owned(), LeftOutReason::PoolItself),
        (miner(5), LeftOutReason::Held(reason())),
        (miner(4), LeftOutReason::BelowThreshold { threshold_atomic: AMOUNT + 41 }),
        (miner(6), LeftOutReason::BelowThreshold { threshold_atomic: 600 }),
    ];
    assert_eq!(why, expected);
    assert_eq!(seen.left_out_counts["below_threshold"], 2);
    assert_eq!(world.ledger.proposal_count(), proposals);
    world.pause(true);
    let seen = simulated(&driver).await;
    assert_eq!(seen.obstacles, ["payouts are paused: by the test"]);
}

#[tokio::test]
async fn a_simulation_is_what_the_driver_does_next() {
    let world = World::with(Settings {
        payout_daily_limit_atomic: 2 * AMOUNT + 2 * THRESHOLD,
        ..settings()
    });
    for number in 1..=5 {
        world.credit(&miner(number), AMOUNT + number);
    }
    let mut driver = world.driver();
    let seen = simulated(&driver).await;
    assert_eq!(seen.left_out_counts["daily_limit"], 2);
    driver.step().await;
    assert_eq!(world.open().unwrap().payees, seen.payees);
}
