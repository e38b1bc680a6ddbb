//! The stratum dialect: lines of JSON.

pub(crate) mod messages;
mod session;

pub(crate) use session::Session;
