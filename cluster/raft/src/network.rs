//! The peer transport: gRPC over mutual TLS.
//!
//! openraft sends requests through `client`, and `service` handles incoming ones. Every call has
//! its own deadline, uses the channel for its peer and purpose, and carries an envelope that
//! identifies the caller and the target.

pub(crate) mod enrollment;
pub(crate) mod outdated;
pub(crate) mod peer_rpc;

mod dial;

mod channels;

mod client;

mod envelope;

mod gate;

mod listener;

mod stream;

mod compression;

mod service;

pub(crate) mod snapshot;

mod convert;

mod pipeline;

mod progress;

mod transport;

#[cfg(test)]
pub(crate) mod tests;

pub use channels::PeerRpcError;
pub(crate) use channels::{CONNECT_TIMEOUT, Channels, Method, Purpose};
pub(crate) use client::Network;
pub(crate) use compression::COMPRESSED_PROTOCOL;
pub(crate) use convert::{checkpoint_messages, checkpoints_of, member_message, member_of};
pub(crate) use dial::Dialer;
pub use dial::{InvalidAddress, PeerAddress, ResolvePeerError, resolve_peer};
pub(crate) use envelope::ANY_NODE;
pub(crate) use listener::{Listener, bind};
pub(crate) use peer::peer_client::PeerClient;
pub(crate) use pipeline::Sent;
pub(crate) use service::Service;
pub use transport::{Connection, Incoming, Transport};

/// The generated messages and service; see `peer.proto` for each field.
#[allow(clippy::too_many_lines)]
pub(crate) mod peer {
    tonic::include_proto!("raftpool.peer.v1");
}

/// Maximum message size. Entries are sent in batches of about 64 KiB, but a single command can be 8
/// MiB.
pub(crate) const MESSAGE_BYTES_MAX: usize = 16 << 20;
