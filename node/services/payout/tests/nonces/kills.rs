//! Kills the process before and after each action, and checks that its successor recovers.

use raftpool_payout::testing::PayoutDriver;
use raftpool_payout::{CrashPoint, StepHook};
use raftpool_payout_testkit::{Node, catch_kill};

use super::fixtures::miner;
use super::harness::PayoutFixture;

/// The crash points that a successful payout passes.
const HAPPY_PATH_POINTS: [CrashPoint; 10] = [
    CrashPoint::BeforeReserve,
    CrashPoint::AfterReserve,
    CrashPoint::BeforeBuild,
    CrashPoint::AfterBuild,
    CrashPoint::BeforeSign,
    CrashPoint::AfterSign,
    CrashPoint::BeforeSend,
    CrashPoint::AfterSend,
    CrashPoint::BeforeConfirm,
    CrashPoint::AfterConfirm,
];

/// Runs until the process is killed, mining a block whenever it waits. Returns false if the payouts
/// completed first.
async fn run_until_killed(fixture: &PayoutFixture, mut driver: Node<PayoutDriver>) -> bool {
    for _ in 0..200 {
        match catch_kill(driver.step()).await {
            None => return true,
            Some(step) if step.acted() => {}
            Some(_) if fixture.is_all_paid() => return false,
            Some(_) => {
                fixture.mine(1);
                fixture.clock.advance(100);
            }
        }
    }
    panic!("neither killed nor done");
}

fn fixture_with_balances(miners: u64) -> PayoutFixture {
    let fixture = PayoutFixture::new();
    for number in 1..=miners {
        fixture.credit(&miner(number), 300_000 * number);
    }
    fixture
}

#[tokio::test]
async fn payout_completes_once_after_kill_at_any_point() {
    for point in HAPPY_PATH_POINTS {
        let fixture = fixture_with_balances(3);
        assert!(run_until_killed(&fixture, fixture.driver_killed_at(point)).await, "{point}");
        fixture.next_term();
        fixture.finish(&mut fixture.driver()).await;
        assert_eq!(fixture.confirmed().len(), 1, "killed at {point}");
        assert_eq!(fixture.chain.lock().executed().count(), 1, "killed at {point}");
    }
}

#[tokio::test]
async fn payout_completes_once_after_kills_at_any_two_points() {
    for first in HAPPY_PATH_POINTS {
        for second in HAPPY_PATH_POINTS {
            let fixture = fixture_with_balances(2);
            run_until_killed(&fixture, fixture.driver_killed_at(first)).await;
            // Some points are not reached a second time, in which case this process finishes the
            // payout.
            run_until_killed(&fixture, fixture.driver_killed_at(second)).await;
            fixture.finish(&mut fixture.driver()).await;
            assert_eq!(fixture.confirmed().len(), 1, "killed at {first}, then at {second}");
            assert_eq!(fixture.chain.lock().executed().count(), 1);
        }
    }
}

#[tokio::test]
async fn kill_around_release_returns_reserved_funds_once() {
    for point in [CrashPoint::BeforeRelease, CrashPoint::AfterRelease] {
        let fixture = fixture_with_balances(2);
        fixture.wallet.lock().rejected_payees.insert(miner(1));
        assert!(run_until_killed(&fixture, fixture.driver_killed_at(point)).await, "{point}");
        fixture.wallet.lock().rejected_payees.clear();
        fixture.finish(&mut fixture.driver()).await;
    }
}

#[tokio::test]
async fn kill_around_pause_still_pauses_payouts() {
    for point in [CrashPoint::BeforePause, CrashPoint::AfterPause] {
        let fixture = fixture_with_balances(1);
        let mut driver = fixture.driver();
        driver.step().await;
        driver.step().await;
        fixture.chain.lock().foreign_spend();
        fixture.mine_to_stability();
        assert!(run_until_killed(&fixture, fixture.driver_killed_at(point)).await, "{point}");
        let mut driver = fixture.driver();
        driver.run_steps(4).await;
        assert!(fixture.view(|view| view.payouts_paused()).is_some(), "killed at {point}");
        assert_eq!(fixture.miner(&miner(1)).in_flight_atomic, 300_000);
    }
}

#[tokio::test]
async fn block_is_settled_or_orphaned_once_despite_kill() {
    let points = [
        CrashPoint::BeforeSettle,
        CrashPoint::AfterSettle,
        CrashPoint::BeforeOrphan,
        CrashPoint::AfterOrphan,
    ];
    for point in points {
        let fixture = PayoutFixture::new();
        let (hash, height) = fixture.chain.lock().mine_for_pool(1_000);
        fixture.record(hash, height, &miner(1));
        fixture.record(raftpool_xelis_chain::Hash([5; 32]), height, &miner(2));
        fixture.mine(60);
        let hook: StepHook = std::sync::Arc::new(move |reached| {
            if reached == point {
                raftpool_payout_testkit::kill();
            }
        });
        let mut settler = fixture.settler_on(fixture.ledger.clone(), Some(hook));
        let mut killed = false;
        for _ in 0..10 {
            killed |= catch_kill(settler.step()).await.is_none();
        }
        assert!(killed, "{point} was never met");
        let mut settler = fixture.settler();
        settler.run_steps(10).await;
        let totals = fixture.view(|view| view.totals());
        assert_eq!((totals.blocks_settled, totals.blocks_orphaned), (1, 1), "killed at {point}");
        assert_eq!(fixture.miner(&miner(1)).balance_atomic, 1_000);
    }
}
