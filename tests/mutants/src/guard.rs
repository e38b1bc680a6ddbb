//! Selects the active mutant at run time. Each mutated crate gets a copy of this module.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{LazyLock, Mutex, PoisonError};

/// Has the ID of the active mutant.
pub(crate) const ACTIVE_VARIABLE: &str = "RAFTPOOL_MUTANT";
/// Names a directory that gets an empty file for each mutant whose function is called, if none is
/// active.
pub(crate) const REACHED_VARIABLE: &str = "RAFTPOOL_MUTANTS_REACHED";

#[allow(dead_code, reason = "only mutated functions call it")]
pub(crate) fn is_active(id: usize) -> bool {
    static ACTIVE: LazyLock<Option<usize>> =
        LazyLock::new(|| std::env::var(ACTIVE_VARIABLE).ok()?.parse().ok());
    static REACHED: Mutex<BTreeSet<usize>> = Mutex::new(BTreeSet::new());

    if let Some(active) = *ACTIVE {
        return active == id;
    }
    let is_first_call = REACHED.lock().unwrap_or_else(PoisonError::into_inner).insert(id);
    if is_first_call && let Some(directory) = std::env::var_os(REACHED_VARIABLE) {
        let path = Path::new(&directory).join(id.to_string());
        std::fs::write(path, "").expect("the runner has created the directory");
    }
    false
}
