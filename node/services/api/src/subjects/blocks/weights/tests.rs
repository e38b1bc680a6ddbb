use std::borrow::Cow;
use std::cell::Cell;
use std::ops::ControlFlow;

use raftpool_ledger::archive::{ArchivedState, Table};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::incentives::start_ms;
use raftpool_ledger::state::{Direction, MemoryState};
use raftpool_ledger::testing::{
    MemoryArchive, MemoryCluster, change_settings, credit_shares, distribute_block,
    finalize_version, record_block, sample_settings, sample_share, settle_block,
};
use raftpool_ledger::{Cluster, Outcome, StateRead, compose};

use super::*;
use crate::blocks::readers::rewards_of;
use crate::blocks::reward_types::Reward;
use crate::foundation::DOWNLOAD_ARCHIVE_ROWS_MAX;
use crate::ledger::export::export;
use crate::ledger::export::selection::Selection;

/// More miners than fit in one weights record.
const MINERS: u64 = 1_100;
const BLOCKS: u64 = 60;

/// Counts the reads of a state.
pub(crate) struct CountingState<'a> {
    state: &'a MemoryState,
    reads: Cell<usize>,
}

impl<'a> CountingState<'a> {
    pub(crate) fn new(state: &'a MemoryState) -> Self {
        let reads = Cell::new(0);
        Self { state, reads }
    }

    /// Returns the number of values and pairs read since the last call.
    pub(crate) fn take(&self) -> usize {
        self.reads.take()
    }
}

impl StateRead for CountingState<'_> {
    fn coin(&self) -> CoinId {
        CoinId::DEFAULT
    }

    fn get(&self, key: &[u8]) -> Result<Option<Cow<'_, [u8]>>, StateError> {
        self.reads.set(self.reads.get() + 1);
        self.state.get(key)
    }

    fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        direction: Direction,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>,
    ) -> Result<(), StateError> {
        self.state.scan(start, end, direction, &mut |key, value| {
            self.reads.set(self.reads.get() + 1);
            visit(key, value)
        })
    }
}

fn address(miner: u64) -> String {
    format!("xet:{miner:06}")
}

fn hash(block: u64) -> [u8; 32] {
    let mut hash = [0; 32];
    hash[..8].copy_from_slice(&block.to_be_bytes());
    hash
}

/// Returns a pool whose miners have different weights in every block.
pub(crate) fn pool() -> MemoryState {
    let cluster = MemoryCluster::new();
    let propose = |time_ms: u64, body| {
        let committed = cluster.propose_now(compose("test", time_ms, body)).unwrap();
        let outcome = committed.outcome;
        assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
        outcome
    };
    propose(1, change_settings(sample_settings()));
    let mut time_ms = 1_000;
    for (sequence, first) in (0..MINERS).step_by(550).enumerate() {
        let shares = (first..first + 550).map(|miner| {
            let difficulty = 1_000 + miner;
            sample_share(&address(miner), difficulty, 1_000_000_000)
        });
        propose(time_ms, credit_shares(sequence as u64 + 1, shares.collect()));
    }
    for block in 1..=BLOCKS {
        time_ms += 1_000;
        let finder = sample_share(&address(block % MINERS), 5_000, 1_000_000_000);
        propose(time_ms, record_block(hash(block), block * 100, finder));
        if block < BLOCKS {
            propose(time_ms, settle_block(hash(block), 100_000_000, block * 100));
            while !LedgerView::new(&cluster.state()).blocks_undistributed().unwrap().is_empty() {
                propose(time_ms, distribute_block(hash(block)));
            }
        }
    }
    cluster.state()
}

/// Returns [`pool`] after its blocks were pruned and one more miner joined.
pub(crate) fn pruned_pool() -> (MemoryCluster, Arc<MemoryArchive>) {
    let (cluster, archive) = (MemoryCluster::with_state(pool()), MemoryArchive::default());
    let propose = |day, body| cluster.propose_now(compose("test", start_ms(day), body)).unwrap();
    propose(0, finalize_version(cluster.leadership().term));
    for day in 31..160 {
        propose(day, credit_shares(day, vec![sample_share(&address(MINERS), 1, 1_000_000_000)]));
    }
    archive.catch_up(&cluster, CoinId::DEFAULT).unwrap();
    (cluster, Arc::new(archive))
}

fn amounts(state: &dyn StateRead, cache: &WeightsCache, miner: u64) -> Vec<(u64, u128)> {
    let view = LedgerView::new(state);
    let page = rewards_of(&view, cache, &address(miner), None, 20, 1_000).unwrap();
    let amount = |row: Reward| (row.block_number, row.amount_atomic.0);
    page.items.into_iter().map(amount).collect()
}

/// The number of reads must scale with the requested page size, not the maximum one.
#[test]
fn rewards_page_reads_one_weights_record_per_block() {
    let state = pool();
    let (counting, cache) = (CountingState::new(&state), WeightsCache::default());
    assert_eq!(amounts(&counting, &cache, 3).len(), 20);
    let first = counting.take();
    // The newest block pays nothing yet, so filling the page takes a second batch of blocks.
    assert!(first <= 2 * 21 + 20 + 10, "{first} reads");
    // A neighbouring miner's weights are in the same records.
    assert_eq!(amounts(&counting, &cache, 4).len(), 20);
    let second = counting.take();
    assert!(second <= 2 * 21 + 10, "{second} reads");
}

