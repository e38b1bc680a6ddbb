//! The stratum protocol: newline-delimited JSON.

pub(crate) mod messages;
mod session;

pub(crate) use session::Session;
