//! Storage errors.

use std::io;
use std::path::{Path, PathBuf};

type Cause = Box<dyn std::error::Error + Send + Sync>;

/// Why a storage operation failed. No message contains a credential.
#[derive(Debug, thiserror::Error)]
pub enum StorageError {
    /// The storage responded, and does not have the object.
    #[error("{object} is missing")]
    Missing {
        /// The object's path or URL.
        object: String,
    },
    /// The credentials or the file permissions do not allow the operation.
    #[error("access to {object} is denied")]
    Denied {
        /// The object's path or URL.
        object: String,
        #[source]
        source: Cause,
    },
    /// The storage failed or did not respond in time, so the object's state is unknown.
    #[error("cannot access {object}")]
    Unreachable {
        /// The object's path or URL.
        object: String,
        #[source]
        source: Cause,
    },
    /// An encrypted object is not what was written under its name.
    #[error("{object} is damaged or forged")]
    Damaged {
        /// The object's path or URL.
        object: String,
    },
    /// The passphrase does not open the location, which says nothing about its objects.
    #[error("{problem}")]
    Locked { problem: String },
    /// An object or a listing exceeds the limit for one read.
    #[error("{object} is too large to read at once")]
    TooLarge {
        /// The object's path or URL.
        object: String,
    },
    /// The caller's local file cannot be read or written.
    #[error("cannot access the file {}", path.display())]
    File {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// A key or a bucket's settings are invalid.
    #[error("{problem}")]
    Invalid { problem: String },
}

impl StorageError {
    /// Returns whether the object is known not to exist.
    pub fn is_missing(&self) -> bool {
        matches!(self, Self::Missing { .. })
    }

    pub(crate) fn file(path: &Path) -> impl Fn(io::Error) -> Self + Copy {
        move |source| Self::File { path: path.to_owned(), source }
    }
}
