//! Templates, block submission and headers.

use std::ops::RangeInclusive;

use serde::{Deserialize, de::IgnoredAny};
use serde_json::{Value, json};

use super::Daemon;
use crate::difficulty::wide;
use crate::template::{EXTRA_NONCE_BYTES, RawTemplate};
use crate::{Address, Block, BlockTemplate, ChainError, Difficulty, Failure, Hash};

/// The most headers of one call, which is the limit of `--restricted-rpc`.
pub const HEADERS_MAX: u64 = 1000;

const TOO_BIG_HEIGHT: i64 = -2;
/// A block that cannot be decoded, that breaks a rule, or that is too large.
const BLOCK_REJECTED: [i64; 3] = [-6, -7, -10];

/// A block that a daemon has.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct BlockHeader {
    /// Its ID.
    pub hash: Hash,
    /// Its height.
    pub height: u64,
    /// The ID of its parent.
    pub prev_hash: Hash,
    /// Its version.
    pub major_version: u8,
    /// Its timestamp, in seconds since the Unix epoch.
    pub timestamp: u64,
    /// Its difficulty.
    #[serde(rename = "wide_difficulty")]
    pub difficulty: Difficulty,
    /// What it pays, including fees.
    #[serde(rename = "reward")]
    pub reward_atomic: u64,
    /// The ID of its miner transaction, under which the wallet lists the reward.
    pub miner_tx_hash: Hash,
    /// The number of its transactions, without the miner transaction.
    #[serde(rename = "num_txes")]
    pub transaction_count: u64,
    /// The height of the tip minus its own; meaningless for an orphan.
    pub depth: u64,
    /// Whether it is outside the main chain.
    #[serde(rename = "orphan_status")]
    pub is_orphan: bool,
}

/// Whether a block is in a daemon's main chain. Any reorganization can change it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BlockStatus {
    /// It is; this is its header.
    InMainChain(BlockHeader),
    /// The main chain has this other block at its height.
    Displaced(BlockHeader),
    /// The main chain is not that long.
    NotReached,
}

/// What became of a submitted block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BlockOutcome {
    /// It is in the main chain.
    Accepted(BlockHeader),
    /// The daemon did not reject it, but it is not in the main chain. It is a sibling, which can still
    /// win a reorganization, or its parent is unknown.
    NotInMainChain,
    /// The daemon did not reject it, and the query for its header failed.
    Unverified(ChainError),
    /// The daemon found it invalid.
    Rejected(ChainError),
}

/// What a range of blocks paid to their miners.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub struct CoinbaseSum {
    /// The new coins.
    #[serde(rename = "wide_emission_amount", deserialize_with = "wide")]
    pub emission_atomic: u128,
    /// The transaction fees.
    #[serde(rename = "wide_fee_amount", deserialize_with = "wide")]
    pub fees_atomic: u128,
}

impl Daemon {
    /// A template that pays `address`, which must not be a subaddress. For an unknown block version, see
    /// [`ChainError::unsupported_fork`].
    pub async fn block_template(&self, address: &Address) -> Result<BlockTemplate, ChainError> {
        const METHOD: &str = "get_block_template";
        let params = json!({"wallet_address": address.as_str(), "reserve_size": EXTRA_NONCE_BYTES});
        let result: Value = self.call(METHOD, params).await?;
        let unusable = |error| self.rpc.error(METHOD, Failure::Template(error));
        // A fork may change the other fields as well, and must still be reported as a fork.
        let version = result["blocktemplate_blob"].as_str();
        if let Some(version) = version.and_then(|blob| u8::from_str_radix(blob.get(..2)?, 16).ok())
        {
            crate::Algorithm::of_version(version).map_err(unusable)?;
        }
        let raw: RawTemplate = self.rpc.decode(METHOD, result)?;
        BlockTemplate::new(&raw).map_err(unusable)
    }

