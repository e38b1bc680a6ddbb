//! A TLS certificate for test nodes, and a client that trusts it.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result};
use rcgen::{CertificateParams, KeyPair};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore, crypto};

/// The name in the certificate.
pub const NAME: &str = "pool.example";

/// Returns the paths of the certificate and its key in `directory`.
pub fn paths(directory: &Path) -> [PathBuf; 2] {
    ["pool.crt", "pool.key"].map(|name| directory.join(name))
}

/// Writes a self-signed certificate for [`NAME`] and its key.
pub fn write_certificate(directory: &Path) -> Result<()> {
    write_certificate_for(directory, NAME)
}

/// Writes a self-signed certificate for `name` and its key.
pub fn write_certificate_for(directory: &Path, name: &str) -> Result<()> {
    let key = KeyPair::generate()?;
    let certificate = CertificateParams::new(vec![name.to_owned()])?.self_signed(&key)?;
    let [certificate_path, key_path] = paths(directory);
    std::fs::write(certificate_path, certificate.pem()).context("write the certificate")?;
    std::fs::write(key_path, key.serialize_pem()).context("write the certificate's key")
}

/// Performs a TLS handshake that trusts only the certificate in `directory`.
pub async fn handshake(stream: TcpStream, directory: &Path) -> Result<TlsStream<TcpStream>> {
    let mut roots = RootCertStore::empty();
    let [certificate, _] = paths(directory);
    roots.add(CertificateDer::from_pem_file(certificate)?)?;
    #[expect(deprecated, reason = "ring is the only provider that is built")]
    let config = ClientConfig::builder_with_provider(Arc::new(crypto::ring::default_provider()))
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    let connector = TlsConnector::from(Arc::new(config));
    let name = ServerName::try_from(NAME)?;
    connector.connect(name, stream).await.context("TLS")
}
