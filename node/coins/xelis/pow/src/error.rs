//! Proof-of-work errors.

/// An error from parsing an algorithm or difficulty, or from hashing.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PowError {
    /// The name matches none of the three versions. Contains the input, truncated if long.
    #[error("unknown algorithm `{0}`: expected xel/v1, xel/v2 or xel/v3")]
    UnknownAlgorithm(String),
    /// The difficulty is zero, too large or not a number. Contains the input, truncated if long.
    #[error("invalid difficulty `{0}`: expected an integer from 1 to 2^256 - 1")]
    InvalidDifficulty(String),
    /// Version 3 divides by zero on this work. That affects about one input in 2^64, so it does not
    /// happen by accident.
    #[error("the work has no valid hash")]
    NoHash,
}

/// Maximum number of characters of untrusted input that an error quotes.
const QUOTE_MAX_CHARS: usize = 80;

/// Truncates input and strips control characters, for use in an error message.
pub(crate) fn quote(text: &str) -> String {
    text.chars().filter(|character| !character.is_control()).take(QUOTE_MAX_CHARS).collect()
}
