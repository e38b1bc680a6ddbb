//! The ordered key-value state that stores the ledger.

pub(crate) mod coin;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::ControlFlow;

use crate::storage::archive::{Archive, ArchiveError};
use crate::storage::coin::CoinId;

/// An error in the storage below the ledger. The process must stop instead of guessing.
#[derive(Debug, thiserror::Error)]
pub enum StateError {
    /// The store could not be read.
    #[error("cannot read the ledger state")]
    Read(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// A stored record cannot be decoded. The database is corrupt or was written by a newer
    /// version.
    #[error("cannot decode ledger record `{record}`")]
    Decode {
        /// The record type.
        record: &'static str,
        #[source]
        source: Box<dyn std::error::Error + Send + Sync>,
    },
    /// Pruned history cannot be read. The ledger itself is intact, and commands never return this
    /// error.
    #[error("cannot read archive file {file}")]
    Archive {
        /// The file's name in its segment.
        file: String,
        #[source]
        source: ArchiveError,
    },
}

/// Direction of a [`StateRead::scan`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    Ascending,
    Descending,
}

/// Callback that a scan invokes with each key and value.
pub type ScanVisitor<'v> = &'v mut (dyn FnMut(&[u8], &[u8]) -> ControlFlow<()> + 'v);

/// A consistent view of the state.
pub trait StateRead {
    /// Returns the coin whose records this state exposes: the default coin for a stored state, and
    /// the base's coin for a wrapper.
    fn coin(&self) -> CoinId;

    /// Returns the archive from which views read pruned history.
    ///
    /// Read-only wrappers forward their base's archive. An [`Overlay`] does not, so that no command
    /// can depend on it.
    fn archive(&self) -> Option<&dyn Archive> {
        None
    }

    /// Returns the value stored under `key`.
    fn get(&self, key: &[u8]) -> Result<Option<Cow<'_, [u8]>>, StateError>;

    /// Visits every pair with `start <= key < end` in order, until `visit` breaks.
    fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        direction: Direction,
        visit: ScanVisitor<'_>,
    ) -> Result<(), StateError>;
}

/// Changes by key, in key order; `None` is a deletion.
pub type Changes = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

/// A borrowed entry of [`Changes`].
type Change<'a> = (&'a Vec<u8>, &'a Option<Vec<u8>>);

/// Uncommitted changes on top of a base state. Reads include them, and the base is not modified.
///
/// The store applies a chunk of entries to one overlay and writes its changes as one batch.
pub struct Overlay<'a> {
    base: &'a dyn StateRead,
    changes: Changes,
}

impl<'a> Overlay<'a> {
    pub fn new(base: &'a dyn StateRead) -> Self {
        Self { base, changes: BTreeMap::new() }
    }

    pub fn put(&mut self, key: Vec<u8>, value: Vec<u8>) {
        self.changes.insert(key, Some(value));
    }

    pub fn delete(&mut self, key: Vec<u8>) {
        self.changes.insert(key, None);
    }

    /// Applies another overlay's changes on top of these.
    pub(crate) fn extend(&mut self, mut changes: Changes) {
        // `append` searches for no key, but its cost grows with both maps.
        if changes.len() > self.changes.len() {
            self.changes.append(&mut changes);
        } else {
            self.changes.extend(changes);
        }
    }

    pub fn changes(&self) -> &Changes {
        &self.changes
    }

    /// Returns the changes, to be written in one atomic batch.
    pub fn into_changes(self) -> Changes {
        self.changes
    }
}

impl StateRead for Overlay<'_> {
    fn coin(&self) -> CoinId {
        self.base.coin()
    }

    fn get(&self, key: &[u8]) -> Result<Option<Cow<'_, [u8]>>, StateError> {
        match self.changes.get(key) {
            Some(change) => Ok(change.as_deref().map(Cow::Borrowed)),
            None => self.base.get(key),
        }
    }

    fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        direction: Direction,
        visit: ScanVisitor<'_>,
    ) -> Result<(), StateError> {
        if start >= end {
            return Ok(());
        }
        let range = self
            .changes
            .range::<[u8], _>((std::ops::Bound::Included(start), std::ops::Bound::Excluded(end)));
        let mut changes: Box<dyn Iterator<Item = Change<'_>>> = match direction {
            Direction::Ascending => Box::new(range),
            Direction::Descending => Box::new(range.rev()),
        };
        let before = |a: &[u8], b: &[u8]| match direction {
            Direction::Ascending => a < b,
            Direction::Descending => b < a,
        };
        let mut next = changes.next();
        let mut flow = ControlFlow::Continue(());
        self.base.scan(start, end, direction, &mut |key, value| {
            // Changes that sort before the base key are insertions. A change at the key replaces
            // it.
            while let Some((changed, new)) = next
                && before(changed, key)
            {
                if let Some(new) = new {
                    flow = visit(changed, new);
                }
                next = changes.next();
                if flow.is_break() {
                    return flow;
                }
            }
            match next {
                Some((changed, new)) if changed.as_slice() == key => {
                    next = changes.next();
                    if let Some(new) = new {
                        flow = visit(key, new);
                    }
                }
                _ => flow = visit(key, value),
            }
            flow
        })?;
        while let Some((changed, new)) = next
            && flow.is_continue()
        {
            if let Some(new) = new {
                flow = visit(changed, new);
            }
            next = changes.next();
        }
        Ok(())
    }
}

/// An in-memory state for tests and offline replays.
#[derive(Debug, Clone, Default)]
pub struct MemoryState {
    pairs: BTreeMap<Vec<u8>, Vec<u8>>,
}

impl MemoryState {
    /// Writes the changes of an overlay.
    pub fn commit(&mut self, changes: Changes) {
        for (key, change) in changes {
            match change {
                Some(value) => self.pairs.insert(key, value),
                None => self.pairs.remove(&key),
            };
        }
    }

    pub fn pairs(&self) -> &BTreeMap<Vec<u8>, Vec<u8>> {
        &self.pairs
    }
}

impl StateRead for MemoryState {
    fn coin(&self) -> CoinId {
        CoinId::DEFAULT
    }

    fn get(&self, key: &[u8]) -> Result<Option<Cow<'_, [u8]>>, StateError> {
        Ok(self.pairs.get(key).map(Cow::from))
    }

    fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        direction: Direction,
        visit: ScanVisitor<'_>,
    ) -> Result<(), StateError> {
        if start >= end {
            return Ok(());
        }
        let mut range = self
            .pairs
            .range::<[u8], _>((std::ops::Bound::Included(start), std::ops::Bound::Excluded(end)));
        loop {
            let pair = match direction {
                Direction::Ascending => range.next(),
                Direction::Descending => range.next_back(),
            };
            match pair {
                Some((key, value)) if visit(key, value).is_continue() => {}
                _ => return Ok(()),
            }
        }
    }
}
