//! Refunds of paid sales.
//!
//! A recipient can refund a payment whenever the price favours them, and the pool may have
//! withdrawn the coins by then. The sale therefore stays paid, and an operator settles the refund
//! at the current price, using only coins that the pool has.

use raftpool_proto::command::{Account, MoveFunds, NotificationKind, Settings, SettleRefund};
use raftpool_proto::ledger::{Reference, Refund};

use super::transition::{find, notify, save};
use super::{GatewayEvent, Sale, describe, fiat_decimals, format_fiat, record_audit};
use crate::accounting::accounts::SOURCES;
use crate::accounting::check::{check_reason, invalid, require};
use crate::accounting::draft::Draft;
use crate::accounting::recovery;
use crate::payments::funds::move_funds;
use crate::payments::price::NANO;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::damaged;

/// Maximum number of sales with an unsettled refund in one listing.
const LISTED_MAX: usize = 256;

/// Returns the sale's refund that is waiting for an operator, if any.
pub fn unsettled_refund(sale: &Sale) -> Option<&Refund> {
    sale.refunds.last().filter(|it| it.settled_at_ms == 0)
}

/// Returns the total refunded for a sale, whether settled or not.
pub fn refunded_minor(sale: &Sale) -> u64 {
    sale.refunds.iter().map(|it| it.amount_minor).sum()
}

impl LedgerView<'_> {
    /// Returns the oldest sales with an unsettled refund.
    pub fn refunded_sales(&self) -> ViewResult<Vec<Sale>> {
        self.page(key::refunded_sales(), LISTED_MAX, |_, found| {
            let sale = self.sale(found.number)?;
            sale.ok_or_else(|| damaged("refund index"))
        })
    }
}

/// Records a cumulative refund of `total_minor`, where 0 means the whole payment. The caller saves
/// the sale.
pub(super) fn report(ledger: &mut Draft<'_>, sale: &mut Sale, total_minor: u64) {
    let total_minor = match total_minor {
        0 => sale.net_minor,
        part_minor => part_minor.min(sale.net_minor),
    };
    let new_minor = total_minor.saturating_sub(refunded_minor(sale));
    if new_minor == 0 {
        return;
    }
    // Merging keeps a recipient from growing the record with many small refunds.
    match sale.refunds.last_mut().filter(|it| it.settled_at_ms == 0) {
        Some(refund) => refund.amount_minor += new_minor,
        None => sale.refunds.push(Refund {
            amount_minor: new_minor,
            reported_at_ms: ledger.time_ms,
            ..Refund::default()
        }),
    }
    ledger.put(key::refunded_sale(sale.id), &Reference { number: sale.id });
}

/// Drops the unsettled refund of a sale that an operator reverts. The caller saves the sale.
pub(super) fn discard(ledger: &mut Draft<'_>, sale: &mut Sale) -> Result<(), CommandError> {
    require(
        sale.refunds.iter().all(|it| it.settled_at_ms == 0),
        "from",
        "a refund of the sale has been settled: correct the balance with `raftpool pool move`",
    )?;
    if sale.refunds.pop().is_some() {
        ledger.delete(key::refunded_sale(sale.id));
    }
    Ok(())
}

pub(crate) fn settle(
    ledger: &mut Draft<'_>,
    settings: &Settings,
    command: &SettleRefund,
) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    let mut sale = find(ledger, command.sale_id)?;
    let Some(mut refund) = sale.refunds.pop() else {
        return Err(invalid("sale_id", "the sale has no refund").into());
    };
    let amount = format_fiat(refund.amount_minor, &sale.currency);
    if refund.amount_minor != command.amount_minor {
        let problem = format!("the sale's latest refund is {amount}");
        return Err(invalid("amount_minor", problem).into());
    }
    if refund.settled_at_ms > 0 {
        return Ok(Outcome::Done);
    }
    if command.source != i32::from(Account::Unspecified) {
        refund.credited_atomic = credit(ledger, settings, &sale, command)?;
    }
    refund.settled_at_ms = ledger.time_ms;
    let credited = ledger.coin.currency.amount(refund.credited_atomic);
    let summary = format!("refund of {amount} of {} settled with {credited}", describe(&sale));
    sale.refunds.push(refund);
    save(ledger, &sale)?;
    ledger.delete(key::refunded_sale(sale.id));
    record_audit(
        ledger,
        ("settle_refund", GatewayEvent::RefundSettled),
        Some(&sale),
        summary,
        &command.reason,
    )?;
    Ok(Outcome::Done)
}

/// Credits the refund as an ordinary funds move, which an operator can reverse. Returns the amount
/// credited.
fn credit(
    ledger: &mut Draft<'_>,
    settings: &Settings,
    sale: &Sale,
    command: &SettleRefund,
) -> Result<u64, CommandError> {
    let source = command.source();
    require(
        matches!(source, Account::Bought | Account::Reserve) || SOURCES.contains(&source),
        "source",
        "must be bought, the reserve or a fee account",
    )?;
    let amount_atomic = value_atomic(ledger, sale, command.amount_minor)?;
    if amount_atomic == 0 {
        return Ok(0);
    }
    let movement = MoveFunds {
        from: source.into(),
        to: Account::Mature.into(),
        miner: sale.miner.clone(),
        amount_atomic,
        reason: command.reason.clone(),
        allows_debt: false,
        number: 0,
    };
    move_funds(ledger, settings, &movement)?;
    // A restore may have lost the same credit and its payout. `move_funds` only offsets bought
    // coins.
    if source != Account::Bought {
        let mut open = ledger.open_miner(&sale.miner)?;
        recovery::offset(ledger, &mut open, amount_atomic)?;
        ledger.close_miner(open)?;
    }
    let amounts = (amount_atomic, command.amount_minor);
    notify(ledger, sale, NotificationKind::PayoutFailed, amounts)?;
    Ok(amount_atomic)
}

/// Converts a refund to coins at the current price, capped at the coins originally sold for that
/// amount. Both are rounded down, so the pool keeps the remainder.
fn value_atomic(ledger: &Draft<'_>, sale: &Sale, amount_minor: u64) -> Result<u64, CommandError> {
    let price = ledger.view().current_price(ledger.time_ms)?;
    let price = price.filter(|it| it.currency == sale.currency && it.price_nano > 0);
    let Some(price) = price else {
        let problem = format!("there is no current price in {}", sale.currency);
        return Err(invalid("sale_id", problem).into());
    };
    let amount_minor = u128::from(amount_minor);
    let nano_per_minor = NANO / 10_u64.pow(fiat_decimals(&sale.currency));
    let scale = u128::from(ledger.coin.currency.one_atomic()) * u128::from(nano_per_minor);
    let bought = amount_minor.saturating_mul(scale) / u128::from(price.price_nano);
    let sold = amount_minor * u128::from(sale.amount_atomic) / u128::from(sale.net_minor.max(1));
    Ok(u64::try_from(bought.min(sold)).unwrap_or(sale.amount_atomic))
}
