//! Helpers for the full ledger scan, in which each module checks its invariants.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::ops::ControlFlow;

use raftpool_proto::ledger::Reference;

use crate::storage::key::{Key, Range};
use crate::storage::record::{Record, each, each_key, load};
use crate::storage::state::{Direction, StateError, StateRead};

/// A violated invariant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    /// The invariant's ID in [`crate::invariant::INVARIANTS`].
    pub id: &'static str,
    /// Description of the inconsistency.
    pub detail: String,
}

pub(crate) struct Scan<'a> {
    pub(crate) state: &'a dyn StateRead,
    pub(crate) violations: Vec<Violation>,
}

impl Scan<'_> {
    pub(crate) fn load<R: Record>(&self, key: Key<R>) -> Result<R, StateError> {
        Ok(load(self.state, &key)?.unwrap_or_default())
    }

    /// Visits every record of a range.
    pub(crate) fn each<R: Record>(
        &self,
        range: Range<R>,
        mut visit: impl FnMut(&[u8], R) -> Result<(), StateError>,
    ) -> Result<(), StateError> {
        each(self.state, range, Direction::Ascending, |key, record| {
            visit(key, record)?;
            Ok(ControlFlow::Continue(()))
        })
    }

    pub(crate) fn keys<R>(&self, range: Range<R>) -> Result<BTreeSet<Vec<u8>>, StateError> {
        let mut keys = BTreeSet::new();
        each_key(self.state, range, Direction::Ascending, |key| {
            keys.insert(key.to_vec());
            ControlFlow::Continue(())
        })?;
        Ok(keys)
    }

    /// Reports a violation unless the indexes contain exactly the expected keys and numbers.
    pub(crate) fn check_indexes(
        &mut self,
        indexes: impl IntoIterator<Item = Range<Reference>>,
        expected: Vec<(Key<Reference>, u64)>,
    ) -> Result<(), StateError> {
        let mut found = BTreeMap::new();
        for index in indexes {
            self.each(index, |key, reference| {
                found.insert(key.to_vec(), reference.number);
                Ok(())
            })?;
        }
        for (key, number) in expected {
            let label = || format!("index key {}", hex::encode(key.as_bytes()));
            self.check_equal("L10", label, found.remove(key.as_bytes()), Some(number));
        }
        for key in found.keys() {
            self.report("L10", format!("index key {} has no record", hex::encode(key)));
        }
        Ok(())
    }

    pub(crate) fn report(&mut self, id: &'static str, detail: String) {
        self.violations.push(Violation { id, detail });
    }

    pub(crate) fn check_equal<T: PartialEq + Debug>(
        &mut self,
        id: &'static str,
        label: impl FnOnce() -> String,
        stored: T,
        found: T,
    ) {
        if stored != found {
            let label = label();
            self.report(
                id,
                format!("{label}: the ledger has {stored:?}, but its records give {found:?}"),
            );
        }
    }
}
