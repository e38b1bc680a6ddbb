//! Sale lifecycle after reservation: attempts, provider results and operator decisions.

use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_proto::command::{
    AttemptSale, NotificationKind, Provider, RecordSaleResult, ResolveSale, SaleResult, SaleState,
};

use super::settings::is_offered;
use super::transition::{Cause, enter_state, find, notify, save, set_reason};
use super::{
    GatewayEvent, Sale, awaits_approval, daily_limit, describe, funds, gross_minor, record_audit,
    refund, rejection, state_name,
};
use crate::accounting::check::{check_reason, invalid, require};
use crate::accounting::draft::Draft;
use crate::payments::blocker::Blocker;
use crate::payments::payouts::check_term;
use crate::storage::arithmetic::basis_points;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::text::is_plain;
use crate::storage::version::Rule;

/// Unclaimed payments are cancelled after this time. Otherwise the miner would have a free 30-day
/// option on the coin's price.
pub const UNCLAIMED_MS_MAX: u64 = DAY_MS;
const PROVIDER_ID_BYTES_MAX: usize = 255;

/// The leader's next action for a sale.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SaleStep {
    /// Do nothing. The sale has a blocker, waits for an operator or is closed.
    Wait,
    /// Cancel the sale with the given reason.
    Cancel(&'static str),
    /// Commit `AttemptSale` with this number, and then send the request once.
    Attempt(u32),
    /// The provider may have expired the idempotency key. Look the payment up, or else record the
    /// outcome as unknown.
    GiveUp,
    /// Query the provider for the payment's status.
    Poll,
}

/// Returns how long after the first attempt a request may be retried. PayPal retains a key for 30
/// days, and Stripe for 24 hours.
pub fn retry_window_ms(provider: Provider) -> u64 {
    match provider {
        Provider::Paypal => 20 * DAY_MS,
        Provider::Stripe | Provider::Unspecified => 23 * HOUR_MS,
    }
}

impl LedgerView<'_> {
    /// Returns the next action for a sale at `now_ms`, or at the ledger time if that is later.
    pub fn sale_step(&self, sale: &Sale, now_ms: u64) -> ViewResult<SaleStep> {
        let now_ms = now_ms.max(self.time_ms()?);
        let attempt = if self.sending_blocker(sale, now_ms)?.is_some() {
            SaleStep::Wait
        } else {
            SaleStep::Attempt(sale.attempts.saturating_add(1))
        };
        let age_ms = now_ms.saturating_sub(sale.first_attempt_ms);
        Ok(match sale.state() {
            SaleState::Reserved if now_ms >= sale.expires_at_ms => {
                SaleStep::Cancel("it was not sent within 24 hours")
            }
            SaleState::Reserved => match self.objection(sale)? {
                Some(reason) => SaleStep::Cancel(reason),
                None if self.is_debited(&sale.miner)? => {
                    SaleStep::Cancel("the balance was corrected")
                }
                // A sale that waits anyway keeps its ID, by which operators approve it.
                None if attempt != SaleStep::Wait && self.has_price_moved(sale, now_ms)? => {
                    SaleStep::Cancel("the price has moved, so a new payment replaces it")
                }
                None => attempt,
            },
            SaleState::Sending if age_ms >= retry_window_ms(sale.provider()) => SaleStep::GiveUp,
            SaleState::Sending => attempt,
            SaleState::Sent => SaleStep::Poll,
            _ => SaleStep::Wait,
        })
    }

    /// Returns why the next attempt of a sale must wait. A retry waits only for a pause, because
    /// the provider may have paid already.
    pub(crate) fn sending_blocker(&self, sale: &Sale, now_ms: u64) -> ViewResult<Option<Blocker>> {
        Ok(if awaits_approval(sale) {
            Some(Blocker::Approval)
        } else if self.are_sales_paused(sale.provider())? {
            Some(Blocker::Paused)
        } else if sale.state() != SaleState::Reserved || !self.has_rule(Rule::SaleSchedule)? {
            None
        } else if self.awaits_funds(sale.provider(), now_ms)? {
            Some(Blocker::NoFunds)
        } else if self.price_nano_in(&sale.currency, now_ms)?.is_none() {
            Some(Blocker::NoPrice)
        } else {
            (gross_minor(sale) > self.left_today_minor(now_ms)?).then_some(Blocker::DailyLimit)
        })
    }

    fn has_price_moved(&self, sale: &Sale, now_ms: u64) -> ViewResult<bool> {
        let is_off = |price_nano: u64| {
            let lower_nano = price_nano.min(sale.price_nano);
            price_nano.abs_diff(sale.price_nano) > basis_points(lower_nano, sale.spread_bps)
        };
        Ok(self.has_rule(Rule::SaleSchedule)?
            && self.price_nano_in(&sale.currency, now_ms)?.is_some_and(is_off))
    }

    /// Returns how the miner or an operator has ruled out a reserved sale, if they have.
    fn objection(&self, sale: &Sale) -> ViewResult<Option<&'static str>> {
        let current = self.destination(&sale.miner)?;
        let is_unsigned = current.iter().any(|it| super::awaits_signature(&it.1));
        let current = current.map(|(user_id, destination)| (user_id, destination.id));
        Ok(if self.load(key::hold(&sale.miner))?.is_some() {
            Some("the address is on hold")
        } else if current != Some((sale.user_id, sale.destination_id)) {
            Some("the destination was changed or removed")
        } else if is_unsigned {
            Some("the destination awaits the wallet's signature")
        } else if !is_offered(&self.gateway_settings()?, sale.provider()) {
            Some("the provider is no longer offered")
        } else {
            None
        })
    }
}

