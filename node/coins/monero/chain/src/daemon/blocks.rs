//! Templates, block submission and headers.

use std::ops::RangeInclusive;

use serde::{Deserialize, de::IgnoredAny};
use serde_json::{Value, json};

use super::Daemon;
use crate::difficulty::wide;
use crate::template::{EXTRA_NONCE_BYTES, RawTemplate};
use crate::{Address, Block, BlockTemplate, ChainError, Difficulty, Failure, Hash};

/// Maximum number of headers per call, as limited by `--restricted-rpc`.
pub const HEADERS_MAX: u64 = 1000;

const TOO_BIG_HEIGHT: i64 = -2;
/// Error codes for a block that cannot be decoded, violates a rule, or is too large.
const BLOCK_REJECTED: [i64; 3] = [-6, -7, -10];

/// A block header as reported by a daemon.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct BlockHeader {
    /// The block ID.
    pub hash: Hash,
    pub height: u64,
    /// The parent block's ID.
    pub prev_hash: Hash,
    pub major_version: u8,
    /// Seconds since the Unix epoch.
    pub timestamp: u64,
    #[serde(rename = "wide_difficulty")]
    pub difficulty: Difficulty,
    /// The block reward, including fees.
    #[serde(rename = "reward")]
    pub reward_atomic: u64,
    /// The ID of the miner transaction, under which the wallet lists the reward.
    pub miner_tx_hash: Hash,
    /// The number of transactions, excluding the miner transaction.
    #[serde(rename = "num_txes")]
    pub transaction_count: u64,
    /// The tip's height minus this block's height. Meaningless for an orphan.
    pub depth: u64,
    /// Whether the block is outside the main chain.
    #[serde(rename = "orphan_status")]
    pub is_orphan: bool,
}

/// Whether a block is in a daemon's main chain. A reorganization can change this.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BlockStatus {
    InMainChain(BlockHeader),
    /// The main chain has the given other block at that height.
    Displaced(BlockHeader),
    /// The main chain has not reached that height.
    NotReached,
}

/// The result of submitting a block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BlockOutcome {
    /// The block is in the main chain.
    Accepted(BlockHeader),
    /// The block was not rejected but is not in the main chain. Either it is a sibling, which can
    /// still win a reorganization, or its parent is unknown.
    NotInMainChain,
    /// The block was not rejected, but the query for its header failed.
    Unverified(ChainError),
    /// The daemon rejected the block as invalid.
    Rejected(ChainError),
}

/// The total paid to miners by a range of blocks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub struct CoinbaseSum {
    /// Newly emitted coins.
    #[serde(rename = "wide_emission_amount", deserialize_with = "wide")]
    pub emission_atomic: u128,
    #[serde(rename = "wide_fee_amount", deserialize_with = "wide")]
    pub fees_atomic: u128,
}

impl Daemon {
    /// Returns a template that pays `address`, which must not be a subaddress. For an unknown block
    /// version, see [`ChainError::unsupported_fork`].
    pub async fn block_template(&self, address: &Address) -> Result<BlockTemplate, ChainError> {
        const METHOD: &str = "get_block_template";
        let params = json!({"wallet_address": address.as_str(), "reserve_size": EXTRA_NONCE_BYTES});
        let result: Value = self.call(METHOD, params).await?;
        let unusable = |error| self.rpc.error(METHOD, Failure::Template(error));
        // Check the version first: a fork may change other fields too, and must still be reported
        // as a fork.
        let version = result["blocktemplate_blob"].as_str();
        if let Some(version) = version.and_then(|blob| u8::from_str_radix(blob.get(..2)?, 16).ok())
        {
            crate::Algorithm::for_version(version).map_err(unusable)?;
        }
        let raw: RawTemplate = self.rpc.decode(METHOD, result)?;
        BlockTemplate::new(&raw).map_err(unusable)
    }

    /// Submits a block and checks whether it is in the main chain, because the daemon also responds
    /// `OK` to a sibling and to a block with an unknown parent. Safe to retry.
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

    /// Returns whether the block with this ID and height is in the main chain.
    pub async fn block_status(&self, id: Hash, height: u64) -> Result<BlockStatus, ChainError> {
        Ok(match self.header_by_height(height).await? {
            Some(header) if header.hash == id => BlockStatus::InMainChain(header),
            Some(other) => BlockStatus::Displaced(other),
            None => BlockStatus::NotReached,
        })
    }

    /// Returns the header of the newest block.
    pub async fn tip(&self) -> Result<BlockHeader, ChainError> {
        self.header("get_last_block_header", json!({}), |_| true).await
    }

    /// Returns the main chain's header at `height`, or `None` above the tip.
    pub async fn header_by_height(&self, height: u64) -> Result<Option<BlockHeader>, ChainError> {
        let is_expected = |header: &BlockHeader| header.height == height && !header.is_orphan;
        let params = json!({"height": height});
        match self.header("get_block_header_by_height", params, is_expected).await {
            Err(error) if error.code() == Some(TOO_BIG_HEIGHT) => Ok(None),
            result => result.map(Some),
        }
    }

    /// Returns a header from the main chain or an alternative chain.
    ///
    /// An unknown ID has the same error code as an internal failure, so use [`Self::block_status`]
    /// to determine a block's outcome.
    pub async fn header_by_hash(&self, id: Hash) -> Result<BlockHeader, ChainError> {
        let is_expected = |header: &BlockHeader| header.hash == id;
        self.header("get_block_header_by_hash", json!({"hash": id}), is_expected).await
    }

    /// Returns up to [`HEADERS_MAX`] main-chain headers, each the parent of the next. Fails if the
    /// range extends beyond the tip.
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
        if is_chain && headers.iter().map(|header| header.height).eq(heights) {
            Ok(headers)
        } else {
            Err(self.rpc.invalid(METHOD, "the headers are not the requested chain"))
        }
    }

    /// Returns the emission and fees of `count` blocks starting at `height`.
    ///
    /// The daemon silently omits blocks above its tip. Not available with `--restricted-rpc`.
    pub async fn coinbase_sum(&self, height: u64, count: u64) -> Result<CoinbaseSum, ChainError> {
        let params = json!({"height": height, "count": count});
        self.call("get_coinbase_tx_sum", params).await
    }

    async fn header(
        &self,
        method: &'static str,
        params: Value,
        is_expected: impl FnOnce(&BlockHeader) -> bool,
    ) -> Result<BlockHeader, ChainError> {
        #[derive(Deserialize)]
        struct Response {
            block_header: BlockHeader,
        }
        let Response { block_header } = self.call(method, params).await?;
        if is_expected(&block_header) {
            Ok(block_header)
        } else {
            Err(self.rpc.invalid(method, "it describes another block"))
        }
    }
}
