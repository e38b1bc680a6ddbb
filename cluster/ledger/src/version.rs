//! Command versions and their finalization.
//!
//! During an upgrade, two software versions apply the same log, and a node stops at a command that
//! it does not know. Each new kind of command therefore has a version, and is proposed only after
//! the cluster has finalized that version. Finalization is itself a command, proposed once every
//! member has announced support. The finalized version is stored in the ledger, so new nodes learn
//! it from the log. It is never lowered.

pub(crate) mod supported;
pub(crate) mod verify;

pub use supported::{
    COMMAND_FORMAT, COMMAND_VERSION, CORRECTIONS_VERSION, FIRST_COMMAND_VERSION, NotFinalized,
    REWIND_VERSION, SECURITY_VERSION, check_finalized,
};

use raftpool_proto::ledger as row;

use crate::check::{check_reason, invalid};
use crate::command::FinalizeVersion;
use crate::draft::Draft;
use crate::error::{ApplyError, CommandError};
use crate::reader::{LedgerView, Result as ViewResult};
use crate::{Outcome, Rejection, StateError, key, sales};

/// The finalized command version and its audit details.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FinalizedVersion {
    /// Commands up to this version may be used.
    pub version: u32,
    /// Log index of the command that last raised the version, or 0 if none has.
    pub index: u64,
    /// Ledger time of that command.
    pub time_ms: u64,
    pub author: String,
    pub reason: String,
}

impl FinalizedVersion {
    /// Converts the stored record, defaulting to the first version if there is none.
    pub(crate) fn from_record(record: Option<row::FinalizedVersion>) -> Self {
        let record = record.unwrap_or_else(|| row::FinalizedVersion {
            version: FIRST_COMMAND_VERSION,
            ..row::FinalizedVersion::default()
        });
        Self {
            version: record.version,
            index: record.index,
            time_ms: record.time_ms,
            author: record.author,
            reason: record.reason,
        }
    }
}

/// Version queries.
impl LedgerView<'_> {
    /// Returns the highest command version that may be used.
    pub fn finalized_version(&self) -> ViewResult<FinalizedVersion> {
        Ok(FinalizedVersion::from_record(self.load(key::finalized_version())?))
    }
}

/// Raises the finalized version.
pub(crate) fn finalize(
    draft: &mut Draft<'_>,
    command: &FinalizeVersion,
) -> Result<Outcome, CommandError> {
    let requested = command.version;
    if requested > COMMAND_VERSION {
        // Nodes that support this version will apply it, so this node must stop instead of
        // diverging.
        return Err(CommandError::Fatal(ApplyError::UnknownVersion { version: requested }));
    }
    if requested == 0 {
        return Err(invalid("version", "must be above 0").into());
    }
    check_reason(&command.reason)?;
    let (proposed, written) = (command.term, draft.entry.term);
    if proposed != written {
        return Err(Rejection::Fenced { proposed, written }.into());
    }
    let finalized = FinalizedVersion::from_record(draft.get(&key::finalized_version())?).version;
    if requested < finalized {
        return Err(Rejection::VersionLowered { provided: requested, finalized }.into());
    }
    raise(draft, requested, &command.reason)?;
    sales::inherited::step(draft)?;
    Ok(Outcome::Done)
}

/// Raises the finalized version to `version` if it is lower.
pub(crate) fn raise(draft: &mut Draft<'_>, version: u32, reason: &str) -> Result<(), CommandError> {
    if is_finalized(draft, version)? {
        return Ok(());
    }
    let starts_access_rules =
        version >= supported::ACCESS_VERSION && !is_finalized(draft, supported::ACCESS_VERSION)?;
    if starts_access_rules {
        sales::inherited::start(draft)?;
    }
    let record = row::FinalizedVersion {
        version,
        index: draft.entry.index,
        time_ms: draft.time_ms,
        author: draft.author.to_owned(),
        reason: reason.to_owned(),
    };
    draft.put(key::finalized_version(), &record);
    if starts_access_rules {
        crate::incentives::consent::upgrade(draft)?;
    }
    Ok(())
}

/// Returns whether the cluster has finalized `version`.
///
/// A version's rules apply only from its finalization, so earlier entries keep their meaning, and
/// every member supports the rules by then.
pub(crate) fn is_finalized(draft: &Draft<'_>, version: u32) -> Result<bool, StateError> {
    Ok(FinalizedVersion::from_record(draft.get(&key::finalized_version())?).version >= version)
}

/// Returns whether the rules of [`CORRECTIONS_VERSION`] apply.
pub(crate) fn has_correction_rules(draft: &Draft<'_>) -> Result<bool, StateError> {
    is_finalized(draft, CORRECTIONS_VERSION)
}

/// Returns whether the rules of [`SECURITY_VERSION`] apply.
pub(crate) fn has_security_rules(draft: &Draft<'_>) -> Result<bool, StateError> {
    is_finalized(draft, SECURITY_VERSION)
}
