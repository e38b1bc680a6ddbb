//! Runs the payout driver through every row of the decision table.

use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::testing::Fault;
use raftpool_ledger::view::PayoutStatus;
use raftpool_payout::{AlarmKind, PayoutStep};

use super::chain::{FakeChain, STABILITY};
use super::endpoints::CallOutcome;
use super::fixtures::miner;
use super::harness::{PayoutFixture, assert_waiting};

const AMOUNT: u64 = 500_000;

/// Creates a pool with a reserved payout to one miner.
async fn reserved() -> PayoutFixture {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), AMOUNT);
    let step = fixture.driver().step().await;
    assert_eq!(step, PayoutStep::Reserved { payout_id: 1 });
    fixture
}

/// Creates a pool with a payout that has one stored, unsent variant.
async fn signed() -> PayoutFixture {
    let fixture = reserved().await;
    let step = fixture.driver().step().await;
    assert!(matches!(step, PayoutStep::Signed { payout_id: 1, .. }), "{step:?}");
    assert!(fixture.chain.lock().submitted.is_empty());
    fixture
}

#[tokio::test]
async fn payout_moves_balance_to_paid_and_records_fee() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), AMOUNT);
    fixture.finish(&mut fixture.driver()).await;
    let paid = fixture.miner(&miner(1));
    // The estimate is 110, the budget twice that, and the fee 10% above the estimate. The remainder
    // is refunded.
    assert_eq!(paid.paid_atomic, AMOUNT - 220);
    assert_eq!((paid.network_fees_atomic, paid.balance_atomic), (121, 99));
    assert_eq!(fixture.confirmed().len(), 1);
}

#[tokio::test]
async fn next_leader_builds_reserved_payout_with_same_nonce() {
    let fixture = reserved().await;
    let nonce = fixture.open_payout().unwrap().nonce;
    fixture.next_term();
    let mut driver = fixture.driver();
    driver.step().await;
    let payout = fixture.open_payout().unwrap();
    assert_eq!((payout.nonce, payout.variants.len()), (nonce, 1));
    fixture.finish(&mut driver).await;
    assert_eq!(fixture.chain.lock().executed().count(), 1);
}

#[tokio::test]
async fn unstable_execution_waits_and_reorg_resends_same_transaction() {
    let fixture = signed().await;
    let mut driver = fixture.driver();
    assert!(driver.step().await.acted());
    fixture.mine(3);
    assert_waiting(&driver.step().await, "is confirming");
    fixture.chain.lock().reorder(5, false);
    let again = driver.step().await;
    assert!(matches!(again, PayoutStep::Sent { .. }), "{again:?}");
    let submitted = fixture.chain.lock().submitted.clone();
    assert_eq!(submitted.len(), 2);
    assert_eq!(submitted[0], submitted[1]);
    fixture.finish(&mut driver).await;
    assert_eq!(fixture.wallet.lock().builds, 1);
}

#[tokio::test]
async fn pending_transaction_is_resent_only_after_mempool_loss() {
    let fixture = signed().await;
    let mut driver = fixture.driver();
    driver.step().await;
    for _ in 0..5 {
        assert_waiting(&driver.step().await, "is waiting for a block");
    }
    assert_eq!(fixture.chain.lock().submitted.len(), 1);
    fixture.chain.lock().mempool.clear();
    driver.step().await;
    let submitted = fixture.chain.lock().submitted.clone();
    assert_eq!(submitted.len(), 2);
    assert_eq!(submitted[0], submitted[1]);
    fixture.finish(&mut driver).await;
}

#[tokio::test]
async fn permanent_rejection_signs_new_variant_with_same_nonce() {
    let fixture = signed().await;
    fixture.chain.lock().rejected_salts.insert(1);
    let mut driver = fixture.driver();
    for _ in 0..3 {
        let step = driver.step().await;
        assert!(matches!(step, PayoutStep::Sent { .. }), "{step:?}");
    }
    let step = driver.step().await;
    assert!(matches!(step, PayoutStep::Signed { .. }), "{step:?}");
    let payout = fixture.open_payout().unwrap();
    assert_eq!(payout.variants.len(), 2);
    // Even if the first variant becomes acceptable again, only one variant executes.
    fixture.chain.lock().rejected_salts.clear();
    fixture.finish(&mut driver).await;
    let nonces: Vec<u64> = fixture.chain.lock().submitted.iter().map(|tx| tx.nonce).collect();
    assert!(nonces.iter().all(|nonce| *nonce == payout.nonce), "{nonces:?}");
    let PayoutStatus::Confirmed { tx_hash, .. } = fixture.confirmed()[0].status else { panic!() };
    assert_eq!(tx_hash, payout.variants[1].tx_hash);
}

