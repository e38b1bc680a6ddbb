//! Encoding and hashing of the block headers in block templates.

use crate::{hash::Hash, work::MinerWork};

/// Maximum number of parents of a block.
pub const TIPS_MAX: usize = 3;
/// Size of a header without parents and transactions, in bytes.
pub const HEADER_SIZE_MIN: usize = 92;

/// A block header, as contained in the daemon's templates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BlockHeader {
    /// Version of the block rules.
    pub version: u8,
    /// Greatest height among the parents, plus one.
    pub height: u64,
    /// Milliseconds since the Unix epoch.
    pub timestamp_ms: u64,
    /// The miner's counter; may exceed 2^53.
    pub nonce: u64,
    /// Arbitrary bytes that make each connection's work unique.
    pub extra_nonce: [u8; 32],
    /// Hashes of the parents, in the order that the daemon requires; at most [`TIPS_MAX`], without
    /// duplicates.
    pub tips: Vec<Hash>,
    /// Hashes of the transactions.
    pub transactions: Vec<Hash>,
    /// The compressed Ristretto public key that the block pays.
    pub miner_key: [u8; 32],
}

impl BlockHeader {
    /// Decodes a header. Never panics on any input.
    ///
    /// # Errors
    ///
    /// Fails on truncated input, trailing bytes, more than [`TIPS_MAX`] parents and repeated
    /// parents.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut reader = Reader { bytes, offset: 0 };
        let version = u8::from_be_bytes(reader.take("version")?);
        let height = u64::from_be_bytes(reader.take("height")?);
        let timestamp_ms = u64::from_be_bytes(reader.take("timestamp")?);
        let nonce = u64::from_be_bytes(reader.take("nonce")?);
        let extra_nonce = reader.take("extra nonce")?;
        let tips_count = usize::from(u8::from_be_bytes(reader.take("number of tips")?));
        if tips_count > TIPS_MAX {
            return Err(CodecError::TooManyTips { count: tips_count, max: TIPS_MAX });
        }
        let tips = reader.hashes("tips", tips_count)?;
        if let Some(tip) = first_repeated(&tips) {
            return Err(CodecError::RepeatedTip { tip });
        }
        let transactions_count =
            usize::from(u16::from_be_bytes(reader.take("number of transactions")?));
        let transactions = reader.hashes("transactions", transactions_count)?;
        let miner_key = reader.take("miner key")?;
        let extra_bytes = bytes.len() - reader.offset;
        if extra_bytes > 0 {
            return Err(CodecError::TrailingBytes { bytes: extra_bytes });
        }
        Ok(Self {
            version,
            height,
            timestamp_ms,
            nonce,
            extra_nonce,
            tips,
            transactions,
            miner_key,
        })
    }

    /// Encodes the header in its wire format.
    ///
    /// # Panics
    ///
    /// Panics on more than 255 tips or 65,535 transactions, which the format cannot represent and
    /// no decoded header has.
    pub fn encode(&self) -> Vec<u8> {
        let hashes = self.tips.len() + self.transactions.len();
        let mut bytes = Vec::with_capacity(HEADER_SIZE_MIN + 32 * hashes);
        bytes.push(self.version);
        bytes.extend_from_slice(&self.height.to_be_bytes());
        bytes.extend_from_slice(&self.timestamp_ms.to_be_bytes());
        bytes.extend_from_slice(&self.nonce.to_be_bytes());
        bytes.extend_from_slice(&self.extra_nonce);
        bytes.push(u8::try_from(self.tips.len()).expect("a header has at most three tips"));
        extend_hashes(&mut bytes, &self.tips);
        let transactions_count = u16::try_from(self.transactions.len())
            .expect("a header has at most 65,535 transactions");
        bytes.extend_from_slice(&transactions_count.to_be_bytes());
        extend_hashes(&mut bytes, &self.transactions);
        bytes.extend_from_slice(&self.miner_key);
        bytes
    }

    /// Returns the hash of the fields that a miner cannot change: version, height, tips and
    /// transactions.
    ///
    /// Timestamp, nonce, extra nonce and key are not covered, so one template serves every miner.
    pub fn work_hash(&self) -> Hash {
        let mut bytes = Vec::with_capacity(73);
        bytes.push(self.version);
        bytes.extend_from_slice(&self.height.to_be_bytes());
        bytes.extend_from_slice(&hash_of_hashes(&self.tips).0);
        bytes.extend_from_slice(&hash_of_hashes(&self.transactions).0);
        Hash::of(&bytes)
    }

    /// Returns the hash that identifies the block on the chain.
    pub fn block_hash(&self) -> Hash {
        self.miner_work().block_hash()
    }

    /// Returns a copy of this header with the timestamp, nonce, extra nonce and key of `work`.
    ///
    /// The work hash is not checked, because the caller uses it to select the header.
    pub fn with_work(&self, work: &MinerWork) -> Self {
        Self {
            timestamp_ms: work.timestamp_ms,
            nonce: work.nonce,
            extra_nonce: work.extra_nonce,
            miner_key: work.miner_key,
            ..self.clone()
        }
    }

    /// Returns the 112 bytes of this header that miners hash.
    pub fn miner_work(&self) -> MinerWork {
        MinerWork {
            work_hash: self.work_hash().0,
            timestamp_ms: self.timestamp_ms,
            nonce: self.nonce,
            extra_nonce: self.extra_nonce,
            miner_key: self.miner_key,
        }
    }
}

fn first_repeated(tips: &[Hash]) -> Option<Hash> {
    tips.iter().enumerate().find(|(index, tip)| tips[..*index].contains(tip)).map(|(_, tip)| *tip)
}

fn extend_hashes(bytes: &mut Vec<u8>, hashes: &[Hash]) {
    for hash in hashes {
        bytes.extend_from_slice(&hash.0);
    }
}

fn hash_of_hashes(hashes: &[Hash]) -> Hash {
    let mut bytes = Vec::with_capacity(32 * hashes.len());
    extend_hashes(&mut bytes, hashes);
    Hash::of(&bytes)
}

struct Reader<'a> {
    bytes: &'a [u8],
    offset: usize,
}

impl Reader<'_> {
    fn take<const N: usize>(&mut self, field: &'static str) -> Result<[u8; N], CodecError> {
        let bytes = self.bytes.len();
        let taken = self.bytes[self.offset..].first_chunk();
        let taken = taken.ok_or(CodecError::Truncated { field, bytes })?;
        self.offset += N;
        Ok(*taken)
    }

    fn hashes(&mut self, field: &'static str, count: usize) -> Result<Vec<Hash>, CodecError> {
        (0..count).map(|_| self.take(field).map(Hash)).collect()
    }
}

/// The reason why a header or hash cannot be decoded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CodecError {
    /// The input ends within a field.
    #[error("the header is truncated after {bytes} bytes, in field `{field}`")]
    Truncated {
        field: &'static str,
        /// Length of the input.
        bytes: usize,
    },
    /// The input continues after the header.
    #[error("{bytes} unexpected bytes follow the header")]
    TrailingBytes {
        /// Number of trailing bytes.
        bytes: usize,
    },
    #[error("the header has {count} tips; the limit is {max}")]
    TooManyTips {
        /// Number of tips that the header declares.
        count: usize,
        max: usize,
    },
    #[error("the header lists the tip {tip} twice")]
    RepeatedTip { tip: Hash },
    /// The input is not 64 hex digits.
    #[error("invalid hash: expected 64 hexadecimal digits, got a string of {chars} characters")]
    InvalidHash {
        /// Length of the text in characters.
        chars: usize,
    },
}

#[cfg(test)]
mod tests;
