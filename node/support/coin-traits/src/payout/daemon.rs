//! Reading the chain from a daemon.

use std::fmt;

use raftpool_ledger::cluster::BoxFuture;

/// One daemon, or several with failover.
pub trait Daemon: Send + Sync + 'static {
    /// Returns the name used in logs and alarms.
    fn name(&self) -> String;

    /// Returns the daemon's network and tip.
    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, DaemonError>>;

    /// Returns a block by hash, even if it is orphaned, or `None` if the daemon does not know it.
    fn block(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<Option<ChainBlock>, DaemonError>>;

    /// Returns all blocks from topoheight `first` to `last` inclusive, at most 1,440.
    fn ordered_blocks(
        &self,
        first: u64,
        last: u64,
    ) -> BoxFuture<'_, Result<Vec<ChainBlock>, DaemonError>>;

    /// Returns the block that executed a transaction, whether or not it is stable.
    fn execution(&self, tx: [u8; 32]) -> BoxFuture<'_, Result<Option<Execution>, DaemonError>>;

    /// Returns whether a transaction is in the mempool.
    fn is_pending(&self, tx: [u8; 32]) -> BoxFuture<'_, Result<bool, DaemonError>>;
}

/// A failed daemon call. It implies nothing about the state of the chain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DaemonError {
    /// The error with its causes, on one line.
    pub message: String,
    /// Whether the daemon responded with an error, as it does for pruned blocks.
    pub is_rejection: bool,
}

impl fmt::Display for DaemonError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for DaemonError {}

/// A daemon's network and tip.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChainInfo {
    /// The network name as it appears in the ledger's settings.
    pub network: String,
    pub tip: Tip,
}

/// A snapshot of the chain's tip.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Tip {
    /// Position of the last ordered block.
    pub topoheight: u64,
    /// Found blocks are settled at or below this height. It may lag behind `stable_topoheight`, for
    /// example until their rewards can be spent.
    pub stable_height: u64,
    /// Blocks at or below this position cannot be reorganized, so a payout executed there is final.
    pub stable_topoheight: u64,
    /// The lowest position whose block the daemon still has, or `None` if it is not pruned.
    pub pruned_topoheight: Option<u64>,
    /// The maximum miner reward of a block, excluding fees.
    pub reward_max_atomic: u64,
}

/// A block as reported by a daemon.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChainBlock {
    pub hash: [u8; 32],
    pub height: u64,
    /// The pool's address if the block pays the pool. Otherwise any other text, used only in
    /// messages.
    pub miner: String,
    /// The block's difficulty as big-endian bytes without leading zeros.
    pub difficulty: Vec<u8>,
    /// The block's timestamp in milliseconds since the Unix epoch.
    pub timestamp_ms: u64,
    /// Present while the block is part of the chain's order.
    pub ordered: Option<OrderedBlock>,
}

/// A block's position in the chain's order and its reward at that position.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OrderedBlock {
    pub topoheight: u64,
    /// The miner's reward, excluding fees.
    pub miner_reward_atomic: u64,
    /// Transaction fees, which the miner also receives.
    pub total_fees_atomic: u64,
}

/// The block that executed a transaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Execution {
    pub block_hash: [u8; 32],
    pub topoheight: u64,
}
