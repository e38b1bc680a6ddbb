//! Handlers for ledger verification and archive status.

use std::sync::Arc;

use axum::extract::State;
use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;

use super::archive_types::{ArchiveStatus, Verified, VerifyProgress};
use crate::foundation::admin::{Admin, AdminResult};
use crate::foundation::{At, QueryParams, query_params};

/// Checks that need the node's checkpoint and archive files. The methods may block.
pub trait Verifier: Send + Sync + 'static {
    /// Verifies every coin, starting from the last checkpoint unless `is_full` is set.
    fn verify(&self, view: &LedgerView<'_>, is_full: bool) -> Result<Verified, StateError>;

    /// Returns the progress of the latest verification.
    fn progress(&self) -> VerifyProgress;

    /// Returns the archive segments and the state of their files.
    fn archive(&self, view: &LedgerView<'_>) -> Result<ArchiveStatus, StateError>;
}

query_params! {
    /// The extent of a verification.
    Extent {
        /// Whether to ignore the checkpoint and read every archive file.
        full: Option<bool>,
    }
}

pub(crate) async fn verify(
    admin: Admin,
    State(verifier): State<Arc<dyn Verifier>>,
    params: QueryParams<Extent>,
) -> AdminResult<At<Verified>> {
    let is_full = params.params.full.unwrap_or(false);
    let reading = admin.reader.read(params.min_index, move |view| verifier.verify(view, is_full));
    reading.await
}

pub(crate) async fn progress(
    admin: Admin,
    State(verifier): State<Arc<dyn Verifier>>,
    params: QueryParams,
) -> AdminResult<At<VerifyProgress>> {
    let progress = verifier.progress();
    admin.reader.read(params.min_index, move |_| Ok(progress)).await
}

pub(crate) async fn archive(
    admin: Admin,
    State(verifier): State<Arc<dyn Verifier>>,
    params: QueryParams,
) -> AdminResult<At<ArchiveStatus>> {
    admin.reader.read(params.min_index, move |view| verifier.archive(view)).await
}

impl Verified {
    /// Verifies the entire ledger.
    pub fn read(view: &LedgerView<'_>) -> Result<Self, StateError> {
        let violations = view.verify()?.into_iter();
        Ok(Self {
            digest: hex::encode(view.digest()?),
            violations: violations
                .map(|violation| format!("{}: {}", violation.id, violation.detail))
                .collect(),
        })
    }
}
