//! Archiving and pruning lose no history or funds, wherever they are interrupted (guarantee P8).

mod checkpoints;
pub mod pool;

use std::collections::BTreeSet;

use raftpool_base::time::DAY_MS;
use raftpool_ledger::archive::{PRUNING_NOTICE_DAYS, Projection, Stage, Table, month_name};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::incentives::Forecast;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::weights::BLOCKS_KEPT;
use raftpool_ledger::{Checkpoint, StateError, verify, verify_from};
use rand::prelude::*;

use pool::*;

fn is_rejected(pool: &mut Pool, body: Body) -> bool {
    matches!(pool.ledger.run(body), Outcome::Rejected(_))
}

#[test]
fn archiving_preserves_history_and_balances_in_both_coins() {
    for coin in [CoinId::DEFAULT, SAMPLE_COIN] {
        let mut pool = Pool::new(coin);
        let history = pool.history();
        let records = pool.ledger.state.pairs().len();
        assert!(pool.read(|view| view.worker("idle", "w").unwrap().unwrap().is_retired));
        let mut steps = 0;
        while let Some(body) = pool.next() {
            // Simulate a retry after a lost response.
            for _ in 0..2 {
                pool.ledger.apply_ok(body.clone());
                assert_eq!(verify(&pool.ledger.state).unwrap(), vec![], "step {steps}");
            }
            assert!(pool.history() == history, "step {steps}");
            steps += 1;
        }
        assert!(steps > 6, "{steps} steps");
        let months = pool.segments().into_iter();
        let months = Vec::from_iter(
            months.map(|it| format!("{} {}", month_name(&it.range), it.stage.name())),
        );
        assert_eq!(months, ["2027-01 pruned", "2027-02 pruned"]);
        assert!(pool.ledger.state.pairs().len() < records - 1_000);
    }
}

#[test]
fn pruning_at_random_points_does_not_affect_other_commands() {
    for seed in 0..3 {
        let mut random = StdRng::seed_from_u64(seed);
        let mut pool = Pool::new(CoinId::DEFAULT);
        let mut unpruned = Pool { ledger: pool.ledger.clone(), archive: MemoryArchive::default() };
        let mut late = vec![
            credit_shares(pool.ledger.index, vec![sample_share("idle", 5, 1_000)]),
            record_block([2; 32], 2, sample_share("a", 10, 1_000)),
            confirm(1),
            confirm(2),
            Body::ReopenBlock(ReopenBlock { hash: vec![3; 32], reason: "test".into() }),
        ];
        late.shuffle(&mut random);
        late.push(settle_block([3; 32], 500_000, 3));
        let mut late = late.into_iter().peekable();
        while late.peek().is_some() || pool.next().is_some() {
            if let Some(body) = late.next_if(|_| random.random_bool(0.4)) {
                let outcome = unpruned.ledger.run(body.clone());
                assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
                assert_eq!(pool.ledger.run(body), outcome);
            } else if let Some(body) = pool.next() {
                pool.ledger.apply_ok(body);
                unpruned.ledger.index += 1;
            }
            assert_eq!(verify(&pool.ledger.state).unwrap(), vec![], "seed {seed}");
        }
        assert!(pool.history() == unpruned.history(), "seed {seed}");
    }
}

#[test]
fn rows_are_sorted_and_stay_the_same_when_old_records_change() {
    let mut pool = Pool::new(CoinId::DEFAULT);
    pool.ledger.apply_ok(pool.next().unwrap());
    pool.ledger.mine("idle", 1);
    pool.ledger.apply_ok(confirm(2));
    let segment = pool.segments().remove(0);
    for table in Table::ALL {
        let written = pool.archive.rows(segment.file(table).unwrap());
        assert!(
            !written.is_empty()
                && written.iter().all(|row| Projection::from(table).matches_schema(row))
        );
        assert!(written.is_sorted_by(|a, b| a[..table.key_len()] < b[..table.key_len()]));
        let now = pool.read(|view| view.segment_rows(&segment.range, table, None, ALL));
        assert!(now.unwrap() == written, "{table:?}");
    }
}