#[tokio::test]
async fn no_new_variant_while_one_is_pending() {
    let fixture = signed().await;
    fixture.chain.lock().rejected_salts.insert(1);
    let mut driver = fixture.driver();
    driver.run_steps(3).await;
    let tx = fixture.chain.lock().submitted[0].clone();
    fixture.chain.lock().mempool.insert(tx.hash(), tx);
    assert_waiting(&driver.step().await, "is waiting for a block");
    assert_eq!(fixture.open_payout().unwrap().variants.len(), 1);
}

#[tokio::test]
async fn repeated_rejections_stop_at_variant_limit_with_alarm_and_recover() {
    let mut fixture = signed().await;
    fixture.config.variants_max = 2;
    fixture.chain.lock().rejected_salts.extend(1..100);
    let mut driver = fixture.driver();
    driver.run_steps(30).await;
    assert_eq!(fixture.open_payout().unwrap().variants.len(), 2);
    assert!(driver.alarms().contains(&AlarmKind::VariantsExhausted));
    fixture.chain.lock().rejected_salts.clear();
    fixture.finish(&mut driver).await;
    assert_eq!(driver.alarms(), []);
}

#[tokio::test]
async fn try_later_always_resends_same_transaction() {
    let fixture = signed().await;
    fixture.chain.lock().try_later = 20;
    let mut driver = fixture.driver();
    for _ in 0..20 {
        let step = driver.step().await;
        assert!(matches!(step, PayoutStep::Sent { .. }), "{step:?}");
    }
    assert_eq!(fixture.open_payout().unwrap().variants.len(), 1);
    fixture.finish(&mut driver).await;
    assert_eq!(fixture.wallet.lock().builds, 1);
}

#[tokio::test]
async fn foreign_spend_stops_payouts_once_without_refund() {
    let fixture = signed().await;
    fixture.chain.lock().foreign_spend();
    let mut driver = fixture.driver();
    assert_waiting(&driver.step().await, "at the chain tip");
    assert_eq!(driver.alarms(), []);
    fixture.mine_to_stability();
    assert_waiting(&driver.step().await, "not in the ledger");
    assert_waiting(&driver.step().await, "not in the ledger");
    let step = driver.step().await;
    assert!(matches!(step, PayoutStep::Stopped { .. }), "{step:?}");
    // The audit reports the transaction.
    driver.step().await;
    let proposals = fixture.ledger.proposal_count();
    for _ in 0..10 {
        fixture.mine(1);
        assert_waiting(&driver.step().await, "a transaction that is not in the ledger");
    }
    assert_eq!(fixture.ledger.proposal_count(), proposals, "stopped once");
    assert_eq!(driver.alarms(), [AlarmKind::ForeignSpend]);
    let owed = fixture.miner(&miner(1));
    assert_eq!((owed.in_flight_atomic, owed.balance_atomic), (AMOUNT, 0));
    assert!(fixture.view(|view| view.payouts_paused()).unwrap().contains("nonce 0"));
}

#[tokio::test]
async fn foreign_spend_before_signing_stops_payouts_without_release() {
    let fixture = reserved().await;
    fixture.chain.lock().foreign_spend();
    fixture.mine_to_stability();
    let mut driver = fixture.driver();
    driver.run_steps(3).await;
    assert_eq!(driver.alarms(), [AlarmKind::ForeignSpend]);
    assert!(fixture.view(|view| view.payouts_paused()).is_some());
    assert_eq!(fixture.open_payout().unwrap().status, PayoutStatus::Reserved);
    assert_eq!(fixture.wallet.lock().builds, 0);
}

