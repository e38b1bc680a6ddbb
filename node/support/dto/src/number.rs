//! Lossless encoding of numbers in API responses.
//!
//! JavaScript numbers are exact only up to 2^53, so amounts, work and difficulties are decimal
//! strings. Ratios are also decimal strings, rounded down to six decimal places.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use utoipa::ToSchema;

/// The score of one block's expected work. Scores are stored in units of 2^-64 of that work.
const SCORE_ONE: u128 = 1 << 64;

/// Number of decimal places in a ratio.
const RATIO_DIGITS: u32 = 6;

/// A whole number, encoded as a decimal string.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ToSchema)]
#[schema(value_type = String, pattern = "^[0-9]+$", example = "150000000")]
pub struct Decimal(pub u128);

impl From<u64> for Decimal {
    fn from(value: u64) -> Self {
        Self(u128::from(value))
    }
}

impl From<u128> for Decimal {
    fn from(value: u128) -> Self {
        Self(value)
    }
}

impl fmt::Display for Decimal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, formatter)
    }
}

impl Serialize for Decimal {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for Decimal {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let is_number = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        let value = text.parse().ok().filter(|_| is_number).map(Self);
        value.ok_or_else(|| de::Error::custom("expected a whole number as a decimal string"))
    }
}

/// 32 bytes, encoded as lower-case hex.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ToSchema)]
#[schema(value_type = String, pattern = "^[0-9a-f]{64}$", example = "6a1fe2a9b4f0cd32d7a04c4eb25a3f8e1a9a5a3be2b9c3b1d0b9aa7e5c1fe700")]
pub struct Hash(pub [u8; 32]);

impl fmt::Display for Hash {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(&hex::encode(self.0))
    }
}

impl Serialize for Hash {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Hash {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let hash = parse_hash(&text).map(Self);
        hash.ok_or_else(|| de::Error::custom("expected 64 hex digits"))
    }
}

/// Parses 64 hex digits, ignoring case.
pub fn parse_hash(text: &str) -> Option<[u8; 32]> {
    let mut bytes = [0; 32];
    hex::decode_to_slice(text, &mut bytes).ok()?;
    Some(bytes)
}

/// Formats a score as a multiple of one block's expected work, so "1.000000" is an average block.
pub fn blocks_of_work(score: u128) -> String {
    decimal_ratio(score, SCORE_ONE)
}

/// Formats `part / whole`, rounded down to six decimal places. Returns `None` if `whole` is zero.
pub fn ratio(part: u128, whole: u128) -> Option<String> {
    (whole > 0).then(|| decimal_ratio(part, whole))
}

/// Returns the elapsed time, or zero if the clock is behind the ledger.
pub fn age_ms(now_ms: u64, then_ms: u64) -> u64 {
    now_ms.saturating_sub(then_ms)
}

/// Maps 0, the ledger's value for an unset time, to `None`.
pub fn time_ms(time_ms: u64) -> Option<u64> {
    (time_ms > 0).then_some(time_ms)
}

fn decimal_ratio(numerator: u128, denominator: u128) -> String {
    let (whole, mut remainder, mut divisor) =
        (numerator / denominator, numerator % denominator, denominator);
    // Ten times the remainder must not overflow. The bits shifted out are far below the last digit.
    while divisor > u128::MAX / 10 {
        divisor >>= 1;
        remainder >>= 1;
    }
    remainder = remainder.min(divisor - 1);
    let mut fraction = 0;
    for _ in 0..RATIO_DIGITS {
        remainder *= 10;
        fraction = fraction * 10 + remainder / divisor;
        remainder %= divisor;
    }
    format!("{whole}.{fraction:06}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(numerator: u128, denominator: u128, expected: &str) {
        assert_eq!(decimal_ratio(numerator, denominator), expected);
    }

    #[test]
    fn ratios_are_rounded_down_to_six_digits() {
        check(0, 7, "0.000000");
        check(1, 3, "0.333333");
        check(2, 3, "0.666666");
        check(7, 7, "1.000000");
        check(19_999_999, 10_000_000, "1.999999");
        check(22, 7, "3.142857");
    }

    #[test]
    fn extreme_ratios_do_not_overflow() {
        check(u128::MAX, u128::MAX, "1.000000");
        check(u128::MAX - 1, u128::MAX, "0.999999");
        check(u128::MAX, 1, "340282366920938463463374607431768211455.000000");
        check(u128::MAX / 2, u128::MAX, "0.499999");
    }

    #[test]
    fn unit_score_is_one_block_of_work() {
        assert_eq!(blocks_of_work(SCORE_ONE), "1.000000");
        assert_eq!(blocks_of_work(SCORE_ONE + SCORE_ONE / 2), "1.500000");
        assert_eq!(blocks_of_work(u128::MAX), "18446744073709551615.999999");
    }

    #[test]
    fn decimal_round_trips_and_rejects_other_formats() {
        for value in [0, 1, u128::MAX] {
            let text = serde_json::to_string(&Decimal(value)).unwrap();
            assert_eq!(serde_json::from_str::<Decimal>(&text).unwrap(), Decimal(value));
        }
        for invalid in ["\"\"", "\"+1\"", "\"-1\"", "\"1.0\"", "1", "\"1e3\""] {
            assert!(serde_json::from_str::<Decimal>(invalid).is_err(), "{invalid}");
        }
    }

    #[test]
    fn hash_requires_exactly_64_hex_digits() {
        let text = "0F".repeat(32);
        assert_eq!(parse_hash(&text), Some([0x0f; 32]));
        assert_eq!(parse_hash(&text[1..]), None);
        assert_eq!(parse_hash(&format!("{text}00")), None);
        assert_eq!(parse_hash(&"zz".repeat(32)), None);
    }
}
