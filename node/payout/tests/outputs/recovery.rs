//! Foreign spends, abandoned payouts and restored ledgers on an output-based chain.

use std::sync::Arc;

use raftpool_ledger::Outcome;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    AbandonPayout, ExecutedSpend, PaidTo, ReconcilePayouts, ReservePayout,
};
use raftpool_ledger::testing::MemoryCluster;
use raftpool_ledger::view::Payout;
use raftpool_payout::AlarmKind;
use raftpool_payout::testing::{ControlLoop, queries};

use super::chain::{STABILITY, id};
use super::fixture::{PayoutFixture, REWARD};

fn reconcile(spend: ExecutedSpend) -> Body {
    Body::ReconcilePayouts(ReconcilePayouts {
        spend: Some(spend),
        reason: "test".into(),
        ..ReconcilePayouts::default()
    })
}

/// Signs one payout, drops it from the mempool and forcibly abandons it.
async fn abandon_first(fixture: &PayoutFixture) -> Payout {
    fixture.leader(None).run_until_idle().await;
    let payout = fixture.open_payouts().remove(0);
    let hash = payout.variants[0].tx_hash;
    fixture.chain().mempool.retain(|tx| tx.hash != hash);
    fixture.pause(true);
    fixture.apply(Body::AbandonPayout(AbandonPayout {
        payout_id: payout.id,
        reason: "test".into(),
        keeps_nonce: true,
    }));
    fixture.pause(false);
    payout
}

#[tokio::test]
async fn abandoned_payout_and_successor_are_mutually_exclusive() {
    for executes_late in [false, true] {
        let fixture = PayoutFixture::with_miners(15);
        let abandoned = abandon_first(&fixture).await;
        let elsewhere = Body::ReservePayout(ReservePayout {
            payout_id: 5,
            nonce: 5,
            term: 1,
            payees: abandoned.payees.clone(),
            inputs: vec![id(999).to_vec()],
            ..ReservePayout::default()
        });
        assert!(matches!(fixture.propose(elsewhere), Outcome::Rejected(_)));
        let mut leader = fixture.leader(None);
        leader.run_until_idle().await;
        let successor = fixture.open_payouts().pop().unwrap();
        assert_eq!(successor.inputs[0], abandoned.inputs[0]);
        if executes_late {
            let hash = successor.variants[0].tx_hash;
            fixture.chain().mempool.retain(|tx| tx.hash != hash);
        }
        fixture.chain().submit(abandoned.variants[0].tx_hash);
        fixture.run(&mut leader, 5 * STABILITY).await;
        fixture.assert_paid_once();
        assert_eq!(leader.alarms(), []);
    }
}

#[tokio::test]
async fn payout_can_be_abandoned_after_later_one_is_confirmed() {
    let fixture = PayoutFixture::with_miners(6);
    let mut leader = fixture.leader(None);
    leader.run_until_idle().await;
    let stuck = fixture.open_payouts().remove(0);
    fixture.chain().censored = Some(stuck.payees[0].address.clone());
    fixture.run(&mut leader, 2 * STABILITY).await;
    assert_eq!(fixture.view(|view| view.totals()).payouts, 1);
    fixture.pause(true);
    fixture.apply(Body::AbandonPayout(AbandonPayout {
        payout_id: stuck.id,
        reason: "test".into(),
        keeps_nonce: false,
    }));
    assert!(fixture.view(|view| view.verify()).is_empty());
}

