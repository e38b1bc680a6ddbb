//! Builds the handler state for each coin.
//!
//! Caches and event streams are per coin. All limits are shared, so that a client cannot gain
//! requests, reads, streams or login attempts by switching coins.

use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;
use raftpool_ledger::coin::CoinCluster;
use raftpool_net::limit::ConnectionLimiter;
use tokio::sync::watch;

use super::guard::Guard;
use super::{ApiConfig, ApiDeps, ApiError, CoinDeps};
use crate::auth::{ListenerKind, UserService};
use crate::compatibility::CoinState;
use crate::events::Hub;
use crate::foundation::coins::Coins;
use crate::foundation::origins::Origins;
use crate::foundation::rate_limit::IpRateLimiter;
use crate::foundation::throttle::Throttle;
use crate::foundation::{ARCHIVE_ROWS_MAX, App, DOWNLOAD_ARCHIVE_ROWS_MAX, Reader};
use crate::health::probes::Checks;
use crate::metrics::{HttpMetrics, MetricsScraper, PoolCollector};
use crate::miners::stats::MinerStatsCache;
use crate::owners::Owners;
use crate::pool::summary::PoolCache;
use crate::server::state::ApiState;
use crate::site::Site;

/// Maximum number of concurrent reads for owners. Each covers a few records.
const PRIVATE_READS_MAX: usize = 8;
/// Maximum number of concurrent reads for accounts. Each may cover many workers.
const ACCOUNT_READS_MAX: usize = 8;
/// Maximum number of concurrent reads for the charts, earnings and downloads of accounts.
const ACCOUNT_REPORTS_MAX: usize = 4;
/// Maximum number of concurrent reads of miners' earnings.
const EARNINGS_READS_MAX: usize = 4;
/// Maximum number of concurrent branding reads for pages.
const PAGE_READS_MAX: usize = 4;
/// Maximum number of concurrent reads for readiness probes, and for scrapes.
const MONITORING_READS_MAX: usize = 4;

/// State shared by all coins of a listener.
pub(super) struct Shared<'a> {
    config: &'a ApiConfig,
    deps: &'a ApiDeps,
    stopped: watch::Receiver<bool>,
    pub(super) coins: Arc<Coins>,
    reader: Reader,
    /// A load balancer takes the miners away from a node whose probes wait behind visitors.
    probes: Reader,
    private: Reader,
    downloads: Reader,
    account_reports: Reader,
    earnings: Reader,
    pages: Reader,
    account_service: Option<UserService>,
    scraper: MetricsScraper,
    http_metrics: HttpMetrics,
    site: Arc<Site>,
    streams: ConnectionLimiter,
    rate_limiter: Option<Arc<IpRateLimiter>>,
    origins: Origins,
    proxies: Arc<[IpNet]>,
}

impl<'a> Shared<'a> {
    pub(super) fn new(
        config: &'a ApiConfig,
        deps: &'a ApiDeps,
        stopped: watch::Receiver<bool>,
    ) -> Result<Self, ApiError> {
        let default = deps.coins.first().filter(|coin| coin.id.is_default());
        let default = default.ok_or(ApiError::NoDefaultCoin)?;
        let cluster = || Arc::clone(&deps.cluster);
        let index_timeout = Duration::from_millis(config.min_index_timeout_ms);
        let reader = Reader::new(cluster(), config.reads_max, index_timeout);
        let reader = reader.with_archive_budget(ARCHIVE_ROWS_MAX);
        let probes = reader.lane(MONITORING_READS_MAX);
        let scrapes = reader.lane(MONITORING_READS_MAX);
        let live = Arc::clone(&default.live);
        let throttle = Throttle::new(move || live.is_slow_to_commit());
        let reader = reader.with_throttle(Arc::new(throttle));
        let account_service = deps.accounts.clone().map(|accounts| {
            UserService::new(
                accounts,
                ListenerKind::Public,
                cluster(),
                Arc::clone(&deps.clock),
                Arc::clone(&default.issuer),
                reader.lane(ACCOUNT_READS_MAX).with_archive_budget(DOWNLOAD_ARCHIVE_ROWS_MAX),
            )
        });
        let registries = deps.coins.iter().map(|it| (it.id, it.registry.clone()));
        let http_metrics = HttpMetrics::register(&default.registry);
        Ok(Self {
            config,
            deps,
            stopped,
            coins: Coins::new(&reader, &deps.default_coin, deps.coins.iter().map(|coin| coin.id)),
            private: reader.lane(PRIVATE_READS_MAX),
            downloads: reader
                .lane(config.downloads_max)
                .with_archive_budget(DOWNLOAD_ARCHIVE_ROWS_MAX),
            account_reports: reader
                .lane(ACCOUNT_REPORTS_MAX)
                .with_archive_budget(DOWNLOAD_ARCHIVE_ROWS_MAX),
            earnings: reader.lane(EARNINGS_READS_MAX),
            pages: reader.lane(PAGE_READS_MAX),
            account_service,
            scraper: MetricsScraper::new(scrapes, &deps.default_coin, registries.collect()),
            http_metrics: http_metrics.map_err(ApiError::RegisterMetrics)?,
            probes,
            site: Arc::new(Site::new(deps.site.clone(), &deps.default_coin)),
            streams: ConnectionLimiter::new(
                config.event_streams_max,
                config.event_streams_per_ip_max,
            ),
            rate_limiter: IpRateLimiter::new(config.requests_per_minute_per_ip_max).map(Arc::new),
            origins: Origins::new(config.cors_origins.clone()),
            proxies: config.proxied_from.clone().into(),
            reader,
        })
    }

