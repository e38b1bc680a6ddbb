//! When orphaned blocks are reported.

use raftpool_base::time::HOUR_MS;
use raftpool_health::outcomes::{RECENT_BLOCKS, RecentBlocks};
use raftpool_ledger::command::Scheme;
use raftpool_ledger::view::{Block, BlockStatus};
use raftpool_testkit::{Random, seed, setting};

/// Creates a block that took three times the expected work. It is paid (`.`), maturing (`?`),
/// orphaned (`x`), late and orphaned (`l`), or orphaned by the pool's previous block (`=`).
fn block((age, fate): (u64, char)) -> Block {
    let status = match fate {
        '.' => BlockStatus::Settled {
            amount_atomic: 1,
            fee_atomic: 0,
            donation_atomic: 0,
            reserve_atomic: 0,
            rounding_atomic: 0,
            distributed_atomic: 1,
            is_distributed: true,
            topoheight: 0,
            settled_at_ms: 0,
        },
        '?' => BlockStatus::Maturing,
        _ => BlockStatus::Orphaned { reason: String::new() },
    };
    Block {
        hash: [0; 32],
        number: u64::MAX - age,
        height: u64::MAX - age - u64::from(fate == '='),
        miner: String::new(),
        worker: String::new(),
        scheme: Scheme::Pplns,
        network_difficulty: 1,
        found_at_ms: 0,
        heights_late: u32::from(fate == 'l'),
        effort_score: 3 << 64,
        expected_atomic: 1,
        fee_bps: 0,
        weights_total: 0,
        is_reopened: false,
        pays_former_wallet: false,
        status,
    }
}

#[test]
fn only_recent_orphans_that_no_miner_can_cause_are_reported() {
    for (newest_first, run) in [
        ("", None),
        ("xx......", None),
        ("??.?xxx......", Some((3, 3))),
        ("x..x..x..x..x..x....", Some((6, 16))),
        ("....................xxxxxxxxxx", None),
        ("xxxx", Some((4, 4))),
        ("llllll", None),
        ("=.=.=.=.=.=.", None),
    ] {
        let blocks = Vec::from_iter((0..).zip(newest_first.chars()).map(block));
        let recent = RecentBlocks::of(&blocks, 1 << 63, 0);
        assert_eq!(recent.expected_milli, 3_000 * recent.found + 500);
        assert_eq!(recent.orphan_run.map(|it| (it.orphaned, it.blocks)), run, "{newest_first}");
        assert_eq!(RecentBlocks::of(&blocks, 0, 24 * HOUR_MS).orphan_run, None);
    }
}

#[test]
fn bad_luck_and_usual_orphans_rarely_raise_a_false_alarm() {
    let (mut random, count) = (Random::new(seed(1)), 2_000 * setting("RAFTPOOL_TEST_HOURS", 2));
    let fates = (0..count).map(|age| (age, if random.chance(10) { 'x' } else { '.' }));
    let blocks = Vec::from_iter(fates.map(block));
    let is_alarm = |recent: &&[Block]| RecentBlocks::of(recent, 0, 0).orphan_run.is_some();
    let alarms = blocks.windows(RECENT_BLOCKS).filter(is_alarm).count() as u64;
    println!("{alarms} false alarms in {count} blocks");
    assert!(alarms <= count / 100_000);
}
