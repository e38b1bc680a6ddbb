//! The cluster and its nodes: status, connection details, membership and draining.

pub(crate) mod admin;
pub mod connect_types;
pub mod drain;
pub(crate) mod known_nodes;
pub mod miner_addresses;
pub mod node_types;
pub(crate) mod public;
pub mod types;
