//! Node-to-node requests outside consensus: status queries, and opaque requests from other crates.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::command::Command;
use raftpool_store::Checkpoint;
use tokio::time::{Instant, sleep, timeout};

use crate::failover::links::{running_ids, unreachable_ids};
use crate::membership::Member;
use crate::membership::mining_only::{denial, own_status};
use crate::network::{
    Channels, Method, PeerClient, PeerRpcError, Purpose, checkpoints_of, member_of, peer,
};
use crate::node::RaftNode;
use crate::status::Role;

/// Timeout for another node's status.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);
/// Pause between the queries of a survey that waits for an election, and the timeout of each.
const REQUERY_INTERVAL: Duration = Duration::from_millis(100);
const REQUERY_TIMEOUT: Duration = Duration::from_millis(750);

/// Handles application requests from other nodes.
pub trait PeerService: Send + Sync + 'static {
    /// Handles a member's request. The payloads are opaque to this crate.
    ///
    /// The error is the reason for a rejection, and is sent to the caller.
    fn handle_request(
        &self,
        from_node: u64,
        request: Bytes,
    ) -> BoxFuture<'_, Result<Bytes, String>>;

    /// Handles the request of an anonymous host that wants to join. `None` closes the connection
    /// without a response.
    fn handle_join(&self, _request: Vec<u8>) -> BoxFuture<'_, Option<Vec<u8>>> {
        Box::pin(async { None })
    }

    /// Decides whether this node, as the leader, logs the shares or the block of a mining-only node.
    /// It is called for every attempt, and the error is sent to that node.
    fn admit_work<'a>(
        &'a self,
        _node_id: u64,
        _command: &'a Command,
    ) -> BoxFuture<'a, Result<(), String>> {
        Box::pin(async { Err("the leader cannot check this work".to_owned()) })
    }
}

/// The status that a node reports about itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeStatus {
    /// "leader", "follower", "candidate", "learner" or "stopped".
    pub role: String,
    pub term: u64,
    /// The leader, if the node knows one.
    pub leader_id: Option<u64>,
    /// Last log index, or 0 if the log is empty.
    pub last_log_index: u64,
    /// Last applied index, or 0 if nothing is applied.
    pub applied_index: u64,
    /// Newest command format that the node can apply.
    pub command_format: u32,
    /// Newest command version that the node supports.
    pub command_version: u32,
    /// The finalized command version, as of the node's applied index.
    pub finalized_version: u32,
    /// The latest ledger digests, oldest first.
    pub checkpoints: Vec<Checkpoint>,
    /// The members that are running, but that the node cannot reach.
    pub unreachable_ids: Vec<u64>,
}

impl NodeStatus {
    fn new(status: &peer::StatusResponse, running: &[u64]) -> Self {
        Self {
            term: status.term,
            leader_id: Some(status.leader_id).filter(|leader| *leader != 0),
            last_log_index: status.last_log_index,
            applied_index: status.applied_index,
            command_format: status.command_format,
            command_version: status.command_version,
            finalized_version: status.finalized_version,
            checkpoints: checkpoints_of(status),
            role: status.role.clone(),
            unreachable_ids: unreachable_ids(status, running),
        }
    }
}

impl RaftNode {
    /// Registers the handler for requests from other nodes. Only the first call has an effect.
    pub fn serve_peers(&self, service: Arc<dyn PeerService>) {
        if self.service.set(service).is_err() {
            tracing::error!("peer service is already registered");
        }
    }

    /// Sends `request` to another member's [`PeerService`] and returns its response.
    ///
    /// Nothing is sent to a mining-only node, which must learn no secret and is not to be believed.
    pub async fn call_peer(
        &self,
        node_id: u64,
        request: Bytes,
        timeout: Duration,
    ) -> Result<Bytes, PeerRpcError> {
        if self.is_mining_only(node_id) {
            return Err(PeerRpcError::NotSent(denial(node_id, "serve this request")));
        }
        self.call_untrusted_peer(node_id, request, timeout).await
    }

    /// Like [`Self::call_peer`], but also for a mining-only node, so the response may be a lie.
    pub async fn call_untrusted_peer(
        &self,
        node_id: u64,
        request: Bytes,
        timeout: Duration,
    ) -> Result<Bytes, PeerRpcError> {
        let Some(address) = self.address_of(node_id) else {
            let reason = format!("node {node_id} is not a member");
            return Err(PeerRpcError::NotSent(reason));
        };
        let peer = (node_id, address.as_str());
        let message = peer::QueryRequest { request };
        let channels = self.channels()?;
        let call = channels.call(peer, Purpose::Service, timeout, message, PeerClient::ask);
        Ok(call.await?.response)
    }

