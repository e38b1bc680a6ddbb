//! Operator approval of payouts.
//!
//! Whether a payout needs approval is decided by the settings at its reservation and stored in its
//! record. Later settings do not affect it.

use raftpool_proto::ledger as row;
use row::payout::End;

use crate::audits::audit;
use crate::check::{check_reason, invalid};
use crate::command::command::Body;
use crate::command::{ApprovePayout, Payee, RejectPayout, Settings};
use crate::draft::Draft;
use crate::notices::events;
use crate::payouts::moved;
use crate::payouts::open::{all_open, give_back, open};
use crate::payouts::pause::pause_for;
use crate::quota::DAY_MS;
use crate::reader::{LedgerView, Result as ViewResult};
use crate::stop::Stop;
use crate::version::has_security;
use crate::{Outcome, Rejection, UserRejection, key, sales};

/// Starts or extends a 24-hour period in which payouts count cumulatively, if a command changes who
/// is paid. Otherwise one operator could split a large payout into several that need no approval.
pub(crate) fn watch(books: &mut Draft<'_>, settings: &Settings, body: &Body) -> Result<(), Stop> {
    let selects_payees = match body {
        Body::HoldAddress(_) | Body::SetMinerPreferences(_) | Body::WithdrawFees(_) => true,
        Body::MoveFunds(funds) => !funds.miner.is_empty(),
        Body::ChangeSettings(change) => change.settings.as_ref().is_some_and(|new| {
            new.payout_payees_max < settings.payout_payees_max
                || new.payout_threshold_atomic != settings.payout_threshold_atomic
                || new.fee_recipients_bps != settings.fee_recipients_bps
        }),
        _ => false,
    };
    if selects_payees && settings.payout_approval_above_atomic.is_some() && has_security(books)? {
        let running = books.view().approval_watch(books.time_ms)?;
        let watch = row::ApprovalWatch {
            until_ms: books.time_ms.saturating_add(DAY_MS),
            ..running.unwrap_or_default()
        };
        books.put(key::approval_watch(), &watch);
    }
    Ok(())
}

/// Returns whether a new payout or sale of `debits` needs approval. If not, counts it towards the
/// limits.
pub(crate) fn decide(
    books: &mut Draft<'_>,
    settings: &Settings,
    debits: u64,
    payment: row::UnapprovedPayment,
) -> Result<bool, Stop> {
    let (view, now_ms) = (books.view(), books.time_ms);
    if view.needs_approval(settings, debits, payment.moved_atomic, now_ms)? {
        return Ok(true);
    }
    if let Some(mut watch) = view.approval_watch(now_ms)? {
        watch.unapproved_atomic = watch.unapproved_atomic.saturating_add(debits);
        books.put(key::approval_watch(), &watch);
    }
    moved::count(books, payment)?;
    Ok(false)
}

impl LedgerView<'_> {
    /// Returns whether the next payout would need approval with these payees.
    pub fn payout_needs_approval(
        &self,
        settings: &Settings,
        payees: &[Payee],
        now_ms: u64,
    ) -> ViewResult<bool> {
        let debits = payees.iter().map(|payee| payee.debit_atomic);
        let debits = debits.fold(0, u64::saturating_add);
        self.needs_approval(settings, debits, self.moved_part_of_payees(payees)?, now_ms)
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
        let left = limit.map(|limit| limit.saturating_sub(used.unapproved_atomic));
        Ok(left.is_some_and(|left| debits > left)
            || self.exceeds_moved_limit(settings, moved_atomic, now_ms)?)
    }

    fn approval_watch(&self, now_ms: u64) -> ViewResult<Option<row::ApprovalWatch>> {
        let watch = self.load(key::approval_watch())?;
        Ok(watch.filter(|watch| now_ms < watch.until_ms))
    }
}

/// Removes an operator's approval from unsigned open payouts and unsent sales.
pub(crate) fn withdraw(books: &mut Draft<'_>, name: &str) -> Result<(), Stop> {
    for mut payout in all_open(books)?.into_iter().filter(|it| it.variants == 0) {
        take_off((&mut payout.first_approval, &mut payout.approval), name);
        books.put(key::payout(payout.id), &payout);
    }
    sales::reservation::withdraw_approvals(books, name)
}

