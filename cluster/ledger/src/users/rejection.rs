//! Why something is refused to a user or an operator.

use crate::command::Role;
use crate::names::role_name;

/// A rule of users, their groups, roles or notices that a command breaks.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum UserRejection {
    /// Version 3 of the commands is not finalized.
    #[error("accounts can be used once the pool's upgrade is finalized")]
    NotFinalized,
    /// The settings let nobody register.
    #[error("this pool takes no new accounts")]
    RegistrationClosed,
    /// Another user has the name.
    #[error("this name is taken: choose another one")]
    NameTaken,
    /// The user is not approved yet.
    #[error("the account waits for an operator's approval")]
    Pending,
    /// The user is suspended.
    #[error("the account is suspended: ask the pool's operator")]
    Suspended,
    /// The credential is unknown or has ended.
    #[error("the session is over: log in again")]
    SessionOver,
    /// The credential is of a kind that may not do this.
    #[error("this token or link may not do that: log in")]
    SessionNeeded,
    /// The session's newest proof is too old.
    #[error("confirm that it is you, then try again")]
    StepUpNeeded,
    /// What the node checked against has been replaced.
    #[error("the password or the second factor has changed meanwhile: start again")]
    SecretsChanged,
    /// The user has a second factor, and the proof none.
    #[error("the account's second factor is needed")]
    SecondFactorNeeded,
    /// A part of the proof is missing, unknown or used up.
    #[error("the code or passkey is wrong, or has been used before")]
    ProofRefused,
    /// The secret was guessed at too often.
    #[error("too many failed attempts: try again later")]
    Locked {
        /// When it may be tried again.
        until_ms: u64,
    },
    /// The user does not follow the address.
    #[error("the account does not follow {0}")]
    NotFollowed(String),
    /// The user does not own the address.
    #[error("the account has not proved to own {0}")]
    NotOwned(String),
    /// There is no such thing.
    #[error("there is no such {0}")]
    Unknown(&'static str),
    /// There is one already.
    #[error("this {0} exists already")]
    Exists(&'static str),
    /// All places are taken.
    #[error("there may be at most {max} {what}")]
    TooMany {
        /// Of what.
        what: &'static str,
        /// How many there are.
        max: u64,
    },
    /// The day's count is used up.
    #[error("there may be at most {max} {what} on a day (UTC): wait for the next one")]
    TooOften {
        /// Of what.
        what: &'static str,
        /// How many a day.
        max: u64,
        /// When the next day begins.
        until_ms: u64,
    },
    /// The contact's code is too old, or was guessed at too often.
    #[error("the code has expired or was mistyped too often: ask for a new one")]
    ConfirmationOver,
    /// The user's role is below this one.
    #[error("this needs the role {} or a higher one", role_name(*.0))]
    RoleNeeded(Role),
    /// No role may do this.
    #[error("this cannot be done in the panel")]
    SocketOnly,
    /// Operators do not manage themselves.
    #[error("operators cannot do this to their own account: ask an owner")]
    OwnAccount,
    /// No active owner would be left.
    #[error("this is the last owner: make another one first")]
    LastOwner,
}
