//! Compares the providers' records with the market's prices and the guide's terms.

use std::ops::Range;

use anyhow::{Context, Result, ensure};
use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_gateway::fake::FakeCharge;
use serde_json::Value;

use super::files::{Entry, Files};
use super::{Change, check_wait};
use crate::fixtures::accounts::text;
use crate::full::month::market::{Market, Prices};
use crate::full::month::stage::{Stage, digits, number};
use crate::full::month::{USD, XEL};

pub const APPROVAL_ABOVE_MINOR: u64 = 100 * USD;
const SPREAD_BPS: u64 = 200;
const FEE_MINOR: u64 = 150;
const MINIMUM_MINOR: u64 = 50 * USD;
const FIRST_MAXIMUM_MINOR: u64 = 50 * USD;
const MAXIMUM_MINOR: u64 = 500 * USD;
const DAILY_LIMIT_MINOR: u64 = 1_000 * USD;
const PRICE_LIFETIME_MS: u64 = 30 * MINUTE_MS;
const NANO_PER_MINOR: u64 = 10_000_000;
/// The pool tries an empty provider again after this time.
const RETRY_MS: u64 = HOUR_MS;
/// A request reaches the provider within this time of the attempt, from which the pool counts.
const ATTEMPT_LIFETIME_MS: u64 = MINUTE_MS;
/// Time passes by the hour, and an approval takes some minutes more.
const WAIT_MS: u64 = 2 * HOUR_MS;

/// A provider's payment, with the coins and the price on its receipt.
#[derive(Debug)]
pub struct Sale {
    pub id: u64,
    pub address: String,
    pub charge: FakeCharge,
    provider: String,
    amount_atomic: u64,
    price_minor: u64,
    reserved_at_ms: u64,
    /// What both providers have paid on this UTC day, up to this sale and before the pool's fee.
    daily_total_minor: u64,
}

/// The history of a miner who is paid through a provider.
pub struct Seller<'a> {
    pub account: &'a str,
    pub from_ms: u64,
    pub sales: Vec<&'a Sale>,
    pub statement: &'a [Entry],
    pub changes: &'a [(u64, Change)],
    /// Of all sellers.
    pub approvals: &'a [Approval],
    pub prices: Prices,
    /// When the provider had no money.
    pub empty_ms: Option<Range<u64>>,
    /// When a sale awaited approval outside office hours.
    pub excused_ms: &'a [Range<u64>],
}

/// Returns the providers' payments, oldest first. Fails unless they are exactly the paid sales.
pub async fn read(stage: &Stage, market: &Market) -> Result<Vec<Sale>> {
    let mut receipts: Vec<Value> = Vec::new();
    let mut next_path = Some("sales?limit=100".to_owned());
    while let Some(path) = next_path {
        let page = stage.admin(&path).await?;
        let items = page["items"].as_array().context("no sales")?;
        receipts.extend(items.iter().filter(|sale| sale["status"] == "paid").cloned());
        next_path = page["next_before"].as_u64().map(|id| format!("sales?limit=100&before={id}"));
    }
    let mut sales: Vec<Sale> = Vec::new();
    for charge in market.charges() {
        let position = receipts.iter().position(|receipt| receipt["key"] == charge.payment.key);
        let receipt = receipts.remove(position.with_context(|| format!("no sale has {charge:?}"))?);
        let day = charge.payment.created_ms / DAY_MS;
        let earlier = sales.last().filter(|sale| sale.paid_at_ms() / DAY_MS == day);
        let earlier_minor = earlier.map_or(0, |sale| sale.daily_total_minor);
        sales.push(Sale {
            id: number(&receipt["id"])?,
            address: text(&receipt["address"])?,
            provider: text(&receipt["provider"])?,
            amount_atomic: number(&receipt["amount_atomic"])?,
            price_minor: number(&receipt["price_nano"])? / NANO_PER_MINOR,
            reserved_at_ms: number(&receipt["reserved_at_ms"])?,
            daily_total_minor: earlier_minor + charge.amount_minor + FEE_MINOR,
            charge,
        });
    }
    ensure!(receipts.is_empty(), "no provider has paid {receipts:?}");
    Ok(sales)
}

