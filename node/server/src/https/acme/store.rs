//! Stores the ACME account and certificate that the nodes share, each in a private file in the data
//! directory. They are not in the ledger, so backups and exports never contain them.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use parking_lot::{Mutex, RwLock};
use raftpool_proto::node::{
    ChallengeText, SiteCertificate, SiteCertificateRequest, SiteCertificateResponse,
};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use tokio::sync::watch;

use super::pem::IssuedCertificate;
use crate::config::CERTIFICATE_FILE;
use crate::host::files::AtomicFile;

const ACCOUNT_FILE: &str = "api-account.json";

/// The stored form of an ACME account.
#[derive(Serialize, Deserialize)]
pub(super) struct Account {
    /// The key thumbprint that is part of every challenge response (RFC 8555, section 8.1).
    pub(super) thumbprint: String,
    /// The `instant_acme` credentials, including the private key.
    pub(super) credentials: serde_json::Value,
}

/// The account and certificate files, and the current challenge responses.
pub(crate) struct AcmeStore {
    directory: PathBuf,
    thumbprint: RwLock<Option<String>>,
    texts: watch::Sender<Vec<ChallengeText>>,
    /// Serializes changes to the files.
    write_lock: Mutex<()>,
}

impl AcmeStore {
    /// Opens the store in a data directory. Blocks.
    pub(crate) fn open(directory: &Path) -> Self {
        let store = Self {
            directory: directory.to_owned(),
            thumbprint: RwLock::default(),
            texts: watch::Sender::default(),
            write_lock: Mutex::default(),
        };
        *store.thumbprint.write() = store.account().map(|account| account.thumbprint);
        store
    }

    /// Returns the thumbprint for HTTP challenges, once an account exists.
    pub(super) fn thumbprint(&self) -> Option<String> {
        self.thumbprint.read().clone()
    }

    /// Subscribes to the TXT records for DNS challenges.
    pub(crate) fn texts(&self) -> watch::Receiver<Vec<ChallengeText>> {
        self.texts.subscribe()
    }

    pub(super) fn set_texts(&self, texts: Vec<ChallengeText>) {
        self.texts.send_replace(texts);
    }

    /// Reads both files, treating an unreadable one as empty. Blocks.
    pub(super) fn contents(&self) -> SiteCertificate {
        let read = |name| std::fs::read_to_string(self.directory.join(name));
        SiteCertificate {
            account: read(ACCOUNT_FILE).unwrap_or_default(),
            certificate: read(CERTIFICATE_FILE).unwrap_or_default(),
        }
    }

    pub(super) fn account(&self) -> Option<Account> {
        serde_json::from_str(&self.contents().account).ok()
    }

    pub(super) fn issued(&self) -> Option<IssuedCertificate> {
        IssuedCertificate::read(&self.contents().certificate).ok()
    }

    /// Merges another node's state. The newer certificate wins. The account is adopted if this node
    /// has none, or if it comes from the leader, which orders with it. Blocks.
    ///
    /// # Errors
    /// Fails if a file cannot be written, or if the account or certificate is invalid.
    pub(super) fn merge(
        &self,
        other: &SiteCertificate,
        is_from_leader: bool,
    ) -> anyhow::Result<()> {
        let _guard = self.write_lock.lock();
        let contents = self.contents();
        let is_wanted = is_from_leader || contents.account.is_empty();
        if is_wanted && !other.account.is_empty() && other.account != contents.account {
            let account: Account =
                serde_json::from_str(&other.account).context("invalid ACME account")?;
            self.write(ACCOUNT_FILE, &other.account)?;
            *self.thumbprint.write() = Some(account.thumbprint);
        }
        if !other.certificate.is_empty() && other.certificate != contents.certificate {
            let offered =
                IssuedCertificate::read(&other.certificate).context("invalid certificate")?;
            let is_newer = IssuedCertificate::read(&contents.certificate)
                .map_or(true, |contents| contents.from_ms < offered.from_ms);
            if is_newer {
                self.write(CERTIFICATE_FILE, &other.certificate)?;
            }
        }
        Ok(())
    }

