//! Passkey verification for a relying party, following sections 7.1 and 7.2 of Web Authentication.
//!
//! Attestation is neither requested nor checked, so any authenticator model is accepted. User
//! verification is required, which makes a passkey two factors by itself. The challenge and the
//! counter are returned to the caller, which must check that the challenge is the pool's and unused
//! and that the counter has increased.

mod cbor;
mod cose;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::digest::{SHA256, digest};
use serde::Deserialize;

use cbor::Map;
use cose::PublicKey;

pub use cose::ALGORITHMS;

/// Maximum length of a credential ID, per the specification.
const ID_BYTES_MAX: usize = 1_023;
/// Length of the identifier of the authenticator model.
const AAGUID_BYTES: usize = 16;

const USER_PRESENT: u8 = 0x01;
const USER_VERIFIED: u8 = 0x04;
const BACKUP_ELIGIBLE: u8 = 0x08;
const BACKED_UP: u8 = 0x10;
const HAS_CREDENTIAL: u8 = 0x40;

/// The site for which a passkey is used.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RelyingParty {
    /// The host name, such as `pool.example`.
    pub id: String,
    /// The web origin, such as `https://pool.example:8443`.
    pub origin: String,
}

/// A newly created passkey.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RegisteredPasskey {
    /// The credential ID.
    pub id: Vec<u8>,
    /// The relying party ID hash followed by the COSE key. Must be stored for [`verify`].
    pub public_key: Vec<u8>,
    /// One of [`ALGORITHMS`].
    pub algorithm: i32,
    pub response: VerifiedResponse,
}

/// The parts of a valid response that the caller must still check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VerifiedResponse {
    pub challenge: Vec<u8>,
    /// The signature counter, always 0 if the authenticator does not keep one.
    pub sign_count: u32,
}

/// The result of `navigator.credentials.get`.
#[derive(Debug, Clone, Copy)]
pub struct Assertion<'a> {
    pub client_data_json: &'a [u8],
    pub authenticator_data: &'a [u8],
    /// The signature over the authenticator data and the hash of the client data.
    pub signature: &'a [u8],
}

/// The reason an authenticator's response was rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum PasskeyError {
    /// The named part cannot be parsed.
    #[error("malformed {0}")]
    Malformed(&'static str),
    /// The response was created for another site, or in a cross-origin frame.
    #[error("the response is for another site")]
    OtherSite,
    /// The user presence or user verification flag is not set.
    #[error(
        "the authenticator did not verify the user with a PIN, fingerprint or face recognition"
    )]
    NotVerified,
    #[error("unsupported key type: expected Ed25519, ES256, or RS256 with 2,048 to 4,096 bits")]
    Algorithm,
    #[error("invalid signature")]
    Signature,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ClientData {
    r#type: String,
    challenge: String,
    origin: String,
    cross_origin: Option<bool>,
    top_origin: Option<String>,
}

struct AuthenticatorData<'a> {
    rp_id_hash: &'a [u8],
    flags: u8,
    sign_count: u32,
    rest: &'a [u8],
}

/// Verifies the result of `navigator.credentials.create`. It must be a new passkey for this site,
/// created with user verification.
pub fn register(
    site: &RelyingParty,
    client_data_json: &[u8],
    attestation_object: &[u8],
) -> Result<RegisteredPasskey, PasskeyError> {
    let challenge = parse_client_data(site, client_data_json, "webauthn.create")?;
    let object = Map::read(attestation_object);
    let data = object.as_ref().and_then(|(object, _)| object.bytes("authData"));
    let data = data.ok_or(PasskeyError::Malformed("attestation object"))?;
    let data = AuthenticatorData::parse_and_validate(site, data)?;
    let credential = data.credential();
    let (id, key) = credential.ok_or(PasskeyError::Malformed("credential"))?;
    let (algorithm, _) = PublicKey::read(key).ok_or(PasskeyError::Algorithm)?;
    Ok(RegisteredPasskey {
        id: id.to_vec(),
        algorithm,
        public_key: [data.rp_id_hash, key].concat(),
        response: VerifiedResponse { challenge, sign_count: data.sign_count },
    })
}

/// Verifies an assertion against the `public_key` returned by [`register`]. It must be signed by
/// that passkey for this site, with user verification.
pub fn verify(
    site: &RelyingParty,
    public_key: &[u8],
    assertion: Assertion<'_>,
) -> Result<VerifiedResponse, PasskeyError> {
    let challenge = parse_client_data(site, assertion.client_data_json, "webauthn.get")?;
    let data = AuthenticatorData::parse_and_validate(site, assertion.authenticator_data)?;
    let key = public_key.strip_prefix(data.rp_id_hash);
    let key = PublicKey::read(key.ok_or(PasskeyError::OtherSite)?);
    let (_, key) = key.ok_or(PasskeyError::Algorithm)?;
    let client_hash = digest(&SHA256, assertion.client_data_json);
    let signed = [assertion.authenticator_data, client_hash.as_ref()].concat();
    if !key.verify(&signed, assertion.signature) {
        return Err(PasskeyError::Signature);
    }
    Ok(VerifiedResponse { challenge, sign_count: data.sign_count })
}

fn parse_client_data(
    site: &RelyingParty,
    json: &[u8],
    ceremony: &str,
) -> Result<Vec<u8>, PasskeyError> {
    let malformed = PasskeyError::Malformed("client data");
    let data: ClientData = serde_json::from_slice(json).map_err(|_| malformed)?;
    if data.r#type != ceremony {
        return Err(malformed);
    }
    let is_framed = data.cross_origin == Some(true) || data.top_origin.is_some();
    if data.origin != site.origin || is_framed {
        return Err(PasskeyError::OtherSite);
    }
    let challenge = URL_SAFE_NO_PAD.decode(data.challenge);
    challenge.map_err(|_| malformed)
}

impl<'a> AuthenticatorData<'a> {
    fn parse_and_validate(site: &RelyingParty, bytes: &'a [u8]) -> Result<Self, PasskeyError> {
        let data =
            Self::read(bytes).filter(|data| data.has(BACKUP_ELIGIBLE) || !data.has(BACKED_UP));
        let data = data.ok_or(PasskeyError::Malformed("authenticator data"))?;
        if data.rp_id_hash != digest(&SHA256, site.id.as_bytes()).as_ref() {
            return Err(PasskeyError::OtherSite);
        }
        if !data.has(USER_PRESENT | USER_VERIFIED) {
            return Err(PasskeyError::NotVerified);
        }
        Ok(data)
    }

    fn read(bytes: &'a [u8]) -> Option<Self> {
        let (rp_id_hash, rest) = bytes.split_at_checked(SHA256.output_len())?;
        let (flags, rest) = rest.split_first()?;
        let (sign_count, rest) = rest.split_first_chunk()?;
        Some(Self { rp_id_hash, flags: *flags, sign_count: u32::from_be_bytes(*sign_count), rest })
    }

    fn has(&self, flags: u8) -> bool {
        self.flags & flags == flags
    }

    /// Returns the ID and the COSE key of a new credential. Extensions may follow them.
    fn credential(&self) -> Option<(&'a [u8], &'a [u8])> {
        let (length, rest) = self.rest.get(AAGUID_BYTES..)?.split_first_chunk()?;
        let (id, rest) = rest.split_at_checked(u16::from_be_bytes(*length).into())?;
        let (_, extensions) = Map::read(rest)?;
        let key = &rest[..rest.len() - extensions.len()];
        (self.has(HAS_CREDENTIAL) && (1..=ID_BYTES_MAX).contains(&id.len())).then_some((id, key))
    }
}
