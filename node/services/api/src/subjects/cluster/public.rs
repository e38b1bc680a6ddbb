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
use super::types::{ClusterStatus, Nodes};
use crate::auth::{Accounts, UserService};
use crate::foundation::transport::{header_text, is_public};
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
    // Behind an unlisted proxy, every visitor has a private address.
    let is_private_visitor = visitor.is_some_and(|visitor| is_private(visitor.ip()));
    if !is_private_visitor || has_public_name(&app, &parts, &status) {
        remove_private_hosts(&mut status);
    }
    let mut connect = Connect::new(&app.about, status);
    connect.links.main_site_url = known.main_site_url(&app);
    let name = app.branding_if_readable().await.map(|it| it.name);
    connect.pool_name = name.filter(|name| !name.is_empty()).or(connect.pool_name);
    Ok(Json(connect))
}

/// Returns whether the configuration or the request has a name for the pool on the internet.
fn has_public_name(app: &App, parts: &Parts, status: &ClusterStatus) -> bool {
    let accounts = parts.extensions.get::<UserService>().map(|service| &service.accounts);
    let nodes = status.nodes.iter().filter_map(|node| node.public.as_ref()).flat_map(|node| {
        let hosts = node.endpoints.iter().filter_map(|endpoint| endpoint.host.as_deref());
        hosts.chain(node.api_url.as_deref())
    });
    nodes
        .chain(app.about.main_site_url.as_deref())
        .chain(accounts.and_then(Accounts::site_url))
        .chain(header_text(&parts.headers, "host"))
        .any(is_public)
}
