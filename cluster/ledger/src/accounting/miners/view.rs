//! Queries for miners and their workers.

use std::collections::{BTreeMap, BTreeSet};

use raftpool_proto::command::Scheme;
use raftpool_proto::ledger as row;

use crate::mining::meter;
use crate::mining::password_names::{HiddenName, shortened_name};
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{decode_u128, text};

/// A miner's balances and counters.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Miner {
    /// Canonical address text.
    pub address: String,
    /// Spendable: settled and not yet reserved for a payout.
    pub balance_atomic: u64,
    /// Amount in payouts that are reserved or sent, but not final.
    pub in_flight_atomic: u64,
    /// Total transferred to the address.
    pub paid_atomic: u64,
    /// Total network fees paid on payouts.
    pub network_fees_atomic: u64,
    /// Amount in open sales.
    pub selling_atomic: u64,
    /// Total sold to the pool for fiat.
    pub sold_atomic: u64,
    /// Total earnings credited.
    pub earned_atomic: u64,
    /// Overpayment, which is withheld from future earnings.
    pub debt_atomic: u64,
    /// Amount paid for a period that a restore lost. Credits for that period are offset against it.
    pub prepaid_atomic: u64,
    /// Score in the PPLNS window, in units of 2^-64 of a block's expected work.
    pub window_score: u128,
    /// Total accepted shares.
    pub shares: u64,
    /// Total accepted work, in expected hashes.
    pub work: u128,
    /// Ledger time of the newest accepted share.
    pub last_share_ms: u64,
}

/// A worker's statistics, which are the same on every node.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Worker {
    /// The public name, which is [shortened](crate::password_names) if it may be a password. Unique
    /// per miner.
    pub name: String,
    /// `None` unless the name is shortened.
    pub hidden_name: Option<HiddenName>,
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
    pub fn whole_name(&self) -> &str {
        self.hidden_name.as_ref().map_or(&self.name, |hidden| &hidden.0)
    }
}

impl LedgerView<'_> {
    /// Returns a miner, or `None` if the address has no record.
    pub fn miner(&self, address: &str) -> Result<Option<Miner>> {
        let miner = self.load(key::miner(address))?;
        miner.map(|miner| self.read_miner(address.to_owned(), miner)).transpose()
    }

    /// Returns a miner's number, or `None` if the address has no record.
    pub fn miner_number(&self, address: &str) -> Result<Option<u64>> {
        let miner = self.load(key::miner(address))?;
        Ok(miner.map(|miner| miner.number))
    }

    /// Returns miners ordered by address, starting after `after`.
    pub fn miners(&self, after: Option<&str>, limit: usize) -> Result<Vec<Miner>> {
        let range = key::miners_after(after);
        self.page(range, limit, |key, miner| {
            self.read_miner(text(key::text_after_kind(key))?, miner)
        })
    }

    /// Like [`Self::miners`], with only each address and its spendable balance.
    pub fn balances(&self, after: Option<&str>, limit: usize) -> Result<Vec<(String, u64)>> {
        self.page(key::miners_after(after), limit, |key, miner| {
            Ok((text(key::text_after_kind(key))?, miner.balance_atomic))
        })
    }

    /// Returns the addresses that have a hold or a payout request.
    pub fn held_or_requested_addresses(&self) -> Result<BTreeSet<String>> {
        let held = self.holds(None, usize::MAX)?.into_iter().map(|hold| hold.miner);
        let requested = self.requested_balances()?.into_iter().map(|(address, _)| address);
        Ok(held.chain(requested).collect())
    }

    /// Returns the number of a miner's current workers.
    pub fn worker_count(&self, address: &str) -> Result<u64> {
        Ok(self.load(key::miner(address))?.map_or(0, |miner| miner.workers))
    }

    /// Returns the current or retired worker with a public name.
    pub fn worker(&self, address: &str, name: &str) -> Result<Option<Worker>> {
        let now_ms = self.time_ms()?;
        let known = self.find_worker(address, name)?;
        known.map(|(whole_name, known)| read_worker(whole_name, known, now_ms)).transpose()
    }

    /// Like [`Self::worker`], for a name from a login or a record, never from a visitor.
    pub fn worker_by_whole_name(&self, address: &str, worker: &str) -> Result<Option<Worker>> {
        let now_ms = self.time_ms()?;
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

    fn read_miner(&self, address: String, miner: row::Miner) -> Result<Miner> {
        let window = self.load(key::window_sum(miner.number))?;
        Ok(Miner {
            address,
            balance_atomic: miner.balance_atomic,
            in_flight_atomic: miner.in_flight_atomic,
            paid_atomic: miner.paid_atomic,
            network_fees_atomic: miner.network_fees_atomic,
            selling_atomic: miner.selling_atomic,
            sold_atomic: miner.sold_atomic,
            earned_atomic: miner.earned_atomic,
            debt_atomic: miner.debt_atomic,
            prepaid_atomic: miner.prepaid_atomic,
            window_score: decode_u128(&window.unwrap_or_default().score)?,
            shares: miner.shares,
            work: decode_u128(&miner.work)?,
            last_share_ms: miner.last_share_ms,
        })
    }
}

fn read_worker(whole_name: String, mut worker: row::Worker, now_ms: u64) -> Result<Worker> {
    let (name, hidden_name) = match shortened_name(&whole_name, &worker) {
        Some(shortened) => (shortened, Some(HiddenName(whole_name))),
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
