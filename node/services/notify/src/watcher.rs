//! Monitors the workers of all accounts that can be notified.
//!
//! Periods in which the pool may have been at fault never count against a worker. Every node follows
//! the health verdict of each coin, so a new leader continues where the previous one stopped, and
//! one coin's outage neither raises nor delays another's alerts.

mod account;
mod availability;
mod series;

pub use raftpool_health::Mining;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::coin::CoinId;
use raftpool_ledger::notifications::FINDINGS_MAX;
use raftpool_ledger::worker_state::OfflineAfter;
use tokio::time::timeout;

use self::availability::Availability;
use crate::detector::SPAN_MS;
use crate::{NotifyError, Service};

const VERDICT_TIMEOUT: Duration = Duration::from_secs(30);
/// Number of accounts listed per read.
const PAGE_SIZE: usize = 200;

/// Detects problems with workers and groups, and their recovery.
pub struct Watcher {
    service: Arc<Service>,
    coins: BTreeMap<CoinId, CoinWatcher>,
}

/// Watches the workers of one coin.
struct CoinWatcher {
    coin: CoinId,
    /// The service, scoped to this coin.
    service: Service,
    availability: Availability,
    /// The span in which the series were last evaluated.
    evaluated_span: u64,
}

/// Worker counts from one poll.
#[derive(Clone, Copy, Default)]
struct Counts {
    watched: i64,
    /// Includes banned workers.
    offline: i64,
}

/// State shared by all accounts during one poll.
#[derive(Clone, Copy)]
struct PollContext {
    now_ms: u64,
    /// Start of the period that counts against workers, or `None` while the pool may be at fault.
    healthy_since_ms: Option<u64>,
    /// Whether to evaluate the series, which happens once per span while the pool is healthy.
    is_new_span: bool,
    /// Start of the outage that is in progress or has just ended.
    outage_since_ms: Option<u64>,
    offline: OfflineAfter,
}

impl Watcher {
    /// Creates a watcher with no knowledge of the time before its first poll.
    pub fn new(service: Arc<Service>) -> Self {
        Self { service, coins: BTreeMap::new() }
    }

    /// Records every coin's verdict. The leader also checks the workers, and proposes only changes.
    ///
    /// # Errors
    ///
    /// Returns the first error; the other coins are still checked.
    pub async fn poll(&mut self) -> Result<(), NotifyError> {
        let coins = self.service.coins().await?;
        let (mut total, mut result) = (Counts::default(), Ok(()));
        for coin in coins {
            let coin = coin.params.id;
            let watcher = self.coins.entry(coin).or_insert_with(|| CoinWatcher {
                coin,
                service: self.service.for_coin(coin),
                availability: Availability::default(),
                evaluated_span: 0,
            });
            match watcher.poll().await {
                Ok(counts) => total.add(counts),
                Err(error) => result = result.and(Err(error)),
            }
        }
        result?;
        self.service.metrics.watched_workers.set(total.watched);
        self.service.metrics.offline_workers.set(total.offline);
        Ok(())
    }
}

impl Counts {
    fn add(&mut self, other: Self) {
        self.watched += other.watched;
        self.offline += other.offline;
    }
}

impl CoinWatcher {
    async fn poll(&mut self) -> Result<Counts, NotifyError> {
        let mining = timeout(VERDICT_TIMEOUT, self.service.host.mining(self.coin)).await;
        let now_ms = self.service.read(|_, now_ms| Ok(now_ms)).await?;
        self.availability.record(mining.unwrap_or(Mining::Unknown), now_ms);
        let Some(term) = self.service.term() else {
            return Ok(Counts::default());
        };
        let poll = self.begin(now_ms).await?;
        let (mut after, mut counts, mut findings) = (None, Counts::default(), Vec::new());
        loop {
            let page = self.service.read(move |view, _| view.subscribers(after, PAGE_SIZE)).await?;
            if page.is_empty() {
                break;
            }
            for (user, settings) in page {
                after = Some(user.id);
                let reading = self
                    .service
                    .read(move |view, _| account::examine(view, &user, settings.expose(), poll));
                let (found, workers) = reading.await?;
                counts.add(workers);
                findings.extend(found);
                if findings.len() >= FINDINGS_MAX {
                    self.service.raise(term, &findings).await?;
                    findings.clear();
                }
            }
        }
        self.service.raise(term, &findings).await?;
        if poll.is_new_span {
            self.evaluated_span = now_ms / SPAN_MS;
        }
        Ok(counts)
    }

    async fn begin(&self, now_ms: u64) -> Result<PollContext, NotifyError> {
        self.service.cluster.linearize().await?;
        let availability = self.availability;
        let healthy_since_ms = availability.healthy_since_ms();
        let outage_since_ms =
            self.service.read(move |view, _| availability.outage_since_ms(view)).await?;
        Ok(PollContext {
            now_ms,
            healthy_since_ms,
            is_new_span: healthy_since_ms.is_some() && now_ms / SPAN_MS != self.evaluated_span,
            outage_since_ms,
            offline: OfflineAfter::at_interval(self.service.host.share_interval_ms(self.coin)),
        })
    }
}
