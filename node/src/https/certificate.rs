//! The certificate that visitors see, from files that may be replaced, or come, at any time.

use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::RwLock;
use raftpool_stratum::{CertificateError, ServerCertificate};
use tokio_rustls::rustls::server::{ClientHello, ResolvesServerCert};
use tokio_rustls::rustls::sign::CertifiedKey;

/// A certificate that may not be there yet: then TLS is refused, and plain HTTP goes on.
#[derive(Debug)]
pub(super) struct SiteCertificate {
    /// The certificate's and its key's, which may be the same.
    files: [PathBuf; 2],
    current: RwLock<Option<Arc<ServerCertificate>>>,
}

impl SiteCertificate {
    /// None yet.
    pub(super) fn new(files: [PathBuf; 2]) -> Self {
        Self { files, current: RwLock::default() }
    }

    pub(super) fn files(&self) -> &[PathBuf; 2] {
        &self.files
    }

    /// When it expires, in milliseconds since the Unix epoch; 0 without one.
    pub(super) fn expires_at_ms(&self) -> u64 {
        let current = self.current.read();
        current.as_ref().map_or(0, |one| one.expires_at_ms())
    }

    /// Takes up files that are new; returns whether it did. Blocks.
    ///
    /// # Errors
    /// When a file is missing or unusable, or they do not belong together; the certificate in use stays
    /// in use then.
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
