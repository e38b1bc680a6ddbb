//! Queries for the journal.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::ops::ControlFlow;

use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;

use crate::accounting::history::JournalEntryId;
use crate::storage::key::{self, Mark, Range};
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{damaged, decode_u128, keys};

pub use row::EntryKind;

/// Maximum number of entries that one account query scans.
pub const ENTRIES_SCANNED_MAX: usize = 10_000;

/// A balanced set of account changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JournalEntry {
    /// Log index of the command; for an hourly entry, of the first command. The blocks that one
    /// command distributes have consecutive indexes, which end with that of the command.
    pub index: u64,
    pub kind: EntryKind,
    /// Ledger time.
    pub time_ms: u64,
    /// Log index of the last command, if there were several.
    pub last_index: u64,
    /// Ledger time of the last command.
    pub last_time_ms: u64,
    /// Author of the command; empty for an hourly entry.
    pub author: String,
    /// Reason from the command, if it has one.
    pub reason: String,
    pub block_number: Option<u64>,
    pub payout_id: Option<u64>,
    /// The credited day, or the last day of a bonus period.
    pub day: Option<u64>,
    /// Changes by account, in atomic units; their sum is zero.
    pub amounts: BTreeMap<Account, i64>,
}

/// One miner's part of an entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JournalLine {
    /// Lines are ordered by this number.
    pub miner_number: u64,
    pub miner: String,
    /// Changes by account, in atomic units.
    pub amounts: BTreeMap<Account, i64>,
    /// Number of PPS and FPPS shares paid.
    pub shares: u64,
    /// Score of those shares, in units of 2^-64 of a block's expected work.
    pub score: u128,
    /// Fee paid by the miner; 0 unless part of it was set aside for incentives.
    pub fee_atomic: u64,
}

/// Selects journal entries, which are returned oldest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum JournalQuery {
    /// All entries after the given one.
    After(Option<JournalEntryId>),
    /// Entries that began at or after this ledger time.
    Since(u64),
    /// Entries about a block.
    Block(u64),
    /// Entries about a payout.
    Payout(u64),
}

