//! Looks at the workers of all accounts that can be reached.
//!
//! Time in which the pool may have been at fault is held against nobody: that before this node led,
//! without a majority, and in a slump of the whole pool. Each coin has slumps of its own, so one
//! coin's outage neither raises nor delays the alerts of another.

mod account;
mod pool;
mod series;

use std::collections::BTreeMap;
use std::sync::Arc;

use raftpool_ledger::coin::CoinId;
use raftpool_ledger::notices::FINDINGS_MAX;
use raftpool_ledger::worker_state::OfflineAfter;

use crate::judge::SPAN_MS;
use crate::{Obstacle, Service};

/// How long miners get to find the pool again.
const GRACE_MS: u64 = 600_000;
/// Accounts that are listed in one read.
const PAGE: usize = 200;

/// Finds workers and groups in trouble, and when that is over.
pub struct Watcher {
    service: Arc<Service>,
    coins: BTreeMap<CoinId, CoinWatcher>,
}

/// Watches the workers of one coin.
struct CoinWatcher {
    coin: CoinId,
    /// Reads and proposes for that coin.
    service: Service,
    /// The term, and since when in it all has been well with the pool.
    calm: Option<(u64, u64)>,
    /// The span in which series were judged last.
    judged_span: u64,
}

/// The workers that one check has seen.
#[derive(Clone, Copy, Default)]
struct Counts {
    watched: i64,
    /// Including banned ones.
    offline: i64,
}

/// What holds for all accounts in one look.
#[derive(Clone, Copy)]
struct Look {
    now_ms: u64,
    /// Since when workers answer for themselves; none while they do not.
    calm_since_ms: Option<u64>,
    /// Whether a span has ended since the last look.
    is_thorough: bool,
    /// When the newest slump of the pool began.
    slump_ms: Option<u64>,
    offline: OfflineAfter,
}

impl Watcher {
    /// One that knows nothing of the time before its first look.
    pub fn new(service: Arc<Service>) -> Self {
        Self { service, coins: BTreeMap::new() }
    }

    /// Checks every coin once, if this node leads. Proposes only what is news.
    ///
    /// # Errors
    /// The first [`Obstacle`]; the other coins are still checked.
    pub async fn look(&mut self) -> Result<(), Obstacle> {
        let Some(term) = self.service.term() else {
            return Ok(());
        };
        let coins = self.service.coins().await;
        // Time without a readable ledger counts against no worker.
        let coins = coins.inspect_err(|_| self.coins.clear())?;
        let (mut total, mut result) = (Counts::default(), Ok(()));
        for coin in coins {
            let coin = coin.params.id;
            let watcher = self.coins.entry(coin).or_insert_with(|| CoinWatcher {
                coin,
                service: self.service.for_coin(coin),
                calm: None,
                judged_span: 0,
            });
            match watcher.look(term).await {
                Ok(counts) => total.add(counts),
                Err(obstacle) => result = result.and(Err(obstacle)),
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
    async fn look(&mut self, term: u64) -> Result<Counts, Obstacle> {
        let look = self.begin(term).await?;
        let (mut after, mut counts, mut findings) = (None, Counts::default(), Vec::new());
        loop {
            let page = self.service.read(move |view, _| view.subscribers(after, PAGE)).await?;
            if page.is_empty() {
                break;
            }
            for (user, settings) in page {
                after = Some(user.id);
                let reading = self
                    .service
                    .read(move |view, _| account::examine(view, &user, &settings, look));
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
        self.judged_span = look.now_ms / SPAN_MS;
        Ok(counts)
    }

    async fn begin(&mut self, term: u64) -> Result<Look, Obstacle> {
        let calm = self.calm.take();
        self.service.cluster.linearize().await?;
        let reading = self.service.read(|view, now_ms| Ok((pool::examine(view, now_ms)?, now_ms)));
        let (pool, now_ms) = reading.await?;
        let since_ms = match calm {
            Some((of, since_ms)) if of == term && !pool.is_in_slump => since_ms,
            _ => now_ms,
        };
        self.calm = Some((term, since_ms));
        Ok(Look {
            now_ms,
            calm_since_ms: (now_ms >= since_ms + GRACE_MS).then_some(since_ms),
            is_thorough: now_ms / SPAN_MS != self.judged_span,
            slump_ms: pool.slump_ms,
            offline: OfflineAfter::at_interval(self.service.host.share_interval_ms(self.coin)),
        })
    }
}
