//! The coin's daemons and wallets, and the rules for trusting them.

pub(crate) mod blocks;
mod outputs;
pub(crate) mod pruning;
pub(crate) mod slots;
pub(crate) mod transactions;
mod wallet;
mod wallet_choice;
pub(crate) mod wallet_watch;

use std::sync::Arc;

use raftpool_base::error;
use raftpool_coin_traits::payout::{
    ChainBlock, Daemon, PayoutChain, PayoutCoin, PeerWallets, Slots, Wallet,
};
use raftpool_ledger::coin::Currency;

use crate::PayoutConfig;
use crate::wait_reason::WaitReason;
use crate::wallet_trust::Rescans;

use outputs::Anchors;
pub(crate) use raftpool_coin_traits::payout::{SignedTransaction, Tip};
pub(crate) use wallet::{BuildError, PoolWallet, WalletBalance};
use wallet_choice::WalletFailures;

/// The control loops' interface to the chain.
pub(crate) struct Chain {
    pub(crate) coin: Arc<dyn PayoutChain>,
    pub(crate) currency: Currency,
    /// All daemons behind one failover handle.
    pub(crate) daemons: Arc<dyn Daemon>,
    /// This node's own wallet.
    pub(crate) wallet: Option<Arc<dyn Wallet>>,
    peer_wallets: PeerWallets,
    wallet_failures: WalletFailures,
    pub(crate) rescans: Rescans,
    anchors: Anchors,
    config: PayoutConfig,
}

impl Chain {
    pub(crate) fn new(coin: PayoutCoin, config: PayoutConfig) -> Self {
        Self {
            currency: coin.chain.params().currency,
            daemons: coin.chain.daemons(),
            coin: coin.chain,
            wallet: coin.wallet,
            peer_wallets: coin.peer_wallets,
            wallet_failures: WalletFailures::default(),
            rescans: Rescans::default(),
            anchors: Anchors::default(),
            config,
        }
    }

    /// Returns whether payouts are bound to wallet outputs rather than to nonces.
    pub(crate) fn has_outputs(&self) -> bool {
        matches!(self.coin.slots(), Slots::Outputs(_))
    }

    /// Returns the pool's address.
    pub(crate) fn pool(&self) -> &str {
        self.coin.pool_address()
    }

    /// Returns the tip, after checking that the daemon is on the right network, has peers and is
    /// not behind them.
    pub(crate) async fn trusted_tip(&self) -> Result<Tip, WaitReason> {
        let info = self.daemons.info().await;
        let info = info.map_err(WaitReason::daemon("chain info"))?;
        if info.network != self.coin.network() {
            return Err(WaitReason::WrongNetwork {
                found: info.network,
                wanted: self.coin.network(),
            });
        }
        let sync = self.coin.sync_status().await;
        let sync = sync.map_err(WaitReason::daemon("sync status"))?;
        if let Some(best) = sync.best_topoheight {
            let ours = sync.our_topoheight;
            if best > ours.saturating_add(self.config.daemon_lag_max) {
                return Err(WaitReason::DaemonBehind { ours, best });
            }
        }
        if sync.lacks_peers {
            return Err(WaitReason::NoPeers);
        }
        Ok(info.tip)
    }

    /// Returns the stable topoheight without checking the daemon's network or sync status.
    pub(crate) async fn stable_topoheight(&self) -> Result<u64, String> {
        let info = self.daemons.info().await;
        info.map(|info| info.tip.stable_topoheight).map_err(|error| error::chain(&error))
    }

    /// Looks up a block by hash. `None` means that the daemon does not know it, which does not
    /// imply that it is orphaned.
    pub(crate) async fn block(&self, hash: [u8; 32]) -> Result<Option<ChainBlock>, WaitReason> {
        let block = self.daemons.block(hash).await;
        block.map_err(WaitReason::daemon("block"))
    }
}
