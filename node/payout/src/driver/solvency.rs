//! Checks that the wallet covers the pool's liabilities before a payout is opened (guarantee P4).

use super::PayoutDriver;
use super::snapshot::LedgerSnapshot;
use crate::alarm::AlarmKind;
use crate::chain::{PoolWallet, WalletBalance};
use crate::wait_reason::WaitReason;

impl PayoutDriver {
    /// Checks that the wallet covers all of the pool's liabilities, not just this payout. Returns
    /// the wallet's balance and the liabilities.
    pub(super) async fn check_solvency(
        &mut self,
        snapshot: &LedgerSnapshot,
        wallet: &PoolWallet,
    ) -> Result<(WalletBalance, u128), WaitReason> {
        wallet.forget_unsent().await?;
        let holdings = wallet.holdings(&snapshot.maturing).await?;
        let metric = |amount: u64| i64::try_from(amount).unwrap_or(i64::MAX);
        let metrics = &self.ctx.metrics;
        metrics.wallet_atomic.set(metric(holdings.balance_atomic));
        let now_s = self.ctx.now_ms() / 1_000;
        metrics.wallet_timestamp_seconds.set(metric(now_s));
        metrics.unsettled_atomic.set(metric(holdings.unsettled_atomic));
        let budgets = snapshot.open.iter().map(|it| u128::from(it.pool_fee_budget_atomic));
        let mut owed_atomic = snapshot.owed_atomic() + budgets.sum::<u128>();
        // An executed payout has left the wallet, but is in flight until it is stable.
        for (payout, fee_atomic) in self.ctx.chain.spent_on(&snapshot.open, &holdings).await? {
            let transfers = payout.payees.iter().map(|it| u128::from(it.transfer_atomic));
            let spent_or_freed = fee_atomic.max(payout.pool_fee_budget_atomic);
            owed_atomic =
                owed_atomic.saturating_sub(transfers.sum::<u128>() + u128::from(spent_or_freed));
        }
        self.check_covered(snapshot, holdings, owed_atomic)?;
        Ok((holdings, owed_atomic))
    }

    /// Fails if the settled balance does not cover `owed_atomic`.
    ///
    /// If only unsettled funds close the gap, payouts wait but the alarm is delayed, because the
    /// wallet and the daemon may briefly disagree about the newest blocks.
    pub(super) fn check_covered(
        &mut self,
        snapshot: &LedgerSnapshot,
        holdings: WalletBalance,
        owed_atomic: u128,
    ) -> Result<(), WaitReason> {
        let WalletBalance { balance_atomic, unsettled_atomic, .. } = holdings;
        let settled_atomic = balance_atomic.saturating_sub(unsettled_atomic);
        if u128::from(settled_atomic) >= owed_atomic {
            self.state.shortfalls.clear();
            self.alarms.clear(AlarmKind::Insolvent);
            return Ok(());
        }
        let reason = WaitReason::Insolvent {
            balance_atomic,
            unsettled_atomic,
            owed_atomic,
            currency: self.ctx.chain.currency,
        };
        let seen = self.state.shortfalls.add(&());
        // The alarm is also delayed while a transaction may be executing or being reverted.
        let is_quiet = snapshot.open.is_empty() && snapshot.executable_abandoned.is_empty();
        if (is_quiet && u128::from(balance_atomic) < owed_atomic)
            || seen >= self.ctx.config.foreign_observations
        {
            let kind = AlarmKind::Insolvent;
            self.alarms.raise(kind, reason.to_string(), self.ctx.now_ms());
        }
        Err(reason)
    }
}
