//! Reading the chain from a daemon.

use std::fmt;

use raftpool_ledger::cluster::BoxFuture;

/// One daemon, or several with failover.
pub trait Daemon: Send + Sync + 'static {
    /// The name in logs and alarms.
    fn name(&self) -> String;

    /// Its network and tip.
    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, DaemonError>>;

    /// A block by its hash, also an orphaned one; `None` if the daemon does not know it.
    fn block(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<Option<ChainBlock>, DaemonError>>;

    /// Every block from topoheight `first` to `last` inclusive, up to 1,440 of them.
    fn ordered_blocks(
        &self,
        first: u64,
        last: u64,
    ) -> BoxFuture<'_, Result<Vec<ChainBlock>, DaemonError>>;

    /// Where a transaction was executed, stable or not.
    fn execution(&self, tx: [u8; 32]) -> BoxFuture<'_, Result<Option<Execution>, DaemonError>>;

    /// Whether a transaction is in the mempool.
    fn is_pending(&self, tx: [u8; 32]) -> BoxFuture<'_, Result<bool, DaemonError>>;
}

/// A failed call, which says nothing about the chain.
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

/// What a daemon reports about itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChainInfo {
    /// Its network, spelled as in the ledger's settings.
    pub network: String,
    /// Its tip.
    pub tip: Tip,
}

/// The chain at one moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Tip {
    /// Position of the last ordered block.
    pub topoheight: u64,
    /// Found blocks are settled at or below this height. It may lag behind `stable_topoheight`, for
    /// example until their rewards can be spent.
    pub stable_height: u64,
    /// Positions at or below this one keep their block, so a payout executed there is final.
    pub stable_topoheight: u64,
    /// The first position whose block the daemon still has; `None` if it has all of them.
    pub pruned_topoheight: Option<u64>,
    /// The most that a block can create for its miner, without fees.
    pub reward_max_atomic: u64,
}

/// A block as a daemon reports it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChainBlock {
    /// Its hash.
    pub hash: [u8; 32],
    /// Its height.
    pub height: u64,
    /// The pool's address if the block pays the pool; otherwise any other text, for messages.
    pub miner: String,
    /// The difficulty that it had to meet, in big-endian bytes without leading zeros.
    pub difficulty: Vec<u8>,
    /// Its own time, in milliseconds since the Unix epoch.
    pub timestamp_ms: u64,
    /// Present while it is part of the chain's order.
    pub ordered: Option<OrderedBlock>,
}

/// The position of a block, and what it pays there.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OrderedBlock {
    /// Its position.
    pub topoheight: u64,
    /// The miner's reward without fees.
    pub miner_reward_atomic: u64,
    /// The fees, which the miner also receives.
    pub total_fees_atomic: u64,
}

/// The block that executed a transaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Execution {
    /// Its hash.
    pub block_hash: [u8; 32],
    /// Its position.
    pub topoheight: u64,
}
