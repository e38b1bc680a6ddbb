//! Validates submitted blocks and adds them to the DAG.

use raftpool_xelis_chain::{BlockHeader, Hash};
use raftpool_xelis_pow::Difficulty;

use super::{Chain, MAX_TIPS, order::RevertPolicy, template};

/// How far a block's timestamp may be ahead of the daemon's clock.
pub const TIMESTAMP_IN_FUTURE_LIMIT_MS: u64 = 2_000;
/// Maximum distance between a block and its tips, in heights.
const TIP_DISTANCE_LIMIT: u64 = 8;

/// A block's proof of work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Proof {
    /// The proof-of-work hash, computed by the caller.
    Hash([u8; 32]),
    /// No proof is required. Used for blocks produced by the control interface.
    Waived,
}

/// The reason why a block is rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum BlockRejection {
    #[error("Block is already in chain")]
    AlreadyInChain,
    /// The hash is above the target.
    #[error("Invalid difficulty")]
    InvalidDifficulty,
    /// The block's height is at or below the stable one.
    #[error("Block height is in stable height which is not allowed")]
    HeightIsStable,
    #[error("Timestamp {timestamp_ms} is greater than current time {now_ms}")]
    TimestampInFuture { timestamp_ms: u64, now_ms: u64 },
    #[error("Timestamp {timestamp_ms} is less than parent")]
    TimestampLessThanParent { timestamp_ms: u64 },
    /// The height is not one above the highest tip.
    #[error("Block height mismatch, expected {expected}, got {actual}.")]
    InvalidHeight { expected: u64, actual: u64 },
    #[error("Invalid block version")]
    InvalidVersion,
    /// The block has no tips, too many, or a duplicate.
    #[error("Invalid tips count")]
    InvalidTipsCount,
    #[error("Invalid tips: {tip} not found")]
    UnknownTip { tip: Hash },
    /// The tips are not sorted by cumulative difficulty.
    #[error("Invalid tips order")]
    InvalidTipsOrder,
    /// A tip's difficulty is too far below that of the best tip.
    #[error("Invalid tips difficulty")]
    InvalidTipsDifficulty,
    /// A tip or its branch is too far from the ordered chain.
    #[error("Block deviates too much from the chain")]
    Deviation,
    #[error("Transaction {transaction} not found")]
    UnknownTransaction { transaction: Hash },
    /// The miner key is not a valid curve point.
    #[error("Invalid miner key")]
    InvalidMinerKey,
}

impl BlockRejection {
    /// Returns the error kind for the daemon's response.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Self::AlreadyInChain => "ALREADY_IN_CHAIN",
            Self::InvalidDifficulty => "INVALID_DIFFICULTY",
            Self::HeightIsStable => "INVALID_BLOCK_HEIGHT_STABLE_HEIGHT",
            Self::TimestampInFuture { .. } => "TIMESTAMP_IS_IN_FUTURE",
            Self::TimestampLessThanParent { .. } => "TIMESTAMP_IS_LESS_THAN_PARENT",
            Self::InvalidHeight { .. } => "INVALID_BLOCK_HEIGHT",
            Self::InvalidVersion => "INVALID_BLOCK_VERSION",
            Self::InvalidTipsCount => "INVALID_TIPS_COUNT",
            Self::UnknownTip { .. } => "INVALID_TIPS_NOT_FOUND",
            Self::InvalidTipsOrder => "INVALID_TIPS_ORDER",
            Self::InvalidTipsDifficulty => "INVALID_TIPS_DIFFICULTY",
            Self::Deviation => "BLOCK_DEVIATION",
            Self::UnknownTransaction { .. } => "TX_NOT_FOUND",
            Self::InvalidMinerKey => "INVALID_PUBLIC_KEY",
        }
    }
}

impl Chain {
    /// Adds a block to the DAG and updates the order.
    ///
    /// # Errors
    ///
    /// Returns the first consensus rule that the block violates, and leaves the chain unchanged.
    pub fn add_block(&mut self, header: BlockHeader, proof: Proof) -> Result<Hash, BlockRejection> {
        let hash = header.block_hash();
        if self.blocks.contains_key(&hash) {
            return Err(BlockRejection::AlreadyInChain);
        }
        self.check_tips(&header)?;
        self.check_position(&header)?;
        self.check_content(&header)?;
        let difficulty = self.difficulty_on(&header.tips);
        if let Proof::Hash(pow_hash) = proof
            && !Difficulty::from_u128(difficulty)
                .is_ok_and(|difficulty| difficulty.target().is_met_by(&pow_hash))
        {
            return Err(BlockRejection::InvalidDifficulty);
        }
        let before = self.head();
        let cumulative_difficulty = self.cumulative_difficulty_on(&header.tips) + difficulty;
        let tips = header.tips.clone();
        self.insert(header, difficulty, cumulative_difficulty);
        self.has_served_template = false;
        if tips.iter().any(|tip| self.abandoned.contains(tip)) {
            self.abandoned.insert(hash);
        } else {
            self.tips.retain(|tip| !tips.contains(tip));
            self.tips.push(hash);
        }
        self.reorganize(RevertPolicy::of(self.rules.returns_to_mempool));
        self.emit_new_block(&hash);
        self.emit_new_template();
        self.emit_changes_since(&before);
        Ok(hash)
    }

