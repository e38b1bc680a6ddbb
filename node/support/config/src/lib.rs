//! Building blocks for the sections of the configuration file, so that a component can declare its
//! own keys.
//!
//! A section is a struct that derives `Deserialize` and `JsonSchema`, whose doc comments become the
//! configuration reference. Start reading at [`forms`] for the accepted forms of values, and at
//! [`require`] for validation. `node/server/src/config` assembles the sections and loads the file.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

pub mod forms;
pub mod text;

use std::path::PathBuf;

/// An error in the configuration. Each variant states the location, the problem and the expected
/// value.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    #[error("cannot read configuration file {}", path.display())]
    Read {
        path: PathBuf,
        #[source]
        source: std::io::Error,
    },
    /// The file is not valid TOML, has an unknown key, or a value of the wrong type.
    #[error("{}: {message}", path.display())]
    Parse {
        path: PathBuf,
        /// Line, column and reason.
        message: String,
    },
    /// An environment variable does not match a key, or has an invalid value.
    #[error("environment variable {variable}: {message}")]
    Environment { variable: String, message: String },
    /// A value is out of range or conflicts with another one.
    #[error("{key}: {problem}")]
    Value {
        /// The full key, including its section.
        key: String,
        /// The problem and the expected value.
        problem: String,
    },
    /// A secret file cannot be read.
    #[error("{key}: cannot read {}", path.display())]
    Secret {
        /// The key that names the file.
        key: String,
        path: PathBuf,
        #[source]
        source: std::io::Error,
    },
}

impl ConfigError {
    /// Creates an error for an invalid value of `key`.
    pub fn value(key: &str, problem: impl ToString) -> Self {
        let (key, problem) = (key.to_owned(), problem.to_string());
        Self::Value { key, problem }
    }
}

/// Returns an error for `key` unless `condition` is true.
pub fn require(condition: bool, key: &str, problem: String) -> Result<(), ConfigError> {
    if condition { Ok(()) } else { Err(ConfigError::value(key, problem)) }
}
