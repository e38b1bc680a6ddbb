//! A thread-safe wrapper around the RandomX library for one seed, and the self-test.

use parking_lot::Mutex;
use randomx_rs::{RandomXCache, RandomXDataset, RandomXError, RandomXFlag, RandomXVM};

use crate::{Algorithm, Hash};

/// The key, input and hashes of the first test vector of the reference implementation.
const TEST_KEY: &[u8] = b"test key 000";
const TEST_INPUT: &[u8] = b"This is a test";
const TEST_HASHES: [(Algorithm, &str); 1] =
    [(Algorithm::RandomXV1, "639183aae1bf4c9a35884cb46b09cad9175f04efd7684e7262a0ac1c2f0b4e3f")];

/// A failure of the RandomX library.
#[derive(Debug, thiserror::Error)]
pub enum EngineError {
    /// The cache could not be allocated.
    #[error("cannot create the RandomX cache")]
    Cache(#[source] RandomXError),
    /// The dataset could not be allocated.
    #[error("cannot create the RandomX dataset")]
    Dataset(#[source] RandomXError),
    /// The library rejected the input or the flags.
    #[error("cannot compute a RandomX hash")]
    Hash(#[source] RandomXError),
    /// The library computed a wrong hash, because of a faulty build or faulty hardware.
    #[error("the RandomX self-test failed: expected {expected}, got {actual}")]
    SelfTest {
        /// The correct hash, hex-encoded.
        expected: String,
        /// The computed hash, hex-encoded.
        actual: String,
    },
}

/// The kind of memory that holds a cache or dataset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pages {
    Normal,
    /// Reserved 2 MiB pages (`vm.nr_hugepages`).
    Huge,
}

/// Computes hashes for one seed on any number of threads.
pub(crate) struct Engine {
    flags: RandomXFlag,
    pages: Pages,
    cache: RandomXCache,
    dataset: Option<RandomXDataset>,
    /// Virtual machines keep their dataset alive. They are kept here rather than in the threads,
    /// so that dropping the engine frees its memory even while a thread is idle.
    idle: Mutex<Vec<(Algorithm, RandomXVM)>>,
}

// SAFETY: the library's types are `!Send` only because they hold raw pointers. They point to heap
// memory without thread-local state (each hash saves and restores the rounding mode), and caches
// and datasets are reference-counted atomically.
#[allow(unsafe_code, reason = "the library's types hold raw pointers")]
unsafe impl Send for Engine {}

// SAFETY: a cache or dataset is never written after its constructor returns, and RandomX is
// designed to share them between threads. A virtual machine is removed from `idle` while it is in
// use, so only one thread accesses it at a time.
#[allow(unsafe_code, reason = "the library's types hold raw pointers")]
unsafe impl Sync for Engine {}

impl Engine {
    /// Builds the cache for `key`, which takes about a second. Falls back to normal pages.
    pub(crate) fn light(key: &[u8], is_jit: bool, pages: Pages) -> Result<Self, EngineError> {
        let mut flags = RandomXFlag::get_recommended_flags();
        flags.set(RandomXFlag::FLAG_JIT, is_jit);
        match RandomXCache::new(flags | pages.flag(), key) {
            Ok(cache) => Ok(Self { flags, pages, cache, dataset: None, idle: Mutex::default() }),
            Err(_) if pages == Pages::Huge => Self::light(key, is_jit, Pages::Normal),
            Err(error) => Err(EngineError::Cache(error)),
        }
    }

    /// Builds the dataset and checks it against the cache. This takes a minute or more and cannot
    /// be interrupted.
    pub(crate) fn to_fast(&self, pages: Pages) -> Result<Self, EngineError> {
        let dataset = RandomXDataset::new(pages.flag(), self.cache.clone(), 0);
        let fast = Self {
            flags: self.flags | RandomXFlag::FLAG_FULL_MEM,
            pages,
            cache: self.cache.clone(),
            dataset: Some(dataset.map_err(EngineError::Dataset)?),
            idle: Mutex::default(),
        };
        for (algorithm, _) in TEST_HASHES {
            fast.check(algorithm, &hex::encode(self.hash(algorithm, TEST_INPUT)?))?;
        }
        Ok(fast)
    }

    pub(crate) fn pages(&self) -> Pages {
        self.pages
    }

    pub(crate) fn hash(&self, algorithm: Algorithm, input: &[u8]) -> Result<Hash, EngineError> {
        let machine = self.take_machine(algorithm).map_err(EngineError::Hash)?;
        let hash = machine.calculate_hash(input);
        self.idle.lock().push((algorithm, machine));
        let hash = hash.map_err(EngineError::Hash)?;
        Ok(Hash::try_from(hash).expect("the library returns 32 bytes"))
    }

    fn take_machine(&self, algorithm: Algorithm) -> Result<RandomXVM, RandomXError> {
        let mut idle = self.idle.lock();
        if let Some(index) = idle.iter().rposition(|(kind, _)| *kind == algorithm) {
            return Ok(idle.remove(index).1);
        }
        drop(idle);
        // Never with huge pages: if none is free, the wrapper returns a machine with a null
        // pointer instead of an error.
        let flags = match algorithm {
            Algorithm::RandomXV1 => self.flags,
        };
        match &self.dataset {
            Some(dataset) => RandomXVM::new(flags, None, Some(dataset.clone())),
            None => RandomXVM::new(flags, Some(self.cache.clone()), None),
        }
    }

    fn check(&self, algorithm: Algorithm, expected: &str) -> Result<(), EngineError> {
        let actual = hex::encode(self.hash(algorithm, TEST_INPUT)?);
        if actual == expected {
            return Ok(());
        }
        let expected = expected.to_owned();
        Err(EngineError::SelfTest { expected, actual })
    }
}

impl Pages {
    fn flag(self) -> RandomXFlag {
        match self {
            Self::Normal => RandomXFlag::FLAG_DEFAULT,
            Self::Huge => RandomXFlag::FLAG_LARGE_PAGES,
        }
    }
}

/// Checks every algorithm against its reference test vector.
pub(crate) fn self_test(is_jit: bool) -> Result<(), EngineError> {
    let engine = Engine::light(TEST_KEY, is_jit, Pages::Normal)?;
    TEST_HASHES.into_iter().try_for_each(|(algorithm, expected)| engine.check(algorithm, expected))
}

/// Returns whether the JIT compiler supports this CPU and is allowed to run in this process.
pub(crate) fn is_jit_usable() -> bool {
    RandomXFlag::get_recommended_flags().contains(RandomXFlag::FLAG_JIT)
        && can_make_memory_executable()
}

/// Returns whether this process may make memory executable.
///
/// The library ignores a failed `mprotect` and then crashes, so this tries the same call first.
/// Unlike `PR_GET_MDWE`, it also detects seccomp filters and SELinux policies.
#[allow(unsafe_code, reason = "there is no safe interface to mprotect")]
fn can_make_memory_executable() -> bool {
    let writable = libc::PROT_READ | libc::PROT_WRITE;
    let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS;
    // SAFETY: the calls affect only a new anonymous page, which is never accessed.
    unsafe {
        let page = libc::mmap(std::ptr::null_mut(), 1, writable, flags, -1, 0);
        if page == libc::MAP_FAILED {
            return false;
        }
        let is_allowed = libc::mprotect(page, 1, writable | libc::PROT_EXEC) == 0;
        libc::munmap(page, 1);
        is_allowed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn threads_that_share_a_cache_compute_the_reference_vectors() {
        // Most hosts have no huge pages, so this also exercises the fallback.
        let engine = &Engine::light(TEST_KEY, is_jit_usable(), Pages::Huge).unwrap();
        let vectors = [
            ("This is a test", TEST_HASHES[0].1),
            (
                "Lorem ipsum dolor sit amet",
                "300a0adb47603dedb42228ccb2b211104f4da45af709cd7547cd049e9489c969",
            ),
            (
                "sed do eiusmod tempor incididunt ut labore et dolore magna aliqua",
                "c36d4ed4191e617309867ed66a443be4075014e2b061bcdaf9ce7b721d2b77a8",
            ),
        ];
        std::thread::scope(|scope| {
            for (input, expected) in vectors {
                scope.spawn(move || {
                    let hash = engine.hash(Algorithm::RandomXV1, input.as_bytes());
                    assert_eq!(hex::encode(hash.unwrap()), expected);
                });
            }
        });
        let mismatch = engine.check(Algorithm::RandomXV1, vectors[1].1);
        assert!(matches!(mismatch, Err(EngineError::SelfTest { .. })));
    }
}
