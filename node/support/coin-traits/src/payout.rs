//! The payout service's interface to a coin: its chain, daemons and wallets.
//!
//! Implementations only translate. The service decides which daemons to trust, when a block or
//! payout is final, and which commands to propose, in the same way for every coin.
//!
//! A *topoheight* is a block's position in the chain's order; on a linear chain it equals the
//! height. An error is never a negative result: a method returns `None` or `false` only if a daemon
//! reported that.

mod chain;
mod daemon;
mod limit;
mod wallet;

use std::sync::Arc;

pub use chain::{
    Attribution, NonceSource, OutputSource, PayoutChain, Slots, SubmitStatus, SyncStatus,
};
pub use daemon::{ChainBlock, ChainInfo, Daemon, DaemonError, Execution, OrderedBlock, Tip};
pub use limit::{Allowance, DailyLimit, SigningRecord};
pub use wallet::{
    Capacity, EntryKind, HistoryEntry, InputRequest, Selection, SignedTransaction, SpentTo, Wallet,
    WalletError, WalletErrorKind, WalletSpend,
};

/// The identifier of a wallet output, such as a key image.
pub type Input = [u8; 32];

/// Returns the current wallets of the other nodes. For a node without a wallet, the entry's calls
/// fail.
pub type PeerWallets = Arc<dyn Fn() -> Vec<Arc<dyn Wallet>> + Send + Sync>;

/// A coin's implementations for the payout service.
pub struct PayoutCoin {
    pub chain: Arc<dyn PayoutChain>,
    /// This node's pool wallet, if it has one.
    pub wallet: Option<Arc<dyn Wallet>>,
    /// The other nodes' wallets, which sign while the local wallet is missing or failing.
    pub peer_wallets: PeerWallets,
}
