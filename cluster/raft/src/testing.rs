//! Helpers for unit tests.

use std::path::PathBuf;
use std::sync::Arc;

use crate::{Identity, RaftNodeConfig};

pub(crate) const CLUSTER: [u8; 16] = [0xc1; 16];

pub(crate) fn identity(node_id: u64) -> Identity {
    Identity { cluster_id: CLUSTER, node_id }
}

/// Returns a configuration with default limits that ignores fatal errors.
pub(crate) fn config(directory: impl Into<PathBuf>, node_id: u64) -> RaftNodeConfig {
    RaftNodeConfig::new(directory, identity(node_id), Arc::new(|_| {}))
}
