//! The journal entries that a command has yet to write.

use std::collections::BTreeMap;

use raftpool_proto::ledger as row;
use row::EntryKind;

/// The pending journal writes of one command.
#[derive(Default)]
pub(crate) struct Journal {
    /// Loaded on first use.
    pub(super) accounts: Option<row::Accounts>,
    /// By kind and `indexes_back`.
    pub(super) drafts: BTreeMap<(EntryKind, u64), NewEntry>,
    pub(super) current: EntryKind,
    /// The distance of the current entry from the command's log index.
    pub(crate) indexes_back: u64,
    /// Whether a single operator causes the transfers while two approvals are required.
    pub(crate) is_marking: bool,
    /// Whether a single operator causes the transfers, so that their credits wait.
    pub(crate) is_delaying: bool,
}

#[derive(Default)]
pub(super) struct NewEntry {
    pub(super) entry: row::JournalEntry,
    pub(super) lines: BTreeMap<u64, row::JournalLine>,
}

impl Journal {
    /// Returns whether the current entry returns the coins of a payment that was not made.
    pub(crate) fn is_refund(&self) -> bool {
        matches!(self.current, EntryKind::PayoutReleased | EntryKind::SaleReturned)
    }

    pub(super) fn line(&mut self, number: u64) -> &mut row::JournalLine {
        self.draft().lines.entry(number).or_default()
    }

    pub(super) fn draft(&mut self) -> &mut NewEntry {
        self.drafts.entry((self.current, self.indexes_back)).or_default()
    }
}
