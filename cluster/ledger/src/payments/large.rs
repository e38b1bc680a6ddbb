//! Keeps half of a daily limit for ordinary balances (guarantee P9).
//!
//! A balance is large if paying it would give its address more than half of the limit in 24 hours.
//! Such addresses share that half. What an address has already received counts, because the last
//! part of a balance would otherwise pass as an ordinary one and take the other half.
//!
//! Amounts are in the unit of the limit: atomic units for payouts, and minor units for sales. The
//! ledger applies this rule to sales, so a change needs a command version.

use std::collections::BTreeMap;

use raftpool_base::time::WEEK_MS;

use crate::payments::blocker::Blocker;

/// A balance that needs more daily parts than this shows that the limit is too low.
const ROUTINE_PARTS_MAX: u64 = 14;

/// What a daily limit leaves for large balances.
pub struct LargeBalances {
    half: u64,
    recent: BTreeMap<String, RecentPayee>,
    /// What the large ones among the recent payees have left of their half.
    left: u64,
    /// What the ordinary ones have left of the whole limit.
    spare: u64,
}

/// An address in the payments of the last 24 hours.
#[derive(Default)]
pub(crate) struct RecentPayee {
    /// What those payments took from its balance.
    pub(crate) debits: u64,
    pub(crate) balance: u64,
}

impl LargeBalances {
    pub(crate) fn new(limit: u64, threshold: u64, recent: BTreeMap<String, RecentPayee>) -> Self {
        // No part is smaller than the threshold.
        let half = (limit / 2).max(threshold);
        let mut left = half;
        let mut spare = limit;
        for payee in recent.values() {
            if payee.debits.saturating_add(payee.balance) > half {
                left = left.saturating_sub(payee.debits);
            } else {
                spare = spare.saturating_sub(payee.debits);
            }
        }
        Self { half, recent, left, spare }
    }

    pub fn is_large(&self, address: &str, balance: u64) -> bool {
        let debits = self.recent.get(address).map_or(0, |payee| payee.debits);
        debits.saturating_add(balance) > self.half
    }

    /// Returns the most that a large balance may be paid now, or `None` if that is below `minimum`.
    /// The first part in 24 hours may exceed the half to reach its minimum.
    pub fn part(&self, balance: u64, minimum: u64) -> Option<u64> {
        let minimum = minimum.min(balance);
        let available = if self.has_recent_part() { self.left } else { self.half.max(minimum) };
        (available >= minimum).then_some(available.min(balance))
    }

    /// Lowers a minimum that does not fit into the limit beside a day's ordinary payments and the
    /// pool's fee budget.
    pub fn reachable(&self, minimum: u64, budget: u64) -> u64 {
        if minimum.saturating_add(budget) < self.spare { minimum } else { minimum.min(self.half) }
    }

    /// Returns whether a large balance has had a part in the last 24 hours.
    pub fn has_recent_part(&self) -> bool {
        self.left < self.half
    }

    /// Returns whether a large balance can wait for its turn without an operator.
    pub fn is_routine_wait(&self, balance: u64, waited_ms: u64) -> bool {
        waited_ms < WEEK_MS && balance <= self.half.saturating_mul(ROUTINE_PARTS_MAX)
    }

    /// Returns how much of any balance may be paid now, or why not even `minimum` may.
    pub(crate) fn allot(
        &self,
        address: &str,
        balance: u64,
        minimum: u64,
        left_today: u64,
        waited_ms: u64,
    ) -> Result<u64, Blocker> {
        let mut amount = balance;
        if self.is_large(address, balance) {
            let is_routine = self.is_routine_wait(balance, waited_ms);
            amount = self.part(balance, minimum).ok_or(Blocker::Large { is_routine })?;
        }
        if left_today < minimum.min(balance) {
            return Err(Blocker::DailyLimit);
        }
        Ok(amount.min(left_today))
    }
}
