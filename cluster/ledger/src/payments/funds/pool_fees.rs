//! Pays out pool fees, either daily to the fee recipients or on request to one address.
//!
//! Both only credit a balance, which an ordinary payout then sends. Only the four fee accounts are
//! debited, never the reserve, donations, incentives or an open payout's fee budget.

use raftpool_proto::command::{Account, MoveFunds, PayFeeRecipients, Settings, WithdrawFees};
use raftpool_proto::ledger as row;
use row::EntryKind;

use crate::accounting::accounts::SOURCES;
use crate::accounting::audits::audit;
use crate::accounting::check::{check_address, check_reason, check_short_address, invalid};
use crate::accounting::draft::Draft;
use crate::accounting::journal::waiting::{self, Place};
use crate::accounting::journal::{Subject, moved};
use crate::accounting::recovery;
use crate::accounting::settings::pool_pays_network_fee;
use crate::accounting::spendable::OwnFunds;
use crate::storage::arithmetic::{WHOLE_BPS, basis_points, subtract};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::period::day_of;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

const RECIPIENTS_MAX: usize = 16;
/// A pool that pays network fees retains the fee budgets of this many recent payouts.
const RETAINED_PAYOUTS: usize = 24;

/// The pool's fees, split into available and retained amounts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PoolFees {
    /// Amount that can be paid to the fee recipients or withdrawn now.
    pub available_atomic: u64,
    /// The remainder, retained for network fees and for funds that the wallet lacks.
    pub retained_atomic: u64,
    /// The number that the next withdrawal must carry.
    pub next_withdrawal: u64,
}

pub(crate) fn check_recipients(settings: &Settings) -> Result<(), Rejection> {
    const FIELD: &str = "fee_recipients_bps";
    let recipients = &settings.fee_recipients_bps;
    if recipients.len() > RECIPIENTS_MAX {
        let problem = format!("must have at most {RECIPIENTS_MAX} addresses");
        return Err(invalid(FIELD, problem));
    }
    for (address, share_bps) in recipients {
        check_short_address(FIELD, address)?;
        check_payable(settings, FIELD, address)?;
        if *share_bps == 0 {
            return Err(invalid(FIELD, "every share must be above 0"));
        }
    }
    let total: u64 = recipients.values().copied().map(u64::from).sum();
    if !recipients.is_empty() && total != u64::from(WHOLE_BPS) {
        let problem = format!("the shares must add up to 10000 (100%), not {total}");
        return Err(invalid(FIELD, problem));
    }
    Ok(())
}

fn check_payable(settings: &Settings, field: &'static str, address: &str) -> Result<(), Rejection> {
    let problem = "must not be the pool's own address, which cannot be paid";
    if address == settings.pool_address { Err(invalid(field, problem)) } else { Ok(()) }
}

/// Shares are rounded down; the remainder stays in the fee accounts for the next day.
pub(crate) fn pay_recipients(
    draft: &mut Draft<'_>,
    settings: &Settings,
    _: &PayFeeRecipients,
) -> Result<Outcome, CommandError> {
    if !draft.view().are_fee_recipients_due(draft.time_ms)? {
        return Ok(Outcome::Done);
    }
    let waiting_atomic = Place::Fees.sum_atomic(&draft.view().waiting_moves()?);
    let fees = draft.view().finalized_pool_fees()?;
    let available_atomic = fees.available_atomic.saturating_sub(waiting_atomic);
    draft.begin_entry(EntryKind::FeesPaid, Subject::Pool, "");
    let mut remaining_atomic = available_atomic;
    for (address, share_bps) in &settings.fee_recipients_bps {
        let amount_atomic = basis_points(available_atomic, *share_bps);
        let moved_atomic =
            moved::take_share(draft, Account::FeesPplns, amount_atomic, remaining_atomic)?;
        credit(draft, address, amount_atomic, moved_atomic)?;
        remaining_atomic = subtract(remaining_atomic, amount_atomic, "available fees")?;
    }
    let next_day = day_of(draft.time_ms) + 1;
    draft.change(key::fee_payments(), |payments| {
        payments.next_day = next_day;
        Ok(Outcome::Done)
    })
}

/// The audit log records a move from each debited account, so `ReverseMove` undoes a withdrawal.
pub(crate) fn withdraw(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &WithdrawFees,
) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    check_address(draft, "miner", &command.miner)?;
    check_payable(settings, "miner", &command.miner)?;
    if draft.view().must_reconcile_payouts()? {
        let problem = "cannot be withdrawn until the restored ledger is reconciled";
        return Err(invalid("amount_atomic", problem).into());
    }
    let fees = draft.view().finalized_pool_fees()?;
    if command.number != fees.next_withdrawal {
        let problem = "another withdrawal was made in the meantime: check the audit log";
        return Err(invalid("number", problem).into());
    }
    if !(1..=fees.available_atomic).contains(&command.amount_atomic) {
        let available = draft.coin.currency.amount(fees.available_atomic);
        let problem = format!("must be above 0 and at most the available fees ({available})");
        return Err(invalid("amount_atomic", problem).into());
    }
    draft.begin_entry(EntryKind::FeesPaid, Subject::Pool, &command.reason);
    waiting::take(draft, Place::Fees, command.amount_atomic, None)?;
    for (source, amount_atomic) in credit(draft, &command.miner, command.amount_atomic, 0)? {
        let moved = row::audit::Change::FundsMoved(MoveFunds {
            from: source.into(),
            to: Account::Mature.into(),
            miner: command.miner.clone(),
            amount_atomic,
            reason: command.reason.clone(),
            allows_debt: false,
            number: 0,
        });
        audit(draft, &command.reason, moved)?;
    }
    if draft.has_rule(Rule::NamedActions)? {
        draft.change(key::audit(draft.entry.index), |entry| {
            entry.is_fee_withdrawal = true;
            Ok(())
        })?;
    }
    draft.change(key::fee_payments(), |payments| {
        payments.withdrawals = command.number;
        Ok(Outcome::Done)
    })
}

