//! An authoritative name server that points the pool's domain at healthy nodes, without an external
//! service. Enabled by `[dns]`.
//!
//! It responds from memory, using the configured zone and the node statuses of the last second. It
//! never forwards a query, and serves only its own zone. It uses hickory's message types but
//! not its server, which accepts unlimited TCP connections and could exhaust the node's sockets.

mod announcement;
mod answer;
mod delegation;
mod limit;
mod members;
mod metrics;
mod server;
mod sockets;
mod zone;

pub(crate) use announcement::own_addresses;
pub use delegation::delegation_advice;
pub(crate) use members::{Host, Members};
pub(crate) use server::DnsServer;
pub use sockets::check_listen;
pub(crate) use zone::Zone;
