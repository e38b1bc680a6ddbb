//! XELIS support for the payout service: implements the traits of [`raftpool_coin_traits::payout`] on
//! XELIS daemons and wallets. Start reading at [`XelisPayouts`].
//!
//! A slot is a nonce of the pool's account. A block belongs to the pool if its miner is the pool's
//! address. The tests in `node/services/payout/tests/nonces` run the payout service on this crate.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod chain;
mod daemon;
mod errors;
mod integrated;
mod limit;
mod wallet;

use std::sync::Arc;

use raftpool_coin_traits::payout::{self, PayoutCoin};
use raftpool_xelis_chain::{Address, Network, PayoutDaemon, PeersNeeded, Wallet};

use crate::chain::XelisChain;
use crate::wallet::XelisWallet;

pub use limit::LimitedWallet;

/// Returns the current wallets of the other nodes. For a node without a wallet, calls to its entry
/// fail.
pub type PeerWallets = Arc<dyn Fn() -> Vec<Arc<dyn Wallet>> + Send + Sync>;

/// The dependencies of XELIS payouts.
pub struct XelisPayouts {
    /// All daemons, behind one interface.
    pub daemons: Arc<dyn PayoutDaemon>,
    /// This node's instance of the pool's wallet, if any.
    pub wallet: Option<Arc<dyn Wallet>>,
    /// The other nodes' wallets, which sign while the local one is missing or failing.
    pub peer_wallets: PeerWallets,
    /// The address that receives block rewards and sends payouts.
    pub pool_address: Address,
    /// The network that daemons, wallets and addresses must be on.
    pub network: Network,
    /// Whether a daemon must have peers to be trusted. An isolated daemon reports its own branch as
    /// stable.
    pub peers_needed: PeersNeeded,
}

impl XelisPayouts {
    /// Converts this into the payout service's coin-neutral form.
    pub fn into_coin(self) -> PayoutCoin {
        let pool_address = self.pool_address.clone();
        let network = self.network;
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
