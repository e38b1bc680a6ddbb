//! Settles the refund of a paid sale at the current price, using only coins that the pool has.

use raftpool_proto::command::{Account, MoveFunds, NotificationKind, Settings, SettleRefund};

use super::move_funds;
use crate::accounting::accounts::SOURCES;
use crate::accounting::check::{check_reason, invalid, require};
use crate::accounting::draft::Draft;
use crate::accounting::recovery;
use crate::payments::price::NANO;
use crate::payments::sales::transition::{find, notify, save};
use crate::payments::sales::{
    GatewayEvent, Sale, describe, fiat_decimals, format_fiat, record_audit,
};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;

pub(crate) fn settle(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &SettleRefund,
) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    let mut sale = find(draft, command.sale_id)?;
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
        refund.credited_atomic = credit(draft, settings, &sale, command)?;
    }
    refund.settled_at_ms = draft.time_ms;
    let credited = draft.coin.currency.amount(refund.credited_atomic);
    let summary = format!("refund of {amount} of {} settled with {credited}", describe(&sale));
    sale.refunds.push(refund);
    save(draft, &sale)?;
    draft.delete(key::refunded_sale(sale.id));
    record_audit(
        draft,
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
    draft: &mut Draft<'_>,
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
    let amount_atomic = value_atomic(draft, sale, command.amount_minor)?;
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
    move_funds(draft, settings, &movement)?;
    // A restore may have lost the same credit and its payout. `move_funds` only offsets bought
    // coins.
    if source != Account::Bought {
        let mut open = draft.open_miner(&sale.miner)?;
        recovery::offset(draft, &mut open, amount_atomic)?;
        draft.close_miner(open)?;
    }
    let amounts = (amount_atomic, command.amount_minor);
    notify(draft, sale, NotificationKind::PayoutFailed, amounts)?;
    Ok(amount_atomic)
}

/// Converts a refund to coins at the current price, capped at the coins originally sold for that
/// amount. Both are rounded down, so the pool keeps the remainder.
fn value_atomic(draft: &Draft<'_>, sale: &Sale, amount_minor: u64) -> Result<u64, CommandError> {
    let price = draft.view().current_price(draft.time_ms)?;
    let price = price.filter(|it| it.currency == sale.currency && it.price_nano > 0);
    let Some(price) = price else {
        let problem = format!("there is no current price in {}", sale.currency);
        return Err(invalid("sale_id", problem).into());
    };
    let amount_minor = u128::from(amount_minor);
    let nano_per_minor = NANO / 10_u64.pow(fiat_decimals(&sale.currency));
    let scale = u128::from(draft.coin.currency.one_atomic()) * u128::from(nano_per_minor);
    let bought = amount_minor.saturating_mul(scale) / u128::from(price.price_nano);
    let sold = amount_minor * u128::from(sale.amount_atomic) / u128::from(sale.net_minor.max(1));
    Ok(u64::try_from(bought.min(sold)).unwrap_or(sale.amount_atomic))
}
