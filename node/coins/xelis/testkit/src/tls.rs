//! Per-test certificates and TLS clients.

use std::path::PathBuf;
use std::sync::Arc;

use raftpool_stratum::{Encryption, Listener, Protocol, ServerCertificate, StratumConfig};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use crate::{Pool, Wire, config};

pub const NAME: &str = "pool.example";

/// Certificate and key files, and the root that a client must trust.
pub struct CertificateFiles {
    pub directory: tempfile::TempDir,
    pub trusted: CertificateDer<'static>,
}

impl CertificateFiles {
    pub fn generate() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let trusted = write_certificate(&directory);
        Self { directory, trusted }
    }

    pub fn paths(&self) -> [PathBuf; 2] {
        paths(&self.directory)
    }

    pub fn open(&self) -> Arc<ServerCertificate> {
        let [certificate, key] = self.paths();
        ServerCertificate::open(&certificate, &key).unwrap()
    }

    pub fn replace(&mut self) {
        self.trusted = write_certificate(&self.directory);
    }
}

fn paths(directory: &tempfile::TempDir) -> [PathBuf; 2] {
    ["pool.crt", "pool.key"].map(|name| directory.path().join(name))
}

fn write_certificate(directory: &tempfile::TempDir) -> CertificateDer<'static> {
    let generated = rcgen::generate_simple_self_signed([NAME.to_owned()]).unwrap();
    let [certificate_path, key_path] = paths(directory);
    std::fs::write(certificate_path, generated.cert.pem()).unwrap();
    std::fs::write(key_path, generated.signing_key.serialize_pem()).unwrap();
    generated.cert.der().clone()
}

pub fn listener(protocol: Protocol, encryption: Encryption) -> Listener {
    Listener { protocol, encryption, ..Listener::plain(([127, 0, 0, 1], 0).into()) }
}

pub fn over_tls(encryption: Encryption, files: &CertificateFiles) -> StratumConfig {
    StratumConfig {
        listeners: vec![listener(Protocol::STRATUM, encryption)],
        certificate: Some(files.open()),
        ..config()
    }
}

pub async fn handshake<S: Wire>(
    stream: S,
    trusted: &CertificateDer<'static>,
) -> std::io::Result<TlsStream<S>> {
    let mut roots = RootCertStore::empty();
    roots.add(trusted.clone()).unwrap();
    #[expect(deprecated, reason = "ring is the only provider that is built")]
    let provider = Arc::new(tokio_rustls::rustls::crypto::ring::default_provider());
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    let name = ServerName::try_from(NAME).unwrap();
    TlsConnector::from(Arc::new(config)).connect(name, stream).await
}

#[derive(Debug, Clone, Copy)]
pub enum Transport {
    Plain,
    Tls,
}

impl Pool {
    /// Starts a pool that serves plaintext and TLS on one port.
    pub async fn one_port() -> Self {
        Self::with_tls(Encryption::Both, |_| {}).await
    }

    /// Starts a pool with a new certificate.
    pub async fn with_tls(encryption: Encryption, change: impl FnOnce(&mut StratumConfig)) -> Self {
        let files = CertificateFiles::generate();
        let mut config = over_tls(encryption, &files);
        change(&mut config);
        let mut pool = Self::with(config).await;
        pool.files = Some(files);
        pool
    }

    /// Returns the certificate that clients must trust.
    pub fn trusted(&self) -> &CertificateDer<'static> {
        &self.files.as_ref().unwrap().trusted
    }

    pub async fn wire(&self, transport: Transport) -> Box<dyn Wire> {
        let stream = TcpStream::connect(self.address()).await.unwrap();
        stream.set_nodelay(true).unwrap();
        match transport {
            Transport::Plain => Box::new(stream),
            Transport::Tls => Box::new(handshake(stream, self.trusted()).await.unwrap()),
        }
    }
}