pub(crate) fn attempt(
    draft: &mut Draft<'_>,
    command: &AttemptSale,
) -> Result<Outcome, CommandError> {
    check_term(draft, command.term)?;
    let mut sale = find(draft, command.sale_id)?;
    let is_sending = sale.state() == SaleState::Sending;
    if is_sending && (sale.attempts, sale.attempt_term) == (command.attempt, command.term) {
        return Ok(Outcome::Done);
    }
    let step = draft.view().sale_step(&sale, draft.time_ms)?;
    let is_allowed = step == SaleStep::Attempt(command.attempt);
    require(is_allowed, "attempt", "the sale must not be sent now")?;
    sale.attempts = command.attempt;
    sale.attempt_term = command.term;
    sale.last_attempt_ms = draft.time_ms;
    if is_sending {
        save(draft, &sale)?;
    } else {
        sale.first_attempt_ms = draft.time_ms;
        if draft.has_rule(Rule::SaleSchedule)? {
            daily_limit::count(draft, &sale, sale.first_attempt_ms)?;
        }
        enter_state(draft, &mut sale, SaleState::Sending, "", Cause::Other)?;
    }
    Ok(Outcome::Done)
}

/// Returns whether the command has a field or result that needs [`Rule::Refunds`].
pub(crate) fn uses_refunds_or_retries(command: &RecordSaleResult) -> bool {
    command.result() == SaleResult::Retrying
        || command.refunded_minor > 0
        || command.attempt_without_effect > 0
}

pub(crate) fn record_result(
    draft: &mut Draft<'_>,
    command: &RecordSaleResult,
) -> Result<Outcome, CommandError> {
    use {SaleResult as R, SaleState as S};
    check_term(draft, command.term)?;
    let mut sale = find(draft, command.sale_id)?;
    let from = sale.state();
    let result = command.result();
    // An earlier attempt that got no response may still have been executed.
    let is_only_attempt = sale.attempts == sale.attempts_without_effect.saturating_add(1)
        && sale.attempt_term == command.term;
    let has_refunds = draft.has_rule(Rule::Refunds)?;
    let is_refunded = matches!(
        (from, result),
        (S::Sending | S::Sent | S::Paid, R::Reversed) | (S::Paid, R::Failed)
    );
    let to = match (from, result) {
        _ if is_refunded && has_refunds => S::Paid,
        _ if is_refunded => S::Reversed,
        (S::Sending, R::Retrying) if has_refunds => S::Sending,
        (S::Reserved | S::Returned, R::Cancelled) => S::Returned,
        (S::Sending, R::Declined) if is_only_attempt => S::Returned,
        (S::Sending, R::Declined) | (S::Sending | S::Sent | S::Unknown, R::Unknown) => S::Unknown,
        (S::Sending | S::Sent, R::Sent) => S::Sent,
        (S::Sending | S::Sent | S::Paid, R::Paid) => S::Paid,
        (S::Sending | S::Sent, R::Failed) => S::Returned,
        (S::Returned | S::Unknown, R::Declined)
        | (S::Returned | S::Reversed, R::Failed | R::Reversed) => from,
        _ => return Err(wrong_state("result", &sale).into()),
    };
    record_provider_info(&mut sale, &command.provider_id, command.provider_fee_minor)?;
    let cites_payment = matches!(result, R::Sent | R::Paid | R::Failed | R::Reversed);
    let is_identified = !cites_payment || !sale.provider_id.is_empty();
    require(is_identified, "provider_id", "must not be empty")?;
    if is_refunded && has_refunds {
        refund::report(draft, &mut sale, command.refunded_minor);
    }
    if result == R::Retrying && is_only_attempt && command.attempt_without_effect == sale.attempts {
        sale.attempts_without_effect = sale.attempts;
    }
    let known_reason = sale.reason.clone();
    if from == to {
        if has_refunds && matches!(to, S::Sending | S::Sent) {
            set_reason(&mut sale, &command.reason);
        }
        save(draft, &sale)?;
    } else {
        apply_result(draft, &mut sale, to, command)?;
    }
    let is_unclaimed = to == S::Sent && command.is_destination_at_fault;
    if is_unclaimed && sale.reason != known_reason && draft.has_rule(Rule::SaleCauses)? {
        let amounts = (sale.amount_atomic, sale.net_minor);
        notify(draft, &sale, NotificationKind::PayoutHeld, amounts)?;
    }
    Ok(Outcome::Done)
}

