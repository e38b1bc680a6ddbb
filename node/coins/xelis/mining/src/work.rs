//! The work that a miner hashes, and difficulty checks on its hash.

use std::fmt::Display;

use base64::Engine;
use base64::alphabet::STANDARD;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_pow::{Difficulty, WORK_SIZE};

use super::jobs::Job;

/// Standard base64, as written by Go and C++ miners. Padding is optional.
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &STANDARD,
    GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent),
);

/// Length of the work in padded base64.
const BASE64_SIZE: usize = WORK_SIZE.div_ceil(3) * 4;

/// The bytes that a miner hashed for one share.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Work(pub(crate) MinerWork);

impl Work {
    /// Parses hex-encoded work. The error is a message for the miner.
    pub(crate) fn from_hex(text: &str) -> Result<Self, &'static str> {
        if text.len() != 2 * WORK_SIZE {
            return Err("the work must have 224 hexadecimal digits");
        }
        let mut bytes = [0; WORK_SIZE];
        hex::decode_to_slice(text, &mut bytes)
            .map_err(|_| "the work must consist of hexadecimal digits")?;
        Ok(Self(MinerWork::from_bytes(&bytes)))
    }

    /// Parses base64-encoded work. The error is a message for the miner.
    pub(crate) fn from_base64(text: &str) -> Result<Self, &'static str> {
        const ERROR: &str = "the data must be 112 bytes in base64";
        if text.len() > BASE64_SIZE {
            return Err(ERROR);
        }
        let bytes = BASE64.decode(text).map_err(|_| ERROR)?;
        let bytes: [u8; WORK_SIZE] = bytes.try_into().map_err(|_| ERROR)?;
        Ok(Self(MinerWork::from_bytes(&bytes)))
    }

    pub(crate) fn to_base64(self) -> [u8; BASE64_SIZE] {
        let mut text = [0; BASE64_SIZE];
        BASE64.encode_slice(self.0.to_bytes(), &mut text).expect("the size includes the padding");
        text
    }

    /// Returns a unique identifier for the work: the first half of its block hash, which is not the
    /// proof-of-work hash.
    pub(crate) fn fingerprint(&self) -> u128 {
        let mut head = [0; 16];
        head.copy_from_slice(&self.0.block_hash().0[..16]);
        u128::from_be_bytes(head)
    }
}

/// A proof-of-work hasher. Each thread has its own, with its own scratchpad.
pub(crate) struct Hasher(raftpool_xelis_pow::Hasher);

impl Hasher {
    pub(crate) fn new() -> Self {
        Self(raftpool_xelis_pow::Hasher::new())
    }

    /// Returns the proof-of-work hash under the job's algorithm, or `None` if hashing fails.
    pub(crate) fn hash(&mut self, job: &Job, work: &Work) -> Option<[u8; 32]> {
        let bytes = work.0.to_bytes();
        self.0.hash(job.template.algorithm, &bytes).ok()
    }
}

/// Returns whether `hash` meets `difficulty`.
pub(crate) fn meets(hash: &[u8; 32], difficulty: u64) -> bool {
    Difficulty::from_u64(difficulty).is_ok_and(|difficulty| difficulty.target().is_met_by(hash))
}

/// Returns whether a hash claimed by a miner meets `difficulty` in either byte order. One miner
/// reverses the bytes on some machines.
pub(crate) fn may_meet(mut hash: [u8; 32], difficulty: u64) -> bool {
    let Ok(difficulty) = Difficulty::from_u64(difficulty) else {
        return true;
    };
    let target = difficulty.target();
    target.is_met_by(&hash) || {
        hash.reverse();
        target.is_met_by(&hash)
    }
}

/// Returns the highest difficulty that `hash` meets.
pub(crate) fn difficulty_of(hash: &[u8; 32]) -> impl Display + use<> {
    Difficulty::from_hash(hash)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn work_is_parsed_only_if_complete() {
        let work = Work::from_hex(&"5a".repeat(112)).unwrap();
        assert_eq!(work.0.to_bytes(), [0x5a; WORK_SIZE]);
        for text in ["", "5a", &"5a".repeat(111), &"zz".repeat(112)] {
            assert!(Work::from_hex(text).is_err(), "{text}");
        }
        let padded = String::from_utf8(work.to_base64().into()).unwrap();
        let bare = padded.trim_end_matches('=');
        assert_ne!(padded, bare);
        for text in [&padded, bare] {
            assert_eq!(Work::from_base64(text), Ok(work));
        }
        for text in ["", "zz", "?", &padded.repeat(2), &BASE64.encode([1; 111])] {
            assert!(Work::from_base64(text).is_err(), "{text}");
        }
    }

    #[test]
    fn claimed_hash_is_checked_in_both_byte_orders() {
        let mut hash = [0xff; 32];
        assert!(may_meet(hash, 1) && !may_meet(hash, 300));
        hash[0] = 0;
        assert!(may_meet(hash, 256) && !may_meet(hash, 1 << 20));
        hash.reverse();
        assert!(may_meet(hash, 256) && !meets(&hash, 256));
    }
}
