//! How the driver shares its steps and alarms among payouts, and when it gives up an anchor.

use std::time::Duration;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Difference, DifferenceKind, RepairDifference};
use raftpool_ledger::testing::{abandon_payout, reserve_payout, sample_payee};
use raftpool_ledger::view::Payout;
use raftpool_payout::{AlarmKind, BackedUp, PayoutStep};
use tokio::sync::watch;
use tokio::time::advance;

use super::chain::STABILITY;
use super::fixture::{PayoutFixture, REWARD};

const HOUR: Duration = Duration::from_secs(3_600);

#[tokio::test]
async fn payouts_are_opened_consecutively_and_then_take_turns() {
    let fixture = PayoutFixture::with_miners(9);
    let mut leader = fixture.driver();
    for payout_id in 1..=3 {
        assert_eq!(leader.step().await, PayoutStep::Reserved { payout_id });
    }
    leader.run_steps(3).await;
    assert!(fixture.open_payouts().iter().all(|payout| payout.variants.len() == 1));
}

#[tokio::test(start_paused = true)]
async fn only_the_oldest_executed_payout_is_polled_between_blocks() {
    let mut fixture = PayoutFixture::with_miners(6);
    fixture.config.audit_delay = HOUR;
    let mut leader = fixture.driver();
    fixture.run(&mut leader, 1).await;
    let payouts = fixture.open_payouts();
    for expected in [[true, true], [true, false]] {
        fixture.chain().polled.clear();
        leader.step().await;
        let is_polled =
            |at: usize| fixture.chain().polled.contains(&payouts[at].variants[0].tx_hash);
        assert_eq!([0, 1].map(is_polled), expected);
    }
}

#[tokio::test(start_paused = true)]
async fn progress_of_one_payout_does_not_clear_the_alarm_of_another() {
    let fixture = PayoutFixture::with_miners(6);
    let mut leader = fixture.driver();
    leader.run_until_idle().await;
    fixture.chain().censored = Some(fixture.open_payouts()[0].payees[0].address.clone());
    fixture.chain().mine(1);
    advance(fixture.config.stall_timeout).await;
    leader.step().await;
    assert_eq!(leader.alarms(), [AlarmKind::Stalled]);
}

#[tokio::test]
async fn alarm_for_a_missing_backup_outlasts_its_payout() {
    let mut fixture = PayoutFixture::with_miners(1);
    let backups = watch::Sender::new(BackedUp::default());
    fixture.backups = Some(backups.subscribe());
    fixture.config.backup_timeout = Duration::ZERO;
    let mut leader = fixture.driver();
    fixture.run(&mut leader, 2 * STABILITY).await;
    fixture.assert_paid_once();
    assert_eq!(leader.alarms(), [AlarmKind::NotBackedUp]);
}

#[tokio::test(start_paused = true)]
async fn only_node_sends_no_payout_without_a_backup_and_says_why() {
    let mut fixture = PayoutFixture::with_miners(1);
    let backups = watch::Sender::new(BackedUp::default());
    fixture.backups = Some(backups.subscribe());
    fixture.is_replicated = false;
    let mut leader = fixture.driver();
    leader.run_until_idle().await;
    for _ in 0..2 {
        advance(HOUR).await;
        fixture.run(&mut leader, STABILITY).await;
    }
    let step = leader.step().await;
    assert!(
        matches!(&step, PayoutStep::Waiting(text) if text.contains("waits for a backup")),
        "{step:?}"
    );
    assert_eq!(leader.alarms(), [AlarmKind::Stalled]);

    let tx_hash = fixture.open_payouts()[0].variants[0].tx_hash;
    backups.send_modify(|backup| backup.transactions.extend([tx_hash]));
    fixture.run(&mut leader, 2 * STABILITY).await;
    fixture.assert_paid_once();
    assert_eq!(leader.alarms(), []);
}

#[tokio::test(start_paused = true)]
async fn payout_that_exceeded_its_fee_budget_is_planned_again_only_after_a_delay() {
    let mut fixture = PayoutFixture::with_miners(1);
    fixture.config.retry_interval = HOUR;
    fixture.chain().surcharge = REWARD;
    let mut leader = fixture.driver();
    for attempts in 1..=2 {
        leader.run_until_idle().await;
        assert_eq!(fixture.payouts().len(), attempts);
        advance(HOUR).await;
    }
}