/// Checks that no sale costs more than its coins are worth at its price, with the provider's fees.
pub fn check_costs(sales: &[Sale]) -> Result<()> {
    for provider in ["paypal", "stripe"] {
        let own = || sales.iter().filter(|sale| sale.provider == provider);
        let cost: u64 = own().map(Sale::cost_minor).sum();
        let worth: u64 = own().map(Sale::worth_minor).sum();
        println!("{provider} has {} payments, costing {cost} cents for {worth}", own().count());
    }
    let losses: Vec<_> = sales.iter().filter(|it| it.cost_minor() > it.worth_minor()).collect();
    ensure!(losses.is_empty(), "the pool has lost money on {losses:?}");
    Ok(())
}

/// Checks the fees that the operator is shown. Stripe does not report its own.
pub async fn check_stated_fees(stage: &Stage, market: &Market) -> Result<()> {
    let charged: u64 = market.paypal.charges().iter().map(|charge| charge.fee_minor).sum();
    let status = stage.admin("gateways").await?;
    let mut stated = 0;
    for month in status["provider_fees"].as_array().context("no fees of the providers")? {
        stated += digits(&text(&month["amount"])?)?;
    }
    ensure!(stated == charged, "PayPal has charged {charged} cents, but {stated} are stated");
    Ok(())
}

/// Checks that the operator has approved every large sale, or one that it replaces.
pub fn check_approvals(sales: &[&Sale], approved: &[Approval]) -> Result<()> {
    let mut previous_id = 0;
    for sale in sales {
        let covers = |approval: &Approval| {
            (previous_id + 1..=sale.id).contains(&approval.sale_id)
                && approval.address == sale.address
                && sale.gross_minor() <= approval.gross_minor
                && sale.amount_atomic <= approval.amount_atomic
        };
        let is_allowed = sale.gross_minor() <= APPROVAL_ABOVE_MINOR || approved.iter().any(covers);
        ensure!(is_allowed, "no approval covers {sale:?}");
        previous_id = sale.id;
    }
    Ok(())
}

/// What the operator sees of a sale that awaits approval.
#[derive(Debug)]
pub struct Approval {
    pub sale_id: u64,
    pub address: String,
    pub gross_minor: u64,
    amount_atomic: u64,
}

impl Approval {
    pub fn of(sale: &Value) -> Result<Self> {
        Ok(Self {
            sale_id: number(&sale["id"])?,
            address: text(&sale["address"])?,
            gross_minor: digits(&text(&sale["gross"])?)?,
            amount_atomic: number(&sale["amount_atomic"])?,
        })
    }
}

