//! The pool settings.

pub(crate) mod admin;
pub mod admin_types;
pub(crate) mod review;
pub mod types;
