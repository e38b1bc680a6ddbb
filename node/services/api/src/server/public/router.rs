//! The public API's router.

use std::sync::Arc;

use axum::routing::get;
use axum::{Router, middleware};
use tower_http::CompressionLevel;
use tower_http::compression::CompressionLayer;

use super::guard;
use crate::foundation::app::App;
use crate::foundation::coins::Coins;
use crate::server::coin_routing::by_coin;
use crate::server::{endpoints, openapi};
use crate::{compatibility, health, metrics, site};

/// Builds the router for all coins. Paths without a coin prefix go to the default coin.
pub(crate) fn router(coins: Arc<Coins>, apps: &[App], miners: &Router) -> Router {
    let routers = apps.iter().map(|app| {
        let compatible = compatibility::routes(app, apps);
        let miners = if app.coin_id.is_default() { miners.clone() } else { Router::new() };
        (app.coin_id, coin_router(app.clone(), compatible, miners))
    });
    let routers = routers.collect();
    by_coin(coins, routers)
}

/// Builds one coin's router, wrapped in the guard middleware.
fn coin_router(app: App, compatible: Router<App>, miners: Router) -> Router {
    Router::new()
        .route("/", get(site::show))
        .route("/livez", get(health::probes::livez))
        .route("/readyz", get(health::probes::readyz))
        .route("/metrics", get(metrics::show))
        .route(openapi::PATH, get(openapi::show))
        .merge(endpoints::router())
        .merge(compatible)
        .layer(CompressionLayer::new().quality(CompressionLevel::Fastest))
        .merge(miners.with_state(()))
        .fallback(site::show)
        .method_not_allowed_fallback(endpoints::method_not_allowed)
        .layer(middleware::from_fn_with_state(app.clone(), guard::guard))
        .with_state(app)
}
