//! Taking this node out of service and back.

use std::time::Duration;

use axum::extract::State;
use axum::routing::{get, post};
use axum::{Extension, Json, Router};

use super::drain_types::{DrainRequest, DrainStatus, UndrainRequest};
use crate::admin::body::{AdminResult, JsonBody, parse_body};
use crate::admin::changes::{Admin, Author, Peer};
use crate::http::parameters::QueryParams;
use crate::http::problem::{self, Problem};
use crate::paths;

/// Maximum duration of a drain: one day.
const OVER_MS_MAX: u64 = 86_400_000;

pub(crate) fn router() -> Router<Admin> {
    Router::new()
        .route(paths::NODE.path(), get(status))
        .route(paths::DRAIN.path(), post(drain))
        .route(paths::UNDRAIN.path(), post(undrain))
}

/// `GET /admin/v1/node`
async fn status(State(admin): State<Admin>, _: QueryParams) -> AdminResult<Json<DrainStatus>> {
    Ok(Json(admin.drain.status()))
}

/// `POST /admin/v1/node/drain`
async fn drain(
    State(admin): State<Admin>,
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
    let drained = admin.drain.drain(over, is_forced).await;
    drained.map(Json).map_err(|reason| {
        tracing::info!(author = name, uid, reason, "drain request rejected");
        Problem::new(problem::DRAIN_REJECTED, reason)
    })
}

/// `POST /admin/v1/node/undrain`
async fn undrain(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<UndrainRequest>,
) -> AdminResult<Json<DrainStatus>> {
    let UndrainRequest { author } = parse_body(body)?;
    let Author { name, uid, .. } = Author::without_reason(author, peer)?;
    tracing::info!(author = name, uid, "end of drain requested");
    Ok(Json(admin.drain.undrain()))
}
