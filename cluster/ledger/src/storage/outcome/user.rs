//! Rejections of user and operator commands.

use raftpool_proto::command::Role;

use crate::storage::names::role_name;

/// The reason why a command about users, groups, roles or notifications is rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum UserRejection {
    /// Command version 3 is not finalized.
    #[error("accounts are unavailable until the pool's upgrade is finalized")]
    NotFinalized,
    #[error("registration is closed on this pool")]
    RegistrationClosed,
    #[error("this username is taken: choose another one")]
    NameTaken,
    #[error("the account is awaiting operator approval")]
    Pending,
    #[error("the account is suspended: contact the pool operator")]
    Suspended,
    /// The credential is unknown, expired or revoked.
    #[error("the session has expired: log in again")]
    SessionExpired,
    /// The action requires a session instead of a token or link.
    #[error("this action is not allowed with a token or link: log in")]
    SessionNeeded,
    /// The session's last authentication is too old.
    #[error("confirm your identity, then try again")]
    StepUpNeeded,
    /// The secrets that the node verified against have since been replaced.
    #[error("the password or 2FA method has changed in the meantime: start again")]
    SecretsChanged,
    /// The account has a second factor, but the proof does not include one.
    #[error("two-factor authentication is required for this account")]
    SecondFactorNeeded,
    /// Part of the proof is missing, unknown or already used.
    #[error("the code or passkey is invalid or has already been used")]
    InvalidProof,
    #[error("too many failed attempts: try again later")]
    Locked {
        /// When the next attempt is allowed.
        until_ms: u64,
    },
    #[error("the account does not track {0}")]
    NotFollowed(String),
    #[error("the account has not verified ownership of {0}")]
    NotOwned(String),
    #[error("{0} not found")]
    Unknown(&'static str),
    #[error("this {0} already exists")]
    Exists(&'static str),
    #[error("this group name already exists")]
    GroupNameTaken,
    /// Another group has the prefix.
    #[error("this prefix already exists")]
    PrefixTaken,
    /// A count limit is reached.
    #[error("limit exceeded: at most {max} {what}")]
    TooMany {
        /// Description of the counted items.
        what: &'static str,
        max: u64,
    },
    /// A daily quota is exhausted.
    #[error("daily limit reached (at most {max} {what}): try again after midnight UTC")]
    DailyLimitReached {
        /// Description of the counted actions.
        what: &'static str,
        max: u64,
        /// When the quota resets.
        until_ms: u64,
    },
    /// A contact's confirmation code has expired or had too many failed attempts.
    #[error("the code has expired or was entered incorrectly too many times: request a new one")]
    ConfirmationExpired,
    /// The user's role is below the given one.
    #[error("this action requires the {} role or higher", role_name(*.0))]
    RoleNeeded(Role),
    /// Only the admin socket may perform the action.
    #[error("this action is not available in the admin panel")]
    SocketOnly,
    #[error("operators cannot perform this action on their own account: ask an owner")]
    OwnAccount,
    /// The mailbox or wallet is still in its waiting period.
    #[error(
        "a new email address or wallet cannot be used to reset the password until 48 hours after \
         it was added"
    )]
    NewRecoveryMethod {
        /// When the waiting period ends.
        until_ms: u64,
    },
    /// The public site cannot reset or delete an operator account.
    #[error(
        "an operator account can be reset only on the command line and deleted only by an owner"
    )]
    OperatorAccount,
    /// The settings require operators to have a second factor.
    #[error(
        "operators must use two-factor authentication: add a 2FA method under Account, Settings on \
         the public site"
    )]
    OperatorFactorNeeded,
    /// The operator's first second factor is still in its waiting period.
    #[error(
        "an operator's first 2FA method counts only after 48 hours, or once the role is confirmed \
         with `raftpool account role`"
    )]
    OperatorFactorPending,
    /// The role was granted in the panel while two approvals were required.
    #[error(
        "an operator cannot be one of two approvers until the role is confirmed with `raftpool \
         account role`"
    )]
    ApproverNotConfirmed,
    /// The same operator gave the first of the two approvals.
    #[error(
        "you have already approved this payout: the second approval must come from another operator"
    )]
    AlreadyApproved,
    /// The role was granted in the panel and is still in its waiting period.
    #[error(
        "an operator cannot be one of two approvers until 48 hours after receiving the role, or \
         until it is confirmed with `raftpool account role NAME ROLE --reason TEXT` on a node"
    )]
    NewApprover {
        /// When the waiting period ends.
        until_ms: u64,
    },
    /// A single owner must not be able to weaken the two-approval rule that constrains them.
    #[error(
        "the two-approval requirement can be disabled, or its limit raised, only on the command \
         line"
    )]
    ApprovalsWeakened,
    /// No active owner would remain.
    #[error("this is the last owner: appoint another owner first")]
    LastOwner,
}
