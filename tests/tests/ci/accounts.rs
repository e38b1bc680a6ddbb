//! Tests of accounts, the panel and notifications that need real nodes: multiple processes, their
//! files, and crashes.

mod commands;
mod secrecy;
mod sessions;
mod tokens;
