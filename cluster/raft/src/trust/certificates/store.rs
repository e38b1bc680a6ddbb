//! Loads a node's certificates, and reloads them when the files change.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

use arc_swap::{ArcSwap, ArcSwapOption};
use parking_lot::Mutex;
use raftpool_base::pem::normalize_pem;
use raftpool_ledger::Clock;
use tokio::sync::Notify;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::{self, ClientConfig, ServerConfig};
use x509_parser::prelude::{FromDer, X509Certificate};

use super::error::CertificateError;
use super::name::{PeerCertificate, PeerName, extra_names, lineage_from_ms, valid_from_ms};
use super::pinned::{self, enrollment_server_config};
use super::proof::AuthorityKey;
use super::source::{Credentials, Fingerprint, Source};
use super::tls::tls_configs;
use super::trust::Trust;
use super::{CertificateAuthority, NODE_CERTIFICATE, RENEWED, authority};
use crate::Identity;
use crate::membership::mining_only::is_certified_for_mining;
use crate::monitor::every;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Consecutive reload failures that are not reported. Files are replaced one at a time, so they can
/// briefly mismatch.
const FAILURES_TOLERATED: u32 = 3;

/// A node's current certificates. A reload ends only the connections whose CA it drops.
pub struct CertificateStore {
    source: Source,
    identity: Identity,
    current: ArcSwap<Material>,
    reload_problem: ArcSwapOption<String>,
    /// Keeps a slow reload from replacing the result of a later one.
    reloading: Mutex<()>,
    reloaded: Notify,
}

/// One loaded set of certificates.
pub(crate) struct Material {
    /// Incremented on every reload.
    pub(crate) generation: u64,
    /// Identifies the node's own certificate, which a reload of the CAs leaves unchanged.
    pub(crate) node_certificate: [u8; 32],
    pub(crate) server: Arc<ServerConfig>,
    /// For joining hosts, which have no certificate yet.
    pub(crate) enrollment: Arc<ServerConfig>,
    pub(crate) client: Arc<ClientConfig>,
    pub(crate) trust: Trust,
    node_from_ms: u64,
    lineage_from_ms: u64,
    node_expires_at_ms: u64,
    authority_expires_at_ms: u64,
    dns_names: Vec<String>,
    ignored_problem: Option<String>,
    fingerprint: Fingerprint,
}

/// Returns the name in the node certificate in `directory`.
///
/// # Errors
///
/// Fails if the certificate is missing or does not identify a cluster node.
pub fn certified_name(directory: &Path) -> Result<PeerName, CertificateError> {
    let path = directory.join(NODE_CERTIFICATE);
    let pem = fs::read(&path).map_err(CertificateError::file("read", &path))?;
    let chain = parse_all(&path, &pem)?;
    name_of(&path, &x509(&path, &chain[0])?)
}

impl CertificateStore {
    /// Loads `node.pem`, `node.key` and `ca.pem` from `directory`.
    ///
    /// # Errors
    ///
    /// Fails if a file is missing or invalid, or the certificate belongs to another node or
    /// cluster.
    pub fn open(directory: &Path, identity: Identity) -> Result<Self, CertificateError> {
        let source = Source { directory: directory.into(), data_directory: None, clock: None };
        Self::open_source(source, identity)
    }

    /// Like [`open`](Self::open), but also considers a renewed certificate and a rotated CA in
    /// `data_directory`, and validates peers' certificates against `clock`.
    pub fn open_renewed(
        directory: &Path,
        data_directory: &Path,
        identity: Identity,
        clock: Option<Arc<dyn Clock>>,
    ) -> Result<Self, CertificateError> {
        let source = Source {
            directory: directory.into(),
            data_directory: Some(data_directory.into()),
            clock,
        };
        Self::open_source(source, identity)
    }

    fn open_source(source: Source, identity: Identity) -> Result<Self, CertificateError> {
        let material = Material::read(&source, identity, 1)?;
        Ok(Self {
            source,
            identity,
            current: ArcSwap::from_pointee(material),
            reload_problem: ArcSwapOption::empty(),
            reloading: Mutex::default(),
            reloaded: Notify::new(),
        })
    }

