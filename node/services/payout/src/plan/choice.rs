//! Chooses the balances of one payout from the queue (guarantee P9).
//!
//! A balance that cannot be paid now is passed over and keeps its place. While there are suspects,
//! a payout takes half of them instead.
//!
//! Thresholds apply to the transfer, which is the debit less the payee's part of the fee budget
//! (guarantee P18).
//!
//! A balance that exceeds a remaining daily limit or the spendable funds is paid in part if that
//! part reaches both the pool's and the miner's threshold. A miner's threshold that no payout could
//! ever reach is lowered, so that the balance is paid in instalments. A payout has a part of at
//! most one [large balance](LargeBalances), which gets what the others leave.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use raftpool_coin_traits::payout::{Allowance, Capacity};
use raftpool_ledger::StateError;
use raftpool_ledger::command::Payee;
use raftpool_ledger::schedule::LargeBalances;
use raftpool_ledger::view::LedgerView;

use super::claims::Claims;
use super::{Candidates, PlanLimits, Planner, batch};
use crate::context::Context;
use crate::wait_reason::WaitReason;

/// The balances that share the next transaction.
pub(super) struct Choice {
    /// Never empty.
    pub(super) candidates: Candidates,
    /// Whether others were left out for lack of room or of spendable funds.
    pub(super) has_more: bool,
    /// Whether others were left out for lack of room.
    pub(super) is_full: bool,
    /// Whether the candidate is an address that needs a transaction of its own.
    is_alone: bool,
}

/// What is known so far about the payouts that are possible.
pub(super) struct Constraints<'a> {
    pub(super) limits: &'a PlanLimits,
    pub(super) claims: &'a Claims,
    pub(super) capacity: Capacity,
    pub(super) shortage: Option<Shortage>,
    /// What the wallet's own daily limit leaves for this payout.
    pub(super) allowance: Option<Allowance>,
    /// The part of the allowance that the pool's fee budget takes.
    pub(super) allowance_budget_atomic: u64,
    /// Whether the latest choice left out or reduced a balance because of its amount.
    is_reduced: bool,
    /// `None` without a daily limit.
    pub(super) large: Option<LargeBalances>,
    /// Whether the latest choice left out or reduced a large balance.
    has_large: bool,
    /// The address of the large balance that it pays in part.
    pub(super) large_payee: Option<String>,
    /// The addresses that were passed over because of the fee.
    pub(super) unaffordable: BTreeSet<String>,
    /// The latest estimate that a candidate could not afford.
    fee_atomic: u64,
    /// The smallest amount that can afford its part of the fee.
    shared_minimum_atomic: u128,
    /// The same for an address that needs a transaction of its own.
    alone_minimum_atomic: u128,
    /// The smallest balance with which an owner's request may join due balances.
    pub(super) request_minimum_atomic: u128,
    /// The largest deduction for the fee that has left a transfer below its threshold.
    shared_deduction_atomic: u64,
    /// The same for an address that needs a transaction of its own.
    alone_deduction_atomic: u64,
    /// Whether a balance was passed over because of those deductions.
    pub(super) has_below_minimum: bool,
}

/// The funds of a wallet that could not cover an earlier choice.
#[derive(Clone, Copy)]
pub(super) struct Shortage {
    pub(super) spendable_atomic: u64,
    /// The part of any funds that the pool's fee budget takes.
    pub(super) budget_atomic: u64,
}

/// Why a balance cannot be paid now, even as the first of a payout.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Blocker {
    Fee,
    DailyLimit,
    /// Other large balances, or its own earlier parts, have taken their half of the daily limit.
    Large,
    Funds,
    /// Enough funds are about to unlock. The spendable ones, which are less than the balance, are
    /// kept for it, because later payouts would otherwise lock them again and again.
    FundsUnlocking,
}

