//! Decides when a balance is paid, on chain or through a gateway (guarantees P9 and P18).
//!
//! | Decision | Place |
//! |---|---|
//! | Who is due | [`LedgerView::minimum_payout_atomic`] and [`LedgerView::next_payout_ms`]. A sale has the minimum and the interval of its terms instead of the pool's |
//! | In which order | The payout queue, by [`LedgerView::due_since_ms`] |
//! | How much of a daily limit a balance may take | [`LargeBalances`] |
//! | Why a balance waits | [`Blocker`], from [`LedgerView::payment_blocker`] |
//!
//! The planner of payouts adds what only the leader's wallet knows: the exact fee, the spendable
//! funds and its own limit.

mod payable;

pub use crate::payments::blocker::Blocker;
pub use crate::payments::large::LargeBalances;
pub use crate::payments::payouts::fee_budget::FEE_SHARE_MAX_PERCENT;

use raftpool_base::time::{DAY_MS, HOUR_MS};

use crate::accounting::settings::pool_pays_network_fee;
use crate::payments::payouts::end;
use crate::payments::sales::is_open;
use crate::storage::arithmetic::share_of;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};

/// How long a balance may wait beyond its interval before it counts as a backlog.
pub const OVERDUE_MS: u64 = 6 * HOUR_MS;

