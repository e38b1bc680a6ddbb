//! The last layer: the table of commands, work that spans the layers, and the interfaces for other
//! crates.

pub mod access;
pub(crate) mod add_coin;
pub(crate) mod apply;
pub mod archive;
pub mod cluster;
pub(crate) mod dispatch;
pub(crate) mod finalize;
pub(crate) mod restore;
pub(crate) mod rewind;
pub(crate) mod search;
pub mod testing;
pub(crate) mod verify;
pub mod view;
