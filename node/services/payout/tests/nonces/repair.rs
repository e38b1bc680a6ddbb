//! Differences and their repair do no harm to miners (guarantees P3, P4 and P12).

use std::time::Duration;

use raftpool_ledger::Outcome;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Account, DifferenceKind, Settings, WithdrawFees};
use raftpool_ledger::testing::move_funds;
use raftpool_payout::testing::PayoutDriver;
use raftpool_payout::{PayoutConfig, PayoutService, Statements};
use raftpool_payout_testkit::Node;
use tokio::time::sleep;

use super::audit::{listed, repair, trusting};
use super::endpoints::fee;
use super::fixtures::{miner, settings};
use super::harness::PayoutFixture;
use super::rules::hold;

const AMOUNT: u64 = 500_000;
/// The payees of a payout set this much aside for its network fee, at most.
const FEE_BUDGET: u64 = 2 * fee(2);

/// Pays a block of the first miner `payouts` times.
async fn pay_blocks(fixture: &PayoutFixture, driver: &mut Node<PayoutDriver>, payouts: usize) {
    for _ in 0..payouts {
        fixture.credit(&miner(1), AMOUNT);
        fixture.finish(driver).await;
    }
}

/// Drops the blocks above `height` and invalidates their transactions, then repairs the ledger.
async fn miss_fork(fixture: &PayoutFixture, height: u64) {
    fixture.mine_to_stability();
    let salts = Vec::from_iter(fixture.chain.lock().executed().map(|tx| tx.salt));
    fixture.chain.lock().rejected_salts.extend(salts);
    fixture.chain.lock().checks_funds = true;
    fixture.chain.lock().fork(height);
    fixture.pause(true);
    repair(fixture, trusting()).await.unwrap();
    fixture.pause(false);
}

async fn run_blocks(fixture: &PayoutFixture, driver: &mut Node<PayoutDriver>, blocks: u64) {
    for _ in 0..blocks / 5 {
        driver.run_steps(4).await;
        fixture.mine(5);
        fixture.clock.advance(1_000);
    }
}

#[track_caller]
fn assert_received(fixture: &PayoutFixture, number: u64, earned: u64) {
    let received = fixture.executed_to(&miner(number));
    assert!((earned - FEE_BUDGET..=earned).contains(&received), "{received} of {earned}");
}

#[tokio::test]
async fn rejected_reopened_payouts_are_planned_again_net_of_the_dropped_rewards() {
    let fixture = PayoutFixture::new();
    let mut driver = fixture.driver();
    fixture.credit(&miner(1), AMOUNT);
    let height = fixture.chain.lock().top();
    pay_blocks(&fixture, &mut driver, 3).await;
    let old = fixture.chain.lock().blocks.clone();
    miss_fork(&fixture, height).await;
    fixture.credit(&miner(2), 10 * AMOUNT);
    run_blocks(&fixture, &mut driver, 150).await;
    assert_received(&fixture, 1, AMOUNT);
    assert_received(&fixture, 2, 10 * AMOUNT);
    assert_eq!(driver.alarms(), []);
    fixture.check_ledger();

    // The old transactions execute after all, and the leader sees that before the operator does.
    fixture.chain.lock().switch_to(old);
    let mut driver = fixture.driver();
    driver.run_steps(10).await;
    repair(&fixture, trusting()).await.unwrap();
    fixture.pause(false);
    fixture.scanner().run_steps(60).await;
    fixture.settler().run_steps(10).await;
    fixture.finish(&mut driver).await;
    driver.run_steps(3).await;
    assert_eq!(fixture.chain.lock().nonce(), 3);
    assert_eq!(fixture.miner(&miner(1)).earned_atomic, 4 * AMOUNT);
    assert_eq!((driver.alarms(), listed(&fixture)), (vec![], vec![]));
}

#[tokio::test]
async fn payout_of_dropped_rewards_alone_leaves_no_gap_below_the_next_nonce() {
    let fixture = PayoutFixture::new();
    let mut driver = fixture.driver();
    fixture.chain.lock().deposit(FEE_BUDGET);
    fixture.propose(move_funds(Account::Deposits, Account::Reserve, FEE_BUDGET));
    fixture.credit(&miner(2), AMOUNT);
    hold(&fixture, 2, true);
    let height = fixture.chain.lock().top();
    pay_blocks(&fixture, &mut driver, 1).await;
    hold(&fixture, 2, false);
    fixture.finish(&mut driver).await;
    miss_fork(&fixture, height).await;
    fixture.credit(&miner(3), AMOUNT);
    run_blocks(&fixture, &mut driver, 150).await;
    assert_eq!(fixture.executed_to(&miner(1)), 1);
    assert_received(&fixture, 2, AMOUNT);
    assert_received(&fixture, 3, AMOUNT);
    assert_eq!(driver.alarms(), []);
    fixture.check_ledger_with_debts(|address| u64::from(address == miner(1)) * FEE_BUDGET);
}

