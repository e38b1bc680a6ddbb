//! The public lists of the cluster's nodes, and of how miners and browsers reach them.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::Json;
use axum::extract::{ConnectInfo, State};
use axum::http::request::Parts;
use raftpool_net::ip::is_private;

use super::connect_types::Connect;
use super::known_nodes::KnownNodes;
use super::miner_addresses::remove_private_hosts;
use super::types::Nodes;
use crate::foundation::{App, Problem, QueryParams};

pub(crate) async fn nodes(
    app: App,
    State(known): State<Arc<KnownNodes>>,
    _: QueryParams,
) -> Result<Json<Nodes>, Problem> {
    Ok(Json(known.public_nodes(app.control.status().await)))
}

pub(crate) async fn connect(
    app: App,
    State(known): State<Arc<KnownNodes>>,
    parts: Parts,
    _: QueryParams,
) -> Result<Json<Connect>, Problem> {
    let mut status = app.control.status().await;
    let visitor = parts.extensions.get::<ConnectInfo<SocketAddr>>();
    if !visitor.is_some_and(|visitor| is_private(visitor.ip())) {
        remove_private_hosts(&mut status);
    }
    let mut connect = Connect::new(&app.about, status);
    connect.links.main_site_url = known.main_site_url(&app);
    let name = app.branding_if_readable().await.map(|it| it.name);
    connect.pool_name = name.filter(|name| !name.is_empty()).or(connect.pool_name);
    Ok(Json(connect))
}
