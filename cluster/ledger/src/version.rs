//! Command versions and their finalization.
//!
//! During an upgrade, two software versions apply the same log, and a node stops at a command that
//! it does not know. Each new kind of command therefore has a version, and is proposed only after
//! the cluster has finalized that version. Finalization is itself a command, proposed once every
//! member has announced support. The finalized version is stored in the ledger, so new nodes learn
//! it from the log. It is never lowered.

pub(crate) mod finalize;
pub(crate) mod supported;
pub(crate) mod verify;

pub use raftpool_proto::ledger::FinalizedVersion;
pub use supported::{
    COMMAND_FORMAT, COMMAND_VERSION, CORRECTIONS_VERSION, FIRST_COMMAND_VERSION, NotFinalized,
    REWIND_VERSION, SECURITY_VERSION, check_finalized,
};

use crate::draft::Draft;
use crate::reader::{LedgerView, Result as ViewResult};
use crate::record::load;
use crate::{StateError, StateRead, key};

/// Reads the finalized version, which is the first version until a command raises it.
pub(crate) fn finalized(state: &dyn StateRead) -> Result<FinalizedVersion, StateError> {
    let first = || FinalizedVersion { version: FIRST_COMMAND_VERSION, ..Default::default() };
    Ok(load(state, &key::finalized_version())?.unwrap_or_else(first))
}

/// Version queries.
impl LedgerView<'_> {
    /// Returns the highest command version that may be used.
    pub fn finalized_version(&self) -> ViewResult<FinalizedVersion> {
        finalized(self.state)
    }
}

/// Returns whether the cluster has finalized `version`.
///
/// A version's rules apply only from its finalization, so earlier entries keep their meaning, and
/// every member supports the rules by then.
pub(crate) fn is_finalized(draft: &Draft<'_>, version: u32) -> Result<bool, StateError> {
    Ok(finalized(draft.state())?.version >= version)
}

/// Returns whether the rules of [`CORRECTIONS_VERSION`] apply.
pub(crate) fn has_correction_rules(draft: &Draft<'_>) -> Result<bool, StateError> {
    is_finalized(draft, CORRECTIONS_VERSION)
}

/// Returns whether the rules of [`SECURITY_VERSION`] apply.
pub(crate) fn has_security_rules(draft: &Draft<'_>) -> Result<bool, StateError> {
    is_finalized(draft, SECURITY_VERSION)
}
