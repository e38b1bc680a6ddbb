//! Eviction of transactions that daemons report as pending but no block includes.

use super::chain::STABILITY;
use super::world::{Leader, World};
use crate::testing::PENDING_BLOCKS_MAX;
use crate::{AlarmKind, PayoutConfig};

/// Sets up a single payout that was almost stable when a reorganization invalidated it and returned
/// it to the mempool.
async fn reorganized() -> (World, Leader) {
    let world = World::owing(1);
    let mut leader = world.leader(None);
    world.run(&mut leader, STABILITY - 2).await;
    let (tx, _) = world.chain().executed.remove(0);
    world.chain().rejected.insert(tx.hash);
    world.chain().mempool.push(tx);
    (world, leader)
}

fn variants(world: &World) -> usize {
    world.open()[0].variants.len()
}

#[tokio::test]
async fn an_invalid_pending_transaction_is_evicted_and_replaced() {
    for is_new_leader in [false, true] {
        let (world, mut leader) = reorganized().await;
        if is_new_leader {
            leader = world.leader(None);
            world.run(&mut leader, PENDING_BLOCKS_MAX).await;
            assert_eq!(variants(&world), 1);
        }
        leader.work().await;
        assert_eq!(variants(&world), 2);
        world.run(&mut leader, 2 * STABILITY).await;
        world.check_paid_once();
        assert_eq!(leader.alarms(), []);
    }
}

#[tokio::test]
async fn nothing_is_evicted_while_payouts_are_paused() {
    let (world, mut leader) = reorganized().await;
    world.pause(true);
    world.run(&mut leader, 2 * PENDING_BLOCKS_MAX).await;
    assert_eq!((world.chain().mempool.len(), variants(&world)), (1, 1));
}

#[tokio::test(start_paused = true)]
async fn a_daemon_that_denies_the_eviction_is_named_until_the_operator_flushes_it() {
    let (world, mut leader) = reorganized().await;
    world.chain().is_restricted = true;
    world.run(&mut leader, 2 * PENDING_BLOCKS_MAX).await;
    tokio::time::advance(PayoutConfig::default().standstill_max).await;
    leader.work().await;
    assert_eq!(leader.alarms(), [AlarmKind::Standstill]);
    let detail = leader.alarm_details().remove(0);
    assert!(detail.ends_with("the daemon is restricted"), "{detail}");
    assert_eq!(variants(&world), 1);

    world.chain().mempool.clear();
    world.run(&mut leader, 2 * STABILITY).await;
    world.check_paid_once();
    assert_eq!(leader.alarms(), []);
}
