//! Accounts, the panel and notices on real nodes: what only several processes, their files and their
//! deaths can show.

mod commands;
mod credentials;
pub(crate) mod mail;
mod notices;
pub(crate) mod scene;
mod secrecy;
mod sessions;
