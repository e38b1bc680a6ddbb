//! The public list of the cluster's nodes.

use axum::Json;
use axum::extract::State;

use super::types::Nodes;
use crate::http::app::App;
use crate::http::parameters::QueryParams;
use crate::http::problem::Problem;

/// List the nodes of the cluster.
///
/// This is live data that does not come from the ledger, so the response has no log index.
#[utoipa::path(
    get,
    path = "/api/v1/nodes",
    tag = "nodes",
    responses((status = 200, description = "Live data", body = Nodes))
)]
pub(crate) async fn nodes(State(app): State<App>, _: QueryParams) -> Result<Json<Nodes>, Problem> {
    Ok(Json(app.control.status().await.into()))
}
