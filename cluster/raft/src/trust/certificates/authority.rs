//! The cluster's certificate authority (CA).

use std::fs::{self, File, OpenOptions};
use std::io::Write;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt, fchown};
use std::path::Path;

use raftpool_base::durable;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, PublicKeyData, SubjectPublicKeyInfo,
};
use time::{Duration, OffsetDateTime};

use super::error::CertificateError;
use super::name::{PeerName, is_reserved, lineage_name};
use super::proof::AuthorityKey;
use super::store::parse_all;
use super::{AUTHORITY_CERTIFICATE, AUTHORITY_KEY, NODE_CERTIFICATE, NODE_KEY};

/// Certificates are backdated by this much to allow for clock skew.
const BACKDATE: Duration = Duration::hours(1);
const AUTHORITY_VALIDITY: Duration = Duration::days(3_650);
const COMMON_NAME: &str = "raftpool cluster ";

/// Options for issuing a node certificate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CertificateOptions {
    /// Additional names for use by other programs. The cluster itself does not check them.
    pub dns_names: Vec<String>,
    /// Validity period in days, starting now.
    pub days: u32,
}

impl CertificateOptions {
    /// Default validity in days. If a member holds the CA key, the cluster renews certificates
    /// after a third of their lifetime.
    pub const DAYS: u32 = 90;
    /// Maximum validity in days.
    pub const DAYS_MAX: u32 = 398;
}

impl Default for CertificateOptions {
    fn default() -> Self {
        Self { dns_names: Vec::new(), days: Self::DAYS }
    }
}

/// A node's private key, generated on the node's own host.
pub struct NodeKey(KeyPair);

impl NodeKey {
    /// # Errors
    ///
    /// Fails if the system provides no randomness.
    pub fn generate() -> Result<Self, CertificateError> {
        generate_key().map(Self).map_err(CertificateError::generate("the node key"))
    }

    /// Returns the public key as DER.
    pub fn public_key(&self) -> Vec<u8> {
        self.0.subject_public_key_info()
    }

    pub(crate) fn pem(&self) -> String {
        self.0.serialize_pem()
    }

    /// Writes the key, its certificate, the CA certificates and optionally the CA key, all PEM.
    ///
    /// # Errors
    ///
    /// Fails if a file cannot be written.
    pub fn install(
        &self,
        directory: &Path,
        certificate: &str,
        authority: &str,
        authority_key: Option<&str>,
    ) -> Result<(), CertificateError> {
        create_directory(directory)?;
        let put = |name, pem: &str, mode| write(&directory.join(name), pem.as_bytes(), mode);
        put(NODE_KEY, &self.pem(), 0o600)?;
        put(AUTHORITY_CERTIFICATE, authority, 0o644)?;
        if let Some(key) = authority_key {
            put(AUTHORITY_KEY, key, 0o600)?;
        }
        // Last, because a node may be started as soon as this file exists.
        put(NODE_CERTIFICATE, certificate, 0o644)
    }
}

/// Signs the node certificates of one cluster. Anyone with its key can impersonate any node.
pub struct CertificateAuthority {
    cluster_id: [u8; 16],
    certificate: String,
    key: String,
    issuer: Issuer<'static, KeyPair>,
}

impl CertificateAuthority {
    /// Creates a cluster's CA as `ca.pem` and `ca.key`. Only the file's owner can read the key.
    ///
    /// # Errors
    ///
    /// Fails if a CA already exists in `directory` or the files cannot be written.
    pub fn create(
        directory: &Path,
        cluster_id: [u8; 16],
        now_ms: u64,
    ) -> Result<Self, CertificateError> {
        let certificate_path = directory.join(AUTHORITY_CERTIFICATE);
        let key_path = directory.join(AUTHORITY_KEY);
        for path in [&certificate_path, &key_path] {
            if path.exists() {
                return Err(CertificateError::AuthorityExists { path: path.clone() });
            }
        }
        let authority = Self::generate(cluster_id, now_ms)?;
        create_directory(directory)?;
        authority.share_key(directory)?;
        write(&certificate_path, authority.certificate.as_bytes(), 0o644)?;
        Ok(authority)
    }

    /// Creates a CA in memory.
    pub(crate) fn generate(cluster_id: [u8; 16], now_ms: u64) -> Result<Self, CertificateError> {
        let key = generate_key().map_err(CertificateError::generate("the CA key"))?;
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let cluster = hex::encode(cluster_id);
        params.distinguished_name = common_name(format!("{COMMON_NAME}{cluster}"));
        (params.not_before, params.not_after) = validity(now_ms, AUTHORITY_VALIDITY);
        let created =
            params.self_signed(&key).map_err(CertificateError::generate("the CA certificate"))?;
        Ok(Self {
            cluster_id,
            certificate: created.pem(),
            key: key.serialize_pem(),
            issuer: Issuer::new(params, key),
        })
    }

