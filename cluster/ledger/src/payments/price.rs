//! The coin's fiat price, reported by the leader or set by an operator.
//!
//! Prices are integers, in billionths of the currency per whole coin. To value an amount, use
//! [`LedgerView::current_price`], which never returns an expired or held price.

mod decimal;

pub use decimal::{NANO, format_nano, parse_nano};
pub use raftpool_proto::ledger::Prices;

use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_proto::command::{Price, PriceAction, SetPrice};
use raftpool_proto::ledger as row;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// Maximum price: a billion units of the currency per coin.
pub const PRICE_NANO_MAX: u64 = NANO * NANO;
/// Maximum validity period of a price.
pub const LIFETIME_MS_MAX: u64 = 30 * DAY_MS;
/// A report that differs by more than this from any feed price of the last hour is held for an
/// operator's review.
pub const JUMP_PERCENT_MAX: u64 = 20;
/// How long balances wait for a sale price before they are paid on chain instead.
pub const SALE_WAIT_MS_MAX: u64 = DAY_MS;
/// A pool that has applied no command for this long was down, and the wait for a price starts again.
pub const DOWNTIME_MS_MIN: u64 = 6 * HOUR_MS;

const JUMP_WINDOW_MS: u64 = 3_600_000;
/// Replaced prices are aggregated into ranges of this duration, which bounds the record size at any
/// polling interval.
const RANGE_MS: u64 = 300_000;

/// Returns whether `text` has the form of an ISO 4217 code, such as "USD".
pub fn is_currency(text: &str) -> bool {
    text.len() == 3 && text.bytes().all(|byte| byte.is_ascii_uppercase())
}

/// Formats a price for messages, such as "0.05 USD".
pub fn format_price(price: &Price) -> String {
    format!("{} {}", format_nano(price.price_nano), price.currency)
}

/// Returns whether `to_nano` differs from `from_nano` by more than [`JUMP_PERCENT_MAX`] percent of
/// `from_nano`.
pub fn is_jump(from_nano: u64, to_nano: u64) -> bool {
    let limit = u128::from(from_nano) * u128::from(JUMP_PERCENT_MAX);
    u128::from(from_nano.abs_diff(to_nano)) * 100 > limit
}

/// Returns the last accepted or a recently replaced feed price from which `price` is a jump, if
/// any.
pub fn jump_origin_nano(prices: &Prices, price: &Price) -> Option<u64> {
    // An expired price still counts. Otherwise a source outage would let any jump through.
    let last = prices.feed.as_ref();
    let last = last.filter(|last| last.currency == price.currency)?;
    let ranges = prices.replaced.iter();
    let replaced = ranges.flat_map(|range| [range.low_nano, range.high_nano]);
    let mut earlier = std::iter::once(last.price_nano).chain(replaced);
    earlier.find(|from_nano| is_jump(*from_nano, price.price_nano))
}

/// Price queries.
impl LedgerView<'_> {
    /// Returns the price that is valid at `now_ms`, or at the ledger time if that is later.
    ///
    /// A manual price takes precedence. The feed price is ignored while a jump is held, because the
    /// sources then contradict the last accepted price.
    pub fn current_price(&self, now_ms: u64) -> ViewResult<Option<Price>> {
        let now_ms = now_ms.max(self.time_ms()?);
        let Prices { feed, held, manual, .. } = self.prices()?;
        let mut candidates = manual.into_iter().chain(feed.filter(|_| held.is_none()));
        Ok(candidates.find(|price| now_ms < price.expires_at_ms))
    }

    /// Returns the price against which a manual price in `currency` is checked.
    ///
    /// This is the latest feed price if it is still valid, and otherwise the latest price of any
    /// origin. A price in another currency is returned only if there is none in `currency`.
    pub fn reference_price(&self, currency: &str, now_ms: u64) -> ViewResult<Option<Price>> {
        let Prices { feed, held, manual, .. } = self.prices()?;
        let feed = held.or(feed).map(|it| (now_ms < it.expires_at_ms, it));
        let all = feed.into_iter().chain(manual.map(|it| (false, it)));
        let best =
            all.max_by_key(|(is_live, it)| (it.currency == currency, *is_live, it.set_at_ms));
        Ok(best.map(|(_, price)| price))
    }

    /// Returns whether a price in `currency` is valid at the ledger time, or the pool has been
    /// running without one for less than [`SALE_WAIT_MS_MAX`]. Returns false if the current price is
    /// in another currency, because waiting would not help.
    pub(crate) fn has_recent_price(&self, currency: &str) -> ViewResult<bool> {
        let now_ms = self.time_ms()?;
        if let Some(current) = self.current_price(now_ms)? {
            return Ok(current.currency == currency);
        }
        let Prices { feed, manual, .. } = self.prices()?;
        let resumed_at_ms = self.resumed_at_ms()?;
        let is_recent = |it: &Price| {
            now_ms < it.expires_at_ms.max(resumed_at_ms).saturating_add(SALE_WAIT_MS_MAX)
        };
        let mut expired = feed.iter().chain(&manual);
        Ok(expired.any(|it| it.currency == currency && is_recent(it)))
    }

    /// A restore counts by itself, because the backup may predate the rule.
    fn resumed_at_ms(&self) -> ViewResult<u64> {
        if !self.has_rule(Rule::SellersAwaitPool)? {
            return Ok(0);
        }
        let restored_at_ms = self.last_restore()?.map_or(0, |restore| restore.time_ms);
        Ok(self.head()?.resumed_at_ms.max(restored_at_ms))
    }

    /// Returns the latest price of each origin, including expired ones. For diagnostics only.
    pub fn prices(&self) -> ViewResult<Prices> {
        Ok(self.load(key::prices())?.unwrap_or_default())
    }
}

