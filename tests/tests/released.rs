//! What people, scripts and programs use of the last release is still there: its commands, its
//! configuration, the fields of its API, its metrics, and the paths of its admin socket.
//!
//! `tests/testdata/released` holds the list. Nothing is ever taken out of it; a release adds its own with
//! `UPDATE_EXPECT=1 cargo test --workspace --test system -- released::`, and its paths of the admin socket by hand.
//!
//! `tests/testdata/released/VERSION` holds what each release's binary sent and wrote, which the tests
//! replay without that binary. The same command records a fixture that is missing.

mod admin;
mod api;
mod command_version;
mod commands;
pub(crate) mod export;
mod list;
mod node;
pub(crate) mod paid_twice;
mod peers;
pub(crate) mod settings;
mod version;
