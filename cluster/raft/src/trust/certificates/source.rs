//! The certificate files of a node, and the choice between the provisioned ones and those in its
//! data directory.

use std::fs;
use std::hash::{DefaultHasher, Hasher};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use raftpool_ledger::Clock;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::sign::CertifiedKey;

use super::error::CertificateError;
use super::name::{lineage_from_ms, valid_from_ms};
use super::store::{check_name, parse_all, x509};
use super::trust::{ROTATED, Trust};
use super::{AUTHORITY_CERTIFICATE, AUTHORITY_KEY, NODE_CERTIFICATE, NODE_KEY, RENEWED};
use crate::Identity;
use crate::error::chain;

/// The locations of the certificate files.
pub(super) struct Source {
    /// The directory that operators provision.
    pub(super) directory: PathBuf,
    /// Has the renewed certificate and the rotated CA, if any.
    pub(super) data_directory: Option<PathBuf>,
    pub(super) clock: Option<Arc<dyn Clock>>,
}

/// Hashes of the files' contents.
///
/// Modification time and size cannot detect a replacement: a renewed certificate has the same
/// length as the old one, and timestamps can be coarse or fixed by the deployment tool.
pub(super) type Fingerprint = Vec<Option<u64>>;

/// A node's certificate and its key.
pub(super) struct Credentials {
    pub(super) path: PathBuf,
    pub(super) chain: Vec<CertificateDer<'static>>,
    pub(super) key: PrivateKeyDer<'static>,
    /// The position of its CA among the trusted ones.
    issuer: Option<usize>,
    /// The start of its lineage, and then of its own validity.
    from_ms: (u64, u64),
}

impl Source {
    pub(super) fn fingerprint(&self) -> Fingerprint {
        let provisioned = [NODE_CERTIFICATE, NODE_KEY, AUTHORITY_CERTIFICATE];
        let mut paths = Vec::from(provisioned.map(|name| self.directory.join(name)));
        if let Some(data_directory) = &self.data_directory {
            paths.push(data_directory.join(RENEWED));
            paths.extend(Trust::files(data_directory));
        }
        let hash = |path| {
            let mut hasher = DefaultHasher::new();
            hasher.write(&fs::read(path).ok()?);
            Some(hasher.finish())
        };
        paths.into_iter().map(hash).collect()
    }

    pub(super) fn provisioned_authority(&self) -> Option<PathBuf> {
        self.directory.join(AUTHORITY_KEY).exists().then(|| self.directory.clone())
    }

    pub(super) fn rotated_authority(&self) -> Option<PathBuf> {
        let directory = self.data_directory.as_ref()?.join(ROTATED);
        directory.join(AUTHORITY_KEY).exists().then_some(directory)
    }

    pub(super) fn trust(&self, identity: Identity) -> Result<Trust, CertificateError> {
        let provisioned = Trust::read(&self.directory)?;
        let Some(data_directory) = &self.data_directory else {
            return Ok(provisioned);
        };
        provisioned.or_rotated(data_directory).map_err(|error| match error {
            CertificateError::Unusable { .. } => CertificateError::Damaged {
                problem: chain(&error),
                remedy: format!(
                    "{}, and then move {} away",
                    self.reissue_advice(identity),
                    data_directory.join(ROTATED).display()
                ),
            },
            other => other,
        })
    }

