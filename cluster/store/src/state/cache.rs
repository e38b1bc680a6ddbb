//! Cache of the records that the writer reads often.
//!
//! Every share batch reads the same settings and totals, and many of the previous batch's miners.
//! RocksDB would have to find each record among all of its recent versions.
//!
//! A stale record would credit a batch twice (guarantee P2) or lose money (P4). The cache is
//! therefore owned by the single writer, updated only after the database write, and discarded with
//! its generation. Tested by `reads_match_the_database_after_writes_and_evictions` and
//! `snapshot_carries_the_state_to_another_node`.

use std::borrow::Cow;
use std::cell::RefCell;

use raftpool_ledger::coin::CoinId;
use raftpool_ledger::state::{Changes, Direction, ScanVisitor};
use raftpool_ledger::{StateError, StateRead};

/// Number of cached records. The others are read from the database.
const ENTRIES: usize = 16_384;
/// Maximum combined size of key and value. Larger records are not cached.
const RECORD_BYTES_MAX: usize = 1_024;

/// `None` means that the key is absent from the database.
type Value = Option<Vec<u8>>;

/// A direct-mapped cache in which a key's checksum selects its entry. Deliberate collisions only
/// cause database reads.
pub(super) struct RecordCache {
    entries: Vec<Entry>,
}

#[derive(Clone, Default)]
struct Entry {
    record: Option<Box<(Vec<u8>, Value)>>,
    /// Checksum of the record's key.
    cached: u32,
    /// Checksum of the most recently requested key. A record is cached only after two consecutive
    /// requests, so that the rarely read miners of a large pool cause no copies or evictions.
    last_requested: u32,
}

impl Default for RecordCache {
    fn default() -> Self {
        let entries = vec![Entry::default(); ENTRIES];
        Self { entries }
    }
}

impl RecordCache {
    /// Returns a view of `database` that reads through this cache.
    pub(super) fn over<'a>(&'a mut self, database: &'a dyn StateRead) -> Cached<'a> {
        let cache = RefCell::new(self);
        Cached { cache, database }
    }

    /// Updates the cache with changes that were written to the database.
    pub(super) fn update(&mut self, written: Changes) {
        for (key, value) in written {
            let (checksum, entry) = self.entry_of(&key);
            match entry.find(checksum, &key) {
                Some(known) if fits(&key, &value) => *known = value,
                Some(_) => entry.record = None,
                None => {}
            }
        }
    }

    fn get(&mut self, key: &[u8], database: &dyn StateRead) -> Result<Value, StateError> {
        let (checksum, entry) = self.entry_of(key);
        let is_repeated = std::mem::replace(&mut entry.last_requested, checksum) == checksum;
        if let Some(value) = entry.find(checksum, key) {
            return Ok(value.clone());
        }
        let value = database.get(key)?.map(Cow::into_owned);
        if is_repeated && fits(key, &value) {
            entry.cached = checksum;
            entry.record = Some(Box::new((key.to_vec(), value.clone())));
        }
        Ok(value)
    }

    fn entry_of(&mut self, key: &[u8]) -> (u32, &mut Entry) {
        let checksum = crc32c::crc32c(key);
        (checksum, &mut self.entries[checksum as usize % ENTRIES])
    }
}

impl Entry {
    fn find(&mut self, checksum: u32, key: &[u8]) -> Option<&mut Value> {
        let (known, value) = self.record.as_deref_mut()?;
        (self.cached == checksum && known == key).then_some(value)
    }
}

fn fits(key: &[u8], value: &Value) -> bool {
    key.len() + value.as_ref().map_or(0, Vec::len) <= RECORD_BYTES_MAX
}

/// A database read through its cache.
pub(super) struct Cached<'a> {
    cache: RefCell<&'a mut RecordCache>,
    database: &'a dyn StateRead,
}

impl StateRead for Cached<'_> {
    fn coin(&self) -> CoinId {
        CoinId::DEFAULT
    }

    fn get(&self, key: &[u8]) -> Result<Option<Cow<'_, [u8]>>, StateError> {
        let value = self.cache.borrow_mut().get(key, self.database)?;
        Ok(value.map(Cow::Owned))
    }

    fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        direction: Direction,
        visit: ScanVisitor<'_>,
    ) -> Result<(), StateError> {
        self.database.scan(start, end, direction, visit)
    }
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::state::MemoryState;
    use rand::prelude::*;

    use super::*;

    /// Returns keys with their own entry, keys that share an entry, and keys with identical checksums.
    fn keys() -> Vec<Vec<u8>> {
        let numbers = || (0_u32..).map(|number| number.to_be_bytes().to_vec());
        let neighbours = numbers().filter(|key| crc32c::crc32c(key) as usize % ENTRIES == 1);
        let collisions =
            [b"a", b"b"].map(|key| [&key[..], &crc32c::crc32c(key).to_le_bytes()].concat());
        assert_eq!(crc32c::crc32c(&collisions[0]), crc32c::crc32c(&collisions[1]));
        numbers().take(3).chain(neighbours.take(3)).chain(collisions).collect()
    }

    #[test]
    fn reads_match_the_database_after_writes_and_evictions() {
        let mut random = StdRng::seed_from_u64(1);
        let keys = keys();
        let mut database = MemoryState::default();
        let mut cache = RecordCache::default();
        for step in 0..20_000 {
            let key = keys.choose(&mut random).unwrap();
            if random.random_bool(0.3) {
                let value = vec![random.random(); random.random_range(0..2 * RECORD_BYTES_MAX)];
                let changes =
                    Changes::from([(key.clone(), random.random_bool(0.8).then_some(value))]);
                database.commit(changes.clone());
                cache.update(changes);
            } else {
                let found = cache.get(key, &database).unwrap();
                assert_eq!(found.as_ref(), database.pairs().get(key), "step {step}");
            }
            let cached = cache.entry_of(key).1.record.as_deref();
            assert!(cached.is_none_or(|(key, value)| fits(key, value)), "step {step}");
        }
    }

    #[test]
    fn one_off_reads_do_not_evict_hot_records() {
        let mut database = MemoryState::default();
        let mut cache = RecordCache::default();
        database.commit(Changes::from([(b"often".to_vec(), Some(vec![7]))]));
        for _ in 0..2 {
            cache.get(b"often", &database).unwrap();
        }
        for number in 0..20 * ENTRIES {
            cache.get(&number.to_be_bytes(), &database).unwrap();
        }
        let empty = MemoryState::default();
        assert_eq!(cache.get(b"often", &empty).unwrap(), Some(vec![7]));
    }
}
