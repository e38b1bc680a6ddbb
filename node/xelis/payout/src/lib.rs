//! XELIS for the payout service: the traits of [`raftpool_coin::payout`] over its daemons and wallets.
//!
//! A slot is a nonce of the pool's account, and a block of the pool is one that names the pool's address.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod chain;
mod daemon;
mod errors;
mod integrated;
mod wallet;

#[cfg(test)]
mod tests;

use std::sync::Arc;

use raftpool_chain::{Address, Network, PayoutDaemon, PeersNeeded, Wallet};
use raftpool_coin::payout::{self, PayoutCoin};

use crate::chain::XelisChain;
use crate::wallet::XelisWallet;

/// Lists the wallets of the other nodes as of now; that of a node without one fails when it is called.
pub type PeerWallets = Arc<dyn Fn() -> Vec<Arc<dyn Wallet>> + Send + Sync>;

/// What XELIS payouts are made with.
pub struct XelisPayouts {
    /// The daemons, as one.
    pub daemons: Arc<dyn PayoutDaemon>,
    /// This node's wallet of the pool, if it has one.
    pub wallet: Option<Arc<dyn Wallet>>,
    /// The other nodes' wallets, which sign while that one is missing or fails.
    pub peer_wallets: PeerWallets,
    /// The address that blocks pay to and payouts are made from.
    pub pool_address: Address,
    /// The network all of it must be on.
    pub network: Network,
    /// Whether a daemon needs peers to be trusted: alone on a branch, it calls its own blocks stable.
    pub peers_needed: PeersNeeded,
}

impl XelisPayouts {
    /// The coin as the payout service takes it.
    pub fn into_coin(self) -> PayoutCoin {
        let (pool_address, network) = (self.pool_address.clone(), self.network);
        let adapt = move |wallet| -> Arc<dyn payout::Wallet> {
            Arc::new(XelisWallet { wallet, pool_address: pool_address.clone(), network })
        };
        let peers = self.peer_wallets;
        PayoutCoin {
            chain: Arc::new(XelisChain {
                daemons: self.daemons,
                pool_address: self.pool_address,
                network,
                peers_needed: self.peers_needed,
            }),
            wallet: self.wallet.map(&adapt),
            peer_wallets: Arc::new(move || peers().into_iter().map(&adapt).collect()),
        }
    }
}