    /// Returns the reload error, if reloading has been failing persistently.
    pub fn reload_problem(&self) -> Option<String> {
        self.reload_problem.load().as_deref().cloned()
    }

    /// Describes a certificate that was provisioned after a rotation, but that no trusted CA signed.
    pub fn ignored_problem(&self) -> Option<String> {
        self.current.load().ignored_problem.clone()
    }

    /// Returns whether a rotation has replaced `authority`.
    pub fn has_retired(&self, authority: &CertificateAuthority) -> bool {
        self.current.load().trust.has_retired(authority.fingerprint())
    }

    /// Loads the CA that signs certificates, or returns `None` if this node does not hold its key.
    /// `configured` is the directory in which the operator keeps it.
    ///
    /// # Errors
    ///
    /// Fails if the CA cannot be read or is being rotated.
    pub fn authority(
        &self,
        configured: Option<&Path>,
    ) -> Result<Option<CertificateAuthority>, CertificateError> {
        let trust = &self.current().trust;
        if trust.is_rotating() {
            return Err(CertificateError::Rotating);
        }
        let directory = if trust.is_rotated() {
            self.source.rotated_authority()
        } else {
            configured.map(Path::to_owned).or_else(|| self.source.provisioned_authority())
        };
        directory.as_deref().map(CertificateAuthority::load).transpose()
    }

    /// Returns the newest key that this node has of a trusted CA, also during a rotation.
    pub(crate) fn authority_key(&self, configured: Option<&Path>) -> Option<AuthorityKey> {
        let trust = &self.current().trust;
        let rotated = self.source.rotated_authority();
        let directories = [rotated.as_deref(), configured, Some(self.source.directory.as_path())];
        directories.into_iter().flatten().find_map(|it| AuthorityKey::read_trusted(it, trust))
    }

    /// Returns the start of a PEM certificate's lineage, if it is trusted and valid at `now_ms`.
    pub(crate) fn verify(&self, certificate: &str, now_ms: u64) -> Option<u64> {
        let chain = [CertificateDer::from_pem_slice(certificate.as_bytes()).ok()?];
        self.current().trust.issuer_at(&chain, now_ms)?;
        Some(PeerCertificate::from_chain(Some(&chain))?.from_ms)
    }

    /// Waits until `generation` has been replaced, and returns the current certificates.
    pub(crate) async fn next_after(&self, generation: u64) -> Arc<Material> {
        loop {
            let reloaded = self.reloaded.notified();
            let current = self.current();
            if current.generation != generation {
                return current;
            }
            reloaded.await;
        }
    }

    /// Waits until a peer's `chain`, which `generation` has accepted, is no longer trusted.
    pub(crate) async fn until_distrusted(
        self: Arc<Self>,
        chain: Vec<CertificateDer<'static>>,
        generation: u64,
    ) {
        let mut current = self.next_after(generation).await;
        while current.trust.issuer_of(&chain).is_some() {
            current = self.next_after(current.generation).await;
        }
    }

    /// Saves a renewed certificate and its key, both as PEM. The next reload picks them up.
    pub(crate) fn save_renewed(
        &self,
        certificate: &str,
        key: &str,
    ) -> Result<(), CertificateError> {
        let Some(data_directory) = &self.source.data_directory else {
            return Ok(());
        };
        authority::write(
            &data_directory.join(RENEWED),
            format!("{certificate}{key}").as_bytes(),
            0o600,
        )
    }

    /// Returns the expiry of this node's certificate, in milliseconds since the Unix epoch.
    pub fn node_expires_at_ms(&self) -> u64 {
        self.current.load().node_expires_at_ms
    }

    /// Returns the start of the node certificate's validity, in milliseconds since the Unix epoch.
    pub fn node_from_ms(&self) -> u64 {
        self.current.load().node_from_ms
    }

    /// Returns the start of the node certificate's lineage, in milliseconds since the Unix epoch.
    pub(crate) fn lineage_from_ms(&self) -> u64 {
        self.current.load().lineage_from_ms
    }

