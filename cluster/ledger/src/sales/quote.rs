//! Determines whether the pool can buy an address's balance now, and at what price.

use std::collections::BTreeSet;

use super::destination::awaits_signature;
use super::settings::{fee_minor, is_offered};
use super::{Destination, fiat_decimals};
use crate::arithmetic::{WHOLE_BPS, basis_points};
use crate::command::GatewaySettings;
use crate::key;
use crate::price::NANO;
use crate::reader::{LedgerView, Result as ViewResult};
use crate::users::pending_until_ms;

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

/// The reason why no sale can be reserved for an address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SaleBlocker {
    /// The address is paid on chain.
    #[error("the address has no payment destination")]
    NoDestination,
    /// The address is paid on chain.
    #[error("the pool does not offer the destination's provider")]
    NotOffered,
    /// The address is paid on chain until the waiting period ends.
    #[error("the destination is still in its waiting period")]
    Pending,
    /// The address is paid on chain until its wallet signs.
    #[error("the destination awaits the wallet's signature")]
    Unsigned,
    /// The gateway or all payouts are paused.
    #[error("payments are paused")]
    Paused,
    #[error("the address is on hold")]
    Held,
    /// The address has an open sale, or an abandoned payout that may still execute.
    #[error("an earlier payment to the address is not final")]
    Open,
    /// The last sale was returned less than a day ago, too many sales are open, or the terms
    /// worsened less than 48 hours ago.
    #[error("the next sale is not due yet")]
    Waiting,
    /// There is no valid price in the gateway's currency.
    #[error("there is no current price")]
    NoPrice,
    /// The remaining daily limit is below the minimum sale.
    #[error("the pool's daily limit has been reached")]
    DailyLimit,
    /// The balance is below the minimum, or below the miner's own threshold.
    #[error("the balance is below the minimum")]
    BelowMinimum,
}

impl SaleBlocker {
    /// Returns the identifier used in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::NoDestination => "no_destination",
            Self::NotOffered => "not_offered",
            Self::Pending => "pending",
            Self::Unsigned => "unsigned",
            Self::Paused => "paused",
            Self::Held => "held",
            Self::Open => "open",
            Self::Waiting => "waiting",
            Self::NoPrice => "no_price",
            Self::DailyLimit => "daily_limit",
            Self::BelowMinimum => "below_minimum",
        }
    }
}

/// Point-in-time inputs shared by the quotes for all addresses.
struct Market {
    now_ms: u64,
    terms: GatewaySettings,
    one_atomic: u64,
    price_nano: Option<u64>,
    daily_remaining_minor: u64,
    /// Whether too many sales are open, or worse terms do not apply yet.
    is_waiting: bool,
    /// Addresses with a payment that is not final.
    unsettled: BTreeSet<String>,
}

impl Market {
    /// Quotes a sale of the given balance.
    ///
    /// The price after the spread is rounded down to a billionth, and the balance's value down to a
    /// minor unit. Only the coins needed for that value are sold, rounded up to an atomic unit, so
    /// any fraction of a minor unit stays in the balance.
    fn quote(&self, balance_atomic: u64, max_minor: u64) -> Result<Quote, SaleBlocker> {
        let terms = &self.terms;
        let price_nano = self.price_nano.ok_or(SaleBlocker::NoPrice)?;
        if self.daily_remaining_minor < terms.min_minor {
            return Err(SaleBlocker::DailyLimit);
        }
        let (rate, scale) = self.minor_per_atomic(price_nano);
        let value = u128::from(balance_atomic) * rate / scale;
        let limit_minor = max_minor.min(self.daily_remaining_minor);
        let gross_minor = u64::try_from(value).unwrap_or(u64::MAX).min(limit_minor);
        let fee_minor = fee_minor(terms, gross_minor);
        if gross_minor < terms.min_minor || gross_minor <= fee_minor {
            return Err(SaleBlocker::BelowMinimum);
        }
        let amount = (u128::from(gross_minor) * scale).div_ceil(rate);
        Ok(Quote {
            amount_atomic: u64::try_from(amount).unwrap_or(balance_atomic),
            price_nano,
            fee_minor,
            net_minor: gross_minor - fee_minor,
        })
    }

    /// Returns the smallest balance that is worth the minimum sale.
    fn minimum_atomic(&self) -> Option<u128> {
        let (rate, scale) = self.minor_per_atomic(self.price_nano?);
        let scaled = u128::from(self.terms.min_minor).checked_mul(scale)?;
        (rate > 0).then(|| scaled.div_ceil(rate))
    }

