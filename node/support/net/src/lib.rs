//! Networking that the node's components share. Start reading at [`http`].
//!
//! - [`http`] is the client for every outgoing HTTP request.
//! - [`tls`] configures TLS for that client and for the public listeners.
//! - [`proxy`] reads the header in which a load balancer reports a client's address.
//! - [`limit`] limits open connections, and groups addresses for this and other limits.
//! - [`ip`] tells private addresses from public ones.
//!
//! Connections between nodes use mutual TLS and gRPC instead; see `raftpool-raft`.
//!
//! # Invariants
//!
//! - [`http::NotSent`] proves that the server has received no byte of the request. Payments rely on
//!   this (guarantee P3), so every other failure is [`http::OutcomeUnknown`].
//! - A request that may have been sent is never repeated.
//! - A request goes only to the host in its URL: the client follows no redirects and uses no proxy.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

pub mod http;
pub mod ip;
pub mod limit;
pub mod proxy;
pub mod tls;
