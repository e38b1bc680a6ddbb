//! The continuous audit and its repair (guarantee P4).

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::time::Duration;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Account, DifferenceKind, RecordRestore, StopKind};
use raftpool_ledger::testing::{abandon_payout, end_pause, move_funds};
use raftpool_ledger::{COMMAND_VERSION, Outcome};
use raftpool_payout::testing::PayoutDriver;
use raftpool_payout::{AlarmKind, PayoutConfig, Statements};
use raftpool_payout_testkit::Node;

use super::endpoints::CallOutcome;
use super::fixtures::miner;
use super::harness::PayoutFixture;

const AMOUNT: u64 = 500_000;

pub(super) fn listed(fixture: &PayoutFixture) -> Vec<(DifferenceKind, u64)> {
    let differences = fixture.view(|view| view.differences());
    differences.iter().map(|it| (it.kind(), it.amount_atomic)).collect()
}

fn is_paused(fixture: &PayoutFixture) -> bool {
    fixture.view(|view| view.payouts_paused()).is_some()
}

pub(super) fn trusting() -> Statements {
    Statements { trusts_daemon: true, ..Statements::default() }
}

pub(super) async fn repair(fixture: &PayoutFixture, statements: Statements) -> Result<(), String> {
    fixture.repair(&fixture.driver().queries(), &statements).await.map(drop)
}

/// Settles and pays one block for each of two miners, and returns the height before the first.
async fn pay_two_blocks(fixture: &PayoutFixture, driver: &mut Node<PayoutDriver>) -> u64 {
    let height = fixture.chain.lock().top();
    for number in 1..=2 {
        fixture.credit(&miner(number), AMOUNT);
        fixture.finish(driver).await;
    }
    driver.step().await;
    height
}

#[tokio::test(start_paused = true)]
async fn wallet_check_fails_only_after_three_audits_in_a_row() {
    let mut fixture = PayoutFixture::new();
    fixture.config.observation_gap = Duration::from_secs(10);
    let mut driver = fixture.driver();
    for (seconds, is_offline, has_failed) in [
        (60, false, false),
        (60, true, false),
        (10, true, false),
        (10, false, false),
        (60, true, false),
        (10, true, false),
        (10, true, true),
        (60, false, false),
    ] {
        fixture.wallet.lock().is_offline = is_offline;
        tokio::time::advance(Duration::from_secs(seconds)).await;
        driver.step().await;
        let check = driver.control_loop.context().wallet_check();
        assert_eq!((check.at_ms.is_some(), check.has_failed), (true, has_failed));
    }
}

#[tokio::test]
async fn missed_fork_is_reversed_and_its_return_pays_nobody_twice() {
    let fixture = PayoutFixture::new();
    fixture.chain.lock().checks_funds = true;
    let mut driver = fixture.driver();
    let height = pay_two_blocks(&fixture, &mut driver).await;
    let mut scanner = fixture.scanner();
    scanner.run_steps(30).await;
    let old = fixture.chain.lock().blocks.clone();
    fixture.chain.lock().fork(height);
    driver.run_steps(3).await;
    assert_eq!(driver.alarms(), [AlarmKind::ChainReorganized]);
    let detail = driver.alarms.list().remove(0).detail;
    assert!(
        old.iter().flat_map(|it| &it.executed).all(|tx| detail.contains(&tx.hash().to_string()))
    );
    assert!(is_paused(&fixture));
    let pause = fixture.view(|view| view.pauses()).remove(0);
    assert_eq!(pause.kind(), StopKind::Audit);
    assert_ne!(fixture.propose(end_pause(pause.id)), Outcome::Done);

    repair(&fixture, trusting()).await.unwrap();
    assert_eq!(fixture.miner(&miner(1)).earned_atomic, 0);
    assert_eq!(fixture.miner(&miner(1)).paid_atomic, 0);
    fixture.pause(false);
    fixture.chain.lock().rejected_salts.extend([1, 2]);
    for number in 1..=2 {
        fixture.credit(&miner(number), AMOUNT);
    }
    fixture.finish(&mut driver).await;
    assert_eq!(fixture.chain.lock().nonce(), 2);

    fixture.chain.lock().switch_to(old);
    driver.run_steps(3).await;
    repair(&fixture, trusting()).await.unwrap();
    fixture.pause(false);
    scanner.run_steps(30).await;
    fixture.settler().run_steps(3).await;
    fixture.finish(&mut driver).await;
    driver.run_steps(3).await;
    assert_eq!(fixture.chain.lock().nonce(), 2);
    assert_eq!(fixture.miner(&miner(2)).earned_atomic, AMOUNT);
    assert_eq!((driver.alarms(), listed(&fixture)), (vec![], vec![]));
}

