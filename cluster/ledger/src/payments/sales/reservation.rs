//! Sale reservation, which fixes the amounts and the request to the provider.

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{ReserveSale, SaleState, Settings};
use raftpool_proto::ledger::UnapprovedPayment;

use super::idempotency::new_key;
use super::quote::Offer;
use super::transition::{Cause, enter_state, register};
use super::{Sale, approval, daily_limit, gross_minor};
use crate::accounting::check::{invalid, require};
use crate::accounting::draft::Draft;
use crate::payments::blocker::Blocker;
use crate::payments::payouts::approval::decide;
use crate::payments::payouts::check_term;
use crate::storage::error::CommandError;
use crate::storage::outcome::Outcome;
use crate::storage::version::Rule;

/// How long a sale can wait for its first attempt.
const VALID_MS: u64 = DAY_MS;

pub(crate) fn reserve(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &ReserveSale,
) -> Result<Outcome, CommandError> {
    check_term(draft, command.term)?;
    let id = command.sale_id;
    let miner = &command.miner;
    let now_ms = draft.time_ms;
    let view = draft.view();
    if view.sale(id)?.is_some_and(|known| known.miner == *miner) {
        return Ok(Outcome::Done);
    }
    require(id == view.next_sale_id()?, "sale_id", "is not the next ID")?;
    let rejection = |blocker: Blocker| invalid("miner", blocker.to_string());
    let Offer { quote, is_part, is_large, approved } =
        view.sale_offer(miner, now_ms)?.map_err(rejection)?;
    let found = view.destination(miner)?;
    let (user_id, destination) = found.ok_or_else(|| rejection(Blocker::NoDestination))?;
    let gateway_settings = view.gateway_settings()?;
    let moved_atomic = view.moved_part(miner, quote.amount_atomic)?;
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
        is_part,
        ..Sale::default()
    };
    if let Some(approved) = approved {
        sale.needs_approval = true;
        sale.first_approval = approved.first_approval;
        sale.approval = approved.approval;
    } else {
        approval::forget(draft, miner)?;
        let payment = UnapprovedPayment { payout_id: 0, sale_id: id, moved_atomic };
        // A sale must not bypass the approval limit for payouts.
        sale.needs_approval = gross_minor(&sale) > gateway_settings.approval_above_minor
            || decide(draft, settings, quote.amount_atomic, payment)?;
    }
    sale.needs_two_approvals = sale.needs_approval && settings.payout_two_approvals;
    let has_schedule = draft.has_rule(Rule::SaleSchedule)?;
    if has_schedule {
        sale.moved_atomic = moved_atomic;
    }
    sale.key = new_key(draft, &sale)?;
    register(draft, &sale)?;
    if !has_schedule {
        daily_limit::count(draft, &sale, now_ms)?;
    } else if is_large {
        daily_limit::count_large(draft, &sale)?;
    }
    enter_state(draft, &mut sale, SaleState::Reserved, "", Cause::Other)?;
    Ok(Outcome::Done)
}
