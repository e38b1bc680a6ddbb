//! Queries for the totals of retired workers.

use std::collections::BTreeMap;

use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};

impl LedgerView<'_> {
    /// Returns the rejected shares of a miner's retired workers, by reason.
    pub fn retired_rejects(&self, address: &str) -> Result<BTreeMap<i32, u64>> {
        Ok(self.load(key::retired_rejects(address))?.unwrap_or_default().rejects)
    }
}
