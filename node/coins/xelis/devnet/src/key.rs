//! The wallet's key. Text signatures are real, but transaction signatures are simulated.

use raftpool_xelis_chain::signature::SigningKey;

pub const DEFAULT_WALLET_SEED: &str = "raftpool devnet wallet";

const CONTEXT: &str = "raftpool devnet 2026 wallet key";

/// Derives a wallet's public key from `seed`. The key is deterministic and a valid curve point.
#[must_use]
pub fn wallet_key(seed: &str) -> [u8; 32] {
    wallet_signing_key(seed).public_key()
}

/// Derives a wallet's private key from `seed`.
#[must_use]
pub fn wallet_signing_key(seed: &str) -> SigningKey {
    let mut wide = [0; 64];
    let mut hasher = blake3::Hasher::new_derive_key(CONTEXT);
    hasher.update(seed.as_bytes());
    hasher.finalize_xof().fill(&mut wide);
    SigningKey::from_uniform_bytes(&wide)
}

#[cfg(test)]
mod tests {
    use raftpool_xelis_chain::{Address, Network};

    use super::*;

    #[test]
    fn wallet_key_is_deterministic_and_valid() {
        let key = wallet_key("some seed");
        assert_eq!(key, wallet_key("some seed"));
        assert_ne!(key, wallet_key("another seed"));
        Address::from_key(key, Network::Devnet).unwrap();
    }
}
