//! Cluster administration: collects status reports, handles peer requests and changes the
//! membership.

mod certificates;
mod connections;
mod describe;
mod invitations;
mod join;
mod lookup;
mod members;
mod mining_only;
mod removal;
mod site_certificate;
mod status;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use prost::Message;
use raftpool_api::node::types::MemberChange;
use raftpool_api::{ClusterControl, MemberChangeStatus};
use raftpool_leader::time;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::{Command, InviteNode};
use raftpool_ledger::{COMMAND_VERSION, Cluster};
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_proto::node::{
    ClockRequest, ClockResponse, CoinMessage, NodeReport, NodeRequest, NodeResponse,
    RenewalRequest, ReportRequest,
};
use raftpool_raft::{ChangeError, Member, NodeStatus, PeerService, RaftNode};
use tokio::sync::{Mutex, Semaphore};

use super::clock_monitor::set_time;
use super::coin::{NodeCoin, NodeCoins};
use super::report::Reporter;
use crate::config::Config;
use crate::https::AcmeStore;
use crate::system::wall_ms;
use connections::own_connections;
use lookup::own_lookup;
use status::{CoinControl, Statuses};

/// Timeout for one node's report. With that of its status, it stays below the timeout of an API
/// request, so that a node whose links hang can still say so.
const REPORT_TIMEOUT: Duration = Duration::from_millis(1_500);
/// How long the cluster status is cached. Anyone can request it, and each refresh queries all
/// nodes.
const STATUS_CACHE_TTL: Duration = Duration::from_secs(1);
/// Maximum wait for newly added nodes to catch up before a promotion is attempted.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(5);
const CATCH_UP_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Handles all communication with other nodes except consensus.
pub(super) struct ClusterAdmin {
    raft: Arc<RaftNode>,
    reporter: Arc<Reporter>,
    pub(super) coins: NodeCoins,
    acme_store: OnceLock<Arc<AcmeStore>>,
    cached: Mutex<Option<(time::Instant, Statuses)>>,
    /// Runs the surveys, for which the name server and the drain also wait.
    main_runtime: tokio::runtime::Handle,
    /// The configuration with which the node started.
    config: Config,
    /// `cluster.certificates`, or `None` on a standalone node.
    certificates: Option<PathBuf>,
    /// Held while an invitation is redeemed.
    redeeming: Mutex<()>,
    /// Limits the requests of mining-only nodes.
    mining_requests: Semaphore,
}

impl ClusterAdmin {
    /// Starts serving peer requests.
    pub(super) fn start(
        config: &Config,
        raft: Arc<RaftNode>,
        reporter: Arc<Reporter>,
        coins: NodeCoins,
    ) -> Arc<Self> {
        if let Some(startup) = &config.startup {
            reporter.observed.startup.get_or_init(|| startup.clone());
        }
        let admin = Arc::new(Self {
            raft: raft.clone(),
            reporter,
            coins,
            acme_store: OnceLock::new(),
            cached: Mutex::default(),
            main_runtime: tokio::runtime::Handle::current(),
            config: config.clone(),
            certificates: config.raw.cluster.as_ref().map(|it| it.certificates.clone()),
            redeeming: Mutex::default(),
            mining_requests: Semaphore::new(mining_only::REQUESTS_MAX),
        });
        raft.serve_peers(Arc::new(PeerHandler(Arc::downgrade(&admin))));
        admin
    }

    /// Returns the cluster control for one coin's API.
    pub(super) fn control(self: &Arc<Self>, coin: &Arc<NodeCoin>) -> Arc<dyn ClusterControl> {
        let (admin, coin) = (self.clone(), coin.clone());
        Arc::new(CoinControl { admin, coin })
    }

    /// Returns the latest statuses with their age, or new ones if they have reached `age_max`.
    pub(super) async fn recent_statuses(&self, age_max: Duration) -> (Statuses, Duration) {
        let cached = self.cached.lock().await.clone();
        match cached.map(|(at, statuses)| (statuses, time::now() - at)) {
            Some((statuses, age)) if age < age_max => (statuses, age),
            _ => (self.statuses().await, Duration::ZERO),
        }
    }

    /// Enables certificate synchronization with peers if this node uses ACME.
    pub(super) fn set_acme_store(&self, store: Option<&Arc<AcmeStore>>) {
        if let Some(store) = store {
            // The store does not change during the lifetime of the process.
            let _ = self.acme_store.set(store.clone());
        }
    }

    pub(super) fn acme_store(&self) -> Option<&Arc<AcmeStore>> {
        self.acme_store.get()
    }

