//! The pool settings.

pub(crate) mod admin;
pub(crate) mod review;
pub mod types;
