//! Previews a change from the panel, and binds its confirmation to that preview.
//!
//! Both requests run the change's own handler, up to the point where it would propose its command.
//! A preview ends there. A confirmation continues only if the same preview results, and hands the
//! ledger the preview's basis, which is compared again at the command's position in the log.

use std::sync::{Arc, OnceLock};

use raftpool_ledger::command::command::Body;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Rejection, StateError};
use sha2::{Digest, Sha256};

use super::types::Preview;
use super::{Admin, Author};
use crate::foundation::problem::{self, Problem};
use crate::foundation::proposing::operator_problem;
use crate::foundation::reading::At;

/// A request for a preview, or one that confirms a preview.
pub(crate) struct Confirmation {
    pub(crate) describe: Describe,
    /// Identifies the endpoint and the request body, without its reason.
    pub(crate) request_digest: [u8; 32],
    pub(crate) step: Step,
}

pub(crate) enum Step {
    /// Receives the preview. The handler then ends with an error that nobody sees.
    Preview(OnceLock<At<Preview>>),
    /// Has the binding of the preview that the operator saw.
    Confirm(String),
}

/// Tries a change on the ledger, and describes its outcome or returns its rejection.
pub(crate) type Describe =
    fn(&LedgerView<'_>, &Trial) -> Result<Result<Description, Problem>, StateError>;

/// A change that is about to be made.
pub(crate) struct Trial {
    pub(crate) session_hash: [u8; 32],
    pub(crate) now_ms: u64,
    pub(crate) proposal: Proposal,
}

pub(crate) enum Proposal {
    Command(Box<Body>),
    /// Lifts a ban that only this node has.
    LocalLift {
        target: String,
    },
}

/// A preview without its binding, and the parts of it that must stay as they were shown.
#[derive(Default)]
pub(crate) struct Description {
    pub(crate) preview: Preview,
    pub(crate) bound: Vec<String>,
}

impl Admin {
    /// Ends a request for a preview, and rejects a confirmation whose preview is outdated. A handler
    /// changes nothing before this. Returns the basis for the ledger to check, if it can.
    pub(crate) async fn check_preview(
        &self,
        author: &Author,
        proposal: impl FnOnce() -> Proposal,
    ) -> Result<Option<[u8; 32]>, Problem> {
        let (Some(confirmation), Some(session_hash)) = (&author.confirmation, author.session_hash)
        else {
            return Ok(None);
        };
        self.catch_up().await?;
        let trial = Trial { session_hash, now_ms: self.now_ms(), proposal: proposal() };
        let own = Arc::clone(confirmation);
        let read = self.reader.read(None, move |view| own.try_on(view, &trial)).await?;
        let At { index, ledger_time_ms, value } = read;
        let (mut preview, basis) = value.map_err(|problem| problem.at_index(index))?;
        match &confirmation.step {
            Step::Preview(slot) => {
                preview.warnings.extend(author.preview_warnings.iter().cloned());
                slot.get_or_init(|| At { index, ledger_time_ms, value: preview });
                Err(Problem::new(problem::NOT_ACCEPTED, "this is only a preview"))
            }
            Step::Confirm(binding) if *binding == preview.binding => Ok(basis),
            Step::Confirm(_) => Err(operator_problem(&Rejection::PreviewOutdated).at_index(index)),
        }
    }
}

type Tried = Result<(Preview, Option<[u8; 32]>), Problem>;

impl Confirmation {
    fn try_on(&self, view: &LedgerView<'_>, trial: &Trial) -> Result<Tried, StateError> {
        let Description { preview, bound } = match (self.describe)(view, trial)? {
            Ok(description) => description,
            Err(problem) => return Ok(Err(problem)),
        };
        let basis = match &trial.proposal {
            Proposal::Command(body) => Some(view.basis_of(body)?),
            Proposal::LocalLift { .. } => None,
        };
        let mut digest = Sha256::new_with_prefix(self.request_digest);
        digest.update(basis.unwrap_or_default());
        for part in bound {
            digest.update(Sha256::digest(part));
        }
        let preview = Preview { binding: hex::encode(digest.finalize()), ..preview };
        Ok(Ok((preview, basis)))
    }
}
