//! Concurrent payouts each execute exactly once, despite failures of the leader, the chain or other
//! payouts.

use std::panic::{AssertUnwindSafe, resume_unwind};
use std::sync::Arc;

use futures_util::FutureExt;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Payee, ReservePayout};
use raftpool_ledger::{Outcome, Rejection, version_needed};

use super::chain::{STABILITY, id};
use super::world::{REWARD, World};
use crate::testing::{ControlLoop, queries};
use crate::{AlarmKind, PayoutPoint, StepHook};

#[tokio::test]
async fn a_round_fills_every_lane_and_continues_without_waiting_for_the_interval() {
    let world = World::owing(16);
    world.credit("alone");
    let mut leader = world.leader(None);
    leader.work().await;
    assert_eq!(world.open().len(), 4);
    assert_eq!(world.open()[0].variants[0].coin_data, b"key");
    for _ in 0..3 * STABILITY {
        world.run(&mut leader, 1).await;
        assert_eq!(leader.alarms(), []);
        assert_eq!(queries(&leader.driver).wallet_surplus_atomic().await, Ok(0));
    }
    world.check_paid_once();
    let payouts = world.view(|view| view.miner_payouts("alone", None, 9));
    assert_eq!(payouts[0].payees.len(), 1);
    world.credit("late");
    leader.work().await;
    assert_eq!(world.open(), [], "the round is over");
}

#[tokio::test]
async fn a_leader_killed_at_any_point_pays_nobody_twice() {
    let points = PayoutPoint::ALL.iter().copied();
    for point in points.filter(|point| *point <= PayoutPoint::AfterConfirm) {
        let world = World::owing(7);
        let hook: StepHook = Arc::new(move |met| {
            if met == point {
                resume_unwind(Box::new(()));
            }
        });
        for _ in 0..2 {
            let mut leader = world.leader(Some(hook.clone()));
            let run = AssertUnwindSafe(world.run(&mut leader, 2 * STABILITY));
            assert!(run.catch_unwind().await.is_err(), "{point}");
        }
        world.run(&mut world.leader(None), 2 * STABILITY).await;
        world.check_paid_once();
    }
}

#[tokio::test]
async fn a_stuck_payout_does_not_block_the_others() {
    let world = World::owing(15);
    let mut leader = world.leader(None);
    leader.work().await;
    let stuck = world.open().remove(0);
    world.chain().censored = Some(stuck.payees[0].address.clone());
    world.run(&mut leader, 3 * STABILITY).await;
    assert_eq!(world.open(), [stuck]);
    assert_eq!(world.view(|view| view.totals()).payouts, 4);
    world.chain().censored = None;
    world.run(&mut leader, 2 * STABILITY).await;
    world.check_paid_once();
}

#[tokio::test]
async fn a_reorganization_that_invalidates_transactions_leads_to_variants_with_the_same_anchor() {
    let world = World::owing(6);
    let mut leader = world.leader(None);
    world.run(&mut leader, STABILITY - 2).await;
    let undone = std::mem::take(&mut world.chain().executed);
    world.chain().rejected.extend(undone.iter().map(|(tx, _)| tx.hash));
    leader.work().await;
    let variants = Vec::from_iter(world.open().iter().map(|payout| payout.variants.len()));
    assert_eq!(variants, [2, 2]);
    world.chain().rejected.clear();
    for (tx, _) in undone {
        world.chain().submit(tx.hash);
    }
    world.run(&mut leader, 2 * STABILITY).await;
    world.check_paid_once();
}

#[tokio::test]
async fn a_transaction_with_other_inputs_is_never_stored() {
    let world = World::owing(1);
    world.chain().receive(REWARD);
    world.chain().receive(REWARD);
    world.chain().ignores_binding = true;
    let mut leader = world.leader(None);
    world.run(&mut leader, 3).await;
    assert_eq!(world.open()[0].variants, []);
    assert_eq!(leader.alarms(), [AlarmKind::BuildFailing]);
    world.chain().ignores_binding = false;
    world.run(&mut leader, 2 * STABILITY).await;
    world.check_paid_once();
    assert_eq!(leader.alarms(), []);
}

#[tokio::test]
async fn the_alarm_about_a_failed_build_outlasts_the_cancelled_payout() {
    let world = World::owing(1);
    world.chain().surcharge = REWARD;
    let mut leader = world.leader(None);
    // The payout is reserved, cancelled and reserved again.
    for _ in 0..3 {
        leader.driver.step().await;
    }
    assert_eq!(world.open()[0].id, 2);
    assert_eq!(leader.alarms(), [AlarmKind::BuildFailing]);
    world.chain().surcharge = 0;
    world.run(&mut leader, 2 * STABILITY).await;
    world.check_paid_once();
    assert_eq!(leader.alarms(), []);
}

#[tokio::test]
async fn locked_change_delays_payouts_without_an_alarm() {
    let world = World::owing(6);
    // Merge all funds into one output.
    let outputs = Vec::from_iter((1..=6).map(id).chain([world.chain().receive(REWARD)]));
    let merged = world.chain().build(outputs, Vec::new()).unwrap();
    world.chain().submit(merged.hash);
    world.chain().mine(2 * STABILITY);
    let mut leader = world.leader(None);
    for _ in 0..3 * STABILITY {
        world.run(&mut leader, 1).await;
        assert!(world.open().len() <= 1);
        assert_eq!(leader.alarms(), []);
    }
    world.check_paid_once();
}

#[tokio::test(start_paused = true)]
async fn funds_that_stay_locked_without_an_open_payout_raise_an_alarm() {
    let world = World::owing(1);
    let outputs = vec![id(1), world.chain().receive(REWARD)];
    let merged = world.chain().build(outputs, Vec::new()).unwrap();
    world.chain().submit(merged.hash);
    world.chain().mine(1);
    let mut leader = world.leader(None);
    leader.work().await;
    assert_eq!(leader.alarms(), []);
    tokio::time::advance(crate::PayoutConfig::default().standstill_max).await;
    leader.work().await;
    assert_eq!(leader.alarms(), [AlarmKind::Standstill]);
    world.run(&mut leader, 3 * STABILITY).await;
    assert_eq!(leader.alarms(), []);
    world.check_paid_once();
}

#[tokio::test]
async fn the_ledger_keeps_open_payouts_disjoint_and_limited() {
    let world = World::owing(1);
    let reserve = |payout_id, inputs: &[u64]| {
        Body::ReservePayout(ReservePayout {
            payout_id,
            nonce: payout_id,
            term: 1,
            payees: vec![Payee { address: "miner1".into(), debit_atomic: 10, transfer_atomic: 9 }],
            inputs: inputs.iter().map(|input| id(*input).to_vec()).collect(),
            ..ReservePayout::default()
        })
    };
    assert_eq!(version_needed(&reserve(1, &[1])), 9);
    assert_eq!(version_needed(&reserve(1, &[])), 1);
    world.done(reserve(1, &[1, 2]));
    for inputs in [&[2][..], &[3, 1], &[3, 3], &[]] {
        let outcome = world.propose(reserve(2, inputs));
        assert!(matches!(outcome, Outcome::Rejected(_)), "{inputs:?}");
    }
    for payout_id in [2, 3, 4, 3] {
        world.done(reserve(payout_id, &[payout_id + 1]));
    }
    assert_eq!(world.propose(reserve(5, &[9])), Outcome::Rejected(Rejection::PayoutOpen(1)));
    assert_eq!(world.view(|view| view.accounts()).in_flight_atomic, 40);
    assert!(world.view(|view| view.verify()).is_empty());
}