    async fn reply(&self, from_node: u64, request: Bytes) -> Result<Bytes, String> {
        let request = decode(&request)?;
        let _permit = self.admit_request(from_node, &request)?;
        let response = match request {
            Request::Report(ReportRequest {}) => Response::Report(self.reporter.report()),
            Request::Clock(ClockRequest {}) => {
                Response::Clock(ClockResponse { wall_ms: wall_ms() })
            }
            Request::Coin(CoinMessage { coin, message }) => {
                let own = self.coin(coin)?;
                let request = decode(&message)?;
                let message = encode(respond_for(own, from_node, request).await?);
                Response::Coin(CoinMessage { coin, message })
            }
            Request::CheckWork(command) => {
                let command = Command::decode(&*command).map_err(|error| error.to_string())?;
                let regions = &self.coin(command.coin)?.regions;
                Response::CheckWork(regions.respond(from_node, &command).await)
            }
            Request::Archive(request) => {
                let archive = self.reporter.observed.archive.get();
                let holdings = archive.ok_or("this node is still starting")?.holdings.clone();
                Response::Archive(holdings.respond(request).await)
            }
            Request::SiteCertificate(request) => {
                Response::SiteCertificate(self.sync_certificate(from_node, request).await?)
            }
            Request::Renewal(request) => Response::Renewal(self.respond_to_renewal(request)),
            request => respond_for(&self.coins[0], from_node, request).await?,
        };
        Ok(encode(response).into())
    }

    fn coin(&self, number: u32) -> Result<&Arc<NodeCoin>, &'static str> {
        let found = self.coins.iter().find(|coin| coin.id == CoinId::new(number));
        found.ok_or("this version does not support the coin")
    }

    /// Fetches a member's report.
    async fn report_of(&self, member: &Member) -> Result<NodeReport, String> {
        if member.node_id == self.raft.leadership().node_id {
            return Ok(self.reporter.report());
        }
        let request = NodeRequest { request: Some(Request::Report(ReportRequest {})) };
        let request = Bytes::from(request.encode_to_vec());
        let reply = self.raft.call_untrusted_peer(member.node_id, request, REPORT_TIMEOUT).await;
        let reply = reply.map_err(|error| error.to_string())?;
        match NodeResponse::decode(reply).map(|reply| reply.response) {
            Ok(Some(Response::Report(report))) => Ok(report),
            _ => {
                Err("cannot decode the node's status report; the versions may be incompatible"
                    .into())
            }
        }
    }

    async fn apply_change(
        &self,
        change: MemberChange,
        author: String,
    ) -> Result<MemberChangeStatus, ChangeError> {
        match change {
            MemberChange::Init => self.init().await,
            MemberChange::Add { node_id, address } => self.add(node_id, &address).await,
            MemberChange::Invite {
                hash,
                lifetime_ms,
                replaces_node_id,
                is_mining_only,
                reason,
            } => {
                let (hash, replaces_node_id) =
                    (hex::decode(hash).unwrap_or_default(), replaces_node_id.unwrap_or(0));
                let invite =
                    InviteNode { hash, lifetime_ms, replaces_node_id, reason, is_mining_only };
                self.invite(invite, author).await
            }
            MemberChange::CancelInvitation { id, reason } => self.cancel(&id, reason, author).await,
            MemberChange::RotateCa { ca_key } => self.rotate_authority(ca_key, &author).await,
            MemberChange::AllowRotation { node_id } => self.allow_rotation(node_id, &author).await,
            MemberChange::JoinStatus => self.join_status().await,
            MemberChange::Promote { node_ids, is_forced } => {
                self.promote(&node_ids, is_forced).await
            }
            MemberChange::Replace { old_node_id, new_node_id, address } => {
                self.replace(old_node_id, new_node_id, &address).await
            }
            MemberChange::Remove { node_id, is_forced } => self.remove(node_id, is_forced).await,
            MemberChange::Restrict { node_id, reason } => {
                self.restrict(node_id, reason, author).await
            }
            MemberChange::Transfer { node_id } => self.transfer(node_id).await,
            MemberChange::Revoke { node_id } => self.revoke(node_id, &author).await,
            MemberChange::Finalize { is_check, reason } => {
                self.finalize(is_check, &author, &reason).await
            }
            MemberChange::RenewCertificate { id, replaces_account, revokes_certificate } => {
                let request = RenewalRequest { id, replaces_account, revokes_certificate };
                self.renew_certificate(request).await
            }
            MemberChange::SetTime { reason, is_forced } => {
                set_time(&self.raft, author, reason, is_forced).await
            }
        }
    }

    /// Catches up with the leader, or explains why that is impossible.
    async fn require_quorum(&self) -> Result<(), ChangeError> {
        let Err(error) = self.raft.linearize().await else {
            return Ok(());
        };
        *self.cached.lock().await = None;
        let statuses = self.statuses().await;
        let status = &statuses[&self.coins[0].id];
        if !status.is_member || status.has_quorum(|_| true) {
            return Err(ChangeError::NotLeader(error.to_string()));
        }
        Err(join::rejected(
            "the cluster has no quorum: start or reconnect the other voters or, if they are lost, \
             follow `raftpool help LostQuorum`",
        ))
    }

    /// Finalizes this binary's command version or, with `is_check`, reports whether that is
    /// possible.
    async fn finalize(
        &self,
        is_check: bool,
        author: &str,
        reason: &str,
    ) -> Result<MemberChangeStatus, ChangeError> {
        let done = |text: String| Ok(MemberChangeStatus::Done(text));
        let finalized = self.raft.finalized_version();
        let finalized = finalized.map_err(|error| ChangeError::NotLeader(error.to_string()))?;
        if finalized.version >= COMMAND_VERSION {
            let text = format!("version {} is finalized", finalized.version);
            return Ok(MemberChangeStatus::Unchanged(text));
        }
        if !is_check {
            self.raft.finalize(COMMAND_VERSION, author, reason).await?;
            return done(format!(
                "version {COMMAND_VERSION} is finalized; you can no longer roll back to an older \
                 release"
            ));
        }
        match self.raft.finalization_blocker(COMMAND_VERSION).await {
            Some(blocker) => Err(ChangeError::Rejected(blocker)),
            None => done(format!(
                "version {COMMAND_VERSION} can be finalized: every member supports it"
            )),
        }
    }
}

