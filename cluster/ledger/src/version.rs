//! Versions of the commands: what each needs, and how far the cluster may go.
//!
//! During an upgrade programs of two versions apply the same log, and one that meets a command it does
//! not know stops. So a new kind of command has a version, and is proposed only when the cluster
//! has finalized this version; that happens by a command of its own, once every member has said
//! that it knows it. What is finalized is part of the books: it is never lowered, and new nodes
//! learn it with the log.

pub(crate) mod known;
pub(crate) mod verify;

pub use known::{
    COMMAND_FORMAT, COMMAND_VERSION, CORRECTIONS_VERSION, FIRST_COMMAND_VERSION, NotFinalized,
    REWIND_VERSION, SECURITY_VERSION, check_finalized,
};

use raftpool_proto::ledger as row;

use crate::check::{check_reason, invalid};
use crate::command::FinalizeVersion;
use crate::draft::Draft;
use crate::reader::{LedgerView, Result as ViewResult};
use crate::stop::{ApplyError, Stop};
use crate::{Outcome, Rejection, StateError, key, sales};

/// What is finalized, by whom and why.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FinalizedVersion {
    /// Commands up to this version may be used.
    pub version: u32,
    /// Log index of the command that raised it; 0 when none has.
    pub index: u64,
    /// When that was, by the ledger's time.
    pub time_ms: u64,
    /// By whom.
    pub author: String,
    /// Why.
    pub reason: String,
}

impl FinalizedVersion {
    /// As the books have it, or the first one when they have none.
    pub(crate) fn of(record: Option<row::FinalizedVersion>) -> Self {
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

/// Every method fails only when the state cannot be read.
impl LedgerView<'_> {
    /// Up to which version commands may be used.
    pub fn finalized_version(&self) -> ViewResult<FinalizedVersion> {
        Ok(FinalizedVersion::of(self.load(key::finalized_version())?))
    }
}

/// Raises the finalized version.
pub(crate) fn finalize(books: &mut Draft<'_>, command: &FinalizeVersion) -> Result<Outcome, Stop> {
    let given = command.version;
    if given > COMMAND_VERSION {
        // Programs that know it raise it; one that does not must not go on without them.
        return Err(Stop::Fatal(ApplyError::UnknownVersion { version: given }));
    }
    if given == 0 {
        return Err(invalid("version", "must be above 0").into());
    }
    check_reason(&command.reason)?;
    let (proposed, written) = (command.term, books.entry.term);
    if proposed != written {
        return Err(Rejection::Fenced { proposed, written }.into());
    }
    let finalized = FinalizedVersion::of(books.get(&key::finalized_version())?).version;
    if given < finalized {
        return Err(Rejection::VersionLowered { given, finalized }.into());
    }
    raise(books, given, &command.reason)?;
    sales::inherited::step(books)?;
    Ok(Outcome::Done)
}

/// Raises the finalized version, when it is below the given one.
pub(crate) fn raise(books: &mut Draft<'_>, version: u32, reason: &str) -> Result<(), Stop> {
    if is_finalized(books, version)? {
        return Ok(());
    }
    let starts_access_rules =
        version >= known::ACCESS_VERSION && !is_finalized(books, known::ACCESS_VERSION)?;
    if starts_access_rules {
        sales::inherited::start(books)?;
    }
    let record = row::FinalizedVersion {
        version,
        index: books.entry.index,
        time_ms: books.time_ms,
        author: books.author.to_owned(),
        reason: reason.to_owned(),
    };
    books.put(key::finalized_version(), &record);
    if starts_access_rules {
        crate::incentives::consent::upgrade(books)?;
    }
    Ok(())
}

/// Whether the cluster has finalized a version. Rules that came with one hold from the finalizing on:
/// what was written before keeps its meaning, and a program that does not know them is no member.
pub(crate) fn is_finalized(books: &Draft<'_>, version: u32) -> Result<bool, StateError> {
    Ok(FinalizedVersion::of(books.get(&key::finalized_version())?).version >= version)
}

/// Whether the rules of [`CORRECTIONS_VERSION`] apply.
pub(crate) fn has_corrections(books: &Draft<'_>) -> Result<bool, StateError> {
    is_finalized(books, CORRECTIONS_VERSION)
}

/// Whether the rules of [`SECURITY_VERSION`] apply.
pub(crate) fn has_security(books: &Draft<'_>) -> Result<bool, StateError> {
    is_finalized(books, SECURITY_VERSION)
}
