//! COSE public keys (RFC 9053, and RFC 8230 for RSA) and signature verification.

use ring::signature::{self, RsaPublicKeyComponents, UnparsedPublicKey};

use super::cbor::Map;

/// The COSE identifiers of the supported algorithms, in order of preference.
pub const ALGORITHMS: [i32; 3] = [EDDSA, ES256, RS256];

const EDDSA: i32 = -8;
const ES256: i32 = -7;
const RS256: i32 = -257;

const KEY_TYPE: i32 = 1;
const ALGORITHM: i32 = 3;
const CURVE: i32 = -1;
const X: i32 = -2;
const Y: i32 = -3;
const MODULUS: i32 = -1;
const EXPONENT: i32 = -2;

const TYPE_OKP: i32 = 1;
const TYPE_EC2: i32 = 2;
const TYPE_RSA: i32 = 3;
const CURVE_P256: i32 = 1;
const CURVE_ED25519: i32 = 6;

/// Maximum size of an encoded key. Large enough for 4,096-bit RSA.
const KEY_BYTES_MAX: usize = 600;

pub(super) enum PublicKey {
    Curve(UnparsedPublicKey<Vec<u8>>),
    Rsa(RsaPublicKeyComponents<Vec<u8>>),
}

impl PublicKey {
    /// Parses a key and returns it with its algorithm. Returns `None` unless the type, curve and
    /// lengths match one of [`ALGORITHMS`].
    pub(super) fn read(bytes: &[u8]) -> Option<(i32, Self)> {
        let (key, _) = Map::read(bytes).filter(|_| bytes.len() <= KEY_BYTES_MAX)?;
        let coordinate = |name| key.bytes(name).filter(|bytes| bytes.len() == 32);
        let algorithm = key.integer(ALGORITHM)?;
        match (algorithm, key.integer(KEY_TYPE)?, key.integer(CURVE)) {
            (EDDSA, TYPE_OKP, Some(CURVE_ED25519)) => {
                let key = UnparsedPublicKey::new(&signature::ED25519, coordinate(X)?.to_vec());
                Some((algorithm, Self::Curve(key)))
            }
            (ES256, TYPE_EC2, Some(CURVE_P256)) => {
                let uncompressed = [&[4], coordinate(X)?, coordinate(Y)?].concat();
                let key = UnparsedPublicKey::new(&signature::ECDSA_P256_SHA256_ASN1, uncompressed);
                Some((algorithm, Self::Curve(key)))
            }
            (RS256, TYPE_RSA, _) => {
                let (n, e) = (key.bytes(MODULUS)?, key.bytes(EXPONENT)?);
                let key = Self::Rsa(RsaPublicKeyComponents { n: n.to_vec(), e: e.to_vec() });
                (256..=512).contains(&n.len()).then_some((algorithm, key))
            }
            _ => None,
        }
    }

    pub(super) fn verify(&self, message: &[u8], signed: &[u8]) -> bool {
        let verified = match self {
            Self::Curve(key) => key.verify(message, signed),
            Self::Rsa(key) => key.verify(&signature::RSA_PKCS1_2048_8192_SHA256, message, signed),
        };
        verified.is_ok()
    }
}
