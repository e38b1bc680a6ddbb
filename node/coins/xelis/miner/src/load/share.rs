//! Kinds of shares and the response expected for each.

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ShareKind {
    /// Should be accepted.
    Valid,
    /// For an expired job.
    Stale,
    /// Already submitted.
    Duplicate,
    /// Below the difficulty.
    Low,
    /// Not a well-formed share.
    Malformed,
}

impl ShareKind {
    /// All kinds, in declaration order.
    pub const ALL: [Self; 5] =
        [Self::Valid, Self::Stale, Self::Duplicate, Self::Low, Self::Malformed];

    /// Returns the stratum error code for this kind, or `None` if it should be accepted.
    pub fn expected_code(self) -> Option<i64> {
        match self {
            Self::Valid => None,
            Self::Stale => Some(21),
            Self::Duplicate => Some(22),
            Self::Low => Some(23),
            Self::Malformed => Some(20),
        }
    }

    /// Returns the name used in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::Valid => "valid",
            Self::Stale => "stale",
            Self::Duplicate => "duplicate",
            Self::Low => "low",
            Self::Malformed => "malformed",
        }
    }
}

/// The pool's response to a share.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ShareResult {
    Accepted,
    Rejected {
        /// `None` in getwork.
        code: Option<i64>,
        /// The pool's message, with numbers masked to keep the number of distinct messages small.
        message: String,
    },
}

impl ShareResult {
    /// Returns whether this is the correct response to a share of `kind`.
    pub(super) fn is_expected_for(&self, kind: ShareKind) -> bool {
        match self {
            Self::Accepted => kind == ShareKind::Valid,
            Self::Rejected { code: None, .. } => kind != ShareKind::Valid,
            // A pool does not check every share of a miner that sends only invalid ones.
            Self::Rejected { code: Some(20), .. } if kind == ShareKind::Low => true,
            Self::Rejected { code, .. } => *code == kind.expected_code(),
        }
    }
}
