//! The PPLNS window, as it is read.

use crate::key;
use crate::reader::{LedgerView, Result};
use crate::record::wide;

/// One entry of the PPLNS window.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WindowEntry {
    /// Its number; the oldest entry has the smallest one.
    pub number: u64,
    /// Whose work it is.
    pub miner: String,
    /// How much, in 2^-64 of the expected work of a block.
    pub score: u128,
    /// Index of the log entry that booked it.
    pub index: u64,
    /// Ledger time it was booked at.
    pub time_ms: u64,
}

impl LedgerView<'_> {
    /// The PPLNS window, oldest entry first, after the entry number `after`.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn window(&self, after: Option<u64>, limit: usize) -> Result<Vec<WindowEntry>> {
        let window = self.load(key::window())?.unwrap_or_default();
        let first = after.map_or(0, |number| number.saturating_add(1)).max(window.first_entry);
        let range = key::window_entries_from(first);
        self.page(range, limit, |key, entry| {
            Ok(WindowEntry {
                number: key::number_after_kind(key).unwrap_or_default(),
                miner: self.address_of(entry.miner)?,
                score: wide(&entry.score)?,
                index: entry.index,
                time_ms: entry.time_ms,
            })
        })
    }
}
