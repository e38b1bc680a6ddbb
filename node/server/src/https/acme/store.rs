//! Stores the ACME account, the certificate and the schedule that the nodes share, each in a private
//! file in the data directory. They are not in the ledger, so backups and exports never contain them.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::Context;
use parking_lot::{Mutex, RwLock};
use raftpool_proto::node::renewal_response::State;
use raftpool_proto::node::{
    AcmeMember, ChallengeText, Nothing, RenewalRequest, SiteCertificate, SiteCertificateRequest,
    SiteCertificateResponse,
};
use sha2::{Digest, Sha256};
use tokio::sync::watch;

use super::account::StoredAccount;
use super::inventory::HeldCertificate;
use super::pem::IssuedCertificate;
use super::schedule::Schedule;
use crate::config::{AcmeSection, CERTIFICATE_FILE};
use crate::host::files::AtomicFile;
use crate::system::now_ms;

const ACCOUNT_FILE: &str = "api-account.json";
const SCHEDULE_FILE: &str = "api-schedule.json";

/// A node's ACME state: the shared files, and the current challenge responses.
pub(crate) struct AcmeStore {
    directory: PathBuf,
    pub(super) section: AcmeSection,
    /// Identifies this process.
    instance: u64,
    thumbprint: RwLock<Option<String>>,
    schedule: RwLock<Schedule>,
    texts: watch::Sender<Vec<ChallengeText>>,
    /// An operator's request that the leader's next step accepts.
    request: Mutex<Option<RenewalRequest>>,
    is_leading: AtomicBool,
    /// Serializes changes to the files.
    write_lock: Mutex<()>,
}

/// The account and the certificate, if they exist and are valid.
pub(super) struct Stored {
    pub(super) account: Option<StoredAccount>,
    pub(super) issued: Option<IssuedCertificate>,
}

impl AcmeStore {
    /// Opens the store in a data directory. Blocks.
    pub(crate) fn open(directory: &Path, section: AcmeSection) -> Self {
        let schedule = std::fs::read(directory.join(SCHEDULE_FILE)).unwrap_or_default();
        let store = Self {
            directory: directory.to_owned(),
            section,
            instance: rand::random(),
            thumbprint: RwLock::default(),
            schedule: RwLock::new(serde_json::from_slice(&schedule).unwrap_or_default()),
            texts: watch::Sender::default(),
            request: Mutex::default(),
            is_leading: AtomicBool::default(),
            write_lock: Mutex::default(),
        };
        *store.thumbprint.write() = store.read().account.map(|account| account.thumbprint);
        store
    }

