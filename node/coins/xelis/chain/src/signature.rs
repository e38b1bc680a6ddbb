//! Text signatures by an address's key, as created by the wallet's RPC method `sign_data`.
//!
//! The scheme is a Schnorr signature over Ristretto (`xelis_common/src/crypto/elgamal/signature.rs`
//! in the official node). The base point is the second Bulletproofs generator, `H`. A private key
//! `x` has the public key `P = x^-1 * H`, and a signature `(s, e)` over a message `m` is valid if
//! `e = SHA3-512(P, m, s * H - e * P)`, reduced to a scalar. The message is the wallet's binary
//! encoding of the method's parameter (`DataElement` in `xelis_common/src/api/data.rs`), after a
//! [`Label`].

use std::sync::LazyLock;

use curve25519_dalek::constants::RISTRETTO_BASEPOINT_COMPRESSED;
use curve25519_dalek::ristretto::CompressedRistretto;
use curve25519_dalek::{RistrettoPoint, Scalar};
use sha3::{Digest, Sha3_512};

use crate::address::Address;

pub const SIGNATURE_BYTES: usize = 64;
/// Maximum length of a text in the wallet's encoding, in bytes.
pub const SIGNED_TEXT_BYTES_MAX: usize = 255;

/// The second generator of Bulletproofs (`PedersenGens::default().B_blinding`).
static BASE: LazyLock<RistrettoPoint> = LazyLock::new(|| {
    let digest = Sha3_512::digest(RISTRETTO_BASEPOINT_COMPRESSED.as_bytes());
    RistrettoPoint::from_uniform_bytes(&digest.into())
});

/// How a text was passed to `sign_data`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TextForm {
    /// `"text"`
    String,
    /// `{"data": "text"}`. Genesix accepts only an object.
    Object,
}

/// What a wallet puts before the encoded text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Label {
    /// Nothing, up to release 1.25.
    Absent,
    /// `SIGNATURE_DOMAIN` of `xelis_wallet/src/config.rs`, from release 1.26.
    Present,
}

/// The reason why a signature is invalid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SignatureError {
    /// The text is too long for a wallet to sign.
    #[error("the message is {0} bytes long; a wallet can sign at most {SIGNED_TEXT_BYTES_MAX}")]
    TextTooLong(usize),
    /// The bytes are not a pair of canonical scalars.
    #[error("it is not a XELIS wallet signature")]
    Malformed,
    /// The signature is for a different key or text.
    #[error("it was created for a different message or by a different wallet")]
    Mismatch,
}

/// Verifies that the key of `address` has signed `text`, in either [`TextForm`] and with either
/// [`Label`].
pub fn verify_text(
    address: &Address,
    text: &str,
    signature: &[u8; SIGNATURE_BYTES],
) -> Result<(), SignatureError> {
    let mut messages = Vec::new();
    for label in [Label::Absent, Label::Present] {
        for form in [TextForm::String, TextForm::Object] {
            messages.push(message_of(text, form, label)?);
        }
    }
    let (s, e) = (scalar(&signature[..32])?, scalar(&signature[32..])?);
    let compressed = CompressedRistretto(*address.public_key());
    // An address always holds a valid point other than the identity.
    let key = compressed.decompress().ok_or(SignatureError::Malformed)?;
    let commitment = *BASE * s - key * e;
    if messages.iter().any(|message| e == challenge(&compressed, message, &commitment)) {
        Ok(())
    } else {
        Err(SignatureError::Mismatch)
    }
}

/// A wallet's private key. Only simulated wallets and tests have one; the pool does not.
#[derive(Clone)]
pub struct SigningKey {
    secret: Scalar,
    public: CompressedRistretto,
}

impl SigningKey {
    /// Derives a key from 64 uniformly random bytes.
    #[must_use]
    pub fn from_uniform_bytes(bytes: &[u8; 64]) -> Self {
        let secret = Scalar::from_bytes_mod_order_wide(bytes);
        let public = (*BASE * secret.invert()).compress();
        Self { secret, public }
    }

