//! What miners need of a daemon: something to work on, and somebody who takes a solved block.

use raftpool_pow::{Algorithm, Difficulty};

use super::ChainReader;
use crate::{BoxFuture, address::Address, error::ChainError, hash::Hash, header::BlockHeader};

/// A daemon as miners see it.
pub trait MiningDaemon: ChainReader {
    /// What to mine on now, paying `pool`.
    fn template<'a>(&'a self, pool: &'a Address) -> BoxFuture<'a, Result<Template, ChainError>>;

    /// Hands in a solved block.
    fn submit_block<'a>(
        &'a self,
        header: &'a BlockHeader,
    ) -> BoxFuture<'a, Result<SubmitBlockAnswer, ChainError>>;

    /// Whether what is read comes from daemons of this node, whose events are followed. When it
    /// does not, nothing but asking tells that the chain moved.
    fn reads_locally(&self) -> bool {
        true
    }
}

/// What to mine on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Template {
    /// The block to be solved; its miner key is the pool's.
    pub header: BlockHeader,
    /// [`BlockHeader::work_hash`] of the header, computed once.
    pub work_hash: Hash,
    /// The proof of work that is valid at this height.
    pub algorithm: Algorithm,
    /// Height of the block to be found.
    pub height: u64,
    /// Topoheight of the chain the template builds on.
    pub topoheight: u64,
    /// Difficulty of the block to be found.
    pub difficulty: Difficulty,
    /// What the block would pay its miner besides fees, in atomic units, as the same daemon said
    /// a moment before; 0: it did not say. It moves by an atomic unit or two with each block, so
    /// that a few blocks of age are no error worth a request.
    pub miner_reward_atomic: u64,
}

/// What a daemon answered to a solved block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SubmitBlockAnswer {
    /// Valid and stored. It may still be ordered later or never.
    Accepted,
    /// The daemon had this block already.
    AlreadyInChain,
    /// The daemon does not want it.
    Refused {
        /// The daemon's name of the error, `UNSPECIFIED` when it gave none.
        kind: String,
        /// The daemon's text.
        message: String,
    },
}

/// Refusals that lie in the block itself and its parents, so that no daemon takes it later either.
const FINAL_BLOCK_REFUSALS: [&str; 10] = [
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

impl SubmitBlockAnswer {
    /// Whether the block was refused for a reason that may be over in a moment: a parent or
    /// transaction that the daemon does not know yet, a clock that is behind, a failure of its own,
    /// and whatever has no name.
    pub fn may_be_taken_later(&self) -> bool {
        match self {
            Self::Accepted | Self::AlreadyInChain => false,
            Self::Refused { kind, .. } => !FINAL_BLOCK_REFUSALS.contains(&kind.as_str()),
        }
    }
}
