//! Tests of accounts, the panel and notifications that need real nodes: multiple processes, their
//! files, and crashes.

mod commands;
pub(crate) mod fixture;
pub(crate) mod mail;
mod notifications;
mod secrecy;
mod sessions;
