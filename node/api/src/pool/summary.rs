//! A cache of the pool summary, which dashboards request on every event.
//!
//! The ledger changes only when its index does, so a summary stays valid while its index is the
//! latest. The payout queue is not recounted for every share, because that reads every miner in the
//! queue.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;
use tokio::time::Instant;

use super::types::{PayoutQueue, Pool};

/// How long a payout queue count is reused while the ledger advances.
const QUEUE_TTL: Duration = Duration::from_secs(1);

/// The most recently read summary.
#[derive(Default)]
pub(crate) struct PoolCache {
    newest: Mutex<Option<CacheEntry>>,
}

#[derive(Clone)]
struct CacheEntry {
    index: u64,
    pool: Pool,
    queue_counted: Instant,
}

impl PoolCache {
    /// Returns the summary as of `view`, with a payout queue counted at `min_index` or later.
    pub(crate) fn read(
        &self,
        view: &LedgerView<'_>,
        min_index: Option<u64>,
    ) -> Result<Pool, StateError> {
        let index = view.index()?;
        let cached = self.newest().clone();
        let cached = cached.filter(|cached| cached.is_queue_fresh(index, min_index));
        let (queue, queue_counted) = match cached {
            Some(cached) if cached.index == index => return Ok(cached.pool),
            Some(cached) => (cached.pool.payouts.queue, cached.queue_counted),
            None => (PayoutQueue::read(view)?, Instant::now()),
        };
        let pool = Pool::with_queue(view, queue)?;
        *self.newest() = Some(CacheEntry { index, pool: pool.clone(), queue_counted });
        Ok(pool)
    }

    fn newest(&self) -> MutexGuard<'_, Option<CacheEntry>> {
        self.newest.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl CacheEntry {
    fn is_queue_fresh(&self, index: u64, min_index: Option<u64>) -> bool {
        let counted_at = self.pool.payouts.queue.index;
        let is_recent = self.queue_counted.elapsed() < QUEUE_TTL;
        // A count from a later index would be ahead of this view.
        let is_same_index = counted_at == index;
        is_same_index || (is_recent && counted_at < index && counted_at >= min_index.unwrap_or(0))
    }
}

#[cfg(test)]
mod tests;
