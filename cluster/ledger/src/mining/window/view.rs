//! PPLNS window queries.

use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::decode_u128;

/// One entry of the PPLNS window.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WindowEntry {
    /// Sequence number. The oldest entry has the lowest.
    pub number: u64,
    pub miner: String,
    /// Work in units of 2^-64 of a block's expected work.
    pub score: u128,
    /// Index of the log entry that credited the work.
    pub index: u64,
    /// Ledger time at which the work was credited.
    pub time_ms: u64,
}

impl LedgerView<'_> {
    /// Lists window entries, oldest first, starting after entry number `after`.
    pub fn window(&self, after: Option<u64>, limit: usize) -> Result<Vec<WindowEntry>> {
        let window = self.load(key::window())?.unwrap_or_default();
        let first = after.map_or(0, |number| number.saturating_add(1)).max(window.first_entry);
        let range = key::window_entries_from(first);
        self.page(range, limit, |key, entry| {
            Ok(WindowEntry {
                number: key::number_after_kind(key).unwrap_or_default(),
                miner: self.address_of(entry.miner)?,
                score: decode_u128(&entry.score)?,
                index: entry.index,
                time_ms: entry.time_ms,
            })
        })
    }
}
