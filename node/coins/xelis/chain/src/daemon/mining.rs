//! The daemon interface for mining: block templates and block submission.

use raftpool_xelis_pow::{Algorithm, Difficulty};

use super::ChainReader;
use crate::{BoxFuture, address::Address, error::ChainError, hash::Hash, header::BlockHeader};

/// A daemon that provides templates and accepts solved blocks.
pub trait MiningDaemon: ChainReader {
    /// Returns the current block template, paying `pool`.
    fn template<'a>(&'a self, pool: &'a Address) -> BoxFuture<'a, Result<Template, ChainError>>;

    /// Submits a solved block.
    fn submit_block<'a>(
        &'a self,
        header: &'a BlockHeader,
    ) -> BoxFuture<'a, Result<SubmitBlockResponse, ChainError>>;

    /// Returns whether reads are served by this node's own daemons, whose events it subscribes to.
    /// Otherwise only polling detects a new block.
    fn reads_locally(&self) -> bool {
        true
    }
}

/// A block template.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Template {
    /// The block to be solved; its miner key is the pool's.
    pub header: BlockHeader,
    /// The cached [`BlockHeader::work_hash`] of the header.
    pub work_hash: Hash,
    /// The proof-of-work algorithm at this height.
    pub algorithm: Algorithm,
    /// Height of the block to be found.
    pub height: u64,
    /// Topoheight of the chain the template builds on.
    pub topoheight: u64,
    /// Difficulty of the block to be found.
    pub difficulty: Difficulty,
    /// Miner reward excluding fees, in atomic units, as the same daemon recently reported it; 0 if
    /// unknown. It changes by only one or two atomic units per block, so a value that is a few
    /// blocks old does not justify another request.
    pub miner_reward_atomic: u64,
}

/// A daemon's response to a submitted block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SubmitBlockResponse {
    /// The block is valid and stored. It may be ordered later, or never.
    Accepted,
    /// The daemon already had the block.
    AlreadyInChain,
    Rejected {
        /// The daemon's error kind; `UNSPECIFIED` if it gave none.
        kind: String,
        message: String,
    },
}

/// Error kinds that depend only on the block and its parents, so that no daemon will accept it
/// later.
const PERMANENT_BLOCK_REJECTIONS: [&str; 10] = [
    "DEAD_TX_FROM_TIPS",
    "INVALID_BLOCK_HEIGHT",
    "INVALID_BLOCK_HEIGHT_STABLE_HEIGHT",
    "INVALID_BLOCK_SIZE",
    "INVALID_BLOCK_VERSION",
    "INVALID_DIFFICULTY",
    "INVALID_TIPS_DIFFICULTY",
    "INVALID_TIPS_ORDER",
    "TIMESTAMP_IS_LESS_THAN_PARENT",
    "TIP_TOO_FAR_BACK",
];

impl SubmitBlockResponse {
    /// Returns whether the block was rejected for a possibly temporary reason: a parent or
    /// transaction that the daemon does not know yet, a slow clock, an internal failure, or an
    /// unspecified error.
    pub fn is_retryable(&self) -> bool {
        match self {
            Self::Accepted | Self::AlreadyInChain => false,
            Self::Rejected { kind, .. } => !PERMANENT_BLOCK_REJECTIONS.contains(&kind.as_str()),
        }
    }
}
