//! The journal entries that a command has yet to write.

use std::collections::BTreeMap;

use raftpool_proto::ledger as row;
use row::EntryKind;

/// The pending journal writes of one command.
#[derive(Default)]
pub(crate) struct Journal {
    /// Loaded on first use.
    pub(super) accounts: Option<row::Accounts>,
    pub(super) drafts: BTreeMap<EntryKind, NewEntry>,
    pub(super) current: EntryKind,
    /// Whether a single operator causes the transfers while two approvals are required.
    pub(crate) is_marking: bool,
}

#[derive(Default)]
pub(super) struct NewEntry {
    pub(super) entry: row::JournalEntry,
    pub(super) lines: BTreeMap<u64, row::JournalLine>,
}

impl Journal {
    pub(super) fn line(&mut self, number: u64) -> &mut row::JournalLine {
        let draft = self.drafts.entry(self.current).or_default();
        draft.lines.entry(number).or_default()
    }
}
