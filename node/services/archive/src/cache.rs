//! An LRU cache with a size limit in bytes.

use std::hash::Hash;
use std::num::NonZeroUsize;
use std::sync::Arc;

use lru::LruCache;
use parking_lot::Mutex;

/// Bounds the cost of adding up the sizes.
const ENTRIES_MAX: NonZeroUsize = NonZeroUsize::new(256).expect("not zero");

pub(crate) struct Cache<K, V> {
    bytes_max: usize,
    /// Values with their sizes.
    entries: Mutex<LruCache<K, (Arc<V>, usize)>>,
}

impl<K: Hash + Eq, V> Cache<K, V> {
    pub(crate) fn new(bytes_max: usize) -> Self {
        Self { bytes_max, entries: Mutex::new(LruCache::new(ENTRIES_MAX)) }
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
        entries.put(key, (value.clone(), size_bytes));
        let mut total_bytes: usize = entries.iter().map(|(_, (_, bytes))| bytes).sum();
        while total_bytes > self.bytes_max && entries.len() > 1 {
            total_bytes -= entries.pop_lru().map_or(0, |(_, (_, bytes))| bytes);
        }
        Ok(value)
    }

    fn get(&self, key: &K) -> Option<Arc<V>> {
        self.entries.lock().get(key).map(|(value, _)| value.clone())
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
