//! Environment variables that configure tests and benchmarks.

use anyhow::{Context, Result, ensure};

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
