//! Obtains one certificate for all nodes through ACME (RFC 8555). The leader orders and renews it,
//! and every node responds to challenges and serves it.
//!
//! The account and certificate are exchanged only between nodes ([`store`]). A deposed leader
//! cannot order, because a leader first confirms its leadership with a majority.

mod answer;
mod order;
mod pem;
mod plan;
mod shared;
mod transport;

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use bytes::Bytes;
use futures_util::future::join_all;
use instant_acme::{Account, CertificateIdentifier, Order};
use parking_lot::Mutex;
use prost::Message;
use raftpool_ledger::Cluster;
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_proto::node::{
    ChallengeText, NodeRequest, NodeResponse, SiteCertificate, SiteCertificateRequest,
};
use raftpool_raft::RaftNode;
use rand::Rng;
use tokio::sync::Notify;
use tokio::task::JoinHandle;
use tokio::time::MissedTickBehavior;

use crate::config::AcmeSection;
use crate::system::now_ms;
use pem::Issued;
use plan::Plan;
use transport::Transport;

pub(super) use answer::router;
pub(crate) use shared::Shared;

/// Interval at which the leader synchronizes the members and checks whether renewal is due.
const ROUND_INTERVAL: Duration = Duration::from_secs(5);
/// Timeout for one member's response during synchronization.
const ASK_TIMEOUT: Duration = Duration::from_secs(3);

/// Obtains and renews the certificate until dropped.
pub(crate) struct Keeper {
    task: JoinHandle<()>,
    listening: Arc<Notify>,
}

impl Keeper {
    /// Spawns the renewal task, which waits for [`AcmeManager::begin`].
    ///
    /// # Errors
    /// Fails if no trusted CA certificates can be loaded.
    pub(super) fn start(
        section: AcmeSection,
        shared: Arc<Shared>,
        failure: Arc<Mutex<Option<String>>>,
        raft: Arc<RaftNode>,
    ) -> anyhow::Result<Self> {
        let transport = Transport::new(section.trust.as_deref()).context("api.tls.acme.ca_file")?;
        let keeping = Keeping { section, shared, failure, raft, transport };
        let listening = Arc::new(Notify::new());
        let task = tokio::spawn(keeping.run(listening.clone()));
        Ok(Self { task, listening })
    }

    /// Allows orders. Call this once the API and name server are listening: the CA validates
    /// immediately, and a failed order costs minutes.
    pub(crate) fn begin(&self) {
        self.listening.notify_one();
    }
}

impl Drop for Keeper {
    fn drop(&mut self) {
        self.task.abort();
    }
}

struct Keeping {
    section: AcmeSection,
    shared: Arc<Shared>,
    /// The error of the latest order, if it failed.
    failure: Arc<Mutex<Option<String>>>,
    raft: Arc<RaftNode>,
    transport: Transport,
}

impl Keeping {
    async fn run(self, listening: Arc<Notify>) {
        listening.notified().await;
        let mut interval = tokio::time::interval(ROUND_INTERVAL);
        interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut plan = Plan::default();
        loop {
            interval.tick().await;
            if !self.raft.leadership().is_leader() || self.raft.linearize().await.is_err() {
                // The current leader reports failures. The backoff is kept, so that flapping
                // leadership does not contact the CA each time.
                *self.failure.lock() = None;
                continue;
            }
            self.spread(&[]).await;
            if plan.is_pausing(self.transport.pause_until()) || !self.is_due(&mut plan).await {
                continue;
            }
            match self.renew().await {
                Ok(issued) => {
                    plan.succeeded(&issued);
                    *self.failure.lock() = None;
                    tracing::info!(names = ?self.section.names, "obtained a new API certificate");
                }
                Err(error) => {
                    let pause = plan.failed();
                    let reason = format!("{error:#}");
                    let pause_s = pause.as_secs();
                    tracing::error!(reason, pause_s, "cannot obtain a new API certificate");
                    *self.failure.lock() = Some(reason);
                }
            }
            // The other members receive it in the next round, which starts at once if this node
            // still leads.
        }
    }

    /// Returns whether no certificate covers all names, or renewal is due.
    async fn is_due(&self, plan: &mut Plan) -> bool {
        let issued = self.of_shared(Shared::issued).await.flatten();
        let Some(issued) = issued.filter(|issued| issued.is_for(&self.section.names)) else {
            return true;
        };
        let renew_at_ms = match plan.advised_ms(&issued) {
            Some(renew_at_ms) => renew_at_ms,
            None => plan.advise(&issued, self.advice(&issued).await),
        };
        now_ms() >= renew_at_ms
    }

