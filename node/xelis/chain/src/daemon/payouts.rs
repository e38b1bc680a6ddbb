//! What payouts need of a daemon: the account's nonces, transactions and their fate, and the blocks of
//! the chain in their order.

use std::sync::Arc;

use super::{ChainBlock, ChainReader};
use crate::{BoxFuture, address::Address, error::ChainError, hash::Hash};

/// Most blocks of one [`PayoutDaemon::ordered_blocks`]: the official daemon's own bound.
pub const ORDERED_BLOCKS_MAX: u64 = 20;

/// A daemon as payouts see it.
pub trait PayoutDaemon: ChainReader {
    /// The ordered blocks from one topoheight to another one, both included, in their order: at
    /// most [`ORDERED_BLOCKS_MAX`]. The answer has all of them, or the call fails; a daemon that
    /// is behind, or has pruned one of them, refuses ([`ChainError::Rpc`]).
    fn ordered_blocks(
        &self,
        first_topoheight: u64,
        last_topoheight: u64,
    ) -> BoxFuture<'_, Result<Vec<ChainBlock>, ChainError>>;

    /// The account's next nonce at the top; 0 for an account without one.
    fn nonce<'a>(&'a self, account: &'a Address) -> BoxFuture<'a, Result<u64, ChainError>>;

    /// The account's next nonce at the stable topoheight; 0 for an account that had none there.
    fn stable_nonce<'a>(&'a self, account: &'a Address) -> BoxFuture<'a, Result<u64, ChainError>>;

    /// Hands in a signed transaction. The same bytes may be sent as often as needed.
    fn submit_transaction<'a>(
        &'a self,
        tx: &'a [u8],
    ) -> BoxFuture<'a, Result<SubmitTransactionAnswer, ChainError>>;

    /// Where the transaction was executed, stable or not; None when it is not executed.
    fn execution(&self, tx: Hash) -> BoxFuture<'_, Result<Option<Execution>, ChainError>>;

    /// Whether it waits in this daemon's mempool.
    fn is_pending(&self, tx: Hash) -> BoxFuture<'_, Result<bool, ChainError>>;

    /// The single daemons behind a list that can be trusted now, for decisions that want more than
    /// one opinion. Empty for a single daemon.
    fn opinions(&self) -> Vec<Arc<dyn PayoutDaemon>> {
        Vec::new()
    }

    /// Daemons that are configured and whose opinion is missing now, with what is wrong with each:
    /// for decisions that cannot be taken back.
    fn missing_opinions(&self) -> Vec<(String, String)> {
        Vec::new()
    }
}

/// What a daemon answered to a transaction. Never proof of anything: only execution at or below the stable topoheight is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SubmitTransactionAnswer {
    /// Taken into the mempool.
    Accepted,
    /// It waits in the mempool already.
    AlreadyPending,
    /// It was executed already, perhaps not stable yet.
    AlreadyExecuted,
    /// Another pending transaction has this nonce, or the nonce does not fit
    /// (`TX_NONCE_ALREADY_USED`, `INVALID_NONCE`, `INVALID_TX_NONCE_MEMPOOL_CACHE`).
    NonceConflict {
        /// The daemon's name of the error.
        kind: String,
        /// The daemon's text.
        message: String,
    },
    /// Wait and resend (`INVALID_REFERENCE_BLOCK_HEIGHT` after a reorder, mempool full).
    TryLater {
        /// The daemon's name of the error.
        kind: String,
        /// The daemon's text.
        message: String,
    },
    /// Anything else the daemon refused.
    Refused {
        /// The daemon's name of the error.
        kind: String,
        /// The daemon's text.
        message: String,
    },
}

/// The block that executed a transaction. A reorder before stability may undo it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Execution {
    /// The executing block.
    pub block_hash: Hash,
    /// Its position; final when at or below the stable topoheight.
    pub topoheight: u64,
}
