//! Abstraction over the RandomX hasher.

use raftpool_monero_randomx::{Algorithm, Hash, HashError, HasherPool, Seed};

/// Computes RandomX hashes. The methods mirror those of [`HasherPool`], and only [`Hasher::hash`]
/// blocks.
pub trait Hasher: Send + Sync + 'static {
    /// Sets the seed for new jobs and keeps the previous one for late shares.
    fn set_seed(&self, seed: Seed);

    /// Initializes the next seed in advance.
    fn prepare(&self, next_seed: Seed);

    /// Returns whether hashes for `seed` can be computed now.
    fn is_ready(&self, seed: &Seed) -> bool;

    /// Computes a hash. An error means that the hasher is unavailable, not that the proof of work
    /// is invalid.
    fn hash(&self, algorithm: Algorithm, seed: &Seed, blob: &[u8]) -> Result<Hash, HashError>;
}

impl Hasher for HasherPool {
    fn set_seed(&self, seed: Seed) {
        HasherPool::set_seed(self, seed);
    }

    fn prepare(&self, next_seed: Seed) {
        HasherPool::prepare(self, next_seed);
    }

    fn is_ready(&self, seed: &Seed) -> bool {
        HasherPool::is_ready(self, seed)
    }

    fn hash(&self, algorithm: Algorithm, seed: &Seed, blob: &[u8]) -> Result<Hash, HashError> {
        HasherPool::hash(self, algorithm, seed, blob)
    }
}
