//! Environment variables that configure tests and benchmarks.

use anyhow::{Context, Result, ensure};
use raftpool_devnet::Dialect;

/// Selects the dialect of the simulated network.
pub const DIALECT_VARIABLE: &str = "RAFTPOOL_TEST_DIALECT";

/// Returns the dialect that every simulated network must use, if one is set.
///
/// # Panics
///
/// Panics if the dialect is unknown.
pub fn dialect() -> Option<Dialect> {
    let name = std::env::var(DIALECT_VARIABLE).ok()?;
    let read =
        |name: &str| name.parse().unwrap_or_else(|error| panic!("{DIALECT_VARIABLE}: {error}"));
    Some(name).filter(|name| !name.is_empty()).map(|name| read(&name))
}

/// Parses a numeric environment variable, or returns `default` if it is unset.
pub fn number(variable: &str, default: u64) -> Result<u64> {
    match std::env::var(variable) {
        Ok(text) => text.parse().with_context(|| format!("{variable} is a number")),
        Err(_) => Ok(default),
    }
}

/// Reports that a test cannot run on this machine; the caller then skips it. Returns an error in
/// CI, where every test must run.
pub fn skip(reason: &str) -> Result<()> {
    let is_ci = std::env::var_os("CI").is_some_and(|value| !value.is_empty());
    ensure!(!is_ci, "this test must run in CI, but {reason}");
    println!("skipped: {reason}");
    Ok(())
}
