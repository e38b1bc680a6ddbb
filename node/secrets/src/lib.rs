//! What accounts keep secret, and how people prove who they are: the one place that seals and opens.
//!
//! The books are replicated, backed up and exported, so a password's hash, a TOTP secret or a contact
//! enters them only sealed by the [`Keyring`], whose keys are a file of each node. Nothing here reads a
//! clock or draws randomness: callers hand both in.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod keyring;
pub mod passkey;
pub mod password;
pub mod recovery;
mod start_token;
pub mod totp;

pub use keyring::{Keyring, KeyringError, OpenError, Purpose, SEALED_OVERHEAD, key_id_of};
pub use start_token::StartToken;
