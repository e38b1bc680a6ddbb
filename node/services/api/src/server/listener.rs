//! Accepts and serves the connections of any listener.

pub(crate) mod accept;
mod client;
mod event_stream;
mod http2;
pub(crate) mod https;
mod idle;
mod requests;
pub(crate) mod serving;
mod socket;
pub(crate) mod tls;
