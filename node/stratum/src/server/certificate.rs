//! The server's TLS certificate, reloaded when its files change. Existing connections are
//! unaffected by a reload.

use std::fs;
use std::hash::{DefaultHasher, Hasher};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use raftpool_ledger::text::normalize_pem;
use tokio::time::MissedTickBehavior;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::server::{ClientHello, ResolvesServerCert};
use tokio_rustls::rustls::sign::{CertifiedKey, SigningKey};
use tokio_rustls::rustls::{self, ServerConfig};
use x509_parser::prelude::{FromDer, X509Certificate};

/// How often the files are checked for changes.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The reason why a certificate cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    #[error("cannot read {}", path.display())]
    Read {
        path: PathBuf,
        #[source]
        source: std::io::Error,
    },
    /// A file has invalid contents.
    #[error("{} contains no usable {what}: {problem}", path.display())]
    Unusable {
        path: PathBuf,
        /// The expected contents.
        what: &'static str,
        problem: String,
    },
    #[error(
        "the key in {} does not match the certificate in {}",
        key.display(),
        certificate.display()
    )]
    Mismatch {
        certificate: PathBuf,
        key: PathBuf,
        #[source]
        source: rustls::Error,
    },
}

/// A certificate and its key, in files that may be replaced at any time.
#[derive(Debug)]
pub struct ServerCertificate {
    certificate: PathBuf,
    key: PathBuf,
    current: ArcSwap<LoadedCertificate>,
}

#[derive(Debug)]
struct LoadedCertificate {
    certified: Arc<CertifiedKey>,
    expires_at_ms: u64,
    file_hashes: FileHashes,
}

/// Hashes of the files. Size and modification time would miss a replacement: a renewed certificate
/// has the same length, and timestamps are coarse or fixed by deployment tools.
type FileHashes = [Option<u64>; 2];

impl ServerCertificate {
    /// Reads a PEM certificate chain, leaf first, and its PEM key. Blocks the thread.
    ///
    /// # Errors
    ///
    /// Fails if a file is missing or invalid, or if the key does not match the certificate.
    pub fn open(certificate: &Path, key: &Path) -> Result<Arc<Self>, CertificateError> {
        let loaded = LoadedCertificate::read(certificate, key)?;
        Ok(Arc::new(Self {
            certificate: certificate.into(),
            key: key.into(),
            current: ArcSwap::from_pointee(loaded),
        }))
    }

    /// Returns the expiry time, in milliseconds since the Unix epoch.
    pub fn expires_at_ms(&self) -> u64 {
        self.current.load().expires_at_ms
    }

    /// Reloads the files if they have changed, and returns whether they had. Blocks the thread.
    ///
    /// # Errors
    ///
    /// Fails like [`ServerCertificate::open`], in which case the current certificate stays in use.
    pub fn reload(&self) -> Result<bool, CertificateError> {
        if file_hashes(&self.certificate, &self.key) == self.current.load().file_hashes {
            return Ok(false);
        }
        let next = LoadedCertificate::read(&self.certificate, &self.key)?;
        self.current.store(Arc::new(next));
        Ok(true)
    }

    /// Polls the files and reloads them on change. Never returns.
    pub(crate) async fn watch(self: Arc<Self>) {
        let mut interval = tokio::time::interval(POLL_INTERVAL);
        interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut is_logged = false;
        loop {
            interval.tick().await;
            let certificate = self.clone();
            let reloading = tokio::task::spawn_blocking(move || certificate.reload());
            match reloading.await {
                Ok(Ok(true)) => {
                    is_logged = false;
                    let expires_at_ms = self.expires_at_ms();
                    tracing::info!(expires_at_ms, "loaded a new stratum certificate");
                }
                // Log only once: the files are replaced one at a time and will soon match again.
                Ok(Err(error)) if !is_logged => {
                    is_logged = true;
                    let error = &error as &dyn std::error::Error;
                    tracing::error!(error, "cannot load the new stratum certificate");
                }
                _ => {}
            }
        }
    }

    /// Returns the configuration for a TLS listener: TLS 1.2 or newer, without client certificates.
    pub(crate) fn server_config(self: &Arc<Self>) -> Result<Arc<ServerConfig>, rustls::Error> {
        #[expect(deprecated, reason = "ring is the only provider that is built")]
        let provider = Arc::new(ring::default_provider());
        let config = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_cert_resolver(self.clone());
        Ok(Arc::new(config))
    }
}