    fn check_tips(&self, header: &BlockHeader) -> Result<(), BlockRejection> {
        let tips = &header.tips;
        let is_repeated = (1..tips.len()).any(|index| tips[..index].contains(&tips[index]));
        if tips.is_empty() || tips.len() > MAX_TIPS || is_repeated {
            return Err(BlockRejection::InvalidTipsCount);
        }
        if let Some(tip) = tips.iter().find(|tip| !self.blocks.contains_key(*tip)) {
            return Err(BlockRejection::UnknownTip { tip: *tip });
        }
        let mut sorted = tips.clone();
        self.sort_best_first(&mut sorted);
        if sorted != *tips {
            return Err(BlockRejection::InvalidTipsOrder);
        }
        let difficulty = |tip: &Hash| self.blocks.get(tip).map_or(0, |block| block.difficulty);
        if tips[1..].iter().any(|tip| !template::is_near(difficulty(tip), difficulty(&tips[0]))) {
            return Err(BlockRejection::InvalidTipsDifficulty);
        }
        Ok(())
    }

    fn check_position(&self, header: &BlockHeader) -> Result<(), BlockRejection> {
        let (expected, actual) = (self.height_on(&header.tips), header.height);
        if actual != expected {
            return Err(BlockRejection::InvalidHeight { expected, actual });
        }
        if header.height <= self.stable_height() {
            return Err(BlockRejection::HeightIsStable);
        }
        let is_far = |tip: &Hash| header.height - self.height_of(tip) > TIP_DISTANCE_LIMIT;
        if header.tips.iter().any(is_far) || self.forks_below_stable(&header.tips) {
            return Err(BlockRejection::Deviation);
        }
        Ok(())
    }

    fn check_content(&self, header: &BlockHeader) -> Result<(), BlockRejection> {
        if header.version != self.rules.block_version() {
            return Err(BlockRejection::InvalidVersion);
        }
        let (timestamp_ms, now_ms) = (header.timestamp_ms, self.now_ms());
        if timestamp_ms > now_ms.saturating_add(TIMESTAMP_IN_FUTURE_LIMIT_MS) {
            return Err(BlockRejection::TimestampInFuture { timestamp_ms, now_ms });
        }
        if timestamp_ms < self.newest_timestamp_ms(&header.tips) {
            return Err(BlockRejection::TimestampLessThanParent { timestamp_ms });
        }
        if raftpool_xelis_chain::Address::from_key(header.miner_key, self.rules.network).is_err() {
            return Err(BlockRejection::InvalidMinerKey);
        }
        match header.transactions.iter().find(|hash| !self.transactions.contains_key(*hash)) {
            Some(transaction) => {
                Err(BlockRejection::UnknownTransaction { transaction: *transaction })
            }
            None => Ok(()),
        }
    }

    /// Returns whether an unordered branch of `tips` reaches down to the stable height.
    pub(super) fn forks_below_stable(&self, tips: &[Hash]) -> bool {
        let floor = self.stable_height();
        let mut stack = tips.to_vec();
        let mut seen = std::collections::HashSet::new();
        while let Some(hash) = stack.pop() {
            if self.topoheights.contains_key(&hash) || !seen.insert(hash) {
                continue;
            }
            let Some(block) = self.blocks.get(&hash) else {
                return true;
            };
            if block.header.height <= floor {
                return true;
            }
            stack.extend_from_slice(&block.header.tips);
        }
        false
    }

    fn cumulative_difficulty_on(&self, tips: &[Hash]) -> u128 {
        let Some((best, others)) = tips.split_first() else {
            return 0;
        };
        let beyond: u128 = self
            .past_beyond_best(best, others)
            .iter()
            .filter_map(|hash| self.blocks.get(hash))
            .map(|block| block.difficulty)
            .sum();
        self.cumulative_difficulty_of(best) + beyond
    }
}
