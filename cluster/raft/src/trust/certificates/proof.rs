//! Proof that a node holds the key of a CA.

use std::fs;
use std::path::Path;

use rcgen::{KeyPair, SigningKey};
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::CertificateDer;
use x509_parser::prelude::{FromDer, X509Certificate};

use super::AUTHORITY_KEY;
use super::error::CertificateError;
use super::trust::Trust;
use crate::Identity;

/// A CA's private key.
pub(crate) struct AuthorityKey(pub(super) KeyPair);

/// What a proof states. It is useless to another node, in another cluster and for another rotation.
pub(crate) struct Claim<'a> {
    pub(crate) holder: Identity,
    /// The certificate of the new CA, as PEM.
    pub(crate) new_authority: &'a str,
}

impl AuthorityKey {
    /// Parses a key, if it belongs to a trusted CA.
    pub(crate) fn parse_trusted(pem: &str, trust: &Trust) -> Option<Self> {
        let key = Self(KeyPair::from_pem(pem).ok()?);
        key.belongs_to(&trust.authorities).then_some(key)
    }

    pub(super) fn read_trusted(directory: &Path, trust: &Trust) -> Option<Self> {
        Self::parse_trusted(&fs::read_to_string(directory.join(AUTHORITY_KEY)).ok()?, trust)
    }

    pub(super) fn belongs_to(&self, authorities: &[CertificateDer<'_>]) -> bool {
        authorities.iter().filter_map(public_key).any(|key| key == self.0.public_key_raw())
    }

    pub(crate) fn prove(&self, claim: &Claim<'_>) -> Result<Vec<u8>, CertificateError> {
        let signed = self.0.sign(claim.text().as_bytes());
        signed.map_err(CertificateError::generate("the proof of the CA key"))
    }
}

impl Claim<'_> {
    /// Returns whether the key of a trusted CA has signed this claim.
    pub(crate) fn is_proven(&self, proof: &[u8], trust: &Trust) -> bool {
        #[expect(deprecated, reason = "ring is the only provider that is built")]
        let algorithms = ring::default_provider().signature_verification_algorithms.all;
        let text = self.text();
        trust.authorities.iter().filter_map(public_key).any(|key| {
            algorithms.iter().any(|it| it.verify_signature(&key, text.as_bytes(), proof).is_ok())
        })
    }

    /// The first line keeps the text from being a certificate, which the same key signs.
    fn text(&self) -> String {
        let (cluster, node) = (hex::encode(self.holder.cluster_id), self.holder.node_id);
        format!("raftpool CA rotation\n{cluster}\n{node}\n{}", self.new_authority)
    }
}

fn public_key(authority: &CertificateDer<'_>) -> Option<Vec<u8>> {
    let (_, certificate) = X509Certificate::from_der(authority).ok()?;
    Some(certificate.public_key().subject_public_key.data.to_vec())
}