impl Seller<'_> {
    /// Checks each payment's recipient, price and amount, and that only its coins were debited.
    pub fn check_values(&self) -> Result<()> {
        for sale in &self.sales {
            ensure!(sale.charge.payment.destination == self.account, "a stranger has {sale:?}");
            let quoted = self.valid_prices(sale.reserved_at_ms);
            ensure!(quoted.contains(&sale.price_minor), "the price was {quoted:?} for {sale:?}");
            let current = self.valid_prices(sale.paid_at_ms());
            let is_near = |minor: &u64| {
                minor.abs_diff(sale.price_minor) * 10_000 <= sale.price_minor * SPREAD_BPS
            };
            ensure!(current.iter().any(is_near), "the price had moved to {current:?}: {sale:?}");
            let due_minor = value_minor(sale.amount_atomic, sale.price_minor);
            ensure!(sale.gross_minor() == due_minor, "{due_minor} cents were due for {sale:?}");
            let minimum_atomic = self.minimum_atomic(sale.reserved_at_ms);
            // After the price has risen, the approved money buys fewer coins. After it has fallen, the
            // approved coins are rounded down to a cent.
            let is_approved = |it: &Approval| {
                let covered_minor =
                    it.gross_minor.min(value_minor(it.amount_atomic, sale.price_minor));
                it.address == sale.address && it.sale_id < sale.id && covered_minor == due_minor
            };
            let is_enough =
                sale.amount_atomic >= minimum_atomic || self.approvals.iter().any(is_approved);
            ensure!(is_enough, "{sale:?} is below {minimum_atomic}");
            let is_within_limits = (MINIMUM_MINOR..=MAXIMUM_MINOR).contains(&due_minor)
                && sale.daily_total_minor <= DAILY_LIMIT_MINOR;
            ensure!(is_within_limits, "{sale:?} is outside the limits");
            ensure!(self.may_sell(sale.paid_at_ms()), "{sale:?} ignores a hold or a wait");
        }
        let stated: i64 = self.statement.iter().map(|entry| entry.sold_atomic).sum();
        let sold: u64 = self.sales.iter().map(|sale| sale.amount_atomic).sum();
        ensure!(stated == sold.cast_signed(), "sold {sold}, but {stated} is stated");
        Ok(())
    }

    /// Checks that a day lies between two sales, unless the first was a part.
    pub fn check_frequency(&self) -> Result<()> {
        for (sale, next) in self.sales.iter().zip(self.sales.iter().skip(1)) {
            let gap_ms = next.paid_at_ms() - sale.paid_at_ms();
            ensure!(
                gap_ms + ATTEMPT_LIFETIME_MS >= DAY_MS || self.is_part(sale),
                "sale {} follows only {} minutes after {sale:?}",
                next.id,
                gap_ms / MINUTE_MS
            );
        }
        Ok(())
    }

    /// Checks minute by minute that a due balance does not wait.
    pub fn check_waits(&self, all: &[Sale], now_ms: u64) -> Result<()> {
        let mut entries = self.statement.iter().peekable();
        let mut unpaid_atomic = 0;
        let mut due_since_ms = None;
        for time_ms in (self.from_ms..now_ms).step_by(usize::try_from(MINUTE_MS)?) {
            while let Some(entry) = entries.next_if(|entry| entry.time_ms <= time_ms) {
                unpaid_atomic += entry.balance_atomic + entry.selling_atomic;
            }
            if self.is_due(unpaid_atomic.try_into()?, time_ms) && self.can_be_paid(all, time_ms) {
                due_since_ms.get_or_insert(time_ms);
            } else {
                check_wait(due_since_ms.take(), time_ms, self.excused_ms, WAIT_MS)?;
            }
        }
        check_wait(due_since_ms, now_ms, self.excused_ms, WAIT_MS)
    }

    /// Checks that the tax reports list each sale once, with what the provider has paid.
    pub async fn check_tax_reports(&self, files: &Files<'_>, user_name: &str) -> Result<()> {
        let listed = files.proceeds(user_name).await?;
        let paid: Vec<_> =
            self.sales.iter().map(|it| (it.amount_atomic, it.charge.amount_minor)).collect();
        ensure!(listed == paid, "the tax reports list {listed:?} for {paid:?}");
        Ok(())
    }

    /// Returns whether a limit has capped the sale, and has left a rest that was due.
    fn is_part(&self, sale: &Sale) -> bool {
        let is_first = sale.id == self.sales[0].id;
        let maximum_minor = if is_first { FIRST_MAXIMUM_MINOR } else { MAXIMUM_MINOR };
        // An approval from before the refill does not cover what was earned since.
        let first_refilled = self
            .empty_ms
            .as_ref()
            .and_then(|empty_ms| self.sales.iter().find(|it| it.paid_at_ms() >= empty_ms.end));
        // Only the largest miner can reach the half of the limit that large balances share.
        let last_day_ms = sale.reserved_at_ms - DAY_MS..=sale.paid_at_ms();
        let last_day = self.sales.iter().filter(|it| last_day_ms.contains(&it.paid_at_ms()));
        let is_capped = last_day.map(|it| it.gross_minor()).sum::<u64>() == DAILY_LIMIT_MINOR / 2
            || first_refilled.is_some_and(|it| it.id == sale.id)
            || sale.gross_minor() >= maximum_minor
            || sale.daily_total_minor == DAILY_LIMIT_MINOR;
        let earlier = self.statement.iter().filter(|entry| entry.time_ms <= sale.paid_at_ms());
        let rest_atomic: i64 = earlier.map(|entry| entry.balance_atomic).sum();
        is_capped && value_minor(rest_atomic.cast_unsigned(), sale.price_minor) >= MINIMUM_MINOR
    }

    fn is_due(&self, unpaid_atomic: u64, time_ms: u64) -> bool {
        let price_minor = self.prices.minor_at(time_ms);
        let unpaid_minor = value_minor(unpaid_atomic, price_minor);
        let previous = self.sales.iter().rfind(|sale| sale.paid_at_ms() <= time_ms);
        // Only whole cents are sold, so the miner's minimum is rounded up to one.
        unpaid_minor > value_minor(self.minimum_atomic(time_ms), price_minor)
            && unpaid_minor >= MINIMUM_MINOR
            && previous.is_none_or(|sale| self.next_due_ms(sale) <= time_ms)
            && self.may_sell(time_ms)
    }

    /// A rest that was due when the first maximum capped a sale stays due. Other rests may have to
    /// wait for the large balances' half of the daily limit.
    fn next_due_ms(&self, sale: &Sale) -> u64 {
        let stays_due = sale.id == self.sales[0].id
            && sale.gross_minor() == FIRST_MAXIMUM_MINOR
            && self.is_part(sale);
        sale.paid_at_ms() + if stays_due { 0 } else { DAY_MS }
    }

    /// Returns whether the provider has money, and the daily limit has room.
    fn can_be_paid(&self, all: &[Sale], time_ms: u64) -> bool {
        let is_empty = self.empty_ms.as_ref().is_some_and(|empty_ms| {
            (empty_ms.start..empty_ms.end.saturating_add(RETRY_MS)).contains(&time_ms)
        });
        let today_ms = time_ms / DAY_MS * DAY_MS..=time_ms;
        let latest = all.iter().rfind(|sale| today_ms.contains(&sale.paid_at_ms()));
        !is_empty
            && latest.is_none_or(|it| it.daily_total_minor + MINIMUM_MINOR <= DAILY_LIMIT_MINOR)
    }

    fn may_sell(&self, time_ms: u64) -> bool {
        let latest =
            self.changes_until(time_ms).find(|it| matches!(it, Change::Hold | Change::Release));
        time_ms >= self.from_ms && !matches!(latest, Some(Change::Hold))
    }

    fn minimum_atomic(&self, time_ms: u64) -> u64 {
        self.changes_until(time_ms)
            .find_map(|change| match change {
                Change::Minimum(amount_atomic) => Some(amount_atomic),
                _ => None,
            })
            .unwrap_or(0)
    }

    /// Returns the newest change first.
    fn changes_until(&self, time_ms: u64) -> impl Iterator<Item = Change> {
        self.changes.iter().rev().filter(move |it| it.0 <= time_ms).map(|it| it.1)
    }

    /// Returns the market's prices that the pool may be using at that time.
    fn valid_prices(&self, time_ms: u64) -> [u64; 2] {
        [time_ms - PRICE_LIFETIME_MS, time_ms].map(|time_ms| self.prices.minor_at(time_ms))
    }
}

impl Sale {
    fn paid_at_ms(&self) -> u64 {
        self.charge.payment.created_ms
    }

    fn gross_minor(&self) -> u64 {
        self.charge.amount_minor + FEE_MINOR
    }

    fn cost_minor(&self) -> u64 {
        self.charge.amount_minor + self.charge.fee_minor
    }

    fn worth_minor(&self) -> u64 {
        self.amount_atomic * self.price_minor / XEL
    }
}

/// Returns the value of coins after the spread.
fn value_minor(amount_atomic: u64, price_minor: u64) -> u64 {
    amount_atomic * price_minor * (10_000 - SPREAD_BPS) / 10_000 / XEL
}
