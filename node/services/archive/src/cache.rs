//! An LRU cache with a size limit in bytes.

use std::collections::VecDeque;
use std::sync::Arc;

use parking_lot::Mutex;

/// Bounds the cost of the linear lookup.
const ENTRIES_MAX: usize = 256;

pub(crate) struct Cache<K, V> {
    bytes_max: usize,
    /// Entries with their sizes, most recently used first.
    entries: Mutex<VecDeque<(K, Arc<V>, usize)>>,
}

impl<K: PartialEq, V> Cache<K, V> {
    pub(crate) fn new(bytes_max: usize) -> Self {
        let entries = Mutex::new(VecDeque::new());
        Self { bytes_max, entries }
    }

    /// Returns the cached value, or calls `load` for the value and its size.
    ///
    /// The newest value is kept even if it exceeds the limit by itself. No lock is held while
    /// loading.
    pub(crate) fn get_or_load<E>(
        &self,
        key: K,
        load: impl FnOnce() -> Result<(V, usize), E>,
    ) -> Result<Arc<V>, E> {
        if let Some(value) = self.get(&key) {
            return Ok(value);
        }
        let (value, size_bytes) = load()?;
        let value = Arc::new(value);
        let mut entries = self.entries.lock();
        entries.retain(|entry| entry.0 != key);
        let mut total_bytes = size_bytes;
        let fitting = entries.iter().take(ENTRIES_MAX - 1).take_while(|entry| {
            total_bytes += entry.2;
            total_bytes <= self.bytes_max
        });
        let kept = fitting.count();
        entries.truncate(kept);
        entries.push_front((key, value.clone(), size_bytes));
        Ok(value)
    }

    fn get(&self, key: &K) -> Option<Arc<V>> {
        let mut entries = self.entries.lock();
        let position = entries.iter().position(|entry| entry.0 == *key)?;
        let entry = entries.remove(position)?;
        let value = entry.1.clone();
        entries.push_front(entry);
        Some(value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_least_recently_used_value_is_evicted_at_the_limit() {
        let cache = Cache::new(10);
        let put = |key: u8, size| cache.get_or_load(key, || Ok::<_, ()>((key, size)));
        for key in [1, 2, 1, 3] {
            put(key, 4).unwrap();
        }
        let has = |key: u8| cache.get(&key).is_some();
        assert_eq!([1, 2, 3].map(has), [true, false, true]);
        put(4, 50).unwrap();
        assert_eq!([1, 3, 4].map(has), [false, false, true]);
    }
}
