//! The endpoint that lists how miners and browsers reach the nodes.

use axum::Json;
use axum::extract::State;

use super::connect_types::Connect;
use crate::http::app::App;
use crate::http::parameters::QueryParams;
use crate::http::problem::Problem;

/// Get the mining endpoints and API URL of every node, and external links.
///
/// This is live data that does not come from the ledger, so the response has no log index.
#[utoipa::path(
    get,
    path = "/api/v1/connect",
    tag = "pool",
    responses((status = 200, description = "Live data", body = Connect))
)]
pub(crate) async fn connect(
    State(app): State<App>,
    _: QueryParams,
) -> Result<Json<Connect>, Problem> {
    let mut connect = Connect::new(&app.about, app.control.status().await);
    let name = app.branding_if_readable().await.map(|it| it.name);
    connect.pool_name = name.filter(|name| !name.is_empty()).or(connect.pool_name);
    Ok(Json(connect))
}