/// Moves a sale to the state that the leader's finding implies.
fn apply_result(
    draft: &mut Draft<'_>,
    sale: &mut Sale,
    to: SaleState,
    command: &RecordSaleResult,
) -> Result<(), CommandError> {
    let mut cause = if command.is_destination_at_fault { Cause::Destination } else { Cause::Other };
    if to == SaleState::Returned && draft.has_rule(Rule::SaleSchedule)? {
        daily_limit::refund(draft, sale)?;
        let is_stale =
            sale.state() == SaleState::Reserved && draft.view().objection(sale)?.is_none();
        if is_stale || command.lacks_funds {
            cause = Cause::Temporary;
        }
    }
    if to == SaleState::Paid {
        funds::record_payment(draft, sale)?;
    } else if to == SaleState::Returned && command.lacks_funds {
        funds::record_shortage(draft, sale)?;
    }
    enter_state(draft, sale, to, &command.reason, cause)
}

/// Applies an operator's decision on a sale. Guarantee P12: the opposite decision can undo it.
pub(crate) fn resolve(
    draft: &mut Draft<'_>,
    command: &ResolveSale,
) -> Result<Outcome, CommandError> {
    use SaleState as S;
    check_reason(&command.reason)?;
    let mut sale = find(draft, command.sale_id)?;
    let (from, to) = (command.from(), command.to());
    let is_allowed = match (from, to) {
        (S::Reserved | S::Unknown | S::Paid, S::Returned)
        | (S::Sending | S::Sent, S::Unknown)
        | (S::Unknown, S::Paid) => true,
        (S::Returned | S::Reversed, S::Paid) => sale.attempts > 0 || sale.is_restored,
        _ => false,
    };
    let (before, after) = (state_name(from), state_name(to));
    if !is_allowed {
        let problem = format!("the sale cannot be changed from {before} to {after}");
        return Err(invalid("to", problem).into());
    }
    if from == S::Reserved && draft.has_rule(Rule::UndonePayments)? {
        return rejection::reject(draft, sale, &command.reason);
    }
    if sale.state() == to {
        return Ok(Outcome::Done);
    }
    if sale.state() != from {
        return Err(wrong_state("from", &sale).into());
    }
    if !command.provider_id.is_empty() {
        // An operator may correct the provider ID.
        sale.provider_id.clear();
    }
    record_provider_info(&mut sale, &command.provider_id, 0)?;
    refund::discard(draft, &mut sale)?;
    enter_state(draft, &mut sale, to, &command.reason, Cause::Other)?;
    let summary = format!("{} changed from {before} to {after}", describe(&sale));
    record_audit(
        draft,
        ("resolve_sale", GatewayEvent::SaleResolved),
        Some(&sale),
        summary,
        &command.reason,
    )?;
    Ok(Outcome::Done)
}

/// Records the provider's payment ID and fee. A different ID is rejected, because it would indicate
/// a second payment.
pub(super) fn record_provider_info(
    sale: &mut Sale,
    provider_id: &str,
    fee_minor: u64,
) -> Result<(), Rejection> {
    require(
        provider_id.len() <= PROVIDER_ID_BYTES_MAX && is_plain(provider_id),
        "provider_id",
        "must be a single line of at most 255 bytes",
    )?;
    if sale.provider_id.is_empty() {
        provider_id.clone_into(&mut sale.provider_id);
    }
    let is_same = provider_id.is_empty() || provider_id == sale.provider_id;
    require(is_same, "provider_id", "differs from the recorded one")?;
    if fee_minor > 0 {
        sale.provider_fee_minor = fee_minor;
    }
    Ok(())
}

fn wrong_state(field: &'static str, sale: &Sale) -> Rejection {
    let state = state_name(sale.state());
    invalid(field, format!("sale {} is {state}", sale.id))
}