#[tokio::test]
async fn rejected_payout_is_signed_again_if_only_the_estimate_exceeds_its_budget() {
    let fixture = PayoutFixture::with_miners(1);
    let mut leader = fixture.driver();
    leader.run_until_idle().await;
    let tx = fixture.chain().mempool.remove(0);
    fixture.chain().rejected.insert(tx.hash);
    fixture.chain().overestimate = REWARD;
    leader.run_until_idle().await;
    assert_eq!(fixture.open_payouts()[0].variants.len(), 2);
}

#[tokio::test]
async fn no_payout_is_proposed_beside_one_without_inputs() {
    let fixture = PayoutFixture::with_miners(2);
    fixture.apply(reserve_payout(1, vec![sample_payee("miner1", REWARD, REWARD)]));
    fixture.clock.advance(3_600_000);
    let before = fixture.ledger.proposal_count();
    fixture.driver().step().await;
    let proposals = fixture.ledger.proposals().split_off(before);
    assert!(!proposals.iter().any(|it| matches!(it.body, Some(Body::ReservePayout(_)))));
}

/// Sends the due payouts, and abandons the newest, whose transaction no daemon has any more.
async fn abandon_newest(fixture: &PayoutFixture) -> Payout {
    fixture.driver().run_until_idle().await;
    let payout = fixture.open_payouts().pop().unwrap();
    fixture.chain().mempool.retain(|tx| tx.hash != payout.variants[0].tx_hash);
    fixture.pause(true);
    fixture.apply(abandon_payout(payout.id, "test", true));
    payout
}

/// Records a repair, after which the ledger believes a leader that an anchor is gone.
fn unbind(fixture: &PayoutFixture) {
    let kind = DifferenceKind::Surplus.into();
    let difference = Some(Difference { kind, amount_atomic: 1, ..Difference::default() });
    fixture.chain().receive(1);
    fixture.apply(Body::RepairDifference(RepairDifference { difference, reason: "test".into() }));
}

#[tokio::test]
async fn missing_anchor_is_not_given_up_while_an_earlier_payout_is_open() {
    let fixture = PayoutFixture::with_miners(6);
    let abandoned = abandon_newest(&fixture).await;
    unbind(&fixture);
    fixture.chain().withheld = Some(abandoned.inputs[0]);
    let mut leader = fixture.driver();
    leader.run_until_idle().await;

    fixture.chain().withheld = None;
    fixture.chain().submit(abandoned.variants[0].tx_hash);
    fixture.run(&mut leader, 2 * STABILITY).await;
    fixture.assert_paid_once();
}

#[tokio::test]
async fn anchor_is_not_given_up_if_the_wallet_sees_it_spent_before_the_daemon() {
    let fixture = PayoutFixture::with_miners(1);
    let tx_hash = abandon_newest(&fixture).await.variants[0].tx_hash;
    unbind(&fixture);
    fixture.chain().submit(tx_hash);
    fixture.chain().mine(1);
    fixture.chain().unknown_to_daemon = Some(tx_hash);
    let mut leader = fixture.driver();
    leader.run_until_idle().await;

    fixture.chain().unknown_to_daemon = None;
    fixture.run(&mut leader, 2 * STABILITY).await;
    fixture.assert_paid_once();
}

#[tokio::test]
async fn anchor_is_not_given_up_for_a_spend_that_the_ledger_has_not_recorded() {
    let fixture = PayoutFixture::with_miners(1);
    let abandoned = abandon_newest(&fixture).await;
    let height = fixture.chain().height;
    let foreign = fixture.chain().build(abandoned.inputs, Vec::new()).unwrap();
    fixture.chain().submit(foreign.hash);
    let mut leader = fixture.driver();
    fixture.run(&mut leader, 2 * STABILITY).await;

    fixture.chain().fork(height);
    fixture.chain().submit(abandoned.variants[0].tx_hash);
    fixture.run(&mut leader, 2 * STABILITY).await;
    fixture.assert_paid_once();
}

#[tokio::test]
async fn missing_anchor_is_given_up_only_after_a_repair() {
    let fixture = PayoutFixture::with_miners(1);
    let abandoned = abandon_newest(&fixture).await;
    fixture.chain().withheld = Some(abandoned.inputs[0]);
    let queries = fixture.driver().queries();
    assert_eq!(queries.defunct_payout_ids().await, Ok(Vec::new()));
    unbind(&fixture);
    assert_eq!(queries.defunct_payout_ids().await, Ok(vec![abandoned.id]));
}
