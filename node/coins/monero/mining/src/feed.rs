//! Read-only view of Monero's jobs for the rest of the node.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use raftpool_monero_chain::{BlockTemplate, ChainError, TemplateError};

use crate::jobs::JobBoard;

/// Whether jobs are being served and, if not, why. Each failure state clears automatically with its
/// cause.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FeedStatus {
    /// The node is waiting for its first template and for the hasher.
    Starting,
    /// Jobs are being served.
    Mining,
    /// No daemon provides a template.
    NoDaemon(ChainError),
    /// This release cannot mine the daemon's template.
    Unsupported(TemplateError),
    /// The hasher is down, so shares cannot be verified.
    HasherUnavailable,
}

impl FeedStatus {
    pub fn is_mining(&self) -> bool {
        *self == Self::Mining
    }

    /// Returns the miner-facing reason that there are no jobs. It does not name any daemon.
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

/// Formats the status for operators.
impl fmt::Display for FeedStatus {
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
    pub fn status(&self) -> FeedStatus {
        self.0.status()
    }

    /// Returns the template of the newest job, or `None` if there are no jobs.
    pub fn template(&self) -> Option<Arc<BlockTemplate>> {
        self.0.current().map(|job| job.template.clone())
    }

    /// Returns the newest job's reward, excluding fees.
    pub fn base_reward_atomic(&self) -> Option<u64> {
        self.0.current().map(|job| job.base_reward_atomic)
    }

    /// Returns the time since the newest job was published.
    pub fn template_age(&self) -> Option<Duration> {
        self.0.current().map(|job| job.published.elapsed())
    }
}
