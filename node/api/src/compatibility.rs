//! Implements the read APIs of Miningcore and xelis-pool, so that pool listings and apps keep
//! working after a migration.
//!
//! Field names and units match the originals. Values that Raftpool does not have are omitted. The
//! paths are not in the OpenAPI document, because other projects define them.

mod activity;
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

pub(crate) use self::activity::ActivityCache;
use crate::coins::Coins;
use crate::http::app::App;

/// Returns the routes of both APIs: Miningcore's for all coins, and xelis-pool's if XELIS is the
/// default coin.
pub(crate) fn routes(coins: &Arc<Coins>, apps: &[App]) -> Router<App> {
    let routes = miningcore::routes(coins, apps);
    match coins.default.params.is_implicit() {
        true => routes.merge(router_of(xelis_pool::routes())),
        false => routes,
    }
}

/// Builds a router that also accepts each path with a trailing slash, as the originals do.
fn router_of<S: Clone + Send + Sync + 'static>(
    routes: impl IntoIterator<Item = (String, MethodRouter<S>)>,
) -> Router<S> {
    let routes = routes.into_iter();
    routes.fold(Router::new(), |router, (path, handler)| {
        router.route(&format!("{path}/"), handler.clone()).route(&path, handler)
    })
}

/// Returns whether a path belongs to xelis-pool's API, the only one that is not under `/api/`.
pub(crate) fn is_xelis_pool_path(path: &str) -> bool {
    let first_segment = path.split('/').nth(1);
    matches!(first_segment, Some("stats" | "ministats" | "info" | "ping"))
}
