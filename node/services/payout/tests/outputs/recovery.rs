//! Foreign spends, abandoned payouts and restored ledgers on an output-based chain, and the
//! eviction of pending transactions that no block includes.

use std::sync::Arc;

use raftpool_ledger::Outcome;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Difference, DifferenceKind, ExecutedSpend, PaidTo, ReconcilePayouts, RepairDifference,
    ReservePayout, Settings,
};
use raftpool_ledger::testing::{MemoryCluster, abandon_payout, change_settings, reserve_inputs};
use raftpool_ledger::view::Payout;
use raftpool_payout::testing::PENDING_BLOCKS_MAX;
use raftpool_payout::{AlarmKind, PayoutConfig};

use super::chain::{STABILITY, id};
use super::fixture::{Leader, PayoutFixture, REWARD};

fn reconcile(spend: ExecutedSpend) -> Body {
    Body::ReconcilePayouts(ReconcilePayouts {
        spend: Some(spend),
        reason: "test".into(),
        ..ReconcilePayouts::default()
    })
}

/// Signs one payout, drops it from the mempool and forcibly abandons it.
async fn abandon_first(fixture: &PayoutFixture) -> Payout {
    fixture.driver().run_until_idle().await;
    let payout = fixture.open_payouts().remove(0);
    let hash = payout.variants[0].tx_hash;
    fixture.chain().mempool.retain(|tx| tx.hash != hash);
    fixture.pause(true);
    fixture.apply(abandon_payout(payout.id, "test", true));
    fixture.pause(false);
    payout
}

