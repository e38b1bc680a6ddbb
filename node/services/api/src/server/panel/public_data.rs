//! Serves a miner's public data on the panel's listener, so that the panel can show a miner's page
//! with the site's own components. Only operators can read it there.

use axum::Router;
use axum::extract::Request;
use axum::http::{HeaderValue, header};
use axum::middleware::{self, Next};
use axum::response::Response;
use axum::routing::MethodFilter;
use raftpool_ledger::command::Role;

use crate::auth::Caller;
use crate::foundation::operation::Auth;
use crate::foundation::{App, DOWNLOAD_ARCHIVE_ROWS_MAX, Problem, Reader, endpoint, problem};
use crate::server::endpoints::ENDPOINTS;
use crate::server::state::ApiState;

/// Maximum number of concurrent downloads of one coin.
const DOWNLOADS_MAX: usize = 2;

const OF_MINER: &str = "/api/v1/miners/{address}";
/// What a miner's page reads about the pool.
const OF_POOL: [&str; 8] = [
    "/api/v1/coins",
    "/api/v1/connect",
    "/api/v1/events",
    "/api/v1/network",
    "/api/v1/nodes",
    "/api/v1/pool",
    "/api/v1/pool/block-counts",
    "/api/v1/reserve",
];

/// Returns the routes of one coin. They read with `reader`, so that visitors cannot delay them.
pub(super) fn router(state: &ApiState, reader: &Reader) -> Router {
    let endpoints = ENDPOINTS
        .iter()
        .filter(|row| row.method == MethodFilter::GET && row.description.auth == Auth::Anyone)
        .filter(|row| row.path.starts_with(OF_MINER) || OF_POOL.contains(&row.path));
    let app = App {
        reader: reader.clone(),
        downloads: reader.lane(DOWNLOADS_MAX).with_archive_budget(DOWNLOAD_ARCHIVE_ROWS_MAX),
        earnings: reader.clone(),
        ..state.app.clone()
    };
    let state = ApiState { app, ..state.clone() };
    endpoint::router(endpoints).route_layer(middleware::from_fn(require_role)).with_state(state)
}

async fn require_role(caller: Caller, request: Request, next: Next) -> Result<Response, Problem> {
    if caller.record.role() < Role::Viewer {
        return Err(Problem::new(problem::FORBIDDEN, "this operation requires the viewer role"));
    }
    let mut response = next.run(request).await;
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    Ok(response)
}
