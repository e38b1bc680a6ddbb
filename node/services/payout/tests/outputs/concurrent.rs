//! Concurrent payouts each execute exactly once, despite failures of the leader, the chain or other
//! payouts.

use raftpool_ledger::testing::{reserve_inputs, sample_payee};
use raftpool_ledger::{Outcome, Rejection, version_needed};
use raftpool_payout::{AlarmKind, CrashPoint};
use raftpool_payout_testkit::catch_kill;

use super::chain::{STABILITY, id};
use super::fixture::{PayoutFixture, REWARD};

#[tokio::test]
async fn round_fills_all_lanes_and_continues_without_interval() {
    let fixture = PayoutFixture::with_miners(16);
    fixture.credit("alone");
    let mut leader = fixture.driver();
    leader.run_until_idle().await;
    assert_eq!(fixture.open_payouts().len(), 4);
    assert_eq!(fixture.open_payouts()[0].variants[0].coin_data, b"key");
    for _ in 0..3 * STABILITY {
        fixture.run(&mut leader, 1).await;
        assert_eq!(leader.alarms(), []);
        assert_eq!(leader.queries().wallet_surplus_atomic().await, Ok(0));
        let found = leader.queries().reconciliation().await.unwrap();
        assert_eq!((found.problems, found.spends), (vec![], vec![]));
    }
    fixture.assert_paid_once();
    let payouts = fixture.view(|view| view.miner_payouts("alone", None, 9));
    assert_eq!(payouts[0].payees.len(), 1);
    fixture.credit("late");
    leader.run_until_idle().await;
    assert_eq!(fixture.open_payouts(), [], "the round is over");
}

#[tokio::test]
async fn leader_crash_at_any_point_never_pays_twice() {
    let points = CrashPoint::ALL.iter().copied();
    for point in points.filter(|point| *point <= CrashPoint::AfterConfirm) {
        let fixture = PayoutFixture::with_miners(7);
        for _ in 0..2 {
            let mut leader = fixture.driver_killed_at(point);
            let run = catch_kill(fixture.run(&mut leader, 2 * STABILITY));
            assert_eq!(run.await, None, "{point}");
        }
        fixture.run(&mut fixture.driver(), 2 * STABILITY).await;
        fixture.assert_paid_once();
    }
}

#[tokio::test]
async fn stuck_payout_does_not_block_others() {
    let fixture = PayoutFixture::with_miners(15);
    let mut leader = fixture.driver();
    leader.run_until_idle().await;
    let stuck = fixture.open_payouts().remove(0);
    fixture.chain().censored = Some(stuck.payees[0].address.clone());
    fixture.run(&mut leader, 3 * STABILITY).await;
    assert_eq!(fixture.open_payouts(), [stuck]);
    assert_eq!(fixture.view(|view| view.totals()).payouts, 4);
    fixture.chain().censored = None;
    fixture.run(&mut leader, 2 * STABILITY).await;
    fixture.assert_paid_once();
}

#[tokio::test]
async fn invalidating_reorg_creates_variants_with_same_anchor() {
    let fixture = PayoutFixture::with_miners(6);
    let mut leader = fixture.driver();
    fixture.run(&mut leader, STABILITY - 2).await;
    let undone = std::mem::take(&mut fixture.chain().executed);
    fixture.chain().rejected.extend(undone.iter().map(|(tx, _)| tx.hash));
    leader.run_until_idle().await;
    let variants =
        Vec::from_iter(fixture.open_payouts().iter().map(|payout| payout.variants.len()));
    assert_eq!(variants, [2, 2]);
    fixture.chain().rejected.clear();
    for (tx, _) in undone {
        fixture.chain().submit(tx.hash);
    }
    fixture.run(&mut leader, 2 * STABILITY).await;
    fixture.assert_paid_once();
}

