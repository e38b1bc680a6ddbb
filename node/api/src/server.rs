//! The listener: accepts connections within limits, serves them, and ends them in time.

pub(crate) mod accept;
mod apps;
mod client;
pub(crate) mod connections;
mod http2;
pub(crate) mod https;
mod proxy_header;
pub(crate) mod serving;
pub(crate) mod tls;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use ipnet::IpNet;
use prometheus::Registry;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::{Clock, Cluster};
use tokio::sync::watch;

use crate::accounts::Accounts;
use crate::control::ClusterControl;
use crate::facts::{About, LiveFacts};
use crate::issuer::TokenIssuer;
use crate::router;
use crate::site::SiteFile;
use accept::{Bounds, Door, Listening};
use apps::Shared;
use serving::Patience;
use tls::TlsPort;

pub use tls::ApiTls;

/// Limits of the API; none of them changes what is answered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiConfig {
    /// Where to listen; port 0 picks a free one.
    pub listen: SocketAddr,
    /// Further addresses for the same.
    pub listen_also: Vec<SocketAddr>,
    /// Most open connections; more are closed at once.
    pub connections_max: usize,
    /// Most open connections of one address; a proxy in front needs as many as it opens.
    pub connections_per_ip_max: usize,
    /// Most reads of the ledger at the same time.
    pub reads_max: usize,
    /// Most tables that are made at the same time, beside those reads.
    pub downloads_max: usize,
    /// Longest time for one request.
    pub request_timeout_ms: u64,
    /// Longest time a client may take to send the head of a request.
    pub header_timeout_ms: u64,
    /// Longest life of a connection; it is closed after the request it is in.
    pub connection_age_ms_max: u64,
    /// Longest time `min_index` waits.
    pub min_index_timeout_ms: u64,
    /// Sites whose pages may read the API: origins, or "*" for all.
    pub cors_origins: Vec<String>,
    /// Networks of the proxies in front: the visitor's address is what they say it is
    /// (`X-Forwarded-For`), and they may open as many connections as there may be.
    pub proxied_from: Vec<IpNet>,
    /// Most requests under `/api` of one address in a minute, half of which may come at once; 0: no
    /// limit.
    pub requests_per_minute_per_ip_max: u32,
    /// Most open streams of events; each is a connection as well.
    pub event_streams_max: usize,
    /// Most open streams of events of one address.
    pub event_streams_per_ip_max: usize,
    /// Longest life of a stream of events.
    pub event_stream_age_ms_max: u64,
    /// Longest time a shutdown waits for requests that are under way.
    pub shutdown_timeout_ms: u64,
}

