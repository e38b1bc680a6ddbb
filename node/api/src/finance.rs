//! The pool's own money: fees, income, moves between accounts, imports and the wallet.

pub(crate) mod admin;
pub(crate) mod funds;
pub(crate) mod import;
pub mod import_types;
pub mod types;
pub(crate) mod wallet;
