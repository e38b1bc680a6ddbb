//! An operator's rejection of a sale (guarantee P12).
//!
//! A sale that only waits is returned and replaced, so the one that the operator saw may be gone.
//! The rejection therefore applies to its latest replacement, unless that has been sent or has
//! failed.

use raftpool_proto::command::SaleState;

use super::transition::{Cause, conclude, enter_state, save, set_reason};
use super::{GatewayEvent, Sale, describe, record_audit, state_name};
use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::storage::error::CommandError;
use crate::storage::outcome::Outcome;
use crate::storage::version::Rule;

/// Maximum number of an address's sales that are searched. A week of hourly attempts has 168.
const SEARCHED_MAX: usize = 512;

/// Returns the coins if they are still reserved, ends the approval, and delays the next sale.
pub(super) fn reject(
    draft: &mut Draft<'_>,
    named: Sale,
    reason: &str,
) -> Result<Outcome, CommandError> {
    let mut sale = newest_unsent(draft, named)?;
    if sale.is_rejected {
        return Ok(Outcome::Done);
    }
    sale.is_rejected = true;
    if draft.has_rule(Rule::NamedActions)? {
        draft.author.clone_into(&mut sale.rejected_by);
    }
    if sale.state() == SaleState::Reserved {
        enter_state(draft, &mut sale, SaleState::Returned, reason, Cause::Other)?;
    } else {
        if draft.has_rule(Rule::FinalSaleFailures)? {
            sale.is_replaced = Some(false);
        }
        set_reason(&mut sale, reason);
        conclude(draft, &sale, Cause::Other, true)?;
        save(draft, &sale)?;
    }
    let summary = format!("{} rejected", describe(&sale));
    record_audit(
        draft,
        ("resolve_sale", GatewayEvent::SaleRejected),
        Some(&sale),
        summary,
        reason,
    )?;
    Ok(Outcome::Done)
}

fn newest_unsent(draft: &Draft<'_>, named: Sale) -> Result<Sale, CommandError> {
    let named_id = named.id;
    let mut later = Vec::new();
    if named.state() == SaleState::Returned {
        later = draft.view().miner_sales(&named.miner, None, SEARCHED_MAX)?;
        later.retain(|sale| sale.id > named_id);
    }
    let mut sale = named;
    while sale.state() == SaleState::Returned
        && sale.is_replaced != Some(false)
        && let Some(next) = later.pop()
    {
        sale = next;
    }
    let problem = match sale.state() {
        SaleState::Reserved => return Ok(sale),
        SaleState::Returned if sale.is_rejected || !has_failed(draft, &sale)? => return Ok(sale),
        SaleState::Returned => "has already failed, so its coins are back in the balance and \
                                nothing was changed; to prevent the next sale, hold the address"
            .to_owned(),
        state => format!("is {} and cannot be stopped", state_name(state)),
    };
    let subject = if sale.id == named_id {
        describe(&sale)
    } else {
        format!("sale {named_id} was replaced by {}, which", describe(&sale))
    };
    Err(invalid("from", format!("{subject} {problem}")).into())
}

/// Returns whether a returned sale has been concluded, instead of waiting for its replacement.
fn has_failed(draft: &Draft<'_>, sale: &Sale) -> Result<bool, CommandError> {
    if !draft.has_rule(Rule::FinalSaleFailures)? {
        return Ok(false);
    }
    if let Some(is_replaced) = sale.is_replaced {
        return Ok(!is_replaced);
    }
    // A return before the rule shows in its effects: a failure ends the approval, and delays the
    // next sale.
    let view = draft.view();
    let is_approved = view.sales_head()?.approved_ids.contains_key(&sale.miner);
    let next_sale_ms = view.destination(&sale.miner)?.map(|(_, it)| it.next_sale_ms);
    Ok(!is_approved && next_sale_ms != Some(sale.changed_at_ms))
}
