//! Which wallet pays: this node's own, or that of another node while its own fails (promise P10).
//!
//! All of them hold the same key and only sign. Leadership stays where it is, and each coin can use
//! another node's wallet.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_coin::payout::Wallet;
use tokio::time::Instant;

use super::{Chain, PoolWallet};
use crate::context::Context;
use crate::obstacle::Obstacle;
use crate::wallet_trust;

/// How long a wallet that has failed is tried after the others.
const DEMOTION: Duration = Duration::from_secs(120);

/// When each wallet failed last, by its name.
#[derive(Default)]
pub(crate) struct WalletFailures(Mutex<HashMap<String, Instant>>);

impl WalletFailures {
    pub(super) fn note(&self, wallet: &dyn Wallet) {
        self.0.lock().insert(wallet.name(), Instant::now());
    }

    fn recent(&self, wallet: &dyn Wallet) -> Option<Instant> {
        let mut failures = self.0.lock();
        failures.retain(|_, at| at.elapsed() < DEMOTION);
        failures.get(&wallet.name()).copied()
    }
}

impl Context {
    /// The first wallet that is ready at `topoheight` and agrees with the ledger.
    ///
    /// # Errors
    /// As for [`Chain::ready_wallet`].
    pub(crate) async fn trusted_wallet(&self, topoheight: u64) -> Result<PoolWallet, Obstacle> {
        self.chain.first_wallet(Some(topoheight), Some(self)).await
    }
}

impl Chain {
    /// The first wallet that is the pool's, online and, if `topoheight` is given, in step with it.
    ///
    /// # Errors
    /// When there is none, with the problem of this node's own wallet.
    pub(crate) async fn ready_wallet(
        self: &Arc<Self>,
        topoheight: Option<u64>,
    ) -> Result<PoolWallet, Obstacle> {
        self.first_wallet(topoheight, None).await
    }

    /// With a context, the wallet must also agree with its ledger.
    async fn first_wallet(
        self: &Arc<Self>,
        topoheight: Option<u64>,
        ctx: Option<&Context>,
    ) -> Result<PoolWallet, Obstacle> {
        let own_name = self.wallet.as_ref().map(|own| own.name());
        let mut own_problem = Obstacle::NoWallet;
        for wallet in self.wallets() {
            let candidate = PoolWallet::new(self.clone(), wallet.clone());
            let mut checked = candidate.check_ready(topoheight).await;
            if let (Ok(()), Some(ctx)) = (&checked, ctx) {
                checked = wallet_trust::check(ctx, &*wallet).await;
            }
            let problem = match checked {
                Ok(()) => return Ok(candidate),
                // That takes seconds, and the other wallets have seen the same reorganization.
                Err(Obstacle::WalletRescanning) => return Err(Obstacle::WalletRescanning),
                Err(problem) => problem,
            };
            self.wallet_failures.note(&*wallet);
            tracing::debug!(wallet = wallet.name(), %problem, "wallet is not ready");
            let is_only_cause = own_name.is_none() && matches!(problem, Obstacle::WalletHistory(_));
            if own_name == Some(wallet.name()) || is_only_cause {
                own_problem = problem;
            }
        }
        Err(own_problem)
    }

    /// The transaction and topoheight of the oldest unspent output in any wallet that responds.
    pub(crate) async fn oldest_output(self: &Arc<Self>) -> Option<([u8; 32], u64)> {
        let mut outputs = Vec::new();
        for wallet in self.wallets() {
            let candidate = PoolWallet::new(self.clone(), wallet.clone());
            if candidate.check_ready(None).await.is_ok()
                && let Ok(Ok(output)) =
                    tokio::time::timeout(self.config.wallet_patience, wallet.oldest_output()).await
            {
                outputs.extend(output);
            }
        }
        outputs.into_iter().min_by_key(|&(hash, at)| (at, hash))
    }

    /// Whether a wallet is left that has not failed recently.
    pub(crate) fn has_untried_wallet(&self) -> bool {
        let first = self.wallets().into_iter().next();
        first.is_some_and(|first| self.wallet_failures.recent(&*first).is_none())
    }

    /// The own one first, and those that failed recently last, in the order of their failures.
    fn wallets(&self) -> Vec<Arc<dyn Wallet>> {
        let mut wallets = Vec::from_iter(self.wallet.clone());
        wallets.extend((self.peer_wallets)());
        wallets.sort_by_cached_key(|wallet| self.wallet_failures.recent(&**wallet));
        wallets
    }
}
