//! Filters for a partial export of the journal.

use std::collections::BTreeMap;

use raftpool_ledger::StateError;
use raftpool_ledger::command::Account;
use raftpool_ledger::view::{JournalEntry, JournalLine, JournalQuery, LedgerView};

/// A journal filter. A row must match every field that is set.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Selection {
    /// Only changes to this account.
    pub account: Option<Account>,
    /// Only lines of this miner, by canonical address.
    pub miner: Option<String>,
    /// Only entries for this block.
    pub block_number: Option<u64>,
    /// Only entries for this payout.
    pub payout_id: Option<u64>,
    /// Only entries that started at or after this ledger time.
    pub since_ms: Option<u64>,
    /// Only entries that started before this ledger time.
    pub until_ms: Option<u64>,
}

impl Selection {
    /// Returns whether the whole journal is selected.
    pub fn is_all(&self) -> bool {
        *self == Self::default()
    }

    /// Returns the query that starts the scan.
    pub(crate) fn first_query(&self) -> JournalQuery {
        match (self.block_number, self.payout_id, self.since_ms) {
            (Some(number), ..) => JournalQuery::Block(number),
            (None, Some(id), _) => JournalQuery::Payout(id),
            (None, None, Some(time_ms)) => JournalQuery::Since(time_ms),
            (None, None, None) => JournalQuery::After(None),
        }
    }

    /// Returns whether this entry, and therefore every later one, is past the selected time range.
    pub(crate) fn ends_before(&self, entry: &JournalEntry) -> bool {
        self.until_ms.is_some_and(|until_ms| entry.time_ms >= until_ms)
    }

    /// Returns the entry with only the selected amounts, or `None` if it is not selected.
    pub(crate) fn entry(&self, mut entry: JournalEntry) -> Option<JournalEntry> {
        let matches_id = |wanted: Option<u64>, found| wanted.is_none() || wanted == found;
        let is_selected = matches_id(self.block_number, entry.block_number)
            && matches_id(self.payout_id, entry.payout_id)
            && self.since_ms.is_none_or(|since| entry.time_ms >= since)
            && !self.ends_before(&entry);
        if !is_selected {
            return None;
        }
        self.retain_selected(&mut entry.amounts).then_some(entry)
    }

    /// Returns a line of a selected entry with only the selected amounts, or `None` if none remain.
    pub(crate) fn line(&self, mut line: JournalLine) -> Option<JournalLine> {
        self.retain_selected(&mut line.amounts).then_some(line)
    }

    /// If a miner is selected, returns `Some` with its line in the entry, if any. Otherwise returns
    /// `None`.
    pub(crate) fn only_line(
        &self,
        view: &LedgerView<'_>,
        entry: &JournalEntry,
    ) -> Result<Option<Option<JournalLine>>, StateError> {
        match &self.miner {
            None => Ok(None),
            Some(miner) => {
                let line = view.journal_line(entry, miner)?;
                Ok(Some(line.and_then(|line| self.line(line))))
            }
        }
    }

    /// Removes the amounts that are not selected. Returns false if an account is selected and has
    /// no amount.
    fn retain_selected(&self, amounts: &mut BTreeMap<Account, i64>) -> bool {
        match self.account {
            None => true,
            Some(wanted) => {
                amounts.retain(|account, _| *account == wanted);
                !amounts.is_empty()
            }
        }
    }
}