#[tokio::test]
async fn foreign_spend_reverted_by_reorg_does_not_stop_payouts() {
    let fixture = signed().await;
    fixture.chain.lock().foreign_spend();
    fixture.mine(5);
    let mut driver = fixture.driver();
    for _ in 0..10 {
        assert_waiting(&driver.step().await, "at the chain tip");
    }
    fixture.chain.lock().reorder(8, false);
    fixture.finish(&mut driver).await;
    assert!(fixture.view(|view| view.payouts_paused()).is_none());
}

#[tokio::test]
async fn lagging_or_unindexed_daemon_causes_no_alarm_or_action() {
    let fixture = signed().await;
    let mut driver = fixture.driver();
    driver.step().await;
    fixture.mine_to_stability();
    {
        let mut chain = fixture.chain.lock();
        // The daemon reports the nonce as used, but not the transaction, and its peers are far
        // ahead.
        chain.has_no_index = true;
        chain.peers_top = Some(chain.top() + 50);
    }
    for _ in 0..10 {
        assert_waiting(&driver.step().await, "its best peer");
    }
    assert_eq!(driver.alarms(), []);
    {
        let mut chain = fixture.chain.lock();
        chain.has_no_index = false;
        chain.peers_top = None;
        chain.view_limit = Some(10);
    }
    for _ in 0..10 {
        assert!(!matches!(driver.step().await, PayoutStep::Signed { .. }));
    }
    assert_eq!(fixture.open_payout().unwrap().variants.len(), 1);
    fixture.chain.lock().view_limit = None;
    fixture.finish(&mut driver).await;
    assert_eq!(fixture.chain.lock().executed().count(), 1);
}

#[tokio::test]
async fn contested_nonce_raises_alarm_and_waits() {
    let fixture = signed().await;
    let foreign = {
        let chain = fixture.chain.lock();
        let nonce = chain.nonce();
        let transfers = vec![("thief".to_owned(), 1)];
        super::chain::Tx { nonce, fee: 1, salt: 77, reference: 0, transfers }
    };
    fixture.chain.lock().mempool.insert(foreign.hash(), foreign);
    let mut driver = fixture.driver();
    driver.run_steps(4).await;
    assert_eq!(driver.alarms(), [AlarmKind::NonceContested]);
    assert_eq!(fixture.open_payout().unwrap().variants.len(), 1);
    fixture.chain.lock().mempool.clear();
    fixture.finish(&mut driver).await;
    assert_eq!(driver.alarms(), []);
}

#[tokio::test]
async fn deposed_leader_stores_and_sends_nothing() {
    let fixture = reserved().await;
    let ledger = fixture.ledger.clone();
    let hook = move |point| {
        if point == raftpool_payout::CrashPoint::BeforeSign {
            let old = raftpool_ledger::Cluster::leadership(ledger.as_ref());
            let leader_id = Some(2);
            ledger.set_leadership(Leadership { term: old.term + 1, leader_id, ..old });
        }
    };
    let mut driver = fixture.driver_on(fixture.ledger.clone(), Some(Arc::new(hook)));
    assert_waiting(&driver.step().await, "proposed in term 1, but written in term 2");
    assert_eq!(driver.step().await, PayoutStep::NotLeading);
    assert!(fixture.open_payout().unwrap().variants.is_empty());
    assert!(fixture.chain.lock().submitted.is_empty());
}

#[tokio::test]
async fn follower_makes_no_daemon_or_wallet_calls() {
    let fixture = signed().await;
    let old = raftpool_ledger::Cluster::leadership(fixture.ledger.as_ref());
    fixture.ledger.set_leadership(Leadership { leader_id: Some(2), ..old });
    fixture.set_faults(|method| panic!("{method} was called"));
    assert_eq!(fixture.driver().step().await, PayoutStep::NotLeading);
}