/// The first of two approvals, and the final approval that lets a payout or sale proceed.
pub(crate) type Places<'a> = (&'a mut Option<row::Approval>, &'a mut Option<row::Approval>);

pub(crate) fn take_off((first, last): Places<'_>, name: &str) {
    last.take_if(|given| is_by(given, name));
    if first.take_if(|given| is_by(given, name)).is_some() {
        *first = last.take();
    }
}

/// Adds the author's approval and returns whether anything changed.
pub(crate) fn give(
    books: &Draft<'_>,
    needs_two: bool,
    (first, last): Places<'_>,
    reason: &str,
) -> Result<bool, Stop> {
    if last.is_some() {
        return Ok(false);
    }
    if first.as_ref().is_some_and(|it| is_by(it, books.author)) {
        return match has_security(books)? {
            true => Err(UserRejection::ApprovedBefore.into()),
            false => Ok(false),
        };
    }
    if needs_two && let Some(operator) = books.view().user(books.author_id)? {
        if operator.is_unconfirmed_approver {
            return Err(UserRejection::ApproverNotConfirmed.into());
        }
        let until_ms = operator.approves_from_ms;
        if books.time_ms < until_ms {
            return Err(UserRejection::NewApprover { until_ms }.into());
        }
    }
    let place = match needs_two && first.is_none() {
        true => first,
        false => last,
    };
    *place = Some(row::Approval {
        author: books.author.to_owned(),
        reason: reason.to_owned(),
        approved_at_ms: books.time_ms,
    });
    Ok(true)
}

/// Rejects signing a payout that lacks a required approval.
pub(super) fn check(payout: &row::Payout) -> Result<(), Rejection> {
    match payout.needs_approval && payout.approval.is_none() {
        true => Err(Rejection::NotApproved(payout.id)),
        false => Ok(()),
    }
}

/// Operators are identified by name.
fn is_by(approval: &row::Approval, author: &str) -> bool {
    approval.author.trim().eq_ignore_ascii_case(author.trim())
}

/// Approves a payout for signing, or records the first of two approvals. Approving an approved
/// payout keeps the original approver.
pub(crate) fn approve(books: &mut Draft<'_>, command: &ApprovePayout) -> Result<Outcome, Stop> {
    let id = command.payout_id;
    check_reason(&command.reason)?;
    let mut payout = open(books, id)?;
    if !payout.needs_approval {
        let problem = format!("payout {id} does not require approval");
        return Err(invalid("payout_id", problem).into());
    }
    let places = (&mut payout.first_approval, &mut payout.approval);
    if !give(books, payout.needs_two_approvals, places, &command.reason)? {
        return Ok(Outcome::Done);
    }
    books.put(key::payout(id), &payout);
    if payout.approval.is_some()
        && let Some(mut watch) = books.view().approval_watch(books.time_ms)?
    {
        watch.unapproved_atomic = 0;
        books.put(key::approval_watch(), &watch);
    }
    let change = row::audit::Change::PayoutApproved(id);
    audit(books, &command.reason, change)?;
    Ok(Outcome::Done)
}

/// Refunds a payout's amounts and pauses payouts. Otherwise the same balances would immediately be
/// reserved again.
pub(crate) fn reject(books: &mut Draft<'_>, command: &RejectPayout) -> Result<Outcome, Stop> {
    let id = command.payout_id;
    check_reason(&command.reason)?;
    let payout = open(books, id)?;
    if payout.variants > 0 {
        return Err(Rejection::PayoutSigned(id).into());
    }
    let end = End::Released(row::Released {
        reason: command.reason.clone(),
        released_at_ms: books.time_ms,
    });
    events::payout_failed(books, &payout)?;
    give_back(books, payout, end, &command.reason)?;
    pause_for(books, format!("payout {id} was rejected: {}", command.reason), false)?;
    let change = row::audit::Change::PayoutRejected(id);
    audit(books, &command.reason, change)?;
    Ok(Outcome::Done)
}
