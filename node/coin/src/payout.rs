//! What the payout service needs from a coin: its chain, its daemons and its wallets.
//!
//! An implementation only translates. Deciding whom to believe, when a block or a payout is final, and
//! what to record is the service's job and the same for every coin.
//!
//! A *topoheight* is a block's position in the chain's order; on a linear chain it is the height. An error
//! never means "no": a method returns `None` or `false` only when a daemon has said so.

mod chain;
mod daemon;
mod wallet;

use std::sync::Arc;

pub use chain::{Answer, Attribution, NonceSource, OutputSource, PayoutChain, Slots, SyncStatus};
pub use daemon::{ChainBlock, ChainInfo, Daemon, DaemonError, Execution, OrderedBlock, Tip};
pub use wallet::{
    EntryKind, HistoryEntry, InputRequest, Selection, SignedTransaction, SpentTo, Wallet,
    WalletError, WalletErrorKind, WalletSpend,
};

/// The identity of a wallet output, such as a key image.
pub type Input = [u8; 32];

/// Lists the wallets of the other nodes as of now; that of a node without one fails when it is called.
pub type PeerWallets = Arc<dyn Fn() -> Vec<Arc<dyn Wallet>> + Send + Sync>;

/// One coin, as the payout service receives it.
pub struct PayoutCoin {
    /// The chain and its daemons.
    pub chain: Arc<dyn PayoutChain>,
    /// This node's wallet of the pool, if it has one.
    pub wallet: Option<Arc<dyn Wallet>>,
    /// The other nodes' wallets, which sign while that one is missing or fails.
    pub peer_wallets: PeerWallets,
}
