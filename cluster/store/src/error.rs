//! Errors of the store.

use std::io;
use std::path::{Path, PathBuf};

use raftpool_base::durable::FailedStep;
use raftpool_base::error::chain;

use crate::device::is_media_error;

/// A failed store operation.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    #[error("cannot {action} {}", path.display())]
    File {
        action: &'static str,
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// Another process, or another store in this process, has the directory open.
    #[error(
        "data directory {} is in use by another process: stop that process, or give this node its \
         own directory", path.display()
    )]
    InUse { path: PathBuf },
    /// The directory was written by a newer binary.
    #[error(
        "data directory {} has on-disk version {found}, but this binary supports only versions up \
         to {supported}: run the newer binary, or restore a backup created before the upgrade",
        path.display()
    )]
    NewerVersion {
        path: PathBuf,
        found: u32,
        /// Newest version that this binary can read.
        supported: u32,
    },
    /// A file or record is intact, but in a format that this binary does not know.
    #[error("{what} was written by a newer release: run that release")]
    TooNew { what: String },
    /// The directory was written by a pre-release binary.
    #[error(
        "{} contains pre-release data (version {found}) whose ledger has no journal and cannot be \
         migrated: start with an empty directory",
        path.display()
    )]
    OlderVersion { path: PathBuf, found: u32 },
    /// The header cannot be parsed.
    #[error(
        "header {} is corrupt ({problem}): restore the file, or see \
         `raftpool help LedgerUnreadable`", path.display()
    )]
    DamagedHeader { path: PathBuf, problem: String },
    /// The directory has databases but no header.
    #[error(
        "data directory {} has databases but no header {}: restore the file, or see \
         `raftpool help LedgerUnreadable`",
        directory.display(),
        header.display()
    )]
    MissingHeader { directory: PathBuf, header: PathBuf },
    /// The directory belongs to another cluster.
    #[error(
        "data directory {} belongs to cluster {found}, but this node belongs to cluster \
         {expected}: check `data_directory`, or mount the correct volume", path.display()
    )]
    WrongCluster {
        path: PathBuf,
        /// Stored cluster ID, in hexadecimal.
        found: String,
        /// This node's cluster ID, in hexadecimal.
        expected: String,
    },
    /// The directory belongs to another node.
    #[error(
        "data directory {} belongs to node {found}, but this is node {expected}: check the node ID \
         and `data_directory`; node IDs are never reused", path.display()
    )]
    WrongNode { path: PathBuf, found: u64, expected: u64 },
    /// RocksDB failed to open a database.
    #[error("cannot open database {}; {}", path.display(), advice_on_opening(source))]
    OpenDatabase {
        path: PathBuf,
        #[source]
        source: rocksdb::Error,
    },
    /// A RocksDB read failed.
    #[error("cannot read {what}")]
    Read {
        what: &'static str,
        #[source]
        source: rocksdb::Error,
    },
    /// A RocksDB write failed, or a test injected a failure.
    #[error("cannot write {what}")]
    Write {
        what: &'static str,
        #[source]
        source: Box<dyn std::error::Error + Send + Sync>,
    },
    /// A stored record failed validation.
    #[error("stored {what} is corrupt: {problem}")]
    Damaged { what: &'static str, problem: String },
    /// Every place for a copy of damaged data is taken.
    #[error(
        "the node was repaired too often: check the disk, then remove {}/damaged-*", path.display()
    )]
    TooManyRepairs { path: PathBuf },
    /// A snapshot does not fit.
    #[error(
        "the disk of {} has {} MiB free, but a new state needs {} MiB",
        path.display(),
        free_bytes >> 20,
        needed_bytes.div_ceil(1 << 20)
    )]
    NoSpace { path: PathBuf, needed_bytes: u64, free_bytes: u64 },
    /// Appending the entries would leave a gap in the log or duplicate an entry.
    #[error("log entry {found} is out of sequence: expected {expected}")]
    NotContiguous { found: u64, expected: u64 },
    /// The ledger failed to apply an entry. This is distinct from rejecting the command.
    #[error("cannot apply entry {index}")]
    Apply {
        index: u64,
        #[source]
        source: raftpool_ledger::ApplyError,
    },
    /// A log entry must not be skipped.
    #[error("cannot skip entry {index}: {problem}")]
    CannotSkip { index: u64, problem: String },
    /// A snapshot cannot be used.
    #[error("snapshot {}: {problem}", path.display())]
    Snapshot { path: PathBuf, problem: String },
    /// A backup cannot be created or used.
    #[error("backup {}: {problem}", path.display())]
    Backup {
        path: PathBuf,
        /// Description of the problem and its remedy.
        problem: String,
    },
    /// A backup can be restored only into an empty directory.
    #[error(
        "data directory {} is not empty: a backup can be restored only into an empty directory; \
         move everything but `backups` aside, because it may be newer than the backup", path.display()
    )]
    NotEmpty { path: PathBuf },
    /// The backup's cluster has already used the node ID.
    #[error(
        "node IDs are never reused, and the backup's cluster has used IDs up to {used}: change \
         node.id from {node_id} to {} or higher", used + 1
    )]
    UsedNodeId {
        node_id: u64,
        /// Highest node ID that the cluster has used.
        used: u64,
    },
    /// The store has stopped after an earlier failure.
    #[error("the store has stopped: {reason}")]
    Stopped {
        /// The first failure.
        reason: String,
    },
    #[error("the store is closed")]
    Closed,
    #[error("cannot start thread {name}")]
    Thread {
        name: &'static str,
        #[source]
        source: io::Error,
    },
    /// The databases are still in use long after the store was closed.
    #[error("the databases are still in use {waited_ms} ms after the store was closed")]
    NotReleased { waited_ms: u64 },
}

