//! Compares the wallet's balance with the ledger's accounts.

use raftpool_ledger::command::{Difference, DifferenceKind};

use super::difference;
use crate::chain::{PoolWallet, WalletBalance};
use crate::context::Context;
use crate::driver::snapshot::LedgerSnapshot;
use crate::scanner::unscanned::unrecorded_rewards_atomic;
use crate::wait_reason::WaitReason;
use crate::wallet_start;

/// Number of attempts if the wallet's balance changes during the query.
const ATTEMPTS: usize = 3;

/// The wallet's balance, and what the ledger expects of it.
#[derive(Clone, Copy)]
pub(crate) struct Funds {
    pub(crate) holdings: WalletBalance,
    /// The liabilities that the wallet must still cover.
    pub(crate) owed_atomic: u128,
    /// The settled balance minus the ledger's accounts.
    excess_atomic: i128,
    /// Rewards of unacknowledged stray blocks, which belong to their miners.
    strays_atomic: i128,
    uncovered_atomic: i128,
}

impl Funds {
    pub(crate) async fn read(
        ctx: &Context,
        snapshot: &LedgerSnapshot,
        wallet: &PoolWallet,
    ) -> Result<Self, WaitReason> {
        wallet.forget_unsent().await?;
        for _ in 1..ATTEMPTS {
            match Self::read_once(ctx, snapshot, wallet).await {
                Err(WaitReason::WalletMoved) => {}
                result => return result,
            }
        }
        Self::read_once(ctx, snapshot, wallet).await
    }

    async fn read_once(
        ctx: &Context,
        snapshot: &LedgerSnapshot,
        wallet: &PoolWallet,
    ) -> Result<Self, WaitReason> {
        let holdings = wallet.holdings(&snapshot.maturing).await?;
        let accounts = &snapshot.accounts;
        let mut owed_atomic = accounts.owed_atomic() + accounts.fee_budget_atomic;
        let mut excess_atomic = i128::from(holdings.balance_atomic)
            - i128::from(holdings.unsettled_atomic)
            - accounts.expected_in_wallet_atomic();
        // An executed payout leaves the wallet before the ledger confirms it.
        for payouts in [&snapshot.open, &snapshot.executable_abandoned] {
            for (payout, fee_atomic) in ctx.chain.spent_on(payouts, &holdings).await? {
                let sent_atomic: u64 = payout.payees.iter().map(|it| it.transfer_atomic).sum();
                excess_atomic += i128::from(sent_atomic) + i128::from(fee_atomic);
                let spent_or_freed = fee_atomic.max(payout.pool_fee_budget_atomic);
                owed_atomic = owed_atomic
                    .saturating_sub(u128::from(sent_atomic) + u128::from(spent_or_freed));
            }
        }
        Ok(Self {
            holdings,
            owed_atomic,
            excess_atomic,
            strays_atomic: snapshot.strays.iter().map(|it| i128::from(it.amount_atomic)).sum(),
            uncovered_atomic: accounts.reconciled_atomic.cast_signed(),
        })
    }

    /// Treats blocks that the ledger has yet to record as stray, so that their rewards cannot be
    /// recorded as a deposit and then be credited to miners as well.
    pub(crate) async fn with_new_blocks(
        mut self,
        ctx: &Context,
        snapshot: &LedgerSnapshot,
    ) -> Result<Self, WaitReason> {
        if self.excess_atomic > self.strays_atomic {
            self.strays_atomic += unrecorded_rewards_atomic(ctx, snapshot, &self.holdings).await?;
        }
        Ok(self)
    }

    /// Returns the differences that remain once the unknown `spends` are taken into account.
    ///
    /// No account includes a stray block, so its reward is neither a surplus nor ever missing.
    pub(crate) fn differences(&self, spends: &[Difference]) -> Vec<Difference> {
        let spent_atomic: i128 = spends.iter().map(|it| i128::from(it.amount_atomic)).sum();
        let excess_atomic = self.excess_atomic + spent_atomic;
        let amounts = [
            (DifferenceKind::Shortfall, -excess_atomic),
            (DifferenceKind::Surplus, excess_atomic - self.strays_atomic),
            (DifferenceKind::Uncovered, self.uncovered_atomic),
        ];
        let positive = amounts.into_iter().filter(|(_, amount)| *amount > 0);
        positive
            .map(|(kind, amount)| difference(kind, amount.try_into().unwrap_or(u64::MAX)))
            .collect()
    }
}

/// Returns the upper limit for a deposit in atomic units, negative for a deficit.
pub(crate) async fn surplus_atomic(ctx: &Context) -> Result<i128, WaitReason> {
    if ctx.chain.has_outputs() {
        // Record the funding first, so that any backup containing a deposit can detect a wallet
        // that lacks it.
        wallet_start::record_missing(ctx).await?;
    }
    ctx.chain.rescans.hurry(ctx.config.wallet_timeout);
    let snapshot = LedgerSnapshot::current(ctx).await?;
    let tip = ctx.chain.trusted_tip().await?;
    let wallet = ctx.trusted_wallet(tip.topoheight).await?;
    let funds = Funds::read(ctx, &snapshot, &wallet).await?.with_new_blocks(ctx, &snapshot).await?;
    Ok(funds.excess_atomic - funds.strays_atomic)
}
