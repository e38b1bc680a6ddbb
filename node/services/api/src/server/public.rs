//! The API server: accepts connections within limits, serves them and shuts down gracefully.

mod apps;
pub(crate) mod guard;
mod main_site;
mod router;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use ipnet::IpNet;
use prometheus::Registry;
use raftpool_ledger::coin::{Coin, CoinId};
use raftpool_ledger::{Clock, Cluster};
use tokio::sync::watch;

use super::listener::accept::{Acceptor, Listener, ListenerLimits};
use super::listener::https;
use super::listener::serving::ConnectionTimeouts;
use super::listener::tls::{ApiTls, TlsPort};
use super::state::ApiState;
use crate::auth::Accounts;
use crate::foundation::issuer::TokenIssuer;
use crate::foundation::node::control::ClusterControl;
use crate::foundation::node::info::{NodeInfoSource, PoolMetadata};
use crate::site::SiteFile;
use apps::Shared;

/// The API's listen addresses and limits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiConfig {
    /// Listen address. Port 0 picks a free port.
    pub listen: SocketAddr,
    /// Additional listen addresses.
    pub additional_listen: Vec<SocketAddr>,
    /// Whether `/metrics` and the conditions of `/readyz` are served.
    pub serves_diagnostics: bool,
    /// Maximum number of open connections. Another one evicts an idle one, or is closed immediately.
    pub connections_max: usize,
    /// Maximum number of open connections per IP address. An unlisted proxy counts as one address.
    pub connections_per_ip_max: usize,
    /// Maximum number of concurrent ledger reads.
    pub reads_max: usize,
    /// Maximum number of concurrent CSV downloads, in addition to `reads_max`.
    pub downloads_max: usize,
    /// Maximum duration of a request.
    pub request_timeout_ms: u64,
    /// Maximum time for a client to send the request headers.
    pub header_timeout_ms: u64,
    /// Maximum age of a connection. It is closed after its current request.
    pub connection_age_ms_max: u64,
    /// Maximum time to wait for `min_index`.
    pub min_index_timeout_ms: u64,
    /// Origins that may read the API, or "*" for all.
    pub cors_origins: Vec<String>,
    /// Networks of trusted proxies. Their `X-Forwarded-For` header determines the client's address,
    /// and the per-IP connection limit does not apply to them.
    pub proxied_from: Vec<IpNet>,
    /// Maximum requests per minute under `/api` from one IP address, with a burst of half that. 0
    /// means unlimited.
    pub requests_per_minute_per_ip_max: u32,
    /// Maximum number of open event streams. Each also counts as a connection.
    pub event_streams_max: usize,
    /// Maximum number of open event streams per IP address.
    pub event_streams_per_ip_max: usize,
    /// Maximum age of an event stream.
    pub event_stream_age_ms_max: u64,
    /// Maximum time that a shutdown waits for in-flight requests.
    pub shutdown_timeout_ms: u64,
}

impl ApiConfig {
    /// Returns the default limits, which suit a public listener on a small machine.
    pub fn new(listen: SocketAddr) -> Self {
        Self {
            listen,
            additional_listen: Vec::new(),
            serves_diagnostics: false,
            connections_max: 1024,
            connections_per_ip_max: 256,
            reads_max: 16,
            downloads_max: 2,
            request_timeout_ms: 5_000,
            header_timeout_ms: 10_000,
            connection_age_ms_max: 300_000,
            min_index_timeout_ms: 300,
            cors_origins: vec!["*".into()],
            proxied_from: Vec::new(),
            requests_per_minute_per_ip_max: 600,
            event_streams_max: 6_000,
            event_streams_per_ip_max: 32,
            event_stream_age_ms_max: 3_600_000,
            shutdown_timeout_ms: 3_000,
        }
    }

    fn limits(&self) -> ListenerLimits {
        ListenerLimits {
            connections_max: self.connections_max,
            connections_per_ip_max: self.connections_per_ip_max,
            timeouts: ConnectionTimeouts {
                header_timeout: Duration::from_millis(self.header_timeout_ms),
                connection_age_max: Duration::from_millis(self.connection_age_ms_max),
            },
            shutdown_timeout: Duration::from_millis(self.shutdown_timeout_ms),
            proxies: self.proxied_from.clone(),
        }
    }
}