/// These queries include archived entries, so they also fail if the archive cannot be read.
impl LedgerView<'_> {
    pub fn journal(&self, query: JournalQuery, limit: usize) -> Result<Vec<JournalEntry>> {
        match query {
            JournalQuery::After(None) => self.entries(0, None, limit),
            JournalQuery::After(Some((index, kind))) => self.entries(index, Some(kind), limit),
            JournalQuery::Since(time_ms) => {
                let first = self.first_entry_since(time_ms)?;
                first.map_or(Ok(Vec::new()), |first| self.entries(first, None, limit))
            }
            JournalQuery::Block(number) => {
                self.indexed_entries(key::journals_of_block(number), limit)
            }
            JournalQuery::Payout(id) => self.indexed_entries(key::journals_of_payout(id), limit),
        }
    }

    /// Returns the entries after `after` that change an account, oldest first, and a cursor if more
    /// entries remain.
    ///
    /// Scans at most [`ENTRIES_SCANNED_MAX`] entries, so that a rarely used account costs no more
    /// than any other. There may be more even if few or none are returned.
    pub fn journal_of_account(
        &self,
        account: Account,
        after: Option<JournalEntryId>,
        limit: usize,
    ) -> Result<(Vec<JournalEntry>, Option<JournalEntryId>)> {
        let (index, kind) = after.unzip();
        let mut entries = Vec::new();
        let mut scanned = 0;
        let mut last = None;
        let mut has_more = false;
        self.each_entry(index.unwrap_or(0), kind, |entry| {
            has_more = entries.len() == limit || scanned == ENTRIES_SCANNED_MAX;
            if has_more {
                return Ok(ControlFlow::Break(()));
            }
            scanned += 1;
            last = Some((entry.index, entry.kind()));
            if entry.amounts.contains_key(&account.into()) {
                entries.push(read_entry(entry)?);
            }
            Ok(ControlFlow::Continue(()))
        })?;
        Ok((entries, last.filter(|_| has_more)))
    }

    /// Returns one miner's line in an entry.
    pub fn journal_line(&self, entry: &JournalEntry, address: &str) -> Result<Option<JournalLine>> {
        let Some(miner) = self.load(key::miner(address))? else {
            return Ok(None);
        };
        let mut found = None;
        self.each_line(miner.number, entry.index..entry.index + 1, |(_, kind), line| {
            if kind == entry.kind {
                found = Some(line);
            }
            Ok(ControlFlow::Continue(()))
        })?;
        found.map(|line| read_line(miner.number, address.to_owned(), line)).transpose()
    }

    /// Returns a miner's entries below log index `before`, newest first, each with the miner's
    /// line.
    pub fn statement(
        &self,
        address: &str,
        before: Option<u64>,
        limit: usize,
    ) -> Result<Vec<(JournalEntry, JournalLine)>> {
        let Some(miner) = self.load(key::miner(address))? else {
            return Ok(Vec::new());
        };
        let lines = self.statement_lines(miner.number, before.unwrap_or(u64::MAX), limit)?;
        self.with_entries(miner.number, address, lines)
    }

    /// Like [`Self::statement`], but starts at log index `first` and is ordered oldest first. Exceeds
    /// `limit` only to complete the lines of a command.
    pub fn statement_from(
        &self,
        address: &str,
        first: u64,
        limit: usize,
    ) -> Result<Vec<(JournalEntry, JournalLine)>> {
        let Some(miner) = self.load(key::miner(address))? else {
            return Ok(Vec::new());
        };
        let mut lines: Vec<(JournalEntryId, _)> = Vec::new();
        self.each_line(miner.number, first..u64::MAX, |id, line| {
            if lines.len() >= limit && lines.last().is_none_or(|(last, _)| last.0 != id.0) {
                return Ok(ControlFlow::Break(()));
            }
            lines.push((id, line));
            Ok(ControlFlow::Continue(()))
        })?;
        self.with_entries(miner.number, address, lines)
    }

    /// Returns the lines of an entry, ordered by miner number and starting after `after`.
    ///
    /// `addresses` keeps the miners' addresses by number between the calls of one view, because
    /// looking one up costs more than reading its line.
    pub fn journal_lines(
        &self,
        entry: &JournalEntry,
        after: Option<u64>,
        limit: usize,
        addresses: &mut BTreeMap<u64, String>,
    ) -> Result<Vec<JournalLine>> {
        let mut lines = Vec::new();
        for (number, line) in self.lines_of((entry.index, entry.kind), after.unwrap_or(0), limit)? {
            let address = match addresses.entry(number) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(new) => new.insert(self.address_of(number)?),
            };
            lines.push(read_line(number, address.clone(), line)?);
        }
        Ok(lines)
    }

    fn with_entries(
        &self,
        miner: u64,
        address: &str,
        lines: Vec<(JournalEntryId, row::JournalLine)>,
    ) -> Result<Vec<(JournalEntry, JournalLine)>> {
        let (ids, lines): (Vec<_>, Vec<_>) = lines.into_iter().unzip();
        let mut statement = Vec::with_capacity(lines.len());
        for (entry, line) in self.entries_at(&ids)?.into_iter().zip(lines) {
            statement.push((read_entry(entry)?, read_line(miner, address.to_owned(), line)?));
        }
        Ok(statement)
    }

    fn entries(
        &self,
        index: u64,
        after: Option<EntryKind>,
        limit: usize,
    ) -> Result<Vec<JournalEntry>> {
        let mut entries = Vec::new();
        if limit > 0 {
            self.each_entry(index, after, |entry| {
                entries.push(read_entry(entry)?);
                Ok(if entries.len() < limit {
                    ControlFlow::Continue(())
                } else {
                    ControlFlow::Break(())
                })
            })?;
        }
        Ok(entries)
    }

    /// Returns the entries that a range of index keys refers to.
    fn indexed_entries(&self, index: Range<Mark>, limit: usize) -> Result<Vec<JournalEntry>> {
        let marks = keys(self.state, index, limit)?;
        let ids: Option<Vec<_>> = marks.iter().map(|it| key::entry_at_end(it.as_bytes())).collect();
        let entries = self.entries_at(&ids.ok_or_else(|| damaged("journal entry key"))?)?;
        entries.into_iter().map(read_entry).collect()
    }

    /// Returns the highest log index of any journal entry or audit entry.
    pub(crate) fn last_recorded_index(&self) -> Result<u64> {
        let index_of = |key: &[u8]| key::number_after_kind(key).ok_or_else(|| damaged("entry key"));
        let entry = self.page_rev(key::journal_entries_from(0), 1, |key, _| index_of(key))?;
        let audit = self.page_rev(key::audits_below(u64::MAX), 1, |key, _| index_of(key))?;
        let archived = self.boundary()?.end_index.saturating_sub(1);
        Ok(entry.into_iter().chain(audit).fold(archived, u64::max))
    }
}

fn read_entry(entry: row::JournalEntry) -> Result<JournalEntry> {
    Ok(JournalEntry {
        index: entry.index,
        kind: entry.kind(),
        time_ms: entry.time_ms,
        last_index: entry.last_index,
        last_time_ms: entry.last_time_ms,
        author: entry.author,
        reason: entry.reason,
        block_number: (entry.block_number > 0).then_some(entry.block_number),
        payout_id: (entry.payout_id > 0).then_some(entry.payout_id),
        day: (entry.day > 0).then_some(entry.day),
        amounts: read_amounts(entry.amounts)?,
    })
}

fn read_line(miner_number: u64, miner: String, line: row::JournalLine) -> Result<JournalLine> {
    Ok(JournalLine {
        miner_number,
        miner,
        amounts: read_amounts(line.amounts)?,
        shares: line.shares,
        score: decode_u128(&line.score)?,
        fee_atomic: line.fee_atomic,
    })
}

fn read_amounts(amounts: BTreeMap<i32, i64>) -> Result<BTreeMap<Account, i64>> {
    let read = |(account, amount)| {
        let account = Account::try_from(account).map_err(|_| damaged("account"))?;
        Ok((account, amount))
    };
    amounts.into_iter().map(read).collect()
}
