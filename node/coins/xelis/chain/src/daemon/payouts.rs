//! The daemon interface for payouts: account nonces, transaction submission and status, and ordered
//! blocks.

use std::sync::Arc;

use super::{ChainBlock, ChainReader};
use crate::{BoxFuture, address::Address, error::ChainError, hash::Hash};

/// Maximum number of blocks per call of [`PayoutDaemon::ordered_blocks`], which is the official
/// daemon's limit.
pub const ORDERED_BLOCKS_MAX: u64 = 20;

/// A daemon that supports payouts.
pub trait PayoutDaemon: ChainReader {
    /// Returns the ordered blocks in an inclusive range of at most [`ORDERED_BLOCKS_MAX`]
    /// topoheights.
    ///
    /// The result is never partial: a daemon that is behind or has pruned one of the blocks fails
    /// with [`ChainError::Rpc`].
    fn ordered_blocks(
        &self,
        first_topoheight: u64,
        last_topoheight: u64,
    ) -> BoxFuture<'_, Result<Vec<ChainBlock>, ChainError>>;

    /// Returns the account's next nonce at the top of the chain; 0 if it has none.
    fn nonce<'a>(&'a self, account: &'a Address) -> BoxFuture<'a, Result<u64, ChainError>>;

    /// Returns the account's next nonce at the stable topoheight; 0 if it had none there.
    fn stable_nonce<'a>(&'a self, account: &'a Address) -> BoxFuture<'a, Result<u64, ChainError>>;

    /// Submits a signed transaction. The same bytes may be submitted any number of times.
    fn submit_transaction<'a>(
        &'a self,
        tx: &'a [u8],
    ) -> BoxFuture<'a, Result<SubmitTransactionResponse, ChainError>>;

    /// Returns where the transaction was executed, stable or not; `None` if it is not executed.
    fn execution(&self, tx: Hash) -> BoxFuture<'_, Result<Option<Execution>, ChainError>>;

    /// Returns whether the transaction is in this daemon's mempool.
    fn is_pending(&self, tx: Hash) -> BoxFuture<'_, Result<bool, ChainError>>;

    /// Returns the currently healthy daemons of a set, for decisions that need confirmation from
    /// several daemons. Empty for a single daemon.
    fn healthy_members(&self) -> Vec<Arc<dyn PayoutDaemon>> {
        Vec::new()
    }

    /// Returns the name and problem of each configured daemon that is currently unhealthy, for
    /// irreversible decisions.
    fn unhealthy_members(&self) -> Vec<(String, String)> {
        Vec::new()
    }
}

/// A daemon's response to a submitted transaction. It is never proof of the outcome; only execution
/// at or below the stable topoheight is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SubmitTransactionResponse {
    /// Added to the mempool.
    Accepted,
    /// Already in the mempool.
    AlreadyPending,
    /// Already executed, but possibly not stable yet.
    AlreadyExecuted,
    /// Another pending transaction has this nonce, or the nonce is invalid
    /// (`TX_NONCE_ALREADY_USED`, `INVALID_NONCE`, `INVALID_TX_NONCE_MEMPOOL_CACHE`).
    NonceConflict { kind: String, message: String },
    /// Wait and resend (`INVALID_REFERENCE_BLOCK_HEIGHT` after a reorder, mempool full).
    TryLater { kind: String, message: String },
    /// Rejected for any other reason.
    Rejected { kind: String, message: String },
}

/// The block that executed a transaction. A reorder before stability may undo it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Execution {
    pub block_hash: Hash,
    /// Final once it is at or below the stable topoheight.
    pub topoheight: u64,
}
