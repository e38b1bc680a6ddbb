//! Seeds and sizes of randomized tests, which the environment can override.

/// Returns the number in an environment variable, or `default` if it is unset. Prints it, so that a
/// failure can be reproduced.
pub fn setting(variable: &str, default: u64) -> u64 {
    let value = match std::env::var(variable) {
        Ok(text) => text.parse().unwrap_or_else(|_| panic!("{variable} must be a number")),
        Err(_) => default,
    };
    println!("{variable}={value}");
    value
}

/// Returns the [`setting`] `RAFTPOOL_TEST_SEED`.
pub fn seed(default: u64) -> u64 {
    setting("RAFTPOOL_TEST_SEED", default)
}

/// Returns how many of a slow property's `full` cases to run: `RAFTPOOL_TEST_PERCENT` of them, which
/// is 100 unless the quick suite lowers it.
pub fn cases(full: u64) -> u64 {
    (full * setting("RAFTPOOL_TEST_PERCENT", 100)).div_ceil(100).max(1)
}

/// Returns whether every case runs, so that a property can demand its coverage.
pub fn is_full_size() -> bool {
    cases(100) >= 100
}

/// A SplitMix64 generator. Unlike those of `rand`, its output cannot change with an upgrade, so a
/// seed keeps covering the same cases.
pub struct Random(u64);

impl Random {
    pub fn new(seed: u64) -> Self {
        Self(seed)
    }

    pub fn next_u64(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    pub fn below(&mut self, bound: u64) -> u64 {
        self.next_u64() % bound
    }

    pub fn pick<T: Copy>(&mut self, items: &[T]) -> T {
        items[self.below(items.len() as u64) as usize]
    }

    /// Returns true with a probability of `per_mille` / 1000.
    pub fn chance(&mut self, per_mille: u64) -> bool {
        self.below(1000) < per_mille
    }
}
