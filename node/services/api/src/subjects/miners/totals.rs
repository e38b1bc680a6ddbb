//! Totals over an address's workers.
//!
//! The ledger stores none, so they take a read of every worker. A farm's are reused for a time in
//! proportion to its size, which makes all farms cost the same per second.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use raftpool_ledger::StateError;
use raftpool_ledger::view::{LedgerView, Worker};

use super::scheme::SchemesInEffect;
use super::types::WorkerSums;
use crate::workers::types::{OfflineAfter, WorkerCounts};

/// An address with more workers is a farm.
const FARM_WORKERS_ABOVE: usize = 250;

/// Time for which a read of a farm's workers is reused, per worker.
const REUSE_MS_PER_WORKER: u64 = 4;

/// Maximum number of farms in the cache. Any others are read for each request.
const FARMS_MAX: usize = 4_096;

/// Returns the ledger times at which a read of `workers` at `time_ms` need not be repeated. There
/// are none unless they are a farm.
pub(crate) fn reuse_period_ms(workers: &[Worker], time_ms: u64) -> Range<u64> {
    let count = if is_farm(workers) { workers.len() as u64 } else { 0 };
    time_ms..time_ms.saturating_add(count * REUSE_MS_PER_WORKER)
}

fn is_farm(workers: &[Worker]) -> bool {
    workers.len() > FARM_WORKERS_ABOVE
}

#[derive(Clone)]
pub(crate) struct WorkerTotals {
    pub(crate) sums: WorkerSums,
    pub(crate) schemes: SchemesInEffect,
}

/// Provides the totals for one request.
#[derive(Clone)]
pub(crate) struct TotalsReader {
    pub(super) cache: Arc<FarmCache>,
    pub(super) offline: OfflineAfter,
    pub(super) min_index: Option<u64>,
}

/// The latest totals of each farm, by address.
#[derive(Default)]
pub(super) struct FarmCache(Mutex<HashMap<String, Farm>>);

struct Farm {
    totals: WorkerTotals,
    /// Log index at which the workers were read.
    index: u64,
    reuse_period_ms: Range<u64>,
}

impl TotalsReader {
    /// Returns an address's totals. A farm's may be from an earlier log index, which they name.
    pub(crate) fn read(
        &self,
        view: &LedgerView<'_>,
        address: &str,
    ) -> Result<WorkerTotals, StateError> {
        let (index, time_ms) = (view.index()?, view.time_ms()?);
        if let Some(farm) = self.cache.farms().get(address)
            && (self.min_index.unwrap_or(0).min(index)..=index).contains(&farm.index)
            && farm.reuse_period_ms.contains(&time_ms)
        {
            let mut totals = farm.totals.clone();
            totals.sums.index = Some(farm.index).filter(|earlier| *earlier < index);
            return Ok(totals);
        }
        // The ledger limits the workers per miner, so this read is bounded.
        let workers = view.workers(address, None, usize::MAX)?;
        let states = WorkerCounts::read(view, address, &workers, time_ms, self.offline)?;
        self.keep(view, address, &workers, states)?;
        WorkerTotals::of(view, address, &workers, states)
    }

    /// Keeps the totals of an address's workers for later requests, if they are a farm.
    pub(super) fn keep(
        &self,
        view: &LedgerView<'_>,
        address: &str,
        workers: &[Worker],
        states: WorkerCounts,
    ) -> Result<(), StateError> {
        if !is_farm(workers) {
            return Ok(());
        }
        let (index, time_ms) = (view.index()?, view.time_ms()?);
        // The totals expire when a worker reaches the offline limit, so a stopped rig shows at once.
        let limits =
            workers.iter().map(|it| it.last_share_ms.saturating_add(self.offline.min_ms()));
        let mut reuse_period_ms = reuse_period_ms(workers, time_ms);
        reuse_period_ms.end = limits.filter(|ms| *ms > time_ms).fold(reuse_period_ms.end, u64::min);
        let totals = WorkerTotals::of(view, address, workers, states)?;
        let mut farms = self.cache.farms();
        if farms.len() >= FARMS_MAX {
            farms.retain(|_, farm| farm.reuse_period_ms.contains(&time_ms));
        }
        if farms.get(address).map_or(farms.len() < FARMS_MAX, |farm| farm.index <= index) {
            farms.insert(address.to_owned(), Farm { totals, index, reuse_period_ms });
        }
        Ok(())
    }
}

impl WorkerTotals {
    fn of(
        view: &LedgerView<'_>,
        address: &str,
        workers: &[Worker],
        states: WorkerCounts,
    ) -> Result<Self, StateError> {
        Ok(Self {
            sums: WorkerSums::of(workers, states, &view.retired_rejects(address)?),
            schemes: SchemesInEffect::new(workers, view.miner_settings(address)?.scheme),
        })
    }
}

impl FarmCache {
    /// Ignores poisoning: an entry is never left partially updated.
    fn farms(&self) -> MutexGuard<'_, HashMap<String, Farm>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
