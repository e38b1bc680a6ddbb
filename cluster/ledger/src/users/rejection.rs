//! Why something is refused to a user or an operator.

use crate::command::Role;
use crate::names::role_name;

/// A rule of users, their groups, roles or notices that a command breaks.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum UserRejection {
    /// Version 3 of the commands is not finalized.
    #[error("accounts are unavailable until the pool's upgrade is finalized")]
    NotFinalized,
    /// The settings let nobody register.
    #[error("registration is closed on this pool")]
    RegistrationClosed,
    /// Another user has the name.
    #[error("this username is taken: choose another one")]
    NameTaken,
    /// The user is not approved yet.
    #[error("the account is awaiting operator approval")]
    Pending,
    /// The user is suspended.
    #[error("the account is suspended: contact the pool operator")]
    Suspended,
    /// The credential is unknown or has ended.
    #[error("the session has expired: log in again")]
    SessionOver,
    /// The credential is of a kind that may not do this.
    #[error("this action is not allowed with a token or link: log in")]
    SessionNeeded,
    /// The session's newest proof is too old.
    #[error("confirm your identity, then try again")]
    StepUpNeeded,
    /// What the node checked against has been replaced.
    #[error("the password or 2FA method has changed in the meantime: start again")]
    SecretsChanged,
    /// The user has a second factor, and the proof none.
    #[error("two-factor authentication is required for this account")]
    SecondFactorNeeded,
    /// A part of the proof is missing, unknown or used up.
    #[error("the code or passkey is invalid or has already been used")]
    ProofRefused,
    /// The secret was guessed at too often.
    #[error("too many failed attempts: try again later")]
    Locked {
        /// When it may be tried again.
        until_ms: u64,
    },
    /// The user does not follow the address.
    #[error("the account does not track {0}")]
    NotFollowed(String),
    /// The user does not own the address.
    #[error("the account has not verified ownership of {0}")]
    NotOwned(String),
    /// There is no such thing.
    #[error("{0} not found")]
    Unknown(&'static str),
    /// There is one already.
    #[error("this {0} already exists")]
    Exists(&'static str),
    /// All places are taken.
    #[error("limit exceeded: at most {max} {what}")]
    TooMany {
        /// Of what.
        what: &'static str,
        /// How many there are.
        max: u64,
    },
    /// The day's count is used up.
    #[error("daily limit reached (at most {max} {what}): try again after midnight UTC")]
    TooOften {
        /// Of what.
        what: &'static str,
        /// How many a day.
        max: u64,
        /// When the next day begins.
        until_ms: u64,
    },
    /// The contact's code is too old, or was guessed at too often.
    #[error("the code has expired or was entered incorrectly too many times: request a new one")]
    ConfirmationOver,
    /// The user's role is below this one.
    #[error("this action requires the {} role or higher", role_name(*.0))]
    RoleNeeded(Role),
    /// No role may do this.
    #[error("this action is not available in the admin panel")]
    SocketOnly,
    /// Operators do not manage themselves.
    #[error("operators cannot perform this action on their own account: ask an owner")]
    OwnAccount,
    /// The mailbox or wallet was added less than the delay ago.
    #[error(
        "a new email address or wallet cannot be used to reset the password until 48 hours after \
         it was added"
    )]
    NewRecoveryMethod {
        /// When it can.
        until_ms: u64,
    },
    /// The public pages neither reset nor delete an operator.
    #[error(
        "an operator account can be reset only on the command line and deleted only by an owner"
    )]
    OperatorAccount,
    /// The settings require a second factor of operators.
    #[error(
        "operators must use two-factor authentication: add a 2FA method under Account, Settings on \
         the public site"
    )]
    OperatorFactorNeeded,
    /// The operator's first second factor was added less than the delay ago.
    #[error(
        "an operator's first 2FA method counts only after 48 hours, or once the role is confirmed \
         with `raftpool account role`"
    )]
    OperatorFactorPending,
    /// The role was given in the panel while two approvals were required.
    #[error(
        "an operator cannot be one of two approvers until the role is confirmed with `raftpool \
         account role`"
    )]
    ApproverNotConfirmed,
    /// The first of two approvals is by the same operator.
    #[error(
        "you have already approved this payout: the second approval must come from another operator"
    )]
    ApprovedBefore,
    /// The role was given in the panel less than the delay ago.
    #[error("an operator cannot be one of two approvers until 48 hours after receiving the role")]
    NewApprover {
        /// When the operator does.
        until_ms: u64,
    },
    /// One owner would undo the rule that binds him.
    #[error(
        "the two-approval requirement can be disabled, or its limit raised, only on the command \
         line"
    )]
    ApprovalsWeakened,
    /// No active owner would be left.
    #[error("this is the last owner: appoint another owner first")]
    LastOwner,
}
