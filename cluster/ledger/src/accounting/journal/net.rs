//! The net effect of journal entries, from which a reversal takes its amounts.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use raftpool_proto::command::Account;
use raftpool_proto::ledger::EntryKind;

use crate::storage::key::{self, Mark, Range};
use crate::storage::record::{damaged, each, keys, load};
use crate::storage::state::{Direction, StateError, StateRead};

#[derive(Default)]
pub(crate) struct NetChange {
    pub(crate) accounts: BTreeMap<Account, i64>,
    /// The change of each miner's earnings, by miner number.
    pub(crate) earnings: BTreeMap<u64, i64>,
}

impl NetChange {
    /// Adds an entry, if it exists.
    pub(crate) fn add(
        &mut self,
        state: &dyn StateRead,
        index: u64,
        kind: EntryKind,
    ) -> Result<(), StateError> {
        let entry = load(state, &key::journal_entry(index, kind))?.unwrap_or_default();
        for (account, change) in entry.amounts {
            let account = Account::try_from(account).map_err(|_| damaged("journal entry"))?;
            *self.accounts.entry(account).or_default() += change;
        }
        each(state, key::journal_lines(index, kind, 0), Direction::Ascending, |key, line| {
            let miner = key::miner_of_line(key).ok_or_else(|| damaged("journal line"))?;
            *self.earnings.entry(miner).or_default() += line.amounts.values().sum::<i64>();
            Ok(ControlFlow::Continue(()))
        })
    }

    /// Returns the amount by which an account has grown, or 0 if it has not.
    pub(crate) fn received_atomic(&self, account: Account) -> u64 {
        self.accounts.get(&account).map_or(0, |change| gain(*change))
    }
}

/// Returns a positive change, or 0.
pub(crate) fn gain(change: i64) -> u64 {
    change.max(0).unsigned_abs()
}

/// Returns the log index and kind of the entries in a block's or payout's index.
pub(crate) fn entries_in(
    state: &dyn StateRead,
    index: Range<Mark>,
) -> Result<Vec<(u64, EntryKind)>, StateError> {
    let marks = keys(state, index, usize::MAX)?;
    let ids = marks.iter().map(|mark| key::entry_at_end(mark.as_bytes()));
    ids.map(|id| id.ok_or_else(|| damaged("journal entry key"))).collect()
}