#[tokio::test]
async fn foreign_spend_pauses_payouts_until_written_off() {
    let fixture = PayoutFixture::with_miners(6);
    let mut leader = fixture.leader(None);
    leader.run_until_idle().await;
    let robbed = fixture.open_payouts().remove(0);
    fixture.chain().mempool.retain(|tx| tx.inputs[0] != robbed.inputs[0]);
    let theft = fixture.chain().build(vec![robbed.inputs[0]], vec![("thief".into(), 7)]).unwrap();
    fixture.chain().submit(theft.hash);
    fixture.run(&mut leader, 2 * STABILITY).await;
    assert!(fixture.view(|view| view.payouts_paused()).is_some());
    assert!(leader.alarms().contains(&AlarmKind::ForeignSpend));
    let queries = queries(&leader.driver);
    assert!(queries.nonce_of(robbed.id).unwrap().is_used_by_another);
    let spend = queries.reconciliation().await.unwrap().spends.remove(0);
    assert_eq!((spend.amount_atomic, spend.payees.len()), (7, 0));
    assert!(matches!(fixture.propose(reconcile(spend.clone())), Outcome::Rejected(_)));
    fixture.apply(reconcile(ExecutedSpend { is_written_off: true, ..spend }));
    assert_eq!(fixture.open_payouts(), []);
    assert_eq!(fixture.view(|view| view.accounts()).in_flight_atomic, 0);
    assert!(fixture.view(|view| view.verify()).is_empty());
    assert!(queries.reconciliation().await.unwrap().spends.is_empty());
}

#[tokio::test]
async fn restored_ledger_needs_stated_payees_for_unmatched_spends() {
    let mut fixture = PayoutFixture::with_miners(6);
    let mut leader = fixture.leader(None);
    leader.driver.step().await;
    let backup = fixture.ledger.state();
    leader.run_until_idle().await;
    let lost = fixture.open_payouts().remove(1);
    fixture.ledger = Arc::new(MemoryCluster::with_state(backup));
    fixture.pause(true);
    let mut leader = fixture.leader(None);
    let queries = queries(&leader.driver);
    for blocks in [1, STABILITY] {
        let found = queries.reconciliation().await.unwrap();
        assert!(!found.problems.is_empty(), "pending, then unstable");
        fixture.chain().mine(blocks);
    }
    let found = queries.reconciliation().await.unwrap();
    let [explained, mut unknown] = <[_; 2]>::try_from(found.spends).unwrap();
    assert_eq!((explained.payees.len(), unknown.payees.len()), (3, 0));
    fixture.apply(reconcile(explained));
    for payee in lost.payees {
        let outcome = fixture.propose(reconcile(unknown.clone()));
        assert!(matches!(outcome, Outcome::Rejected(_)), "incomplete");
        unknown
            .payees
            .push(PaidTo { address: payee.address, amount_atomic: payee.transfer_atomic });
    }
    fixture.apply(reconcile(unknown));
    fixture.pause(false);
    fixture.run(&mut leader, 2).await;
    fixture.assert_paid_once();
}

#[tokio::test]
async fn unknown_transaction_blocks_next_reservation() {
    let fixture = PayoutFixture::with_miners(15);
    let spare = fixture.chain().receive(REWARD / 2);
    let mut leader = fixture.leader(None);
    leader.run_until_idle().await;
    let unknown = fixture.chain().build(vec![spare], vec![("someone".into(), 7)]).unwrap();
    fixture.chain().submit(unknown.hash);
    fixture.run(&mut leader, 2 * STABILITY).await;
    assert_eq!(leader.alarms(), [AlarmKind::UnexplainedNonce]);
    assert_eq!(fixture.view(|view| view.next_payout_id()), 5);
    fixture.pause(false);
    fixture.run(&mut leader, 2 * STABILITY).await;
    fixture.assert_paid_once();
}

#[tokio::test]
async fn foreign_spend_messages_omit_nonce_and_topoheight() {
    let fixture = PayoutFixture::with_miners(6);
    let mut leader = fixture.leader(None);
    leader.run_until_idle().await;
    let anchor = fixture.open_payouts()[0].inputs[0];
    fixture.chain().mempool.retain(|tx| tx.inputs[0] != anchor);
    let theft = fixture.chain().build(vec![anchor], Vec::new()).unwrap();
    fixture.chain().submit(theft.hash);
    let mut text = String::new();
    for _ in 0..2 * STABILITY {
        for _ in 0..5 {
            text += &leader.driver.step().await.to_string();
            text += &leader.alarm_details().concat();
        }
        fixture.chain().mine(1);
    }
    for expected in [
        "an input is claimed by another pending transaction",
        "another transaction, which is not stable yet",
        "a transaction that is not in the ledger",
    ] {
        assert!(text.contains(expected), "{expected}: {text}");
    }
    assert!(!text.contains("nonce") && !text.contains("topoheight"), "{text}");
}
