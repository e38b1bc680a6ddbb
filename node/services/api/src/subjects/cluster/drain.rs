//! Taking this node out of service and back.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::{Extension, Json};
use raftpool_ledger::cluster::BoxFuture;
use serde::{Deserialize, Serialize};

use crate::foundation::admin::{AdminResult, Author, Peer};
use crate::foundation::dto::enums::DrainPhaseName;
use crate::foundation::{JsonBody, Problem, QueryParams, parse_body, problem};

/// Drains and undrains the node that receives the request.
pub trait DrainControl: Send + Sync + 'static {
    /// Starts draining, spreading miner disconnects across the period `over`, and returns the
    /// current status without waiting. A drain that is already in progress continues unchanged.
    /// The node stays drained after a restart.
    ///
    /// # Errors
    ///
    /// Returns the reason if the drain is rejected.
    fn drain(
        &self,
        over: Option<Duration>,
        is_forced: bool,
    ) -> BoxFuture<'_, Result<DrainStatus, String>>;

    /// Resumes service. Does nothing if the node is not draining.
    fn undrain(&self) -> BoxFuture<'_, DrainStatus>;

    fn status(&self) -> DrainStatus;
}

/// Response of `GET /admin/v1/node` and of the drain and undrain endpoints.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrainStatus {
    /// ID of the responding node.
    pub node_id: u64,
    /// Null if the node is not draining.
    pub drain_phase: Option<DrainPhaseName>,
    /// Whether the node would start drained. A drain that the node began itself ends at a restart.
    #[serde(default)]
    pub outlasts_restart: bool,
    /// Start time of the current phase.
    pub since_ms: Option<u64>,
    /// Number of open miner connections.
    pub connections: u64,
    pub is_leader: bool,
    /// Whether the node is serving miners.
    pub serving: bool,
    /// Why the node rejects miners apart from a drain, for each coin whose miners it rejects.
    pub rejection_reasons: Vec<String>,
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

/// Maximum duration of a drain: one day.
const OVER_MS_MAX: u64 = 86_400_000;

pub(crate) async fn status(
    State(control): State<Arc<dyn DrainControl>>,
    _: QueryParams,
) -> AdminResult<Json<DrainStatus>> {
    Ok(Json(control.status()))
}

pub(crate) async fn drain(
    State(control): State<Arc<dyn DrainControl>>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<DrainRequest>,
) -> AdminResult<Json<DrainStatus>> {
    let DrainRequest { author, over_ms, is_forced } = parse_body(body)?;
    let Author { name, uid, .. } = Author::without_reason(author, peer)?;
    if over_ms.is_some_and(|over_ms| over_ms > OVER_MS_MAX) {
        let detail = format!("over_ms must be at most {OVER_MS_MAX} (1 day)");
        return Err(Problem::new(problem::BAD_BODY, detail));
    }
    tracing::info!(author = name, uid, over_ms, is_forced, "drain requested");
    let over = over_ms.map(Duration::from_millis);
    let drained = control.drain(over, is_forced).await;
    drained.map(Json).map_err(|reason| {
        tracing::info!(author = name, uid, reason, "drain request rejected");
        Problem::new(problem::DRAIN_REJECTED, reason)
    })
}

pub(crate) async fn undrain(
    State(control): State<Arc<dyn DrainControl>>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<UndrainRequest>,
) -> AdminResult<Json<DrainStatus>> {
    let UndrainRequest { author } = parse_body(body)?;
    let Author { name, uid, .. } = Author::without_reason(author, peer)?;
    tracing::info!(author = name, uid, "end of drain requested");
    Ok(Json(control.undrain().await))
}
