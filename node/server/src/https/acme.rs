//! Obtains one certificate for all nodes through ACME (RFC 8555). The leader orders and renews it,
//! and every node responds to challenges and serves it.
//!
//! The account and certificate are exchanged only between nodes ([`store`]). A deposed leader
//! cannot order, because a leader first confirms its leadership with a majority.

mod challenge;
mod order;
mod pem;
mod schedule;
mod store;
mod transport;

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use bytes::Bytes;
use futures_util::future::join_all;
use instant_acme::{Account, CertificateIdentifier, Order};
use parking_lot::Mutex;
use prost::Message;
use raftpool_leader::{ControlLoop, Next, confirm_leadership};
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_proto::node::{
    ChallengeText, NodeRequest, NodeResponse, SiteCertificate, SiteCertificateRequest,
};
use raftpool_raft::RaftNode;
use rand::Rng;
use tokio::sync::Notify;
use tokio::task::JoinHandle;

use crate::config::AcmeSection;
use crate::system::now_ms;
use pem::IssuedCertificate;
use schedule::RenewalSchedule;
use transport::Transport;

pub(super) use challenge::router;
pub(crate) use store::AcmeStore;

/// Interval at which the leader synchronizes the members and checks whether renewal is due.
const ROUND_INTERVAL: Duration = Duration::from_secs(5);
/// Timeout for one member's response during synchronization.
const PEER_TIMEOUT: Duration = Duration::from_secs(3);

/// Obtains and renews the certificate until dropped.
pub(crate) struct AcmeManager {
    task: JoinHandle<()>,
    listening: Arc<Notify>,
}

impl AcmeManager {
    /// Spawns the renewal task, which waits for [`AcmeManager::begin`].
    ///
    /// # Errors
    /// Fails if no trusted CA certificates can be loaded.
    pub(super) fn start(
        section: AcmeSection,
        store: Arc<AcmeStore>,
        failure: Arc<Mutex<Option<String>>>,
        raft: Arc<RaftNode>,
    ) -> anyhow::Result<Self> {
        let transport =
            Transport::new(section.ca_file.as_deref()).context("api.tls.acme.ca_file")?;
        let schedule = RenewalSchedule::default();
        let renewal = RenewalTask { section, store, failure, raft, transport, schedule };
        let listening = Arc::new(Notify::new());
        let task = tokio::spawn(renewal.run(listening.clone()));
        Ok(Self { task, listening })
    }

    /// Allows orders. Call this once the API and name server are listening: the CA validates
    /// immediately, and a failed order costs minutes.
    pub(crate) fn begin(&self) {
        self.listening.notify_one();
    }
}

impl Drop for AcmeManager {
    fn drop(&mut self) {
        self.task.abort();
    }
}

struct RenewalTask {
    section: AcmeSection,
    store: Arc<AcmeStore>,
    /// The error of the latest order, if it failed.
    failure: Arc<Mutex<Option<String>>>,
    raft: Arc<RaftNode>,
    transport: Transport,
    schedule: RenewalSchedule,
}

impl ControlLoop for RenewalTask {
    type Step = ();

    async fn step(&mut self) {
        if !confirm_leadership(&*self.raft).await {
            // The current leader reports failures. The backoff is kept, so that flapping
            // leadership does not contact the CA each time.
            *self.failure.lock() = None;
            return;
        }
        self.sync_members(&[]).await;
        if self.schedule.is_paused(self.transport.pause_until()) || !self.is_due().await {
            return;
        }
        // The other members receive a new certificate in the next step.
        match self.renew().await {
            Ok(issued) => {
                self.schedule.succeeded(&issued);
                *self.failure.lock() = None;
                tracing::info!(names = ?self.section.names, "obtained a new API certificate");
            }
            Err(error) => {
                let pause_s = self.schedule.failed().as_secs();
                let reason = format!("{error:#}");
                tracing::error!(reason, pause_s, "cannot obtain a new API certificate");
                *self.failure.lock() = Some(reason);
            }
        }
    }
}

impl RenewalTask {
    async fn run(mut self, listening: Arc<Notify>) {
        listening.notified().await;
        raftpool_leader::run(&mut self, |()| Next::Every(ROUND_INTERVAL)).await;
    }

    /// Returns whether no certificate covers all names, or renewal is due.
    async fn is_due(&mut self) -> bool {
        let issued = self.with_store(AcmeStore::issued).await.flatten();
        let Some(issued) = issued.filter(|issued| issued.covers(&self.section.names)) else {
            return true;
        };
        let renew_at_ms = match self.schedule.cached_renewal_ms(&issued) {
            Some(renew_at_ms) => renew_at_ms,
            None => {
                let renew_at_ms = self.renewal_time_ms(&issued).await;
                self.schedule.cache_renewal(&issued, renew_at_ms)
            }
        };
        now_ms() >= renew_at_ms
    }

