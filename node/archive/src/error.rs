//! Why an operation on the archive failed.

use std::error::Error;
use std::path::{Path, PathBuf};

use parquet::errors::ParquetError;
use raftpool_ledger::Rejection;
use raftpool_ledger::cluster::{ProposeError, ReadError};
use raftpool_storage::StorageError;

/// Why an operation on the archive failed.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    /// A file that the ledger lists does not exist.
    #[error("archive file {name} is missing")]
    Missing {
        /// The file's name in the ledger.
        name: String,
    },
    /// A file differs from what the ledger records about it.
    #[error("archive file {name} is damaged: {problem}")]
    Damaged {
        /// The file's name in the ledger.
        name: String,
        /// What differs.
        problem: &'static str,
    },
    /// A file has the recorded bytes, but they do not hold the ledger's rows. No copy can repair it.
    #[error("archive file {name} does not match the ledger: {problem}")]
    WrongRows {
        /// The file's name in the ledger.
        name: String,
        /// What differs.
        problem: &'static str,
    },
    /// The file system failed.
    #[error("cannot {action} {}", path.display())]
    File {
        /// What was attempted.
        action: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// The system's error.
        #[source]
        source: std::io::Error,
    },
    /// Rows cannot be converted to or from Parquet.
    #[error("cannot encode or decode Parquet data")]
    Format(#[from] ParquetError),
    /// The ledger cannot be read.
    #[error("cannot read the ledger")]
    Read(#[from] ReadError),
    /// A command was not committed, or its outcome is unknown.
    #[error("cannot commit an archive command")]
    Propose(#[from] ProposeError),
    /// The ledger rejected a command.
    #[error("the ledger rejected an archive command")]
    Rejected(#[source] Box<Rejection>),
    /// The remote storage failed.
    #[error("cannot use the remote archive")]
    Remote(#[source] Box<StorageError>),
    /// Too few voters have a segment's files for it to be pruned.
    #[error("only {copies} of {voters} voters have the files of segment {number}")]
    TooFewCopies {
        /// The segment.
        number: u64,
        /// Voters that have every file.
        copies: usize,
        /// All voters.
        voters: usize,
    },
    /// A background task panicked or was cancelled.
    #[error("the operation was interrupted")]
    Interrupted,
}

impl From<StorageError> for Failure {
    fn from(error: StorageError) -> Self {
        Self::Remote(Box::new(error))
    }
}

impl Failure {
    /// The message with all of its causes.
    pub fn describe(&self) -> String {
        let first: &(dyn Error + 'static) = self;
        let chain = std::iter::successors(Some(first), |&error| error.source());
        Vec::from_iter(chain.map(|error| error.to_string())).join(": ")
    }

    pub(crate) fn file(action: &'static str, path: &Path) -> impl Fn(std::io::Error) -> Self {
        move |source| Self::File { action, path: path.to_owned(), source }
    }

    pub(crate) fn wrong_rows(name: &str, problem: &'static str) -> Self {
        let name = name.to_owned();
        Self::WrongRows { name, problem }
    }

    pub(crate) fn damaged(name: &str, problem: &'static str) -> Self {
        let name = name.to_owned();
        Self::Damaged { name, problem }
    }
}

/// Runs `work` on a blocking thread.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Failure> + Send + 'static,
) -> Result<T, Failure> {
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(|_| Failure::Interrupted)?
}
