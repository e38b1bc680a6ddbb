//! [`LedgerView`], the read interface that each module extends with its own queries.
//!
//! Every method reads only the state that the view was created with, so several queries on one view
//! are mutually consistent.

use raftpool_proto::command::Settings;
use raftpool_proto::ledger as row;

use crate::storage::key::{self, Key, Range};
use crate::storage::record::{self, Record, load, page};
use crate::storage::state::{Direction, StateError, StateRead};

/// Read-only view of the ledger in a state.
pub struct LedgerView<'a> {
    pub(crate) state: &'a dyn StateRead,
}

/// Result of a query.
pub type Result<T> = std::result::Result<T, StateError>;

/// Ledger-wide queries. Methods of the view fail only if the state cannot be read.
impl<'a> LedgerView<'a> {
    pub fn new(state: &'a dyn StateRead) -> Self {
        Self { state }
    }

    /// Returns the log index of the last applied command. Entries without a command do not count.
    pub fn index(&self) -> Result<u64> {
        Ok(self.head()?.index)
    }

    /// Returns the ledger time, which is the largest proposed time so far.
    pub fn time_ms(&self) -> Result<u64> {
        Ok(self.head()?.time_ms)
    }

    /// Returns the running digest of all changes. Nodes at the same index have the same digest.
    pub fn digest(&self) -> Result<[u8; 32]> {
        match self.head()?.digest.as_slice() {
            [] => Ok([0; 32]),
            digest => record::hash(digest),
        }
    }

    /// Returns the settings that operators have chosen, or `None` before the first `ChangeSettings`.
    /// A change starts from these, whereas [`Self::settings`] are in effect.
    pub fn stored_settings(&self) -> Result<Option<Settings>> {
        self.load(key::settings())
    }

    /// Returns the address of the miner with the given number.
    pub(crate) fn address_of(&self, miner: u64) -> Result<String> {
        let known = self.load(key::miner_number(miner))?;
        let known = known.ok_or_else(|| record::damaged("miner number index"))?;
        Ok(known.address)
    }

    pub(crate) fn head(&self) -> Result<row::Head> {
        Ok(self.load(key::head())?.unwrap_or_default())
    }

    /// Reads up to `limit` records of a range in ascending order.
    pub(crate) fn page<R: Record, T>(
        &self,
        range: Range<R>,
        limit: usize,
        read: impl FnMut(&[u8], R) -> Result<T>,
    ) -> Result<Vec<T>> {
        page(self.state, range, Direction::Ascending, limit, read)
    }

    /// Reads up to `limit` records of a range in descending order.
    pub(crate) fn page_rev<R: Record, T>(
        &self,
        range: Range<R>,
        limit: usize,
        read: impl FnMut(&[u8], R) -> Result<T>,
    ) -> Result<Vec<T>> {
        page(self.state, range, Direction::Descending, limit, read)
    }

    pub(crate) fn load<R: Record>(&self, key: Key<R>) -> Result<Option<R>> {
        load(self.state, &key)
    }
}
