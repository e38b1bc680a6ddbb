//! The API's server certificate, loaded from files that may appear or change at any time.

use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::RwLock;
use raftpool_net::tls::{CertificateError, ServerCertificate};
use tokio_rustls::rustls::server::{ClientHello, ResolvesServerCert};
use tokio_rustls::rustls::sign::CertifiedKey;

/// A certificate that may not exist yet. Until it does, TLS handshakes fail and plain HTTP keeps
/// working.
#[derive(Debug)]
pub(super) struct SiteCertificate {
    /// The certificate file and the key file, which may be the same.
    files: [PathBuf; 2],
    current: RwLock<Option<Arc<ServerCertificate>>>,
}

impl SiteCertificate {
    /// Creates an instance without loading the files.
    pub(super) fn new(files: [PathBuf; 2]) -> Self {
        Self { files, current: RwLock::default() }
    }

    pub(super) fn files(&self) -> &[PathBuf; 2] {
        &self.files
    }

    /// Returns the expiry in milliseconds since the Unix epoch, or 0 if no certificate is loaded.
    pub(super) fn expires_at_ms(&self) -> u64 {
        let current = self.current.read();
        current.as_ref().map_or(0, |one| one.expires_at_ms())
    }

    /// Returns the hosts that the loaded certificate names.
    pub(super) fn names(&self) -> Vec<String> {
        self.current.read().as_ref().map(|one| one.names()).unwrap_or_default()
    }

    /// Loads the files if they have changed, and returns whether they had. Blocks.
    ///
    /// # Errors
    /// Fails if a file is missing or invalid, or the key does not match. The current certificate
    /// then stays in use.
    pub(super) fn reload(&self) -> Result<bool, CertificateError> {
        let current = self.current.read().clone();
        if let Some(current) = current {
            return current.reload();
        }
        let [certificate, key] = &self.files;
        let opened = ServerCertificate::open(certificate, key)?;
        *self.current.write() = Some(opened);
        Ok(true)
    }
}

impl ResolvesServerCert for SiteCertificate {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let current = self.current.read().clone()?;
        current.resolve(hello)
    }
}
