//! Miners and their workers.

use std::collections::BTreeMap;

use raftpool_proto::ledger as row;

use crate::key;
use crate::reader::{LedgerView, Result};
use crate::record::{text, wide};
use crate::shares::meter;

/// One miner's money and counts.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Miner {
    /// Canonical address text.
    pub address: String,
    /// Spendable: settled and not yet reserved for a payout.
    pub balance_atomic: u64,
    /// Part of a reserved or sent payout that is not final.
    pub in_flight_atomic: u64,
    /// Transferred to the address, ever.
    pub paid_atomic: u64,
    /// Network fees borne on payouts, ever.
    pub network_fees_atomic: u64,
    /// Part of a sale that is not closed.
    pub selling_atomic: u64,
    /// Sold to the pool for fiat, ever.
    pub sold_atomic: u64,
    /// Credited from settled blocks, ever.
    pub earned_atomic: u64,
    /// Received beyond its earnings, and withheld from the next ones.
    pub debt_atomic: u64,
    /// Paid for a period that a restore lost; credits for that period are offset against it.
    pub prepaid_atomic: u64,
    /// Score inside the PPLNS window, in 2^-64 of the expected work of a block.
    pub window_score: u128,
    /// Accepted shares, ever.
    pub shares: u64,
    /// Accepted work, ever, in expected hashes.
    pub work: u128,
    /// Ledger time of the newest accepted share.
    pub last_share_ms: u64,
}

/// One worker's standing, the same on every node.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Worker {
    /// Name within the miner.
    pub name: String,
    /// Difficulty to start its next session with; 0 when none was reported yet.
    pub difficulty: u64,
    /// Accepted shares, ever.
    pub shares: u64,
    /// Accepted work, ever, in expected hashes.
    pub work: u128,
    /// Refused shares by reason, ever.
    pub rejects: BTreeMap<i32, u64>,
    /// Ledger time of the newest accepted share.
    pub last_share_ms: u64,
    /// Estimated hashes per second over about the last ten minutes.
    pub hashrate: u64,
    /// Ledger time of its first share, or of the first after its latest pause of over ten minutes.
    pub run_since_ms: u64,
}

/// Miners and workers. Every method fails only when the state cannot be read.
impl LedgerView<'_> {
    /// One miner; none when it has never had a share accepted.
    pub fn miner(&self, address: &str) -> Result<Option<Miner>> {
        let miner = self.load(key::miner(address))?;
        miner.map(|miner| self.read_miner(address.to_owned(), miner)).transpose()
    }

    /// The number a miner has; none before its first accepted share.
    pub fn miner_number(&self, address: &str) -> Result<Option<u64>> {
        let miner = self.load(key::miner(address))?;
        Ok(miner.map(|miner| miner.number))
    }

    /// Miners in order of address, after `after`.
    pub fn miners(&self, after: Option<&str>, limit: usize) -> Result<Vec<Miner>> {
        let range = key::miners_after(after);
        self.page(range, limit, |key, miner| {
            self.read_miner(text(key::text_after_kind(key))?, miner)
        })
    }

    /// One worker of a miner.
    pub fn worker(&self, address: &str, worker: &str) -> Result<Option<Worker>> {
        let now_ms = self.time_ms()?;
        let known = self.load(key::worker(address, worker))?;
        known.map(|known| read_worker(worker.to_owned(), known, now_ms)).transpose()
    }

    /// Workers of a miner in order of name, after `after`.
    pub fn workers(&self, address: &str, after: Option<&str>, limit: usize) -> Result<Vec<Worker>> {
        let now_ms = self.time_ms()?;
        let range = key::workers_after(address, after);
        self.page(range, limit, |key, worker| {
            read_worker(text(key::worker_name(key, address))?, worker, now_ms)
        })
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
            window_score: wide(&window.unwrap_or_default().score)?,
            shares: miner.shares,
            work: wide(&miner.work)?,
            last_share_ms: miner.last_share_ms,
        })
    }
}

fn read_worker(name: String, worker: row::Worker, now_ms: u64) -> Result<Worker> {
    let meter = worker.meter.unwrap_or_default();
    Ok(Worker {
        name,
        difficulty: worker.difficulty,
        shares: worker.shares,
        work: wide(&worker.work)?,
        rejects: worker.rejects,
        last_share_ms: worker.last_share_ms,
        hashrate: meter::hashrate(&meter, now_ms),
        run_since_ms: meter.since_ms,
    })
}