    /// Returns the value of an atomic unit after the spread, as a numerator and a denominator.
    fn minor_per_atomic(&self, price_nano: u64) -> (u128, u128) {
        let kept_bps = WHOLE_BPS.saturating_sub(self.terms.spread_bps);
        let rate = u128::from(basis_points(price_nano, kept_bps));
        let nano_per_minor = NANO / 10_u64.pow(fiat_decimals(&self.terms.currency));
        (rate, u128::from(self.one_atomic) * u128::from(nano_per_minor))
    }
}

/// Quote queries.
impl LedgerView<'_> {
    /// Returns the quote that a `ReserveSale` for the address would use at `now_ms`.
    pub fn sale_quote(&self, miner: &str, now_ms: u64) -> ViewResult<Result<Quote, SaleBlocker>> {
        match self.destination(miner)? {
            Some((_, destination)) => self.quote_in(&self.market(now_ms)?, miner, &destination),
            None => Ok(Err(SaleBlocker::NoDestination)),
        }
    }

    /// Returns the smallest balance that the pool buys at the current price, ignoring per-miner
    /// thresholds, or `None` if there is no price.
    pub fn sale_minimum_atomic(&self, now_ms: u64) -> ViewResult<Option<u128>> {
        Ok(self.market(now_ms)?.minimum_atomic())
    }

    /// Returns the addresses for which a sale can be reserved. They are ordered by oldest last
    /// sale, so the daily limit cannot starve any of them.
    pub fn sales_due(&self, now_ms: u64, limit: usize) -> ViewResult<Vec<String>> {
        if self.gateway_settings()?.providers.is_empty() {
            return Ok(Vec::new());
        }
        let market = self.market(now_ms)?;
        let mut due = Vec::new();
        for miner in self.addresses_with_destination()? {
            // Checking the balance first avoids loading the account for most addresses.
            let record = self.load(key::miner(&miner))?.unwrap_or_default();
            if market.quote(record.balance_atomic, u64::MAX).is_ok()
                && let Some((_, destination)) = self.destination(&miner)?
                && self.quote_in(&market, &miner, &destination)?.is_ok()
            {
                due.push((destination.next_sale_ms, miner));
            }
        }
        due.sort();
        Ok(due.into_iter().take(limit).map(|it| it.1).collect())
    }

    fn quote_in(
        &self,
        market: &Market,
        miner: &str,
        destination: &Destination,
    ) -> ViewResult<Result<Quote, SaleBlocker>> {
        let terms = &market.terms;
        let now_ms = market.now_ms;
        let provider = destination.provider();
        let blockers = [
            (!is_offered(terms, provider), SaleBlocker::NotOffered),
            (pending_until_ms(destination.pending, now_ms).is_some(), SaleBlocker::Pending),
            (awaits_signature(destination), SaleBlocker::Unsigned),
            (self.are_sales_paused(provider)?, SaleBlocker::Paused),
            (self.load(key::hold(miner))?.is_some(), SaleBlocker::Held),
            (market.unsettled.contains(miner), SaleBlocker::Open),
            (market.is_waiting || now_ms < destination.next_sale_ms, SaleBlocker::Waiting),
        ];
        if let Some((_, blocker)) = blockers.into_iter().find(|it| it.0) {
            return Ok(Err(blocker));
        }
        let record = self.load(key::miner(miner))?.unwrap_or_default();
        if record.balance_atomic < record.payable_from_atomic {
            return Ok(Err(SaleBlocker::BelowMinimum));
        }
        let max_minor =
            if destination.has_been_paid { terms.max_minor } else { terms.first_max_minor };
        Ok(market.quote(record.balance_atomic, max_minor))
    }

    fn market(&self, now_ms: u64) -> ViewResult<Market> {
        let now_ms = now_ms.max(self.time_ms()?);
        let terms = self.gateway_settings()?;
        let open = self.open_sales()?;
        let price = self.current_price(now_ms)?;
        let price = price.filter(|it| it.currency == terms.currency);
        let taken_minor = self.daily_sales_minor(now_ms)?;
        let is_waiting =
            open.len() >= OPEN_SALES_MAX || now_ms < self.sales_head()?.terms_apply_from_ms;
        let mut unsettled = self.payees_of_executable_payouts()?;
        unsettled.extend(open.into_iter().map(|sale| sale.miner));
        Ok(Market {
            now_ms,
            one_atomic: self.currency()?.one_atomic(),
            price_nano: price.map(|it| it.price_nano),
            daily_remaining_minor: terms.daily_limit_minor.saturating_sub(taken_minor),
            is_waiting,
            unsettled,
            terms,
        })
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
