//! Foreign spends, abandoned payouts and restored ledgers on an output-based chain.

use std::sync::Arc;

use raftpool_ledger::Outcome;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    AbandonPayout, ExecutedSpend, PaidTo, ReconcilePayouts, ReservePayout,
};
use raftpool_ledger::testing::MemoryCluster;
use raftpool_ledger::view::Payout;

use super::chain::{STABILITY, id};
use super::world::{REWARD, World};
use crate::AlarmKind;
use crate::testing::{ControlLoop, queries};

fn reconcile(spend: ExecutedSpend) -> Body {
    Body::ReconcilePayouts(ReconcilePayouts {
        spend: Some(spend),
        reason: "test".into(),
        ..ReconcilePayouts::default()
    })
}

/// Signs one payout, drops it from the mempool and forcibly abandons it.
async fn abandon_first(world: &World) -> Payout {
    world.leader(None).work().await;
    let payout = world.open().remove(0);
    let hash = payout.variants[0].tx_hash;
    world.chain().mempool.retain(|tx| tx.hash != hash);
    world.pause(true);
    world.done(Body::AbandonPayout(AbandonPayout {
        payout_id: payout.id,
        reason: "test".into(),
        keeps_nonce: true,
    }));
    world.pause(false);
    payout
}

#[tokio::test]
async fn a_forcibly_abandoned_payout_and_its_successor_exclude_each_other() {
    for executes_late in [false, true] {
        let world = World::owing(15);
        let abandoned = abandon_first(&world).await;
        let elsewhere = Body::ReservePayout(ReservePayout {
            payout_id: 5,
            nonce: 5,
            term: 1,
            payees: abandoned.payees.clone(),
            inputs: vec![id(999).to_vec()],
            ..ReservePayout::default()
        });
        assert!(matches!(world.propose(elsewhere), Outcome::Rejected(_)));
        let mut leader = world.leader(None);
        leader.work().await;
        let successor = world.open().pop().unwrap();
        assert_eq!(successor.inputs[0], abandoned.inputs[0]);
        if executes_late {
            let hash = successor.variants[0].tx_hash;
            world.chain().mempool.retain(|tx| tx.hash != hash);
        }
        world.chain().submit(abandoned.variants[0].tx_hash);
        world.run(&mut leader, 5 * STABILITY).await;
        world.check_paid_once();
        assert_eq!(leader.alarms(), []);
    }
}

#[tokio::test]
async fn a_payout_can_be_abandoned_after_a_later_one_was_confirmed() {
    let world = World::owing(6);
    let mut leader = world.leader(None);
    leader.work().await;
    let stuck = world.open().remove(0);
    world.chain().censored = Some(stuck.payees[0].address.clone());
    world.run(&mut leader, 2 * STABILITY).await;
    assert_eq!(world.view(|view| view.totals()).payouts, 1);
    world.pause(true);
    world.done(Body::AbandonPayout(AbandonPayout {
        payout_id: stuck.id,
        reason: "test".into(),
        keeps_nonce: false,
    }));
    assert!(world.view(|view| view.verify()).is_empty());
}

#[tokio::test]
async fn a_foreign_spend_stops_payouts_until_it_is_written_off() {
    let world = World::owing(6);
    let mut leader = world.leader(None);
    leader.work().await;
    let robbed = world.open().remove(0);
    world.chain().mempool.retain(|tx| tx.inputs[0] != robbed.inputs[0]);
    let theft = world.chain().build(vec![robbed.inputs[0]], vec![("thief".into(), 7)]).unwrap();
    world.chain().submit(theft.hash);
    world.run(&mut leader, 2 * STABILITY).await;
    assert!(world.view(|view| view.payouts_paused()).is_some());
    assert!(leader.alarms().contains(&AlarmKind::ForeignSpend));
    let queries = queries(&leader.driver);
    assert!(queries.nonce_of(robbed.id).unwrap().is_used_by_another);
    let spend = queries.reconciliation().await.unwrap().spends.remove(0);
    assert_eq!((spend.amount_atomic, spend.payees.len()), (7, 0));
    assert!(matches!(world.propose(reconcile(spend.clone())), Outcome::Rejected(_)));
    world.done(reconcile(ExecutedSpend { is_written_off: true, ..spend }));
    assert_eq!(world.open(), []);
    assert_eq!(world.view(|view| view.accounts()).in_flight_atomic, 0);
    assert!(world.view(|view| view.verify()).is_empty());
    assert!(queries.reconciliation().await.unwrap().spends.is_empty());
}

#[tokio::test]
async fn a_restored_ledger_explains_what_it_can_and_takes_the_rest_from_the_operator() {
    let mut world = World::owing(6);
    let mut leader = world.leader(None);
    leader.driver.step().await;
    let backup = world.ledger.state();
    leader.work().await;
    let lost = world.open().remove(1);
    world.ledger = Arc::new(MemoryCluster::with_state(backup));
    world.pause(true);
    let mut leader = world.leader(None);
    let queries = queries(&leader.driver);
    for blocks in [1, STABILITY] {
        let found = queries.reconciliation().await.unwrap();
        assert!(!found.problems.is_empty(), "pending, then unstable");
        world.chain().mine(blocks);
    }
    let found = queries.reconciliation().await.unwrap();
    let [explained, mut unknown] = <[_; 2]>::try_from(found.spends).unwrap();
    assert_eq!((explained.payees.len(), unknown.payees.len()), (3, 0));
    world.done(reconcile(explained));
    for payee in lost.payees {
        let outcome = world.propose(reconcile(unknown.clone()));
        assert!(matches!(outcome, Outcome::Rejected(_)), "incomplete");
        unknown
            .payees
            .push(PaidTo { address: payee.address, amount_atomic: payee.transfer_atomic });
    }
    world.done(reconcile(unknown));
    world.pause(false);
    world.run(&mut leader, 2).await;
    world.check_paid_once();
}

#[tokio::test]
async fn an_unknown_transaction_stops_the_next_reservation() {
    let world = World::owing(15);
    let spare = world.chain().receive(REWARD / 2);
    let mut leader = world.leader(None);
    leader.work().await;
    let unknown = world.chain().build(vec![spare], vec![("someone".into(), 7)]).unwrap();
    world.chain().submit(unknown.hash);
    world.run(&mut leader, 2 * STABILITY).await;
    assert_eq!(leader.alarms(), [AlarmKind::UnexplainedNonce]);
    assert_eq!(world.view(|view| view.next_payout_id()), 5);
    world.pause(false);
    world.run(&mut leader, 2 * STABILITY).await;
    world.check_paid_once();
}

#[tokio::test]
async fn messages_about_a_foreign_spend_mention_no_nonce_and_no_topoheight() {
    let world = World::owing(6);
    let mut leader = world.leader(None);
    leader.work().await;
    let anchor = world.open()[0].inputs[0];
    world.chain().mempool.retain(|tx| tx.inputs[0] != anchor);
    let theft = world.chain().build(vec![anchor], Vec::new()).unwrap();
    world.chain().submit(theft.hash);
    let mut text = String::new();
    for _ in 0..2 * STABILITY {
        for _ in 0..5 {
            text += &leader.driver.step().await.to_string();
            text += &leader.alarm_details().concat();
        }
        world.chain().mine(1);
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
