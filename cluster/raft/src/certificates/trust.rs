//! The CAs that a node trusts.
//!
//! A node cannot write to the directory that operators provision, so a rotation stores its result
//! in the data directory. That result overrides the provisioned CA until an operator provisions one
//! that no rotation has seen, as for a new cluster.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use raftpool_base::durable;
use raftpool_base::pem::normalize_pem;
use tokio_rustls::rustls::RootCertStore;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::{CertificateDer, UnixTime};
use tokio_rustls::rustls::server::WebPkiClientVerifier;

use super::authority::{create_directory, remove, write};
use super::error::CertificateError;
use super::name::PeerCertificate;
use super::pinned::fingerprint;
use super::store::parse_all;
use super::{AUTHORITY_CERTIFICATE, AUTHORITY_KEY};

/// The directory of the rotated CA, in the data directory.
pub(super) const ROTATED: &str = "ca";
/// The fingerprints of all CAs that rotations have seen, one per line.
const HISTORY: &str = "history";

pub(crate) struct Trust {
    /// The file in effect.
    pub(super) path: PathBuf,
    pub(crate) pem: String,
    /// After a rotation, the oldest is first.
    pub(super) authorities: Vec<CertificateDer<'static>>,
    /// Empty while the provisioned file is in effect.
    history: String,
}

impl Trust {
    pub(super) fn read(
        provisioned: &Path,
        data_directory: Option<&Path>,
    ) -> Result<Self, CertificateError> {
        let provisioned = Self::read_directory(provisioned)?;
        let Some(rotated) = data_directory.map(|data| data.join(ROTATED)) else {
            return Ok(provisioned);
        };
        let path = rotated.join(HISTORY);
        let history = match fs::read_to_string(&path) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(provisioned),
            history => history.map_err(CertificateError::file("read", path))?,
        };
        if !provisioned.authorities.iter().any(|it| history.contains(&history_line(it))) {
            return Ok(provisioned);
        }
        Ok(Self { history, ..Self::read_directory(&rotated)? })
    }

    fn read_directory(directory: &Path) -> Result<Self, CertificateError> {
        let path = directory.join(AUTHORITY_CERTIFICATE);
        let bytes = fs::read(&path).map_err(CertificateError::file("read", &path))?;
        Ok(Self {
            authorities: parse_all(&path, &bytes)?,
            pem: String::from_utf8_lossy(&normalize_pem(&bytes)).into_owned(),
            history: String::new(),
            path,
        })
    }

    pub(super) fn is_rotated(&self) -> bool {
        !self.history.is_empty()
    }

    pub(super) fn is_rotating(&self) -> bool {
        self.is_rotated() && self.authorities.len() > 1
    }

    /// Returns the position of the CA that signed a node's certificate, even if it has expired.
    pub(super) fn issuer_of(&self, chain: &[CertificateDer<'_>]) -> Option<usize> {
        let from_ms = PeerCertificate::from_chain(Some(chain))?.from_ms;
        self.issuer_at(chain, from_ms)
    }

    /// Returns the position of the CA that signed a certificate, if that is valid at `time_ms`.
    pub(super) fn issuer_at(&self, chain: &[CertificateDer<'_>], time_ms: u64) -> Option<usize> {
        let (certificate, intermediates) = chain.split_first()?;
        let time = UnixTime::since_unix_epoch(Duration::from_millis(time_ms));
        #[expect(deprecated, reason = "ring is the only provider that is built")]
        let provider = Arc::new(ring::default_provider());
        self.authorities.iter().position(|authority| {
            let mut roots = RootCertStore::empty();
            roots.add_parsable_certificates([authority.clone()]);
            WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider.clone())
                .build()
                .is_ok_and(|it| it.verify_client_cert(certificate, intermediates, time).is_ok())
        })
    }

    /// Stores these CAs and `authority`.
    pub(crate) fn store_with(
        &self,
        data_directory: &Path,
        authority: &str,
    ) -> Result<(), CertificateError> {
        let directory = data_directory.join(ROTATED);
        let path = directory.join(AUTHORITY_CERTIFICATE);
        let pem = format!("{}\n{authority}", self.pem.trim_end());
        let mut history = self.history.clone();
        history.extend(parse_all(&path, pem.as_bytes())?.iter().map(history_line));
        create_directory(&directory)?;
        durable::sync_parent_if_readable(&directory)
            .map_err(|step| CertificateError::file(step.action, &step.path)(step.source))?;
        write(&path, pem.as_bytes(), 0o644)?;
        // Last, because it puts the directory into effect.
        write(&directory.join(HISTORY), history.as_bytes(), 0o644)
    }

    /// Stores only `authority`, which [`store_with`](Self::store_with) has added.
    pub(crate) fn store_only(
        data_directory: &Path,
        authority: &str,
        key: Option<&str>,
    ) -> Result<(), CertificateError> {
        let directory = data_directory.join(ROTATED);
        match key {
            Some(key) => write(&directory.join(AUTHORITY_KEY), key.as_bytes(), 0o600)?,
            None => remove(&directory.join(AUTHORITY_KEY))?,
        }
        // Last, because it ends the rotation, after which the key is used.
        write(&directory.join(AUTHORITY_CERTIFICATE), authority.as_bytes(), 0o644)
    }

    /// Returns the files in the data directory on which [`read`](Self::read) depends.
    pub(super) fn files(data_directory: &Path) -> [PathBuf; 2] {
        [AUTHORITY_CERTIFICATE, HISTORY].map(|name| data_directory.join(ROTATED).join(name))
    }
}

fn history_line(authority: &CertificateDer<'_>) -> String {
    format!("{}\n", hex::encode(fingerprint(authority)))
}
