//! Tests that blocks which pay the pool but are not in its ledger are detected and reported, but
//! never credited.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    AcknowledgeBlock, OrphanBlock, PausePayouts, RecordBlock, RecordRestore, Scheme, Share,
};
use raftpool_ledger::testing::{finalize_at, report_block};
use raftpool_ledger::view::{EntryKind, JournalQuery, StrayCounts};
use raftpool_ledger::{COMMAND_VERSION, Outcome, Rule};
use raftpool_payout::{AlarmKind, CrashPoint, ScanStep};
use raftpool_payout_testkit::catch_kill;
use raftpool_xelis_chain::Hash;

use super::chain::{FakeBlock, STABILITY};
use super::fixtures::{miner, pool, settings};
use super::harness::PayoutFixture;
use super::scanner::killed_at;

/// Mines a pool block and enough further blocks to make it stable. Returns its hash and height.
fn mine_stable_block(fixture: &PayoutFixture, reward: u64) -> (Hash, u64) {
    let found = fixture.chain.lock().mine_for_pool(reward);
    fixture.chain.lock().blocks[found.1 as usize].fees = 5;
    fixture.mine(STABILITY + 10);
    found
}

async fn scan(fixture: &PayoutFixture) -> Vec<ScanStep> {
    let mut scanner = fixture.scanner();
    let mut steps = Vec::new();
    loop {
        let step = scanner.step().await;
        if !step.acted() {
            return steps;
        }
        steps.push(step);
    }
}

fn counts(fixture: &PayoutFixture) -> StrayCounts {
    fixture.view(|view| view.stray_counts())
}

fn reported(hash: Hash, amount_atomic: u64) -> ScanStep {
    let hash = hash.to_string();
    ScanStep::Reported {
        hash,
        amount_atomic,
        currency: raftpool_ledger::coin::CoinParams::DEFAULT.currency,
    }
}

#[tokio::test]
async fn stray_block_is_reported_once_and_never_credited() {
    let fixture = PayoutFixture::new();
    let (hash, height) = mine_stable_block(&fixture, 4_000);
    let steps = scan(&fixture).await;
    let reports = steps.iter().filter(|step| matches!(step, ScanStep::Reported { .. }));
    assert_eq!(reports.collect::<Vec<_>>(), [&reported(hash, 4_005)]);
    let strays = fixture.view(|view| view.stray_blocks());
    assert_eq!((strays[0].hash, strays[0].topoheight), (hash.0, height));
    assert_eq!(strays[0].amount_atomic, 4_005);
    assert_eq!(fixture.view(|view| view.accounts()).income_atomic, 0);
    assert_eq!(fixture.view(|view| view.totals()).blocks, 0);

    // Any leader raises the alarm until the block is acknowledged.
    let mut scanner = fixture.scanner();
    scanner.step().await;
    assert_eq!(scanner.alarms(), [AlarmKind::StrayBlocks]);
    let outcome = fixture.propose(Body::AcknowledgeBlock(AcknowledgeBlock {
        hash: hash.0.to_vec(),
        reason: "found before the restore".into(),
    }));
    assert_eq!(outcome, Outcome::Done);
    scanner.step().await;
    assert_eq!(scanner.alarms(), []);
    assert_eq!(scan(&fixture).await, []);
}

#[tokio::test]
async fn full_list_delays_the_scan_and_loses_no_block() {
    // An earlier version has a limit that is quick to reach.
    let fixture = PayoutFixture::not_finalized(settings());
    fixture.apply(finalize_at(Rule::MoreStrayBlocks.version() - 1, 1));
    for number in 0..fixture.view(|view| view.stray_blocks_max()) {
        let mut hash = [0; 32];
        hash[..8].copy_from_slice(&number.to_be_bytes());
        fixture.apply(report_block(hash, 1, 1, 1));
    }
    let (hash, _) = mine_stable_block(&fixture, 4_000);
    let mut scanner = fixture.scanner();
    scanner.run_steps(10).await;
    assert!(scanner.alarm_details().concat().contains("limit of 1000 stray blocks"));
    fixture.acknowledge_strays(|hash| hash == [0; 32]);
    assert_eq!(scanner.step().await, reported(hash, 4_005));
}