    /// Handles the leader's synchronization request. Blocks.
    pub(crate) fn respond(
        &self,
        request: SiteCertificateRequest,
    ) -> Result<SiteCertificateResponse, String> {
        self.set_texts(request.texts);
        if let Some(offered) = request.offered {
            let merged = self.merge(&offered, true);
            merged.map_err(|error| format!("{error:#}"))?;
        }
        let contents = self.contents();
        Ok(SiteCertificateResponse {
            other: (digest_of(&contents) != request.digest).then_some(contents),
        })
    }

    fn write(&self, name: &str, content: &str) -> anyhow::Result<()> {
        let path = self.directory.join(name);
        let write = || {
            let mut file = AtomicFile::private(&path)?;
            file.write_all(content.as_bytes())?;
            file.finish()
        };
        write().with_context(|| format!("cannot write {}", path.display()))
    }
}

/// Returns the digest with which two nodes compare their state.
pub(super) fn digest_of(contents: &SiteCertificate) -> Vec<u8> {
    let mut digest = Sha256::new();
    digest.update(&contents.account);
    digest.update([0_u8]);
    digest.update(&contents.certificate);
    digest.finalize().to_vec()
}

pub(super) fn serialize_account(
    thumbprint: &str,
    credentials: &instant_acme::AccountCredentials,
) -> anyhow::Result<String> {
    ensure!(!thumbprint.is_empty(), "the account has no thumbprint");
    let account = Account {
        thumbprint: thumbprint.to_owned(),
        credentials: serde_json::to_value(credentials)?,
    };
    Ok(serde_json::to_string(&account)?)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::super::pem::tests::self_signed_pem;
    use super::*;
    use crate::host::files::PRIVATE;

    fn account(name: &str) -> String {
        format!("{{\"thumbprint\":\"{name}\",\"credentials\":{{}}}}")
    }

    fn contents(account: &str, certificate: &str) -> SiteCertificate {
        SiteCertificate { account: account.to_owned(), certificate: certificate.to_owned() }
    }

    #[test]
    fn merge_keeps_newer_certificate_and_leaders_account() {
        let directory = tempfile::tempdir().unwrap();
        let store = AcmeStore::open(directory.path());
        let [old, new] = [2027, 2028].map(|year| self_signed_pem(&["pool.example"], year));
        store.merge(&contents(&account("a"), &old), false).unwrap();
        assert_eq!(store.thumbprint().as_deref(), Some("a"));
        store.merge(&contents(&account("b"), &new), false).unwrap();
        assert_eq!(store.contents(), contents(&account("a"), &new));
        store.merge(&contents(&account("b"), &old), true).unwrap();
        assert_eq!(store.contents(), contents(&account("b"), &new));
        assert_eq!(store.thumbprint().as_deref(), Some("b"));
        assert!(store.merge(&contents("", "nonsense"), true).is_err());

        for name in [ACCOUNT_FILE, CERTIFICATE_FILE] {
            let found = directory.path().join(name).metadata().unwrap();
            assert_eq!(found.permissions().mode() & 0o777, PRIVATE, "{name}");
        }
        let again = AcmeStore::open(directory.path());
        assert_eq!(again.thumbprint().as_deref(), Some("b"));
    }

    #[test]
    fn member_sends_its_state_only_if_digests_differ() {
        let directory = tempfile::tempdir().unwrap();
        let store = AcmeStore::open(directory.path());
        let own = contents(&account("a"), &self_signed_pem(&["pool.example"], 2027));
        let exchange = |offered: Option<&SiteCertificate>, digest: Vec<u8>| {
            let request =
                SiteCertificateRequest { digest, offered: offered.cloned(), texts: Vec::new() };
            store.respond(request).unwrap().other
        };
        assert_eq!(exchange(None, digest_of(&own)), Some(contents("", "")));
        assert_eq!(exchange(Some(&own), digest_of(&own)), None);
        assert_eq!(exchange(None, Vec::new()), Some(own));
    }
}
