//! Block templates and the per-connection work derived from them.
//!
//! Each connection has its own extra nonce in the miner transaction, which leaves all four nonce
//! bytes to the miner or its proxy. Deriving a [`Work`] costs a few Keccak hashes and does not copy
//! the block.

use std::ops::{Range, RangeInclusive};

use monero::consensus::{deserialize, serialize};
use serde::Deserialize;

use crate::hash::{keccak, varint};
use crate::{Difficulty, Hash};

/// The block versions whose layout and proof of work this crate implements. Version 17 changes both.
pub const SUPPORTED: RangeInclusive<u8> = 12..=16;
/// Size of the space that templates reserve in the miner transaction.
pub const EXTRA_NONCE_BYTES: usize = 16;
pub const NONCE_BYTES: usize = 4;
/// Tag of the `extra` field that holds the reserved space.
const EXTRA_NONCE_TAG: u8 = 2;

/// Distinguishes one connection's work from all other work on the same template. Must be unique
/// across the cluster, because a daemon may serve the same template to several nodes.
pub type ExtraNonce = [u8; EXTRA_NONCE_BYTES];
/// The nonce in the byte order of the blob and of a miner's `submit`.
pub type Nonce = [u8; NONCE_BYTES];

/// A proof-of-work function.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Algorithm {
    /// RandomX version 1. The hash itself must meet the difficulty.
    RandomX,
}

impl Algorithm {
    /// Returns the algorithm for a block major version, or [`TemplateError::UnsupportedFork`]
    /// outside [`SUPPORTED`].
    pub fn for_version(major_version: u8) -> Result<Self, TemplateError> {
        if SUPPORTED.contains(&major_version) {
            Ok(Self::RandomX)
        } else {
            Err(TemplateError::UnsupportedFork { major_version })
        }
    }

    /// Returns the name used in stratum messages.
    pub const fn name(self) -> &'static str {
        match self {
            Self::RandomX => "rx/0",
        }
    }
}

/// The reason a daemon's template cannot be mined.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TemplateError {
    /// The network has upgraded, or the daemon is at the start of the chain.
    #[error(
        "block version {major_version} is not supported: this version of Raftpool mines versions {} to {}",
        SUPPORTED.start(),
        SUPPORTED.end()
    )]
    UnsupportedFork { major_version: u8 },
    /// Work derived from the template would be invalid.
    #[error("the template has an unknown layout: {0}")]
    UnknownLayout(&'static str),
}

/// The result of `get_block_template`.
#[derive(Debug, Clone, Deserialize)]
pub struct RawTemplate {
    /// The hex-encoded block.
    pub blocktemplate_blob: String,
    /// The hex-encoded proof-of-work input.
    pub blockhashing_blob: String,
    /// Offset of the reserved space in the block.
    pub reserved_offset: usize,
    /// The network difficulty.
    pub wide_difficulty: Difficulty,
    pub height: u64,
    /// The block's reward, including fees.
    pub expected_reward: u64,
    /// The RandomX key.
    pub seed_hash: Hash,
    /// The next RandomX key, hex-encoded, or empty.
    #[serde(default)]
    pub next_seed_hash: String,
}

/// A block that lacks only an extra nonce and a nonce.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BlockTemplate {
    pub major_version: u8,
    pub algorithm: Algorithm,
    pub height: u64,
    pub prev_hash: Hash,
    /// Seconds since the Unix epoch.
    pub timestamp: u64,
    /// The network difficulty.
    pub difficulty: Difficulty,
    /// The block reward, including fees.
    pub reward_atomic: u64,
    /// The RandomX key.
    pub seed_hash: Hash,
    /// The next RandomX key, during the 64 blocks before it changes.
    pub next_seed_hash: Option<Hash>,
    /// Number of transactions, excluding the miner transaction.
    pub transaction_count: usize,
    blob: Vec<u8>,
    /// Byte range of the miner transaction without its last byte. Starts where the header ends.
    miner_prefix: Range<usize>,
    reserved_offset: usize,
    /// Merkle siblings on the path from the miner transaction to the root.
    branch: Vec<[u8; 32]>,
}

