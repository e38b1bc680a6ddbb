//! User accounts, a layer above addresses. Shares and payouts do not depend on it.
//!
//! Nodes verify passwords, codes and signatures, because the ledger cannot decrypt sealed values.
//! The ledger makes the order-dependent checks: whether a session is still open, a code is still
//! unused, or a password is unchanged. A command therefore has the same result on every node at a
//! given log position.

pub(crate) mod addresses;
mod changes;
pub(crate) mod credentials;
mod effects;
mod first_factor;
mod former_factors;
pub(crate) mod lifecycle;
pub(crate) mod links;
pub(crate) mod locks;
mod new_factors;
mod proof;
pub(crate) mod recovery_methods;
mod removal;
pub(crate) mod reseal;
pub(crate) mod secrets;
pub(crate) mod securing;
pub(crate) mod setting_changes;
pub(crate) mod verify;

pub use crate::recipients::policy::check_wallet;
pub use crate::recipients::policy::{DELAY_MS, pending_until_ms};
pub use crate::recipients::user_records::check::{
    LABEL_BYTES_MAX, SEALED_BYTES_MAX, normalize_user_name,
};
pub use crate::recipients::user_records::following::{addresses_in, followed};
pub use crate::recipients::user_records::is_open;
pub use addresses::{ADDRESSES_MAX, FOLLOWERS_MAX, UNMINED_PER_USER_MAX};
pub use changes::by_user;
pub(crate) use changes::{change, concerns_destination, is_limited, limits_link};
pub use credentials::{
    PANEL_SESSION_TIME_MAX_MS, SESSION_TIME_MAX_MS, SESSIONS_MAX, STEP_UP_MS, TOKENS_MAX,
    credential_hash, credential_id, is_stepped_up,
};
pub use former_factors::with_former_factors;
pub(crate) use lifecycle::register;
pub use lifecycle::{IDLE_GRACE_MS, IDLE_MS, IDLE_WITHOUT_ADDRESS_MS, USERS_MAX};
pub(crate) use locks::record_failure;
pub use locks::{code_locked_until_ms, latest_lock_end_ms, password_locked_until_ms};
pub use proof::has_second_factor;
pub(crate) use proof::log_in;
pub use raftpool_proto::ledger::{AccountPart, PartOutcome, SecuringEffect};
pub use recovery_methods::{accepts_reset, factors_changed_at_ms, restore_factors};
pub use reseal::RESEALED_MAX;
pub(crate) use secrets::reset_password;
pub use secrets::{PASSKEYS_MAX, RECOVERY_CODES_MAX};
pub use securing::{RecentFactors, SecuredAccount};
