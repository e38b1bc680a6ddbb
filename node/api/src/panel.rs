//! The admin panel: the operators' side in a browser, on a listener of its own.
//!
//! It serves the handlers of the [admin socket](crate::admin) that `rights` lists, to accounts with a
//! role. `guard` has what holds before anybody is logged in. A change has the session's account as its
//! author, and the ledger judges session and role once more at its place in the log.
//!
//! What may surprise: without a majority nobody can tell whether a session has ended, so the panel
//! shows nothing then. The socket does.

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

/// Most open connections, and those of one address.
const CONNECTIONS_MAX: usize = 256;
const CONNECTIONS_PER_IP_MAX: usize = 64;
/// Most reads at the same time for operators, and as many for whoever tries to log in.
const READS_MAX: usize = 8;
/// Longest time a shutdown waits for requests that are under way.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(3);
const PATIENCE: Patience = Patience {
    header_timeout: Duration::from_secs(10),
    connection_age_max: Duration::from_secs(300),
};

/// What the panel serves from.
pub struct PanelParts<'a> {
    /// The admin socket, whose handlers it shares.
    pub admin: &'a AdminServer,
    /// The files of the dashboard.
    pub site: Vec<SiteFile>,
    /// How it speaks TLS; `None`: it does not.
    pub tls: Option<ApiTls>,
}

/// A running panel. Dropping it ends it at once; [`PanelServer::shutdown`] ends it gently.
pub struct PanelServer {
    listening: Listening,
}

impl PanelServer {
    /// Starts to listen and serve.
    ///
    /// # Errors
    /// When the configuration does not pass [`PanelConfig::check`], accounts are off, or the address
    /// cannot be listened on.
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

    /// Where it listens.
    pub fn local_addr(&self) -> SocketAddr {
        self.listening.local_addr()
    }

    /// Stops listening, lets the requests that are under way finish in time, and ends.
    pub async fn shutdown(self) {
        self.listening.shutdown().await;
    }
}

/// The coins share the rate limit, the login throttles and the read turns.
fn make_router(config: &PanelConfig, parts: &PanelParts<'_>) -> Result<Router, PanelError> {
    let admins = &parts.admin.admins;
    let default = admins.first().ok_or(PanelError::AccountsOff)?;
    // Browsers must not keep the command line waiting.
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
