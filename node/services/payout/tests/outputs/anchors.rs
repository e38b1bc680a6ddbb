//! Anchor queries, and the grouping of payees into transactions.

use raftpool_ledger::command::Settings;
use raftpool_ledger::testing::change_settings;

use super::chain::STABILITY;
use super::fixture::PayoutFixture;

#[tokio::test]
async fn anchor_is_not_queried_while_variant_is_pending_or_executed() {
    let fixture = PayoutFixture::with_miners(6);
    let mut leader = fixture.driver();
    leader.run_until_idle().await;
    assert_eq!(fixture.chain().mempool.len(), 2);
    let before = fixture.chain().anchor_queries;
    leader.run_until_idle().await;
    fixture.run(&mut leader, 2 * STABILITY).await;
    fixture.assert_paid_once();
    assert_eq!(fixture.chain().anchor_queries, before);
}

#[tokio::test]
async fn stuck_mempool_variant_does_not_hide_foreign_spend() {
    let fixture = PayoutFixture::with_miners(1);
    let mut leader = fixture.driver();
    leader.run_until_idle().await;
    // Nothing is evicted during a pause.
    fixture.pause(true);
    let payout = fixture.open_payouts().remove(0);
    {
        let mut chain = fixture.chain();
        let theft = chain.build(payout.inputs.clone(), Vec::new()).unwrap();
        chain.rejected.insert(payout.variants[0].tx_hash);
        chain.mempool.push(theft);
    }
    fixture.run(&mut leader, 3 * STABILITY).await;
    assert_eq!(fixture.chain().mempool.len(), 1);
    let slot = leader.queries().nonce_of(payout.id).unwrap();
    assert!(slot.is_used_by_another);
}

#[tokio::test]
async fn standalone_payee_does_not_end_batch() {
    let fixture = PayoutFixture::with_miners(0);
    // Equal balances rank by address.
    for miner in ["a1", "alone1", "alone2", "b1", "b2"] {
        fixture.credit(miner);
    }
    let mut leader = fixture.driver();
    leader.run_until_idle().await;
    let mut sizes = Vec::from_iter(fixture.open_payouts().iter().map(|payout| payout.payees.len()));
    sizes.sort_unstable();
    assert_eq!(sizes, [1, 1, 3]);
    fixture.run(&mut leader, 2 * STABILITY).await;
    fixture.assert_paid_once();
}

#[tokio::test]
async fn unaffordable_standalone_payee_does_not_delay_smaller_balances() {
    let fixture = PayoutFixture::with_miners(0);
    fixture.apply(change_settings(Settings {
        payout_threshold_atomic: 100,
        ..fixture.view(|view| view.settings()).unwrap()
    }));
    fixture.credit_amount("alone1", 1_500);
    fixture.credit_amount("alone2", 1_500);
    for miner in ["b1", "b2", "b3"] {
        fixture.credit_amount(miner, 1_400);
    }
    fixture.chain().mine(100);
    fixture.driver().run_until_idle().await;
    let payees = fixture.open_payouts().into_iter().flat_map(|payout| payout.payees);
    let mut paid = Vec::from_iter(payees.map(|payee| payee.address));
    paid.sort_unstable();
    assert_eq!(paid, ["b1", "b2", "b3"]);
}
