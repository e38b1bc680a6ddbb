//! An in-memory cache of the frozen weights of recent blocks. A page of rewards needs the weights
//! of each block, and all miners' pages use the same blocks.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use raftpool_ledger::StateError;
use raftpool_ledger::view::{FrozenWeights, LedgerView};

/// Number of recent blocks whose weights are cached. The ledger retains ten times as many and never
/// changes them, so a response never relies on weights that the ledger has pruned.
const BLOCKS_MAX: u64 = 1_000;

/// Maximum number of cached records. Each has at most 1,024 miners of 24 bytes each.
const RECORDS_MAX: usize = 512;

/// A record's block number and first miner number.
type Place = (u64, u64);

#[derive(Default)]
pub(crate) struct WeightsKept {
    records: Mutex<BTreeMap<Place, Kept>>,
}

#[derive(Clone)]
struct Kept {
    /// No miner from the record's first up to this one is in another record.
    covers_to: u64,
    weights: Arc<FrozenWeights>,
}

impl WeightsKept {
    /// Returns a miner's weight in a block, or 0 if it has none or the ledger has pruned it.
    /// `blocks` is the number of blocks in the view.
    pub(crate) fn of(
        &self,
        view: &LedgerView<'_>,
        block: u64,
        miner: u64,
        blocks: u64,
    ) -> Result<u128, StateError> {
        let is_new = block.saturating_add(BLOCKS_MAX) > blocks;
        if is_new && let Some(weights) = self.known(block, miner) {
            return Ok(weights.of(miner));
        }
        let Some(weights) = view.weights_around(block, miner)? else {
            return Ok(0);
        };
        let weight = weights.of(miner);
        if is_new {
            self.keep(block, miner, weights);
        }
        Ok(weight)
    }

    fn records(&self) -> MutexGuard<'_, BTreeMap<Place, Kept>> {
        self.records.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn known(&self, block: u64, miner: u64) -> Option<Arc<FrozenWeights>> {
        let records = self.records();
        let (_, kept) = records.range((block, 0)..=(block, miner)).next_back()?;
        (miner <= kept.covers_to).then(|| Arc::clone(&kept.weights))
    }

    /// Caches a record. If the cache is full, evicts a record of the oldest block.
    fn keep(&self, block: u64, miner: u64, weights: FrozenWeights) {
        let place = (block, weights.first_miner());
        let covers_to = weights.last_miner().max(miner);
        let mut records = self.records();
        if let Some(kept) = records.get_mut(&place) {
            kept.covers_to = kept.covers_to.max(covers_to);
            return;
        }
        let weights = Arc::new(weights);
        records.insert(place, Kept { covers_to, weights });
        if records.len() > RECORDS_MAX {
            records.pop_first();
        }
    }
}

#[cfg(test)]
pub(crate) mod tests;
