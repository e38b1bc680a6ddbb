//! Selects the wallet for payouts: this node's own, or a peer's while the local one is failing
//! (guarantee P10).
//!
//! All wallets hold the same key and only sign. Failover does not move the leadership, and each
//! coin can use a different node's wallet.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_coin_traits::payout::Wallet;
use tokio::time::Instant;

use super::{Chain, PoolWallet};
use crate::context::Context;
use crate::wait_reason::WaitReason;
use crate::wallet_trust;

/// How long a failed wallet is tried only after the others.
const DEMOTION: Duration = Duration::from_secs(120);

/// The time of each wallet's last failure, keyed by wallet name.
#[derive(Default)]
pub(crate) struct WalletFailures(Mutex<HashMap<String, Instant>>);

impl WalletFailures {
    pub(super) fn record(&self, wallet: &dyn Wallet) {
        self.0.lock().insert(wallet.name(), Instant::now());
    }

    fn recent(&self, wallet: &dyn Wallet) -> Option<Instant> {
        let mut failures = self.0.lock();
        failures.retain(|_, at| at.elapsed() < DEMOTION);
        failures.get(&wallet.name()).copied()
    }
}

impl Context {
    /// Returns the first wallet that is ready at `topoheight` and agrees with the ledger. Fails
    /// like [`Chain::ready_wallet`].
    pub(crate) async fn trusted_wallet(&self, topoheight: u64) -> Result<PoolWallet, WaitReason> {
        self.chain.first_wallet(Some(topoheight), Some(self)).await
    }

    /// Like [`Self::trusted_wallet`], for an operator's request for the balance, on any node.
    ///
    /// On a chain of nonces, reading it clears the wallet's unsent transactions, which a peer does
    /// only for the leader. A follower therefore uses its own wallet, even if that failed recently.
    pub(crate) async fn wallet_for_balance(&self) -> Result<PoolWallet, WaitReason> {
        let topoheight = self.chain.trusted_tip().await?.topoheight;
        if self.chain.has_outputs() || self.cluster.leadership().is_leader() {
            return self.trusted_wallet(topoheight).await;
        }
        self.own_trusted_wallet(topoheight).await
    }

    /// Like [`Self::trusted_wallet`], but never returns a peer's wallet.
    pub(crate) async fn own_trusted_wallet(
        &self,
        topoheight: u64,
    ) -> Result<PoolWallet, WaitReason> {
        let own = self.chain.wallet.clone().ok_or(WaitReason::NoWallet)?;
        let wallet = PoolWallet::new(self.chain.clone(), own.clone());
        wallet.check_ready(Some(topoheight)).await?;
        wallet_trust::check(self, &*own).await?;
        Ok(wallet)
    }
}

impl Chain {
    /// Returns the first wallet that is the pool's, is online and is synced to `topoheight`, if
    /// given. If none qualifies, returns the error of this node's own wallet.
    pub(crate) async fn ready_wallet(
        self: &Arc<Self>,
        topoheight: Option<u64>,
    ) -> Result<PoolWallet, WaitReason> {
        self.first_wallet(topoheight, None).await
    }

    /// If `ctx` is given, the wallet must also agree with the ledger.
    async fn first_wallet(
        self: &Arc<Self>,
        topoheight: Option<u64>,
        ctx: Option<&Context>,
    ) -> Result<PoolWallet, WaitReason> {
        let own_name = self.wallet.as_ref().map(|own| own.name());
        let mut own_problem = WaitReason::NoWallet;
        for wallet in self.wallets() {
            let candidate = PoolWallet::new(self.clone(), wallet.clone());
            let mut checked = candidate.check_ready(topoheight).await;
            if let (Ok(()), Some(ctx)) = (&checked, ctx) {
                checked = wallet_trust::check(ctx, &*wallet).await;
            }
            let problem = match checked {
                Ok(()) => return Ok(candidate),
                // A rescan takes only seconds, and the other wallets have seen the same
                // reorganization.
                Err(WaitReason::WalletRescanning) => return Err(WaitReason::WalletRescanning),
                Err(problem) => problem,
            };
            self.wallet_failures.record(&*wallet);
            tracing::debug!(wallet = wallet.name(), %problem, "wallet is not ready");
            let is_only_cause =
                own_name.is_none() && matches!(problem, WaitReason::WalletHistory(_));
            if own_name == Some(wallet.name()) || is_only_cause {
                own_problem = problem;
            }
        }
        Err(own_problem)
    }

    /// Returns the transaction and topoheight of the oldest unspent output in any wallet that
    /// responds.
    pub(crate) async fn oldest_output(self: &Arc<Self>) -> Option<([u8; 32], u64)> {
        let mut outputs = Vec::new();
        for wallet in self.wallets() {
            let candidate = PoolWallet::new(self.clone(), wallet.clone());
            if candidate.check_ready(None).await.is_ok()
                && let Ok(Ok(output)) =
                    tokio::time::timeout(self.config.wallet_timeout, wallet.oldest_output()).await
            {
                outputs.extend(output);
            }
        }
        outputs.into_iter().min_by_key(|&(hash, at)| (at, hash))
    }

    /// Returns whether any wallet has no recent failure.
    pub(crate) fn has_untried_wallet(&self) -> bool {
        let first = self.wallets().into_iter().next();
        first.is_some_and(|first| self.wallet_failures.recent(&*first).is_none())
    }

    /// Returns the wallets in order of preference: the local one first, and recently failed ones
    /// last, oldest failure first.
    fn wallets(&self) -> Vec<Arc<dyn Wallet>> {
        let mut wallets = Vec::from_iter(self.wallet.clone());
        wallets.extend((self.peer_wallets)());
        wallets.sort_by_cached_key(|wallet| self.wallet_failures.recent(&**wallet));
        wallets
    }
}