/// Handles a request that concerns one coin.
async fn respond_for(
    coin: &NodeCoin,
    from_node: u64,
    request: Request,
) -> Result<Response, String> {
    if let Request::Connections(request) = &request {
        return Ok(Response::Connections(own_connections(coin, request)));
    }
    if let Request::Lookup(request) = &request {
        return Ok(Response::Lookup(own_lookup(coin, request)));
    }
    let chain = coin.serving.inspect(|serving| serving.chain.clone());
    let chain = chain.ok_or("this node is still starting and has no daemon connections yet")?;
    chain.respond(from_node, request).await
}

fn decode(request: &[u8]) -> Result<Request, String> {
    let request = NodeRequest::decode(request).map_err(|error| error.to_string())?;
    let unknown = || "this version does not support the request type".to_owned();
    request.request.ok_or_else(unknown)
}

fn encode(response: Response) -> Vec<u8> {
    let response = Some(response);
    NodeResponse { response }.encode_to_vec()
}

/// Handles peer requests. The reference is weak, so that it does not keep the node alive.
struct PeerHandler(std::sync::Weak<ClusterAdmin>);

impl PeerService for PeerHandler {
    fn handle_request(
        &self,
        from_node: u64,
        request: Bytes,
    ) -> BoxFuture<'_, Result<Bytes, String>> {
        Box::pin(async move {
            let admin = self.0.upgrade().ok_or("this node is shutting down")?;
            admin.reply(from_node, request).await
        })
    }

    fn handle_join(&self, request: Vec<u8>) -> BoxFuture<'_, Option<Vec<u8>>> {
        Box::pin(async move { self.0.upgrade()?.handle_join(&request).await })
    }

    fn admit_work<'a>(
        &'a self,
        node_id: u64,
        command: &'a Command,
    ) -> BoxFuture<'a, Result<(), String>> {
        Box::pin(async move {
            let admin = self.0.upgrade().ok_or("this node is shutting down")?;
            admin.coin(command.coin)?.regions.admit(node_id, command).await
        })
    }
}

/// Returns the newest index for which every responding trusted node has a ledger digest.
fn newest_common_checkpoint(survey: &[(Member, Result<NodeStatus, String>)]) -> Option<u64> {
    let trusted = survey.iter().filter(|(member, _)| !member.is_mining_only);
    let mut statuses = trusted.filter_map(|(_, status)| status.as_ref().ok());
    let indexes = |status: &NodeStatus| -> BTreeSet<u64> {
        let checkpoints = status.checkpoints.iter();
        checkpoints.map(|checkpoint| checkpoint.index).collect()
    };
    let first = indexes(statuses.next()?);
    let common = statuses.fold(first, |common, status| &common & &indexes(status));
    common.last().copied()
}

/// Rounds up, so that a nonzero duration is never reported as 0.
fn ceil_ms(time: Duration) -> u64 {
    u64::try_from(time.as_micros().div_ceil(1_000)).unwrap_or(u64::MAX)
}
