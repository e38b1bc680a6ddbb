//! Keeps a wallet within the daily limit of its host (guarantee P16).
//!
//! A transaction is signed only for the nonce that follows the wallet's history, and only if that
//! history has every nonce of the last 24 hours. Whatever was signed and withheld therefore shares one
//! nonce, and at most one such transaction executes, so nothing needs to be remembered. A history that
//! is behind, as during a rescan, admits only a nonce that is already used.

use std::collections::BTreeSet;
use std::sync::Arc;

use raftpool_coin_traits::payout::DailyLimit;
use raftpool_xelis_chain::{
    Allowance, BoxFuture, BuiltTransaction, ChainError, Transfer, Wallet, WalletSpend,
};

/// Number of nonces read at first, which covers a day of hourly payouts.
const FIRST_DEPTH: u64 = 32;

/// This node's wallet, which builds nothing beyond its limit.
pub struct LimitedWallet {
    wallet: Arc<dyn Wallet>,
    limit: DailyLimit,
}

impl LimitedWallet {
    /// Returns the wallet itself if there is no limit.
    pub fn wrap(wallet: Arc<dyn Wallet>, limit: Option<DailyLimit>) -> Arc<dyn Wallet> {
        match limit {
            Some(limit) => Arc::new(Self { wallet, limit }),
            None => wallet,
        }
    }

    async fn allowance_at(&self, nonce: u64) -> Result<Allowance, ChainError> {
        let recent = self.recent_spends(nonce).await?;
        let allowance = self.limit.after(recent.iter().map(WalletSpend::total_atomic));
        Ok(Allowance { limit_atomic: allowance.limit_atomic, left_atomic: allowance.left_atomic })
    }

    /// Returns the transactions that count against the limit. Fails unless they lead up to `next`
    /// without a gap.
    async fn recent_spends(&self, next: u64) -> Result<Vec<WalletSpend>, ChainError> {
        let unknown = |problem, rescan_from| ChainError::UnknownHistory {
            endpoint: self.name(),
            problem,
            rescan_from,
        };
        let start_ms = self.limit.window_start_ms();
        let is_recent = |spend: &WalletSpend| spend.timestamp_ms.is_none_or(|it| it > start_ms);
        let mut depth = FIRST_DEPTH;
        loop {
            let from = next.saturating_sub(depth);
            let mut spends =
                self.wallet.spends(from).await.map_err(|it| unknown(it.with_causes(), None))?;
            let nonces = BTreeSet::from_iter(spends.iter().map(|spend| spend.nonce));
            if nonces.last().is_some_and(|last| *last >= next) {
                return Err(unknown(format!("nonce {next} is already used"), None));
            }
            let newest_old = spends.iter().filter(|it| !is_recent(it)).map(|it| it.nonce).max();
            let mut needed = newest_old.unwrap_or(0).max(from)..next;
            if let Some(missing) = needed.rfind(|nonce| !nonces.contains(nonce)) {
                let before =
                    spends.iter().filter(|it| it.nonce < missing).map(|it| it.topoheight).max();
                if before.is_some() || from == 0 {
                    let problem = format!("its history lacks the transaction with nonce {missing}");
                    // The missing transaction may be in the same block as the one before it.
                    return Err(unknown(problem, Some(before.unwrap_or(0).saturating_sub(1))));
                }
            } else if from == 0 || newest_old >= Some(from) {
                spends.retain(is_recent);
                return Ok(spends);
            }
            depth = depth.saturating_mul(2);
        }
    }
}

impl Wallet for LimitedWallet {
    fn build<'a>(
        &'a self,
        transfers: &'a [Transfer],
        nonce: u64,
        fee_atomic: u64,
    ) -> BoxFuture<'a, Result<BuiltTransaction, ChainError>> {
        Box::pin(async move {
            let allowance = self.allowance_at(nonce).await?;
            let amounts = transfers.iter().map(|transfer| transfer.amount_atomic);
            if amounts.fold(fee_atomic, u64::saturating_add) > allowance.left_atomic {
                return Err(ChainError::DailyLimit { endpoint: self.name(), allowance });
            }
            self.wallet.build(transfers, nonce, fee_atomic).await
        })
    }

    /// A probe yields no transaction. It must not fail for the limit, or its payee would be blamed.
    fn probe<'a>(
        &'a self,
        transfers: &'a [Transfer],
        nonce: u64,
        fee_atomic: u64,
    ) -> BoxFuture<'a, Result<(), ChainError>> {
        self.wallet.probe(transfers, nonce, fee_atomic)
    }

    fn allowance(&self) -> BoxFuture<'_, Result<Option<Allowance>, ChainError>> {
        Box::pin(async move { self.allowance_at(self.nonce().await?).await.map(Some) })
    }

    fn name(&self) -> String {
        self.wallet.name()
    }

    fn address(&self) -> BoxFuture<'_, Result<String, ChainError>> {
        self.wallet.address()
    }

    fn is_online(&self) -> BoxFuture<'_, Result<bool, ChainError>> {
        self.wallet.is_online()
    }

    fn reconnect(&self) -> BoxFuture<'_, Result<(), ChainError>> {
        self.wallet.reconnect()
    }

    fn topoheight(&self) -> BoxFuture<'_, Result<u64, ChainError>> {
        self.wallet.topoheight()
    }

    fn balance_atomic(&self) -> BoxFuture<'_, Result<u64, ChainError>> {
        self.wallet.balance_atomic()
    }

    fn nonce(&self) -> BoxFuture<'_, Result<u64, ChainError>> {
        self.wallet.nonce()
    }

    fn rescan(&self, from_topoheight: u64) -> BoxFuture<'_, Result<(), ChainError>> {
        self.wallet.rescan(from_topoheight)
    }

    fn spends(&self, from_nonce: u64) -> BoxFuture<'_, Result<Vec<WalletSpend>, ChainError>> {
        self.wallet.spends(from_nonce)
    }

    fn estimate_fee_atomic<'a>(
        &'a self,
        transfers: &'a [Transfer],
    ) -> BoxFuture<'a, Result<u64, ChainError>> {
        self.wallet.estimate_fee_atomic(transfers)
    }

    fn clear_transaction_cache(&self) -> BoxFuture<'_, Result<(), ChainError>> {
        self.wallet.clear_transaction_cache()
    }
}
