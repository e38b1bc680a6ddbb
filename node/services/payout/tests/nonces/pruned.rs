//! A payout whose execution the daemons may have pruned is never taken for a foreign spend (P3).

use raftpool_ledger::testing::abandon_payout;
use raftpool_payout::testing::PayoutDriver;
use raftpool_payout::{AlarmKind, PayoutStep};
use raftpool_payout_testkit::Node;

use super::fixtures::miner;
use super::harness::{PayoutFixture, assert_waiting};
use super::rules::AMOUNT;

/// Returns a pool with a signed payout, and the topoheight that its transaction refers to.
async fn signed() -> (PayoutFixture, u64) {
    let fixture = PayoutFixture::new();
    // This covers a foreign spend.
    fixture.chain.lock().mine_for_pool(10_000);
    fixture.credit(&miner(1), AMOUNT);
    fixture.driver().run_steps(2).await;
    let reference = fixture.chain.lock().stable();
    (fixture, reference)
}

async fn may_be_abandoned(driver: &mut Node<PayoutDriver>) -> bool {
    driver.run_steps(5).await;
    driver.queries().nonce().unwrap().is_used_by_another
}

fn prune_all_executions(fixture: &PayoutFixture) {
    let top = fixture.chain.lock().top();
    fixture.mine_to_stability();
    fixture.chain.lock().pruned = Some(top);
}

#[tokio::test(start_paused = true)]
async fn payout_with_a_pruned_execution_waits_for_a_daemon_that_has_it() {
    for has_syncing_daemon in [false, true] {
        let (mut fixture, _) = signed().await;
        assert!(matches!(fixture.driver().step().await, PayoutStep::Sent { .. }));
        if has_syncing_daemon {
            fixture.add_second_daemon();
        }
        fixture.mine_to_stability();
        let paid_atomic = fixture.executed_to(&miner(1));
        prune_all_executions(&fixture);

        let mut driver = fixture.driver();
        assert!(!may_be_abandoned(&mut driver).await);
        tokio::time::advance(fixture.config.stall_timeout).await;
        assert_waiting(&driver.step().await, "payout 1 may have executed");
        assert_eq!(driver.alarms(), [AlarmKind::Stalled]);

        fixture.chain.lock().pruned = None;
        fixture.finish(&mut driver).await;
        assert_eq!(fixture.executed_to(&miner(1)), paid_atomic);
    }
}

#[tokio::test]
async fn foreign_spend_needs_one_daemon_with_every_block_since_the_reference() {
    for (missing_blocks, has_full_daemon, expected) in
        [(0, false, true), (1, false, false), (1, true, true)]
    {
        let (mut fixture, reference) = signed().await;
        fixture.chain.lock().foreign_spend();
        fixture.mine_to_stability();
        if has_full_daemon {
            fixture.add_second_daemon();
        }
        fixture.chain.lock().pruned = Some(reference + missing_blocks);
        let found = may_be_abandoned(&mut fixture.driver()).await;
        assert_eq!(found, expected, "{missing_blocks} missing, full daemon: {has_full_daemon}");
    }
}

#[tokio::test]
async fn foreign_spend_needs_every_block_since_the_reference_of_the_oldest_variant() {
    for (missing_blocks, expected) in [(0, true), (1, false)] {
        let (fixture, oldest) = signed().await;
        fixture.chain.lock().rejected_salts.insert(1);
        fixture.mine_to_stability();
        fixture.driver().run_steps(4).await;
        assert!(fixture.open_payout().unwrap().variants[1].reference_topoheight > oldest);

        fixture.chain.lock().foreign_spend();
        fixture.mine_to_stability();
        fixture.chain.lock().pruned = Some(oldest + missing_blocks);
        let found = may_be_abandoned(&mut fixture.driver()).await;
        assert_eq!(found, expected, "{missing_blocks} missing");
    }
}

#[tokio::test]
async fn payout_that_was_abandoned_before_the_pruning_blocks_no_other() {
    let (fixture, _) = signed().await;
    fixture.chain.lock().foreign_spend();
    fixture.mine_to_stability();
    assert!(may_be_abandoned(&mut fixture.driver()).await);
    fixture.apply(abandon_payout(1, "foreign spend", false));
    fixture.pause(false);
    prune_all_executions(&fixture);
    fixture.finish(&mut fixture.driver()).await;
    assert_eq!(fixture.confirmed()[0].nonce, 1);
}
