//! Monero support for the payout service: implements the traits of [`raftpool_coin_traits::payout`]
//! over Monero daemons and wallets. Start reading at [`MoneroPayouts`].
//!
//! A slot is a wallet output. A wallet, whether local or on a peer, only lists outputs and signs.
//!
//! | Module | Contents |
//! |---|---|
//! | `rules` | The stability depths and the shape of transactions |
//! | `demand` | Sizes the change to the backlog |
//! | `local` | Makes this node's wallet spend a payout's inputs |
//! | `unspent` | Lists that wallet's outputs regardless of the mempool |
//! | `limit` | Keeps that wallet within its host's daily limit |
//! | `saver` | Freezes that wallet's smaller outputs, and saves it, between payouts |
//! | `server` | Lends that wallet to the leader |
//! | `wallet` | Checks a transaction against its payout |
//!
//! # Invariants
//!
//! - A block belongs to the pool only if the pool's view key matches its entire reward.
//! - The node that stores a transaction verifies its payees, amounts, change, inputs and fee from
//!   its bytes.
//! - An output counts as the pool's until a block spends it, whatever the wallet has seen in a
//!   mempool.
//! - Which outputs are frozen before a build affects only how long it takes.
//! - A wallet shared with peers returns a signed transaction only for an open payout in its own
//!   node's ledger, and only to the leader.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod chain;
mod daemon;
mod demand;
mod destinations;
mod errors;
mod key_images;
mod limit;
mod link;
mod local;
mod pool;
mod rules;
mod saver;
mod server;
mod unspent;
mod wallet;

#[cfg(test)]
mod tests;

use std::sync::{Arc, OnceLock};

use raftpool_coin_traits::payout::{PayoutCoin, Wallet};
use raftpool_ledger::Cluster;
use raftpool_monero_chain::{Address, DaemonSet, Network};

use crate::chain::MoneroChain;
use crate::link::WalletLink;
use crate::pool::Pool;
use crate::wallet::MoneroWallet;

pub use errors::signing_blocker;
pub use link::WalletPeers;
pub use local::LocalWallet;
pub use raftpool_monero_chain::ViewKey;
pub use raftpool_monero_chain::wallet::Priority;
pub use rules::{BLOCK_STABILITY_BLOCKS, PAYEES_PER_TRANSACTION, PAYOUT_STABILITY_BLOCKS};
pub use saver::WalletSaver;
pub use server::WalletServer;

/// Returns the IDs of the cluster's other current members.
pub type OtherNodes = Arc<dyn Fn() -> Vec<u64> + Send + Sync>;

/// Dependencies and settings for Monero payouts.
pub struct MoneroPayouts {
    /// The caller must keep polling this set.
    pub daemons: DaemonSet,
    /// Whether any daemon is configured on this node, as opposed to reached through a peer.
    pub has_own_daemon: bool,
    /// The cluster's other members.
    pub other_nodes: OtherNodes,
    /// The network that all daemons, wallets and addresses must belong to.
    pub network: Network,
    /// The standard address that receives block rewards and funds payouts.
    pub pool_address: Address,
    /// The coin's ledger.
    pub cluster: Arc<dyn Cluster>,
    /// This node's pool wallet, if any.
    pub wallet: Option<LocalWallet>,
    /// The other nodes, whose wallets sign while the local wallet is missing or failing.
    pub peers: Option<Arc<dyn WalletPeers>>,
    /// The view key of the pool address. If unset, settlement waits until a wallet provides it.
    pub view_key: Option<ViewKey>,
    /// The fee priority of the payouts that this node plans and signs as the leader.
    pub fee_priority: Priority,
}

impl MoneroPayouts {
    /// Builds the [`PayoutCoin`] for the payout service.
    pub fn into_coin(self) -> PayoutCoin {
        let key_images = self.wallet.as_ref().map(LocalWallet::key_images).unwrap_or_default();
        let pool = Arc::new(Pool {
            daemons: self.daemons,
            has_own_daemon: self.has_own_daemon,
            other_nodes: self.other_nodes,
            network: self.network,
            address: self.pool_address,
            cluster: self.cluster,
            wallet: self.wallet.map(WalletLink::Local),
            peers: self.peers,
            view_key: self.view_key.map_or_else(OnceLock::new, OnceLock::from),
            fee_priority: self.fee_priority,
            key_images,
        });
        PayoutCoin {
            chain: Arc::new(MoneroChain(pool.clone())),
            wallet: pool.wallet.clone().map(|link| payout_wallet(&pool, link)),
            peer_wallets: Arc::new(move || {
                let links = pool.peer_links().into_iter();
                links.map(|link| payout_wallet(&pool, link)).collect()
            }),
        }
    }
}

fn payout_wallet(pool: &Arc<Pool>, link: WalletLink) -> Arc<dyn Wallet> {
    let pool = pool.clone();
    Arc::new(MoneroWallet { pool, link })
}
