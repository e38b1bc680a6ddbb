//! Password policy and hashing (Argon2id, RFC 9106).
//!
//! A stored hash consists of the memory cost in KiB and the number of passes (4 bytes each,
//! big-endian), 32 bytes of output, and the salt. The costs can therefore be raised without
//! invalidating old hashes. Hashing takes tens of milliseconds and must not run on a network
//! thread.

use std::borrow::Cow;
use std::collections::BTreeSet;

use argon2::{Algorithm, Argon2, Block, Params, Version};
use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};
use subtle::ConstantTimeEq;

/// Minimum length in characters, as NIST SP 800-63B-4 requires for a password that may be the only
/// factor.
pub const CHARS_MIN: usize = 15;
/// Maximum length in characters.
pub const CHARS_MAX: usize = 256;

/// One of the settings that OWASP recommends.
const COST: Cost = Cost { memory_kib: 19_456, passes: 2 };
/// The highest cost accepted from a stored hash.
const COST_MAX: Cost = Cost { memory_kib: 65_536, passes: 8 };
/// Minimum number of distinct trigrams that are not part of the username or a common pattern.
const NOVEL_TRIGRAMS_MIN: usize = 8;
/// Sequences commonly used to pad a password.
const COMMON_PATTERNS: [&str; 9] = [
    "abcdefghijklmnopqrstuvwxyz",
    "01234567890",
    "qwertyuiopasdfghjklzxcvbnm",
    "qwertzuiopasdfghjklyxcvbnm",
    "1qaz2wsx3edc4rfv5tgb6yhn",
    "1q2w3e4r5t6y7u8i9o0p",
    "password",
    "raftpool",
    "xelis",
];

/// The reason a password was rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Weakness {
    /// The password has only this many characters.
    #[error(
        "must have at least {CHARS_MIN} characters, but has {0}; a few unrelated words make a good \
         password"
    )]
    Short(usize),
    #[error("must have at most {CHARS_MAX} characters")]
    Long,
    #[error(
        "consists mostly of repetition, a keyboard sequence or the username; use a few unrelated \
         words"
    )]
    Guessable,
}

/// Hashes passwords one at a time in a reused 19 MiB buffer. Allocating and freeing it for each
/// hash would make a low-priority thread hold the process-wide memory map lock.
#[derive(Default)]
pub struct Hasher {
    memory: Vec<Block>,
}

#[derive(Clone, Copy)]
struct Cost {
    memory_kib: u32,
    passes: u32,
}

/// Checks a new password for the account `name` against the policy. The error is suitable for
/// showing to the user.
pub fn check(password: &str, name: &str) -> Result<(), Weakness> {
    match password.chars().count() {
        count if count < CHARS_MIN => Err(Weakness::Short(count)),
        count if count > CHARS_MAX => Err(Weakness::Long),
        _ if count_novel_trigrams(password, name) < NOVEL_TRIGRAMS_MIN => Err(Weakness::Guessable),
        _ => Ok(()),
    }
}

/// Returns a stored hash that matches no password but takes as long to verify as a real one.
pub fn decoy() -> Vec<u8> {
    stored(&[0; 32], &[0; 16])
}

impl Hasher {
    /// Returns the stored form of a password. `salt` must be fresh.
    pub fn hash(&mut self, password: &str, salt: &[u8; 16]) -> Vec<u8> {
        let output = self
            .argon2id(&canonical(password), salt, COST)
            .expect("the costs and the salt's length are valid");
        stored(&output, salt)
    }

    /// Returns whether `password` matches a stored hash.
    pub fn matches(&mut self, password: &str, stored: &[u8]) -> bool {
        // Release 0.2.0 hashed passwords without normalizing them.
        let composed = ComposingNormalizerBorrowed::new_nfc().normalize(password);
        let decomposed = DecomposingNormalizerBorrowed::new_nfd().normalize(password);
        let forms = [canonical(password), password.into(), composed, decomposed];
        let mut tried = BTreeSet::new();
        forms.iter().any(|form| tried.insert(form) && self.matches_exactly(form, stored))
    }

    fn matches_exactly(&mut self, password: &str, stored: &[u8]) -> bool {
        let mut compare = || {
            let (memory_kib, rest) = stored.split_first_chunk()?;
            let (passes, rest) = rest.split_first_chunk()?;
            let (output, salt) = rest.split_first_chunk::<32>()?;
            let cost = Cost {
                memory_kib: u32::from_be_bytes(*memory_kib),
                passes: u32::from_be_bytes(*passes),
            };
            Some(self.argon2id(password, salt, cost)?.ct_eq(output).into())
        };
        compare().unwrap_or(false)
    }

    fn argon2id(&mut self, password: &str, salt: &[u8], cost: Cost) -> Option<[u8; 32]> {
        if cost.memory_kib > COST_MAX.memory_kib || cost.passes > COST_MAX.passes {
            return None;
        }
        let mut output = [0; 32];
        let params = Params::new(cost.memory_kib, cost.passes, 1, Some(output.len())).ok()?;
        self.memory.resize(params.block_count(), Block::default());
        let argon2 = Argon2::new(Algorithm::Argon2id, Version::V0x13, params);
        let hashed = argon2.hash_password_into_with_memory(
            password.as_bytes(),
            salt,
            &mut output,
            &mut self.memory,
        );
        hashed.ok().map(|()| output)
    }
}

/// Normalizes to NFKC, so that every device produces the same bytes.
fn canonical(password: &str) -> Cow<'_, str> {
    ComposingNormalizerBorrowed::new_nfkc().normalize(password)
}

fn stored(output: &[u8; 32], salt: &[u8; 16]) -> Vec<u8> {
    let (memory_kib, passes) = (COST.memory_kib.to_be_bytes(), COST.passes.to_be_bytes());
    [&memory_kib[..], &passes, output, salt].concat()
}

/// Counts the distinct trigrams that do not occur, forwards or backwards, in the username or a
/// common pattern.
fn count_novel_trigrams(password: &str, name: &str) -> usize {
    let triples = |text: &str| -> BTreeSet<[char; 3]> {
        let characters: Vec<char> = text.to_lowercase().chars().collect();
        characters.array_windows().copied().collect()
    };
    let mut remaining = triples(password);
    for [a, b, c] in COMMON_PATTERNS.into_iter().chain([name]).flat_map(triples) {
        remaining.remove(&[a, b, c]);
        remaining.remove(&[c, b, a]);
    }
    remaining.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    const FORMS: [&str; 2] =
        ["Gr\u{fc}\u{df}e aus dem Caf\u{e9}", "Gru\u{308}\u{df}e aus dem Cafe\u{301}"];

    #[test]
    fn password_matches_in_any_normalization_including_legacy_hashes() {
        let (mut hasher, salt) = (Hasher::default(), [7; 16]);
        for [set, typed] in [FORMS, [FORMS[1], FORMS[0]]] {
            let legacy = stored(&hasher.argon2id(set, &salt, COST).unwrap(), &salt);
            for hash in [hasher.hash(set, &salt), legacy] {
                assert!(hasher.matches(typed, &hash));
            }
        }
        let hash = hasher.hash("\u{ff21}ll \u{fb01}ne", &salt);
        assert!(hasher.matches("All fine", &hash) && !hasher.matches("all fine", &hash));
    }
}
