//! What whoever runs tests and benchmarks may set.

use anyhow::{Context, Result, ensure};
use raftpool_devnet::Dialect;

/// Chooses the words of the simulated network.
pub const DIALECT_VARIABLE: &str = "RAFTPOOL_TEST_DIALECT";

/// The dialect that every simulated network is to speak; none when nobody cares.
///
/// # Panics
/// When there is no such dialect.
pub fn dialect() -> Option<Dialect> {
    let name = std::env::var(DIALECT_VARIABLE).ok()?;
    let read =
        |name: &str| name.parse().unwrap_or_else(|error| panic!("{DIALECT_VARIABLE}: {error}"));
    Some(name).filter(|name| !name.is_empty()).map(|name| read(&name))
}

/// What the variable says, or what is usual.
///
/// # Errors
/// When the variable is set and is no number.
pub fn number(variable: &str, usual: u64) -> Result<u64> {
    match std::env::var(variable) {
        Ok(text) => text.parse().with_context(|| format!("{variable} is a number")),
        Err(_) => Ok(usual),
    }
}

/// Reports that a test cannot run on this machine; the caller then skips it.
///
/// # Errors
/// In continuous integration, where every test must run.
pub fn skip(reason: &str) -> Result<()> {
    let is_ci = std::env::var_os("CI").is_some_and(|value| !value.is_empty());
    ensure!(!is_ci, "this test must run in CI, but {reason}");
    println!("skipped: {reason}");
    Ok(())
}
