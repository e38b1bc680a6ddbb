//! State shared by the handlers. A handler that needs only one part extracts just that part.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::FromRef;
use ipnet::IpNet;
use raftpool_ledger::branding::Branding;
use raftpool_ledger::coin::{Coin, CoinId};
use raftpool_ledger::worker_state::OfflineAfter;
use raftpool_ledger::{Clock, Cluster};
use tokio::sync::watch;

use super::coins::Coins;
use super::issuer::TokenIssuer;
use super::node::control::ClusterControl;
use super::node::info::{NodeInfoSource, PoolMetadata};
use super::origins::Origins;
use super::problem::Problem;
use super::rate_limit::IpRateLimiter;
use super::reading::Reader;
use crate::auth::UserService;
use crate::blocks::weights::WeightsCache;
use crate::compatibility::ActivityCache;
use crate::events::Hub;
use crate::health::probes::Checks;
use crate::metrics::{HttpMetrics, MetricsScraper};
use crate::miners::stats::MinerStatsCache;
use crate::miners::totals::TotalsReader;
use crate::pool::summary::PoolCache;
use crate::site::Site;

/// Maximum time that a page waits for the branding.
const BRANDING_TIMEOUT: Duration = Duration::from_secs(1);

/// State shared by the handlers of one coin.
#[derive(Clone)]
pub(crate) struct App {
    pub(crate) coin_id: CoinId,
    pub(crate) coins: Arc<Coins>,
    pub(crate) cluster: Arc<dyn Cluster>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) live: Arc<dyn NodeInfoSource>,
    pub(crate) control: Arc<dyn ClusterControl>,
    pub(crate) issuer: Arc<dyn TokenIssuer>,
    pub(crate) reader: Reader,
    /// Reader for an owner's private data, which public reads cannot delay.
    pub(crate) private: Reader,
    /// Reader for downloads. They read many rows and delay only each other.
    pub(crate) downloads: Reader,
    /// Reader for miner earnings, which read many rows and must not delay the rest of a page.
    pub(crate) earnings: Reader,
    /// Reader for page branding. Pages are not rate-limited and must not delay the API.
    pub(crate) pages: Reader,
    /// `None` if accounts are disabled.
    pub(crate) account_service: Option<UserService>,
    /// Whether visitors get the metrics and the conditions of readiness.
    pub(crate) serves_diagnostics: bool,
    pub(crate) scraped: MetricsScraper,
    pub(crate) http_metrics: HttpMetrics,
    pub(crate) checks: Arc<Checks>,
    pub(crate) hub: Arc<Hub>,
    pub(crate) site: Arc<Site>,
    pub(crate) miner_stats: Arc<MinerStatsCache>,
    pub(crate) activity: Arc<ActivityCache>,
    pub(crate) weights: Arc<WeightsCache>,
    pub(crate) pool: Arc<PoolCache>,
    /// `None` if rate limiting is disabled.
    pub(crate) rates: Option<Arc<IpRateLimiter>>,
    pub(crate) origins: Origins,
    /// Networks of the trusted reverse proxies, which report the client's address.
    pub(crate) proxies: Arc<[IpNet]>,
    /// `None` if TLS is disabled.
    pub(crate) certificate_names: Option<watch::Receiver<Vec<String>>>,
    pub(crate) about: Arc<PoolMetadata>,
    pub(crate) request_timeout: Duration,
}

impl App {
    pub(crate) fn coin(&self) -> Result<&Coin, Problem> {
        self.coins.get(self.coin_id)
    }

    /// Returns the branding, or `None` if the ledger is slow or unreadable. For responses that must
    /// work regardless.
    pub(crate) async fn branding_if_readable(&self) -> Option<Branding> {
        let read = self.pages.read(None, |view| view.branding());
        let read = tokio::time::timeout(BRANDING_TIMEOUT, read).await.ok()?;
        Some(read.ok()?.value)
    }

    pub(crate) fn offline_after(&self) -> OfflineAfter {
        OfflineAfter::at_interval(self.control.share_interval_ms())
    }

    pub(crate) fn worker_totals(&self, min_index: Option<u64>) -> TotalsReader {
        self.miner_stats.totals(self.offline_after(), min_index)
    }
}

impl FromRef<App> for Arc<Checks> {
    fn from_ref(app: &App) -> Self {
        Arc::clone(&app.checks)
    }
}