#[tokio::test]
async fn abandoned_payout_and_successor_are_mutually_exclusive() {
    for executes_late in [false, true] {
        let fixture = PayoutFixture::with_miners(15);
        let abandoned = abandon_first(&fixture).await;
        let elsewhere = reserve_inputs(5, abandoned.payees.clone(), vec![id(999).to_vec()]);
        assert!(matches!(fixture.propose(elsewhere), Outcome::Rejected(_)));
        let mut leader = fixture.driver();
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
async fn late_transaction_keeps_its_payee_when_the_successor_has_the_same_anchor_and_total() {
    let fixture = PayoutFixture::with_miners(1);
    let abandoned = abandon_first(&fixture).await;
    fixture.credit("other");
    let mut payees = abandoned.payees.clone();
    payees[0].address = "other".into();
    fixture.apply(reserve_inputs(abandoned.id + 1, payees, vec![abandoned.inputs[0].to_vec()]));
    fixture.pause(true);
    fixture.chain().submit(abandoned.variants[0].tx_hash);
    fixture.chain().mine(2 * STABILITY);
    let found = fixture.driver().queries().reconciliation().await.unwrap();
    assert_eq!(found.spends[0].payees[0].address, abandoned.payees[0].address);
}

#[tokio::test]
async fn payees_of_abandoned_payout_wait_while_the_wallet_denies_its_anchor() {
    for executes_late in [false, true] {
        let fixture = PayoutFixture::with_miners(1);
        fixture.chain().receive(2 * REWARD);
        let abandoned = abandon_first(&fixture).await;
        fixture.chain().withheld = Some(abandoned.inputs[0]);
        fixture.apply(change_settings(Settings {
            payout_interval_ms: 0,
            ..fixture.view(|view| view.settings()).unwrap()
        }));
        let mut leader = fixture.driver();
        fixture.run(&mut leader, 2 * STABILITY).await;
        let step = leader.step().await.to_string();
        assert!(step.contains("can be paid only with its first input"), "{step}");
        if executes_late {
            fixture.chain().submit(abandoned.variants[0].tx_hash);
            fixture.chain().mine(1);
        }
        fixture.chain().withheld = None;
        fixture.run(&mut leader, 2 * STABILITY).await;
        fixture.assert_paid_once();
    }
}

#[tokio::test]
async fn ledger_believes_that_an_anchor_is_gone_only_after_a_spend_or_a_repair() {
    let spend = |input: &[u8]| {
        reconcile(ExecutedSpend {
            tx_hash: id(900).to_vec(),
            block_hash: id(901).to_vec(),
            inputs: vec![input.to_vec()],
            amount_atomic: 1,
            is_written_off: true,
            ..ExecutedSpend::default()
        })
    };
    let repair = Body::RepairDifference(RepairDifference {
        difference: Some(Difference {
            kind: DifferenceKind::Shortfall.into(),
            amount_atomic: 1,
            ..Difference::default()
        }),
        reason: "test".into(),
    });
    for (evidence, is_believed) in [(spend(&id(2)), false), (spend(&id(1)), true), (repair, true)] {
        let fixture = PayoutFixture::with_miners(1);
        let abandoned = abandon_first(&fixture).await;
        assert_eq!(abandoned.inputs, [id(1)]);
        fixture.pause(true);
        fixture.apply(evidence);
        fixture.pause(false);
        let id_after = fixture.view(|view| view.next_payout_id());
        let outcome = fixture.propose(Body::ReservePayout(ReservePayout {
            payout_id: id_after,
            nonce: id_after,
            payees: abandoned.payees,
            inputs: vec![id(999).to_vec()],
            term: 1,
            defunct_payout_ids: vec![abandoned.id],
            ..ReservePayout::default()
        }));
        assert_eq!(outcome == Outcome::Done, is_believed, "{outcome:?}");
        assert!(fixture.view(|view| view.verify()).is_empty());
    }
}

#[tokio::test]
async fn payout_can_be_abandoned_after_later_one_is_confirmed() {
    let fixture = PayoutFixture::with_miners(6);
    let mut leader = fixture.driver();
    leader.run_until_idle().await;
    let stuck = fixture.open_payouts().remove(0);
    fixture.chain().censored = Some(stuck.payees[0].address.clone());
    fixture.run(&mut leader, 2 * STABILITY).await;
    assert_eq!(fixture.view(|view| view.totals()).payouts, 1);
    fixture.pause(true);
    fixture.apply(abandon_payout(stuck.id, "test", false));
    assert!(fixture.view(|view| view.verify()).is_empty());
}

#[tokio::test]
async fn foreign_spend_pauses_payouts_until_written_off() {
    let fixture = PayoutFixture::with_miners(6);
    let mut leader = fixture.driver();
    leader.run_until_idle().await;
    let robbed = fixture.open_payouts().remove(0);
    fixture.chain().mempool.retain(|tx| tx.inputs[0] != robbed.inputs[0]);
    let theft = fixture.chain().build(vec![robbed.inputs[0]], vec![("thief".into(), 7)]).unwrap();
    fixture.chain().submit(theft.hash);
    fixture.run(&mut leader, 2 * STABILITY).await;
    assert!(fixture.view(|view| view.payouts_paused()).is_some());
    assert!(leader.alarms().contains(&AlarmKind::ForeignSpend));
    let queries = leader.queries();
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
    let mut leader = fixture.driver();
    leader.step().await;
    let backup = fixture.ledger.state();
    leader.run_until_idle().await;
    let lost = fixture.open_payouts().remove(1);
    fixture.ledger = Arc::new(MemoryCluster::with_state(backup));
    fixture.pause(true);
    let mut leader = fixture.driver();
    let queries = leader.queries();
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
    let mut leader = fixture.driver();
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
    let mut leader = fixture.driver();
    leader.run_until_idle().await;
    let anchor = fixture.open_payouts()[0].inputs[0];
    fixture.chain().mempool.retain(|tx| tx.inputs[0] != anchor);
    let theft = fixture.chain().build(vec![anchor], Vec::new()).unwrap();
    fixture.chain().submit(theft.hash);
    let mut text = String::new();
    for _ in 0..2 * STABILITY {
        for _ in 0..5 {
            text += &leader.step().await.to_string();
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

/// Sets up a single payout that was almost stable when a reorganization invalidated it and returned
/// it to the mempool.
async fn reorganized() -> (PayoutFixture, Leader) {
    let fixture = PayoutFixture::with_miners(1);
    let mut leader = fixture.driver();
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
            leader = fixture.driver();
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
