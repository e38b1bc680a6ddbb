//! Backward compatibility of the released interfaces: commands, configuration, API fields, metrics
//! and admin socket paths.
//!
//! `tests/testdata/released` contains the list of interfaces. Entries are never removed. Each
//! release adds its own with `UPDATE_EXPECT=1 cargo test --workspace --test system -- released::`,
//! and adds its admin socket paths manually.
//!
//! `tests/testdata/released/VERSION` contains the traffic and files that each release's binary
//! produced, which the tests replay without that binary. The same command records missing fixtures.

mod admin;
mod api;
mod command_version;
mod commands;
pub(crate) mod data_directories;
pub(crate) mod export;
mod list;
pub(crate) mod node;
mod peers;
pub(crate) mod settings;
