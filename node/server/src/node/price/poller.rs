//! Polls the sources, and proposes the price on which they agree.
//!
//! Sources that have frozen agree with each other, and a sale cannot be undone. A price that any
//! dated source contradicts is therefore not reported, and is withdrawn if the ledger has it.

use std::ops::Range;
use std::time::Duration;

use futures_util::future::join_all;
use raftpool_base::backoff::Backoff;
use raftpool_base::time::DAY_MS;
use raftpool_leader::node_command;
use raftpool_leader::time::{Instant, now};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Price, PriceAction, SetPrice};
use raftpool_ledger::price::{Prices, format_nano};
use raftpool_ledger::{Clock, Cluster, Outcome};
use raftpool_net::http::Client;
use raftpool_net::tls::TrustRoots;

use super::source::{self, FetchError, Quote};
use super::sources::{Sources, agree};
use crate::config::PriceSection;

/// Timeout for one source.
const SOURCE_TIMEOUT: Duration = Duration::from_secs(10);
/// The delay after a failed poll, which doubles up to the usual interval.
const RETRY_INTERVAL: Duration = Duration::from_secs(60);
/// The longest pause that a source can request.
const PAUSE_MAX_MS: u64 = DAY_MS;

pub struct Poller {
    config: PriceSection,
    client: Client,
    pub(super) source_timeout: Duration,
    pub(super) next_poll: Instant,
    backoff: Backoff,
    sources: Sources,
    /// In configuration order.
    responses: Vec<Responses>,
    /// Why the latest poll produced no price.
    failure: Option<String>,
}

/// What remains true of a source's earlier responses.
#[derive(Clone, Default)]
struct Responses {
    /// Its latest price, which keeps contradicting others while the source fails.
    quote: Option<Quote>,
    /// The period for which it has requested a pause, and its error.
    pause: Option<(Range<u64>, FetchError)>,
}

impl Poller {
    /// Fails if the system has no trusted CA certificates.
    pub fn new(config: PriceSection) -> anyhow::Result<Self> {
        Ok(Self {
            client: Client::new(TrustRoots::System)?,
            source_timeout: SOURCE_TIMEOUT,
            next_poll: now(),
            backoff: Backoff::new(RETRY_INTERVAL, Duration::from_millis(config.interval_ms)),
            sources: Sources::new(&config.source),
            responses: vec![Responses::default(); config.source.len()],
            failure: None,
            config,
        })
    }

    /// Queries every source, and returns the agreed price in billionths or the reason why there is
    /// none.
    pub async fn query(&mut self, now_ms: u64, prices: &Prices) -> Result<u64, String> {
        let oldest_ms = now_ms.saturating_sub(self.config.lifetime_ms);
        let (client, timeout) = (&self.client, self.source_timeout);
        let mut requests = Vec::new();
        for (source, responses) in self.config.source.iter().zip(&mut self.responses) {
            let fetch = source::fetch(client, source, timeout, oldest_ms, now_ms);
            requests.push(responses.request(fetch, now_ms));
        }
        let results = join_all(requests).await;
        let nano = self.sources.update(&results, now_ms, prices)?;
        self.contradiction(nano, now_ms).map_or(Ok(nano), Err)
    }

    /// Describes the sources that have been faulty since `since_ms` or earlier.
    pub fn faulty_sources(&self, since_ms: u64) -> Option<String> {
        let faulty = self.sources.faulty(since_ms);
        (!faulty.is_empty()).then(|| format!("faulty price sources ({})", faulty.join("; ")))
    }

    /// Failures that end within a price's lifetime do no harm, and are not reported.
    pub(super) fn source_fault(&self, now_ms: u64) -> Option<String> {
        self.faulty_sources(now_ms.saturating_sub(self.config.lifetime_ms))
    }

    pub(super) fn failure(&self) -> Option<&str> {
        self.failure.as_deref()
    }

    /// Discards the observations, which go out of date while another node leads.
    pub(super) fn reset(&mut self) {
        self.failure = None;
        self.backoff.reset();
        self.sources = Sources::new(&self.config.source);
    }