    /// Returns the public key, as encoded in an address.
    #[must_use]
    pub fn public_key(&self) -> [u8; 32] {
        self.public.to_bytes()
    }

    /// Signs a text that is passed as a string, without a label.
    ///
    /// # Errors
    ///
    /// Fails if the text is longer than a wallet can sign.
    pub fn sign_text(&self, text: &str) -> Result<[u8; SIGNATURE_BYTES], SignatureError> {
        self.sign(text, TextForm::String, Label::Absent)
    }

    /// Signs a text. The nonce is derived from the key and the message, so signing is deterministic
    /// and no two messages share a nonce.
    ///
    /// # Errors
    ///
    /// Fails if the text is longer than a wallet can sign.
    pub fn sign(
        &self,
        text: &str,
        form: TextForm,
        label: Label,
    ) -> Result<[u8; SIGNATURE_BYTES], SignatureError> {
        let message = message_of(text, form, label)?;
        let mut nonce = Sha3_512::new();
        nonce.update(b"raftpool signing nonce");
        nonce.update(self.secret.as_bytes());
        nonce.update(&message);
        let nonce = Scalar::from_bytes_mod_order_wide(&nonce.finalize().into());
        let e = challenge(&self.public, &message, &(*BASE * nonce));
        let s = self.secret.invert() * e + nonce;
        let mut signature = [0; SIGNATURE_BYTES];
        signature[..32].copy_from_slice(s.as_bytes());
        signature[32..].copy_from_slice(e.as_bytes());
        Ok(signature)
    }
}

fn message_of(text: &str, form: TextForm, label: Label) -> Result<Vec<u8>, SignatureError> {
    const VALUE: u8 = 0;
    const FIELDS: u8 = 2;
    const STRING: u8 = 1;
    let too_long = |_| SignatureError::TextTooLong(text.len());
    let length = u8::try_from(text.len()).map_err(too_long)?;
    let mut message = match label {
        Label::Absent => Vec::new(),
        Label::Present => b"XELIS_WALLET_SIGNATURE_DOMAIN".to_vec(),
    };
    if form == TextForm::Object {
        // One field, whose key is a string of four bytes.
        message.extend([FIELDS, 1, STRING, 4]);
        message.extend_from_slice(b"data");
    }
    message.extend([VALUE, STRING, length]);
    message.extend_from_slice(text.as_bytes());
    Ok(message)
}

fn scalar(bytes: &[u8]) -> Result<Scalar, SignatureError> {
    let bytes: [u8; 32] = bytes.try_into().map_err(|_| SignatureError::Malformed)?;
    let scalar = Scalar::from_canonical_bytes(bytes);
    Option::from(scalar).ok_or(SignatureError::Malformed)
}

