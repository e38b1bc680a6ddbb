//! Reads the text files that the configuration names, such as passwords. Errors never quote a
//! file's contents.

use std::path::Path;

use raftpool_ledger::text::trimmed;

use crate::{ConfigError, require};

/// Reads the text file that is configured under `key`.
pub fn read_text(key: &'static str, file: &Path) -> Result<String, ConfigError> {
    raftpool_base::text::read(file).map_err(|error| {
        ConfigError::value(key, format!("cannot read {}: {error}", file.display()))
    })
}

/// Reads a password or token, trimming stray characters that an editor or clipboard added around
/// it.
pub fn read_secret(key: &'static str, file: &Path) -> Result<String, ConfigError> {
    let text = read_text(key, file)?;
    let secret = trimmed(&text);
    require(
        !secret.is_empty() && !secret.contains(char::is_control),
        key,
        format!("{} must contain only the secret, on one line", file.display()),
    )?;
    Ok(secret.to_owned())
}