    /// Returns the node certificate's additional names, which are for use by other programs.
    pub fn dns_names(&self) -> Vec<String> {
        self.current.load().dns_names.clone()
    }

    pub(crate) fn is_for_mining(&self) -> bool {
        is_certified_for_mining(&self.current.load().dns_names)
    }

    /// Returns the earliest expiry of the trusted CAs, in milliseconds since the Unix epoch.
    pub fn authority_expires_at_ms(&self) -> u64 {
        self.current.load().authority_expires_at_ms
    }

    /// Returns how many times certificates have been loaded, including at startup.
    pub fn generation(&self) -> u64 {
        self.current.load().generation
    }

    pub(crate) fn current(&self) -> Arc<Material> {
        self.current.load_full()
    }

    /// Reloads the files if they have changed, and returns whether it did.
    ///
    /// # Errors
    ///
    /// Fails like [`CertificateStore::open`]. The current certificates then remain in use.
    pub fn reload(&self) -> Result<bool, CertificateError> {
        let _reloading = self.reloading.lock();
        let current = self.current.load();
        if self.source.fingerprint() == current.fingerprint {
            return Ok(false);
        }
        let next = Material::read(&self.source, self.identity, current.generation + 1)?;
        self.current.store(Arc::new(next));
        self.reloaded.notify_waiters();
        Ok(true)
    }

    /// Polls the files for changes indefinitely.
    pub(crate) async fn watch_files(self: Arc<Self>) {
        let mut interval = every(POLL_INTERVAL);
        let mut failures: u32 = 0;
        loop {
            interval.tick().await;
            let store = self.clone();
            let Ok(reloaded) = tokio::task::spawn_blocking(move || store.reload()).await else {
                continue;
            };
            failures = failures.saturating_add(1);
            match reloaded {
                Ok(is_new) => {
                    failures = 0;
                    self.reload_problem.store(None);
                    if is_new {
                        let expires_at_ms = self.node_expires_at_ms();
                        tracing::info!(expires_at_ms, "loaded new certificates");
                    }
                }
                Err(error) if failures > FAILURES_TOLERATED => {
                    let error = Arc::new(crate::error::chain(&error));
                    if self.reload_problem.swap(Some(error.clone())).is_none() {
                        tracing::warn!(%error, "cannot load new certificates");
                    }
                }
                Err(_) => {}
            }
        }
    }
}

impl Material {
    /// Adds the file and a remedy to the error of a handshake with a peer that has another CA.
    /// Neither node can tell which of them is out of date.
    pub(crate) fn explain_handshake(&self, error: io::Error) -> io::Error {
        use rustls::CertificateError::{BadSignature, UnknownIssuer};
        match error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>()) {
            Some(rustls::Error::InvalidCertificate(BadSignature | UnknownIssuer)) => {
                io::Error::other(format!(
                    "its certificate is not signed by a CA in {}; if either node has missed a CA \
                     rotation, as after a rollback of its disk, run `raftpool cluster issue` for \
                     that node with the current CA (see `raftpool help CertificateFaulty`)",
                    self.trust.path.display()
                ))
            }
            _ => error,
        }
    }

    fn read(
        source: &Source,
        identity: Identity,
        generation: u64,
    ) -> Result<Self, CertificateError> {
        // Hash the files before reading them, so that the next poll detects a change in between.
        let fingerprint = source.fingerprint();
        let directory = &source.directory;
        let trust = source.trust(identity)?;
        let (credentials, ignored_problem) = source.credentials(identity, &trust)?;
        let Credentials { path, chain, key: private_key, .. } = credentials;
        let trusted = trust.authorities.clone();
        let node = x509(&path, &chain[0])?;
        let mut authority_expires_at_ms = u64::MAX;
        for authority in &trusted {
            let expires = expires_at_ms(&x509(&trust.path, authority)?);
            authority_expires_at_ms = authority_expires_at_ms.min(expires);
        }
        let node_expires_at_ms = expires_at_ms(&node);
        let mismatch = |source| CertificateError::Mismatch { directory: directory.clone(), source };
        let enrollment = enrollment_server_config([&chain[..], &trusted].concat(), &private_key);
        let configs = tls_configs(&chain, &private_key, trusted, source.clock.clone());
        let (server, client) = configs.map_err(mismatch)?;
        let enrollment = enrollment.map_err(|error| mismatch(error.into()))?;
        Ok(Self {
            generation,
            node_certificate: pinned::fingerprint(&chain[0]),
            server: Arc::new(server),
            enrollment: Arc::new(enrollment),
            client: Arc::new(client),
            trust,
            node_from_ms: valid_from_ms(&node),
            lineage_from_ms: lineage_from_ms(&node),
            node_expires_at_ms,
            authority_expires_at_ms,
            dns_names: extra_names(&chain[0]),
            ignored_problem,
            fingerprint,
        })
    }
}

