//! Sale reservation and approval. Approval follows the same rules as for payouts.

use raftpool_base::time::DAY_MS;
use raftpool_proto::ledger::UnapprovedPayment;

use super::idempotency::new_key;
use super::transition::{enter_state, find, register, save};
use super::{Sale, SaleBlocker, describe, record_audit};
use crate::Outcome;
use crate::check::{check_reason, invalid};
use crate::command::{ApproveSale, ReserveSale, SaleState, Settings};
use crate::draft::Draft;
use crate::error::CommandError;
use crate::payouts::{approval, check_term};
use crate::users::check::require;

/// How long the price of an unsent sale stays valid.
const VALID_MS: u64 = DAY_MS;

pub(crate) fn reserve(
    ledger: &mut Draft<'_>,
    settings: &Settings,
    command: &ReserveSale,
) -> Result<Outcome, CommandError> {
    check_term(ledger, command.term)?;
    let id = command.sale_id;
    let miner = &command.miner;
    let now_ms = ledger.time_ms;
    let view = ledger.view();
    if view.sale(id)?.is_some_and(|known| known.miner == *miner) {
        return Ok(Outcome::Done);
    }
    require(id == view.next_sale_id()?, "sale_id", "is not the next ID")?;
    let rejection = |blocker: SaleBlocker| invalid("miner", blocker.to_string());
    let quote = view.sale_quote(miner, now_ms)?.map_err(rejection)?;
    let found = view.destination(miner)?;
    let (user_id, destination) = found.ok_or_else(|| rejection(SaleBlocker::NoDestination))?;
    let gateway_settings = view.gateway_settings()?;
    let payment = UnapprovedPayment {
        payout_id: 0,
        sale_id: id,
        moved_atomic: view.moved_part(miner, quote.amount_atomic)?,
    };
    // A sale must not bypass the approval limit for payouts.
    let needs_approval = quote.net_minor + quote.fee_minor > gateway_settings.approval_above_minor
        || approval::decide(ledger, settings, quote.amount_atomic, payment)?;
    let mut sale = Sale {
        id,
        miner: miner.clone(),
        provider: destination.provider,
        user_id,
        destination_id: destination.id,
        sealed_destination: destination.sealed,
        amount_atomic: quote.amount_atomic,
        currency: gateway_settings.currency,
        price_nano: quote.price_nano,
        spread_bps: gateway_settings.spread_bps,
        fee_minor: quote.fee_minor,
        net_minor: quote.net_minor,
        reserved_at_ms: now_ms,
        expires_at_ms: now_ms.saturating_add(VALID_MS),
        needs_approval,
        needs_two_approvals: needs_approval && settings.payout_two_approvals,
        ..Sale::default()
    };
    sale.key = new_key(ledger, &sale)?;
    register(ledger, &sale)?;
    enter_state(ledger, &mut sale, SaleState::Reserved, "", false)?;
    Ok(Outcome::Done)
}

pub(crate) fn approve(
    ledger: &mut Draft<'_>,
    command: &ApproveSale,
) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    let mut sale = find(ledger, command.sale_id)?;
    let is_waiting = sale.state() == SaleState::Reserved && ledger.time_ms < sale.expires_at_ms;
    require(
        sale.needs_approval && (is_waiting || sale.approval.is_some()),
        "sale_id",
        "the sale is not awaiting approval",
    )?;
    let slots = (&mut sale.first_approval, &mut sale.approval);
    if approval::add_approval(ledger, sale.needs_two_approvals, slots, &command.reason)? {
        save(ledger, &sale)?;
        let summary = format!("{} approved", describe(&sale));
        record_audit(ledger, "approve_sale", summary, &command.reason)?;
    }
    Ok(Outcome::Done)
}

/// Removes an operator's approvals from unsent sales.
pub(crate) fn withdraw_approvals(ledger: &mut Draft<'_>, name: &str) -> Result<(), CommandError> {
    let open = ledger.view().open_sales()?;
    for mut sale in open {
        if sale.state() == SaleState::Reserved {
            approval::remove_approval((&mut sale.first_approval, &mut sale.approval), name);
            save(ledger, &sale)?;
        }
    }
    Ok(())
}
