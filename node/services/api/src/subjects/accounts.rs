//! User accounts: registration, login and credentials.
//!
//! A node performs the checks that the ledger cannot (a password, a code, a signature) and proposes
//! the result. The ledger then decides, at the command's log position, whether that proof is
//! sufficient and still valid. Challenges and reset links carry a keyed hash instead of being
//! stored, so any node accepts them and unauthenticated requests for them write nothing.
//!
//! `proof` verifies authentication factors. The other modules contain the endpoints by subject.

pub(crate) mod addresses;
pub(crate) mod admin;
pub mod admin_types;
mod client;
pub(crate) mod factors;
pub(crate) mod incentives;
pub mod invitation_types;
pub(crate) mod invitations;
pub(crate) mod invitee;
pub(crate) mod keys;
pub mod link_types;
pub(crate) mod passkeys;
pub(crate) mod payee_signature;
pub(crate) mod payout_methods;
pub(crate) mod profile;
mod proof;
mod receipt;
pub mod recovery_types;
pub(crate) mod removal;
pub(crate) mod reseal;
pub(crate) mod reset;
pub(crate) mod sales;
pub(crate) mod securing;
pub(crate) mod sessions;
pub mod types;

use std::time::Duration;

use raftpool_ledger::users::normalize_user_name;

use crate::foundation::Problem;
use crate::foundation::dto::enums::ProblemReason;
use crate::foundation::proposing::rejection_problem;

/// Prefixes of session secrets, API tokens and read-only links, in that order.
pub const ACCOUNT_SECRET_PREFIXES: [&str; 3] = ["rpb_", "rpa_", "rpl_"];

/// Timeout of a request that changes an account. It allows for low-priority password hashing and
/// for sending email.
pub(crate) const CHANGE_TIMEOUT: Duration = Duration::from_secs(30);

/// Returns whether `path` is an account endpoint. Other sites may neither call these nor read their
/// responses.
pub(crate) fn is_account_path(path: &str) -> bool {
    let rest = path.strip_prefix("/api/v1/account");
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Returns the canonical form of an account name.
pub(crate) fn canonical_name(typed: &str) -> Result<String, Problem> {
    normalize_user_name(typed)
        .map_err(|rejection| rejection_problem(&rejection).with_reason(ProblemReason::NameInvalid))
}
