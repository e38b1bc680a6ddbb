//! The source of RandomX hashes.

use raftpool_randomx::{Algorithm, Hash, HashError, HasherPool, Seed};

/// Computes RandomX hashes. The methods mean what those of [`HasherPool`] do, and only
/// [`Hasher::hash`] blocks.
pub trait Hasher: Send + Sync + 'static {
    /// Sets the seed of new jobs, and keeps the previous one for late shares.
    fn set_seed(&self, seed: Seed);

    /// Builds the seed that follows the current one in advance.
    fn prepare(&self, next_seed: Seed);

    /// Whether `seed` can be hashed now.
    fn is_ready(&self, seed: &Seed) -> bool;

    /// Computes a hash.
    ///
    /// # Errors
    /// When the hasher is unavailable, which says nothing about the blob's proof of work.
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
