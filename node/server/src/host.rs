//! The node's host: its addresses, files, disk space, limits, Unix user and systemd service.

pub mod addresses;
pub mod disk;
pub mod files;
pub mod key_file;
pub mod open_files;
pub mod service;
pub mod unix_user;
