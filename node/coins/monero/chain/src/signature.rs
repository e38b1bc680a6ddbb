//! Verifies message signatures created by the wallets' `sign` command (see `wallet2::verify` in
//! Monero).

use curve25519_dalek::{EdwardsPoint, Scalar, traits::IsIdentity};

use crate::hash::{keccak, varint};
use crate::{Address, address::public_key};

/// Monero includes the NUL terminator in the hash.
const DOMAIN: &[u8] = b"MoneroMessageSignature\0";
/// The `SigV2` prefix plus 64 bytes in base58.
const SIGNATURE_CHARS: usize = 93;

/// The reason a signature does not prove ownership. The messages are shown to users.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SignatureError {
    #[error("invalid signature: expected 93 characters that begin with SigV2 or SigV1")]
    Malformed,
    /// Valid, but made with the view key, which is commonly shared with auditors and wallet
    /// servers.
    #[error(
        "the signature was created with the view key, which does not prove ownership: sign with the \
         spend key"
    )]
    ViewKey,
    /// Signed for a different message or address, or by a wallet whose spend key is on a device.
    #[error(
        "the signature does not match this message and address; a subaddress must sign for itself, \
         and a hardware wallet such as Trezor cannot sign: in that case, ask the pool operator"
    )]
    Mismatch,
}

/// Verifies that `message` was signed with the spend key of `address`. Whitespace in `signature` is
/// ignored because terminals wrap it.
pub fn verify_signature(
    address: &Address,
    message: &[u8],
    signature: &str,
) -> Result<(), SignatureError> {
    let text: String = signature.split_whitespace().collect();
    if text.len() != SIGNATURE_CHARS {
        return Err(SignatureError::Malformed);
    }
    let (is_v2, encoded) = match text.split_at_checked(5) {
        Some(("SigV1", rest)) => (false, rest),
        Some(("SigV2", rest)) => (true, rest),
        _ => return Err(SignatureError::Malformed),
    };
    let bytes = base58_monero::decode(encoded).map_err(|_| SignatureError::Malformed)?;
    let digest = |mode: u8| {
        if is_v2 {
            let (spend, view) = (&address.spend_key, &address.view_key);
            keccak(&[DOMAIN, spend, view, &[mode], &varint(message.len()), message])
        } else {
            keccak(&[message])
        }
    };
    if is_signed(&digest(0), &address.spend_key, &bytes) {
        Ok(())
    } else if is_signed(&digest(1), &address.view_key, &bytes) {
        Err(SignatureError::ViewKey)
    } else {
        Err(SignatureError::Mismatch)
    }
}

/// Verifies a Schnorr signature `(c, r)`: `c = H(digest, key, c * key + r * G)`.
fn is_signed(digest: &[u8; 32], key: &[u8; 32], signature: &[u8]) -> bool {
    let scalar = |start: usize| -> Option<Scalar> {
        let bytes = signature.get(start..start + 32)?.try_into().ok()?;
        Scalar::from_canonical_bytes(bytes).into()
    };
    let (Some(point), Some(c), Some(r)) = (public_key(key), scalar(0), scalar(32)) else {
        return false;
    };
    let commitment = EdwardsPoint::vartime_double_scalar_mul_basepoint(&c, &point, &r);
    let challenge = keccak(&[digest, key, commitment.compress().as_bytes()]);
    c != Scalar::ZERO && !commitment.is_identity() && Scalar::from_bytes_mod_order(challenge) == c
}
