//! Operator approval of payouts.
//!
//! Whether a payout needs approval is decided by the settings at its reservation and stored in its
//! record. Later settings do not affect it.

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{
    ApprovePayout, ChangeSettings, Payee, RejectPayout, Settings, StopKind,
};
use raftpool_proto::ledger as row;
use row::payout::End;

use super::{announce, unapproved};
use crate::accounting::audits::audit;
use crate::accounting::check::{check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::accounting::journal::moved;
use crate::accounting::payout_order::payable_atomic;
use crate::payments::payouts::open::{all_open, find_open, refund_payout};
use crate::payments::payouts::pause::pause_for;
use crate::payments::payouts::view::Payout;
use crate::payments::sales;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::user::UserRejection;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// Starts or extends a 24-hour period in which payouts count cumulatively, when a command changes
/// who is paid. Otherwise one operator could split a large payout into several that need no approval.
pub(crate) fn watch(draft: &mut Draft<'_>, settings: &Settings) -> Result<(), CommandError> {
    let is_from_panel = draft.author_id != 0;
    if draft.view().is_watched(settings, is_from_panel)? {
        let running = draft.view().approval_watch(draft.time_ms)?;
        let watch = row::ApprovalWatch {
            until_ms: draft.time_ms.saturating_add(DAY_MS),
            ..running.unwrap_or_default()
        };
        draft.put(key::approval_watch(), &watch);
    }
    Ok(())
}

/// Returns whether new settings change who is paid.
pub(crate) fn changes_payees(current: &Settings, change: &ChangeSettings) -> bool {
    change.settings.as_ref().is_some_and(|new| {
        new.payout_payees_max < current.payout_payees_max
            || new.payout_threshold_atomic != current.payout_threshold_atomic
            || new.fee_recipients_bps != current.fee_recipients_bps
    })
}

/// Returns whether a new payout or sale of `debits` needs approval. If not, counts it towards the
/// limits.
pub(crate) fn decide(
    draft: &mut Draft<'_>,
    settings: &Settings,
    debits: u64,
    payment: row::UnapprovedPayment,
) -> Result<bool, CommandError> {
    let view = draft.view();
    let now_ms = draft.time_ms;
    if view.needs_approval(settings, debits, payment.moved_atomic, now_ms)? {
        return Ok(true);
    }
    if let Some(mut watch) = view.approval_watch(now_ms)? {
        watch.unapproved_atomic = watch.unapproved_atomic.saturating_add(debits);
        draft.put(key::approval_watch(), &watch);
    }
    unapproved::count(draft, payment)?;
    Ok(false)
}

impl LedgerView<'_> {
    /// Returns whether the next payout would need approval with these payees. Their whole balances
    /// count, so that a limit does not split one into parts that need none.
    pub fn payout_needs_approval(
        &self,
        settings: &Settings,
        payees: &[Payee],
        now_ms: u64,
    ) -> ViewResult<bool> {
        let counts_balances = self.has_rule(Rule::WholeBalanceApproval)?;
        let mut total_atomic = 0_u64;
        for payee in payees {
            let miner = if counts_balances { self.load(key::miner(&payee.address))? } else { None };
            let amount_atomic = miner.as_ref().map_or(payee.debit_atomic, payable_atomic);
            total_atomic = total_atomic.saturating_add(amount_atomic);
        }
        self.needs_approval(settings, total_atomic, self.moved_part_of_payees(payees)?, now_ms)
    }

    /// Returns whether a payout exceeds the approval limit only together with the earlier ones of a
    /// cumulative period.
    pub fn exceeds_limit_cumulatively(&self, payout: &Payout) -> ViewResult<bool> {
        let limit_atomic = self.settings()?.unwrap_or_default().payout_approval_above_atomic();
        let earlier = self.approval_watch(payout.reserved_at_ms)?.unwrap_or_default();
        let debits = payout.payees.iter().map(|it| it.debit_atomic).fold(0, u64::saturating_add);
        Ok(debits <= limit_atomic
            && debits.saturating_add(earlier.unapproved_atomic) > limit_atomic)
    }

    /// Guarantee P13 restricts neither the admin socket nor a pool in which one approval suffices.
    pub(crate) fn is_watched(&self, settings: &Settings, is_from_panel: bool) -> ViewResult<bool> {
        if self.has_rule(Rule::PanelApprovalPeriod)? {
            return Ok(is_from_panel && moved::requires_two_approvals(settings));
        }
        Ok(settings.payout_approval_above_atomic.is_some()
            && self.has_rule(Rule::StrictApprovals)?)
    }

    fn needs_approval(
        &self,
        settings: &Settings,
        debits: u64,
        moved_atomic: u64,
        now_ms: u64,
    ) -> ViewResult<bool> {
        let used = self.approval_watch(now_ms)?.unwrap_or_default();
        let limit = settings.payout_approval_above_atomic;
        let remaining = limit.map(|limit| limit.saturating_sub(used.unapproved_atomic));
        Ok(remaining.is_some_and(|remaining| debits > remaining)
            || self.exceeds_moved_limit(settings, moved_atomic, now_ms)?)
    }

    fn approval_watch(&self, now_ms: u64) -> ViewResult<Option<row::ApprovalWatch>> {
        let watch = self.load(key::approval_watch())?;
        Ok(watch.filter(|watch| now_ms < watch.until_ms))
    }
}

