//! Keeps half of the daily limit for ordinary balances (guarantee P9). The limit is the ledger's or
//! the wallet's, whichever is lower.
//!
//! A balance is large if paying it would give its address more than half of the limit in 24 hours.
//! Such addresses share that half. What an address has already received counts, because the last
//! part of a balance would otherwise pass as an ordinary one and take the other half.

use std::collections::BTreeMap;

use raftpool_base::time::{DAY_MS, WEEK_MS};
use raftpool_ledger::StateError;
use raftpool_ledger::view::{LedgerView, RecentPayee};

/// A balance that needs more daily parts than this shows that the limit is too low.
const ROUTINE_PARTS_MAX: u64 = 14;

pub(super) struct LargeBalances {
    half_atomic: u64,
    /// The payees of the last 24 hours.
    recent: BTreeMap<String, RecentPayee>,
    /// What the large ones among them have left of their half.
    left_atomic: u64,
    /// What the ordinary ones have left of the whole limit.
    spare_atomic: u64,
}

impl LargeBalances {
    pub(super) fn read(
        view: &LedgerView<'_>,
        limit_atomic: u64,
        threshold_atomic: u64,
        now_ms: u64,
    ) -> Result<Self, StateError> {
        // No part is smaller than the threshold.
        let half_atomic = (limit_atomic / 2).max(threshold_atomic);
        let recent = view.recent_payees(now_ms.saturating_sub(DAY_MS))?;
        let mut left_atomic = half_atomic;
        let mut spare_atomic = limit_atomic;
        for payee in recent.values() {
            if payee.debits_atomic.saturating_add(payee.balance_atomic) > half_atomic {
                left_atomic = left_atomic.saturating_sub(payee.debits_atomic);
            } else {
                spare_atomic = spare_atomic.saturating_sub(payee.debits_atomic);
            }
        }
        Ok(Self { half_atomic, recent, left_atomic, spare_atomic })
    }

    pub(super) fn is_large(&self, address: &str, balance_atomic: u64) -> bool {
        let debit_atomic = self.recent.get(address).map_or(0, |payee| payee.debits_atomic);
        debit_atomic.saturating_add(balance_atomic) > self.half_atomic
    }

    /// Returns the most that a large balance may be paid now. The first part in 24 hours may exceed
    /// the half to reach its minimum.
    pub(super) fn part_atomic(&self, minimum_atomic: u64) -> u64 {
        if self.left_atomic == self.half_atomic {
            self.half_atomic.max(minimum_atomic)
        } else {
            self.left_atomic
        }
    }

    /// Lowers a minimum that does not fit into the limit beside a day's ordinary payouts and the
    /// pool's fee budget.
    pub(super) fn reachable_atomic(&self, minimum_atomic: u64, budget_atomic: u64) -> u64 {
        if minimum_atomic.saturating_add(budget_atomic) < self.spare_atomic {
            minimum_atomic
        } else {
            minimum_atomic.min(self.half_atomic)
        }
    }

    /// Returns whether a large balance has had a part in the last 24 hours.
    pub(super) fn has_recent_part(&self) -> bool {
        self.left_atomic < self.half_atomic
    }

    /// Returns whether a large balance can wait for its turn without an operator.
    pub(super) fn is_routine_wait(&self, balance_atomic: u64, waited_ms: u64) -> bool {
        waited_ms < WEEK_MS && balance_atomic <= self.half_atomic.saturating_mul(ROUTINE_PARTS_MAX)
    }
}
