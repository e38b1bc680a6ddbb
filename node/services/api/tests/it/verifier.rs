//! The verifier of a node that has neither a checkpoint nor an archive.

use raftpool_api::Verifier;
use raftpool_api::ledger::archive_types::{ArchiveStatus, Verified, VerifyProgress};
use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;

pub struct WithoutFiles;

impl Verifier for WithoutFiles {
    fn verify(&self, view: &LedgerView<'_>, _: bool) -> Result<Verified, StateError> {
        Verified::read(view)
    }

    fn progress(&self) -> VerifyProgress {
        VerifyProgress::default()
    }

    fn archive(&self, _: &LedgerView<'_>) -> Result<ArchiveStatus, StateError> {
        Ok(ArchiveStatus { segments: Vec::new(), notices: Vec::new() })
    }
}
