//! The command versions that this binary supports, and the check against the finalized version.

use super::Rule;

/// The command encoding that this binary reads and writes.
pub const COMMAND_FORMAT: u32 = 1;

/// The latest command version that this binary supports, which is that of the newest rule.
/// Each node announces it to its peers.
pub const COMMAND_VERSION: u32 = Rule::ALL[Rule::ALL.len() - 1].version();

/// The command version of [`RELEASE_MIN`]. A node works with no peer below it, and serves no ledger
/// below it.
pub const COMMAND_VERSION_MIN: u32 = 19;

/// The oldest release that can run in one cluster with this one.
pub const RELEASE_MIN: &str = "0.11.0";

/// The version of a ledger that has finalized none.
pub const FIRST_COMMAND_VERSION: u32 = Rule::Initial.version();

/// A command requires a version above the finalized one.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "the command requires command version {needed}, but the cluster has finalized version \
     {finalized}: upgrade all nodes, then run `raftpool cluster finalize`"
)]
pub struct NotFinalized {
    /// The command's [`crate::version_needed`].
    pub needed: u32,
    pub finalized: u32,
}

/// Checks that the version a command needs has been finalized.
pub fn check_finalized(needed: u32, finalized: u32) -> Result<(), NotFinalized> {
    if needed <= finalized { Ok(()) } else { Err(NotFinalized { needed, finalized }) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unfinalized_version_is_rejected() {
        assert_eq!(check_finalized(1, 1), Ok(()));
        assert_eq!(check_finalized(2, 3), Ok(()));
        let error = check_finalized(3, 2).unwrap_err().to_string();
        assert!(error.contains("requires command version 3"), "{error}");
        assert!(error.contains("finalized version 2"), "{error}");
        assert!(error.contains("raftpool cluster finalize"), "{error}");
    }
}
