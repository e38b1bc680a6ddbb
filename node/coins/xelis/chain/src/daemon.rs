//! Daemon traits: general chain queries, mining ([`MiningDaemon`]) and payouts ([`PayoutDaemon`]).

mod mining;
mod payouts;

use std::collections::BTreeMap;

use raftpool_xelis_pow::Difficulty;

use crate::{BoxFuture, error::ChainError, hash::Hash, network::Network};

pub use mining::{MiningDaemon, SubmitBlockResponse, Template};
pub use payouts::{Execution, ORDERED_BLOCKS_MAX, PayoutDaemon, SubmitTransactionResponse};

/// One daemon, or a list of them with failover.
pub trait Daemon: MiningDaemon + PayoutDaemon {}

impl<T: MiningDaemon + PayoutDaemon> Daemon for T {}

/// Reads the state of the chain.
pub trait ChainReader: Send + Sync + 'static {
    /// Returns the name for logs and errors.
    fn name(&self) -> String;

    /// Returns the state of the chain as this daemon sees it.
    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, ChainError>>;

    /// Returns how far this daemon is behind its peers.
    fn sync_status(&self) -> BoxFuture<'_, Result<SyncStatus, ChainError>>;

    /// Returns a block by its hash. `None` means that this daemon does not know the block, not that
    /// it is orphaned.
    fn block(&self, hash: Hash) -> BoxFuture<'_, Result<Option<ChainBlock>, ChainError>>;

    /// Returns the first height of each block version, including scheduled ones. Empty unless this
    /// is a direct connection to one daemon.
    fn hard_forks(&self) -> BoxFuture<'_, Result<BTreeMap<u8, u64>, ChainError>> {
        Box::pin(async { Ok(BTreeMap::new()) })
    }
}

/// The state of the chain as one daemon sees it (`get_info`).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChainInfo {
    pub network: Network,
    /// The greatest block height.
    pub height: u64,
    /// Topoheight of the last ordered block.
    pub topoheight: u64,
    /// The status of blocks at or below this height is final.
    pub stable_height: u64,
    /// The order at or below this topoheight is final.
    pub stable_topoheight: u64,
    /// Difficulty of the next block.
    pub difficulty: Difficulty,
    /// The last ordered block.
    pub top_block_hash: Hash,
    /// Target block time, in milliseconds.
    pub block_time_target_ms: u64,
    /// Miner reward of the next block, excluding fees, in atomic units.
    pub miner_reward_atomic: u64,
    /// The lowest topoheight whose block the daemon still has; `None` if it is not pruned.
    pub pruned_topoheight: Option<u64>,
    /// Version of the daemon.
    pub version: String,
}

/// A block as a daemon currently sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChainBlock {
    pub hash: Hash,
    /// Greatest height among its parents, plus one.
    pub height: u64,
    /// The address that the block pays, as formatted by the daemon.
    pub miner: String,
    /// Difficulty the block had to meet.
    pub difficulty: Difficulty,
    /// The block's timestamp, in milliseconds since the Unix epoch.
    pub timestamp_ms: u64,
    /// Present only while the block is ordered. It may appear, disappear or change until the block
    /// is stable.
    pub ordered: Option<OrderedBlock>,
}

/// The position and earnings of an ordered block. Final once the block and its position are stable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OrderedBlock {
    /// Position in the order.
    pub topoheight: u64,
    /// Miner reward excluding fees, in atomic units.
    pub miner_reward_atomic: u64,
    /// Fees of the transactions that this block executed, in atomic units. They also go to the
    /// miner.
    pub total_fees_atomic: u64,
}

/// How far a daemon is behind its peers (`p2p_status`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SyncStatus {
    /// The daemon's own topoheight.
    pub our_topoheight: u64,
    /// The best topoheight that a peer claims, capped at the median of the claims, because a single
    /// peer may claim anything. `None` if P2P is disabled.
    pub best_topoheight: Option<u64>,
    /// Number of connected peers.
    pub peers: u64,
}

impl SyncStatus {
    /// Returns whether the daemon has peers, and they know no better tip.
    pub fn is_level_with_peers(&self) -> bool {
        self.peers > 0 && self.best_topoheight.is_some_and(|best| best <= self.our_topoheight)
    }
}
