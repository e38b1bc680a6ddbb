//! Accepts and serves the connections of any listener.

pub(crate) mod accept;
mod client;
mod http2;
pub(crate) mod https;
pub(crate) mod serving;
pub(crate) mod tls;
