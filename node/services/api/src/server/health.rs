//! The listener for probes and Prometheus. It serves plain HTTP, by default only on loopback.
//!
//! It has its own connection limit, ledger reads and timeouts, so public API traffic cannot starve
//! it. It has no rate limit, because only the operator's systems can reach it.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::{HeaderValue, Uri, header};
use axum::response::Response;
use axum::routing::get;
use prometheus::Registry;
use raftpool_ledger::Cluster;
use raftpool_ledger::coin::{Coin, CoinCluster, CoinId};
use tokio::sync::watch;
use tower_http::set_header::SetResponseHeaderLayer;

use super::coin_routing::{Unserved, by_coin};
use super::endpoints::method_not_allowed;
use super::listener::accept::{Acceptor, Listener, ListenerLimits};
use super::listener::serving::ConnectionTimeouts;
use crate::foundation::coins::Coins;
use crate::foundation::node::info::NodeInfoSource;
use crate::foundation::{Problem, Reader};
use crate::health::probes::{Checks, respond_livez, respond_readyz};
use crate::metrics::MetricsScraper;

/// There are few probes and scrapers, but a load balancer may open a connection per probe.
const LIMITS: ListenerLimits = ListenerLimits {
    connections_max: 128,
    connections_per_ip_max: 64,
    timeouts: ConnectionTimeouts {
        header_timeout: Duration::from_secs(5),
        connection_age_max: Duration::from_secs(60),
    },
    shutdown_timeout: Duration::from_secs(1),
    proxies: Vec::new(),
};
/// Maximum number of concurrent ledger reads.
const READS_MAX: usize = 4;

/// Dependencies of the health server.
pub struct HealthDeps {
    /// Used only for reads.
    pub cluster: Arc<dyn Cluster>,
    /// The supported coins, including the default coin.
    pub coins: Vec<HealthCoinDeps>,
    /// The coin of paths without a coin prefix.
    pub default_coin: Coin,
}

/// The sources of one coin's readiness and metrics.
pub struct HealthCoinDeps {
    pub id: CoinId,
    pub live: Arc<dyn NodeInfoSource>,
    /// The coin's metrics. The default coin's registry also holds the process-wide metrics.
    pub registry: Registry,
}

/// Failure to bind the probe listener.
#[derive(Debug, thiserror::Error)]
#[error("cannot listen on {address} for health probes")]
pub struct HealthError {
    pub address: SocketAddr,
    #[source]
    pub source: std::io::Error,
}

/// A running probe listener. Dropping it stops it immediately.
pub struct HealthServer(Listener);

#[derive(Clone)]
struct Health {
    checks: Arc<Checks>,
    scraped: MetricsScraper,
}

impl HealthServer {
    /// Binds `address` and starts serving.
    pub async fn start(address: SocketAddr, deps: HealthDeps) -> Result<Self, HealthError> {
        let (stop, _) = watch::channel(false);
        let listening =
            Listener::start(address, Acceptor::new(router(deps), None, LIMITS), stop).await;
        let listening = listening.map_err(|source| HealthError { address, source })?;
        tracing::info!(local_addr = %listening.local_addr(), "serving health and metrics");
        Ok(Self(listening))
    }

    pub fn local_addr(&self) -> SocketAddr {
        self.0.local_addr()
    }

    /// Stops the server. Afterwards it holds no reference to any [`NodeInfoSource`].
    pub async fn shutdown(self) {
        self.0.shutdown().await;
    }
}

/// As on the API's listener, `/api/v1/coins/{name}/readyz` reaches that coin's router.
fn router(deps: HealthDeps) -> Router {
    let HealthDeps { cluster, coins, default_coin } = deps;
    // Probes never pass `min_index`, so reads do not need to wait.
    let reader = Reader::new(cluster.clone(), READS_MAX, Duration::ZERO);
    let registries = coins.iter().map(|coin| (coin.id, coin.registry.clone()));
    let scraped = MetricsScraper::new(reader.clone(), &default_coin, registries.collect());
    let mut routers = BTreeMap::new();
    for HealthCoinDeps { id, live, .. } in coins {
        let own_reader = reader.for_cluster(&CoinCluster::wrap(cluster.clone(), id));
        let checks = Checks::new(cluster.clone(), live, own_reader);
        let health = Health { checks, scraped: scraped.clone() };
        routers.insert(id, coin_router(health));
    }
    let served = Coins::new(&reader, &default_coin, routers.keys().copied());
    by_coin(served, routers)
}

fn coin_router(health: Health) -> Router {
    let no_store = HeaderValue::from_static("no-store");
    Router::new()
        .route("/livez", get(livez))
        .route("/readyz", get(readyz))
        .route("/metrics", get(show_metrics))
        .fallback(unknown_path)
        .method_not_allowed_fallback(method_not_allowed)
        .layer(SetResponseHeaderLayer::if_not_present(header::CACHE_CONTROL, no_store))
        .with_state(health)
}

async fn livez(State(health): State<Health>, uri: Uri) -> Result<Response, Problem> {
    respond_livez(&health.checks, &uri)
}

async fn readyz(State(health): State<Health>, uri: Uri) -> Result<Response, Problem> {
    respond_readyz(&health.checks, &uri).await
}

async fn show_metrics(State(health): State<Health>) -> Result<Response, Problem> {
    health.scraped.text().await
}

async fn unknown_path(request: Request) -> Problem {
    let detail = "this listener serves only /livez, /readyz, /api/v1/coins/NAME/readyz and \
                  /metrics; the API has a separate listener";
    Unserved::of(&request)
        .unwrap_or_else(|| Problem::new(crate::foundation::problem::UNKNOWN_PATH, detail))
}
