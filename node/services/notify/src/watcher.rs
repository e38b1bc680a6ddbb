//! Monitors the workers of all accounts that can be notified.
//!
//! Periods in which the pool may have been at fault never count against a worker: before this node
//! became leader, without a quorum, and during a pool-wide slump. Slumps are tracked per coin, so
//! one coin's outage neither raises nor delays another's alerts.

mod account;
mod pool;
mod series;

use std::collections::BTreeMap;
use std::sync::Arc;

use raftpool_ledger::coin::CoinId;
use raftpool_ledger::notifications::FINDINGS_MAX;
use raftpool_ledger::worker_state::OfflineAfter;

use crate::detector::SPAN_MS;
use crate::{NotifyError, Service};

/// Time allowed for miners to reconnect after the pool recovers.
const GRACE_MS: u64 = 600_000;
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
    /// The term, and the time since which the pool has been healthy in it.
    healthy: Option<(u64, u64)>,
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
    /// Whether a span has ended since the last poll.
    is_new_span: bool,
    /// Start of the most recent pool-wide slump.
    slump_ms: Option<u64>,
    offline: OfflineAfter,
}

impl Watcher {
    /// Creates a watcher with no knowledge of the time before its first poll.
    pub fn new(service: Arc<Service>) -> Self {
        Self { service, coins: BTreeMap::new() }
    }

    /// Checks every coin once and proposes only changes. Only acts on the leader.
    ///
    /// # Errors
    ///
    /// Returns the first error; the other coins are still checked.
    pub async fn poll(&mut self) -> Result<(), NotifyError> {
        let Some(term) = self.service.term() else {
            return Ok(());
        };
        let coins = self.service.coins().await;
        // Time during which the ledger is unreadable does not count against workers.
        let coins = coins.inspect_err(|_| self.coins.clear())?;
        let (mut total, mut result) = (Counts::default(), Ok(()));
        for coin in coins {
            let coin = coin.params.id;
            let watcher = self.coins.entry(coin).or_insert_with(|| CoinWatcher {
                coin,
                service: self.service.for_coin(coin),
                healthy: None,
                evaluated_span: 0,
            });
            match watcher.poll(term).await {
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
    async fn poll(&mut self, term: u64) -> Result<Counts, NotifyError> {
        let poll = self.begin(term).await?;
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
                    .read(move |view, _| account::examine(view, &user, &settings, poll));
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
        self.evaluated_span = poll.now_ms / SPAN_MS;
        Ok(counts)
    }

    async fn begin(&mut self, term: u64) -> Result<PollContext, NotifyError> {
        let healthy = self.healthy.take();
        self.service.cluster.linearize().await?;
        let reading = self.service.read(|view, now_ms| Ok((pool::examine(view, now_ms)?, now_ms)));
        let (pool, now_ms) = reading.await?;
        let since_ms = match healthy {
            Some((healthy_term, since_ms)) if healthy_term == term && !pool.is_in_slump => since_ms,
            _ => now_ms,
        };
        self.healthy = Some((term, since_ms));
        Ok(PollContext {
            now_ms,
            healthy_since_ms: (now_ms >= since_ms + GRACE_MS).then_some(since_ms),
            is_new_span: now_ms / SPAN_MS != self.evaluated_span,
            slump_ms: pool.slump_ms,
            offline: OfflineAfter::at_interval(self.service.host.share_interval_ms(self.coin)),
        })
    }
}
