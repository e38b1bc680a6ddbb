//! The daemon's HTTP routes.

use std::sync::Arc;

use axum::{
    Router,
    body::Bytes,
    extract::{ConnectInfo, DefaultBodyLimit, State, WebSocketUpgrade},
    response::Response,
    routing::get,
};

use super::{Daemon, getwork, subscriptions};
use crate::{net::Connection, rpc::handle_http};

/// Maximum size of a request body.
const BODY_LIMIT_BYTES: usize = 256 * 1_024;

pub(crate) fn router(daemon: Arc<Daemon>) -> Router {
    Router::new()
        .route("/json_rpc", get(handle_websocket).post(handle_rpc))
        .route("/getwork/{address}/{worker}", get(getwork::connect))
        .layer(DefaultBodyLimit::max(BODY_LIMIT_BYTES))
        .with_state(daemon)
}

async fn handle_rpc(
    State(daemon): State<Arc<Daemon>>,
    ConnectInfo(connection): ConnectInfo<Connection>,
    body: Bytes,
) -> Response {
    handle_http(&*daemon, &connection, &body).await
}

async fn handle_websocket(
    State(daemon): State<Arc<Daemon>>,
    upgrade: WebSocketUpgrade,
) -> Response {
    upgrade.on_upgrade(move |socket| subscriptions::run(daemon, socket))
}
