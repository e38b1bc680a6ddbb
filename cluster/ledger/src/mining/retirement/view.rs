//! Queries that include retired workers.

use std::collections::BTreeMap;

use raftpool_proto::ledger as row;

use crate::accounting::miners::view::Worker;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{damaged, keys, text};

impl LedgerView<'_> {
    /// Returns up to `limit` of a miner's workers that were retired at or after `since_ms`, ordered
    /// by name. No other retired worker has work since then.
    pub fn workers_retired_since(
        &self,
        address: &str,
        since_ms: u64,
        limit: usize,
    ) -> Result<Vec<Worker>> {
        let mut workers = Vec::new();
        for mark in keys(self.state, key::retirements_since(address, since_ms), limit)? {
            let name = text(key::retired_name(mark.as_bytes(), address))?;
            let worker = self.worker_by_whole_name(address, &name)?;
            workers.push(worker.ok_or_else(|| damaged("retired worker"))?);
        }
        workers.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(workers)
    }

    /// Returns the rejected shares of a miner's retired workers, by reason.
    pub fn retired_rejects(&self, address: &str) -> Result<BTreeMap<i32, u64>> {
        Ok(self.load(key::retired_rejects(address))?.unwrap_or_default().rejects)
    }

    /// Returns the record of a current or retired worker.
    pub(crate) fn worker_row(&self, address: &str, name: &str) -> Result<Option<row::Worker>> {
        match self.load(key::worker(address, name))? {
            None => self.load(key::retired_worker(address, name)),
            current => Ok(current),
        }
    }

    /// Returns the names and records of a miner's current and retired workers, ordered by name.
    pub(crate) fn worker_rows(
        &self,
        address: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<(String, row::Worker)>> {
        let read = |key: &[u8], worker| Ok((text(key::worker_name(key, address))?, worker));
        let mut rows = self.page(key::workers_after(address, after), limit, read)?;
        rows.extend(self.page(key::retired_workers_after(address, after), limit, read)?);
        rows.sort_by(|(a, _), (b, _)| a.cmp(b));
        rows.truncate(limit);
        Ok(rows)
    }
}