#[tokio::test]
async fn payout_is_paid_once_despite_failed_calls_and_lost_responses() {
    let calls = [
        "info",
        "sync_status",
        "nonce",
        "stable_nonce",
        "execution",
        "is_pending",
        "submit_transaction",
        "address",
        "is_online",
        "topoheight",
        "balance",
        "estimate_fee",
        "clear_transaction_cache",
        "build",
    ];
    for call in calls {
        for outcome in [CallOutcome::Fails, CallOutcome::ResponseLost] {
            let fixture = PayoutFixture::new();
            fixture.credit(&miner(1), AMOUNT);
            let remaining = parking_lot::Mutex::new(2);
            fixture.set_faults(move |method| {
                let mut remaining = remaining.lock();
                if method == call && *remaining > 0 {
                    *remaining -= 1;
                    return outcome;
                }
                CallOutcome::Succeeds
            });
            fixture.finish(&mut fixture.driver()).await;
            assert_eq!(fixture.confirmed().len(), 1, "{call}: {outcome:?}");
        }
    }
}

#[tokio::test]
async fn payout_is_paid_once_despite_unknown_proposal_outcomes() {
    for fault in [Fault::NotAccepted, Fault::UnknownApplied, Fault::UnknownLost] {
        for proposal in 0..3 {
            let fixture = PayoutFixture::new();
            fixture.credit(&miner(1), AMOUNT);
            let mut driver = fixture.driver();
            let before = fixture.ledger.proposal_count();
            while fixture.ledger.proposal_count() < before + proposal {
                driver.step().await;
                fixture.mine(1);
            }
            fixture.ledger.fail_next(1, fault);
            fixture.finish(&mut driver).await;
            assert_eq!(fixture.confirmed().len(), 1, "{fault:?} of proposal {proposal}");
            assert_eq!(fixture.chain.lock().executed().count(), 1);
        }
    }
}

#[tokio::test]
async fn failed_execution_query_is_not_treated_as_unexecuted() {
    let fixture = signed().await;
    let mut driver = fixture.driver();
    driver.step().await;
    fixture.mine_to_stability();
    fixture.set_faults(|method| match method {
        "execution" => CallOutcome::ResponseLost,
        _ => CallOutcome::Succeeds,
    });
    for _ in 0..10 {
        assert_waiting(&driver.step().await, "request failed (execution)");
    }
    assert_eq!(driver.alarms(), []);
    fixture.set_faults(|_| CallOutcome::Succeeds);
    fixture.finish(&mut driver).await;
}

#[tokio::test]
async fn leader_reelected_during_build_discards_transaction() {
    let fixture = Arc::new(reserved().await);
    let shared = fixture.clone();
    let hook = move |point| {
        if point == raftpool_payout::CrashPoint::AfterBuild && shared.wallet.lock().builds == 1 {
            shared.next_term();
        }
    };
    let mut driver = fixture.driver_on(fixture.ledger.clone(), Some(Arc::new(hook)));
    assert_waiting(&driver.step().await, "proposed in term 1, but written in term 2");
    assert!(fixture.open_payout().unwrap().variants.is_empty());
    fixture.finish(&mut driver).await;
    assert_eq!(fixture.wallet.lock().builds, 2);
}

#[tokio::test]
async fn second_daemon_is_consulted_before_deciding() {
    let mut fixture = signed().await;
    let second = Arc::new(Mutex::new(FakeChain::new()));
    fixture.second = Some(second.clone());
    fixture.chain.lock().rejected_salts.insert(1);
    let mut driver = fixture.driver();
    driver.run_steps(3).await;
    // Rejected by the first daemon but pending at the second, so no new variant is signed.
    let tx = fixture.chain.lock().submitted[0].clone();
    second.lock().mempool.insert(tx.hash(), tx.clone());
    assert_waiting(&driver.step().await, "is waiting for a block");
    assert_eq!(fixture.open_payout().unwrap().variants.len(), 1);

    // The execution is stable but the first daemon has lost its index. This is not a foreign spend.
    for chain in [&fixture.chain, &second] {
        chain.lock().mempool.insert(tx.hash(), tx.clone());
        chain.lock().mine(STABILITY + 2);
    }
    fixture.chain.lock().has_no_index = true;
    for _ in 0..10 {
        assert_waiting(&driver.step().await, "as executed");
    }
    assert_eq!(driver.alarms(), []);
    fixture.chain.lock().has_no_index = false;
    fixture.finish(&mut driver).await;
}