    /// Returns a random time in the CA's suggested renewal window (RFC 9773), or else the time at
    /// which a third of the lifetime remains.
    async fn renewal_time_ms(&self, issued: &IssuedCertificate) -> u64 {
        let request = async {
            let known = self.with_store(AcmeStore::account).await.flatten();
            let account = order::load_account(&self.section, &self.transport, known).await?;
            let account = account.context("no ACME account exists for this CA")?;
            self.renewal_window(&account, issued).await
        };
        match request.await {
            Ok((start_ms, end_ms)) => {
                let latest_ms = end_ms.max(start_ms.saturating_add(1));
                rand::rng().random_range(start_ms..latest_ms)
            }
            Err(error) => {
                let error = format!("{error:#}");
                tracing::debug!(error, "no renewal information from the CA");
                issued.renew_by_ms()
            }
        }
    }

    async fn renewal_window(
        &self,
        account: &Account,
        issued: &IssuedCertificate,
    ) -> anyhow::Result<(u64, u64)> {
        let id =
            CertificateIdentifier::try_from(&issued.certificate).map_err(anyhow::Error::msg)?;
        let (info, _) = account.renewal_info(&id).await?;
        let in_ms = |seconds: i64| u64::try_from(seconds).unwrap_or(0).saturating_mul(1_000);
        let renewal_window = info.suggested_window;
        Ok((
            in_ms(renewal_window.start.unix_timestamp()),
            in_ms(renewal_window.end.unix_timestamp()),
        ))
    }

    async fn renew(&self) -> anyhow::Result<IssuedCertificate> {
        let known = self.with_store(AcmeStore::account).await.flatten();
        let known = order::load_account(&self.section, &self.transport, known).await?;
        let started = match &known {
            Some(account) => order::begin(&self.section, account).await,
            None => self.begin_with_new_account().await,
        };
        let (order, texts) = match started {
            Err(error) if order::is_account_gone(&error) => self.begin_with_new_account().await?,
            started => started?,
        };
        // The CA may contact any node, so all of them need the account or the TXT records first.
        self.sync_members(&texts).await;
        let certificate = order::finish(&self.section, order).await?;
        let issued =
            IssuedCertificate::read(&certificate).context("cannot parse the certificate")?;
        self.save(String::new(), certificate).await?;
        Ok(issued)
    }

    async fn begin_with_new_account(&self) -> anyhow::Result<(Order, Vec<ChallengeText>)> {
        let (account, text) = order::new_account(&self.section, &self.transport).await?;
        self.save(text, String::new()).await?;
        order::begin(&self.section, &account).await
    }

    /// Stores the account and the certificate, skipping either if it is empty.
    async fn save(&self, account: String, certificate: String) -> anyhow::Result<()> {
        let new = SiteCertificate { account, certificate };
        let saved = self.with_store(move |store| store.merge(&new, true)).await;
        saved.context("the node is shutting down")?
    }

    /// Synchronizes the account and certificate with the trusted members, and publishes `texts` on their
    /// name servers.
    async fn sync_members(&self, texts: &[ChallengeText]) {
        self.store.set_texts(texts.to_vec());
        let members = self.raft.trusted_members().into_iter();
        let exchanges = members.map(|node_id| async move {
            if let Err(error) = self.exchange(node_id, texts).await {
                let error = format!("{error:#}");
                tracing::debug!(
                    node_id,
                    error,
                    "cannot synchronize the API certificate with a node"
                );
            }
        });
        join_all(exchanges).await;
    }

    async fn exchange(&self, node_id: u64, texts: &[ChallengeText]) -> anyhow::Result<()> {
        let local = self.local().await?;
        let Some(other) = self.request_peer(node_id, &local, false, texts).await? else {
            return Ok(());
        };
        let merged = self.with_store(move |store| store.merge(&other, false)).await;
        merged.context("cannot store the other node's certificate")??;
        let local = self.local().await?;
        self.request_peer(node_id, &local, true, texts).await.map(drop)
    }

    /// Sends a synchronization request. Returns the other node's account and certificate if they
    /// differ.
    async fn request_peer(
        &self,
        node_id: u64,
        local: &SiteCertificate,
        is_offered: bool,
        texts: &[ChallengeText],
    ) -> anyhow::Result<Option<SiteCertificate>> {
        let request = SiteCertificateRequest {
            digest: store::digest_of(local),
            offered: is_offered.then(|| local.clone()),
            texts: texts.to_vec(),
        };
        let request = NodeRequest { request: Some(Request::SiteCertificate(request)) };
        let request = Bytes::from(request.encode_to_vec());
        let reply = self.raft.call_peer(node_id, request, PEER_TIMEOUT).await?;
        match NodeResponse::decode(reply)?.response {
            Some(Response::SiteCertificate(response)) => Ok(response.other),
            _ => {
                anyhow::bail!("cannot decode the node's response; the versions may be incompatible")
            }
        }
    }

    async fn local(&self) -> anyhow::Result<SiteCertificate> {
        let local = self.with_store(AcmeStore::contents).await;
        local.context("cannot read this node's certificate")
    }

    /// Runs a store operation on the blocking pool. Returns `None` if the node is shutting down.
    async fn with_store<T: Send + 'static>(
        &self,
        operation: impl FnOnce(&AcmeStore) -> T + Send + 'static,
    ) -> Option<T> {
        let store = self.store.clone();
        tokio::task::spawn_blocking(move || operation(&store)).await.ok()
    }
}
