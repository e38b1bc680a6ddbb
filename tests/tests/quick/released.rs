//! Compatibility with the previous release's interfaces, and with the data of every release.
//!
//! `tests/testdata/released/interfaces.txt` lists the released commands, configuration keys, API
//! fields, metrics and admin socket paths. Each release adds its own with
//! `UPDATE_EXPECT=1 cargo test --workspace --test system -- released::`, and adds its admin socket
//! paths manually.
//!
//! `tests/testdata/released/VERSION` contains the files that each release's binary produced, and for
//! the previous release its traffic. The same command records missing fixtures.

mod admin;
mod api;
mod command_version;
mod commands;
pub(crate) mod data_directories;
pub(crate) mod export;
mod killed;
mod list;
pub(crate) mod node;
mod peers;
pub(crate) mod settings;
