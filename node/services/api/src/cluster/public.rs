//! The public lists of the cluster's nodes, and of how miners and browsers reach them.

use axum::Json;
use axum::extract::State;

use super::connect_types::Connect;
use super::types::Nodes;
use crate::http::app::App;
use crate::http::main_site;
use crate::http::parameters::QueryParams;
use crate::http::problem::Problem;

pub(crate) async fn nodes(State(app): State<App>, _: QueryParams) -> Result<Json<Nodes>, Problem> {
    Ok(Json(app.hub.public_nodes(app.control.status().await)))
}

pub(crate) async fn connect(
    State(app): State<App>,
    _: QueryParams,
) -> Result<Json<Connect>, Problem> {
    let mut connect = Connect::new(&app.about, app.control.status().await);
    connect.links.main_site_url = main_site::url(&app);
    let name = app.branding_if_readable().await.map(|it| it.name);
    connect.pool_name = name.filter(|name| !name.is_empty()).or(connect.pool_name);
    Ok(Json(connect))
}
