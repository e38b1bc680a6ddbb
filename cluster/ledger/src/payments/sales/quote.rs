//! Applies the [schedule](crate::schedule) and the terms to a balance: whether the pool buys it
//! now, how much of it, and at what price.

use std::collections::BTreeSet;

use raftpool_proto::command::{GatewaySettings, Provider, SaleState};
use raftpool_proto::ledger::{Miner, SalesHead};

use super::destination::awaits_signature;
use super::rate::Rate;
use super::settings::{fee_minor, is_offered};
use super::{Destination, Sale, gross_minor};
use crate::accounting::payout_order::{NEVER, payable_atomic};
use crate::payments::blocker::Blocker;
use crate::payments::large::LargeBalances;
use crate::recipients::policy::pending_until_ms;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// Maximum number of open sales. No further sale is reserved at this limit.
pub const OPEN_SALES_MAX: usize = 256;

/// The amounts of a prospective sale.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Quote {
    /// Amount debited from the balance.
    pub amount_atomic: u64,
    /// The price before the spread.
    pub price_nano: u64,
    /// The pool's fee.
    pub fee_minor: u64,
    /// Amount paid to the miner.
    pub net_minor: u64,
}

/// A balance that has reached the minimum of a sale, or a sale that has not been sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DueSale {
    pub miner: String,
    pub provider: Provider,
    pub balance_atomic: u64,
    /// Its place in the queue. The balance may have reached the minimum of a sale only later.
    pub since_ms: u64,
    /// `None` if a sale can be reserved now.
    pub blocker: Option<Blocker>,
}

/// A quote, and what its reservation must record.
pub(super) struct Offer {
    pub(super) quote: Quote,
    /// Whether the rest of the balance need not wait a day.
    pub(super) is_part: bool,
    pub(super) is_large: bool,
    /// The returned sale whose approval covers this one.
    pub(super) approved: Option<Sale>,
}

/// Point-in-time inputs shared by the quotes for all addresses.
struct Market {
    now_ms: u64,
    terms: GatewaySettings,
    head: SalesHead,
    rate: Option<Rate>,
    left_today_minor: u64,
    /// `None` without a price, and before [`Rule::SaleSchedule`].
    large: Option<LargeBalances>,
    /// Whether an approval outweighs the miner's own minimum ([`Rule::ApprovedMinimum`]).
    has_approved_minimum: bool,
    /// Addresses with a payment that is not final.
    unsettled: BTreeSet<String>,
}