pub(super) fn check_name(
    path: &Path,
    certificate: &X509Certificate<'_>,
    identity: Identity,
) -> Result<(), CertificateError> {
    let name = name_of(path, certificate)?;
    if (name.cluster_id, name.node_id) == (identity.cluster_id, identity.node_id) {
        return Ok(());
    }
    Err(CertificateError::WrongName {
        path: path.into(),
        found_node: name.node_id,
        found_cluster: hex::encode(name.cluster_id),
        node: identity.node_id,
        cluster: hex::encode(identity.cluster_id),
    })
}

fn name_of(path: &Path, certificate: &X509Certificate<'_>) -> Result<PeerName, CertificateError> {
    PeerName::from_certificate(certificate)
        .ok_or_else(|| CertificateError::unusable(path, "does not identify a cluster node"))
}

pub(super) fn parse_all(
    path: &Path,
    pem: &[u8],
) -> Result<Vec<CertificateDer<'static>>, CertificateError> {
    let certificates: Result<Vec<_>, _> =
        CertificateDer::pem_slice_iter(&normalize_pem(pem)).collect();
    let certificates = certificates.map_err(|error| CertificateError::unusable(path, error))?;
    if certificates.is_empty() {
        Err(CertificateError::unusable(path, "contains no certificate"))
    } else {
        Ok(certificates)
    }
}

pub(super) fn x509<'a>(
    path: &Path,
    der: &'a [u8],
) -> Result<X509Certificate<'a>, CertificateError> {
    let parsed = X509Certificate::from_der(der);
    let (_, certificate) = parsed.map_err(|error| CertificateError::unusable(path, error))?;
    Ok(certificate)
}

fn expires_at_ms(certificate: &X509Certificate<'_>) -> u64 {
    let seconds = certificate.validity().not_after.timestamp();
    u64::try_from(seconds).unwrap_or(0).saturating_mul(1_000)
}

#[cfg(test)]
mod tests {
    use raftpool_base::time::DAY_MS;

    use super::*;
    use crate::trust::certificates::{AUTHORITY_CERTIFICATE, NODE_KEY};

    const NOW_MS: u64 = 1_800_000_000_000;
    const IDENTITY: Identity = Identity { cluster_id: [3; 16], node_id: 7 };

    fn issue(path: &Path, cluster_id: [u8; 16], node_id: u64) {
        let authority = tempfile::tempdir().unwrap();
        let authority = CertificateAuthority::create(authority.path(), cluster_id, NOW_MS).unwrap();
        authority.issue(path, node_id, &[], NOW_MS).unwrap();
    }

