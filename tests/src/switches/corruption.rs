//! Corrupts the ledger as a bit flip would, for as long as a file asks for it.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};

use raftpool_ledger::StateError;
use raftpool_ledger::state::Overlay;
use raftpool_ledger::testing::{corrupt_digest, corrupt_miner};
use raftpool_store::Fault;

use crate::processes::MINERS;

pub(super) struct Corruption {
    file: PathBuf,
    is_corrupted: AtomicBool,
}

impl Corruption {
    pub(super) fn new(file: PathBuf) -> Self {
        Self { file, is_corrupted: AtomicBool::new(false) }
    }
}

impl Fault for Corruption {
    /// `spoil_state` applies once per process, and has no visible effect other than a diverging
    /// digest.
    fn after_apply(&self, _index: u64, state: &mut Overlay<'_>) -> Result<(), StateError> {
        match std::fs::read_to_string(&self.file).unwrap_or_default().trim() {
            "spoil_second_miner" => corrupt_miner(state, MINERS[1]),
            "spoil_state" if !self.is_corrupted.swap(true, Ordering::Relaxed) => {
                corrupt_digest(state)
            }
            _ => Ok(()),
        }
    }
}