/// Quote queries.
impl LedgerView<'_> {
    /// Returns the quote that a `ReserveSale` for the address would use at `now_ms`.
    pub fn sale_quote(&self, miner: &str, now_ms: u64) -> ViewResult<Result<Quote, Blocker>> {
        Ok(self.sale_offer(miner, now_ms)?.map(|offer| offer.quote))
    }

    /// Returns the smallest balance that the pool buys from an address at the current price, or
    /// `None` if there is no price.
    pub fn sale_minimum_atomic(&self, miner: &str, now_ms: u64) -> ViewResult<Option<u128>> {
        let terms = self.gateway_settings()?;
        let own_atomic =
            if self.is_closed()? { 0 } else { self.miner_settings(miner)?.own_threshold_atomic };
        let rate = self.sale_rate(&terms, now_ms)?;
        Ok(rate.and_then(|rate| rate.amount_atomic(minimum_minor(&terms, rate, own_atomic))))
    }

    /// Returns what is due through the gateways, in the order of payment. Reads every destination.
    pub fn due_sales(&self, now_ms: u64) -> ViewResult<Vec<DueSale>> {
        if self.gateway_settings()?.providers.is_empty() {
            return Ok(Vec::new());
        }
        let market = self.market(now_ms)?;
        let mut due = Vec::new();
        for sale in self.open_sales()?.iter().filter(|it| it.state() == SaleState::Reserved) {
            due.push(DueSale {
                miner: sale.miner.clone(),
                provider: sale.provider(),
                balance_atomic: sale.amount_atomic,
                since_ms: sale
                    .approval
                    .as_ref()
                    .map_or(sale.reserved_at_ms, |it| it.approved_at_ms),
                blocker: self.sending_blocker(sale, market.now_ms)?.or(Some(Blocker::Open)),
            });
        }
        for miner in self.addresses_with_destination()? {
            due.extend(self.due_balance(&market, miner)?);
        }
        due.sort_by_key(|it| it.since_ms);
        Ok(due)
    }

    pub(super) fn sale_offer(
        &self,
        miner: &str,
        now_ms: u64,
    ) -> ViewResult<Result<Offer, Blocker>> {
        match self.destination(miner)? {
            Some((_, destination)) => self.offer_in(&self.market(now_ms)?, miner, &destination),
            None => Ok(Err(Blocker::NoDestination)),
        }
    }

    /// Returns whether a closed coin's balance is too small for a sale. It will never grow, so it is
    /// paid on chain.
    pub(super) fn is_final_remainder(&self, miner: &str, now_ms: u64) -> ViewResult<bool> {
        if !self.is_closed()? {
            return Ok(false);
        }
        let balance_atomic = u128::from(self.seller_record(miner)?.balance_atomic);
        Ok(self.sale_minimum_atomic(miner, now_ms)?.is_some_and(|it| balance_atomic < it))
    }

    /// Returns a miner's record without the funds that wait, and without its own threshold if
    /// the coin is closed.
    fn seller_record(&self, miner: &str) -> ViewResult<Miner> {
        let mut record = self.load(key::miner(miner))?.unwrap_or_default();
        record.balance_atomic = payable_atomic(&record);
        if record.payable_from_atomic != NEVER && self.is_closed()? {
            record.payable_from_atomic = 0;
        }
        Ok(record)
    }

    fn due_balance(&self, market: &Market, miner: String) -> ViewResult<Option<DueSale>> {
        // Checking the balance first avoids loading the account for most addresses.
        let record = self.seller_record(&miner)?;
        if market.reaches_minimum(&record, record.balance_atomic)
            && !market.unsettled.contains(&miner)
            && self.is_paid_in_fiat_at(&miner, market.now_ms)?
            && let Some((_, destination)) = self.destination(&miner)?
        {
            return Ok(Some(DueSale {
                provider: destination.provider(),
                balance_atomic: record.balance_atomic,
                since_ms: self.sale_due_since_ms(&miner, &destination)?,
                blocker: self.offer_in(market, &miner, &destination)?.err(),
                miner,
            }));
        }
        Ok(None)
    }

    /// A sale uses up the address's place in the queue, as a payout does.
    fn sale_due_since_ms(&self, miner: &str, destination: &Destination) -> ViewResult<u64> {
        let queued_ms = self.due_since_ms(miner)?.unwrap_or(destination.set_at_ms);
        Ok(queued_ms.max(destination.next_sale_ms))
    }

    fn offer_in(
        &self,
        market: &Market,
        miner: &str,
        destination: &Destination,
    ) -> ViewResult<Result<Offer, Blocker>> {
        let now_ms = market.now_ms;
        let provider = destination.provider();
        let at_ms = destination.next_sale_ms.max(market.head.terms_apply_from_ms);
        let record = self.seller_record(miner)?;
        let blockers = [
            (!is_offered(&market.terms, provider), Blocker::NotOffered),
            (pending_until_ms(destination.pending, now_ms).is_some(), Blocker::Pending),
            (awaits_signature(destination), Blocker::Unsigned),
            (self.are_sales_paused(provider)?, Blocker::Paused),
            (self.load(key::hold(miner))?.is_some(), Blocker::Held),
            (market.unsettled.contains(miner), Blocker::Open),
            (now_ms < at_ms, Blocker::Scheduled { at_ms }),
            (market.head.open_ids.len() >= OPEN_SALES_MAX, Blocker::OpenLimit),
            (self.awaits_funds(provider, now_ms)?, Blocker::NoFunds),
            (record.balance_atomic < record.payable_from_atomic, Blocker::BelowMinimum),
        ];
        if let Some((_, blocker)) = blockers.into_iter().find(|it| it.0) {
            return Ok(Err(blocker));
        }
        let seller = Seller {
            address: miner,
            max_minor: if destination.has_been_paid {
                market.terms.max_minor
            } else {
                market.terms.first_max_minor
            },
            waited_ms: now_ms.saturating_sub(self.sale_due_since_ms(miner, destination)?),
            approved: self.unused_approval(&market.head, miner, destination, now_ms)?,
            recent_days: self.days_that_lower_minimum(market, &record)?,
            record,
        };
        Ok(market.offer(seller))
    }

    /// Only a minimum above half of the limit can be lowered, so no other needs the sales to be read.
    fn days_that_lower_minimum(
        &self,
        market: &Market,
        record: &Miner,
    ) -> ViewResult<Vec<LargeBalances>> {
        let half_minor = market.terms.daily_limit_minor / 2;
        let is_high = |rate: &Rate| rate.cost_minor(record.payable_from_atomic) > half_minor;
        match market.rate.filter(is_high) {
            Some(rate) if self.has_rule(Rule::OrdinarySales)? => {
                self.recent_days(&market.terms, rate, market.now_ms)
            }
            _ => Ok(Vec::new()),
        }
    }

    fn market(&self, now_ms: u64) -> ViewResult<Market> {
        let now_ms = now_ms.max(self.time_ms()?);
        let terms = self.gateway_settings()?;
        let rate = self.sale_rate(&terms, now_ms)?;
        let large = match rate {
            Some(rate) if self.has_rule(Rule::SaleSchedule)? => {
                Some(self.large_sales(&terms, rate, now_ms)?)
            }
            _ => None,
        };
        let mut unsettled = self.payees_of_executable_payouts()?;
        unsettled.extend(self.open_sales()?.into_iter().map(|sale| sale.miner));
        Ok(Market {
            now_ms,
            head: self.sales_head()?,
            rate,
            left_today_minor: self.left_today_minor(now_ms)?,
            large,
            has_approved_minimum: self.has_rule(Rule::ApprovedMinimum)?,
            unsettled,
            terms,
        })
    }

    fn sale_rate(&self, terms: &GatewaySettings, now_ms: u64) -> ViewResult<Option<Rate>> {
        let one_atomic = self.currency()?.one_atomic();
        let price_nano = self.price_nano_in(&terms.currency, now_ms)?;
        Ok(price_nano.map(|price_nano| Rate::new(terms, price_nano, one_atomic)))
    }

    /// Returns the payees of abandoned payouts that may still execute.
    ///
    /// Their amounts are back in the balances. Another payout prevents a double payment by reusing
    /// the nonce or anchor, but a sale cannot.
    fn payees_of_executable_payouts(&self) -> ViewResult<BTreeSet<String>> {
        let mut payees = BTreeSet::new();
        for id in self.executable_abandoned_ids()? {
            let payout = self.load(key::payout(id))?.unwrap_or_default();
            payees.extend(payout.payees.into_iter().map(|payee| payee.address));
        }
        Ok(payees)
    }
}