    pub(super) async fn poll_if_due(
        &mut self,
        cluster: &dyn Cluster,
        clock: &dyn Clock,
        prices: &Prices,
    ) {
        if now() < self.next_poll {
            return;
        }
        self.failure = self.poll(cluster, clock, prices).await.err();
        let mut wait = Duration::from_millis(self.config.interval_ms);
        if let Some(failure) = &self.failure {
            tracing::warn!(failure, "cannot update the price");
            wait = self.backoff.next_delay();
        } else {
            self.backoff.reset();
        }
        self.next_poll = now() + wait;
    }

    async fn poll(
        &mut self,
        cluster: &dyn Cluster,
        clock: &dyn Clock,
        prices: &Prices,
    ) -> Result<(), String> {
        let set_at_ms = clock.now_ms();
        let agreed = self.query(set_at_ms, prices).await;
        let price = match &agreed {
            Ok(price_nano) => Some(Price {
                currency: self.config.currency.clone(),
                price_nano: *price_nano,
                set_at_ms,
                expires_at_ms: set_at_ms.saturating_add(self.config.lifetime_ms),
            }),
            Err(_) => self.withdrawal(prices, set_at_ms),
        };
        if let Some(price) = price {
            report(cluster, clock, price).await?;
        }
        agreed.map(drop)
    }

    /// Describes a dated source whose current price contradicts `nano`, if there is one.
    fn contradiction(&self, nano: u64, now_ms: u64) -> Option<String> {
        let oldest_ms = now_ms.saturating_sub(self.config.lifetime_ms);
        self.config.source.iter().zip(&self.responses).find_map(|(source, responses)| {
            let quote = responses.quote.filter(|it| it.time_ms >= Some(oldest_ms))?;
            let (host, quoted) = (source.host().unwrap_or_default(), format_nano(quote.nano));
            (!agree(quote.nano, nano)).then(|| {
                format!("the dated source {host} quotes {quoted}, not {}", format_nano(nano))
            })
        })
    }

    /// Returns the report that expires the feed's price at once, if a dated source contradicts it.
    fn withdrawal(&self, prices: &Prices, now_ms: u64) -> Option<Price> {
        // A held price already suspends the feed, and another report would release it.
        let feed = prices.feed.as_ref().filter(|_| prices.held.is_none())?;
        let is_current = now_ms < feed.expires_at_ms && feed.currency == self.config.currency;
        // The ledger ignores a report that is not newer, and the former leader's clock may be ahead.
        let set_at_ms = now_ms.max(feed.set_at_ms + 1);
        (is_current && self.contradiction(feed.price_nano, now_ms).is_some()).then(|| Price {
            set_at_ms,
            expires_at_ms: set_at_ms,
            ..feed.clone()
        })
    }
}

impl Responses {
    /// Runs the request unless the source has requested a pause, and returns its price.
    async fn request(
        &mut self,
        fetch: impl Future<Output = Result<Quote, FetchError>>,
        now_ms: u64,
    ) -> Result<u64, String> {
        if let Some((_, error)) = self.pause.as_ref().filter(|it| it.0.contains(&now_ms)) {
            return Err(error.cause.clone());
        }
        match fetch.await {
            Ok(quote) => {
                // A date in the future must not keep it current.
                let time_ms = quote.time_ms.map(|time_ms| time_ms.min(now_ms));
                self.quote = Some(Quote { time_ms, ..quote });
                Ok(quote.nano)
            }
            Err(error) => {
                let until_ms = error.retry_at_ms.min(now_ms + PAUSE_MAX_MS);
                self.pause = Some((now_ms..until_ms, error.clone()));
                Err(error.cause)
            }
        }
    }
}

async fn report(cluster: &dyn Cluster, clock: &dyn Clock, price: Price) -> Result<(), String> {
    let time_ms = clock.now_ms().max(price.set_at_ms);
    let body = Body::SetPrice(SetPrice {
        action: PriceAction::Report.into(),
        price: Some(price),
        reason: String::new(),
    });
    let proposed = cluster.propose(node_command(cluster, time_ms, body)).await;
    match proposed.map(|committed| committed.outcome) {
        Ok(Outcome::Rejected(rejection)) => Err(rejection.to_string()),
        Ok(_) => Ok(()),
        Err(error) => Err(error.to_string()),
    }
}
