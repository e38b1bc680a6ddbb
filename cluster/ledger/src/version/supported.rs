//! The command versions that this binary supports, and the check against the finalized version.

/// The command encoding that this binary reads and writes.
pub const COMMAND_FORMAT: u32 = 1;

/// The latest command version that this binary supports, which is the highest in the command table.
/// Each node announces it to its peers.
pub const COMMAND_VERSION: u32 = 13;

/// The version from which a share carries the terms of its job, and the ledger records each
/// address's luck and each worker's scheme.
pub const TERMS_VERSION: u32 = 13;

/// The version that introduced the repair of differences between the ledger and the chain.
pub const REPAIR_VERSION: u32 = 13;

/// The version that introduced the payout queue, hourly earnings, and the distribution of several
/// blocks in one pass.
pub const LARGE_POOL_VERSION: u32 = 13;

/// The version from which a balance waits before it is paid on chain when its sales are stopped.
pub const STOPPED_SALES_VERSION: u32 = 13;

/// The version that introduced the recorded start of a wallet's history, and wallet moves.
pub const WALLET_VERSION: u32 = 12;

/// The version from which no single password, session or operator can redirect funds.
pub const ACCESS_VERSION: u32 = 12;

/// The version that introduced the archive.
pub const ARCHIVE_VERSION: u32 = 10;

/// The version that introduced additional coins.
pub const COINS_VERSION: u32 = 9;

/// The version that introduced debts, reversals, adopted blocks, offsets after a restore, and
/// addresses longer than 128 bytes.
pub const CORRECTIONS_VERSION: u32 = 4;

/// The version that introduced time rewinds, compare-and-swap of settings, and a second review
/// before an idle account is deleted.
pub const REWIND_VERSION: u32 = 5;

/// The version that introduced the policy for sensitive account changes, stricter approvals, and a
/// complete audit log.
pub const SECURITY_VERSION: u32 = 6;

/// The version of all commands that predate finalization. It is assumed for a node that announces
/// no version, and for a cluster that has finalized none.
pub const FIRST_COMMAND_VERSION: u32 = 1;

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