#[tokio::test]
async fn restored_ledger_skips_neither_old_nor_pruned_blocks() {
    let fixture = PayoutFixture::new();
    let (hash, height) = mine_stable_block(&fixture, 4_000);
    let empty = fixture.chain.lock().blocks.last().unwrap().clone();
    let block = |number: u64| FakeBlock { hash: Hash::of(&number.to_le_bytes()), ..empty.clone() };
    let sampled_blocks = raftpool_ledger::coin::CoinParams::DEFAULT.network_blocks_kept;
    fixture.chain.lock().blocks.extend((0..sampled_blocks).map(block));
    let reason = String::from("test");
    fixture.apply(Body::RecordRestore(RecordRestore {
        version: COMMAND_VERSION,
        reason: reason.clone(),
        ..RecordRestore::default()
    }));
    fixture.apply(Body::PausePayouts(PausePayouts {
        paused: true,
        until_reconciled: true,
        reason,
        ..PausePayouts::default()
    }));
    fixture.chain.lock().pruned = Some(height + 1);
    let mut scanner = fixture.scanner();
    scanner.run_steps(10).await;
    assert_eq!(scanner.alarms(), [AlarmKind::HistoryPruned]);
    fixture.chain.lock().pruned = None;
    scanner.run_steps(10).await;
    assert!(fixture.view(|view| view.stray_block(&hash.0)).is_some());
}

#[tokio::test]
async fn block_older_than_pool_is_not_stray() {
    let fixture = PayoutFixture::new();
    let (_, height) = mine_stable_block(&fixture, 4_000);
    fixture.chain.lock().blocks[height as usize].is_old = true;
    let (newer, _) = mine_stable_block(&fixture, 3_000);
    scan(&fixture).await;
    let strays = fixture.view(|view| view.stray_blocks());
    assert_eq!(Vec::from_iter(strays.iter().map(|it| it.hash)), [newer.0]);
}

#[tokio::test]
async fn stray_block_is_reported_as_soon_as_stable() {
    let fixture = PayoutFixture::new();
    let (hash, height) = fixture.chain.lock().mine_for_pool(4_000);
    fixture.mine(STABILITY - 1);
    scan(&fixture).await;
    assert_eq!(counts(&fixture), StrayCounts::default());
    fixture.mine(1);
    let mut scanner = fixture.scanner();
    assert_eq!(scanner.step().await, reported(hash, 4_000));
    // The scan stops here, because the next sample is incomplete.
    let topoheight = Some(height);
    assert_eq!(scanner.step().await, ScanStep::UpToDate { topoheight });
    assert_eq!(scanner.step().await, ScanStep::UpToDate { topoheight });
}

#[tokio::test]
async fn block_recorded_late_is_no_longer_stray() {
    let fixture = PayoutFixture::new();
    let (hash, height) = mine_stable_block(&fixture, 4_000);
    scan(&fixture).await;
    assert_eq!(counts(&fixture).unacknowledged, 1);
    fixture.record(hash, height, &miner(1));
    assert_eq!(counts(&fixture), StrayCounts::default());
    let mut scanner = fixture.scanner();
    scanner.step().await;
    assert_eq!(scanner.alarms(), []);
}

#[tokio::test]
async fn recorded_and_foreign_blocks_are_not_reported() {
    let fixture = PayoutFixture::new();
    let (hash, height) = mine_stable_block(&fixture, 4_000);
    fixture.record(hash, height, &miner(1));
    let steps = scan(&fixture).await;
    assert!(!steps.is_empty());
    assert!(steps.iter().all(|step| matches!(step, ScanStep::Published { .. })), "{steps:?}");
    assert_eq!(counts(&fixture), StrayCounts::default());
}

