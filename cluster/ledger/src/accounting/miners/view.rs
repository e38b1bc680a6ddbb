//! Queries for miners, and for the records of their workers.

use raftpool_proto::ledger as row;

use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{decode_u128, text};

/// A miner's balances and counters.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Miner {
    /// Canonical address text.
    pub address: String,
    /// Settled and not yet reserved for a payout.
    pub balance_atomic: u64,
    /// What an operator has credited in the panel, and is not payable yet. It exceeds the balance
    /// when it has repaid a debt.
    pub waiting_atomic: u64,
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

impl Miner {
    /// Returns the part of the balance that a payment may take.
    pub fn payable_atomic(&self) -> u64 {
        self.balance_atomic.saturating_sub(self.waiting_atomic)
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

    /// Returns the number of a miner's current workers.
    pub fn worker_count(&self, address: &str) -> Result<u64> {
        Ok(self.load(key::miner(address))?.map_or(0, |miner| miner.workers))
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

    fn read_miner(&self, address: String, miner: row::Miner) -> Result<Miner> {
        let window = self.load(key::window_sum(miner.number))?;
        Ok(Miner {
            address,
            balance_atomic: miner.balance_atomic,
            waiting_atomic: miner.waiting_atomic,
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
