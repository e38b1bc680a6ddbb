//! Tracks funds that a single operator has moved while two approvals are required (guarantee P13).
//!
//! Funds that a panel command credits to a balance are marked, and stay marked until paid. The same
//! applies to the fee accounts and the bonus pool, whose daily credits inherit the mark. The
//! reserve needs no mark, because it pays only for work and never more than the work is worth.
//!
//! Payouts and sales spend marked funds first. Without approval, they may spend marked funds up to
//! the approval limit in any 24 hours; unmarked funds do not count.

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{Account, Payee, Settings};
use raftpool_proto::ledger::payout::End;
use raftpool_proto::ledger::{EntryKind, Miner, MovedFunds, UnapprovedPayment};

use crate::accounting::draft::Draft;
use crate::payments::payouts::fee_budget::SOURCES;
use crate::payments::sales;
use crate::storage::arithmetic::share_of;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};

/// Once this many payments count against the limit, further payments of marked funds need approval.
const UNAPPROVED_MAX: usize = 1_024;

/// Returns whether payments above the approval limit need two operators.
pub(crate) fn requires_two_approvals(settings: &Settings) -> bool {
    settings.payout_two_approvals && settings.payout_approval_above_atomic.is_some()
}

pub(crate) fn mark(miner: &mut Miner, amount_atomic: u64) {
    miner.moved_atomic = miner.moved_atomic.saturating_add(amount_atomic);
}

/// Takes the part of a debit that the marks of the balance do not cover from those of the open
/// payments. The latter stay until a payment is refunded, so that its approvers still see them.
pub(crate) fn debit_reserved(miner: &mut Miner, amount_atomic: u64) {
    let rest_atomic = amount_atomic.saturating_sub(miner.moved_atomic);
    miner.moved_debited_atomic =
        miner.moved_debited_atomic.saturating_add(rest_atomic).min(miner.moved_reserved_atomic);
}

/// Updates the marks of a miner whose accounts a transfer has just changed.
///
/// Repaying a debt keeps the mark, which then applies to the earnings that would have repaid it.
pub(crate) fn track_miner(
    miner: &mut Miner,
    (from, to): (Account, Account),
    amount_atomic: u64,
    entry: EntryKind,
    is_marking: bool,
) {
    use Account::{Debt, InFlight, Mature, Selling};
    match (from, to) {
        (Mature, InFlight | Selling) => {
            let part_atomic = amount_atomic.min(miner.moved_atomic);
            miner.moved_atomic -= part_atomic;
            miner.moved_reserved_atomic = miner.moved_reserved_atomic.saturating_add(part_atomic);
        }
        (from, Mature) if is_marking && from != Debt => mark(miner, amount_atomic),
        // The unused network fee of a confirmed payout has been approved or counted with it.
        (InFlight | Selling, Mature) if entry != EntryKind::PayoutConfirmed => {
            let part_atomic = amount_atomic.min(miner.moved_reserved_atomic);
            miner.moved_reserved_atomic -= part_atomic;
            let debited_atomic = part_atomic.min(miner.moved_debited_atomic);
            miner.moved_debited_atomic -= debited_atomic;
            mark(miner, part_atomic - debited_atomic);
        }
        _ => {}
    }
    // With several open payments, those that end last are assumed to hold the marked funds.
    let open_atomic = miner.in_flight_atomic.saturating_add(miner.selling_atomic);
    miner.moved_reserved_atomic = miner.moved_reserved_atomic.min(open_atomic);
    miner.moved_debited_atomic = miner.moved_debited_atomic.min(miner.moved_reserved_atomic);
}

/// Updates the marks of the pool's accounts for a transfer that an operator has caused.
pub(crate) fn track_pool(
    ledger: &mut Draft<'_>,
    (from, to): (Account, Account),
    amount_atomic: u64,
) -> Result<(), CommandError> {
    change(ledger, |funds| {
        if let Some(marked_atomic) = marked_in(funds, from) {
            *marked_atomic = marked_atomic.saturating_sub(amount_atomic);
        }
        if let Some(marked_atomic) = marked_in(funds, to) {
            *marked_atomic = marked_atomic.saturating_add(amount_atomic);
        }
    })
}

/// Removes the marked part of a credit from a fee account or the bonus pool, and returns it.
///
/// `undistributed_atomic` includes this credit. The part is rounded up, so that no mark is left
/// over.
pub(crate) fn take_share(
    ledger: &mut Draft<'_>,
    from: Account,
    credit_atomic: u64,
    undistributed_atomic: u64,
) -> Result<u64, CommandError> {
    change(ledger, |funds| {
        let Some(marked_atomic) = marked_in(funds, from) else {
            return 0;
        };
        let unmarked = undistributed_atomic.saturating_sub(*marked_atomic).into();
        let unmarked_atomic = share_of(credit_atomic, unmarked, undistributed_atomic.into());
        let part_atomic = credit_atomic.saturating_sub(unmarked_atomic);
        *marked_atomic = marked_atomic.saturating_sub(part_atomic);
        part_atomic
    })
}

/// Counts the marked funds of a new payment that needs no approval against the limit.
pub(crate) fn count(
    ledger: &mut Draft<'_>,
    payment: UnapprovedPayment,
) -> Result<(), CommandError> {
    if payment.moved_atomic == 0 {
        return Ok(());
    }
    let mut unapproved = ledger.view().unapproved_payments(ledger.time_ms)?;
    unapproved.push(payment);
    change(ledger, |funds| funds.unapproved = unapproved)
}

fn marked_in(funds: &mut MovedFunds, account: Account) -> Option<&mut u64> {
    match account {
        Account::Bonus => Some(&mut funds.bonus_atomic),
        _ if SOURCES.contains(&account) => Some(&mut funds.fees_atomic),
        _ => None,
    }
}

/// Writes the record only if it changed, so that a ledger without marks has no record.
fn change<T>(
    ledger: &mut Draft<'_>,
    edit: impl FnOnce(&mut MovedFunds) -> T,
) -> Result<T, CommandError> {
    let before = ledger.get_or_default(&key::moved_funds())?;
    let mut funds = before.clone();
    let result = edit(&mut funds);
    if funds != before {
        ledger.put(key::moved_funds(), &funds);
    }
    Ok(result)
}

impl LedgerView<'_> {
    /// Returns the marked part of a payment from a miner's balance.
    pub(crate) fn moved_part(&self, miner: &str, amount_atomic: u64) -> ViewResult<u64> {
        let record = self.load(key::miner(miner))?.unwrap_or_default();
        Ok(amount_atomic.min(record.moved_atomic))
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
