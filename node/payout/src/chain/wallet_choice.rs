//! Which wallet pays: this node's own, or that of another node while its own fails (promise P10).
//!
//! All of them hold the same key and only sign, so the choice does not affect safety. Leadership stays
//! where it is, and each coin can use another node's wallet.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_coin::payout::Wallet;
use tokio::time::Instant;

use super::{Chain, PoolWallet};
use crate::obstacle::Obstacle;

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

impl Chain {
    /// The first wallet that is the pool's, online and, if `topoheight` is given, in step with it.
    ///
    /// # Errors
    /// When there is none, with the problem of this node's own wallet.
    pub(crate) async fn ready_wallet(
        self: &Arc<Self>,
        topoheight: Option<u64>,
    ) -> Result<PoolWallet, Obstacle> {
        let own_name = self.wallet.as_ref().map(|own| own.name());
        let mut own_problem = Obstacle::NoWallet;
        for wallet in self.wallets() {
            let candidate = PoolWallet::new(self.clone(), wallet.clone());
            let Err(problem) = candidate.check_ready(topoheight).await else {
                return Ok(candidate);
            };
            self.wallet_failures.note(&*wallet);
            tracing::debug!(wallet = wallet.name(), %problem, "wallet is not ready");
            if own_name == Some(wallet.name()) {
                own_problem = problem;
            }
        }
        Err(own_problem)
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
