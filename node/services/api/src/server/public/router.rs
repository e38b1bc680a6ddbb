//! The public API's router.

use std::sync::Arc;

use axum::routing::get;
use axum::{Router, middleware};
use tower_http::CompressionLevel;
use tower_http::compression::CompressionLayer;

use super::guard::{self, Guard};
use crate::foundation::coins::Coins;
use crate::server::coin_routing::by_coin;
use crate::server::state::ApiState;
use crate::server::{endpoints, openapi};
use crate::{compatibility, health, metrics, site};

/// Builds the router for all coins. Paths without a coin prefix go to the default coin.
pub(super) fn router(coins: Arc<Coins>, states: Vec<(ApiState, Guard)>, miners: &Router) -> Router {
    let all = Vec::from_iter(states.iter().map(|(state, _)| state.compatibility.clone()));
    let routers = states.into_iter().map(|(state, guard)| {
        let (id, compatible) =
            (state.app.coin_id, compatibility::routes(&state.compatibility, &all));
        let miners = if id.is_default() { miners.clone() } else { Router::new() };
        (id, coin_router(state, guard, compatible, miners))
    });
    by_coin(coins, routers.collect())
}

/// Builds one coin's router, wrapped in the guard middleware.
fn coin_router(state: ApiState, guard: Guard, compatible: Router, miners: Router) -> Router {
    Router::new()
        .route("/", get(site::show))
        .route("/livez", get(health::probes::livez))
        .route("/readyz", get(health::probes::readyz))
        .route("/metrics", get(metrics::show))
        .route(openapi::PATH, get(openapi::show))
        .merge(endpoints::router())
        .merge(compatible.with_state(()))
        .layer(CompressionLayer::new().quality(CompressionLevel::Fastest))
        .merge(miners.with_state(()))
        .fallback(site::show)
        .method_not_allowed_fallback(endpoints::method_not_allowed)
        .layer(middleware::from_fn_with_state(Arc::new(guard), guard::guard))
        .with_state(state)
}