#[tokio::test]
async fn withdrawal_after_an_unrecorded_transaction_leaves_enough_for_the_miners() {
    let fixture = PayoutFixture::with(Settings { solo_fee_bps: 1_000, ..settings() });
    let mut driver = fixture.driver();
    pay_blocks(&fixture, &mut driver, 6).await;
    fixture.chain.lock().send("by hand", 150_000);
    fixture.mine_to_stability();
    driver.run_steps(3).await;
    fixture.pause(false);

    let fees = fixture.view(|view| view.pool_fees());
    let withdrawal = Body::WithdrawFees(WithdrawFees {
        miner: miner(9),
        amount_atomic: fees.available_atomic,
        number: fees.next_withdrawal,
        reason: "test".into(),
    });
    assert_eq!(fixture.propose(withdrawal), Outcome::Done);
    pay_blocks(&fixture, &mut driver, 1).await;
    assert_received(&fixture, 9, 6 * AMOUNT / 10 - 150_001);
}

#[tokio::test(start_paused = true)]
async fn reconciliation_works_at_the_first_attempt_while_stable_blocks_keep_waiting() {
    for is_paused in [false, true] {
        let mut fixture = PayoutFixture::with(Settings {
            payout_threshold_atomic: u64::from(u32::MAX),
            ..settings()
        });
        fixture.config = PayoutConfig::default();
        fixture.chain.lock().deposit(777);
        fixture.pause(is_paused);
        let find_block = || {
            let (hash, height) = fixture.chain.lock().mine_for_pool(AMOUNT);
            fixture.record(hash, height, &miner(1));
        };
        let deps = fixture.deps(fixture.ledger.clone(), None);
        let service = PayoutService::start(fixture.config.clone(), deps).unwrap();
        sleep(Duration::from_secs(1)).await;
        (0..30).for_each(|_| find_block());
        let mining = async {
            loop {
                sleep(Duration::from_millis(300)).await;
                find_block();
            }
        };
        let queries = service.queries();
        let statements = Statements { surplus_atomic: 777, ..Statements::default() };
        let found = tokio::select! {
            found = queries.reconciliation_with(&statements) => found.unwrap(),
            () = mining => unreachable!(),
        };
        find_block();
        for command in found.commands("test").unwrap() {
            assert_eq!(fixture.propose(command), Outcome::Done);
        }
        assert_eq!(fixture.view(|view| view.accounts()).reserve_atomic, 777);
        service.shutdown().await;
    }
}

#[tokio::test]
async fn stray_block_is_no_surplus_however_far_behind_the_scanner_is() {
    let fixture = PayoutFixture::new();
    let mut scanner = fixture.scanner();
    scanner.run_steps(3).await;
    fixture.chain.lock().deposit(777);
    fixture.chain.lock().mine_for_pool(AMOUNT);
    let queries = fixture.driver().queries();
    let stated = |surplus_atomic| Statements { surplus_atomic, ..Statements::default() };
    for (blocks, scans, surplus_atomic) in
        [(0, 0, Some(777)), (30, 0, Some(777)), (400, 0, None), (0, 60, Some(777))]
    {
        fixture.mine(blocks);
        scanner.run_steps(scans).await;
        assert_eq!(queries.wallet_surplus_atomic().await.ok(), surplus_atomic.map(i128::from));
        let found = queries.reconciliation_with(&stated(778)).await.unwrap();
        assert!(found.commands("test").is_err());
        let listed = found.differences.iter().find(|it| it.kind() == DifferenceKind::Surplus);
        assert_eq!(listed.map(|it| it.amount_atomic), surplus_atomic);
        assert_eq!(queries.reconciliation().await.unwrap().problems, [""; 0]);
    }
    repair(&fixture, stated(777)).await.unwrap();
}

#[tokio::test]
async fn surplus_can_be_recorded_at_every_stage_of_a_running_payout() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), AMOUNT);
    let mut driver = fixture.driver();
    let mut deposited_atomic = 0;
    while !fixture.is_all_paid() {
        fixture.chain.lock().deposit(7);
        deposited_atomic += 7;
        let stated = Statements { surplus_atomic: 7, ..Statements::default() };
        let found = driver.queries().reconciliation_with(&stated).await.unwrap();
        assert_eq!(found.spends, []);
        for command in found.commands("test").unwrap() {
            assert_eq!(fixture.propose(command), Outcome::Done);
        }
        driver.step().await;
        fixture.mine(1);
    }
    assert_eq!(fixture.view(|view| view.accounts()).deposits_atomic, deposited_atomic);
    assert_eq!((fixture.confirmed().len(), driver.alarms()), (1, vec![]));
}

/// Guarantee P4: the transaction would be charged a second time once it is stable.
#[tokio::test]
async fn unstable_spend_in_the_slot_of_a_payout_cannot_be_recorded_as_a_shortfall() {
    let fixture = PayoutFixture::new();
    fixture.credit(&miner(1), AMOUNT);
    let mut driver = fixture.driver();
    driver.run_steps(2).await;
    fixture.chain.lock().foreign_spend();
    let stated = Statements { shortfall_atomic: 1, ..Statements::default() };
    let rejection = repair(&fixture, stated).await.unwrap_err();
    assert!(rejection.contains("at the chain tip"), "{rejection}");
}
