//! Node-provided primitives for creating and verifying secrets: randomness, and the coin's address
//! and signature rules.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use raftpool_ledger::tokens::{TOKEN_ENDING_BYTES_MAX, TOKEN_PREFIX, token_hash, token_id};
use sha2::{Digest, Sha256};

/// Provides randomness for tokens, canonicalizes addresses and verifies signatures.
pub trait TokenIssuer: Send + Sync + 'static {
    /// Returns 256 cryptographically secure random bits.
    fn random(&self) -> [u8; 32];

    /// Returns the canonical form of an address, which identifies the miner in the ledger.
    ///
    /// # Errors
    ///
    /// Returns a user-facing message if `text` is not an address on the pool's network.
    fn canonical_address(&self, text: &str) -> Result<String, String>;

    /// Returns the canonical forms of a network and of an address that receives block rewards on
    /// it.
    ///
    /// # Errors
    ///
    /// Fails if the coin has no such network, or blocks cannot pay to the address.
    fn pool_address(&self, network: &str, text: &str) -> Result<(String, String), String> {
        Ok((network.to_owned(), self.canonical_address(text)?))
    }

    /// Checks that the pool whose wallet is `pool_address` can pay the canonical `address`.
    fn check_payee(&self, address: &str, pool_address: &str) -> Result<(), String>;

    /// Verifies that `text` was signed with the key of `address`. `signature` is the output of the
    /// coin's wallet, without whitespace.
    ///
    /// # Errors
    ///
    /// Returns a user-facing message if verification fails.
    fn check_signature(&self, address: &str, text: &str, signature: &str) -> Result<(), String>;

    /// Checks that a signature is well-formed, for coins that report this separately from a
    /// mismatch.
    fn check_signature_format(&self, _signature: &str) -> Result<(), String> {
        Ok(())
    }
}

/// A newly generated token. This is the only copy of its plaintext.
pub(crate) struct NewToken {
    /// Encodes 256 bits with characters that never need quoting: letters, digits, `-` and `_`.
    pub(crate) text: String,
    /// The hash that the ledger stores.
    pub(crate) hash: [u8; 32],
}

impl NewToken {
    pub(crate) fn generate(issuer: &dyn TokenIssuer) -> Self {
        let text = format!("{TOKEN_PREFIX}{}", URL_SAFE_NO_PAD.encode(issuer.random()));
        let hash = token_hash(&text);
        Self { text, hash }
    }

    /// Returns the last characters, which help users tell their tokens apart.
    pub(crate) fn ending(&self) -> &str {
        &self.text[self.text.len() - TOKEN_ENDING_BYTES_MAX..]
    }

    /// Returns the token's public ID: 16 hex digits.
    pub(crate) fn id(&self) -> String {
        hex::encode(token_id(&self.hash))
    }
}

/// Returns a random non-zero ID, as the ledger requires.
pub(crate) fn random_id(issuer: &dyn TokenIssuer) -> u64 {
    short_id(&issuer.random()).max(1)
}

/// Hashes `bytes` to a 64-bit ID.
pub(crate) fn short_id(bytes: &[u8]) -> u64 {
    u64::from_be_bytes(first_bytes(Sha256::digest(bytes).into()))
}

pub(crate) fn first_bytes<const N: usize>(bytes: [u8; 32]) -> [u8; N] {
    const { assert!(N <= 32) };
    std::array::from_fn(|index| bytes[index])
}
