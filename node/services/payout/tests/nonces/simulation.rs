//! Tests the simulation of the next payout.

use raftpool_ledger::command::Settings;
use raftpool_payout::testing::{PayoutDriver, simulate};
use raftpool_payout::{LeftOutReason, Simulation};
use raftpool_payout_testkit::Node;

use super::fixtures::{THRESHOLD, miner, pool, settings};
use super::harness::PayoutFixture;
use super::rules::{AMOUNT, hold, reason, set_threshold};

pub(super) async fn run_simulation(driver: &Node<PayoutDriver>) -> Simulation {
    let driver_state = driver.control_loop.driver_view().lock().clone();
    let ctx = driver.control_loop.context();
    simulate(&ctx, driver_state).await.unwrap()
}

#[tokio::test]
async fn simulation_lists_payees_and_exclusion_reasons() {
    let fixture = PayoutFixture::with(Settings {
        payout_daily_limit_atomic: 4 * AMOUNT,
        payout_approval_above_atomic: Some(AMOUNT),
        payout_threshold_atomic: 600,
        payout_payees_max: 4,
        ..settings()
    });
    for number in 1..=5 {
        fixture.credit(&miner(number), AMOUNT + 10 * number);
    }
    fixture.credit(pool().as_str(), 2 * AMOUNT);
    fixture.credit(&miner(6), 599);
    hold(&fixture, 5, true);
    set_threshold(&fixture, 4, AMOUNT + 41);
    let driver = fixture.driver();
    let proposals = fixture.ledger.proposal_count();
    let simulation = run_simulation(&driver).await;
    let payees: Vec<&str> = simulation.payees.iter().map(|p| p.address.as_str()).collect();
    assert_eq!(payees, [miner(1), miner(2), miner(3)]);
    assert!(simulation.needs_approval && simulation.is_complete && simulation.blockers.is_empty());
    assert!(!simulation.is_leading, "the driver has not looked yet");
    let reasons: Vec<_> = simulation
        .left_out
        .iter()
        .map(|left| (left.address.clone(), left.reason.clone()))
        .collect();
    let expected = [
        (pool().as_str().to_owned(), LeftOutReason::PoolItself),
        (miner(5), LeftOutReason::Held(reason())),
        (miner(4), LeftOutReason::BelowThreshold { threshold_atomic: AMOUNT + 41 }),
        (miner(6), LeftOutReason::BelowThreshold { threshold_atomic: 600 }),
    ];
    assert_eq!(reasons, expected);
    assert_eq!(simulation.left_out_counts["below_threshold"], 2);
    assert_eq!(fixture.ledger.proposal_count(), proposals);
    fixture.pause(true);
    let simulation = run_simulation(&driver).await;
    assert_eq!(simulation.blockers, ["payouts are paused: by the test"]);
}

#[tokio::test]
async fn simulation_matches_next_payout() {
    let fixture = PayoutFixture::with(Settings {
        payout_daily_limit_atomic: 2 * AMOUNT + 2 * THRESHOLD,
        ..settings()
    });
    for number in 1..=5 {
        fixture.credit(&miner(number), AMOUNT + number);
    }
    let mut driver = fixture.driver();
    let simulation = run_simulation(&driver).await;
    assert_eq!(simulation.left_out_counts["daily_limit"], 2);
    driver.step().await;
    assert_eq!(fixture.open_payout().unwrap().payees, simulation.payees);
}