#[test]
fn recent_pages_skip_archive_and_errors_name_missing_file() {
    let mut pool = Pool::new(CoinId::DEFAULT);
    pool.catch_up();
    pool.read(|view| {
        assert_eq!(view.statement("a", None, 50).unwrap().len(), 50);
        assert_eq!(view.statement("new", None, 50).unwrap().len(), 1);
        assert_eq!(view.credits("a", None, 50).unwrap().len(), 50);
        assert_eq!(view.miner_payouts("a", None, 1).unwrap().len(), 1);
        assert_eq!(view.stored_payouts(None, ALL).unwrap().len(), 4);
        assert_eq!(view.stored_payout(1).unwrap().unwrap().payees, []);
    });
    assert_eq!(pool.archive.take_rows_read(), 0);
    let payouts = pool.read(|view| view.miner_payouts("a", None, 3).unwrap());
    assert_eq!(Vec::from_iter(payouts.iter().map(|it| it.id)), [4, 3, 2]);
    let file = pool.segments()[0].file(Table::Statements).unwrap().clone();
    let without = LedgerView::new(&pool.ledger.state).statement("idle", None, 9);
    pool.archive.remove(&file);
    for result in [without, pool.read(|view| view.statement("idle", None, 9))] {
        assert!(matches!(result, Err(StateError::Archive { file: name, .. }) if name == file.name));
    }
}

#[test]
fn nothing_is_pruned_before_it_is_stored_and_due() {
    let mut pool = Pool::new(CoinId::DEFAULT);
    assert!(is_rejected(&mut pool, change_settings(retention_settings(99))));
    let Some(Body::SealSegment(seal)) = pool.next() else {
        panic!("January is due");
    };
    let mut outside = seal.clone();
    outside.files[0].name = "../ledger".into();
    assert!(is_rejected(&mut pool, Body::SealSegment(outside)));
    pool.ledger.apply_ok(Body::SealSegment(seal));
    let number = 1;
    let hash = pool.segments().remove(0).hash;
    let discard = Body::DiscardSegment(DiscardSegment { number, hash: hash.clone() });
    let prune = Body::PruneSegment(PruneSegment { number, hash });
    assert!(is_rejected(&mut pool, prune.clone()));
    pool.ledger.apply_ok(discard.clone());
    assert_eq!(pool.segments(), vec![]);
    while pool.segments().first().map(|it| it.stage) != Some(Stage::Stored) {
        pool.ledger.apply_ok(pool.next().unwrap());
    }
    pool.ledger
        .apply_ok(change_settings(Settings { history_forever: true, ..retention_settings(100) }));
    assert!(pool.next().is_none() && is_rejected(&mut pool, prune));
    pool.ledger.apply_ok(change_settings(retention_settings(100)));
    pool.catch_up();
    assert!(is_rejected(&mut pool, discard));

    // A clock that is years ahead makes nothing due. The time can be rewound, but not into an
    // archived period.
    let now_ms = pool.ledger.now_ms;
    pool.ledger.now_ms += 3_000 * DAY_MS;
    pool.ledger.mine("a", 1);
    assert!(pool.next().is_none());
    let rewind = |time_ms| {
        let reason = "test".into();
        Body::RewindTime(RewindTime { time_ms, reason })
    };
    assert!(is_rejected(&mut pool, rewind(FEBRUARY * DAY_MS)));
    pool.ledger.apply_ok(rewind(now_ms));
    assert_eq!(verify(&pool.ledger.state).unwrap(), vec![]);
}

/// Returns a pool with the default retention whose first month is overdue when it is upgraded.
fn upgraded_pool() -> Pool {
    let mut pool = Pool::finalized(CoinId::DEFAULT, 9);
    (0..20).for_each(|_| pool.mine_next_day());
    assert_eq!(pool.read(|view| view.days_until_first_pruning().unwrap()), None);
    pool.ledger.apply_ok(raftpool_ledger::testing::finalize_version(1));
    assert!(pool.read(|view| view.next_segment().unwrap()).is_some());
    pool
}

