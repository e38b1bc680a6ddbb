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

/// Returns the seeds for a multi-seed test: only `RAFTPOOL_TEST_SEED` if set, else
/// `RAFTPOOL_TEST_SEEDS` random seeds if set, else `default`.
pub fn seeds(default: &[u64]) -> Vec<u64> {
    let number = |name: &str| {
        let text = std::env::var(name).ok()?;
        Some(text.parse::<u64>().unwrap_or_else(|_| panic!("{name} is a number")))
    };
    match (number("RAFTPOOL_TEST_SEED"), number("RAFTPOOL_TEST_SEEDS")) {
        (Some(seed), _) => vec![seed],
        (None, Some(count)) => (0..count).map(|_| rand::random()).collect(),
        (None, None) => default.to_vec(),
    }
}
