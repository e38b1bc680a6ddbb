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
use x509_parser::prelude::{FromDer, X509Certificate};

use super::authority::{create_directory, remove, write};
use super::error::CertificateError;
use super::name::valid_from_ms;
use super::pinned::fingerprint;
use super::store::parse_all;
use super::{AUTHORITY_CERTIFICATE, AUTHORITY_KEY};

/// The directory of the rotated CA, in the data directory.
pub(super) const ROTATED: &str = "ca";
/// The fingerprints of all CAs that rotations have seen, one per line, and then their checksum.
const HISTORY: &str = "history";
const CHECKSUM_PREFIX: &str = "crc32c ";

pub(crate) struct Trust {
    /// The file in effect.
    pub(crate) path: PathBuf,
    pub(crate) pem: String,
    /// After a rotation, the oldest is first.
    pub(super) authorities: Vec<CertificateDer<'static>>,
    /// Empty while the provisioned file is in effect.
    history: String,
}

impl Trust {
    /// Returns the rotated CAs if they override these provisioned ones, and otherwise these.
    pub(super) fn or_rotated(self, data_directory: &Path) -> Result<Self, CertificateError> {
        let directory = data_directory.join(ROTATED);
        let path = directory.join(HISTORY);
        let history = match fs::read(&path) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(self),
            bytes => bytes.map_err(CertificateError::file("read", &path))?,
        };
        let history = parse_history(&history);
        let history = history.ok_or_else(|| CertificateError::unusable(&path, "is damaged"))?;
        let is_seen = |authority: &CertificateDer<'_>| history.contains(&history_line(authority));
        if !self.authorities.iter().any(is_seen) {
            return Ok(self);
        }
        let rotated = Self::read(&directory)?;
        if !rotated.authorities.iter().all(is_seen) {
            let problem = format!("is damaged, or does not match {}", path.display());
            return Err(CertificateError::unusable(rotated.path, problem));
        }
        Ok(Self { history, ..rotated })
    }

    pub(super) fn read(directory: &Path) -> Result<Self, CertificateError> {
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

    pub(crate) fn is_rotating(&self) -> bool {
        self.is_rotated() && self.authorities.len() > 1
    }

    /// Returns the fingerprints of the CAs, ending with the newest.
    pub(crate) fn fingerprints(&self) -> impl DoubleEndedIterator<Item = [u8; 32]> {
        self.authorities.iter().map(|authority| fingerprint(authority))
    }

    /// Returns whether a rotation has replaced the CA with this fingerprint.
    pub(super) fn has_retired(&self, authority: [u8; 32]) -> bool {
        self.history.contains(&hex::encode(authority))
            && !self.fingerprints().any(|trusted| trusted == authority)
    }

    /// Returns the position of the CA that signed a node's certificate, even if it has expired.
    pub(super) fn issuer_of(&self, chain: &[CertificateDer<'_>]) -> Option<usize> {
        let (_, certificate) = X509Certificate::from_der(chain.first()?).ok()?;
        self.issuer_at(chain, valid_from_ms(&certificate))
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
        history.push_str(&checksum_line(&history));
        let mut files = [(path, pem), (directory.join(HISTORY), history)];
        // The history puts the directory into effect, and must from then on list all of its CAs.
        if self.is_rotated() {
            files.reverse();
        }
        files.iter().try_for_each(|(path, text)| write(path, text.as_bytes(), 0o644))
    }

    /// Stores the key of a CA that [`store_with`](Self::store_with) has added, or removes the key.
    pub(crate) fn store_key(
        data_directory: &Path,
        key: Option<&str>,
    ) -> Result<(), CertificateError> {
        let path = data_directory.join(ROTATED).join(AUTHORITY_KEY);
        match key {
            Some(key) => write(&path, key.as_bytes(), 0o600),
            None => remove(&path),
        }
    }

    /// Stores only `authority`, which [`store_with`](Self::store_with) has added.
    pub(crate) fn store_only(
        data_directory: &Path,
        authority: &str,
    ) -> Result<(), CertificateError> {
        let path = data_directory.join(ROTATED).join(AUTHORITY_CERTIFICATE);
        write(&path, authority.as_bytes(), 0o644)
    }

    /// Returns the files in the data directory on which [`or_rotated`](Self::or_rotated) depends.
    pub(super) fn files(data_directory: &Path) -> [PathBuf; 2] {
        [AUTHORITY_CERTIFICATE, HISTORY].map(|name| data_directory.join(ROTATED).join(name))
    }
}

fn history_line(authority: &CertificateDer<'_>) -> String {
    format!("{}\n", hex::encode(fingerprint(authority)))
}

fn checksum_line(history: &str) -> String {
    format!("{CHECKSUM_PREFIX}{:08x}\n", crc32c::crc32c(history.as_bytes()))
}

/// Returns the lines of fingerprints, unless they are damaged. Release 0.5.0 wrote no checksum.
fn parse_history(bytes: &[u8]) -> Option<String> {
    let text = str::from_utf8(bytes).ok()?;
    let (history, checksum) = text.split_at(text.find(CHECKSUM_PREFIX).unwrap_or(text.len()));
    let is_fingerprint = |line: &str| hex::decode(line).is_ok_and(|bytes| bytes.len() == 32);
    let is_intact = history.ends_with('\n')
        && history.lines().all(is_fingerprint)
        && (checksum.is_empty() || checksum == checksum_line(history));
    is_intact.then(|| history.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn history_with_a_changed_fingerprint_is_damaged() {
        let history = format!("{}\n", "ab".repeat(32));
        let stored = format!("{history}{}", checksum_line(&history));
        assert_eq!(parse_history(stored.as_bytes()), Some(history));
        assert_eq!(parse_history(stored.replacen("ab", "ac", 1).as_bytes()), None);
    }

    #[test]
    fn only_a_rotation_with_several_authorities_is_unfinished() {
        for (history, count, is_rotating) in
            [("", 1, false), ("", 2, false), ("seen", 1, false), ("seen", 2, true)]
        {
            let trust = Trust {
                path: PathBuf::new(),
                pem: String::new(),
                authorities: vec![CertificateDer::from(Vec::new()); count],
                history: history.to_owned(),
            };
            assert_eq!(trust.is_rotating(), is_rotating, "{history:?}, {count}");
        }
    }
}
