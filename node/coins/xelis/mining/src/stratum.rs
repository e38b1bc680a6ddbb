//! The stratum protocol: newline-delimited JSON.

pub(crate) mod messages;
pub(crate) mod sent_jobs;
mod session;

pub(crate) use session::Session;