    /// Returns the IDs of all other members in ascending order, including mining-only ones.
    pub fn other_members(&self) -> Vec<u64> {
        let own_id = self.config.identity.node_id;
        let stored = self.stored_membership();
        let ids = stored.membership().nodes().map(|(node_id, _)| *node_id);
        ids.filter(|node_id| *node_id != own_id).collect()
    }

    /// Returns each member with its self-reported status, or the reason why the query failed.
    ///
    /// The member list is that of the newest leader that responds, or else this node's. The leader
    /// is queried together with the others, so that hanging links cost one timeout.
    pub async fn member_statuses(&self) -> Vec<(Member, Result<NodeStatus, String>)> {
        let started_at = Instant::now();
        let known = self.members_here();
        let first = self.statuses_after_election(&known).await;
        let leaders = first.iter().flatten().filter(|status| status.role == Role::Leader.name());
        let members = match leaders.max_by_key(|status| status.term) {
            Some(leader) => leader.members.iter().cloned().map(member_of).collect(),
            None => known.clone(),
        };
        let (known, first) = (&known, &first);
        let responses = join_all(members.iter().map(|member| async move {
            let is_same =
                |it: &Member| it.node_id == member.node_id && it.address == member.address;
            match known.iter().position(is_same) {
                Some(index) => first[index].clone(),
                None => self.status_of(member).await,
            }
        }))
        .await;
        let is_heard = |id| self.peers.get(id).report.is_some_and(|(at, _)| at > started_at);
        let running = running_ids(&members, &responses, is_heard);
        let statuses =
            responses.into_iter().map(|response| Ok(NodeStatus::new(&response?, &running)));
        members.into_iter().zip(statuses).collect()
    }

    /// Queries the members. If most voters respond and none leads, they may be holding an election,
    /// or have held one while a silent leader was awaited, so they are queried again.
    async fn statuses_after_election(
        &self,
        members: &[Member],
    ) -> Vec<Result<peer::StatusResponse, String>> {
        let deadline = Instant::now() + STATUS_TIMEOUT;
        let mut responses = join_all(members.iter().map(|member| self.status_of(member))).await;
        while is_leaderless_majority(members, &responses) {
            sleep(REQUERY_INTERVAL).await;
            let queries = members.iter().zip(responses).map(|(member, response)| async move {
                let earlier = response?;
                timeout(REQUERY_TIMEOUT, self.status_of(member)).await.unwrap_or(Ok(earlier))
            });
            responses = join_all(queries).await;
            if Instant::now() >= deadline {
                break;
            }
        }
        responses
    }

    /// Returns the status of a member, which may be this node.
    pub(crate) async fn status_of(&self, member: &Member) -> Result<peer::StatusResponse, String> {
        if member.node_id == self.config.identity.node_id {
            return Ok(self.status_message());
        }
        let address = self.registry.dial_address(member.node_id, &member.address);
        self.query_status((member.node_id, &address)).await.map_err(|error| error.to_string())
    }

    /// Requests a node's status.
    pub(crate) async fn query_status(
        &self,
        peer: (u64, &str),
    ) -> Result<peer::StatusResponse, PeerRpcError> {
        self.channels()?.query_status(peer).await
    }

    /// Calls another node over the [`Purpose::Forward`] channel.
    pub(crate) async fn forward<Q, A>(
        &self,
        peer: (u64, &str),
        timeout: Duration,
        message: Q,
        method: impl Method<Q, A>,
    ) -> Result<A, PeerRpcError> {
        self.channels()?.call(peer, Purpose::Forward, timeout, message, method).await
    }

    pub(crate) fn channels(&self) -> Result<&Channels, PeerRpcError> {
        let standalone = || PeerRpcError::NotSent("this node is standalone".to_owned());
        self.channels.as_deref().ok_or_else(standalone)
    }

    fn address_of(&self, node_id: u64) -> Option<String> {
        let stored = self.stored_membership();
        let node = stored.membership().get_node(&node_id)?;
        Some(self.registry.dial_address(node_id, &node.peer_address))
    }
}

impl Channels {
    pub(crate) async fn query_status(
        &self,
        peer: (u64, &str),
    ) -> Result<peer::StatusResponse, PeerRpcError> {
        let message = peer::StatusRequest {};
        let call = self.call(peer, Purpose::Forward, STATUS_TIMEOUT, message, PeerClient::status);
        let status = call.await?;
        self.peers.record_version(peer.0, &status, self.peer_version_min);
        Ok(if self.is_mining_only(peer.0) { own_status(peer.0, status) } else { status })
    }
}

fn is_leaderless_majority(
    members: &[Member],
    responses: &[Result<peer::StatusResponse, String>],
) -> bool {
    let voters = || members.iter().zip(responses).filter(|(member, _)| member.is_voter);
    let statuses = || voters().filter_map(|(_, response)| response.as_ref().ok());
    statuses().count() > voters().count() / 2
        && statuses().all(|status| status.role != Role::Leader.name())
}
