//! The records that the writer read last. Every batch of shares asks for the same settings and totals,
//! and for many of the miners of the one before; RocksDB finds each among all of its recent versions.
//!
//! A stale record would credit a batch twice (promise P2) or lose money (P4). So the cache belongs to
//! the one writer, takes a change only when the database has it, and ends with its generation. Tried by
//! `reads_are_those_of_the_database_whatever_is_written_and_forgotten` and
//! `snapshot_carries_the_state_to_another_node`.

use std::cell::RefCell;
use std::collections::HashMap;

use raftpool_ledger::state::{Changes, Direction, Visit};
use raftpool_ledger::{StateError, StateRead};

/// About how much memory the records may take.
const BYTES_MAX: usize = 16 << 20;
/// About what a record takes beside its key and value.
const RECORD_BYTES: usize = 128;

/// `None` says that the database has nothing under a key.
type Value = Option<Vec<u8>>;

/// Records in two halves, none in both. When the newer half is full, the older one is forgotten.
#[derive(Default)]
pub(super) struct RecordCache {
    newer: HashMap<Vec<u8>, Value>,
    older: HashMap<Vec<u8>, Value>,
    newer_bytes: usize,
}

impl RecordCache {
    /// The state of `database`, read through this cache.
    pub(super) fn over<'a>(&'a mut self, database: &'a dyn StateRead) -> Cached<'a> {
        let cache = RefCell::new(self);
        Cached { cache, database }
    }

    /// Follows what was written to the database. What nobody read, such as the journal, takes no room.
    pub(super) fn update(&mut self, written: Changes) {
        for (key, value) in written {
            if let Some(known) = self.newer.get_mut(&key) {
                self.newer_bytes += bytes_of(&key, &value);
                self.newer_bytes -= bytes_of(&key, known);
                *known = value;
                self.age_when_full();
            } else {
                self.older.remove(&key);
            }
        }
    }

    fn get(&mut self, key: &[u8], database: &dyn StateRead) -> Result<Value, StateError> {
        if let Some(value) = self.newer.get(key) {
            return Ok(value.clone());
        }
        let (key, value) = match self.older.remove_entry(key) {
            Some(record) => record,
            None => (key.to_vec(), database.get(key)?),
        };
        self.newer_bytes += bytes_of(&key, &value);
        self.newer.insert(key, value.clone());
        self.age_when_full();
        Ok(value)
    }

    fn age_when_full(&mut self) {
        if self.newer_bytes > BYTES_MAX / 2 {
            std::mem::swap(&mut self.newer, &mut self.older);
            self.newer.clear();
            self.newer_bytes = 0;
        }
    }
}

fn bytes_of(key: &[u8], value: &Value) -> usize {
    RECORD_BYTES + key.len() + value.as_ref().map_or(0, Vec::len)
}

/// A database behind its cache.
pub(super) struct Cached<'a> {
    cache: RefCell<&'a mut RecordCache>,
    database: &'a dyn StateRead,
}

impl StateRead for Cached<'_> {
    fn get(&self, key: &[u8]) -> Result<Value, StateError> {
        self.cache.borrow_mut().get(key, self.database)
    }

    fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        direction: Direction,
        visit: Visit<'_>,
    ) -> Result<(), StateError> {
        self.database.scan(start, end, direction, visit)
    }
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::state::MemoryState;
    use rand::prelude::*;

    use super::*;

    const VALUE_BYTES_MAX: usize = BYTES_MAX / 32;

    fn bytes_in(half: &HashMap<Vec<u8>, Value>) -> usize {
        half.iter().map(|(key, value)| bytes_of(key, value)).sum()
    }

    #[test]
    fn reads_are_those_of_the_database_whatever_is_written_and_forgotten() {
        let mut random = StdRng::seed_from_u64(1);
        let (mut database, mut cache) = (MemoryState::default(), RecordCache::default());
        for step in 0..10_000 {
            let key = vec![random.random_range(0..150)];
            if random.random_bool(0.4) {
                let value = vec![random.random(); random.random_range(0..VALUE_BYTES_MAX)];
                let changes = Changes::from([(key, random.random_bool(0.8).then_some(value))]);
                database.commit(changes.clone());
                cache.update(changes);
            } else {
                let found = cache.over(&database).get(&key).unwrap();
                assert!(found.as_ref() == database.pairs().get(&key), "step {step}");
            }
            assert_eq!(cache.newer_bytes, bytes_in(&cache.newer));
            assert!(cache.newer_bytes + bytes_in(&cache.older) < BYTES_MAX + 2 * VALUE_BYTES_MAX);
        }
        assert!(!cache.older.is_empty(), "it was never full");
    }

    #[test]
    fn what_is_read_again_and_again_stays_while_the_rest_goes() {
        let (mut database, mut cache) = (MemoryState::default(), RecordCache::default());
        let record = |key| (vec![key], Some(vec![key; VALUE_BYTES_MAX]));
        database.commit((0..100).map(record).collect());
        let empty = MemoryState::default();
        for key in 0..100 {
            cache.get(&[key], &database).unwrap();
            assert!(cache.get(&[0], &empty).unwrap().is_some(), "after {key}");
        }
        assert!(cache.get(&[1], &empty).unwrap().is_none());
    }
}
