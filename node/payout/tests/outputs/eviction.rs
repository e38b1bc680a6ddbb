//! Eviction of transactions that daemons report as pending but no block includes.

use raftpool_payout::testing::PENDING_BLOCKS_MAX;
use raftpool_payout::{AlarmKind, PayoutConfig};

use super::chain::STABILITY;
use super::fixture::{Leader, PayoutFixture};

/// Sets up a single payout that was almost stable when a reorganization invalidated it and returned
/// it to the mempool.
async fn reorganized() -> (PayoutFixture, Leader) {
    let fixture = PayoutFixture::with_miners(1);
    let mut leader = fixture.leader(None);
    fixture.run(&mut leader, STABILITY - 2).await;
    let (tx, _) = fixture.chain().executed.remove(0);
    fixture.chain().rejected.insert(tx.hash);
    fixture.chain().mempool.push(tx);
    (fixture, leader)
}

fn variants(fixture: &PayoutFixture) -> usize {
    fixture.open_payouts()[0].variants.len()
}

#[tokio::test]
async fn invalid_pending_transaction_is_evicted_and_replaced() {
    for is_new_leader in [false, true] {
        let (fixture, mut leader) = reorganized().await;
        if is_new_leader {
            leader = fixture.leader(None);
            fixture.run(&mut leader, PENDING_BLOCKS_MAX).await;
            assert_eq!(variants(&fixture), 1);
        }
        leader.run_until_idle().await;
        assert_eq!(variants(&fixture), 2);
        fixture.run(&mut leader, 2 * STABILITY).await;
        fixture.assert_paid_once();
        assert_eq!(leader.alarms(), []);
    }
}

#[tokio::test]
async fn nothing_is_evicted_while_payouts_are_paused() {
    let (fixture, mut leader) = reorganized().await;
    fixture.pause(true);
    fixture.run(&mut leader, 2 * PENDING_BLOCKS_MAX).await;
    assert_eq!((fixture.chain().mempool.len(), variants(&fixture)), (1, 1));
}

#[tokio::test(start_paused = true)]
async fn denied_eviction_raises_alarm_until_mempool_is_flushed() {
    let (fixture, mut leader) = reorganized().await;
    fixture.chain().is_restricted = true;
    fixture.run(&mut leader, 2 * PENDING_BLOCKS_MAX).await;
    tokio::time::advance(PayoutConfig::default().stall_timeout).await;
    leader.run_until_idle().await;
    assert_eq!(leader.alarms(), [AlarmKind::Stalled]);
    let detail = leader.alarm_details().remove(0);
    assert!(detail.ends_with("the daemon is restricted"), "{detail}");
    assert_eq!(variants(&fixture), 1);

    fixture.chain().mempool.clear();
    fixture.run(&mut leader, 2 * STABILITY).await;
    fixture.assert_paid_once();
    assert_eq!(leader.alarms(), []);
}