    /// Returns the newer of the provisioned and the renewed certificate, and a description of the
    /// provisioned one if it is newer but must be ignored. After a rotation, the one from the newer
    /// CA counts as newer.
    pub(super) fn credentials(
        &self,
        identity: Identity,
        trust: &Trust,
    ) -> Result<(Credentials, Option<String>), CertificateError> {
        let [path, key_path] = [NODE_CERTIFICATE, NODE_KEY].map(|name| self.directory.join(name));
        let provisioned = Credentials::read(&path, &key_path, identity, trust)?;
        let Some(renewed_path) = self.data_directory.as_ref().map(|data| data.join(RENEWED)) else {
            return Ok((provisioned, None));
        };
        let is_retired = trust.is_rotated() && provisioned.issuer.is_none();
        let renewed = match Credentials::read_renewed(&renewed_path, identity, trust) {
            Ok(renewed) => renewed,
            Err(error) if is_retired => {
                let remedy = self.reissue_advice(identity);
                return Err(CertificateError::Damaged { problem: chain(&error), remedy });
            }
            Err(error) => {
                if renewed_path.exists() {
                    tracing::warn!(error = chain(&error), "ignoring the renewed certificate");
                }
                return Ok((provisioned, None));
            }
        };
        if is_retired {
            let problem = (provisioned.from_ms > renewed.from_ms).then(|| {
                let (path, advice) = (path.display(), self.reissue_advice(identity));
                format!("{path} is ignored, because its CA is no longer trusted; {advice}")
            });
            return Ok((renewed, problem));
        }
        let rank = |it: &Credentials| (it.issuer.filter(|_| trust.is_rotated()), it.from_ms);
        Ok((if rank(&renewed) > rank(&provisioned) { renewed } else { provisioned }, None))
    }

    fn reissue_advice(&self, identity: Identity) -> String {
        let has_key = self.provisioned_authority().or(self.rotated_authority()).is_some();
        format!(
            "run `raftpool cluster issue {} --ca CA --out {}{}`, where CA is `{ROTATED}` in the data \
             directory of a member that has the current CA's key{}",
            identity.node_id,
            self.directory.display(),
            if has_key { " --with-ca" } else { "" },
            if has_key { "; for a mining-only node, omit the last option" } else { "" }
        )
    }
}

impl Credentials {
    fn read(
        path: &Path,
        key_path: &Path,
        identity: Identity,
        trust: &Trust,
    ) -> Result<Self, CertificateError> {
        let read = |path: &Path| fs::read(path).map_err(CertificateError::file("read", path));
        let chain = parse_all(path, &read(path)?)?;
        let certificate = x509(path, &chain[0])?;
        check_name(path, &certificate, identity)?;
        let from_ms = (lineage_from_ms(&certificate), valid_from_ms(&certificate));
        let key = PrivateKeyDer::from_pem_slice(&read(key_path)?)
            .map_err(|error| CertificateError::unusable(key_path, error))?;
        Ok(Self { path: path.into(), issuer: trust.issuer_of(&chain), from_ms, chain, key })
    }

    /// Reads the file that has both, and checks that a peer would accept them.
    fn read_renewed(
        path: &Path,
        identity: Identity,
        trust: &Trust,
    ) -> Result<Self, CertificateError> {
        let renewed = Self::read(path, path, identity, trust)?;
        if renewed.issuer.is_none() {
            let problem = format!("is damaged, or not signed by a CA in {}", trust.path.display());
            return Err(CertificateError::unusable(path, problem));
        }
        #[expect(deprecated, reason = "ring is the only provider that is built")]
        let provider = ring::default_provider();
        CertifiedKey::from_der(renewed.chain.clone(), renewed.key.clone_key(), &provider)
            .map_err(|_| CertificateError::unusable(path, "has a damaged key"))?;
        Ok(renewed)
    }
}

#[cfg(test)]
mod tests {
    use raftpool_base::time::DAY_MS;
    use raftpool_testkit::assert_contains;
    use tempfile::TempDir;

    use super::*;
    use crate::trust::certificates::{CertificateAuthority, CertificateStore, NodeKey};

    const NOW_MS: u64 = 1_800_000_000_000;
    const IDENTITY: Identity = Identity { cluster_id: [3; 16], node_id: 7 };

    /// A node whose CA was rotated a day after its certificate was issued.
    struct Rotated {
        root: TempDir,
        old: CertificateAuthority,
        new: CertificateAuthority,
    }

