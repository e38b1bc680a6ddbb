//! Routes `/api/v1/coins/{name}/REST` and `/admin/v1/coins/{name}/REST` to that coin's router.
//!
//! The prefix is removed before any route, guard or role check sees the request, so each of them
//! treats it exactly like the same request for the default coin.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::Uri;
use axum::middleware::{self, Next};
use axum::response::Response;
use hyper::service::Service;
use hyper_util::service::TowerToHyperService;
use raftpool_ledger::coin::CoinId;

use crate::foundation::Problem;
use crate::foundation::coins::Coins;
use crate::foundation::paths::{API_ROOTS, split_page};

/// The only per-coin endpoint outside the API roots.
const READYZ: &str = "/readyz";

/// The error for a request whose coin is not served. The default coin's router returns it after its
/// own access checks and rate limit.
#[derive(Clone)]
pub(crate) struct Unserved(pub(crate) Problem);

struct Routers {
    coins: Arc<Coins>,
    by_id: BTreeMap<CoinId, Router>,
}

impl Unserved {
    pub(crate) fn of(request: &Request) -> Option<Problem> {
        let unserved = request.extensions().get::<Self>();
        unserved.map(|Self(problem)| problem.clone())
    }
}

/// Combines the routers of all coins. Paths without a coin go to the default coin's router.
pub(crate) fn by_coin(coins: Arc<Coins>, by_id: BTreeMap<CoinId, Router>) -> Router {
    let default = by_id.get(&CoinId::DEFAULT).cloned().unwrap_or_default();
    let routers = Arc::new(Routers { coins, by_id });
    Router::new().fallback_service(default).layer(middleware::from_fn_with_state(routers, dispatch))
}

async fn dispatch(
    State(routers): State<Arc<Routers>>,
    mut request: Request,
    next: Next,
) -> Response {
    let Some((name, uri)) = split(request.uri()) else {
        return next.run(request).await;
    };
    let router = match routers.coins.resolve(&name, min_index(&uri)).await {
        Ok(id) => routers.by_id.get(&id).cloned().unwrap_or_default(),
        Err(problem) => {
            request.extensions_mut().insert(Unserved(problem));
            return next.run(request).await;
        }
    };
    *request.uri_mut() = uri;
    let responding = TowerToHyperService::new(router).call(request);
    let Ok(response) = responding.await;
    response
}

/// Returns the coin name and the URI without the coin prefix. The authority is kept because the
/// panel checks it.
fn split(uri: &Uri) -> Option<(String, Uri)> {
    let path = uri.path();
    let root = API_ROOTS.into_iter().find(|root| path.starts_with(*root))?;
    let (name, rest) = split_page(&path[root.len()..])?;
    let root = if rest == READYZ { "" } else { root };
    let target = match uri.query() {
        Some(query) => format!("{root}{rest}?{query}"),
        None => format!("{root}{rest}"),
    };
    let mut parts = uri.clone().into_parts();
    parts.path_and_query = Some(target.parse().ok()?);
    Some((name.to_owned(), Uri::from_parts(parts).ok()?))
}

/// Parses `min_index`, so that a client that has seen a new coin on another node does not get a 404
/// from a lagging one. Invalid values are left for the handler to report.
fn min_index(uri: &Uri) -> Option<u64> {
    let mut pairs = uri.query()?.split('&');
    let value = pairs.find_map(|pair| pair.strip_prefix("min_index="))?;
    value.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn split_strips_one_prefix_and_keeps_authority_and_query() {
        let removed = |uri: &str| {
            let (name, uri) = split(&uri.parse().unwrap())?;
            Some(format!("{name} {uri}"))
        };
        for (uri, expected) in [
            ("/api/v1/coins/a/pool?x=1", Some("a /api/v1/pool?x=1")),
            ("/api/v1/coins/a/readyz?verbose", Some("a /readyz?verbose")),
            ("/api/v1/coins/a/coins/b/x", Some("a /api/v1/coins/b/x")),
            ("/api/v1/coins/a", Some("a /api/v1")),
            ("https://h/admin/v1/coins/a/status", Some("a https://h/admin/v1/status")),
            ("/api/v1/coins", None),
            ("/api/v1/coins//pool", None),
            ("/api/v10/coins/a/pool", None),
            ("/coins/a/blocks", None),
        ] {
            assert_eq!(removed(uri).as_deref(), expected, "{uri}");
        }
    }
}