    /// Submits a block and checks the main chain for it, because the daemon also responds `OK` to a
    /// sibling and to a block on an unknown parent. It is safe to repeat.
    pub async fn submit_block(&self, block: &Block) -> Result<BlockOutcome, ChainError> {
        let params = json!([hex::encode(&block.blob)]);
        if let Err(error) = self.call::<IgnoredAny>("submit_block", params).await {
            return match error.code() {
                Some(code) if BLOCK_REJECTED.contains(&code) => Ok(BlockOutcome::Rejected(error)),
                _ => Err(error),
            };
        }
        Ok(match self.block_status(block.id, block.height).await {
            Ok(BlockStatus::InMainChain(header)) => BlockOutcome::Accepted(header),
            Ok(_) => BlockOutcome::NotInMainChain,
            Err(error) => BlockOutcome::Unverified(error),
        })
    }

    /// Whether the block with this ID and height is in the main chain.
    pub async fn block_status(&self, id: Hash, height: u64) -> Result<BlockStatus, ChainError> {
        Ok(match self.header_by_height(height).await? {
            Some(header) if header.hash == id => BlockStatus::InMainChain(header),
            Some(other) => BlockStatus::Displaced(other),
            None => BlockStatus::NotReached,
        })
    }

    /// The newest block.
    pub async fn tip(&self) -> Result<BlockHeader, ChainError> {
        self.header("get_last_block_header", json!({}), |_| true).await
    }

    /// The main chain's block at a height; `None` above the tip.
    pub async fn header_by_height(&self, height: u64) -> Result<Option<BlockHeader>, ChainError> {
        let fits = |header: &BlockHeader| header.height == height && !header.is_orphan;
        let params = json!({"height": height});
        match self.header("get_block_header_by_height", params, fits).await {
            Err(error) if error.code() == Some(TOO_BIG_HEIGHT) => Ok(None),
            result => result.map(Some),
        }
    }

    /// A block of the main chain or of an alternative chain. An unknown ID has the same error code as an
    /// internal failure, so use [`Self::block_status`] to decide what became of a block.
    pub async fn header_by_hash(&self, id: Hash) -> Result<BlockHeader, ChainError> {
        let fits = |header: &BlockHeader| header.hash == id;
        self.header("get_block_header_by_hash", json!({"hash": id}), fits).await
    }

    /// Up to [`HEADERS_MAX`] blocks of the main chain, each the parent of the next. The call fails if the
    /// range goes beyond the tip.
    pub async fn headers(
        &self,
        heights: RangeInclusive<u64>,
    ) -> Result<Vec<BlockHeader>, ChainError> {
        const METHOD: &str = "get_block_headers_range";
        #[derive(Deserialize)]
        struct Response {
            headers: Vec<BlockHeader>,
        }
        if heights.is_empty() {
            return Ok(Vec::new());
        }
        if heights.end() - heights.start() >= HEADERS_MAX {
            let failure = Failure::InvalidRequest("more than 1000 headers");
            return Err(self.rpc.error(METHOD, failure));
        }
        let params = json!({"start_height": heights.start(), "end_height": heights.end()});
        let Response { headers } = self.call(METHOD, params).await?;
        let is_chain = headers.windows(2).all(|pair| pair[1].prev_hash == pair[0].hash);
        match is_chain && headers.iter().map(|header| header.height).eq(heights) {
            true => Ok(headers),
            false => Err(self.rpc.invalid(METHOD, "the headers are not the requested chain")),
        }
    }

    /// The emission and fees of `count` blocks from `height` on. The daemon leaves out blocks above its
    /// tip without saying so, and `--restricted-rpc` rejects the call.
    pub async fn coinbase_sum(&self, height: u64, count: u64) -> Result<CoinbaseSum, ChainError> {
        let params = json!({"height": height, "count": count});
        self.call("get_coinbase_tx_sum", params).await
    }

    async fn header(
        &self,
        method: &'static str,
        params: Value,
        fits: impl FnOnce(&BlockHeader) -> bool,
    ) -> Result<BlockHeader, ChainError> {
        #[derive(Deserialize)]
        struct Response {
            block_header: BlockHeader,
        }
        let Response { block_header } = self.call(method, params).await?;
        match fits(&block_header) {
            true => Ok(block_header),
            false => Err(self.rpc.invalid(method, "it describes another block")),
        }
    }
}