    impl Rotated {
        fn new() -> Self {
            let generate = || CertificateAuthority::generate(IDENTITY.cluster_id, NOW_MS).unwrap();
            let node =
                Self { root: tempfile::tempdir().unwrap(), old: generate(), new: generate() };
            node.issue(&node.old, 0);
            let (store, data) = (node.open().unwrap(), node.path("data"));
            store.current().trust.store_with(&data, node.new.certificate_pem()).unwrap();
            node.renew(&store, None, 1);
            Trust::store_only(&data, node.new.certificate_pem()).unwrap();
            node
        }

        fn path(&self, name: &str) -> PathBuf {
            self.root.path().join(name)
        }

        fn open(&self) -> Result<CertificateStore, CertificateError> {
            CertificateStore::open_renewed(&self.path("given"), &self.path("data"), IDENTITY, None)
        }

        fn issue(&self, authority: &CertificateAuthority, day: u64) {
            authority.issue(&self.path("given"), 7, &[], NOW_MS + day * DAY_MS).unwrap();
        }

        fn renew(&self, store: &CertificateStore, lineage_from_ms: Option<u64>, day: u64) {
            let (key, now_ms) = (NodeKey::generate().unwrap(), NOW_MS + day * DAY_MS);
            let signed =
                self.new.renew_in_lineage(7, &key.public_key(), vec![], lineage_from_ms, now_ms);
            store.save_renewed(&signed.unwrap(), &key.pem()).unwrap();
        }

        /// Returns the day on which the certificate in use was signed.
        fn day_in_use(&self) -> u64 {
            (self.open().unwrap().node_from_ms() + 3_600_000 - NOW_MS) / DAY_MS
        }
    }

    #[test]
    fn flipped_bit_is_harmless_or_names_its_file_and_a_remedy() {
        let node = Rotated::new();
        let trusted = node.open().unwrap().current().trust.authorities.clone();
        for name in ["data/ca/history", "data/ca/ca.pem", "data/certificate.pem"] {
            let path = node.path(name);
            let intact = fs::read(&path).unwrap();
            for position in (0..intact.len()).step_by(7) {
                let mut damaged = intact.clone();
                damaged[position] ^= 1 << (position % 8);
                fs::write(&path, damaged).unwrap();
                match node.open() {
                    Ok(store) => {
                        assert_eq!(store.current().trust.authorities, trusted, "{name}:{position}");
                        assert_eq!(node.day_in_use(), 1, "{name}:{position}");
                    }
                    Err(error) => {
                        assert!(error.to_string().starts_with(path.to_str().unwrap()), "{error}");
                        assert_contains(error, "run `raftpool cluster issue 7 --ca CA --out");
                    }
                }
            }
            fs::write(&path, intact).unwrap();
        }
    }

    #[test]
    fn history_without_a_checksum_stays_in_effect() {
        let node = Rotated::new();
        let lines = [&node.old, &node.new].map(|it| hex::encode(it.fingerprint()) + "\n");
        fs::write(node.path("data/ca/history"), lines.concat()).unwrap();
        assert_eq!(node.day_in_use(), 1);
    }

    #[test]
    fn certificate_from_a_retired_ca_is_reported_only_if_provisioned_later() {
        let node = Rotated::new();
        let store = node.open().unwrap();
        assert_eq!(store.ignored_problem(), None);
        assert!(store.has_retired(&node.old) && !store.has_retired(&node.new));
        node.issue(&node.old, 2);
        assert_contains(node.open().unwrap().ignored_problem().unwrap(), "node.pem is ignored");
        node.renew(&store, Some(store.lineage_from_ms()), 31);
        assert_contains(node.open().unwrap().ignored_problem().unwrap(), "node.pem is ignored");
        node.issue(&node.new, 32);
        assert_eq!((node.open().unwrap().ignored_problem(), node.day_in_use()), (None, 32));
    }

    #[test]
    fn issued_certificate_replaces_one_that_was_renewed_before_its_installation() {
        let node = Rotated::new();
        let store = node.open().unwrap();
        node.renew(&store, Some(store.lineage_from_ms()), 31);
        assert_eq!(node.day_in_use(), 31);
        node.issue(&node.new, 30);
        assert_eq!(node.day_in_use(), 30);
    }
}
