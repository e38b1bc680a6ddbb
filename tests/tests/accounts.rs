//! Tests of accounts, the panel and notifications that need real nodes: multiple processes, their
//! files, and crashes.

mod commands;
mod credentials;
pub(crate) mod mail;
mod notices;
pub(crate) mod scene;
mod secrecy;
mod sessions;
