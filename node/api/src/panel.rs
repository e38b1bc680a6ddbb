//! The admin panel: a browser interface for operators, on its own listener.
//!
//! It serves the [admin socket](crate::admin) handlers that `permissions` lists to accounts with a
//! role. `guard` contains the checks that precede authentication. The session's account is the
//! author of each change, and the ledger checks the session and role again when it applies the
//! command.
//!
//! Without a majority, a node cannot tell whether a session has ended, so the panel is unavailable.
//! The admin socket keeps working.

mod coin_health;
mod config;
mod document;
mod gauges;
mod guard;
mod health;
mod rights;
mod routes;
mod runbooks;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::{Router, middleware};
use tokio::sync::watch;

use crate::accounts::{Desk, Entrance};
use crate::admin::AdminServer;
use crate::coins::by_coin;
use crate::server::accept::{Bounds, Door, Listening};
use crate::server::serving::Patience;
use crate::server::tls::TlsPort;
use crate::server::{ApiTls, https};
use crate::site::{Site, SiteFile};
use guard::Guard;

pub use coin_health::judge_coins;
pub use config::{PanelConfig, PanelError};
pub use document::openapi_json;
pub(crate) use health::public_health;
pub use health::{JOBS_FAULT, PRICE_FAULT, PRICE_SOURCE_FAULT, TEST_MODE_FAULT, findings, judge};
pub use runbooks::ALERTS;

/// Maximum number of open connections, in total and per IP address.
const CONNECTIONS_MAX: usize = 256;
const CONNECTIONS_PER_IP_MAX: usize = 64;
/// Maximum number of concurrent reads for operators. Login attempts have a separate limit of the
/// same size.
const READS_MAX: usize = 8;
/// Maximum time that a shutdown waits for in-flight requests.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(3);
const PATIENCE: Patience = Patience {
    header_timeout: Duration::from_secs(10),
    connection_age_max: Duration::from_secs(300),
};

/// The panel's dependencies.
pub struct PanelParts<'a> {
    /// The admin socket, whose handlers the panel shares.
    pub admin: &'a AdminServer,
    /// The dashboard's files.
    pub site: Vec<SiteFile>,
    /// TLS settings, or `None` for plain HTTP.
    pub tls: Option<ApiTls>,
}

/// A running panel. Dropping it aborts it; [`PanelServer::shutdown`] stops it gracefully.
pub struct PanelServer {
    listening: Listening,
}

impl PanelServer {
    /// Binds the listener and starts serving.
    ///
    /// # Errors
    ///
    /// Fails if the configuration does not pass [`PanelConfig::check`], accounts are disabled, or
    /// the address cannot be bound.
    pub async fn start(config: PanelConfig, parts: PanelParts<'_>) -> Result<Self, PanelError> {
        config.check(parts.tls.is_some())?;
        let router = make_router(&config, &parts)?;
        let port = parts.tls.map(|tls| TlsPort::new(tls.certificate));
        let bounds = Bounds {
            connections_max: CONNECTIONS_MAX,
            connections_per_ip_max: CONNECTIONS_PER_IP_MAX,
            patience: PATIENCE,
            shutdown_timeout: SHUTDOWN_TIMEOUT,
            proxies: config.proxied_from.clone(),
        };
        let door = Door::new(router, port.transpose().map_err(PanelError::Tls)?, bounds);
        let door = door.only_from(config.peers());
        let address = config.listen;
        let listening = Listening::start(address, door, watch::Sender::new(false)).await;
        let listening = listening.map_err(|source| PanelError::Listen { address, source })?;
        tracing::info!(local_addr = %listening.local_addr(), "serving the admin panel");
        Ok(Self { listening })
    }

    pub fn local_addr(&self) -> SocketAddr {
        self.listening.local_addr()
    }

    /// Stops listening and waits a limited time for in-flight requests to finish.
    pub async fn shutdown(self) {
        self.listening.shutdown().await;
    }
}

/// Builds the router. All coins share the rate limit, the login throttles and the read permits.
fn make_router(config: &PanelConfig, parts: &PanelParts<'_>) -> Result<Router, PanelError> {
    let admins = &parts.admin.admins;
    let default = admins.first().ok_or(PanelError::AccountsOff)?;
    // A separate lane keeps browsers from delaying the command line.
    let reader = default.reader.lane(READS_MAX);
    let desk = Desk::new(
        default.accounts.clone().ok_or(PanelError::AccountsOff)?,
        Entrance::Panel,
        Arc::clone(&default.cluster),
        Arc::clone(&default.clock),
        Arc::clone(&default.issuer),
        reader.lane(READS_MAX),
        config.proxied_from.clone().into(),
    );
    let guard = Arc::new(Guard::new(config)?);
    let site = Arc::new(Site::new(parts.site.clone()));
    let routers = admins.iter().cloned().map(|mut admin| {
        admin.reader = reader.over(&admin.cluster);
        let (id, desk) = (admin.coin_id, desk.for_coin(&admin.cluster, &admin.issuer));
        let mut router = routes::router(admin, Arc::clone(&site));
        if let Some(tls) = &parts.tls {
            router = https::lead(router, tls, &config.proxied_from);
        }
        let guard = middleware::from_fn_with_state((Arc::clone(&guard), desk), guard::guard);
        (id, router.layer(guard))
    });
    Ok(by_coin(Arc::clone(&default.coins), routers.collect()))
}