    /// Loads an existing CA.
    ///
    /// # Errors
    ///
    /// Fails if the files cannot be read or do not belong to the same cluster CA.
    pub fn load(directory: &Path) -> Result<Self, CertificateError> {
        let path = directory.join(AUTHORITY_CERTIFICATE);
        let certificate =
            fs::read_to_string(&path).map_err(CertificateError::file("read", &path))?;
        let key_path = directory.join(AUTHORITY_KEY);
        let key =
            fs::read_to_string(&key_path).map_err(CertificateError::file("read", &key_path))?;
        let pair = KeyPair::from_pem(&key);
        let pair =
            AuthorityKey(pair.map_err(|error| CertificateError::unusable(&key_path, error))?);
        let cluster_id = cluster_of(&certificate).ok_or_else(|| CertificateError::Unusable {
            path: path.clone(),
            problem: "not a cluster CA certificate".to_owned(),
        })?;
        if !pair.belongs_to(&parse_all(&path, certificate.as_bytes())?) {
            let problem = "not the key of the CA in `ca.pem`: replace or delete it";
            return Err(CertificateError::unusable(key_path, problem));
        }
        let issuer = Issuer::from_ca_cert_pem(&certificate, pair.0)
            .map_err(CertificateError::generate("the CA"))?;
        Ok(Self { cluster_id, certificate, key, issuer })
    }

    pub fn cluster_id(&self) -> [u8; 16] {
        self.cluster_id
    }

    pub(crate) fn certificate_pem(&self) -> &str {
        &self.certificate
    }

    /// Returns the private key as PEM.
    pub fn key_pem(&self) -> &str {
        &self.key
    }

    /// Returns the BLAKE3 hash of the CA certificate, which an invitation pins.
    pub fn fingerprint(&self) -> [u8; 32] {
        // `load` has already parsed the certificate.
        let pem = x509_parser::pem::parse_x509_pem(self.certificate.as_bytes());
        super::pinned::fingerprint(&pem.map(|(_, pem)| pem.contents).unwrap_or_default())
    }

    /// Like [`issue_with`](Self::issue_with), with the default validity and the given additional
    /// DNS names.
    pub fn issue(
        &self,
        directory: &Path,
        node_id: u64,
        dns_names: &[String],
        now_ms: u64,
    ) -> Result<(), CertificateError> {
        let options =
            CertificateOptions { dns_names: dns_names.to_vec(), ..CertificateOptions::default() };
        self.issue_with(directory, node_id, &options, now_ms)
    }

    /// Creates a node's certificate and key, and writes `node.pem`, `node.key` (readable only by
    /// its owner) and `ca.pem` to `directory`.
    ///
    /// Existing files are replaced, and a running node reloads them automatically.
    ///
    /// # Errors
    ///
    /// Fails if a name is not a valid DNS name or a file cannot be written.
    pub fn issue_with(
        &self,
        directory: &Path,
        node_id: u64,
        options: &CertificateOptions,
        now_ms: u64,
    ) -> Result<(), CertificateError> {
        let key = NodeKey::generate()?;
        let created = self.sign(node_id, &key.0, options, None, now_ms)?;
        key.install(directory, &created, &self.certificate, None)
    }

    /// Writes the CA key next to a node's certificate, so that the node can sign renewals.
    pub fn share_key(&self, directory: &Path) -> Result<(), CertificateError> {
        write(&directory.join(AUTHORITY_KEY), self.key.as_bytes(), 0o600)
    }

    /// Signs a certificate for a key that the node generated itself, and returns it as PEM. It
    /// starts a new lineage.
    ///
    /// `public_key` is DER-encoded, and `dns_names` are the additional names of the node's previous
    /// certificate.
    ///
    /// # Errors
    ///
    /// Fails if the key or a name is invalid.
    pub fn renew(
        &self,
        node_id: u64,
        public_key: &[u8],
        dns_names: Vec<String>,
        now_ms: u64,
    ) -> Result<String, CertificateError> {
        self.renew_in_lineage(node_id, public_key, dns_names, None, now_ms)
    }

    /// Like [`renew`](Self::renew), but continues the lineage that began at `lineage_from_ms`.
    pub(crate) fn renew_in_lineage(
        &self,
        node_id: u64,
        public_key: &[u8],
        dns_names: Vec<String>,
        lineage_from_ms: Option<u64>,
        now_ms: u64,
    ) -> Result<String, CertificateError> {
        let options = CertificateOptions { dns_names, ..CertificateOptions::default() };
        let key = SubjectPublicKeyInfo::from_der(public_key);
        let key = key.map_err(CertificateError::generate("the node certificate"))?;
        self.sign(node_id, &key, &options, lineage_from_ms, now_ms)
    }

