//! Accounts, the panel and notices on real nodes: what only several processes, their files and their
//! deaths can show.

mod commands;
mod mail;
mod notices;
mod scene;
mod secrecy;
mod sessions;
