//! The state file, which is replaced atomically by renaming a temporary file.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use serde::{Deserialize, Serialize};

use crate::chain::{Chain, RestoreError, Rules, SavedChain};

/// Version of the file format.
const FORMAT: u32 = 1;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct StateFile {
    format: u32,
    /// Number of starts so far. Each start gets its own seed, because extra nonces would otherwise
    /// repeat.
    starts: u64,
    chain: SavedChain,
}

/// The state file cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum StateFileError {
    #[error("cannot {action} the state file {}", path.display())]
    Io {
        /// "read", "write" or "replace".
        action: &'static str,
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// The file cannot be parsed.
    #[error("the state file {} is corrupt; move it aside to start a new chain", path.display())]
    Corrupt {
        path: PathBuf,
        #[source]
        source: serde_json::Error,
    },
    /// The file was written in another format version.
    #[error(
        "the state file {} has format {found}, but this binary uses format {FORMAT}",
        path.display()
    )]
    Format { path: PathBuf, found: u32 },
    /// The file parses, but does not contain a complete chain for this network.
    #[error("the state file {} cannot be used; move it aside to start a new chain", path.display())]
    Unusable {
        path: PathBuf,
        #[source]
        source: RestoreError,
    },
}

/// Loads the chain, or creates one if the file does not exist. Also returns the number of starts,
/// including this one.
pub(crate) fn load(path: &Path, rules: Rules, seed: u64) -> Result<(Chain, u64), StateFileError> {
    let owned = || path.to_owned();
    let text = match fs::read(path) {
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            return Ok((Chain::new(rules, seed), 1));
        }
        Err(source) => {
            return Err(StateFileError::Io { action: "read", path: owned(), source });
        }
    };
    let corrupt = |source| StateFileError::Corrupt { path: owned(), source };
    let raw: serde_json::Value = serde_json::from_slice(&text).map_err(corrupt)?;
    if let Some(found) = raw["format"].as_u64().and_then(|found| u32::try_from(found).ok())
        && found != FORMAT
    {
        return Err(StateFileError::Format { path: owned(), found });
    }
    let state: StateFile = serde_json::from_value(raw).map_err(corrupt)?;
    let starts = state.starts + 1;
    // Any odd constant spreads consecutive starts over the whole range of seeds.
    let seed = seed ^ starts.wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let chain = Chain::restore(rules, seed, &state.chain)
        .map_err(|source| StateFileError::Unusable { path: owned(), source })?;
    Ok((chain, starts))
}

/// Replaces the file atomically.
pub(crate) fn save(path: &Path, starts: u64, chain: SavedChain) -> Result<(), StateFileError> {
    let failed = |action, source| StateFileError::Io { action, path: path.to_owned(), source };
    let text = serde_json::to_vec(&StateFile { format: FORMAT, starts, chain })
        .map_err(|source| StateFileError::Corrupt { path: path.to_owned(), source })?;
    let mut name = path.as_os_str().to_owned();
    name.push(".new");
    let temporary = PathBuf::from(name);
    fs::write(&temporary, text).map_err(|source| failed("write", source))?;
    fs::rename(&temporary, path).map_err(|source| failed("replace", source))
}
