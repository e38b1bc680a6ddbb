//! Encryption, passwords and two-factor authentication.
//!
//! The ledger is replicated, backed up and exported, so a password's hash, a TOTP secret or a contact
//! enters it only after the [`Keyring`] has encrypted or hashed it.
//! The keys are in a file on each node, and only this crate decrypts.
//! Callers pass in the time and randomness.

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
