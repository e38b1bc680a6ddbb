//! Approval of sales, by the same rules as for payouts (guarantee P13).
//!
//! An approval allows one payment to one destination, of at most the sale's money for at most its
//! coins. If the sale is returned only because its price has moved or the provider lacks funds, the
//! approval passes to the sale that replaces it. A rejection, a hold or a debit ends that.

use raftpool_base::time::WEEK_MS;
use raftpool_proto::command::{ApproveSale, SaleState};
use raftpool_proto::ledger::SalesHead;

use super::transition::{find, save};
use super::{Destination, GatewayEvent, Sale, describe, record_audit};
use crate::accounting::check::{check_reason, require};
use crate::accounting::draft::Draft;
use crate::payments::payouts::approval;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// How long an approval passes to other sales. A bank transfer to the provider takes days.
const APPROVAL_VALID_MS: u64 = WEEK_MS;

/// A sale whose approval can still lead to a payment: one that has not been sent, or one that waits
/// for its replacement.
#[derive(Debug, Clone, PartialEq)]
pub struct ApprovedSale {
    pub sale: Sale,
    /// When the approval expires.
    pub until_ms: u64,
}

pub(crate) fn approve(
    draft: &mut Draft<'_>,
    command: &ApproveSale,
) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    let mut sale = find(draft, command.sale_id)?;
    let is_waiting = sale.state() == SaleState::Reserved && draft.time_ms < sale.expires_at_ms;
    require(
        sale.needs_approval && (is_waiting || sale.approval.is_some()),
        "sale_id",
        "the sale is not awaiting approval",
    )?;
    let slots = (&mut sale.first_approval, &mut sale.approval);
    if approval::add_approval(draft, sale.needs_two_approvals, slots, &command.reason)? {
        save(draft, &sale)?;
        if sale.approval.is_some() && draft.has_rule(Rule::SaleSchedule)? {
            remember(draft, &sale)?;
        }
        let summary = format!("{} approved", describe(&sale));
        record_audit(
            draft,
            ("approve_sale", GatewayEvent::SaleApproved),
            Some(&sale),
            summary,
            &command.reason,
        )?;
    }
    Ok(Outcome::Done)
}

/// Removes an operator's approvals from unsent sales, and keeps them from passing to others.
pub(crate) fn withdraw(draft: &mut Draft<'_>, name: &str) -> Result<(), CommandError> {
    let open = draft.view().open_sales()?;
    for mut sale in open {
        if sale.state() == SaleState::Reserved {
            approval::remove_approval((&mut sale.first_approval, &mut sale.approval), name);
            save(draft, &sale)?;
        }
    }
    retain(draft, |mut sale| {
        approval::remove_approval((&mut sale.first_approval, &mut sale.approval), name);
        sale.approval.is_some()
    })
}

/// Keeps an address's approval from passing to another sale.
pub(crate) fn forget(draft: &mut Draft<'_>, miner: &str) -> Result<(), CommandError> {
    let mut head = draft.view().sales_head()?;
    if head.approved_ids.remove(miner).is_some() {
        draft.put(key::sales_head(), &head);
    }
    Ok(())
}

/// Forgets the unused approvals of all sales but those that `is_kept` accepts.
pub(super) fn retain(
    draft: &mut Draft<'_>,
    is_kept: impl Fn(Sale) -> bool,
) -> Result<(), CommandError> {
    let approved = draft.view().sales_head()?.approved_ids;
    for (miner, id) in approved {
        if !is_kept(find(draft, id)?) {
            forget(draft, &miner)?;
        }
    }
    Ok(())
}

impl LedgerView<'_> {
    /// Returns the approvals that can still pay, at most one for each address, oldest sale first.
    pub fn approved_sales(&self, now_ms: u64) -> ViewResult<Vec<ApprovedSale>> {
        let (head, open) = (self.sales_head()?, self.open_sales()?);
        let mut approved = Vec::new();
        for miner in head.approved_ids.keys() {
            if open.iter().all(|sale| sale.miner != *miner)
                && let Some((_, destination)) = self.destination(miner)?
                && let Some(sale) = self.unused_approval(&head, miner, &destination, now_ms)?
            {
                approved.push(ApprovedSale { until_ms: valid_until_ms(&sale), sale });
            }
        }
        for sale in open {
            if sale.state() == SaleState::Reserved && sale.approval.is_some() {
                let is_passed_on = head.approved_ids.contains_key(&sale.miner);
                let passed_ms = if is_passed_on { valid_until_ms(&sale) } else { 0 };
                approved.push(ApprovedSale { until_ms: passed_ms.max(sale.expires_at_ms), sale });
            }
        }
        approved.sort_by_key(|it| it.sale.id);
        Ok(approved)
    }

    /// Returns the returned sale whose approval passes to the address's next one.
    pub(super) fn unused_approval(
        &self,
        head: &SalesHead,
        miner: &str,
        destination: &Destination,
        now_ms: u64,
    ) -> ViewResult<Option<Sale>> {
        let Some(id) = head.approved_ids.get(miner) else {
            return Ok(None);
        };
        let sale = self.sale(*id)?.unwrap_or_default();
        let needs_two = self.settings()?.is_some_and(|it| it.payout_two_approvals);
        let applies = is_valid(&sale, now_ms)
            && sale.destination_id == destination.id
            && sale.reserved_at_ms >= destination.set_at_ms
            && sale.currency == self.gateway_settings()?.currency
            && (sale.needs_two_approvals || !needs_two)
            // Funds that an operator has moved since would be spent first, unseen by the approvers.
            && self.moved_part(miner, sale.amount_atomic)? <= sale.moved_atomic;
        Ok(applies.then_some(sale))
    }
}

fn remember(draft: &mut Draft<'_>, sale: &Sale) -> Result<(), CommandError> {
    let now_ms = draft.time_ms;
    retain(draft, |earlier| is_valid(&earlier, now_ms))?;
    draft.change(key::sales_head(), |head| {
        head.approved_ids.insert(sale.miner.clone(), sale.id);
        Ok(())
    })
}

fn is_valid(sale: &Sale, now_ms: u64) -> bool {
    now_ms < valid_until_ms(sale)
}

fn valid_until_ms(sale: &Sale) -> u64 {
    sale.approval.as_ref().map_or(0, |it| it.approved_at_ms.saturating_add(APPROVAL_VALID_MS))
}
