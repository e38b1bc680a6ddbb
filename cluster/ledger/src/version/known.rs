//! What this program knows, and what a cluster may use of it.

/// The encoding of commands that this program writes and understands.
pub const COMMAND_FORMAT: u32 = 1;

/// The newest version of commands that this program knows: the largest one in the table of
/// commands. A program announces it to the others.
pub const COMMAND_VERSION: u32 = 12;

/// The version that records where a wallet's history starts, and lets a coin move to another wallet.
pub const WALLET_VERSION: u32 = 12;

/// The version from which no single password, session or operator can redirect funds.
pub const ACCESS_VERSION: u32 = 12;

/// The version that brought the archive.
pub const ARCHIVE_VERSION: u32 = 10;

/// The version that brought further coins.
pub const COINS_VERSION: u32 = 9;

/// The version that brought debts, reversals, adopted blocks, offsets after a restore, and addresses
/// of more than 128 bytes.
pub const CORRECTIONS_VERSION: u32 = 4;

/// The version that brought the rewinding of time, settings that name what they replace, and a second
/// review before an idle account is deleted.
pub const REWIND_VERSION: u32 = 5;

/// The version that brought the policy for sensitive changes of accounts, stricter approvals, and a
/// complete audit log.
pub const SECURITY_VERSION: u32 = 6;

/// The version of everything that was there before versions were finalized: what a program that
/// announces none knows, and what may be used in a cluster that has finalized none.
pub const FIRST_COMMAND_VERSION: u32 = 1;

/// A command is newer than what the cluster has finalized.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "the command requires command version {needed}, but the cluster has finalized version \
     {finalized}: upgrade all nodes, then run `raftpool cluster finalize`"
)]
pub struct NotFinalized {
    /// What [`crate::version_needed`] says of the command.
    pub needed: u32,
    /// What the books say.
    pub finalized: u32,
}

/// Refuses what a cluster that has finalized a version may not use.
///
/// # Errors
/// When more is needed than is finalized.
pub fn check_finalized(needed: u32, finalized: u32) -> Result<(), NotFinalized> {
    match needed <= finalized {
        true => Ok(()),
        false => Err(NotFinalized { needed, finalized }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_is_finalized_may_be_used() {
        assert_eq!(check_finalized(1, 1), Ok(()));
        assert_eq!(check_finalized(2, 3), Ok(()));
        let refused = check_finalized(3, 2).unwrap_err().to_string();
        assert!(refused.contains("requires command version 3"), "{refused}");
        assert!(refused.contains("finalized version 2"), "{refused}");
        assert!(refused.contains("raftpool cluster finalize"), "{refused}");
    }
}
