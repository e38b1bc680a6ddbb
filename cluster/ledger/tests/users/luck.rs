//! Tests that missing blocks are counted and reported.

use raftpool_base::time::DAY_MS;
use raftpool_ledger::luck::BlockCount;
use raftpool_ledger::testing::{credit_shares, orphan_block, sample_share};
use raftpool_ledger::{BLOCK_SCORE, Rule};

use super::fixture::*;

fn count(expected: u128, found: u64) -> BlockCount {
    BlockCount { expected_score: expected * BLOCK_SCORE, found }
}

fn withhold(pool: &mut TestLedger, miner: &str, blocks: usize) {
    pool.run(credit_shares(pool.index, vec![sample_share(miner, 1, 2); 2 * blocks]));
}

/// Finds a block with a share that is far above the network difficulty.
fn find(pool: &mut TestLedger, miner: &str, number: u8, heights_late: u32) {
    pool.apply_ok(Body::RecordBlock(RecordBlock {
        hash: vec![number; 32],
        share: Some(sample_share(miner, 200, 2)),
        heights_late,
        ..RecordBlock::default()
    }));
}

fn findings(pool: &TestLedger) -> Vec<(Option<String>, BlockCount)> {
    let findings = pool.view().luck_findings(pool.now_ms).unwrap();
    findings.into_iter().map(|it| (it.miner, it.streak)).collect()
}

#[test]
fn work_of_50_blocks_without_a_block_names_the_address_for_three_days() {
    let mut pool = TestLedger::of_version(Rule::Luck.version());
    for number in 1..=50 {
        withhold(&mut pool, "cheat", 1);
        find(&mut pool, "honest", number, 0);
    }
    let luck = |miner| pool.view().miner_luck(miner).unwrap().map(|it| (it.total, it.round_score));
    assert_eq!(luck("cheat"), Some((count(50, 0), 50 * BLOCK_SCORE)));
    assert_eq!(luck("honest"), Some((count(50, 50), 0)));
    assert_eq!(pool.view().pool_luck().unwrap().unwrap().total, count(100, 50));
    pool.advance(3 * DAY_MS - 1);
    assert_eq!(findings(&pool), [(Some("cheat".into()), count(40, 0))]);
    pool.advance(1);
    assert_eq!(findings(&pool), []);
    withhold(&mut pool, "cheat", 30);
    assert_eq!(findings(&pool), [(Some("cheat".into()), count(40, 0))]);
}

#[test]
fn withholding_under_many_addresses_is_reported_for_the_pool() {
    let mut pool = TestLedger::of_version(Rule::Luck.version());
    (0..50).for_each(|number| withhold(&mut pool, &format!("cheat{number}"), 1));
    assert_eq!(findings(&pool), [(None, count(40, 0))]);
}

#[test]
fn orphaned_blocks_count_as_missing_only_if_they_were_late() {
    let mut pool = TestLedger::of_version(Rule::Luck.version());
    for number in 1..=50 {
        find(&mut pool, "late", number, 30);
        find(&mut pool, "prompt", 100 + number, 0);
        pool.apply_ok(orphan_block([number; 32], "test"));
        pool.apply_ok(orphan_block([100 + number; 32], "test"));
    }
    assert_eq!(findings(&pool), [(Some("late".into()), count(40, 0))]);
    pool.apply_ok(Body::ReopenBlock(ReopenBlock { hash: vec![1; 32], reason: "test".into() }));
    assert_eq!(pool.view().miner_luck("late").unwrap().unwrap().total, count(50, 1));
}

#[test]
fn luck_is_not_stored_before_its_version_is_finalized() {
    let mut pool = TestLedger::of_version(Rule::Luck.version() - 1);
    withhold(&mut pool, "cheat", 50);
    find(&mut pool, "cheat", 1, 0);
    assert_eq!(pool.view().miner_luck("cheat").unwrap(), None);
    assert_eq!(pool.view().pool_luck().unwrap(), None);
    assert_eq!(findings(&pool), []);
}
