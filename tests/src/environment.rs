//! Environment variables that configure tests and benchmarks.

use anyhow::{Context, Result, bail};
use rand::SeedableRng;
use rand::rngs::StdRng;

/// Parses a numeric environment variable, or returns `default` if it is unset.
pub fn number(variable: &str, default: u64) -> Result<u64> {
    match std::env::var(variable) {
        Ok(text) => text.parse().with_context(|| format!("{variable} is a number")),
        Err(_) => Ok(default),
    }
}

/// Fails a test that cannot run on this machine. The runner has no other way to keep it from
/// counting as passed.
pub fn cannot_run<T>(reason: &str) -> Result<T> {
    bail!("this test could not run: {reason}")
}

/// Returns a generator seeded from `RAFTPOOL_TEST_SEED` or a fixed seed.
pub fn seeded() -> StdRng {
    StdRng::seed_from_u64(raftpool_testkit::seed(7))
}

/// Returns the number of rounds for a crash test: `RAFTPOOL_TEST_ROUNDS`, or `default`.
pub fn rounds(default: u32) -> u32 {
    raftpool_testkit::setting("RAFTPOOL_TEST_ROUNDS", default.into()) as u32
}
