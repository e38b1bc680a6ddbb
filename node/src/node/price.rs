//! The price feed: the leader polls the configured sources and reports the price on which they agree.

mod source;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use raftpool_ledger::cluster::read;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Price, PriceAction, SetPrice};
use raftpool_ledger::price::{JUMP_PERCENT_MAX, PRICE_VERSION, format_nano, price_text};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Clock, Cluster, Outcome, compose};
use raftpool_notify::http::{Authorities, Client};
use tokio::time::{Instant, sleep};

use super::coin::NodeCoin;
use crate::config::PriceSection;

/// Interval between checks of leadership and of the current price.
const TICK: Duration = Duration::from_secs(1);
/// Time limit for one source.
const SOURCE_TIMEOUT: Duration = Duration::from_secs(10);
/// The longest wait after a failed poll.
const RETRY_INTERVAL: Duration = Duration::from_secs(60);
/// How long a node that knows no cause waits for a price before it reports a fault.
const GRACE: Duration = Duration::from_secs(60);
/// Prices agree if the highest exceeds the lowest by less than this.
const SPREAD_PERCENT: u128 = 5;

pub(super) struct PriceFeed {
    config: PriceSection,
    cluster: Arc<dyn Cluster>,
    clock: Arc<dyn Clock>,
    client: Client,
    source_timeout: Duration,
    next_poll: Instant,
    /// Why this node's latest poll as the leader produced no price.
    failure: Option<String>,
    /// When a current price was last seen, or the feed started.
    available_at: Instant,
}

impl PriceFeed {
    /// Fails if the system has no trusted CA certificates.
    pub(super) fn new(
        config: PriceSection,
        cluster: Arc<dyn Cluster>,
        clock: Arc<dyn Clock>,
    ) -> anyhow::Result<Self> {
        Ok(Self {
            config,
            cluster,
            clock,
            client: Client::new(Authorities::System)?,
            source_timeout: SOURCE_TIMEOUT,
            next_poll: Instant::now(),
            failure: None,
            available_at: Instant::now(),
        })
    }

    /// Never returns.
    pub(super) async fn run(mut self, coin: Arc<NodeCoin>) {
        coin.until_added().await;
        loop {
            let fault = self.step().await;
            *coin.price_fault.lock() = fault;
            sleep(TICK).await;
        }
    }

    /// Polls if this node is the leader and a poll is due. Returns why there is no current price.
    async fn step(&mut self) -> Option<String> {
        let version = read(&*self.cluster, |state| {
            LedgerView::new(state).finalized_version()
        });
        // An unreadable ledger has its own alert.
        if version.ok()?.version < PRICE_VERSION {
            self.available_at = Instant::now();
            return None;
        }
        if !self.cluster.leadership().is_leader() {
            self.failure = None;
        } else if Instant::now() >= self.next_poll {
            self.failure = self.poll().await.err();
            let mut wait = Duration::from_millis(self.config.interval_ms);
            if let Some(failure) = &self.failure {
                tracing::warn!(failure, "cannot update the price");
                wait = wait.min(RETRY_INTERVAL);
            }
            self.next_poll = Instant::now() + wait;
        }
        self.fault()
    }

    fn fault(&mut self) -> Option<String> {
        let now_ms = self.clock.now_ms();
        let prices = read(&*self.cluster, |state| {
            let view = LedgerView::new(state);
            Ok((view.current_price(now_ms)?, view.prices()?))
        });
        let (current, prices) = prices.ok()?;
        if current.is_some() {
            self.available_at = Instant::now();
            return None;
        }
        if let Some((held, last)) = prices.held.zip(prices.feed) {
            return Some(format!(
                "the price moved by more than {JUMP_PERCENT_MAX}%, from {} to {}, and is held: \
                 verify it, then run `raftpool price accept`",
                price_text(&last),
                price_text(&held),
            ));
        }
        let cause = match &self.failure {
            Some(failure) => failure.as_str(),
            None if self.available_at.elapsed() < GRACE => return None,
            None => "check that the leader has a `[price]` section and a correct clock",
        };
        Some(format!("there is no current price: {cause}"))
    }

    async fn poll(&self) -> Result<(), String> {
        let set_at_ms = self.clock.now_ms();
        let oldest_ms = set_at_ms.saturating_sub(self.config.lifetime_ms);
        let sources = &self.config.source;
        let requests: Vec<_> = sources
            .iter()
            .map(|it| source::fetch(&self.client, it, self.source_timeout, oldest_ms))
            .collect();
        let results = join_all(requests).await;
        let (mut quotes, mut lines) = (Vec::new(), Vec::new());
        for (source, result) in sources.iter().zip(results) {
            let host = source.host().unwrap_or_default();
            match result {
                Ok(nano) => {
                    quotes.push(nano);
                    lines.push(format!("{host}: {}", format_nano(nano)));
                }
                Err(error) => {
                    tracing::warn!(host, error, "cannot read a price source");
                    lines.push(format!("{host}: {error}"));
                }
            }
        }
        let price_nano = agreed_price(quotes)
            .ok_or_else(|| format!("the sources do not agree ({})", lines.join("; ")))?;
        self.report(Price {
            currency: self.config.currency.clone(),
            price_nano,
            set_at_ms,
            expires_at_ms: set_at_ms.saturating_add(self.config.lifetime_ms),
        })
        .await
    }

    async fn report(&self, price: Price) -> Result<(), String> {
        let author = format!("node {}", self.cluster.leadership().node_id);
        let now_ms = self.clock.now_ms().max(price.set_at_ms);
        let body = Body::SetPrice(SetPrice {
            action: PriceAction::Report.into(),
            price: Some(price),
            reason: String::new(),
        });
        let proposed = self.cluster.propose(compose(author, now_ms, body)).await;
        match proposed.map(|committed| committed.outcome) {
            Ok(Outcome::Rejected(rejection)) => Err(rejection.to_string()),
            Ok(_) => Ok(()),
            Err(error) => Err(error.to_string()),
        }
    }
}

/// The median, rounded down, of the largest group of at least two prices that agree.
///
/// Returns `None` if there is no such group, or if a separate group is as large.
fn agreed_price(mut quotes: Vec<u64>) -> Option<u64> {
    quotes.sort_unstable();
    let agree = |group: &&[u64]| {
        u128::from(group[group.len() - 1]) * 100 < u128::from(group[0]) * (100 + SPREAD_PERCENT)
    };
    let size = (2..=quotes.len()).rfind(|size| quotes.windows(*size).any(|group| agree(&group)))?;
    let lowest = quotes.windows(size).find(agree)?;
    let highest = quotes.windows(size).rfind(agree)?;
    let is_unique = highest[0] <= lowest[size - 1];
    is_unique.then(|| lowest[(size - 1) / 2].midpoint(lowest[size / 2]))
}