/// Removes an operator's approval from unsigned open payouts and unsent sales.
pub(crate) fn withdraw(draft: &mut Draft<'_>, name: &str) -> Result<(), CommandError> {
    for mut payout in all_open(draft)?.into_iter().filter(|it| it.variants == 0) {
        remove_approval((&mut payout.first_approval, &mut payout.approval), name);
        draft.put(key::payout(payout.id), &payout);
    }
    sales::approval::withdraw(draft, name)
}

/// The first of two approvals, and the final approval that lets a payout or sale proceed.
pub(crate) type ApprovalFields<'a> = (&'a mut Option<row::Approval>, &'a mut Option<row::Approval>);

pub(crate) fn remove_approval((first, last): ApprovalFields<'_>, name: &str) {
    last.take_if(|approval| is_by(approval, name));
    if first.take_if(|approval| is_by(approval, name)).is_some() {
        *first = last.take();
    }
}

/// Adds the author's approval and returns whether anything changed.
pub(crate) fn add_approval(
    draft: &Draft<'_>,
    needs_two: bool,
    (first, last): ApprovalFields<'_>,
    reason: &str,
) -> Result<bool, CommandError> {
    if last.is_some() {
        return Ok(false);
    }
    if first.as_ref().is_some_and(|it| is_by(it, draft.author)) {
        return if draft.has_rule(Rule::StrictApprovals)? {
            Err(UserRejection::AlreadyApproved.into())
        } else {
            Ok(false)
        };
    }
    if needs_two && let Some(operator) = draft.view().user(draft.author_id)? {
        if operator.is_unconfirmed_approver {
            return Err(UserRejection::ApproverNotConfirmed.into());
        }
        let until_ms = operator.approves_from_ms;
        if draft.time_ms < until_ms {
            return Err(UserRejection::NewApprover { until_ms }.into());
        }
    }
    let slot = if needs_two && first.is_none() { first } else { last };
    *slot = Some(row::Approval {
        author: draft.author.to_owned(),
        reason: reason.to_owned(),
        approved_at_ms: draft.time_ms,
    });
    Ok(true)
}

/// Rejects signing a payout that lacks a required approval.
pub(super) fn check(payout: &row::Payout) -> Result<(), Rejection> {
    if payout.needs_approval && payout.approval.is_none() {
        Err(Rejection::NotApproved(payout.id))
    } else {
        Ok(())
    }
}

/// Operators are identified by name.
fn is_by(approval: &row::Approval, author: &str) -> bool {
    approval.author.trim().eq_ignore_ascii_case(author.trim())
}

/// Approves a payout for signing, or records the first of two approvals. Approving an approved
/// payout keeps the original approver.
pub(crate) fn approve(
    draft: &mut Draft<'_>,
    command: &ApprovePayout,
) -> Result<Outcome, CommandError> {
    let id = command.payout_id;
    check_reason(&command.reason)?;
    let mut payout = find_open(draft, id)?;
    if !payout.needs_approval {
        let problem = format!("payout {id} does not require approval");
        return Err(invalid("payout_id", problem).into());
    }
    let slots = (&mut payout.first_approval, &mut payout.approval);
    if !add_approval(draft, payout.needs_two_approvals, slots, &command.reason)? {
        return Ok(Outcome::Done);
    }
    draft.put(key::payout(id), &payout);
    if payout.approval.is_some()
        && let Some(mut watch) = draft.view().approval_watch(draft.time_ms)?
    {
        watch.unapproved_atomic = 0;
        draft.put(key::approval_watch(), &watch);
    }
    let change = row::audit::Change::PayoutApproved(id);
    audit(draft, &command.reason, change)?;
    Ok(Outcome::Done)
}

/// Refunds a payout's amounts and pauses payouts. Otherwise the same balances would immediately be
/// reserved again.
pub(crate) fn reject(
    draft: &mut Draft<'_>,
    command: &RejectPayout,
) -> Result<Outcome, CommandError> {
    let id = command.payout_id;
    check_reason(&command.reason)?;
    let payout = find_open(draft, id)?;
    if payout.variants > 0 {
        return Err(Rejection::PayoutSigned(id).into());
    }
    let end = End::Released(row::Released {
        reason: command.reason.clone(),
        released_at_ms: draft.time_ms,
    });
    announce::payout_failed(draft, &payout)?;
    refund_payout(draft, payout, end, &command.reason)?;
    let reason = format!("payout {id} was rejected: {}", command.reason);
    pause_for(draft, StopKind::Operator, reason, false)?;
    let change = row::audit::Change::PayoutRejected(id);
    audit(draft, &command.reason, change)?;
    Ok(Outcome::Done)
}
