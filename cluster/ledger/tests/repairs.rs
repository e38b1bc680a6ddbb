//! The ledger rejects a repair that does not fit what it has recorded (guarantees P3 and P4).

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::*;
use raftpool_ledger::testing::*;
use raftpool_ledger::{COMMAND_VERSION, Outcome, Rejection, compose};

const AMOUNT: u64 = 1_000_000_000;

fn run(ledger: &MemoryCluster, body: Body) -> Outcome {
    ledger.propose_now(compose("test", 1_000_000, body)).unwrap().outcome
}

#[track_caller]
fn assert_invalid(outcome: Outcome, expected: &str) {
    match outcome {
        Outcome::Rejected(Rejection::Invalid { field, .. }) => assert_eq!(field, expected),
        other => panic!("{other:?}"),
    }
}

/// Returns a paused ledger whose first payout was abandoned because its nonce is used.
fn with_abandoned_payout() -> MemoryCluster {
    let ledger = MemoryCluster::new();
    let payee = Payee { address: "miner".into(), debit_atomic: AMOUNT, transfer_atomic: AMOUNT };
    let signature = SignPayout {
        payout_id: 1,
        tx_hash: vec![1; 32],
        tx: vec![1],
        term: 1,
        ..SignPayout::default()
    };
    for body in [
        finalize_at(COMMAND_VERSION, 1),
        change_settings(sample_settings()),
        import_balance("miner", AMOUNT),
        reserve_payout(1, vec![payee]),
        Body::SignPayout(signature),
        set_paused(true, "test"),
        abandon_payout(1, "test", false),
    ] {
        let outcome = run(&ledger, body);
        assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
    }
    ledger
}

#[test]
fn abandoned_payout_is_not_reversed_as_a_confirmed_one() {
    let ledger = with_abandoned_payout();
    let reversal = |hash| {
        let kind = DifferenceKind::LostPayout.into();
        let difference = Some(Difference { kind, hash, number: 1, ..Difference::default() });
        Body::RepairDifference(RepairDifference { difference, reason: "test".into() })
    };
    assert_invalid(run(&ledger, reversal(vec![1; 32])), "hash");
    assert_eq!(run(&ledger, reversal(Vec::new())), Outcome::Done);
}

#[test]
fn only_a_write_off_may_state_an_amount_without_inputs() {
    let ledger = with_abandoned_payout();
    let recording = |payees: Vec<PaidTo>| {
        let spend = Some(ExecutedSpend {
            nonce: 2,
            tx_hash: vec![2; 32],
            block_hash: vec![3; 32],
            topoheight: 1,
            amount_atomic: 5,
            is_written_off: payees.is_empty(),
            payees,
            ..ExecutedSpend::default()
        });
        Body::ReconcilePayouts(ReconcilePayouts {
            spend,
            reason: "test".into(),
            ..ReconcilePayouts::default()
        })
    };
    let paid = PaidTo { address: "miner".into(), amount_atomic: 5 };
    assert_invalid(run(&ledger, recording(vec![paid])), "inputs");
    let outcome = run(&ledger, recording(Vec::new()));
    assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
}