/// Records and orphans a block of miner 1 that the daemon reports as unordered.
fn orphaned_block(fixture: &PayoutFixture, keeps_weights: bool) -> (Hash, u64) {
    let hash = Hash([3; 32]);
    let height = fixture.chain.lock().top();
    let share = Share {
        miner: miner(1),
        worker: "rig".into(),
        scheme: Scheme::Pplns.into(),
        difficulty: 1_000,
        network_difficulty: vec![10],
        height,
        expected_reward_atomic: 650,
        ..Share::default()
    };
    let record =
        RecordBlock { hash: hash.0.to_vec(), height, share: Some(share), ..RecordBlock::default() };
    assert_eq!(fixture.propose(Body::RecordBlock(record)), Outcome::Done);
    let unordered = (height, pool().as_str().to_owned());
    fixture.chain.lock().unordered.insert(hash, unordered);
    let orphan = OrphanBlock {
        hash: hash.0.to_vec(),
        reason: "not ordered".into(),
        keeps_weights,
        is_manual: false,
    };
    assert_eq!(fixture.propose(Body::OrphanBlock(orphan)), Outcome::Done);
    fixture.mine(STABILITY * 2);
    (hash, height)
}

/// Puts the block back into the already scanned part of the order, as if the daemon had temporarily
/// lost it.
fn restore_block(fixture: &PayoutFixture, (hash, height): (Hash, u64)) {
    let mut chain = fixture.chain.lock();
    chain.unordered.clear();
    let block = &mut chain.blocks[height as usize];
    (block.hash, block.miner, block.reward) = (hash, pool().as_str().to_owned(), 700);
    chain.mine(10);
}

#[tokio::test]
async fn reappearing_orphan_is_reopened_and_settled() {
    let fixture = PayoutFixture::new();
    let block = orphaned_block(&fixture, true);
    assert!(!scan(&fixture).await.is_empty());
    assert_eq!(fixture.view(|view| view.totals()).blocks_orphaned, 1);

    restore_block(&fixture, block);
    let steps = scan(&fixture).await;
    let hash = block.0.to_string();
    assert_eq!(steps[0], ScanStep::Reopened { hash });
    assert_eq!(counts(&fixture), StrayCounts::default());
    let mut settler = fixture.settler();
    while settler.step().await.acted() {}
    let totals = fixture.view(|view| view.totals());
    assert_eq!((totals.blocks_settled, totals.blocks_orphaned), (1, 0));
    assert_eq!(fixture.miner(&miner(1)).balance_atomic, 700);
    assert_eq!(scan(&fixture).await, []);
}

#[tokio::test]
async fn reappearing_orphan_without_weights_is_reported_as_stray() {
    let fixture = PayoutFixture::new();
    let block = orphaned_block(&fixture, false);
    assert!(!scan(&fixture).await.is_empty());
    assert_eq!(counts(&fixture), StrayCounts::default(), "it does not pay");

    restore_block(&fixture, block);
    let steps = scan(&fixture).await;
    assert_eq!(steps[0], reported(block.0, 700));
    assert_eq!(fixture.miner(&miner(1)).balance_atomic, 0);
    assert_eq!(scan(&fixture).await, []);
}

#[tokio::test]
async fn block_is_reopened_once_despite_crash() {
    for point in [CrashPoint::BeforeReopen, CrashPoint::AfterReopen] {
        let fixture = PayoutFixture::new();
        let block = orphaned_block(&fixture, true);
        scan(&fixture).await;
        restore_block(&fixture, block);
        let mut scanner = killed_at(&fixture, point);
        let mut is_killed = false;
        for _ in 0..10 {
            is_killed |= catch_kill(scanner.step()).await.is_none();
        }
        assert!(is_killed, "{point} was never met");
        scan(&fixture).await;
        let entries = fixture.view(|view| view.journal(JournalQuery::Block(1), 10));
        let reopened = entries.iter().filter(|entry| entry.kind == EntryKind::BlockReopened);
        assert_eq!(reopened.count(), 1, "{point}");
    }
}

#[tokio::test]
async fn stray_block_is_reported_once_despite_crash() {
    for point in [CrashPoint::BeforeReport, CrashPoint::AfterReport] {
        let fixture = PayoutFixture::new();
        mine_stable_block(&fixture, 4_000);
        let mut scanner = killed_at(&fixture, point);
        let mut is_killed = false;
        for _ in 0..10 {
            is_killed |= catch_kill(scanner.step()).await.is_none();
        }
        assert!(is_killed, "{point} was never met");
        scan(&fixture).await;
        let counts = counts(&fixture);
        assert_eq!((counts.total, counts.unacknowledged), (1, 1), "{point}");
    }
}
