//! The price feed: the leader polls the configured sources and reports the price on which they agree.
//! Every node also checks that the pool has a price, if its feed or its gateways need one.

mod poller;
mod source;
mod sources;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use raftpool_alarms::{Alarm, AlarmKind};
use raftpool_leader::{ControlLoop, Next};
use raftpool_ledger::cluster::read;
use raftpool_ledger::command::Price;
use raftpool_ledger::price::{
    JUMP_PERCENT_MAX, Prices, format_nano, format_price, is_jump, jump_origin_nano,
};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Clock, Cluster, StateError};
use tokio::time::Instant;

use super::coin::NodeCoin;
use super::floor;
use crate::config::PriceSection;

pub use poller::Poller;

/// Interval between checks of leadership and of the current price.
const TICK: Duration = Duration::from_secs(1);
/// How long a price may be missing without a known cause before a fault is reported.
const GRACE: Duration = Duration::from_secs(60);

pub(super) struct PriceFeed {
    /// `None` without a `[price]` section.
    poller: Option<Poller>,
    cluster: Arc<dyn Cluster>,
    clock: Arc<dyn Clock>,
    grace: Duration,
    /// When a price was last available or not needed.
    available_at: Instant,
}

/// A snapshot of the ledger's price state.
struct Snapshot {
    current: Option<Price>,
    /// The reference for checking a manual price, in the current price's currency.
    reference: Option<Price>,
    prices: Prices,
    /// The currency of sales, if a gateway is offered.
    sale_currency: Option<String>,
}

impl ControlLoop for PriceFeed {
    type Step = Vec<Alarm>;

    /// Polls if this node is the leader and a poll is due. Returns the active alarms.
    async fn step(&mut self) -> Vec<Alarm> {
        // An unreadable ledger has its own alert.
        let Some(before) = self.snapshot() else {
            self.available_at = Instant::now();
            return Vec::new();
        };
        let is_leader = self.cluster.leadership().is_leader();
        match &mut self.poller {
            Some(poller) if is_leader => {
                let (cluster, clock) = (&*self.cluster, &*self.clock);
                poller.poll_if_due(cluster, clock, &before.prices).await;
            }
            Some(poller) => poller.reset(),
            None => {}
        }
        let Some(snapshot) = self.snapshot() else {
            return Vec::new();
        };
        let now_ms = self.clock.now_ms();
        let source_fault = self.poller.as_ref().and_then(|it| it.source_fault(now_ms));
        let manual_fault = snapshot.manual_price_fault().filter(|_| is_leader);
        Alarm::active([
            (AlarmKind::NoPrice, self.unavailability(&snapshot)),
            (AlarmKind::PriceSource, source_fault),
            (AlarmKind::PriceSource, manual_fault),
        ])
    }
}

impl PriceFeed {
    /// Fails if there are sources and the system has no trusted CA certificates.
    pub(super) fn new(
        config: Option<PriceSection>,
        cluster: Arc<dyn Cluster>,
        clock: Arc<dyn Clock>,
    ) -> anyhow::Result<Self> {
        Ok(Self {
            poller: config.map(Poller::new).transpose()?,
            cluster,
            clock,
            grace: GRACE,
            available_at: Instant::now(),
        })
    }

    /// Never returns.
    pub(super) async fn run(mut self, coin: Arc<NodeCoin>) {
        coin.until_added().await;
        floor::until_reached(&*coin.cluster).await;
        let finish = |alarms| {
            *coin.price_alarms.lock() = alarms;
            Next::After(TICK)
        };
        raftpool_leader::run(&mut self, finish).await;
    }

    fn snapshot(&self) -> Option<Snapshot> {
        let now_ms = self.clock.now_ms();
        let snapshot =
            read(&*self.cluster, |state| Snapshot::read(&LedgerView::new(state), now_ms));
        snapshot.ok()
    }

    /// Returns the reason why the site or the gateways have no usable price, if any.
    fn unavailability(&mut self, snapshot: &Snapshot) -> Option<String> {
        let is_needed = self.poller.is_some() || snapshot.sale_currency.is_some();
        if snapshot.current.is_some() || !is_needed {
            self.available_at = Instant::now();
            return snapshot.currency_mismatch();
        }
        let failure = self.poller.as_ref().and_then(Poller::failure);
        let cause = match (snapshot.hold(), failure) {
            (Some(hold), _) => hold,
            (None, Some(failure)) => format!("there is no current price: {failure}"),
            (None, None) if self.available_at.elapsed() < self.grace => return None,
            (None, None) => "there is no current price: check that the leader has a `[price]` \
                             section and a correct clock, or run `raftpool price set`"
                .to_owned(),
        };
        Some(match snapshot.sale_currency {
            Some(_) => format!(
                "{cause}; the gateways buy nothing, and their miners are paid on chain within a day"
            ),
            None => cause,
        })
    }
}

impl Snapshot {
    fn read(view: &LedgerView<'_>, now_ms: u64) -> Result<Self, StateError> {
        let (current, settings) = (view.current_price(now_ms)?, view.gateway_settings()?);
        let reference = match &current {
            Some(current) => view.reference_price(&current.currency, now_ms)?,
            None => None,
        };
        Ok(Self {
            current,
            reference,
            prices: view.prices()?,
            sale_currency: (!settings.providers.is_empty()).then_some(settings.currency),
        })
    }

    fn hold(&self) -> Option<String> {
        let held = self.prices.held.as_ref()?;
        Some(format!(
            "the price moved by more than {JUMP_PERCENT_MAX}%, from {} {} to {}, and is held: \
             verify it, then run `raftpool price accept`",
            format_nano(jump_origin_nano(&self.prices, held)?),
            held.currency,
            format_price(held),
        ))
    }

    fn currency_mismatch(&self) -> Option<String> {
        let quoted = &self.current.as_ref()?.currency;
        let needed = self.sale_currency.as_ref().filter(|it| *it != quoted)?;
        Some(format!(
            "the gateways need a price in {needed}, but the current one is in {quoted}; they buy \
             nothing, and their miners are paid on chain"
        ))
    }

    /// Reports a price that is far from its reference, which only a manual price can be.
    fn manual_price_fault(&self) -> Option<String> {
        let (manual, feed) = (self.current.as_ref()?, self.reference.as_ref()?);
        is_jump(feed.price_nano, manual.price_nano).then(|| {
            format!(
                "the manual price of {} is more than {JUMP_PERCENT_MAX}% from the feed's {}",
                format_price(manual),
                format_price(feed),
            )
        })
    }
}