    /// Builds a coin's handler state, starts its event hub and registers its ledger metrics.
    pub(super) fn for_coin(&self, coin: &CoinDeps) -> Result<(ApiState, Guard), prometheus::Error> {
        let app = self.app(coin);
        let collector =
            PoolCollector::new(coin.id, &app.cluster, Arc::clone(&app.clock), &coin.live)?;
        coin.registry.register(Box::new(collector))?;
        let pool = Arc::new(PoolCache::default());
        let farms = Arc::default();
        let hub = Hub::start(
            &app,
            Arc::clone(&pool),
            Arc::clone(&farms),
            self.streams.clone(),
            format!("{}-{}", coin.live.node().build.version, self.site.version()),
            Duration::from_millis(self.config.event_stream_age_ms_max),
            self.stopped.clone(),
        );
        let guard = Guard {
            app: app.clone(),
            nodes: Arc::clone(&hub.known_nodes),
            account_service: self
                .account_service
                .as_ref()
                .map(|it| it.for_coin(&app.cluster, &coin.issuer)),
            http_metrics: self.http_metrics.clone(),
            rates: self.rate_limiter.clone(),
            origins: self.origins.clone(),
            proxies: Arc::clone(&self.proxies),
            request_timeout: Duration::from_millis(self.config.request_timeout_ms),
        };
        let miner_stats = Arc::new(MinerStatsCache::new(&farms));
        let state = ApiState {
            checks: Checks::new(
                Arc::clone(&app.cluster),
                Arc::clone(&coin.live),
                self.probes.for_cluster(&app.cluster),
            ),
            compatibility: CoinState {
                app: app.clone(),
                miner_stats: Arc::clone(&miner_stats),
                pool: Arc::clone(&pool),
                activity: Arc::default(),
                counts: Arc::default(),
            },
            nodes: Arc::clone(&hub.known_nodes),
            owners: self.owners(coin, &app, &hub),
            scraper: self.scraper.clone(),
            site: Arc::clone(&self.site),
            groups: Arc::default(),
            weights: Arc::default(),
            app,
            hub,
            farms,
            miner_stats,
            pool,
        };
        Ok((state, guard))
    }

    fn app(&self, coin: &CoinDeps) -> App {
        let cluster = CoinCluster::wrap(Arc::clone(&self.deps.cluster), coin.id);
        App {
            coin_id: coin.id,
            coins: Arc::clone(&self.coins),
            clock: Arc::clone(&self.deps.clock),
            live: Arc::clone(&coin.live),
            control: Arc::clone(&coin.control),
            reader: self.reader.for_cluster(&cluster),
            downloads: self.downloads.for_cluster(&cluster),
            account_reports: self.account_reports.for_cluster(&cluster),
            earnings: self.earnings.for_cluster(&cluster),
            pages: self.pages.clone(),
            serves_diagnostics: self.config.serves_diagnostics,
            about: Arc::new(coin.about.clone()),
            cluster,
        }
    }

    fn owners(&self, coin: &CoinDeps, app: &App, hub: &Hub) -> Owners {
        Owners {
            coin_id: coin.id,
            coins: Arc::clone(&self.coins),
            cluster: Arc::clone(&app.cluster),
            clock: Arc::clone(&app.clock),
            issuer: Arc::clone(&coin.issuer),
            reader: self.private.for_cluster(&app.cluster),
            accounts: self.deps.accounts.clone(),
            nodes: Arc::clone(&hub.known_nodes),
            main_site_url: coin.about.main_site_url.clone(),
            origins: self.origins.clone(),
            certificate_names: self.deps.tls.as_ref().map(|tls| tls.names.clone()),
        }
    }
}