impl ApiConfig {
    /// The limits for a public listener on a small machine.
    pub fn new(listen: SocketAddr) -> Self {
        Self {
            listen,
            listen_also: Vec::new(),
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

    fn bounds(&self) -> Bounds {
        Bounds {
            connections_max: self.connections_max,
            connections_per_ip_max: self.connections_per_ip_max,
            patience: Patience {
                header_timeout: Duration::from_millis(self.header_timeout_ms),
                connection_age_max: Duration::from_millis(self.connection_age_ms_max),
            },
            shutdown_timeout: Duration::from_millis(self.shutdown_timeout_ms),
            proxies: self.proxied_from.clone(),
        }
    }
}

/// What the API serves from.
pub struct ApiParts {
    /// The cluster; read, and asked to book what owners of addresses change.
    pub cluster: Arc<dyn Cluster>,
    /// Wall-clock time, for ages.
    pub clock: Arc<dyn Clock>,
    /// The coins, beginning with the default coin. Each is served from the moment the ledger has it.
    pub coins: Vec<CoinParts>,
    /// The files of the dashboard, with their paths; none when it was not built.
    pub site: Vec<SiteFile>,
    /// Paths for miners, which are served beside the API's own. A handler finds the remote
    /// address as `ConnectInfo<SocketAddr>`, and `Scheme::HTTPS` among the extensions of what came
    /// over TLS; a connection it upgrades is its own from then on: neither the limits of the API nor
    /// its shutdown concern it.
    pub miners: Router,
    /// How it speaks TLS, beside plain HTTP on the same port; `None`: it does not.
    pub tls: Option<ApiTls>,
    /// What accounts are served with; `None`: they are off.
    pub accounts: Option<Accounts>,
}

/// What the API serves one coin from.
pub struct CoinParts {
    /// The coin.
    pub id: CoinId,
    /// What only the running process knows.
    pub live: Arc<dyn LiveFacts>,
    /// What is known of the other nodes, as far as it concerns this coin.
    pub control: Arc<dyn ClusterControl>,
    /// Randomness, addresses and signatures.
    pub issuer: Arc<dyn TokenIssuer>,
    /// What the operator says of the pool.
    pub about: About,
    /// The coin's metrics, to which the API adds its own. The default coin's are those of the process.
    pub registry: Registry,
}

/// Why the API did not start.
#[derive(Debug, thiserror::Error)]
pub enum ApiError {
    /// The list of coins is wrong.
    #[error("cannot start the API: the first coin must be the default coin")]
    NoDefaultCoin,
    /// The address cannot be listened on.
    #[error("cannot listen on {address} for the API")]
    Listen {
        /// The address.
        address: SocketAddr,
        /// What the system said.
        #[source]
        source: std::io::Error,
    },
    /// The registry has metrics of these names already.
    #[error("cannot register the API metrics")]
    RegisterMetrics(#[source] prometheus::Error),
    /// The cryptographic library does not do what TLS needs.
    #[error("cannot set up TLS")]
    Tls(#[source] tokio_rustls::rustls::Error),
}

/// A running API. Dropping it ends it at once; [`ApiServer::shutdown`] ends it gently.
pub struct ApiServer {
    first: Listening,
    others: Vec<Listening>,
}

impl ApiServer {
    /// Starts to listen and serve.
    ///
    /// # Errors
    /// When the address cannot be listened on, the first coin is not the default coin, or a registry
    /// has these metrics already.
    pub async fn start(config: ApiConfig, mut parts: ApiParts) -> Result<Self, ApiError> {
        let (stop, stopped) = watch::channel(false);
        let tls = parts.tls.take();
        let mut router = make_router(&config, parts, stopped)?;
        if let Some(tls) = &tls {
            router = https::lead(router, tls, &config.proxied_from);
        }
        let port = tls.map(|tls| TlsPort::new(tls.certificate)).transpose();
        let port = port.map_err(ApiError::Tls)?;
        let door = Door::new(router, port, config.bounds());
        let listen = async |address| {
            let listening = Listening::start(address, door.clone(), stop.clone()).await;
            let listening = listening.map_err(|source| ApiError::Listen { address, source })?;
            tracing::info!(local_addr = %listening.local_addr(), "serving the API");
            Ok::<_, ApiError>(listening)
        };
        let first = listen(config.listen).await?;
        let mut others = Vec::new();
        for address in &config.listen_also {
            others.push(listen(*address).await?);
        }
        Ok(Self { first, others })
    }

    /// Where it listens first of all.
    pub fn local_addr(&self) -> SocketAddr {
        self.first.local_addr()
    }

    /// Where it listens as well.
    pub fn further_addresses(&self) -> Vec<SocketAddr> {
        self.others.iter().map(Listening::local_addr).collect()
    }

    /// Stops listening, lets the requests that are under way finish within the configured time,
    /// and ends. After that nothing here holds on to the facts.
    pub async fn shutdown(self) {
        // Told to one, it is told to all; so they end at the same time.
        self.first.shutdown().await;
        for other in self.others {
            other.shutdown().await;
        }
    }
}

fn make_router(
    config: &ApiConfig,
    parts: ApiParts,
    stopped: watch::Receiver<bool>,
) -> Result<Router, ApiError> {
    let shared = Shared::new(config, &parts, stopped)?;
    let apps: Result<Vec<_>, _> = parts.coins.iter().map(|coin| shared.app(coin)).collect();
    let apps = apps.map_err(ApiError::RegisterMetrics)?;
    let coins = Arc::clone(&shared.coins);
    Ok(router::router(coins, apps, &parts.miners))
}