impl BlockTemplate {
    /// Decodes a template and checks that the derived hashing blob matches the daemon's.
    pub fn new(raw: &RawTemplate) -> Result<Self, TemplateError> {
        use TemplateError::UnknownLayout;
        let blob = hex::decode(&raw.blocktemplate_blob).unwrap_or_default();
        let major_version = *blob.first().ok_or(UnknownLayout("it has no block"))?;
        let algorithm = Algorithm::for_version(major_version)?;
        let block = deserialize::<monero::Block>(&blob).ok();
        let block = block
            .filter(|block| serialize(block) == blob)
            .ok_or(UnknownLayout("the block cannot be decoded"))?;
        let start = serialize(&block.header).len();
        let miner_prefix = start..start + serialize(&block.miner_tx.prefix).len();
        let extra_start = miner_prefix.end - block.miner_tx.prefix.extra.0.len();
        if !is_reserved(&blob, extra_start..miner_prefix.end, raw.reserved_offset) {
            return Err(UnknownLayout("it has no space for the extra nonce"));
        }
        let next_seed_hash: Option<Hash> = match raw.next_seed_hash.as_str() {
            "" => None,
            text => Some(text.parse().or(Err(UnknownLayout("invalid next seed")))?),
        };
        let template = Self {
            major_version,
            algorithm,
            height: raw.height,
            prev_hash: Hash(block.header.prev_id.0),
            timestamp: block.header.timestamp.0,
            difficulty: raw.wide_difficulty,
            reward_atomic: raw.expected_reward,
            seed_hash: raw.seed_hash,
            next_seed_hash: next_seed_hash.filter(|next| *next != raw.seed_hash),
            transaction_count: block.tx_hashes.len(),
            blob,
            miner_prefix,
            reserved_offset: raw.reserved_offset,
            branch: branch(block.tx_hashes.iter().map(|hash| hash.0)),
        };
        let ours = hex::encode(template.work(&ExtraNonce::default()).blob());
        if ours.eq_ignore_ascii_case(&raw.blockhashing_blob) {
            Ok(template)
        } else {
            Err(UnknownLayout("the daemon's hashing blob differs"))
        }
    }

    /// Returns the offset of the nonce in both the block and the hashing blob. Miners assume 39,
    /// which holds as long as the timestamp encodes to five bytes.
    pub fn nonce_offset(&self) -> usize {
        self.miner_prefix.start - NONCE_BYTES
    }

    /// Derives the work for an extra nonce.
    pub fn work(&self, extra_nonce: &ExtraNonce) -> Work {
        let prefix = keccak(&[
            &self.blob[self.miner_prefix.start..self.reserved_offset],
            extra_nonce,
            &self.blob[self.reserved_offset + EXTRA_NONCE_BYTES..self.miner_prefix.end],
        ]);
        // A miner transaction has a signature of type 0 and no prunable part.
        let leaf = keccak(&[&prefix, &keccak(&[&[0]]), &[0; 32]]);
        let siblings = self.branch.iter();
        let root = siblings.fold(leaf, |node, sibling| keccak(&[&node, sibling]));
        let header = &self.blob[..self.miner_prefix.start];
        Work {
            blob: [header, &root, &varint(self.transaction_count + 1)].concat(),
            nonce_offset: self.nonce_offset(),
        }
    }

    /// Assembles the complete block for a solution.
    pub fn block(&self, extra_nonce: &ExtraNonce, nonce: Nonce) -> Block {
        let mut blob = self.blob.clone();
        blob[self.nonce_offset()..][..NONCE_BYTES].copy_from_slice(&nonce);
        blob[self.reserved_offset..][..EXTRA_NONCE_BYTES].copy_from_slice(extra_nonce);
        Block { id: self.work(extra_nonce).block_id(nonce), height: self.height, blob }
    }
}

/// The proof-of-work input for one extra nonce.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Work {
    blob: Vec<u8>,
    nonce_offset: usize,
}

impl Work {
    /// Returns the `blob` of a stratum job. It carries the template's nonce, which is zero.
    pub fn blob(&self) -> &[u8] {
        &self.blob
    }

    /// Returns the RandomX input for `nonce`.
    pub fn hashing_blob(&self, nonce: Nonce) -> Vec<u8> {
        let mut blob = self.blob.clone();
        blob[self.nonce_offset..][..NONCE_BYTES].copy_from_slice(&nonce);
        blob
    }

    /// Returns the block ID for `nonce`. This is not the proof-of-work hash.
    pub fn block_id(&self, nonce: Nonce) -> Hash {
        Hash(keccak(&[&varint(self.blob.len()), &self.hashing_blob(nonce)]))
    }
}

/// A block to submit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Block {
    pub id: Hash,
    pub height: u64,
    pub blob: Vec<u8>,
}

/// Returns whether `offset` is the start of a zeroed extra nonce field inside `extra`.
fn is_reserved(blob: &[u8], extra: Range<usize>, offset: usize) -> bool {
    let field = offset.saturating_sub(2)..offset.saturating_add(EXTRA_NONCE_BYTES);
    let is_inside = extra.start <= field.start && field.end <= extra.end;
    is_inside
        && matches!(&blob[field], [EXTRA_NONCE_TAG, size, space @ ..]
            if usize::from(*size) >= EXTRA_NONCE_BYTES && space.iter().all(|byte| *byte == 0))
}

/// Returns the Merkle siblings of the first leaf. Monero pairs only as many trailing leaves as are
/// needed to reach a power of two.
fn branch(others: impl Iterator<Item = [u8; 32]>) -> Vec<[u8; 32]> {
    // No sibling depends on the first leaf, so a placeholder is enough.
    let mut level: Vec<[u8; 32]> = std::iter::once([0; 32]).chain(others).collect();
    let mut siblings = Vec::new();
    while level.len() > 1 {
        let (kept, paired) = level.split_at(level.len().next_power_of_two() - level.len());
        if kept.is_empty() {
            siblings.push(level[1]);
        }
        let parents = paired.chunks(2).map(|pair| keccak(&[&pair[0], &pair[1]]));
        level = kept.iter().copied().chain(parents).collect();
    }
    siblings
}