pub(crate) fn set(draft: &mut Draft<'_>, command: &SetPrice) -> Result<Outcome, CommandError> {
    let before = draft.get_or_default(&key::prices())?;
    let mut prices = before.clone();
    let action = command.action();
    let replaced = draft.view().current_price(draft.time_ms)?;
    let keeps_history = draft.has_rule(Rule::PriceHistory)?;
    match action {
        PriceAction::Report => {
            let price = validated_price(command, draft.time_ms)?;
            report(&mut prices, price, keeps_history.then_some(draft.time_ms));
        }
        PriceAction::Override => prices.manual = Some(validated_price(command, draft.time_ms)?),
        PriceAction::Accept => accept(&mut prices, validated_price(command, draft.time_ms)?)?,
        PriceAction::Clear => prices.manual = None,
        PriceAction::Unspecified => return Err(invalid("action", "must be specified").into()),
    }
    if action != PriceAction::Report {
        check_reason(&command.reason)?;
    }
    if let Some(feed) = prices.feed.as_ref().filter(|_| keeps_history)
        && before.feed.as_ref().map(|it| it.price_nano) != Some(feed.price_nano)
    {
        prices.feed_changed_at_ms = feed.set_at_ms;
    }
    if prices == before {
        return Ok(Outcome::Done);
    }
    draft.put(key::prices(), &prices);
    if action != PriceAction::Report {
        let change = SetPrice {
            action: command.action,
            price: match action {
                PriceAction::Clear => before.manual,
                _ => command.price.clone(),
            },
            reason: String::new(),
        };
        audit(draft, &command.reason, row::audit::Change::PriceSet(change))?;
        if draft.has_rule(Rule::NamedActions)? {
            draft.change(key::audit(draft.entry.index), |entry| {
                entry.replaced_price = replaced.map(|Price { currency, price_nano, .. }| {
                    row::ReplacedPrice { currency, price_nano }
                });
                Ok(())
            })?;
        }
    }
    Ok(Outcome::Done)
}

/// Expires all prices, because their real age is unknown after the ledger time is rewound.
pub(crate) fn expire_all(prices: &mut Prices, now_ms: u64) {
    let all = [&mut prices.feed, &mut prices.held, &mut prices.manual];
    for price in all.into_iter().flatten() {
        price.set_at_ms = price.set_at_ms.min(now_ms);
        price.expires_at_ms = price.expires_at_ms.min(now_ms);
    }
    for range in &mut prices.replaced {
        range.from_ms = range.from_ms.min(now_ms);
    }
    prices.feed_changed_at_ms = prices.feed_changed_at_ms.min(now_ms);
}

/// Applies a feed report. `history_time_ms` is the ledger time, or `None` if the finalized version
/// keeps no price history.
fn report(prices: &mut Prices, price: Price, history_time_ms: Option<u64>) {
    let newest = prices.held.as_ref().or(prices.feed.as_ref());
    // A delayed or repeated report must not replace a later one.
    if newest.is_some_and(|newest| newest.set_at_ms >= price.set_at_ms) {
        return;
    }
    if let Some(now_ms) = history_time_ms {
        let end_ms = |range: &row::PriceRange| range.from_ms.saturating_add(RANGE_MS);
        let ranges = &mut prices.replaced;
        ranges.retain(|range| now_ms.saturating_sub(end_ms(range)) < JUMP_WINDOW_MS);
    }
    if jump_origin_nano(prices, &price).is_some() {
        prices.held = Some(price);
        return;
    }
    let last = prices.feed.take();
    match (last, history_time_ms) {
        (Some(last), Some(now_ms)) if last.currency == price.currency => {
            record_replaced(&mut prices.replaced, last.price_nano, now_ms);
        }
        _ => prices.replaced.clear(),
    }
    prices.feed = Some(price);
    prices.held = None;
}

fn record_replaced(ranges: &mut Vec<row::PriceRange>, price_nano: u64, now_ms: u64) {
    match ranges.last_mut() {
        Some(range) if now_ms.saturating_sub(range.from_ms) < RANGE_MS => {
            range.low_nano = range.low_nano.min(price_nano);
            range.high_nano = range.high_nano.max(price_nano);
        }
        _ => ranges.push(row::PriceRange {
            from_ms: now_ms,
            low_nano: price_nano,
            high_nano: price_nano,
        }),
    }
}

fn accept(prices: &mut Prices, price: Price) -> Result<(), Rejection> {
    if prices.held.as_ref().or(prices.feed.as_ref()) != Some(&price) {
        return Err(invalid("price", "is not the held price: check it again"));
    }
    prices.feed = Some(price);
    if prices.held.take().is_some() {
        prices.replaced.clear();
    }
    Ok(())
}

fn validated_price(command: &SetPrice, ledger_time_ms: u64) -> Result<Price, Rejection> {
    let Some(price) = &command.price else {
        return Err(invalid("price", "must be specified"));
    };
    if !is_currency(&price.currency) {
        return Err(invalid("currency", "must be a three-letter code, such as USD"));
    }
    if !(1..=PRICE_NANO_MAX).contains(&price.price_nano) {
        return Err(invalid("price", "must be between 0.000000001 and 1000000000"));
    }
    if price.set_at_ms > ledger_time_ms {
        return Err(invalid("set_at_ms", "must not be in the future"));
    }
    if price.expires_at_ms.saturating_sub(price.set_at_ms) > LIFETIME_MS_MAX {
        return Err(invalid("lifetime", "must be at most 30 days"));
    }
    Ok(price.clone())
}