    fn sign(
        &self,
        node_id: u64,
        key: &impl PublicKeyData,
        options: &CertificateOptions,
        lineage_from_ms: Option<u64>,
        now_ms: u64,
    ) -> Result<String, CertificateError> {
        let name = PeerName { cluster_id: self.cluster_id, node_id }.to_string();
        let mut names = vec![name, PeerName::any_node(self.cluster_id)];
        names.extend(lineage_from_ms.map(lineage_name));
        names.extend(options.dns_names.iter().filter(|name| !is_reserved(name)).cloned());
        let mut params = CertificateParams::new(names)
            .map_err(CertificateError::generate("the node certificate"))?;
        params.distinguished_name = common_name(format!("raftpool node {node_id}"));
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        params.use_authority_key_identifier_extension = true;
        (params.not_before, params.not_after) =
            validity(now_ms, Duration::days(options.days.into()));
        let created = params
            .signed_by(key, &self.issuer)
            .map_err(CertificateError::generate("the node certificate"))?;
        Ok(created.pem())
    }
}

fn common_name(name: String) -> DistinguishedName {
    let mut distinguished = DistinguishedName::new();
    distinguished.push(DnType::CommonName, name);
    distinguished
}

fn validity(now_ms: u64, valid: Duration) -> (OffsetDateTime, OffsetDateTime) {
    let now = i64::try_from(now_ms / 1_000).unwrap_or(i64::MAX);
    let now = OffsetDateTime::from_unix_timestamp(now).unwrap_or(OffsetDateTime::UNIX_EPOCH);
    (now.saturating_sub(BACKDATE), now.saturating_add(valid))
}

/// Parses the cluster ID from a CA certificate's common name.
fn cluster_of(certificate: &str) -> Option<[u8; 16]> {
    let (_, pem) = x509_parser::pem::parse_x509_pem(certificate.as_bytes()).ok()?;
    let certificate = pem.parse_x509().ok()?;
    let mut names = certificate.subject().iter_common_name();
    let name = names.next()?.as_str().ok()?;
    let cluster = hex::decode(name.strip_prefix(COMMON_NAME)?).ok()?;
    cluster.try_into().ok()
}

pub(super) fn create_directory(path: &Path) -> Result<(), CertificateError> {
    fs::create_dir_all(path).map_err(CertificateError::file("create directory", path))
}

/// Removes a file if it exists.
pub(super) fn remove(path: &Path) -> Result<(), CertificateError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
        removed => removed.map_err(CertificateError::file("remove", path)),
    }
}

/// Atomically replaces the file at `path` with `content`.
///
/// The owner and group read access are copied from the replaced file, or else from the node key
/// next to it. Without either, the file gets the directory's owner, and is readable by the
/// directory's group if only that group has access to the directory. All other permissions come
/// from `mode`.
pub(super) fn write(path: &Path, content: &[u8], mode: u32) -> Result<(), CertificateError> {
    let temporary = path.with_extension("tmp");
    remove(&temporary)?;
    let file: Result<File, _> =
        OpenOptions::new().write(true).create_new(true).mode(mode).open(&temporary);
    let mut file = file.map_err(CertificateError::file("create", &temporary))?;
    adopt_owner(&file, path, mode)
        .map_err(CertificateError::file("preserve the owner of", path))?;
    file.write_all(content)
        .and_then(|()| file.sync_all())
        .map_err(CertificateError::file("write", &temporary))?;
    fs::rename(&temporary, path).map_err(CertificateError::file("rename to", path))?;
    durable::sync_parent_if_readable(path)
        .map_err(|step| CertificateError::file(step.action, &step.path)(step.source))
}

/// rcgen's default is P-384, for which ring has no fast code. Handshakes run on the same threads as
/// heartbeats, and with that curve a node's reconnections delay them for long enough to cause elections.
pub(super) fn generate_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)
}