/// The API's dependencies.
pub struct ApiDeps {
    /// Used for reads and to propose owners' changes.
    pub cluster: Arc<dyn Cluster>,
    /// Wall-clock time, used to compute ages.
    pub clock: Arc<dyn Clock>,
    /// The coins, starting with the default coin. Each is served as soon as it is in the ledger.
    pub coins: Vec<CoinDeps>,
    /// The coin of paths without a coin prefix.
    pub default_coin: Coin,
    /// The dashboard's files. Empty if the dashboard was not built.
    pub site: Vec<SiteFile>,
    /// Routes for miners, served alongside the API's own.
    ///
    /// The request extensions contain the remote address as `ConnectInfo<SocketAddr>`, and
    /// `Scheme::HTTPS` if the request used TLS. A handler owns any connection that it upgrades: the
    /// API's limits and shutdown no longer apply to it, and it moves to the runtime that uses it.
    pub miners: Router,
    /// TLS settings, or `None` to disable TLS. Plain HTTP is still served on the same port.
    pub tls: Option<ApiTls>,
    /// Account support, or `None` to disable accounts.
    pub accounts: Option<Accounts>,
}

/// The API's dependencies for one coin.
pub struct CoinDeps {
    pub id: CoinId,
    /// Live state of the running process.
    pub live: Arc<dyn NodeInfoSource>,
    /// The other nodes' status for this coin.
    pub control: Arc<dyn ClusterControl>,
    /// Provides randomness and validates addresses and signatures.
    pub issuer: Arc<dyn TokenIssuer>,
    /// The operator's description of the pool.
    pub about: PoolMetadata,
    /// The coin's metrics, to which the API adds its own. The default coin's registry also holds
    /// the process metrics.
    pub registry: Registry,
}

/// An error while starting the API.
#[derive(Debug, thiserror::Error)]
pub enum ApiError {
    #[error("cannot start the API: the first coin must be the default coin")]
    NoDefaultCoin,
    #[error("cannot listen on {address} for the API")]
    Listen {
        address: SocketAddr,
        #[source]
        source: std::io::Error,
    },
    /// The registry already has metrics with these names.
    #[error("cannot register the API metrics")]
    RegisterMetrics(#[source] prometheus::Error),
}

/// A running API server. Dropping it aborts it; [`ApiServer::shutdown`] stops it gracefully.
pub struct ApiServer {
    first: Listener,
    others: Vec<Listener>,
    /// Each coin's handler state, with which the admin panel serves a miner's public data.
    pub(crate) states: Vec<ApiState>,
}

impl ApiServer {
    /// Binds the listeners and starts serving on the current runtime.
    ///
    /// # Errors
    ///
    /// Fails if an address cannot be bound, the first coin is not the default coin, or a registry
    /// already has the API's metrics.
    pub async fn start(config: ApiConfig, deps: ApiDeps) -> Result<Self, ApiError> {
        let (stop, stopped) = watch::channel(false);
        let tls = deps.tls.clone();
        let (mut router, states) = build_router(&config, deps, stopped)?;
        if let Some(tls) = &tls {
            router = https::with_https_policy(router, tls, &config.proxied_from);
        }
        let port = tls.map(|tls| TlsPort::new(tls.certificate));
        let acceptor = Acceptor::new(router, port, config.limits());
        let listen = async |address| {
            let listener = Listener::start(address, acceptor.clone(), stop.clone()).await;
            let listener = listener.map_err(|source| ApiError::Listen { address, source })?;
            tracing::info!(local_addr = %listener.local_addr(), "serving the API");
            Ok::<_, ApiError>(listener)
        };
        let first = listen(config.listen).await?;
        let mut others = Vec::new();
        for address in &config.additional_listen {
            others.push(listen(*address).await?);
        }
        Ok(Self { first, others, states })
    }

    /// Returns the primary listen address.
    pub fn local_addr(&self) -> SocketAddr {
        self.first.local_addr()
    }

    pub fn additional_addresses(&self) -> Vec<SocketAddr> {
        self.others.iter().map(Listener::local_addr).collect()
    }

    /// Stops listening and waits up to the configured timeout for in-flight requests. Afterwards
    /// the server holds no references to its dependencies.
    pub async fn shutdown(self) {
        // The listeners share one stop signal, so they all shut down concurrently.
        self.first.shutdown().await;
        for other in self.others {
            other.shutdown().await;
        }
    }
}

fn build_router(
    config: &ApiConfig,
    deps: ApiDeps,
    stopped: watch::Receiver<bool>,
) -> Result<(Router, Vec<ApiState>), ApiError> {
    let shared = Shared::new(config, &deps, stopped)?;
    let built: Result<Vec<_>, _> = deps.coins.iter().map(|coin| shared.for_coin(coin)).collect();
    let built = built.map_err(ApiError::RegisterMetrics)?;
    let states = built.iter().map(|(state, _)| state.clone()).collect();
    Ok((router::router(Arc::clone(&shared.coins), built, &deps.miners), states))
}
