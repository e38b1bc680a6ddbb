//! Queries for a miner's workers.

use std::collections::BTreeMap;

use raftpool_proto::command::Scheme;
use raftpool_proto::ledger as row;

use crate::mining::meter;
use crate::mining::password_names::{Whole, WholeName, shortened_name};
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{damaged, decode_u128, keys, text};

/// A worker's statistics, which are the same on every node.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Worker {
    /// The public name, which is [shortened](crate::password_names) if it may be a password. Unique
    /// per miner.
    pub name: String,
    /// `None` unless the name is shortened.
    pub hidden_name: Option<WholeName>,
    /// Scheme of the newest share; `None` if it predates `Rule::WorkerSchemes`.
    pub scheme: Option<Scheme>,
    /// The scheme that PPLNS replaced for that share, because the reserve was exhausted.
    pub fallback_from: Option<Scheme>,
    /// Starting difficulty for the next session; 0 if none has been reported.
    pub difficulty: u64,
    /// Total accepted shares.
    pub shares: u64,
    /// Total accepted work, in expected hashes.
    pub work: u128,
    /// Total rejected shares, by reason.
    pub rejects: BTreeMap<i32, u64>,
    /// Ledger time of the newest accepted share.
    pub last_share_ms: u64,
    /// Estimated hashes per second over about the last ten minutes.
    pub hashrate: u64,
    /// Ledger time of the first share, or of the first share after the latest pause of over ten
    /// minutes.
    pub run_since_ms: u64,
    /// Whether the name is [retired](crate::retirement).
    pub is_retired: bool,
}

impl Worker {
    /// Returns the name that the rig gave, which only the address's owner may see.
    pub fn whole_name(&self) -> WholeName {
        Whole::new(self.recorded_name().into())
    }

    pub(crate) fn recorded_name(&self) -> &str {
        match &self.hidden_name {
            Some(hidden) => hidden.expose(),
            None => &self.name,
        }
    }
}

impl LedgerView<'_> {
    /// Returns the current or retired worker with a public name.
    pub fn worker(&self, address: &str, name: &str) -> Result<Option<Worker>> {
        let now_ms = self.time_ms()?;
        let known = self.find_worker(address, name)?;
        known.map(|(whole_name, known)| read_worker(whole_name, known, now_ms)).transpose()
    }

    /// Like [`Self::worker`], for a name from a login or a record.
    pub fn worker_by_whole_name(&self, address: &str, name: &WholeName) -> Result<Option<Worker>> {
        let now_ms = self.time_ms()?;
        let worker: &str = name.expose();
        let known = self.worker_row(address, worker)?;
        known.map(|known| read_worker(worker.to_owned(), known, now_ms)).transpose()
    }

    /// Returns a miner's current workers ordered by public name, starting after `after`. If it
    /// [has numbered names](Self::has_numbered_names), every page reads all of them.
    pub fn workers(&self, address: &str, after: Option<&str>, limit: usize) -> Result<Vec<Worker>> {
        let now_ms = self.time_ms()?;
        let read = |key: &[u8], worker: row::Worker| {
            read_worker(text(key::worker_name(key, address))?, worker, now_ms)
        };
        if !self.has_numbered_names(address)? {
            return self.page(key::workers_after(address, after), limit, read);
        }
        // A position in the order of the keys would let a cursor spell out a hidden name.
        let mut workers = self.page(key::workers_after(address, None), usize::MAX, read)?;
        workers.retain(|worker| Some(worker.name.as_str()) > after);
        workers.sort_unstable_by(|a, b| a.name.cmp(&b.name));
        workers.truncate(limit);
        Ok(workers)
    }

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
            let worker = self.worker_by_whole_name(address, &Whole::new(name.into()))?;
            workers.push(worker.ok_or_else(|| damaged("retired worker"))?);
        }
        workers.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(workers)
    }
}

fn read_worker(whole_name: String, mut worker: row::Worker, now_ms: u64) -> Result<Worker> {
    let (name, hidden_name) = match shortened_name(&whole_name, &worker) {
        Some(shortened) => (shortened, Some(Whole::new(whole_name.into()))),
        None => (whole_name, None),
    };
    let meter = worker.meter.take().unwrap_or_default();
    let specified = |scheme| (scheme != Scheme::Unspecified).then_some(scheme);
    Ok(Worker {
        name,
        hidden_name,
        scheme: specified(worker.scheme()),
        fallback_from: specified(worker.fallback_from()),
        difficulty: worker.difficulty,
        shares: worker.shares,
        work: decode_u128(&worker.work)?,
        rejects: worker.rejects,
        last_share_ms: worker.last_share_ms,
        hashrate: meter::hashrate(&meter, now_ms),
        run_since_ms: meter.since_ms,
        is_retired: worker.retired_at_ms.is_some(),
    })
}