/// Copies ownership and group read access to `file`. Otherwise, a file written by root would be
/// unreadable to the node's user.
fn adopt_owner(file: &File, path: &Path, mode: u32) -> std::io::Result<()> {
    let replaced = fs::metadata(path).ok();
    let node_key = || fs::metadata(path.with_file_name(NODE_KEY)).ok();
    let sibling = replaced.or_else(node_key);
    let directory = || fs::metadata(path.parent()?).ok();
    let Some(template) = sibling.clone().or_else(directory) else {
        return Ok(());
    };
    let own = file.metadata()?;
    if (own.uid(), own.gid()) != (template.uid(), template.gid()) {
        match fchown(file, Some(template.uid()), Some(template.gid())) {
            // Only root can change a file's owner, and only root-owned files cause a problem.
            Err(_) if own.uid() != 0 => return Ok(()),
            changed => changed?,
        }
    }
    let is_shared_with_group = sibling.is_some() || template.mode() & 0o007 == 0;
    let group_read = if is_shared_with_group { template.mode() & 0o040 } else { 0 };
    file.set_permissions(fs::Permissions::from_mode(mode | group_read))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trust::certificates::{Trust, self_signed};

    const NOW_MS: u64 = 1_800_000_000_000;

    #[test]
    fn new_keys_are_readable_by_the_group_that_has_the_directory_to_itself() {
        for (directory_mode, key_mode) in [(0o750, 0o640), (0o755, 0o600), (0o700, 0o600)] {
            let directory = tempfile::tempdir().unwrap();
            let path = directory.path();
            fs::set_permissions(path, fs::Permissions::from_mode(directory_mode)).unwrap();
            let authority = CertificateAuthority::create(path, [3; 16], NOW_MS).unwrap();
            authority.issue(path, 1, &[], NOW_MS).unwrap();
            for key in [AUTHORITY_KEY, NODE_KEY] {
                let mode = fs::metadata(path.join(key)).unwrap().mode();
                assert_eq!(mode & 0o777, key_mode, "{key} in {directory_mode:o}");
            }
        }
    }

    #[test]
    fn authority_is_created_once_and_keys_are_owner_only() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path();
        let created = CertificateAuthority::create(path, [3; 16], NOW_MS).unwrap();
        assert_eq!(created.cluster_id(), [3; 16]);
        let again = CertificateAuthority::create(path, [3; 16], NOW_MS).err().unwrap();
        assert!(matches!(again, CertificateError::AuthorityExists { .. }));
        let loaded = CertificateAuthority::load(path).unwrap();
        assert_eq!(loaded.cluster_id(), [3; 16]);
        let node = path.join("node");
        loaded.issue(&node, 7, &["pool.example".into()], NOW_MS).unwrap();
        for key in [path.join(AUTHORITY_KEY), node.join(NODE_KEY)] {
            let mode = fs::metadata(&key).unwrap().permissions().mode();
            assert_eq!(mode & 0o777, 0o600, "{}", key.display());
        }
        assert!(!node.join(AUTHORITY_KEY).exists());

        CertificateAuthority::generate([3; 16], NOW_MS).unwrap().share_key(path).unwrap();
        let mixed = CertificateAuthority::load(path).err().unwrap();
        assert!(mixed.to_string().contains("ca.key: not the key of the CA"), "{mixed}");
    }

    #[test]
    fn new_keys_are_p256_and_a_p384_key_is_still_certified() {
        let directory = tempfile::tempdir().unwrap();
        let authority = CertificateAuthority::create(directory.path(), [3; 16], NOW_MS).unwrap();
        let (_, for_miners) = self_signed("pool.example").unwrap();
        for pem in [authority.key_pem(), &NodeKey::generate().unwrap().pem(), &for_miners] {
            assert_eq!(KeyPair::from_pem(pem).unwrap().algorithm(), &PKCS_ECDSA_P256_SHA256);
        }
        let other = NodeKey(KeyPair::generate_for(&rcgen::PKCS_ECDSA_P384_SHA384).unwrap());
        let signed = authority.renew(7, &other.public_key(), Vec::new(), NOW_MS).unwrap();
        let chain = parse_all(directory.path(), signed.as_bytes()).unwrap();
        assert_eq!(Trust::read(directory.path()).unwrap().issuer_of(&chain), Some(0));
    }

    #[test]
    fn node_cannot_choose_a_name_in_the_clusters_domain() {
        let authority = CertificateAuthority::generate([3; 16], NOW_MS).unwrap();
        let other = PeerName { cluster_id: [3; 16], node_id: 2 }.to_string();
        let names = vec![
            other.to_uppercase(),
            other.replace("node-2", "*"),
            lineage_name(u64::MAX),
            "pool.example".to_owned(),
        ];
        let key = NodeKey::generate().unwrap().public_key();
        let signed = authority.renew(7, &key, names, NOW_MS).unwrap();
        let (_, pem) = x509_parser::pem::parse_x509_pem(signed.as_bytes()).unwrap();
        let certificate = pem.parse_x509().unwrap();
        let names = certificate.subject_alternative_name().unwrap().unwrap();
        assert_eq!(names.value.general_names.len(), 3, "its own, any node's and pool.example");
    }
}
