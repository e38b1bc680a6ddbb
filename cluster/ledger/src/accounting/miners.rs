//! Miner records.

pub(crate) mod queue;
pub(crate) mod view;

use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;

use crate::accounting::draft::Draft;
use crate::accounting::invariant;
use crate::accounting::payout_order::NEVER;
use crate::storage::arithmetic::add;
use crate::storage::error::CommandError;
use crate::storage::key::{self, Key, Mark};
use crate::storage::record::{damaged, load_readable};
use crate::storage::state::{StateError, StateRead};
use crate::storage::version::Rule;

/// A miner record that is being modified.
pub(crate) struct OpenMiner {
    pub(crate) address: String,
    pub(crate) miner: row::Miner,
    /// The miner's key in the index of payees when the record was opened.
    old_index_key: Option<Key<Mark>>,
}

impl Draft<'_> {
    /// Opens a miner for modification. A new miner gets the next number.
    pub(crate) fn open_miner(&mut self, address: &str) -> Result<OpenMiner, CommandError> {
        let existing = self.get(&key::miner(address))?;
        let miner = match existing {
            Some(miner) => miner,
            None => self.new_miner(address)?,
        };
        Ok(OpenMiner {
            address: address.to_owned(),
            old_index_key: self.payout_order()?.index_key(address, &miner),
            miner,
        })
    }

    /// Opens an existing miner by its number.
    pub(crate) fn open_miner_by_number(&mut self, number: u64) -> Result<OpenMiner, CommandError> {
        let existing = self.get(&key::miner_number(number))?;
        let address = existing.ok_or_else(|| damaged("miner number index"))?.address;
        self.open_miner(&address)
    }

    fn new_miner(&mut self, address: &str) -> Result<row::Miner, CommandError> {
        let number = self.change(key::totals(), |totals| {
            totals.miners = add(totals.miners, 1, "number of miners")?;
            Ok(totals.miners)
        })?;
        let address = address.to_owned();
        self.put(key::miner_number(number), &row::MinerNumber { address });
        Ok(row::Miner { number, ..row::Miner::default() })
    }

    /// Raises a balance to at least `amount_atomic`, recording the difference as debt.
    pub(crate) fn lend_up_to(
        &mut self,
        open: &mut OpenMiner,
        amount_atomic: u64,
    ) -> Result<(), CommandError> {
        let missing_atomic = amount_atomic.saturating_sub(open.miner.balance_atomic);
        self.transfer_for(open, Account::Debt, Account::Mature, missing_atomic)
    }

    /// Stores a modified miner and updates the index of payees. The balance repays debt first, so
    /// that no payout can take it.
    pub(crate) fn close_miner(&mut self, mut open: OpenMiner) -> Result<(), CommandError> {
        let repaid_atomic = open.miner.debt_atomic.min(open.miner.balance_atomic);
        if repaid_atomic > 0 {
            // A debit of reserved coins only waits for their refund: the miner has owed nothing.
            if self.journal.is_refund() && self.has_rule(Rule::RefundsSettleDebits)? {
                self.transfer_for(&mut open, Account::Mature, Account::Debt, repaid_atomic)?;
            } else {
                let kind = row::EntryKind::DebtRepaid;
                self.transfer_separately(kind, &mut open, Account::Debt, repaid_atomic)?;
            }
        }
        let OpenMiner { address, mut miner, old_index_key } = open;
        invariant::check_miner(&address, &miner)?;
        let order = self.payout_order()?;
        let end = row::QueuePosition { index: self.entry.index, time_ms: self.time_ms };
        miner.due = order.is_queued(&miner).then(|| miner.due.unwrap_or(end));
        let index_key = order.index_key(&address, &miner);
        if old_index_key != index_key {
            if let Some(before) = old_index_key {
                self.delete(before);
            }
            if let Some(now) = index_key {
                self.put_mark(now);
            }
        }
        self.put(key::miner(&address), &miner);
        Ok(())
    }
}

/// Returns a miner's record unless it is corrupt. Work that visits every miner passes over such an
/// address, which is quarantined and must not stop the others.
pub(crate) fn load_intact(
    state: &dyn StateRead,
    address: &str,
) -> Result<Option<row::Miner>, StateError> {
    let miner = load_readable(state, &key::miner(address))?;
    Ok(miner.filter(|miner| invariant::check_miner(address, miner).is_ok()))
}

/// Returns the threshold that a miner's record must hold.
pub(crate) fn payable_from(preferences: &row::MinerPreferences, is_held: bool) -> u64 {
    if is_held { NEVER } else { preferences.payout_threshold_atomic }
}

/// Returns the key under which a current or retired worker is stored.
pub(crate) fn key_of(address: &str, name: &str, worker: &row::Worker) -> Key<row::Worker> {
    match worker.retired_at_ms {
        Some(_) => key::retired_worker(address, name),
        None => key::worker(address, name),
    }
}