impl Planner<'_> {
    /// Fails with the reason to wait if no balance satisfies the constraints.
    pub(super) fn choose(
        &mut self,
        constraints: &mut Constraints<'_>,
    ) -> Result<Choice, WaitReason> {
        let Constraints { limits, claims, .. } = *constraints;
        let suspects = self.suspects(limits, claims)?;
        let is_searching = suspects.is_some();
        let mut candidates = match suspects {
            Some(suspects) => self.eligible(suspects.into_iter().map(Ok), constraints)?,
            None => {
                let queue = self.ctx.queue(limits.threshold_atomic, constraints.window());
                self.eligible(queue, constraints)?
            }
        };
        let eligible = candidates.len();
        let coin = &*self.ctx.chain.coin;
        batch::fill(coin, &mut candidates, constraints.payees_max());
        let is_full = candidates.len() < eligible;
        let has_more =
            is_searching || is_full || !claims.payees.is_empty() || constraints.shortage.is_some();
        let total_atomic = candidates.iter().map(|(_, it)| *it).fold(0, u64::saturating_add);
        constraints.is_reduced |= total_atomic > constraints.left_atomic();
        candidates.sort_by_key(|(address, _)| constraints.large_payee.as_ref() == Some(address));
        let candidates = fit_within_limit(candidates, constraints.left_atomic(), |address| {
            constraints.part_minimum_atomic(self.ctx, address)
        })?;
        let (first, _) = candidates.first().ok_or(WaitReason::NothingPayable)?;
        Ok(Choice { is_alone: batch::is_paid_alone(coin, first), candidates, has_more, is_full })
    }

    /// Returns the first balances that have no blocker, including more than fit into a payout if
    /// there are that many.
    fn eligible(
        &mut self,
        balances: impl Iterator<Item = Result<(String, u64), WaitReason>>,
        constraints: &mut Constraints<'_>,
    ) -> Result<Candidates, WaitReason> {
        let mut found = Vec::new();
        let mut over_limit = 0;
        constraints.has_large = false;
        constraints.large_payee = None;
        // Only a request can be below the threshold, which is too rare to search for.
        let is_exhausted = constraints.left_atomic() < constraints.limits.threshold_atomic;
        for balance in balances {
            let (address, balance_atomic) = balance?;
            if constraints.unaffordable.contains(&address)
                || !self.isolation.admit(self.ctx, &address)?
                || constraints.claims.payees.contains(&address)
                || self.defer_below_minimum(constraints, &address, balance_atomic)?
            {
                continue;
            }
            let part = constraints.large_part_atomic(self.ctx, &address, balance_atomic)?;
            constraints.has_large |= part.is_some();
            let blocker = match part {
                Some(0) => Some(Blocker::Large),
                _ => constraints.blocker(self.ctx, &address, part.unwrap_or(balance_atomic))?,
            };
            match blocker {
                None => {
                    if part.is_some() {
                        constraints.large_payee = Some(address.clone());
                    }
                    found.push((address, part.unwrap_or(balance_atomic)));
                }
                Some(Blocker::Fee) => {
                    constraints.unaffordable.insert(address);
                }
                Some(Blocker::Large) => {
                    self.defer_large(constraints, address, balance_atomic)?;
                }
                Some(Blocker::DailyLimit | Blocker::Funds) => over_limit += 1,
                Some(Blocker::FundsUnlocking) => break,
            }
            let window = constraints.window();
            if found.len() == window || (is_exhausted && over_limit == window) {
                break;
            }
        }
        constraints.is_reduced = over_limit > 0;
        if found.is_empty() { Err(constraints.wait_reason()) } else { Ok(found) }
    }

    /// Returns the older half of the payable suspects, or `None` if there are none.
    fn suspects(
        &mut self,
        limits: &PlanLimits,
        claims: &Claims,
    ) -> Result<Option<Candidates>, WaitReason> {
        let mut suspects = self.isolation.suspects();
        suspects.retain(|address| !claims.payees.contains(address));
        if suspects.is_empty() {
            return Ok(None);
        }
        let mut found = self.ctx.read(|view| {
            let mut found = Vec::new();
            for address in suspects {
                if let Some(balance) = payable_balance(view, &address)? {
                    found.push((view.due_since_ms(&address)?, Reverse(balance), address));
                }
            }
            Ok(found)
        })?;
        if found.is_empty() {
            self.isolation.drop_suspects();
            return Ok(None);
        }
        found.sort();
        found.truncate(found.len().div_ceil(2).min(limits.payees_max));
        Ok(Some(found.into_iter().map(|(_, balance, address)| (address, balance.0)).collect()))
    }
}

