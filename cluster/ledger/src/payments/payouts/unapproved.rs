//! Limits the [moved funds](crate::accounting::journal::moved) that are paid without approval
//! (guarantee P13).
//!
//! Payouts and sales may spend marked funds up to the approval limit in any 24 hours; unmarked
//! funds do not count.

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{Payee, Settings};
use raftpool_proto::ledger::UnapprovedPayment;
use raftpool_proto::ledger::payout::End;

use crate::accounting::draft::Draft;
use crate::accounting::journal::moved::{change, payable_part, requires_two_approvals};
use crate::payments::sales;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};

/// Once this many payments count against the limit, further payments of marked funds need approval.
const UNAPPROVED_MAX: usize = 1_024;

/// Counts the marked funds of a new payment that needs no approval against the limit.
pub(crate) fn count(draft: &mut Draft<'_>, payment: UnapprovedPayment) -> Result<(), CommandError> {
    if payment.moved_atomic == 0 {
        return Ok(());
    }
    let mut unapproved = draft.view().unapproved_payments(draft.time_ms)?;
    unapproved.push(payment);
    change(draft, |funds| funds.unapproved = unapproved)
}

impl LedgerView<'_> {
    /// Returns the marked part of a payment from a miner's balance.
    pub(crate) fn moved_part(&self, miner: &str, amount_atomic: u64) -> ViewResult<u64> {
        let record = self.load(key::miner(miner))?.unwrap_or_default();
        Ok(payable_part(&record, amount_atomic))
    }

    /// Returns the total marked part for all payees of a payout.
    pub(crate) fn moved_part_of_payees(&self, payees: &[Payee]) -> ViewResult<u64> {
        payees.iter().try_fold(0_u64, |sum, payee| {
            Ok(sum.saturating_add(self.moved_part(&payee.address, payee.debit_atomic)?))
        })
    }

    /// Returns whether a payment with `moved_atomic` of marked funds needs approval.
    pub(crate) fn exceeds_moved_limit(
        &self,
        settings: &Settings,
        moved_atomic: u64,
        now_ms: u64,
    ) -> ViewResult<bool> {
        if moved_atomic == 0 || !requires_two_approvals(settings) {
            return Ok(false);
        }
        let unapproved = self.unapproved_payments(now_ms)?;
        let amounts = unapproved.iter().map(|payment| payment.moved_atomic);
        let total_atomic = amounts.fold(moved_atomic, u64::saturating_add);
        Ok(unapproved.len() >= UNAPPROVED_MAX
            || total_atomic > settings.payout_approval_above_atomic())
    }

    fn unapproved_payments(&self, now_ms: u64) -> ViewResult<Vec<UnapprovedPayment>> {
        let funds = self.load(key::moved_funds())?.unwrap_or_default();
        let mut counted = Vec::new();
        for payment in funds.unapproved {
            if now_ms < self.counts_until_ms(&payment)? {
                counted.push(payment);
            }
        }
        Ok(counted)
    }

    /// A payment counts for a day after it ends, because an operator can delay it after its
    /// reservation.
    fn counts_until_ms(&self, payment: &UnapprovedPayment) -> ViewResult<u64> {
        let ended_at_ms = match payment.sale_id {
            0 => self.load(key::payout(payment.payout_id))?.and_then(|payout| match payout.end {
                None => Some(u64::MAX),
                Some(End::Released(_)) => None,
                Some(End::Confirmed(end)) => Some(end.confirmed_at_ms),
                Some(End::Abandoned(end)) => Some(end.abandoned_at_ms),
            }),
            id => self.sale(id)?.and_then(|sale| {
                if sales::is_open(&sale) {
                    Some(u64::MAX)
                } else {
                    (sale.attempts > 0 || sale.is_restored).then_some(sale.changed_at_ms)
                }
            }),
        };
        Ok(ended_at_ms.map_or(0, |time_ms| time_ms.saturating_add(DAY_MS)))
    }
}