    #[test]
    fn certificates_of_another_node_or_cluster_are_rejected() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path();
        let missing = CertificateStore::open(path, IDENTITY).err().unwrap();
        assert!(missing.to_string().contains("ca.pem"), "{missing}");
        issue(path, [3; 16], 8);
        let other = CertificateStore::open(path, IDENTITY).err().unwrap();
        assert!(other.to_string().contains("is for node 8"), "{other}");
        issue(path, [4; 16], 7);
        let other = CertificateStore::open(path, IDENTITY).err().unwrap();
        assert!(other.to_string().contains(&hex::encode([4; 16])), "{other}");
        issue(path, [3; 16], 7);
        let store = CertificateStore::open(path, IDENTITY).unwrap();
        let days = (store.node_expires_at_ms() - NOW_MS) / 86_400_000;
        assert_eq!(days, 90);
        assert!(store.authority_expires_at_ms() > store.node_expires_at_ms());
    }

    #[test]
    fn mismatched_files_keep_the_old_certificates_in_use() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path();
        issue(path, [3; 16], 7);
        let store = CertificateStore::open(path, IDENTITY).unwrap();
        assert!(!store.reload().unwrap());
        let other = tempfile::tempdir().unwrap();
        issue(other.path(), [3; 16], 7);
        fs::copy(other.path().join(NODE_KEY), path.join(NODE_KEY)).unwrap();
        let mismatch = store.reload().err().unwrap();
        assert!(matches!(mismatch, CertificateError::Mismatch { .. }), "{mismatch}");
        assert_eq!(store.generation(), 1);
        fs::copy(other.path().join(NODE_CERTIFICATE), path.join(NODE_CERTIFICATE)).unwrap();
        assert!(store.reload().unwrap());
        assert_eq!(store.generation(), 2);
    }

    #[test]
    fn files_with_unchanged_mtime_and_size_are_reloaded() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path();
        let deploy = || {
            issue(path, [3; 16], 7);
            for name in [NODE_CERTIFICATE, NODE_KEY, AUTHORITY_CERTIFICATE] {
                let text = fs::read_to_string(path.join(name)).unwrap();
                fs::write(path.join(name), format!("{text:\n<4096}")).unwrap();
                let file = fs::File::open(path.join(name)).unwrap();
                file.set_modified(std::time::UNIX_EPOCH).unwrap();
            }
        };
        deploy();
        let store = CertificateStore::open(path, IDENTITY).unwrap();
        deploy();
        assert!(store.reload().unwrap());
    }

    #[test]
    fn renewed_certificate_is_used_only_if_newer_and_trusted() {
        let root = tempfile::tempdir().unwrap();
        let provisioned = root.path().join("given");
        let data = root.path().join("data");
        fs::create_dir(&data).unwrap();
        let authority = |name: &str| {
            let path = root.path().join(name);
            CertificateAuthority::create(&path, IDENTITY.cluster_id, NOW_MS).unwrap()
        };
        let own = authority("own");
        let other = authority("other");
        let names = ["pool.example", "10.0.0.7"];
        own.issue(&provisioned, 7, &names.map(str::to_owned), NOW_MS).unwrap();
        let store = CertificateStore::open_renewed(&provisioned, &data, IDENTITY, None).unwrap();
        let renew = |authority: &CertificateAuthority, node_id, now_ms| {
            let key = rcgen::KeyPair::generate().unwrap();
            let public = rcgen::PublicKeyData::subject_public_key_info(&key);
            let certificate = authority.renew(node_id, &public, store.dns_names(), now_ms).unwrap();
            store.save_renewed(&certificate, &key.serialize_pem()).unwrap();
            store.reload().unwrap();
            (store.node_from_ms() + 3_600_000 - NOW_MS) / DAY_MS
        };
        assert_eq!(renew(&other, 7, NOW_MS + DAY_MS), 0, "of another authority");
        assert_eq!(renew(&own, 8, NOW_MS + 2 * DAY_MS), 0, "of another node");
        assert_eq!(renew(&own, 7, NOW_MS + 30 * DAY_MS), 30);
        let days = (store.node_expires_at_ms() - NOW_MS) / DAY_MS;
        assert_eq!(days, 30 + 90);
        assert_eq!(store.dns_names(), names);
        // The renewed certificate survives a restart, and is used until a newer one is provisioned.
        let again = CertificateStore::open_renewed(&provisioned, &data, IDENTITY, None).unwrap();
        assert_eq!(again.node_from_ms(), store.node_from_ms());
        own.issue(&provisioned, 7, &[], NOW_MS + 40 * DAY_MS).unwrap();
        assert!(store.reload().unwrap());
        assert_eq!((store.node_from_ms() + 3_600_000 - NOW_MS) / DAY_MS, 40);
    }
}