    /// Runs an operation on the blocking pool.
    pub(crate) async fn blocking<T: Send + 'static>(
        self: &Arc<Self>,
        operation: impl FnOnce(&Self) -> anyhow::Result<T> + Send + 'static,
    ) -> anyhow::Result<T> {
        let store = self.clone();
        let task = tokio::task::spawn_blocking(move || operation(&store));
        task.await.context("the node is shutting down")?
    }

    /// Returns why the last order failed.
    pub(crate) fn order_problem(&self) -> Option<String> {
        self.schedule.read().problem()
    }

    pub(crate) fn is_leading(&self) -> bool {
        self.is_leading.load(Ordering::Relaxed)
    }

    /// Returns how the certificate differs from what this node's configuration calls for, except
    /// in the names that the leader reports. Blocks.
    pub(crate) fn mismatches(&self) -> Vec<String> {
        let Stored { account, issued: Some(issued) } = self.read() else {
            return vec!["the API certificate has not been issued yet".into()];
        };
        let failed = self.schedule().failure.names;
        let is_reported = |name: &str| failed.contains_key(&name.to_lowercase());
        let missing = self.section.names.iter().filter(|it| !issued.covers(it) && !is_reported(it));
        let describe = |name| format!("the API certificate lacks {name} of api.tls.acme.names");
        let mut mismatches = Vec::from_iter(missing.map(describe));
        if let Some(account) = account.filter(|it| it.directory() != self.section.directory) {
            mismatches.push(format!(
                "the pool uses the CA at {}, which is not this node's api.tls.acme.directory",
                account.directory()
            ));
        }
        mismatches
    }

    /// Returns how far an operator's request has come, and queues it if it is new.
    pub(crate) fn renew(&self, request: RenewalRequest) -> State {
        self.schedule.read().state_of(request).unwrap_or_else(|| {
            *self.request.lock() = Some(request);
            State::InProgress(Nothing {})
        })
    }

    pub(super) fn take_request(&self) -> Option<RenewalRequest> {
        self.request.lock().take()
    }

    pub(super) fn set_leading(&self, is_leading: bool) {
        self.is_leading.store(is_leading, Ordering::Relaxed);
        if !is_leading {
            self.take_request();
        }
    }

    pub(super) fn member(&self) -> AcmeMember {
        let AcmeSection { names, directory, .. } = self.section.clone();
        AcmeMember { names, directory, instance: self.instance }
    }

    /// Returns the thumbprint for HTTP challenges, once an account exists.
    pub(super) fn thumbprint(&self) -> Option<String> {
        self.thumbprint.read().clone()
    }

    /// Subscribes to the TXT records for DNS challenges.
    pub(crate) fn texts(&self) -> watch::Receiver<Vec<ChallengeText>> {
        self.texts.subscribe()
    }

    /// Serves the TXT records of the pending order, and no others.
    pub(super) fn update_texts(&self) {
        let order = self.schedule.read().order.clone();
        let texts = order.into_iter().flat_map(|order| order.texts);
        self.texts.send_replace(texts.map(|(name, text)| ChallengeText { name, text }).collect());
    }

    /// Reads both files, treating an unreadable one as empty. Blocks.
    fn contents(&self) -> SiteCertificate {
        let read = |name| std::fs::read_to_string(self.directory.join(name));
        SiteCertificate {
            account: read(ACCOUNT_FILE).unwrap_or_default(),
            certificate: read(CERTIFICATE_FILE).unwrap_or_default(),
        }
    }

    /// Blocks.
    pub(super) fn read(&self) -> Stored {
        let contents = self.contents();
        Stored {
            account: serde_json::from_str(&contents.account).ok(),
            issued: IssuedCertificate::read(&contents.certificate).ok(),
        }
    }

    pub(super) fn schedule(&self) -> Schedule {
        self.schedule.read().clone()
    }

    /// Stores the leader's schedule, and returns whether it has changed. Blocks.
    pub(super) fn change_schedule(&self, mut new: Schedule, now_ms: u64) -> anyhow::Result<bool> {
        let _guard = self.write_lock.lock();
        let current = self.schedule();
        new.changed_at_ms = current.changed_at_ms;
        new.unite(&current.inventory, now_ms);
        if new == current {
            return Ok(false);
        }
        new.changed_at_ms = now_ms.max(current.changed_at_ms + 1);
        self.replace_schedule(new).map(|()| true)
    }

    /// Adopts another node's schedule, if it has sent one and that is newer, and unites the
    /// inventories. Blocks.
    pub(super) fn merge_schedule(&self, json: &str) -> anyhow::Result<()> {
        if json.is_empty() {
            return Ok(());
        }
        let other: Schedule = serde_json::from_str(json).context("invalid schedule")?;
        let _guard = self.write_lock.lock();
        let own = self.schedule();
        // A node that was just upgraded has the current stamp, but lacks the order.
        let rank = |it: &Schedule| (it.changed_at_ms, it.order.is_some());
        let (mut newer, older) =
            if rank(&other) > rank(&own) { (other, own) } else { (own, other) };
        newer.unite(&older.inventory, now_ms());
        self.replace_schedule(newer)
    }

    /// Merges another node's state. The newer certificate and the newer account win. The leader's
    /// account always wins, because the leader orders with it. Blocks.
    ///
    /// # Errors
    /// Fails if a file cannot be written, or if the account or certificate is invalid.
    pub(super) fn merge(
        &self,
        other: &SiteCertificate,
        is_from_leader: bool,
    ) -> anyhow::Result<()> {
        let _guard = self.write_lock.lock();
        let own = self.read();
        let account = (!other.account.is_empty()).then(|| serde_json::from_str(&other.account));
        let account: Option<StoredAccount> = account.transpose().context("invalid ACME account")?;
        let pem = Some(other.certificate.as_str()).filter(|pem| !pem.is_empty());
        let offered = Stored {
            account: account.clone().or_else(|| own.account.clone()),
            issued: pem.map(IssuedCertificate::read).transpose().context("invalid certificate")?,
        };
        let mut schedule = self.schedule();
        schedule.remember(&own, now_ms());
        schedule.remember(&offered, now_ms());
        self.replace_schedule(schedule)?;
        if let Some(offered) = account {
            let is_better = |own: StoredAccount| {
                own != offered && (is_from_leader || own.created_at_ms < offered.created_at_ms)
            };
            if own.account.is_none_or(is_better) {
                self.write(ACCOUNT_FILE, &other.account)?;
                *self.thumbprint.write() = Some(offered.thumbprint);
            }
        }
        if let Some(offered) = offered.issued
            && own.issued.is_none_or(|own| own.obtained_at_ms < offered.obtained_at_ms)
        {
            self.write(CERTIFICATE_FILE, &other.certificate)?;
        }
        Ok(())
    }

    /// Creates the leader's synchronization request. Blocks.
    pub(super) fn sync_request(&self, is_offered: bool) -> anyhow::Result<SiteCertificateRequest> {
        let (contents, schedule) = (self.contents(), self.schedule());
        Ok(SiteCertificateRequest {
            digest: digest_of(&contents, &schedule.inventory),
            offered: is_offered.then_some(contents),
            texts: self.texts.borrow().clone(),
            schedule: encode(schedule, is_offered)?,
        })
    }

    /// Handles the leader's synchronization request. Blocks.
    pub(crate) fn respond(
        &self,
        request: SiteCertificateRequest,
    ) -> anyhow::Result<SiteCertificateResponse> {
        self.texts.send_replace(request.texts);
        // The leader's inventory comes first, because it knows which account has ordered what.
        self.merge_schedule(&request.schedule)?;
        if let Some(offered) = request.offered {
            self.merge(&offered, true)?;
        }
        let (contents, schedule) = (self.contents(), self.schedule());
        let is_different = digest_of(&contents, &schedule.inventory) != request.digest;
        Ok(SiteCertificateResponse {
            other: is_different.then_some(contents),
            schedule: encode(schedule, is_different)?,
            member: Some(self.member()),
        })
    }

    /// Keeps the schedule in memory even if the disk fails, so that the CA is not flooded.
    fn replace_schedule(&self, new: Schedule) -> anyhow::Result<()> {
        if *self.schedule.read() == new {
            return Ok(());
        }
        let json = serde_json::to_string(&new)?;
        *self.schedule.write() = new;
        self.write(SCHEDULE_FILE, &json)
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
fn digest_of(contents: &SiteCertificate, inventory: &[HeldCertificate]) -> Vec<u8> {
    let mut digest = Sha256::new();
    digest.update(&contents.account);
    digest.update([0_u8]);
    digest.update(&contents.certificate);
    for held in inventory {
        digest.update(&held.der);
        digest.update([u8::from(held.is_revoked)]);
    }
    digest.finalize().to_vec()
}

/// Encodes the schedule for another node. It is sent every second, so the large inventory is included
/// only when the digests differ.
fn encode(mut schedule: Schedule, includes_inventory: bool) -> serde_json::Result<String> {
    if !includes_inventory {
        schedule.inventory.clear();
    }
    serde_json::to_string(&schedule)
}

#[cfg(test)]
mod tests;
