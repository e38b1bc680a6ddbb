//! Seeds for randomized tests. They are printed, and can be set to reproduce a run.

use rand::SeedableRng;
use rand::rngs::StdRng;

/// Returns a generator seeded from `RAFTPOOL_TEST_SEED` or a fixed seed, and prints the seed.
pub fn seeded() -> StdRng {
    let seed = match std::env::var("RAFTPOOL_TEST_SEED") {
        Ok(text) => text.parse().expect("RAFTPOOL_TEST_SEED is a number"),
        Err(_) => 7,
    };
    println!("RAFTPOOL_TEST_SEED={seed}");
    StdRng::seed_from_u64(seed)
}

/// Returns the number of rounds for a crash test: `RAFTPOOL_TEST_ROUNDS`, or `default`.
pub fn rounds(default: u32) -> u32 {
    match std::env::var("RAFTPOOL_TEST_ROUNDS") {
        Ok(text) => text.parse().expect("RAFTPOOL_TEST_ROUNDS is a number"),
        Err(_) => default,
    }
}