#[tokio::test]
async fn every_block_of_a_returning_branch_is_credited_and_none_is_a_surplus() {
    const BLOCKS: u64 = 25;
    let fixture = PayoutFixture::new();
    let mut scanner = fixture.scanner();
    fixture.pause(true);
    let height = fixture.chain.lock().top();
    for _ in 0..BLOCKS {
        fixture.credit(&miner(1), AMOUNT);
    }
    fixture.mine(30);
    let old = fixture.chain.lock().blocks.clone();
    fixture.chain.lock().fork(height);
    repair(&fixture, trusting()).await.unwrap();
    // These become the newest orphans.
    for _ in 0..BLOCKS {
        fixture.credit(&miner(2), AMOUNT);
    }
    fixture.mine(30);
    scanner.run_steps(60).await;

    fixture.chain.lock().switch_to(old);
    repair(&fixture, trusting()).await.unwrap();
    let surplus = Statements { surplus_atomic: AMOUNT, ..Statements::default() };
    let queries = fixture.driver().queries();
    assert!(fixture.repair(&queries, &surplus).await.unwrap_err().contains("rescanning"));
    let rejection = fixture.repair(&queries, &surplus).await.unwrap_err();
    assert!(rejection.contains("25 stable blocks are not settled"), "{rejection}");
    scanner.run_steps(60).await;
    fixture.settler().run_steps(60).await;
    assert_eq!(fixture.miner(&miner(1)).earned_atomic, BLOCKS * AMOUNT);
    assert_eq!(fixture.miner(&miner(2)).earned_atomic, 0);
}

#[tokio::test]
async fn branch_that_returns_after_a_restore_is_scanned_for_lost_blocks() {
    let fixture = PayoutFixture::new();
    let mut scanner = fixture.scanner();
    let restore = RecordRestore {
        version: COMMAND_VERSION,
        reason: "test".into(),
        ..RecordRestore::default()
    };
    assert_eq!(fixture.propose(Body::RecordRestore(restore)), Outcome::Done);
    fixture.pause(true);
    let height = fixture.chain.lock().top();
    let (lost, _) = fixture.chain.lock().mine_for_pool(AMOUNT);
    let old = fixture.chain.lock().blocks.clone();
    fixture.chain.lock().fork(height);
    fixture.credit(&miner(1), AMOUNT);
    fixture.mine(200);
    scanner.run_steps(30).await;

    fixture.chain.lock().switch_to(old);
    repair(&fixture, trusting()).await.unwrap();
    scanner.run_steps(30).await;
    assert!(fixture.view(|view| view.stray_block(&lost.0)).is_some());
}

#[tokio::test]
async fn one_faulty_daemon_never_causes_a_reversal() {
    let mut fixture = PayoutFixture::new();
    let height = pay_two_blocks(&fixture, &mut fixture.driver()).await;
    let sound = fixture.chain.lock().clone();
    for fault in ["lagging", "pruned", "unindexed", "forked"] {
        *fixture.chain.lock() = sound.clone();
        match fault {
            "lagging" => fixture.chain.lock().view_limit = Some(height),
            "pruned" => fixture.chain.lock().pruned = Some(sound.top()),
            "unindexed" => fixture.chain.lock().has_no_index = true,
            _ => {
                fixture.add_second_daemon();
                fixture.chain.lock().fork(height);
            }
        }
        let mut driver = fixture.driver();
        driver.run_steps(5).await;
        assert_eq!((listed(&fixture), is_paused(&fixture)), (vec![], false), "{fault}");
        assert_eq!(driver.alarms().contains(&AlarmKind::DaemonsDisagree), fault == "forked");
        let found = driver.queries().reconciliation_with(&trusting()).await;
        assert!(!found.unwrap().is_reversal(), "{fault}");
    }
    fixture.second = None;
    fixture.pause(true);
    assert!(repair(&fixture, Statements::default()).await.unwrap_err().contains("only one daemon"));
    fixture.add_second_daemon();
    fixture.chain.lock().unavailable_daemon = Some("the third");
    assert!(repair(&fixture, Statements::default()).await.unwrap_err().contains("the third"));
    fixture.chain.lock().unavailable_daemon = None;
    repair(&fixture, Statements::default()).await.unwrap();
    assert_eq!(fixture.confirmed(), []);
}

#[tokio::test(start_paused = true)]
async fn theft_from_an_idle_pool_is_reported_in_five_minutes_and_written_off() {
    let mut fixture = PayoutFixture::new();
    fixture.config = PayoutConfig::default();
    fixture.scanner().step().await;
    fixture.chain.lock().deposit(95_000);
    fixture.propose(move_funds(Account::Deposits, Account::Reserve, 95_000));
    let mut driver = fixture.driver();
    driver.step().await;
    fixture.chain.lock().send(&miner(7), 30_000);
    fixture.mine_to_stability();
    fixture.wallet.lock().shortfall = 40;
    for _ in 0..60 {
        tokio::time::advance(Duration::from_secs(5)).await;
        driver.step().await;
    }
    assert_eq!(driver.alarms(), [AlarmKind::WalletShortfall, AlarmKind::UnexplainedNonce]);
    assert_eq!(
        listed(&fixture),
        [(DifferenceKind::UnknownSpend, 30_001), (DifferenceKind::Shortfall, 40)]
    );

    let write_off = Vec::from_iter(fixture.chain.lock().executed().map(|tx| tx.hash().to_string()));
    let stated = |shortfall_atomic| Statements {
        write_off: write_off.clone(),
        shortfall_atomic,
        ..Statements::default()
    };
    assert!(repair(&fixture, stated(41)).await.unwrap_err().contains("shortfall is only"));
    repair(&fixture, stated(40)).await.unwrap();
    assert!(repair(&fixture, stated(40)).await.is_err());
    assert_eq!(fixture.view(|view| view.accounts()).reserve_atomic, 64_959);
    assert_eq!(listed(&fixture), []);
}