impl LedgerView<'_> {
    /// Returns why an address's balance, or a part of it, is not paid at `now_ms`.
    pub fn payment_blocker(&self, address: &str, now_ms: u64) -> Result<Option<Blocker>> {
        let now_ms = now_ms.max(self.time_ms()?);
        if let Some(sale) = self.miner_sales(address, None, 1)?.pop().filter(is_open) {
            return Ok(Some(self.sending_blocker(&sale, now_ms)?.unwrap_or(Blocker::Open)));
        }
        let blocker = if self.is_sold_without(&[], address)? {
            self.sale_quote(address, now_ms)?.err()
        } else {
            self.payout_blocker(address, now_ms)?
        };
        if matches!(blocker, Some(Blocker::BelowMinimum | Blocker::Fee { .. }))
            && let Some(until_ms) = self.waiting_until_ms(address)?
        {
            return Ok(Some(Blocker::Moved { until_ms }));
        }
        Ok(blocker)
    }

    /// Returns whether the daily limit keeps a due balance out of an on-chain payout at `now_ms`.
    pub fn waits_for_daily_limit(&self, address: &str, now_ms: u64) -> Result<bool> {
        if self.settings()?.is_none_or(|it| it.payout_daily_limit_atomic == 0) {
            return Ok(false);
        }
        let balance_atomic = self.payable_balance(address)?;
        Ok(self.amount_blocker(address, balance_atomic, self.expected_fee_atomic()?)?.is_none()
            && self.is_paid_in_parts(address, balance_atomic, now_ms)?.is_err())
    }

    /// Returns the smallest balance of an address that is paid on chain. An operator's request
    /// waives the thresholds.
    pub fn minimum_payout_atomic(&self, address: &str) -> Result<u64> {
        if self.is_payout_requested(address)? {
            return Ok(1);
        }
        Ok(self.miner_settings(address)?.threshold_atomic.max(1))
    }

    /// Returns the earliest time of the next payout, or `None` before the first. The interval does
    /// not apply after a payout that was cancelled, or that had no room for some payees.
    pub fn next_payout_ms(&self) -> Result<Option<u64>> {
        let head = self.load(key::payout_head())?.unwrap_or_default();
        if head.last_reserved_ms == 0 {
            return Ok(None);
        }
        let newest = self.load(key::payout(head.last_id))?.unwrap_or_default();
        let is_cancelled =
            end::is_cancelled(&newest) && newest.id >= self.wallet_history()?.first_payout_id;
        if is_cancelled || head.is_round_unfinished {
            return Ok(Some(head.last_reserved_ms));
        }
        let interval_ms = self.settings()?.unwrap_or_default().payout_interval_ms;
        Ok(Some(head.last_reserved_ms.saturating_add(interval_ms)))
    }

    /// Returns those of the first `limit` payable balances that also cover the network fee.
    pub fn due_payouts(&self, limit: usize) -> Result<Vec<(String, u64)>> {
        let Some(settings) = self.settings()? else {
            return Ok(Vec::new());
        };
        let budget_atomic = self.expected_fee_atomic()?;
        let mut due = Vec::new();
        for (address, balance_atomic) in self.payable(settings.payout_threshold_atomic, limit)? {
            if self.amount_blocker(&address, balance_atomic, budget_atomic)?.is_none() {
                due.push((address, balance_atomic));
            }
        }
        Ok(due)
    }

    /// Estimates the most that a balance needs beyond its minimum, for its part of the network fee.
    pub fn fee_margin_atomic(&self, address: &str) -> Result<u64> {
        if self.is_paid_in_fiat(address)? {
            return Ok(0);
        }
        let minimum_atomic = self.minimum_payout_atomic(address)?;
        self.margin_atomic(address, minimum_atomic, self.expected_fee_atomic()?)
    }

    /// Applies the ledger's or a wallet's daily limit to the recent payouts.
    pub fn large_payouts(
        &self,
        limit_atomic: u64,
        threshold_atomic: u64,
        now_ms: u64,
    ) -> Result<LargeBalances> {
        let recent = self.recent_payees(now_ms.saturating_sub(DAY_MS))?;
        Ok(LargeBalances::new(limit_atomic, threshold_atomic, recent))
    }

    fn payout_blocker(&self, address: &str, now_ms: u64) -> Result<Option<Blocker>> {
        if self.load(key::hold(address))?.is_some() {
            return Ok(Some(Blocker::Held));
        }
        if self.payouts_paused()?.is_some() {
            return Ok(Some(Blocker::Paused));
        }
        let balance_atomic = self.payable_balance(address)?;
        let budget_atomic = self.expected_fee_atomic()?;
        if let Some(blocker) = self.amount_blocker(address, balance_atomic, budget_atomic)? {
            return Ok(Some(blocker));
        }
        let next_ms = self.next_payout_ms()?.filter(|at_ms| now_ms < *at_ms);
        Ok(match self.is_paid_in_parts(address, balance_atomic, now_ms)? {
            Ok(true) => Some(Blocker::Large { is_routine: true }),
            Ok(false) => next_ms.map(|at_ms| Blocker::Scheduled { at_ms }),
            Err(blocker) => Some(blocker),
        })
    }

    fn amount_blocker(
        &self,
        address: &str,
        balance_atomic: u64,
        budget_atomic: Option<u64>,
    ) -> Result<Option<Blocker>> {
        let minimum_atomic = self.minimum_payout_atomic(address)?;
        let Some(spare_atomic) = balance_atomic.checked_sub(minimum_atomic) else {
            return Ok(Some(Blocker::BelowMinimum));
        };
        let margin_atomic = self.margin_atomic(address, minimum_atomic, budget_atomic)?;
        Ok((spare_atomic < margin_atomic).then_some(Blocker::Fee { margin_atomic }))
    }

    /// Returns whether the daily limit splits a balance, or why it allows no payout now.
    fn is_paid_in_parts(
        &self,
        address: &str,
        balance_atomic: u64,
        now_ms: u64,
    ) -> Result<std::result::Result<bool, Blocker>> {
        let settings = self.settings()?.unwrap_or_default();
        let limit_atomic = settings.payout_daily_limit_atomic;
        if limit_atomic == 0 {
            return Ok(Ok(false));
        }
        let large = self.large_payouts(limit_atomic, settings.payout_threshold_atomic, now_ms)?;
        let minimum_atomic = large.reachable(self.miner_settings(address)?.threshold_atomic, 0);
        let left_atomic = limit_atomic.saturating_sub(self.payout_debits_on_day(now_ms)?);
        let waited_ms = now_ms.saturating_sub(self.due_since_ms(address)?.unwrap_or(now_ms));
        Ok(large
            .allot(address, balance_atomic, minimum_atomic, left_atomic, waited_ms)
            .map(|_| large.is_large(address, balance_atomic)))
    }

    /// Returns the most that one payee is expected to bear, or `None` if the pool pays the fee.
    /// Only the leader's wallet knows the next fee, so this is the whole budget of the newest payout.
    fn expected_fee_atomic(&self) -> Result<Option<u64>> {
        if pool_pays_network_fee(&self.settings()?.unwrap_or_default()) {
            return Ok(None);
        }
        let budget_atomic = self.stored_payouts(None, 1)?.pop().map(|it| it.fee_budget_atomic());
        Ok(Some(budget_atomic.filter(|it| *it > 0).unwrap_or(u64::MAX)))
    }

    fn margin_atomic(
        &self,
        address: &str,
        minimum_atomic: u64,
        budget_atomic: Option<u64>,
    ) -> Result<u64> {
        let Some(budget_atomic) = budget_atomic else {
            return Ok(0);
        };
        let percent = u128::from(FEE_SHARE_MAX_PERCENT);
        let max_atomic = share_of(minimum_atomic, percent, 100 - percent);
        // A first transfer to an address can cost more than any earlier payout.
        let was_paid = self.load(key::miner(address))?.is_some_and(|it| it.paid_atomic > 0);
        Ok(if was_paid { max_atomic.min(budget_atomic) } else { max_atomic })
    }
}