/// An address whose balance only the price and the limits can keep from being sold.
struct Seller<'a> {
    address: &'a str,
    record: Miner,
    max_minor: u64,
    waited_ms: u64,
    approved: Option<Sale>,
    /// The days beside whose ordinary sales the miner's minimum must fit into the limit.
    recent_days: Vec<LargeBalances>,
}

impl Market {
    fn offer(&self, seller: Seller<'_>) -> Result<Offer, Blocker> {
        let Seller { address, record, max_minor, waited_ms, approved, recent_days } = seller;
        let rate = self.rate.ok_or(Blocker::NoPrice)?;
        let value_minor = rate.value_minor(record.balance_atomic);
        let Some(large) = &self.large else {
            if self.left_today_minor < self.terms.min_minor {
                return Err(Blocker::DailyLimit);
            }
            let quote = self.quote(rate, value_minor.min(max_minor).min(self.left_today_minor))?;
            return Ok(Offer { quote, is_part: false, is_large: false, approved: None });
        };
        if !self.reaches_minimum(&record, record.balance_atomic) {
            return Err(Blocker::BelowMinimum);
        }
        // As on chain, a miner's minimum that no payment could reach is lowered.
        let own_minor = minimum_minor(&self.terms, rate, record.payable_from_atomic);
        let reachable_minor = recent_days
            .iter()
            .chain([large])
            .fold(own_minor.min(self.terms.max_minor), |minimum, day| day.reachable(minimum, 0));
        // After the price has risen, the approved money buys fewer coins than the miner's minimum.
        let floor_minor =
            if self.has_approved_minimum { self.terms.min_minor } else { reachable_minor };
        let covered_minor =
            |sale: &Sale| gross_minor(sale).min(rate.value_minor(sale.amount_atomic));
        let approved = approved.filter(|sale| covered_minor(sale) >= floor_minor);
        let approved_minor = approved.as_ref().map_or(u64::MAX, covered_minor);
        let least_minor = reachable_minor.min(approved_minor);
        let allowed_minor = large
            .allot(address, value_minor, least_minor, self.left_today_minor, waited_ms)?
            .min(max_minor.max(least_minor));
        let sold_minor = approved_minor.min(allowed_minor);
        let quote = self.quote(rate, sold_minor)?;
        // What a miner has earned during one night's wait for an approval is the next day's sale.
        let can_rest_wait = sold_minor < allowed_minor
            && approved.iter().any(|sale| !sale.is_part && self.now_ms < sale.expires_at_ms);
        let rest_atomic = record.balance_atomic.saturating_sub(quote.amount_atomic);
        Ok(Offer {
            quote,
            is_part: !can_rest_wait && self.reaches_minimum(&record, rest_atomic),
            is_large: large.is_large(address, value_minor),
            approved,
        })
    }

    /// Only the coins needed for the value are sold, so any fraction of a minor unit stays in the
    /// balance.
    fn quote(&self, rate: Rate, gross_minor: u64) -> Result<Quote, Blocker> {
        let fee_minor = fee_minor(&self.terms, gross_minor);
        let amount_atomic = rate
            .amount_atomic(gross_minor)
            .and_then(|amount| u64::try_from(amount).ok())
            .filter(|_| gross_minor >= self.terms.min_minor && gross_minor > fee_minor)
            .ok_or(Blocker::BelowMinimum)?;
        let net_minor = gross_minor - fee_minor;
        Ok(Quote { amount_atomic, price_nano: rate.price_nano, fee_minor, net_minor })
    }

    fn reaches_minimum(&self, record: &Miner, balance_atomic: u64) -> bool {
        let own_atomic = record.payable_from_atomic;
        balance_atomic >= own_atomic
            && self.rate.is_some_and(|rate| {
                rate.value_minor(balance_atomic) >= minimum_minor(&self.terms, rate, own_atomic)
            })
    }
}

/// Returns the higher of the terms' minimum and the miner's own (guarantee P18).
fn minimum_minor(terms: &GatewaySettings, rate: Rate, own_atomic: u64) -> u64 {
    terms.min_minor.max(rate.cost_minor(own_atomic))
}