impl<'a> Constraints<'a> {
    pub(super) fn new(limits: &'a PlanLimits, claims: &'a Claims) -> Self {
        Self {
            limits,
            claims,
            capacity: Capacity::default(),
            shortage: None,
            allowance: None,
            allowance_budget_atomic: 0,
            is_reduced: false,
            large: None,
            has_large: false,
            large_payee: None,
            unaffordable: BTreeSet::new(),
            fee_atomic: 0,
            shared_minimum_atomic: 0,
            alone_minimum_atomic: 0,
            request_minimum_atomic: 0,
            shared_deduction_atomic: 0,
            alone_deduction_atomic: 0,
            has_below_minimum: false,
        }
    }

    /// Reads what the lower of the ledger's limit and that of `allowance` leaves for large balances.
    pub(super) fn read_large_balances(&mut self, ctx: &Context) -> Result<(), WaitReason> {
        let limit_atomic = match (self.lower_wallet_limit_atomic(), self.limits.daily_limit_atomic)
        {
            (None, 0) => return Ok(()),
            (Some(limit_atomic), _) | (None, limit_atomic) => limit_atomic,
        };
        let threshold_atomic = self.limits.threshold_atomic;
        let now_ms = ctx.now_ms();
        self.large =
            Some(ctx.read(|view| view.large_payouts(limit_atomic, threshold_atomic, now_ms))?);
        Ok(())
    }

    /// Records that the fee of `choice` requires `minimum_atomic` of each payee.
    pub(super) fn require_for_fee(
        &mut self,
        choice: &Choice,
        fee_atomic: u64,
        minimum_atomic: u128,
    ) {
        self.fee_atomic = fee_atomic;
        if choice.is_alone {
            self.alone_minimum_atomic = minimum_atomic;
        } else if self.payees_max() < self.limits.payees_max {
            // More payees lower each one's part, which matters more than room for change.
            self.capacity.payees_max = None;
        } else {
            self.shared_minimum_atomic = minimum_atomic;
        }
    }

