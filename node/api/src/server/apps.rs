//! Builds the handler state for each coin.
//!
//! Caches and event streams are per coin. All limits are shared, so that a client cannot gain
//! requests, reads, streams or login attempts by switching coins.

use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;
use raftpool_ledger::coin::CoinCluster;
use tokio::sync::watch;

use super::connections::Connections;
use super::{ApiConfig, ApiError, ApiParts, CoinParts};
use crate::accounts::{Desk, Entrance};
use crate::app::App;
use crate::coins::Coins;
use crate::events::Hub;
use crate::health::Checks;
use crate::metrics::{HttpMetrics, PoolCollector, Scraped};
use crate::origins::Origins;
use crate::rates::Rates;
use crate::reading::Reader;
use crate::site::Site;
use crate::summary::PoolKept;

/// Maximum number of concurrent reads for owners. Each covers a few records.
const PRIVATE_READS_MAX: usize = 8;
/// Maximum number of concurrent reads for accounts. Each may cover many workers.
const ACCOUNT_READS_MAX: usize = 8;
/// Maximum number of concurrent reads of miners' earnings.
const EARNINGS_READS_MAX: usize = 4;
/// Maximum number of concurrent branding reads for pages.
const PAGE_READS_MAX: usize = 4;

/// State shared by all coins of a listener.
pub(super) struct Shared<'a> {
    config: &'a ApiConfig,
    parts: &'a ApiParts,
    stopped: watch::Receiver<bool>,
    pub(super) coins: Arc<Coins>,
    reader: Reader,
    private: Reader,
    downloads: Reader,
    earnings: Reader,
    pages: Reader,
    desk: Option<Desk>,
    scraped: Scraped,
    http_metrics: HttpMetrics,
    checks: Arc<Checks>,
    site: Arc<Site>,
    streams: Connections,
    rates: Option<Arc<Rates>>,
    proxies: Arc<[IpNet]>,
}

impl<'a> Shared<'a> {
    pub(super) fn new(
        config: &'a ApiConfig,
        parts: &'a ApiParts,
        stopped: watch::Receiver<bool>,
    ) -> Result<Self, ApiError> {
        let default = parts.coins.first().filter(|coin| coin.id.is_default());
        let default = default.ok_or(ApiError::NoDefaultCoin)?;
        let cluster = || Arc::clone(&parts.cluster);
        let index_timeout = Duration::from_millis(config.min_index_timeout_ms);
        let reader = Reader::new(cluster(), config.reads_max, index_timeout);
        let proxies: Arc<[IpNet]> = config.proxied_from.clone().into();
        let desk = parts.accounts.clone().map(|accounts| {
            Desk::new(
                accounts,
                Entrance::Public,
                cluster(),
                Arc::clone(&parts.clock),
                Arc::clone(&default.issuer),
                reader.lane(ACCOUNT_READS_MAX),
                Arc::clone(&proxies),
            )
        });
        let registries = parts.coins.iter().map(|it| (it.id, it.registry.clone()));
        let http_metrics = HttpMetrics::register(&default.registry);
        Ok(Self {
            config,
            parts,
            stopped,
            coins: Coins::new(&reader, parts.coins.iter().map(|coin| coin.id)),
            private: reader.lane(PRIVATE_READS_MAX),
            downloads: reader.lane(config.downloads_max),
            earnings: reader.lane(EARNINGS_READS_MAX),
            pages: reader.lane(PAGE_READS_MAX),
            desk,
            scraped: Scraped::new(reader.clone(), registries.collect()),
            http_metrics: http_metrics.map_err(ApiError::RegisterMetrics)?,
            checks: Checks::new(cluster(), Arc::clone(&default.live), reader.clone()),
            site: Arc::new(Site::new(parts.site.clone())),
            streams: Connections::new(config.event_streams_max, config.event_streams_per_ip_max),
            rates: Rates::new(config.requests_per_minute_per_ip_max).map(Arc::new),
            proxies,
            reader,
        })
    }

    /// Builds a coin's handler state, starts its event hub and registers its ledger metrics.
    pub(super) fn app(&self, coin: &CoinParts) -> Result<App, prometheus::Error> {
        let cluster = CoinCluster::of(Arc::clone(&self.parts.cluster), coin.id);
        let clock = Arc::clone(&self.parts.clock);
        let collector = PoolCollector::new(coin.id, &cluster, Arc::clone(&clock), &coin.live)?;
        coin.registry.register(Box::new(collector))?;
        let reader = self.reader.over(&cluster);
        let pool = Arc::new(PoolKept::default());
        let hub = Hub::start(
            reader.clone(),
            Arc::clone(&pool),
            Arc::clone(&coin.control),
            self.streams.clone(),
            format!("{}-{}", coin.live.node().build.version, self.site.version()),
            Duration::from_millis(self.config.event_stream_age_ms_max),
            self.stopped.clone(),
        );
        let desk = self.desk.as_ref();
        Ok(App {
            coin_id: coin.id,
            coins: Arc::clone(&self.coins),
            live: Arc::clone(&coin.live),
            control: Arc::clone(&coin.control),
            issuer: Arc::clone(&coin.issuer),
            private: self.private.over(&cluster),
            downloads: self.downloads.over(&cluster),
            earnings: self.earnings.over(&cluster),
            pages: self.pages.clone(),
            desk: desk.map(|desk| desk.for_coin(&cluster, &coin.issuer)),
            scraped: self.scraped.clone(),
            http_metrics: self.http_metrics.clone(),
            checks: self.checks.for_coin(Arc::clone(&coin.live), reader.clone()),
            hub,
            site: Arc::clone(&self.site),
            census: Arc::default(),
            weights: Arc::default(),
            pool,
            rates: self.rates.clone(),
            origins: Origins::new(self.config.cors_origins.clone()),
            proxies: Arc::clone(&self.proxies),
            about: Arc::new(coin.about.clone()),
            request_timeout: Duration::from_millis(self.config.request_timeout_ms),
            cluster,
            clock,
            reader,
        })
    }
}
