//! Balances are paid in the order in which they became due (guarantee P9).

use std::collections::BTreeMap;

use raftpool_ledger::retirement::RETIRED_AFTER_MS;
use raftpool_ledger::verify;
use raftpool_testkit::{Random, seed};

use crate::users::fixture::*;

const THRESHOLD: u64 = 1_000;

fn deposit(miner: &str, amount_atomic: u64) -> Body {
    move_miner_funds(Account::Deposits, Account::Mature, miner, amount_atomic)
}

fn set_threshold(payout_threshold_atomic: u64) -> Body {
    change_settings(Settings { payout_threshold_atomic, ..sample_settings() })
}

fn queue(ledger: &TestLedger) -> Vec<String> {
    let threshold_atomic = ledger.view().settings().unwrap().unwrap().payout_threshold_atomic;
    let payable = ledger.view().payable(threshold_atomic, 10_000).unwrap();
    payable.into_iter().map(|(miner, _)| miner).collect()
}

#[test]
fn queue_follows_a_waiting_list_through_credits_debits_and_thresholds() {
    let mut random = Random::new(seed(64));
    let mut ledger = TestLedger::new();
    let mut balances = BTreeMap::<String, u64>::new();
    let mut waiting: Vec<String> = Vec::new();
    let mut threshold_atomic = THRESHOLD;
    for _ in 0..500 {
        let miner = format!("m{}", random.below(10));
        let balance = balances.entry(miner.clone()).or_default();
        match random.below(10) {
            0 => {
                threshold_atomic = 1 + random.below(2 * THRESHOLD);
                ledger.apply_ok(set_threshold(threshold_atomic));
            }
            1..4 if *balance > 0 => {
                let amount = 1 + random.below(*balance);
                *balance -= amount;
                ledger.apply_ok(move_miner_funds(
                    Account::Mature,
                    Account::Reserve,
                    &miner,
                    amount,
                ));
            }
            _ => {
                let amount = 1 + random.below(THRESHOLD);
                *balance += amount;
                ledger.apply_ok(deposit(&miner, amount));
            }
        }
        waiting.retain(|miner| balances[miner] >= threshold_atomic);
        for (miner, balance) in &balances {
            if *balance >= threshold_atomic && !waiting.contains(miner) {
                waiting.push(miner.clone());
            }
        }
        assert_eq!(queue(&ledger), waiting);
    }
}

#[test]
fn payout_uses_up_a_position_and_a_cancelled_one_returns_it() {
    let mut ledger = TestLedger::new();
    let first_due_ms = ledger.now_ms;
    for (miner, amount_atomic) in [("small", 1_000), ("large", 90_000), ("late", 5_000)] {
        ledger.apply_ok(deposit(miner, amount_atomic));
        ledger.now_ms += 1;
    }
    let payees = vec![sample_payee("small", 1_000, 990), sample_payee("large", 9_000, 8_990)];
    ledger.apply_ok(reserve_payout(1, payees));
    assert_eq!(queue(&ledger), ["late", "large"]);
    assert_eq!(ledger.view().due_since_ms("small").unwrap(), None);

    ledger.apply_ok(Body::ReleasePayout(ReleasePayout {
        payout_id: 1,
        term: 1,
        reason: "test".into(),
        ..ReleasePayout::default()
    }));
    assert_eq!(queue(&ledger), ["small", "large", "late"]);
    assert_eq!(ledger.view().due_since_ms("small").unwrap(), Some(first_due_ms));
}

#[test]
fn requested_balance_waits_from_the_time_of_its_request() {
    let mut ledger = TestLedger::new();
    for body in [
        deposit("leaving", 5),
        deposit("early", 1_000),
        request_payout("leaving"),
        deposit("late", 9_000),
        request_payout("early"),
    ] {
        ledger.now_ms += 1;
        ledger.apply_ok(body);
    }
    assert_eq!(queue(&ledger), ["early", "leaving", "late"]);
}

#[test]
fn sweeps_queue_the_balances_of_a_large_pool_after_an_upgrade_or_a_new_threshold() {
    let mut ledger = TestLedger::of_version(12);
    for amount_atomic in 1..=2_500 {
        ledger.apply_ok(deposit(&format!("m{amount_atomic}"), amount_atomic));
    }
    assert_eq!(queue(&ledger)[0], "m2500");
    for (change, due) in
        [(finalize_at(13, 1), 1_501), (set_threshold(2_401), 100), (set_threshold(1), 2_500)]
    {
        ledger.apply_ok(change);
        ledger.apply_ok(deposit("m2499", 1));
        assert!(queue(&ledger).len() <= due);
        assert_eq!(verify(&ledger.state).unwrap(), []);
        assert_eq!(ledger.sweep(), 2);
        assert_eq!(queue(&ledger).len(), due);
        assert_eq!(verify(&ledger.state).unwrap(), []);
    }
}

#[test]
fn unreadable_address_stops_neither_the_queue_nor_the_retirement_of_others() {
    const MINER_RECORD: u8 = 0x20;
    const WORKER_RECORD: u8 = 0x21;
    for kind in [MINER_RECORD, WORKER_RECORD] {
        let mut ledger = TestLedger::new();
        ledger.apply_ok(deposit("a", 1_000));
        ledger.apply_ok(deposit("b", 500));
        let intact = ledger.state.clone();
        let of_a = intact.pairs().keys().find(|key| key[4] == kind).unwrap();
        ledger.state.commit([(of_a.clone(), Some(vec![0xff]))].into());

        ledger.apply_ok(set_threshold(500));
        assert_eq!(queue(&ledger).last().unwrap(), "b");
        ledger.now_ms += RETIRED_AFTER_MS;
        ledger.work("c", &["w"]);
        assert!(ledger.view().worker("b", "w").unwrap().unwrap().is_retired);
        ledger.state = intact;
    }
}