    /// Records the deduction for the fee if it leaves one of `payees` below its threshold. Returns
    /// whether it exceeds the one that `choice` has allowed for.
    pub(super) fn require_thresholds(
        &mut self,
        ctx: &Context,
        choice: &Choice,
        payees: &[Payee],
    ) -> Result<bool, WaitReason> {
        let known_atomic = if choice.is_alone {
            &mut self.alone_deduction_atomic
        } else {
            &mut self.shared_deduction_atomic
        };
        for payee in payees {
            let deduction_atomic = payee.debit_atomic - payee.transfer_atomic;
            if deduction_atomic > *known_atomic
                && payee.transfer_atomic < threshold_atomic(ctx, &payee.address)?
                && !ctx.read(|view| view.is_paid_at_owners_cost(&payee.address))?
            {
                *known_atomic = deduction_atomic;
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the wallet's allowance if that is what reduced the latest choice.
    pub(super) fn reduced_by(&self) -> Option<Allowance> {
        let is_tightest = self.allowed_atomic() == self.left_atomic();
        let splits_balance = self.has_large && self.lower_wallet_limit_atomic().is_some();
        self.allowance.filter(|_| splits_balance || (self.is_reduced && is_tightest))
    }

    /// Returns the wallet's daily limit, unless the ledger's is at least as strict.
    fn lower_wallet_limit_atomic(&self) -> Option<u64> {
        let ledger_atomic = self.limits.daily_limit_atomic;
        self.allowance
            .map(|it| it.limit_atomic)
            .filter(|limit_atomic| ledger_atomic == 0 || *limit_atomic < ledger_atomic)
    }

    fn payees_max(&self) -> usize {
        self.capacity.payees_max.unwrap_or(usize::MAX).clamp(1, self.limits.payees_max)
    }

    /// Returns the number of balances from which a transaction is filled.
    fn window(&self) -> usize {
        self.limits.payees_max + batch::SKIPPED_MAX
    }

    /// Returns the most that the payout may debit.
    fn left_atomic(&self) -> u64 {
        let spendable_atomic = self.shortage.map_or(u64::MAX, |it| it.spendable_atomic);
        self.after_budget(spendable_atomic).min(self.left_today_atomic())
    }

    /// Returns the most that both the ledger's and the wallet's daily limit let the payout debit.
    fn left_today_atomic(&self) -> u64 {
        self.allowed_atomic().min(self.limits.left_today_atomic.unwrap_or(u64::MAX))
    }

    fn allowed_atomic(&self) -> u64 {
        let budget_atomic = self.allowance_budget_atomic;
        self.allowance.map_or(u64::MAX, |it| it.left_atomic.saturating_sub(budget_atomic))
    }

    fn after_budget(&self, funds_atomic: u64) -> u64 {
        funds_atomic.saturating_sub(self.shortage.map_or(0, |it| it.budget_atomic))
    }

    fn blocker(
        &self,
        ctx: &Context,
        address: &str,
        balance_atomic: u64,
    ) -> Result<Option<Blocker>, WaitReason> {
        if u128::from(balance_atomic) < self.fee_minimum_atomic(ctx, address)
            || self.is_small_request(ctx, address, balance_atomic)?
        {
            return Ok(Some(Blocker::Fee));
        }
        if balance_atomic <= self.left_atomic() {
            return Ok(None);
        }
        let needed_atomic = self.part_minimum_atomic(ctx, address)?.min(balance_atomic);
        Ok(if needed_atomic <= self.left_atomic() {
            None
        } else if self.left_today_atomic() < needed_atomic {
            Some(Blocker::DailyLimit)
        } else if needed_atomic <= self.after_budget(self.capacity.spendable_soon_atomic) {
            Some(Blocker::FundsUnlocking)
        } else {
            Some(Blocker::Funds)
        })
    }

    /// Returns the part of a large balance that may be paid now, which is 0 if it must wait, or
    /// `None` for an ordinary balance.
    fn large_part_atomic(
        &self,
        ctx: &Context,
        address: &str,
        balance_atomic: u64,
    ) -> Result<Option<u64>, WaitReason> {
        let Some(large) = self.large.as_ref().filter(|it| it.is_large(address, balance_atomic))
        else {
            return Ok(None);
        };
        let part_atomic = large.part(balance_atomic, self.part_minimum_atomic(ctx, address)?);
        Ok(Some(part_atomic.filter(|_| self.large_payee.is_none()).unwrap_or(0)))
    }

    fn fee_minimum_atomic(&self, ctx: &Context, address: &str) -> u128 {
        if self.alone_minimum_atomic > self.shared_minimum_atomic
            && batch::is_paid_alone(&*ctx.chain.coin, address)
        {
            self.alone_minimum_atomic
        } else {
            self.shared_minimum_atomic
        }
    }

    pub(super) fn deduction_atomic(&self, ctx: &Context, address: &str) -> u64 {
        if self.alone_deduction_atomic > self.shared_deduction_atomic
            && batch::is_paid_alone(&*ctx.chain.coin, address)
        {
            self.alone_deduction_atomic
        } else {
            self.shared_deduction_atomic
        }
    }

    /// Returns the smallest part of a balance that may be paid.
    fn part_minimum_atomic(&self, ctx: &Context, address: &str) -> Result<u64, WaitReason> {
        let deduction_atomic = self.deduction_atomic(ctx, address);
        let mut own_atomic = threshold_atomic(ctx, address)?.saturating_add(deduction_atomic);
        if let Some(max_atomic) = self.capacity.transaction_max_atomic
            && own_atomic > self.after_budget(max_atomic)
        {
            // The largest outputs are seldom all spendable at once.
            own_atomic = max_atomic / 2;
        }
        if let Some(large) = &self.large {
            own_atomic = large.reachable(own_atomic, self.allowance_budget_atomic);
        }
        let for_fee = u64::try_from(self.fee_minimum_atomic(ctx, address)).unwrap_or(u64::MAX);
        let pool_atomic = self.limits.threshold_atomic.saturating_add(deduction_atomic);
        Ok(own_atomic.max(pool_atomic).max(for_fee))
    }

    fn wait_reason(&self) -> WaitReason {
        let PlanLimits { currency, daily_limit_atomic: limit_atomic, .. } = *self.limits;
        if self.shortage.is_some() {
            WaitReason::FundsLocked
        } else if let Some(allowance) = self.reduced_by() {
            WaitReason::WalletLimit { allowance, currency }
        } else if self.is_reduced || self.has_large {
            WaitReason::DailyLimit { left_atomic: self.left_atomic(), limit_atomic, currency }
        } else if self.has_below_minimum {
            WaitReason::BelowMinimum
        } else if self.unaffordable.is_empty() {
            WaitReason::NothingPayable
        } else {
            WaitReason::FeesTooHigh { fee_atomic: self.fee_atomic, currency }
        }
    }
}

/// Returns the higher of the pool's threshold and the miner's own.
pub(super) fn threshold_atomic(ctx: &Context, address: &str) -> Result<u64, WaitReason> {
    Ok(ctx.read(|view| view.miner_settings(address))?.threshold_atomic)
}

/// Returns a miner's balance if it reaches the thresholds and is not on hold.
fn payable_balance(view: &LedgerView<'_>, address: &str) -> Result<Option<u64>, StateError> {
    let balance = view.miner(address)?.map_or(0, |miner| miner.payable_atomic());
    let is_held = view.miner_settings(address)?.hold.is_some();
    Ok((!is_held && balance >= view.minimum_payout_atomic(address)?).then_some(balance))
}

/// Takes candidates in order while `left_atomic` lasts. One that does not fit is paid in part if
/// the part reaches its minimum.
fn fit_within_limit(
    candidates: Vec<(String, u64)>,
    mut left_atomic: u64,
    min_partial_amount: impl Fn(&str) -> Result<u64, WaitReason>,
) -> Result<Vec<(String, u64)>, WaitReason> {
    let mut fitting = Vec::new();
    for (address, balance_atomic) in candidates {
        let amount_atomic = balance_atomic.min(left_atomic);
        let is_whole = amount_atomic == balance_atomic;
        if is_whole || amount_atomic >= min_partial_amount(&address)? {
            left_atomic -= amount_atomic;
            fitting.push((address, amount_atomic));
        }
    }
    Ok(fitting)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn candidates(balances: &[u64]) -> Vec<(String, u64)> {
        let named = balances.iter().enumerate();
        named.map(|(number, balance)| (format!("miner-{number}"), *balance)).collect()
    }

    fn amounts(fitting: Vec<(String, u64)>) -> Vec<u64> {
        fitting.into_iter().map(|(_, amount)| amount).collect()
    }

    #[test]
    fn balance_over_daily_limit_is_paid_partially_or_waits() {
        let fit = |left| {
            let fitting = fit_within_limit(candidates(&[900, 500, 300]), left, |_| Ok(100));
            amounts(fitting.unwrap())
        };
        assert_eq!(fit(1_700), [900, 500, 300]);
        assert_eq!(fit(1_500), [900, 500, 100]);
        assert_eq!(fit(1_499), [900, 500]);
        assert_eq!(fit(250), [250]);
        assert!(fit(99).is_empty());
    }
}
