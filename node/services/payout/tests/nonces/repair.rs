//! Differences and their repair do no harm to miners (guarantees P3, P4 and P12).

use std::time::Duration;

use raftpool_ledger::Outcome;
use raftpool_ledger::command::{DifferenceKind, Settings};
use raftpool_payout::testing::queries;
use raftpool_payout::{PayoutConfig, PayoutService, Statements};
use tokio::time::sleep;

use super::audit::repair;
use super::fixtures::{miner, settings};
use super::harness::PayoutFixture;

const AMOUNT: u64 = 500_000;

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
    let queries = queries(&fixture.driver().control_loop);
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
    }
    repair(&fixture, stated(777)).await.unwrap();
}
