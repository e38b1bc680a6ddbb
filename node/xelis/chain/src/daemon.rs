//! Daemons as traits: what everybody may ask, what miners need ([`MiningDaemon`]), and what payouts need
//! ([`PayoutDaemon`]).

mod mining;
mod payouts;

use raftpool_pow::Difficulty;

use crate::{BoxFuture, error::ChainError, hash::Hash, network::Network};

pub use mining::{MiningDaemon, SubmitBlockAnswer, Template};
pub use payouts::{Execution, ORDERED_BLOCKS_MAX, PayoutDaemon, SubmitTransactionAnswer};

/// One daemon, or a list of them with failover.
pub trait Daemon: MiningDaemon + PayoutDaemon {}

impl<T: MiningDaemon + PayoutDaemon> Daemon for T {}

/// Tells what the chain looks like.
pub trait ChainReader: Send + Sync + 'static {
    /// For logs and errors.
    fn name(&self) -> String;

    /// The state of the chain as this daemon sees it.
    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, ChainError>>;

    /// How far this daemon is behind its peers.
    fn sync_status(&self) -> BoxFuture<'_, Result<SyncStatus, ChainError>>;

    /// A block by its hash. None: this daemon does not know the block (which is not "orphaned").
    fn block(&self, hash: Hash) -> BoxFuture<'_, Result<Option<ChainBlock>, ChainError>>;
}

/// The state of the chain as one daemon sees it (`get_info`).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChainInfo {
    /// The network the daemon is on.
    pub network: Network,
    /// Greatest height of a block.
    pub height: u64,
    /// Position of the last ordered block.
    pub topoheight: u64,
    /// Blocks at or below this height keep their fate.
    pub stable_height: u64,
    /// Positions at or below this one keep their block.
    pub stable_topoheight: u64,
    /// Difficulty of the next block.
    pub difficulty: Difficulty,
    /// The last ordered block.
    pub top_block_hash: Hash,
    /// Time aimed at between two blocks, in milliseconds.
    pub block_time_target_ms: u64,
    /// What the miner of the next block gets besides fees, in atomic units.
    pub miner_reward_atomic: u64,
    /// The first position whose block the daemon still has; None: it has all of them.
    pub pruned_topoheight: Option<u64>,
    /// Version of the daemon.
    pub version: String,
}

/// A block as a daemon sees it now.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChainBlock {
    /// Identity of the block.
    pub hash: Hash,
    /// Greatest height among its parents, plus one.
    pub height: u64,
    /// Address the block pays, as the daemon spells it.
    pub miner: String,
    /// Difficulty the block had to meet.
    pub difficulty: Difficulty,
    /// The block's own time, in milliseconds since the Unix epoch.
    pub timestamp_ms: u64,
    /// Present only while the block is ordered. Before stability it may come, go and change.
    pub ordered: Option<OrderedBlock>,
}

/// What an ordered block earns. Final once the block and its position are stable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OrderedBlock {
    /// Position in the order.
    pub topoheight: u64,
    /// Reward of the miner without fees, in atomic units.
    pub miner_reward_atomic: u64,
    /// Fees of the transactions this block executed, in atomic units; the miner gets them too.
    pub total_fees_atomic: u64,
}

/// How far a daemon is behind its peers (`p2p_status`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SyncStatus {
    /// The daemon's own topoheight.
    pub our_topoheight: u64,
    /// What the peers have: their best claim, but no more than the median of the claims, because a
    /// single peer may claim anything. None when P2P is off.
    pub best_topoheight: Option<u64>,
    /// Connected peers.
    pub peers: u64,
}