fn challenge(key: &CompressedRistretto, message: &[u8], commitment: &RistrettoPoint) -> Scalar {
    let mut hasher = Sha3_512::new();
    hasher.update(key.as_bytes());
    hasher.update(message);
    hasher.update(commitment.compress().as_bytes());
    Scalar::from_bytes_mod_order_wide(&hasher.finalize().into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Network;

    /// An address, text and signature that were recorded with the official wallet.
    const ADDRESS: &str = "xet:hth3pjc4p7dppz7l7y6de6t02j37wy9frfc9yh603lh3v6hdhg8qq485q07";
    const TEXT: &str = "raftpool";
    const SIGNATURE: &str = "078118e2d8291ff6978af79919c705c37e88fa775e1793fe517170655c53a005\
                             f1a88062968a7ca86ede551a5c388fd9f106a78c1dacf45375330c3c4ecff508";

    fn recorded() -> (Address, [u8; SIGNATURE_BYTES]) {
        let address = Address::parse(ADDRESS, Network::Testnet).unwrap();
        let mut signature = [0; SIGNATURE_BYTES];
        hex::decode_to_slice(SIGNATURE, &mut signature).unwrap();
        (address, signature)
    }

    #[test]
    fn official_wallet_signature_is_accepted() {
        let (address, signature) = recorded();
        assert_eq!(verify_text(&address, TEXT, &signature), Ok(()));
    }

    #[test]
    fn official_wallet_signature_of_an_object_is_accepted() {
        // Recorded with the parameter {"data": "raftpool login nonce 1234"}.
        let recorded_hex = "f3b2e1a7d32e21af2ad211e52b26a9d0199b1675f4c049ad019eac87c793480c\
                            f7d81a8880afe3845c54b9717a3794256a4192b8f5376a7b13a736b8c005050c";
        let (address, mut signature) = recorded();
        hex::decode_to_slice(recorded_hex, &mut signature).unwrap();
        assert_eq!(verify_text(&address, "raftpool login nonce 1234", &signature), Ok(()));
        let other = verify_text(&address, "raftpool login nonce 1235", &signature);
        assert_eq!(other, Err(SignatureError::Mismatch));
    }

    #[test]
    fn signature_with_the_label_of_release_1_26_is_accepted_in_both_forms() {
        let key = SigningKey::from_uniform_bytes(&[3; 64]);
        let address = Address::from_key(key.public_key(), Network::Devnet).unwrap();
        let verify = |message: &[u8]| {
            let e = challenge(&key.public, message, &BASE);
            let s = key.secret.invert() * e + Scalar::ONE;
            let signature: [u8; SIGNATURE_BYTES] =
                [s.to_bytes(), e.to_bytes()].concat().try_into().unwrap();
            verify_text(&address, TEXT, &signature)
        };
        assert_eq!(verify(b"XELIS_WALLET_SIGNATURE_DOMAIN\0\x01\x08raftpool"), Ok(()));
        let object = b"XELIS_WALLET_SIGNATURE_DOMAIN\x02\x01\x01\x04data\0\x01\x08raftpool";
        assert_eq!(verify(object), Ok(()));
        assert_eq!(verify(b"OTHER_DOMAIN\0\x01\x08raftpool"), Err(SignatureError::Mismatch));
    }

    #[test]
    fn changed_text_key_or_signature_is_rejected() {
        let (address, signature) = recorded();
        for text in ["Raftpool", "raftpool ", ""] {
            assert_eq!(verify_text(&address, text, &signature), Err(SignatureError::Mismatch));
        }
        let other = SigningKey::from_uniform_bytes(&[7; 64]).public_key();
        let other = Address::from_key(other, Network::Testnet).unwrap();
        assert_eq!(verify_text(&other, TEXT, &signature), Err(SignatureError::Mismatch));
        for byte in 0..SIGNATURE_BYTES {
            let mut changed = signature;
            changed[byte] ^= 1;
            assert!(verify_text(&address, TEXT, &changed).is_err(), "byte {byte}");
        }
        let no_scalars = [0xff; SIGNATURE_BYTES];
        let expected = Err(SignatureError::Malformed);
        assert_eq!(verify_text(&address, TEXT, &no_scalars), expected);
    }

    #[test]
    fn own_signatures_verify_up_to_the_length_limit() {
        let key = SigningKey::from_uniform_bytes(&[3; 64]);
        let address = Address::from_key(key.public_key(), Network::Devnet).unwrap();
        let text = "x".repeat(SIGNED_TEXT_BYTES_MAX);
        let signature = key.sign_text(&text).unwrap();
        assert_eq!(verify_text(&address, &text, &signature), Ok(()));
        let longer = text + "x";
        assert_eq!(key.sign_text(&longer), Err(SignatureError::TextTooLong(256)));
        let expected = Err(SignatureError::TextTooLong(256));
        assert_eq!(verify_text(&address, &longer, &signature), expected);
    }
}
