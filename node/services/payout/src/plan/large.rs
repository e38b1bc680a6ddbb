//! Keeps half of the wallet's daily limit for ordinary balances (guarantee P9).
//!
//! A balance is large if paying it would give its address more than half of the limit in 24 hours.
//! Such addresses share that half. What an address has already received counts, because the last
//! part of a balance would otherwise pass as an ordinary one and take the other half.

use std::collections::BTreeMap;

use raftpool_base::time::DAY_MS;
use raftpool_ledger::StateError;
use raftpool_ledger::view::{LedgerView, RecentPayee};

pub(super) struct LargeBalances {
    half_atomic: u64,
    /// The payees of the last 24 hours.
    recent: BTreeMap<String, RecentPayee>,
    left_atomic: u64,
}

impl LargeBalances {
    pub(super) fn read(
        view: &LedgerView<'_>,
        half_atomic: u64,
        now_ms: u64,
    ) -> Result<Self, StateError> {
        let recent = view.recent_payees(now_ms.saturating_sub(DAY_MS))?;
        let left_atomic = recent
            .values()
            .filter(|payee| payee.debits_atomic.saturating_add(payee.balance_atomic) > half_atomic)
            .fold(half_atomic, |left, payee| left.saturating_sub(payee.debits_atomic));
        Ok(Self { half_atomic, recent, left_atomic })
    }

    /// Returns the part of a large balance that may be paid now, or `None` for an ordinary one.
    pub(super) fn part_atomic(&self, address: &str, balance_atomic: u64) -> Option<u64> {
        let debit_atomic = self.recent.get(address).map_or(0, |payee| payee.debits_atomic);
        let is_large = debit_atomic.saturating_add(balance_atomic) > self.half_atomic;
        is_large.then_some(self.left_atomic.min(self.half_atomic.saturating_sub(debit_atomic)))
    }
}