#[tokio::test]
async fn old_surplus_is_listed_without_an_alarm() {
    let fixture = PayoutFixture::new();
    fixture.chain.lock().deposit(777);
    let mut driver = fixture.driver();
    pay_two_blocks(&fixture, &mut driver).await;
    pay_two_blocks(&fixture, &mut driver).await;
    assert_eq!((driver.alarms(), listed(&fixture)), (vec![], vec![(DifferenceKind::Surplus, 777)]));
}

#[tokio::test]
async fn audit_cost_ignores_age_and_new_blocks_hide_no_loss() {
    let fixture = PayoutFixture::new();
    let mut driver = fixture.driver();
    let calls = Arc::new(AtomicU32::new(0));
    let counter = calls.clone();
    fixture.set_faults(move |_| {
        counter.fetch_add(1, Relaxed);
        CallOutcome::Succeeds
    });
    let height = fixture.chain.lock().top();
    let mut costs = Vec::new();
    for blocks in [1, 99] {
        (0..blocks).for_each(|_| fixture.credit(&miner(1), 1));
        driver.step().await;
        calls.store(0, Relaxed);
        driver.step().await;
        costs.push(calls.load(Relaxed));
    }
    assert_eq!(costs[0], costs[1]);
    fixture.chain.lock().fork(height);
    driver.run_steps(3).await;
    assert_eq!(listed(&fixture).iter().map(|(_, amount)| amount).sum::<u64>(), 100);
    (0..70).for_each(|_| fixture.credit(&miner(2), 1));
    repair(&fixture, trusting()).await.unwrap();
    assert_eq!(fixture.view(|view| view.accounts()).income_atomic, 70);
}

#[tokio::test(start_paused = true)]
async fn audit_of_a_quiet_pool_repeats_at_every_sixth_observation() {
    let mut fixture = PayoutFixture::new();
    fixture.config.observation_gap = Duration::from_secs(10);
    fixture.credit(&miner(1), 1);
    let mut driver = fixture.driver();
    driver.run_steps(3).await;
    let calls = Arc::new(AtomicU32::new(0));
    let counter = calls.clone();
    fixture.set_faults(move |_| {
        counter.fetch_add(1, Relaxed);
        CallOutcome::Succeeds
    });
    driver.step().await;
    let idle_calls = calls.swap(0, Relaxed);
    let mut audits = Vec::new();
    for observation in 1..=12 {
        tokio::time::advance(fixture.config.observation_gap).await;
        driver.step().await;
        if calls.swap(0, Relaxed) > idle_calls {
            audits.push(observation);
        }
    }
    assert_eq!(audits, [6, 12]);
}

#[tokio::test]
async fn loss_of_the_oldest_block_that_a_pruned_daemon_keeps_is_found() {
    let fixture = PayoutFixture::new();
    let height = fixture.chain.lock().top();
    fixture.credit(&miner(1), AMOUNT);
    let position = fixture.view(|view| view.final_blocks(u64::MAX, 1))[0].topoheight;
    fixture.chain.lock().fork(height);
    fixture.chain.lock().pruned = Some(position);
    let found = fixture.driver().queries().reconciliation_with(&trusting()).await;
    assert!(found.unwrap().is_reversal());
}

#[tokio::test]
async fn nonce_of_an_abandoned_payout_is_reused_if_the_chain_frees_it() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), AMOUNT);
    let mut driver = fixture.driver();
    driver.run_steps(2).await;
    let height = fixture.chain.lock().top();
    fixture.chain.lock().foreign_spend();
    fixture.mine_to_stability();
    driver.run_steps(3).await;
    assert_eq!(fixture.propose(abandon_payout(1, "test", false)), Outcome::Done);
    fixture.chain.lock().fork(height);
    repair(&fixture, trusting()).await.unwrap();
    fixture.pause(false);
    fixture.finish(&mut driver).await;
    assert_eq!(fixture.confirmed()[0].nonce, 0);
}

#[tokio::test]
async fn abandoned_payout_that_has_executed_is_no_shortfall() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), AMOUNT);
    let mut driver = fixture.driver();
    driver.run_steps(3).await;
    fixture.pause(true);
    assert_eq!(fixture.propose(abandon_payout(1, "test", true)), Outcome::Done);
    fixture.mine(1);
    assert!(fixture.executed_to(&miner(1)) > 0);
    driver.run_steps(5).await;
    assert_eq!((driver.alarms(), listed(&fixture)), (vec![], vec![]));
    assert_eq!(driver.queries().wallet_surplus_atomic().await, Ok(0));
}