#[test]
fn first_pruning_after_an_upgrade_counts_down_a_week_with_work() {
    let mut pool = upgraded_pool();
    let days_left = |pool: &Pool| pool.read(|view| view.days_until_first_pruning().unwrap());
    // The day of the upgrade does not count.
    for days in [PRUNING_NOTICE_DAYS].into_iter().chain((1..=PRUNING_NOTICE_DAYS).rev()) {
        assert_eq!((days_left(&pool), pool.next()), (Some(days), None));
        pool.mine_next_day();
    }
    assert_eq!(days_left(&pool), Some(0));
    pool.catch_up();
    assert_eq!((days_left(&pool), pool.segments()[0].stage), (None, Stage::Pruned));
}

#[test]
fn retention_chosen_after_an_upgrade_decides_the_first_pruning() {
    let mut pool = upgraded_pool();
    let forever = Settings { history_forever: true, ..retention_settings(0) };
    pool.ledger.apply_ok(change_settings(forever));
    (0..=PRUNING_NOTICE_DAYS).for_each(|_| pool.mine_next_day());
    assert_eq!(pool.read(|view| view.days_until_first_pruning().unwrap()), None);
    assert_eq!(pool.next(), None);

    let mut pool = upgraded_pool();
    pool.ledger.apply_ok(change_settings(retention_settings(120)));
    assert!(pool.next().is_some());
}

#[test]
fn verification_resumes_from_a_checkpoint_and_finds_missing_summaries() {
    let mut pool = Pool::new(CoinId::DEFAULT);
    let mut reports = 0_u64;
    let full = verify_from(&pool.ledger.state, None, &mut |_, _| reports += 1).unwrap();
    assert_eq!(reports, full.entries_read);
    let checkpoint = Checkpoint::from_bytes(&full.checkpoint.unwrap().to_bytes());
    pool.ledger.mine("a", 1);
    pool.catch_up();
    let resumed = verify_from(&pool.ledger.state, checkpoint.as_ref(), &mut |_, _| ()).unwrap();
    assert_eq!((resumed.violations, resumed.entries_read), (vec![], 1));
    // The archive head, a segment, and the miner, daily credit and work summaries.
    for kind in 0x90..=0x94_u8 {
        let mut damaged = pool.ledger.state.clone();
        let key = damaged.pairs().keys().find(|key| key[4] == kind).cloned();
        damaged.commit([(key.unwrap(), None)].into());
        assert_ne!(verify(&damaged).unwrap(), vec![], "{kind:x}");
    }
}

#[test]
fn incentive_forecast_counts_archived_loyalty_days() {
    let mut pool = Pool::new(CoinId::DEFAULT);
    let loyalty = settings(only_tiers(&[tier(1, 90, 2_000)]));
    let cost = |pool: &Pool| {
        let mut forecast = Forecast::new(&loyalty, pool.ledger.now_ms);
        let step = |_| pool.read(|view| forecast.step(view).unwrap());
        (0..100).find_map(step).unwrap()
    };
    let before = cost(&pool);
    assert!(before.rebates_atomic > 0, "{before:?}");
    pool.catch_up();
    assert_eq!(cost(&pool), before);
}

#[test]
fn old_weights_are_kept_until_archived() {
    let mut ledger = TestLedger::new();
    let hash = |number: u64| *blake3::hash(&number.to_be_bytes()).as_bytes();
    for number in 1..=BLOCKS_KEPT + 1 {
        ledger.apply_ok(record_block(hash(number), number, sample_share("a", 10, 100)));
        ledger.apply_ok(settle_block(hash(number), 1_000, number));
    }
    assert_ne!(ledger.view().block_shares(&hash(1), 1_000).unwrap(), vec![]);
    assert_eq!(verify(&ledger.state).unwrap(), vec![]);
}

/// Runs the archive commands, which need more days than the golden scenario covers. Returns the
/// resulting record kinds and digest.
pub fn recorded() -> (BTreeSet<u8>, String) {
    // The digest covers the finalized version, and was recorded with version 11.
    let mut pool = Pool::finalized(CoinId::DEFAULT, 11);
    pool.ledger.apply_ok(pool.next().unwrap());
    let number = 1;
    let hash = pool.segments().remove(0).hash;
    pool.ledger.apply_ok(Body::DiscardSegment(DiscardSegment { number, hash }));
    pool.catch_up();
    let kinds = pool.ledger.state.pairs().keys().map(|key| key[4]).collect();
    let digest = pool.ledger.view().digest().unwrap();
    (kinds, format!("{}\n", blake3::Hash::from(digest)))
}