#[test]
fn pruned_rewards_and_exports_read_only_the_rows_of_their_miner() {
    let (unpruned, (cluster, archive)) = (pool(), pruned_pool());
    let state = cluster.state();
    let (state, cache) = (ArchivedState::new(&state, &*archive), WeightsCache::default());
    assert_eq!(amounts(&state, &cache, MINERS), []);
    assert_eq!(archive.take_rows_read(), 0);
    let exported = |state: &dyn StateRead, miner| {
        let selection = Selection { miner: Some(address(miner)), ..Selection::default() };
        let mut rows = Vec::new();
        let result = export(&LedgerView::new(state), &selection, &mut |row| {
            rows.push(row);
            ControlFlow::Continue(())
        });
        result.map(|()| rows.split_off(1)).unwrap()
    };
    let segment = LedgerView::new(&state).segments().unwrap().remove(0);
    for table in [Table::Lines, Table::Weights] {
        archive.remove(segment.file(table).unwrap());
    }
    // These miners are credited by the first and by the second command of each block.
    for miner in [3, MINERS - 1] {
        let expected = amounts(&unpruned, &WeightsCache::default(), miner);
        assert_eq!(amounts(&state, &cache, miner), expected);
        let rows = archive.take_rows_read();
        assert!((20..=2 * 22).contains(&rows), "{rows} rows");
        let expected = exported(&unpruned, miner);
        assert_eq!((expected.len() as u64, exported(&state, miner)), (2 * (BLOCKS - 1), expected));
        // A line and three entries for each block.
        let rows = archive.take_rows_read();
        assert!(rows <= 4 * BLOCKS, "{rows} rows");
    }
}

#[test]
fn yearly_statement_reads_one_index_key_and_one_record_per_line() {
    let state = pool();
    let counting = CountingState::new(&state);
    let days = LedgerView::new(&counting).statement_days(&address(3), 0, start_ms(365)).unwrap();
    assert_eq!(days.values().map(|day| day.lines).sum::<u64>(), BLOCKS - 1);
    let reads = counting.take() as u64;
    assert!(reads <= 2 * BLOCKS + 15, "{reads} reads");
}

#[test]
fn pruned_year_of_860_blocks_a_day_fits_the_budget_of_a_download() {
    let (cluster, archive) = pruned_pool();
    let state = cluster.state();
    let state = ArchivedState::new(&state, &*archive);
    let days = LedgerView::new(&state).statement_days(&address(3), 0, start_ms(365)).unwrap();
    assert_eq!(days.values().map(|day| day.lines).sum::<u64>(), BLOCKS - 1);
    let rows_per_year = archive.take_rows_read() * 860 * 366 / (BLOCKS - 1);
    assert!(rows_per_year <= DOWNLOAD_ARCHIVE_ROWS_MAX as u64 / 2, "{rows_per_year} rows");
}

#[test]
fn cached_weights_match_the_ledger() {
    let state = pool();
    let view = LedgerView::new(&state);
    let cache = WeightsCache::default();
    // Iterate in both directions, so that each record is approached from its start and from its
    // end.
    let mut miners: Vec<u64> = (0..MINERS).step_by(37).collect();
    let back = miners.iter().rev().copied().collect::<Vec<_>>();
    miners.extend(back.into_iter().chain([0, MINERS - 1]));
    for miner in miners {
        let cached = amounts(&state, &cache, miner);
        for (block, amount) in &cached {
            let parts = view.block_shares(&hash(*block), 100_000_000).unwrap();
            let part = parts.iter().find(|(of, _)| *of == address(miner));
            if *block < BLOCKS {
                let part = part.map(|(_, amount)| u128::from(*amount));
                assert_eq!(part, Some(*amount), "miner {miner}, block {block}");
            }
        }
        assert_eq!(cached.len(), 20, "miner {miner}");
    }
    let view = LedgerView::new(&state);
    assert_eq!(cache.weight_of(&view, BLOCKS, u64::MAX, BLOCKS).unwrap(), 0);
    assert_eq!(cache.weight_of(&view, BLOCKS + 1, 1, BLOCKS).unwrap(), 0);
}

#[test]
fn cache_is_bounded_and_evicts_oldest_block() {
    const COPIES: u64 = 10;
    let state = pool();
    let (view, cache) = (LedgerView::new(&state), WeightsCache::default());
    for copy in 0..COPIES {
        for block in 1..=BLOCKS {
            let weights = view.weights_around(block, 1).unwrap().unwrap();
            cache.insert(block + copy * BLOCKS, 1, weights);
        }
    }
    assert_eq!(cache.records().len(), RECORDS_MAX);
    assert!(cache.get(COPIES * BLOCKS, 1).is_some());
    assert!(cache.get(1, 1).is_none());
    // Weights that the ledger may have pruned are not served from the cache.
    let blocks = COPIES * BLOCKS + BLOCKS_MAX;
    assert_eq!(cache.weight_of(&view, COPIES * BLOCKS, 1, blocks).unwrap(), 0);
}