    /// Returns a random time in the CA's suggested renewal window (RFC 9773), or else the time at
    /// which a third of the lifetime remains.
    async fn advice(&self, issued: &Issued) -> u64 {
        let asked = async {
            let known = self.of_shared(Shared::account).await.flatten();
            let account = order::known_account(&self.section, &self.transport, known).await?;
            let account = account.context("no ACME account exists for this CA")?;
            self.window(&account, issued).await
        };
        match asked.await {
            Ok((start_ms, end_ms)) => {
                let latest_ms = end_ms.max(start_ms.saturating_add(1));
                rand::rng().random_range(start_ms..latest_ms)
            }
            Err(error) => {
                let error = format!("{error:#}");
                tracing::debug!(error, "no renewal information from the CA");
                issued.old_at_ms()
            }
        }
    }

    async fn window(&self, account: &Account, issued: &Issued) -> anyhow::Result<(u64, u64)> {
        let id =
            CertificateIdentifier::try_from(&issued.certificate).map_err(anyhow::Error::msg)?;
        let (info, _) = account.renewal_info(&id).await?;
        let in_ms = |seconds: i64| u64::try_from(seconds).unwrap_or(0).saturating_mul(1_000);
        let window = info.suggested_window;
        Ok((in_ms(window.start.unix_timestamp()), in_ms(window.end.unix_timestamp())))
    }

    async fn renew(&self) -> anyhow::Result<Issued> {
        let known = self.of_shared(Shared::account).await.flatten();
        let known = order::known_account(&self.section, &self.transport, known).await?;
        let begun = match &known {
            Some(account) => order::begin(&self.section, account).await,
            None => self.begin_anew().await,
        };
        let (order, texts) = match begun {
            Err(error) if order::is_account_gone(&error) => self.begin_anew().await?,
            begun => begun?,
        };
        // The CA may contact any node, so all of them need the account or the TXT records first.
        self.spread(&texts).await;
        let certificate = order::finish(&self.section, order).await?;
        let issued = Issued::read(&certificate).context("cannot parse the certificate")?;
        self.keep(String::new(), certificate).await?;
        Ok(issued)
    }

    async fn begin_anew(&self) -> anyhow::Result<(Order, Vec<ChallengeText>)> {
        let (account, text) = order::new_account(&self.section, &self.transport).await?;
        self.keep(text, String::new()).await?;
        order::begin(&self.section, &account).await
    }

    /// Stores the account and the certificate, skipping either if it is empty.
    async fn keep(&self, account: String, certificate: String) -> anyhow::Result<()> {
        let new = SiteCertificate { account, certificate };
        let kept = self.of_shared(move |shared| shared.merge(&new, true)).await;
        kept.context("the node is shutting down")?
    }

    /// Synchronizes the account and certificate with all members, and publishes `texts` on their
    /// name servers.
    async fn spread(&self, texts: &[ChallengeText]) {
        self.shared.set_texts(texts.to_vec());
        let members = self.raft.other_members().into_iter();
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
        let held = self.held().await?;
        let Some(other) = self.ask(node_id, &held, false, texts).await? else {
            return Ok(());
        };
        let merged = self.of_shared(move |shared| shared.merge(&other, false)).await;
        merged.context("cannot store the other node's certificate")??;
        let held = self.held().await?;
        self.ask(node_id, &held, true, texts).await.map(drop)
    }

    /// Sends a synchronization request. Returns the other node's account and certificate if they
    /// differ.
    async fn ask(
        &self,
        node_id: u64,
        held: &SiteCertificate,
        is_offered: bool,
        texts: &[ChallengeText],
    ) -> anyhow::Result<Option<SiteCertificate>> {
        let request = SiteCertificateRequest {
            digest: shared::digest_of(held),
            offered: is_offered.then(|| held.clone()),
            texts: texts.to_vec(),
        };
        let request = NodeRequest { request: Some(Request::SiteCertificate(request)) };
        let request = Bytes::from(request.encode_to_vec());
        let answer = self.raft.ask(node_id, request, ASK_TIMEOUT).await?;
        match NodeResponse::decode(answer)?.response {
            Some(Response::SiteCertificate(response)) => Ok(response.other),
            _ => {
                anyhow::bail!("cannot decode the node's response; the versions may be incompatible")
            }
        }
    }

    async fn held(&self) -> anyhow::Result<SiteCertificate> {
        let held = self.of_shared(Shared::held).await;
        held.context("cannot read this node's certificate")
    }

    /// Runs a store operation on the blocking pool. Returns `None` if the node is shutting down.
    async fn of_shared<T: Send + 'static>(
        &self,
        look: impl FnOnce(&Shared) -> T + Send + 'static,
    ) -> Option<T> {
        let shared = self.shared.clone();
        tokio::task::spawn_blocking(move || look(&shared)).await.ok()
    }
}
