//! Blocks that share a pass over the miners pay exactly what they pay separately (guarantees P4
//! and P8).

use std::collections::BTreeMap;

use raftpool_ledger::state::Overlay;
use raftpool_ledger::view::{JournalEntry, JournalQuery};
use raftpool_ledger::{EntryContext, apply, compose};
use raftpool_testkit::{Random, seed};

use crate::incentives::pool::*;

const MINERS: u64 = 3_300;
const BLOCKS: u8 = 4;

/// Amounts by miner and block number.
type Credits = BTreeMap<(String, u64), u64>;

fn address(number: u64) -> String {
    format!("m{number:04}")
}

/// Settles blocks whose windows hold different miners, and returns the credits that their shares
/// deserve.
fn settled_blocks(random: &mut Random) -> (TestLedger, Credits) {
    let mut ledger = TestLedger::on(MONDAY, rules());
    let share = |number, difficulty| sample_share(&address(number), difficulty, 1 << 30);
    let solo = |number| Share { scheme: Scheme::Solo.into(), ..share(number, 1) };
    ledger.credit_all((0..MINERS).map(solo).collect());
    let mut work = BTreeMap::<u64, u64>::new();
    let mut credits = Credits::new();
    for block in 1..=BLOCKS {
        let mut shares = Vec::new();
        for number in 0..MINERS {
            if random.chance(700) {
                let difficulty = 1 + random.below(1_000);
                *work.entry(number).or_default() += difficulty;
                shares.push(share(number, difficulty));
            }
        }
        let winner = shares.pop().unwrap();
        ledger.credit_all(shares);
        ledger.apply_ok(record_block([block; 32], block.into(), winner));
        // The first reward is too small to give everyone an atomic unit.
        let reward_atomic = if block == 1 { 5_000 } else { 1_000_000 + random.below(1 << 30) };
        ledger.apply_ok(settle_block([block; 32], reward_atomic, block.into()));
        let total: u64 = work.values().sum();
        for (number, own) in &work {
            let part_atomic = (reward_atomic - reward_atomic / 100) * own / total;
            credits.insert((address(*number), block.into()), part_atomic);
        }
    }
    credits.retain(|_, amount_atomic| *amount_atomic > 0);
    (ledger, credits)
}

/// Follows the journal with a cursor, as an accounting program does.
fn read_new_entries(ledger: &TestLedger, seen: &mut Vec<JournalEntry>) {
    let after = seen.last().map(|entry| (entry.index, entry.kind));
    seen.extend(ledger.view().journal(JournalQuery::After(after), 1_000).unwrap());
}

#[test]
fn shared_pass_credits_every_block_exactly_and_only_appends_to_the_journal() {
    let mut random = Random::new(seed(2));
    let (mut ledger, expected) = settled_blocks(&mut random);
    let mut separate = ledger.clone();
    while let Some(block) = separate.view().blocks_undistributed().unwrap().first() {
        separate.apply_ok(distribute_block(block.hash));
    }

    let mut seen = Vec::new();
    let mut checkpoint = None;
    // First with too few indexes for all blocks, so that they progress unevenly.
    let mut placeholders = 1;
    while ledger.view().next_pass().unwrap().blocks > 0 {
        (0..placeholders).for_each(|_| ledger.apply_ok(distribute_blocks(0)));
        let known = seen.len();
        read_new_entries(&ledger, &mut seen);
        let report = ledger.view().verify_from(checkpoint.as_ref(), &mut |_, _| ()).unwrap();
        assert_eq!(report.violations, []);
        assert_eq!(report.entries_read, (seen.len() - known) as u64);
        checkpoint = report.checkpoint;
        ledger.apply_ok(distribute_blocks(BLOCKS.into()));
        placeholders = 2 + random.below(3);
    }
    read_new_entries(&ledger, &mut seen);
    assert_eq!(seen, ledger.view().journal(JournalQuery::After(None), 1_000).unwrap());

    let mut credits = Credits::new();
    for miner in (0..MINERS).map(address) {
        for (entry, line) in ledger.view().statement(&miner, None, 10).unwrap() {
            let credit = credits.entry((miner.clone(), entry.block_number.unwrap())).or_default();
            *credit += line.amounts[&Account::Mature].unsigned_abs();
        }
        assert_eq!(ledger.view().miner(&miner).unwrap(), separate.view().miner(&miner).unwrap());
    }
    assert!(credits == expected, "the statements differ from the miners' work");
    assert_eq!(ledger.accounts(), separate.accounts());
}

#[test]
fn shared_pass_writes_each_miner_once_in_small_steps() {
    const MINER_RECORD: u8 = 0x20;
    let (mut ledger, _) = settled_blocks(&mut Random::new(seed(3)));
    let mut written = Vec::new();
    loop {
        let pass = ledger.view().next_pass().unwrap();
        if pass.blocks == 0 {
            break;
        }
        let body = distribute_blocks(if pass.has_indexes { pass.blocks } else { 0 });
        let mut state = Overlay::new(&ledger.state);
        let entry = EntryContext { index: ledger.index + 1, term: 1 };
        apply(&mut state, entry, &compose("test", ledger.now_ms, body.clone())).unwrap();
        // A line and a statement key for each credit, and up to three records for each miner.
        let records_max = 2 * 2_048 + 3 * 1_024;
        assert!(state.changes().len() < records_max, "{} records", state.changes().len());
        written.extend(state.into_changes().into_keys().filter(|key| key[4] == MINER_RECORD));
        ledger.apply_ok(body);
    }
    assert!(written.len() > 2_000);
    assert!(written.is_sorted_by(|a, b| a < b));
}
