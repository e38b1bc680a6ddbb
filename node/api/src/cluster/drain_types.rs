//! Request and response types for draining a node.

use serde::{Deserialize, Serialize};

use crate::dto::enums::DrainPhaseName;

/// Response of `GET /admin/v1/node` and of the drain and undrain endpoints.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrainStatus {
    /// ID of the responding node.
    pub node_id: u64,
    /// Null if the node is not draining.
    pub drain_phase: Option<DrainPhaseName>,
    /// Start time of the current phase.
    pub since_ms: Option<u64>,
    /// Number of open miner connections.
    pub connections: u64,
    pub is_leader: bool,
    /// Whether the node is serving miners.
    pub serving: bool,
}

/// Request body for `POST /admin/v1/node/drain`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DrainRequest {
    pub author: String,
    /// Period over which miners are disconnected. Defaults to the configured value.
    #[serde(default)]
    pub over_ms: Option<u64>,
    /// Drain even if another member is draining or unreachable.
    #[serde(default)]
    pub is_forced: bool,
}

/// Request body for `POST /admin/v1/node/undrain`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UndrainRequest {
    pub author: String,
}
