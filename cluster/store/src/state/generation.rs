//! Tracks and switches the active database directory under `state/`.

use std::path::{Path, PathBuf};

use raftpool_base::durable;

use crate::error::StoreError;
use crate::snapshot::SnapshotFiles;
use crate::{device, files};

const POINTER: &str = "CURRENT";
const PREFIX: &str = "gen-";

/// Returns the active generation's directory, initializing the first generation if there is none.
pub(crate) fn current(state: &Path) -> Result<PathBuf, StoreError> {
    if let Some(found) = find(state)? {
        return Ok(found);
    }
    let first = state.join(name_of(1));
    switch(state, &first)?;
    Ok(first)
}

/// Returns the active generation's directory, if there is one.
pub(crate) fn find(state: &Path) -> Result<Option<PathBuf>, StoreError> {
    let Some(name) = device::read(&state.join(POINTER))? else {
        return Ok(None);
    };
    let name = String::from_utf8_lossy(&name);
    number_of(name.trim()).ok_or_else(|| StoreError::Damaged {
        what: "state pointer",
        problem: format!("`{}` is not a state generation", name.trim()),
    })?;
    Ok(Some(state.join(name.trim())))
}

/// Removes generations left behind by a crash during snapshot installation.
pub(super) fn remove_others(state: &Path, current: &Path) -> Result<(), StoreError> {
    for name in files::names(state)? {
        let path = state.join(&name);
        if number_of(&name).is_some() && path != current {
            files::remove_directory(&path)?;
        }
    }
    Ok(())
}

/// Creates the generation after `current` from a snapshot, without activating it.
pub(super) fn prepare(
    state: &Path,
    current: &Path,
    snapshot: &SnapshotFiles,
) -> Result<PathBuf, StoreError> {
    let name = current.file_name().and_then(|name| name.to_str());
    let number = name.and_then(number_of).unwrap_or_default();
    let path = state.join(name_of(number + 1));
    files::remove_directory(&path)?;
    files::create_directory(&path)?;
    snapshot.fill(&path)?;
    durable::sync(&path)?;
    Ok(path)
}

/// Atomically activates `generation`.
pub(crate) fn switch(state: &Path, generation: &Path) -> Result<(), StoreError> {
    let name = generation.file_name().unwrap_or_default();
    files::write_atomically(&state.join(POINTER), name.as_encoded_bytes())
}

fn name_of(number: u64) -> String {
    format!("{PREFIX}{number:08}")
}

fn number_of(name: &str) -> Option<u64> {
    name.strip_prefix(PREFIX)?.parse().ok()
}