impl ResolvesServerCert for ServerCertificate {
    fn resolve(&self, _hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.current.load().certified.clone())
    }
}

impl LoadedCertificate {
    fn read(certificate: &Path, key: &Path) -> Result<Self, CertificateError> {
        // Hash the files before reading them, so that the next poll detects a change in between.
        let stamp = file_hashes(certificate, key);
        let unusable = |path: &Path, what, problem: String| CertificateError::Unusable {
            path: path.into(),
            what,
            problem,
        };
        let mut chain = read_chain(&normalize_pem(&read(certificate)?))
            .map_err(|problem| unusable(certificate, "certificate", problem))?;
        let signer = read_key(&normalize_pem(&read(key)?))
            .map_err(|problem| unusable(key, "private key", problem))?;
        let certify = |chain| {
            let certified = CertifiedKey::new(chain, signer.clone());
            certified.keys_match().map(|()| certified)
        };
        // Some authorities deliver the chain with their own certificate first.
        if certify(chain[chain.len() - 1..].to_vec()).is_ok() {
            chain.reverse();
        }
        let expires_at_ms = expiry_of(&chain[0])
            .map_err(|problem| unusable(certificate, "certificate", problem))?;
        let certified = certify(chain);
        let certified = certified.map_err(|source| CertificateError::Mismatch {
            certificate: certificate.into(),
            key: key.into(),
            source,
        })?;
        Ok(Self { certified: Arc::new(certified), expires_at_ms, file_hashes: stamp })
    }
}

/// Parses the certificates in a PEM file, which must contain at least one.
fn read_chain(pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, String> {
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    let chain = chain.map_err(|error| error.to_string())?;
    let begun = String::from_utf8_lossy(pem).matches("BEGIN CERTIFICATE-").count();
    match chain.len() {
        0 => Err("no PEM certificate block found".into()),
        read if read < begun => Err(format!(
            "only {read} of {begun} certificates can be read; each must begin on a new line"
        )),
        _ => Ok(chain),
    }
}

fn expiry_of(certificate: &[u8]) -> Result<u64, String> {
    let (_, parsed) = X509Certificate::from_der(certificate).map_err(|error| error.to_string())?;
    let seconds = u64::try_from(parsed.validity().not_after.timestamp()).unwrap_or(0);
    Ok(seconds.saturating_mul(1_000))
}

fn read_key(pem: &[u8]) -> Result<Arc<dyn SigningKey>, String> {
    if String::from_utf8_lossy(pem).contains("ENCRYPTED") {
        return Err(
            "it is protected by a passphrase; remove the passphrase with `openssl pkey`".into()
        );
    }
    let key = PrivateKeyDer::from_pem_slice(pem).map_err(|error| error.to_string())?;
    #[expect(deprecated, reason = "ring is the only provider that is built")]
    let signer = ring::default_provider().key_provider.load_private_key(key);
    signer.map_err(|_| "unsupported key type: expected RSA, P-256, P-384 or Ed25519".into())
}

fn read(path: &Path) -> Result<Vec<u8>, CertificateError> {
    fs::read(path).map_err(|source| CertificateError::Read { path: path.into(), source })
}

fn file_hashes(certificate: &Path, key: &Path) -> FileHashes {
    [certificate, key].map(|path| {
        let mut hasher = DefaultHasher::new();
        hasher.write(&fs::read(path).ok()?);
        Some(hasher.finish())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_chain_is_read_regardless_of_concatenation_style() {
        let generate = |name: &str| rcgen::generate_simple_self_signed([name.to_owned()]).unwrap();
        let (own, issuer) = (generate("pool.example"), generate("issuer.example"));
        let directory = tempfile::tempdir().unwrap();
        let [certificate, key] = ["pool.crt", "pool.key"].map(|it| directory.path().join(it));
        fs::write(&key, own.signing_key.serialize_pem()).unwrap();
        let (first, second) = (own.cert.pem(), issuer.cert.pem());
        for text in [
            format!("{}{second}", first.trim_end()),
            format!("\u{feff}{first}\u{feff}{second}").replace('\n', "\r\n"),
            format!("{second}{first}"),
        ] {
            fs::write(&certificate, &text).unwrap();
            let loaded = LoadedCertificate::read(&certificate, &key).unwrap();
            let expected = [own.cert.der().clone(), issuer.cert.der().clone()];
            assert_eq!(loaded.certified.cert, expected, "{text}");
        }
    }
}