/// Credits fees to a balance and returns the amount taken from each account. Payments to the
/// address in a period that a restore lost are offset, so that the same fees are not paid twice
/// (guarantee P3).
///
/// `moved_atomic` is the part that an operator has moved into the fee accounts.
fn credit(
    draft: &mut Draft<'_>,
    address: &str,
    amount_atomic: u64,
    moved_atomic: u64,
) -> Result<Vec<(Account, u64)>, CommandError> {
    let mut parts = Vec::new();
    if amount_atomic == 0 {
        return Ok(parts);
    }
    let mut open = draft.open_miner(address)?;
    let mut remaining_atomic = amount_atomic;
    for source in SOURCES {
        let part_atomic = draft.account(source)?.min(remaining_atomic);
        if part_atomic > 0 {
            draft.transfer_for(&mut open, source, Account::Mature, part_atomic)?;
            parts.push((source, part_atomic));
            remaining_atomic -= part_atomic;
        }
    }
    subtract(0, remaining_atomic, "pool fees")?;
    moved::mark(&mut open.miner, moved_atomic);
    recovery::offset(draft, &mut open, amount_atomic)?;
    draft.close_miner(open)?;
    Ok(parts)
}

impl LedgerView<'_> {
    pub fn pool_fees(&self) -> ViewResult<PoolFees> {
        self.pool_fees_of(&self.own_funds()?)
    }

    fn finalized_pool_fees(&self) -> ViewResult<PoolFees> {
        self.pool_fees_of(&self.finalized_own_funds()?)
    }

    fn pool_fees_of(&self, funds: &OwnFunds) -> ViewResult<PoolFees> {
        let accounts = self.accounts()?;
        let held_atomic = u64::try_from(accounts.pool_fees_atomic()).unwrap_or(u64::MAX);
        let spendable_atomic = funds.spendable_atomic(Account::FeesPplns);
        let available_atomic = spendable_atomic.saturating_sub(self.network_fee_float_atomic()?);
        let payments = self.load(key::fee_payments())?.unwrap_or_default();
        Ok(PoolFees {
            available_atomic,
            retained_atomic: held_atomic - available_atomic,
            next_withdrawal: payments.withdrawals.saturating_add(1),
        })
    }

    /// Returns whether the moves at a log index are a withdrawal of fees.
    ///
    /// Before [`Rule::NamedActions`], only the journal tells, and it is not read from the archive:
    /// the audit log must stay readable without that.
    pub fn is_fee_withdrawal(&self, index: u64) -> ViewResult<bool> {
        let Some(entry) = self.load(key::audit(index))? else {
            return Ok(false);
        };
        Ok(entry.is_fee_withdrawal
            || self.load(key::journal_entry(index, EntryKind::FeesPaid))?.is_some())
    }

    /// Returns whether a `PayFeeRecipients` proposed at `now_ms` would have any effect.
    pub fn are_fee_recipients_due(&self, now_ms: u64) -> ViewResult<bool> {
        let settings = self.settings()?.unwrap_or_default();
        if settings.fee_recipients_bps.is_empty() || self.must_reconcile_payouts()? {
            return Ok(false);
        }
        let payments = self.load(key::fee_payments())?.unwrap_or_default();
        Ok(day_of(now_ms.max(self.time_ms()?)) >= payments.next_day
            && !self.waiting_moves()?.iter().any(|it| it.changes_fee_recipients))
    }

    fn network_fee_float_atomic(&self) -> ViewResult<u64> {
        let settings = self.settings()?.unwrap_or_default();
        if !pool_pays_network_fee(&settings) {
            return Ok(0);
        }
        let recent = key::payouts_below(None);
        let budgets =
            self.page_rev(recent, RETAINED_PAYOUTS, |_, payout| Ok(payout.pool_fee_budget_atomic))?;
        let sum_atomic = budgets.into_iter().fold(0, u64::saturating_add);
        // One whole coin, the minimum for XELIS, can be months of fees in a more valuable coin.
        let min_atomic = if self.coin_params()?.is_some_and(|it| it.is_implicit()) {
            self.currency()?.one_atomic()
        } else {
            settings.payout_threshold_atomic
        };
        Ok(sum_atomic.max(min_atomic))
    }
}
