//! Difficulties and targets.

use std::{fmt, num::NonZeroU128};

use ruint::aliases::U256;
use serde::{Deserialize, Deserializer, de::Error};

/// The four-byte target of difficulty 4,000,000, above which P2Pool also sends eight bytes.
const SHORT_TARGET_MIN: u32 = u32::MAX / 4_000_000;

/// The expected number of hashes for a share or block.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Difficulty(NonZeroU128);

impl Difficulty {
    /// The lowest difficulty, which every hash meets.
    pub const MIN: Self = Self(NonZeroU128::MIN);

    /// Returns `None` for zero.
    pub fn new(hashes: u128) -> Option<Self> {
        NonZeroU128::new(hashes).map(Self)
    }

    pub const fn get(self) -> u128 {
        self.0.get()
    }

    /// Returns the highest difficulty that a proof-of-work hash meets.
    pub fn from_hash(hash: &[u8; 32]) -> Self {
        let quotient = U256::MAX.checked_div(U256::from_le_bytes(*hash));
        let hashes = quotient.map_or(u128::MAX, |quotient| quotient.saturating_to());
        Self::new(hashes).unwrap_or(Self::MIN)
    }

    /// Checks the consensus rule `hash * difficulty < 2^256`, with the hash read as a little-endian
    /// number.
    pub fn is_met_by(self, hash: &[u8; 32]) -> bool {
        let product = U256::from_le_bytes(*hash).checked_mul(U256::from(self.get()));
        product.is_some()
    }

    /// Rounds up to the nearest difficulty that a target of four bytes stands for, if that is at most
    /// 0.1 % higher.
    pub fn rounded_for_target(self) -> Self {
        let rounded = self.short_target().and_then(|target| Self::new((u32::MAX / target).into()));
        rounded.unwrap_or(self)
    }

    /// Returns the little-endian target for a stratum job. It has four bytes where those are exact,
    /// because some rental services read no others, and otherwise eight.
    ///
    /// Miners submit hashes whose last bytes are below the target. All such hashes meet the
    /// difficulty if it fits into 64 bits.
    pub fn target(self) -> Vec<u8> {
        match self.short_target().filter(|_| self.rounded_for_target() == self) {
            Some(target) => target.to_le_bytes().to_vec(),
            None => {
                let divisor = u64::try_from(self.get()).unwrap_or(u64::MAX);
                (u64::MAX / divisor).to_le_bytes().to_vec()
            }
        }
    }

    fn short_target(self) -> Option<u32> {
        let target = u32::MAX / u32::try_from(self.get()).ok()?;
        (target >= SHORT_TARGET_MIN).then_some(target)
    }
}

impl fmt::Display for Difficulty {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Parses a daemon's `wide_difficulty`. The `difficulty` field has only the low 64 bits.
impl<'de> Deserialize<'de> for Difficulty {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::new(wide(deserializer)?).ok_or_else(|| D::Error::custom("the difficulty is zero"))
    }
}

/// Deserializes a 128-bit hexadecimal string such as `"0x3b9aca00"`.
pub(crate) fn wide<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u128, D::Error> {
    let text = String::deserialize(deserializer)?;
    text.strip_prefix("0x")
        .and_then(|digits| u128::from_str_radix(digits, 16).ok())
        .ok_or_else(|| D::Error::custom("expected a hexadecimal number that begins with 0x"))
}
