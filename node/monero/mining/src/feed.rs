//! What the rest of the node sees of Monero's jobs.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use raftpool_monero_chain::{BlockTemplate, ChainError, TemplateError};

use crate::jobs::JobBoard;

/// Whether miners get jobs, and if not, why. Every condition ends by itself when its cause does.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Condition {
    /// The node is waiting for its first template and for the hasher.
    Starting,
    /// Miners get jobs.
    Mining,
    /// No daemon provides a template.
    NoDaemon(ChainError),
    /// This release cannot mine the daemon's template.
    Unsupported(TemplateError),
    /// Shares could not be verified.
    HasherUnavailable,
}

impl Condition {
    /// Whether miners get jobs.
    pub fn is_mining(&self) -> bool {
        *self == Self::Mining
    }

    /// Why there are no jobs, for miners: it names no daemon.
    pub(crate) fn message_for_miners(&self) -> Option<&'static str> {
        Some(match self {
            Self::Mining => return None,
            Self::Starting => "no jobs: this node is starting, try again later",
            Self::NoDaemon(_) => "no jobs: this node has lost contact with its Monero daemons",
            Self::Unsupported(_) => {
                "no jobs: this pool does not support the current version of Monero's blocks yet"
            }
            Self::HasherUnavailable => "no jobs: this node cannot verify shares at the moment",
        })
    }
}

/// A sentence for operators.
impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Starting => f.write_str("waiting for the first block template and the hasher"),
            Self::Mining => f.write_str("serving jobs"),
            Self::NoDaemon(error) => write!(f, "no block template: {error}"),
            Self::Unsupported(error) => write!(f, "{error}"),
            Self::HasherUnavailable => f.write_str("the RandomX hasher is unavailable"),
        }
    }
}

/// A read-only handle to the jobs of a running server.
#[derive(Clone)]
pub struct Feed(pub(crate) Arc<JobBoard>);

impl Feed {
    /// Whether miners get jobs.
    pub fn condition(&self) -> Condition {
        self.0.condition()
    }

    /// The template of the newest job; `None` without jobs.
    pub fn template(&self) -> Option<Arc<BlockTemplate>> {
        self.0.current().map(|job| job.template.clone())
    }

    /// The reward of the newest job without fees.
    pub fn base_reward_atomic(&self) -> Option<u64> {
        self.0.current().map(|job| job.base_reward_atomic)
    }

    /// The time since the newest job was published.
    pub fn template_age(&self) -> Option<Duration> {
        self.0.current().map(|job| job.published.elapsed())
    }
}