#[tokio::test]
async fn transaction_with_wrong_inputs_is_never_stored() {
    let fixture = PayoutFixture::with_miners(1);
    fixture.chain().receive(REWARD);
    fixture.chain().receive(REWARD);
    fixture.chain().ignores_binding = true;
    let mut leader = fixture.driver();
    fixture.run(&mut leader, 3).await;
    assert_eq!(fixture.open_payouts()[0].variants, []);
    assert_eq!(leader.alarms(), [AlarmKind::BuildFailing]);
    fixture.chain().ignores_binding = false;
    fixture.run(&mut leader, 2 * STABILITY).await;
    fixture.assert_paid_once();
    assert_eq!(leader.alarms(), []);
}

#[tokio::test]
async fn build_alarm_outlives_cancelled_payout() {
    let fixture = PayoutFixture::with_miners(1);
    fixture.chain().surcharge = REWARD;
    let mut leader = fixture.driver();
    // The payout is reserved, cancelled and reserved again.
    for _ in 0..3 {
        leader.step().await;
    }
    assert_eq!(fixture.open_payouts()[0].id, 2);
    assert_eq!(leader.alarms(), [AlarmKind::BuildFailing]);
    fixture.chain().surcharge = 0;
    fixture.run(&mut leader, 2 * STABILITY).await;
    fixture.assert_paid_once();
    assert_eq!(leader.alarms(), []);
}

#[tokio::test]
async fn locked_change_delays_payouts_without_an_alarm() {
    let fixture = PayoutFixture::with_miners(6);
    // Merge all funds into one output.
    let outputs = Vec::from_iter((1..=6).map(id).chain([fixture.chain().receive(REWARD)]));
    let merged = fixture.chain().build(outputs, Vec::new()).unwrap();
    fixture.chain().submit(merged.hash);
    fixture.chain().mine(2 * STABILITY);
    let mut leader = fixture.driver();
    for _ in 0..3 * STABILITY {
        fixture.run(&mut leader, 1).await;
        assert!(fixture.open_payouts().len() <= 1);
        assert_eq!(leader.alarms(), []);
    }
    fixture.assert_paid_once();
}

#[tokio::test(start_paused = true)]
async fn funds_that_stay_locked_without_an_open_payout_raise_an_alarm() {
    let fixture = PayoutFixture::with_miners(1);
    let outputs = vec![id(1), fixture.chain().receive(REWARD)];
    let merged = fixture.chain().build(outputs, Vec::new()).unwrap();
    fixture.chain().submit(merged.hash);
    fixture.chain().mine(1);
    let mut leader = fixture.driver();
    leader.run_until_idle().await;
    assert_eq!(leader.alarms(), []);
    tokio::time::advance(raftpool_payout::PayoutConfig::default().stall_timeout).await;
    leader.run_until_idle().await;
    assert_eq!(leader.alarms(), [AlarmKind::Stalled]);
    fixture.run(&mut leader, 3 * STABILITY).await;
    assert_eq!(leader.alarms(), []);
    fixture.assert_paid_once();
}

#[tokio::test]
async fn ledger_keeps_open_payouts_disjoint_and_limited() {
    let fixture = PayoutFixture::with_miners(1);
    let reserve = |payout_id, inputs: &[u64]| {
        reserve_inputs(
            payout_id,
            vec![sample_payee("miner1", 10, 9)],
            inputs.iter().map(|input| id(*input).to_vec()).collect(),
        )
    };
    assert_eq!(version_needed(&reserve(1, &[1])), 9);
    assert_eq!(version_needed(&reserve(1, &[])), 1);
    fixture.apply(reserve(1, &[1, 2]));
    for inputs in [&[2][..], &[3, 1], &[3, 3], &[]] {
        let outcome = fixture.propose(reserve(2, inputs));
        assert!(matches!(outcome, Outcome::Rejected(_)), "{inputs:?}");
    }
    for payout_id in (2..=64).chain([3]) {
        fixture.apply(reserve(payout_id, &[payout_id + 1]));
    }
    assert_eq!(fixture.propose(reserve(65, &[99])), Outcome::Rejected(Rejection::PayoutOpen(1)));
    assert_eq!(fixture.view(|view| view.accounts()).in_flight_atomic, 640);
    assert!(fixture.view(|view| view.verify()).is_empty());
}