impl StoreError {
    /// Returns a `map_err` adapter for file operations.
    pub(crate) fn file(
        action: &'static str,
        path: impl Into<PathBuf>,
    ) -> impl FnOnce(io::Error) -> Self {
        let path = path.into();
        move |source| Self::File { action, path, source }
    }

    /// Returns a `map_err` adapter for database reads.
    pub(crate) fn read(what: &'static str) -> impl FnOnce(rocksdb::Error) -> Self {
        move |source| Self::Read { what, source }
    }

    /// Returns a `map_err` adapter for database writes.
    pub(crate) fn write<E>(what: &'static str) -> impl FnOnce(E) -> Self
    where
        E: Into<Box<dyn std::error::Error + Send + Sync>>,
    {
        move |source| Self::Write { what, source: source.into() }
    }

    pub(crate) fn damaged(what: &'static str, problem: impl ToString) -> Self {
        let problem = problem.to_string();
        Self::Damaged { what, problem }
    }

    pub(crate) fn snapshot(path: &Path, problem: impl ToString) -> Self {
        let path = path.into();
        let problem = problem.to_string();
        Self::Snapshot { path, problem }
    }
}

impl From<FailedStep> for StoreError {
    fn from(FailedStep { action, path, source }: FailedStep) -> Self {
        Self::File { action, path, source }
    }
}

impl From<StoreError> for io::Error {
    /// Includes the sources in the message, because openraft prints only the outermost error.
    fn from(error: StoreError) -> Self {
        io::Error::other(chain(&error))
    }
}

/// Returns whether an error or one of its causes reports corrupt or lost data, as opposed to a
/// failure to access it.
pub fn is_damage(error: &(dyn std::error::Error + 'static)) -> bool {
    std::iter::successors(Some(error), |error| error.source()).any(|error| {
        let kind = error.downcast_ref().map(rocksdb::Error::kind);
        kind == Some(rocksdb::ErrorKind::Corruption)
            || matches!(error.downcast_ref(), Some(StoreError::Damaged { .. }))
    })
}

/// Returns whether an error may come from an unreadable file. RocksDB does not report the error's
/// number, so only reading the files again tells damage from a passing error.
pub fn is_io_failure(error: &(dyn std::error::Error + 'static)) -> bool {
    std::iter::successors(Some(error), |error| error.source()).any(|error| {
        error.downcast_ref().map(rocksdb::Error::kind) == Some(rocksdb::ErrorKind::IOError)
            || error.downcast_ref().is_some_and(is_media_error)
    })
}

fn advice_on_opening(error: &rocksdb::Error) -> &'static str {
    match error.kind() {
        rocksdb::ErrorKind::IOError => {
            "if the disk is full, free some space and restart; do not move or delete the database"
        }
        _ => "do not move or delete it before you have read `raftpool help LedgerUnreadable`",
    }
}
