//! Anchor queries, and the grouping of payees into transactions.

use raftpool_ledger::command::Settings;
use raftpool_ledger::testing::change_settings;

use super::chain::STABILITY;
use super::world::World;
use crate::testing::queries;

#[tokio::test]
async fn no_anchor_is_queried_while_a_variant_is_pending_or_executed() {
    let world = World::owing(6);
    let mut leader = world.leader(None);
    leader.work().await;
    assert_eq!(world.chain().mempool.len(), 2);
    let before = world.chain().anchor_queries;
    leader.work().await;
    world.run(&mut leader, 2 * STABILITY).await;
    world.check_paid_once();
    assert_eq!(world.chain().anchor_queries, before);
}

#[tokio::test]
async fn a_variant_that_stays_in_the_mempool_does_not_hide_a_foreign_spend() {
    let world = World::owing(1);
    let mut leader = world.leader(None);
    leader.work().await;
    // Nothing is evicted during a pause.
    world.pause(true);
    let payout = world.open().remove(0);
    {
        let mut chain = world.chain();
        let theft = chain.build(payout.inputs.clone(), Vec::new()).unwrap();
        chain.rejected.insert(payout.variants[0].tx_hash);
        chain.mempool.push(theft);
    }
    world.run(&mut leader, 3 * STABILITY).await;
    assert_eq!(world.chain().mempool.len(), 1);
    let slot = queries(&leader.driver).nonce_of(payout.id).unwrap();
    assert!(slot.is_used_by_another);
}

#[tokio::test]
async fn a_payee_that_needs_its_own_transaction_does_not_end_a_batch() {
    let world = World::owing(0);
    // Equal balances rank by address.
    for miner in ["a1", "alone1", "alone2", "b1", "b2"] {
        world.credit(miner);
    }
    let mut leader = world.leader(None);
    leader.work().await;
    let mut sizes = Vec::from_iter(world.open().iter().map(|payout| payout.payees.len()));
    sizes.sort_unstable();
    assert_eq!(sizes, [1, 1, 3]);
    world.run(&mut leader, 2 * STABILITY).await;
    world.check_paid_once();
}

#[tokio::test]
async fn a_payee_that_cannot_bear_its_own_transaction_does_not_delay_smaller_balances() {
    let world = World::owing(0);
    world.done(change_settings(Settings {
        payout_threshold_atomic: 100,
        ..world.view(|view| view.settings()).unwrap()
    }));
    world.credit_amount("alone1", 1_500);
    world.credit_amount("alone2", 1_500);
    for miner in ["b1", "b2", "b3"] {
        world.credit_amount(miner, 1_400);
    }
    world.chain().mine(100);
    world.leader(None).work().await;
    let payees = world.open().into_iter().flat_map(|payout| payout.payees);
    let mut paid = Vec::from_iter(payees.map(|payee| payee.address));
    paid.sort_unstable();
    assert_eq!(paid, ["b1", "b2", "b3"]);
}
