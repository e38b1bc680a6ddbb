//! TLS settings of the emulated miners. Every connection performs a full handshake.

use std::sync::Arc;

use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::client::Resumption;
use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::crypto::{
    CryptoProvider, verify_tls12_signature, verify_tls13_signature,
};
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::{
    ClientConfig, DigitallySignedStruct, Error, OtherError, RootCertStore, SignatureScheme,
};

/// The server certificates to accept.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Trust {
    /// Any certificate, like most miners.
    Anything,
    /// The certificates in this PEM text, and those signed by one of them.
    Pem(Vec<u8>),
}

/// TLS settings of the emulated miners.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoadTls {
    pub trust: Trust,
    /// The DNS name or IP address to request, which the certificate must match.
    pub server_name: String,
}

/// A TLS connector with its server name.
#[derive(Clone)]
pub(super) struct Tls {
    pub(super) connector: TlsConnector,
    pub(super) name: ServerName<'static>,
}

impl LoadTls {
    pub(super) fn open(&self) -> Result<Tls, Error> {
        let provider = raftpool_net::tls::crypto_provider();
        let builder = ClientConfig::builder_with_provider(provider.clone())
            .with_safe_default_protocol_versions()?;
        let mut config = match &self.trust {
            Trust::Anything => builder
                .dangerous()
                .with_custom_certificate_verifier(Arc::new(AcceptAnyCertificate(provider)))
                .with_no_client_auth(),
            Trust::Pem(text) => {
                builder.with_root_certificates(read_roots(text)?).with_no_client_auth()
            }
        };
        // Real miners have no session to resume after a failover either.
        config.resumption = Resumption::disabled();
        let name = ServerName::try_from(self.server_name.clone())
            .map_err(|error| Error::Other(OtherError(Arc::new(error))))?;
        Ok(Tls { connector: TlsConnector::from(Arc::new(config)), name })
    }
}

fn read_roots(pem: &[u8]) -> Result<RootCertStore, Error> {
    let mut roots = RootCertStore::empty();
    for certificate in CertificateDer::pem_slice_iter(pem) {
        let certificate = certificate.map_err(|error| Error::Other(OtherError(Arc::new(error))))?;
        roots.add(certificate)?;
    }
    if roots.is_empty() {
        Err(Error::General("no certificate in the PEM text".into()))
    } else {
        Ok(roots)
    }
}

/// Verifies that the server holds its certificate's key, but does not validate the certificate.
#[derive(Debug)]
struct AcceptAnyCertificate(Arc<CryptoProvider>);

impl ServerCertVerifier for AcceptAnyCertificate {
    fn verify_server_cert(
        &self,
        _certificate: &CertificateDer<'_>,
        _chain: &[CertificateDer<'_>],
        _name: &ServerName<'_>,
        _ocsp: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.0.signature_verification_algorithms;
        verify_tls12_signature(message, certificate, signature, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.0.signature_verification_algorithms;
        verify_tls13_signature(message, certificate, signature, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.signature_verification_algorithms.supported_schemes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_tls_settings_are_rejected_before_connecting() {
        let tls = |trust, name: &str| LoadTls { trust, server_name: name.into() };
        assert!(tls(Trust::Anything, "127.0.0.1").open().is_ok());
        assert!(tls(Trust::Anything, "no name").open().is_err());
        assert!(tls(Trust::Pem(b"nothing".to_vec()), "a.b").open().is_err());
    }
}
