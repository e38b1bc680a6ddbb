//! The read APIs of Miningcore and xelis-pool, so that listings and apps keep working after a switch.
//!
//! Field names and units are those of the originals. A value that Raftpool does not have is omitted.
//! The paths are not in the OpenAPI document, because other projects define them.

mod charts;
mod history;
mod miningcore;
mod overview;
mod paging;
mod privacy;
mod values;
mod xelis_pool;

use std::sync::Arc;

use axum::Router;
use axum::routing::MethodRouter;

use crate::app::App;
use crate::coins::Coins;

/// The paths of both APIs: Miningcore's for all coins, and xelis-pool's for the router's own coin.
pub(crate) fn routes(coins: &Arc<Coins>, apps: &[App]) -> Router<App> {
    miningcore::routes(coins, apps).merge(router_of(xelis_pool::routes()))
}

/// The originals also accept each path with a trailing slash.
fn router_of<S: Clone + Send + Sync + 'static>(
    routes: impl IntoIterator<Item = (String, MethodRouter<S>)>,
) -> Router<S> {
    let routes = routes.into_iter();
    routes.fold(Router::new(), |router, (path, handler)| {
        router.route(&format!("{path}/"), handler.clone()).route(&path, handler)
    })
}

/// Whether a path belongs to xelis-pool's API, the only one that is not below `/api/`.
pub(crate) fn is_xelis_pool_path(path: &str) -> bool {
    let first_segment = path.split('/').nth(1);
    matches!(first_segment, Some("stats" | "ministats" | "info" | "ping"))
}
