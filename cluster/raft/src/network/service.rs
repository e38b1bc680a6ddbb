//! The gRPC service that handles requests from peers.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use openraft::raft::{AppendEntriesRequest, AppendError, VoteRequest, VoteResponse};
use openraft::storage::Snapshot;
use raftpool_ledger::cluster::BoxStream;
use raftpool_store::{TypeConfig, Vote};
use tokio::sync::OwnedMutexGuard;
use tonic::{Request, Response, Status, Streaming, async_trait};

use super::channels::RpcResult;
use super::envelope::Caller;
use super::gate::Gate;
use super::listener::PeerInfo;
use super::peer::peer_server::Peer;
use super::{convert, peer, snapshot};
use crate::node::RaftNode;
use crate::requests::leader::{ChangeError, Route};

pub(crate) struct Service {
    gate: Gate,
}

impl Service {
    pub(crate) fn new(node: &Arc<RaftNode>) -> Self {
        Self { gate: Gate::new(node) }
    }

    pub(super) fn node(&self) -> std::sync::Weak<RaftNode> {
        self.gate.node.clone()
    }
}

#[async_trait]
impl Peer for Service {
    async fn append_entries(
        &self,
        request: Request<peer::AppendEntriesRequest>,
    ) -> RpcResult<peer::AppendEntriesResponse> {
        let (node, caller) = self.gate.authorize_consensus(&request)?;
        let request = convert::append_request(request.into_inner())?;
        check_vote_owner(&request.vote, caller)?;
        // A request without entries follows an entry that this node has acknowledged.
        let acknowledged = request.prev_log_id.filter(|_| request.entries.is_empty());
        let committed = request.leader_commit;
        let response = node.raft.append_entries(request).await.map_err(stopped)?;
        if let (Err(AppendError::Conflict { .. }), Some(acknowledged)) = (&response, acknowledged) {
            node.raise_vote_floor(acknowledged, committed).await;
        }
        if !matches!(response, Err(AppendError::HigherVote(_))) {
            node.record_leader_contact(caller.node_id);
        }
        Ok(Response::new(convert::append_response_message(&response)))
    }

    type StreamEntriesStream = BoxStream<Result<peer::AppendEntriesResponse, Status>>;

    async fn stream_entries(
        &self,
        request: Request<Streaming<peer::AppendEntriesRequest>>,
    ) -> RpcResult<Self::StreamEntriesStream> {
        let (node, caller) = self.gate.authorize_consensus(&request)?;
        let (metadata, extensions, messages) = request.into_parts();
        let state = (self.gate.clone(), Request::from_parts(metadata, extensions, ()), messages);
        let requests = stream::unfold(state, |(gate, call, mut messages)| async move {
            let request = next_append_request(&gate, &call, &mut messages).await?;
            Some((request, (gate, call, messages)))
        });
        let results = node.raft.stream_append(requests);
        let node = Arc::downgrade(&node);
        Ok(Response::new(Box::pin(results.map(move |result| {
            let response = result.map_err(stopped)?;
            if !matches!(response, Err(AppendError::HigherVote(_)))
                && let Some(node) = node.upgrade()
            {
                node.record_leader_contact(caller.node_id);
            }
            Ok(convert::append_response_message(&response))
        }))))
    }

    async fn ping(&self, request: Request<peer::PingRequest>) -> RpcResult<peer::PingResponse> {
        let (node, caller) = self.gate.authorize_ping(&request)?;
        Ok(Response::new(node.respond_to_ping(caller.node_id, request.into_inner())))
    }

    async fn vote(&self, request: Request<peer::VoteRequest>) -> RpcResult<peer::VoteResponse> {
        let (node, caller) = self.gate.authorize_consensus(&request)?;
        let request = checked_vote_request(&node, request.get_ref(), caller)?;
        let response = node.raft.vote(request).await.map_err(stopped)?;
        Ok(Response::new(convert::vote_response_message(&response)))
    }

    async fn pre_vote(&self, request: Request<peer::VoteRequest>) -> RpcResult<peer::VoteResponse> {
        let (node, caller) = self.gate.authorize_consensus(&request)?;
        let request = checked_vote_request(&node, request.get_ref(), caller)?;
        let response = if node.follows_live_leader() {
            VoteResponse::new(node.vote(), None, false)
        } else {
            node.raft.pre_vote(request).await.map_err(stopped)?
        };
        Ok(Response::new(convert::vote_response_message(&response)))
    }

    async fn install_snapshot(
        &self,
        request: Request<Streaming<peer::SnapshotPart>>,
    ) -> RpcResult<peer::InstallSnapshotResponse> {
        let (node, caller) = self.gate.authorize_consensus(&request)?;
        let receiving = lock_receiving(&node)?;
        // Verifying a large snapshot takes long, and must go on if the leader gives up the call.
        let installed = tokio::spawn(async move {
            let _receiving = receiving;
            install_snapshot(&node, caller, request.into_inner()).await
        });
        let vote = convert::vote_bytes(&installed.await.map_err(stopped)??);
        Ok(Response::new(peer::InstallSnapshotResponse { vote }))
    }

    async fn list_held_files(
        &self,
        request: Request<peer::ListHeldFilesRequest>,
    ) -> RpcResult<peer::ListHeldFilesResponse> {
        let (node, _) = self.gate.authorize_consensus(&request)?;
        let _receiving = lock_receiving(&node)?;
        let files = snapshot::held_file_messages(snapshot::held_files(&node.state).await?);
        Ok(Response::new(peer::ListHeldFilesResponse { files }))
    }

    type FetchSnapshotStream = BoxStream<Result<peer::SnapshotPart, Status>>;

    async fn fetch_snapshot(
        &self,
        request: Request<peer::FetchSnapshotRequest>,
    ) -> RpcResult<Self::FetchSnapshotStream> {
        let access = self.gate.authorize_member(&request, 0)?;
        let (node, caller) =
            access.map_err(|error| Status::failed_precondition(error.into_reason()))?;
        let peer::FetchSnapshotRequest { index_min, held_files } = request.into_inner();
        let status = node.status();
        if status.damage.or(status.divergence).or(status.stopped).is_some() {
            return Err(Status::failed_precondition("its own state is in doubt"));
        }
        if status.applied_index < Some(index_min) {
            return Err(Status::failed_precondition("its state is too old"));
        }
        tracing::info!(to_node = caller.node_id, "providing a snapshot for a repair");
        let state = node.state.clone();
        let outgoing = snapshot::Outgoing {
            files: snapshot::blocking(move || state.snapshot_covering(index_min)).await?,
            bytes_per_second: node.config.snapshot_bytes_per_second,
            fail_stop: Some(node.fail_stop.clone()),
        };
        let held = snapshot::held_files_of(held_files);
        Ok(Response::new(Box::pin(outgoing.into_parts(Bytes::new(), held))))
    }

    async fn transfer_leader(
        &self,
        request: Request<peer::TransferLeaderRequest>,
    ) -> RpcResult<peer::TransferLeaderResponse> {
        let (node, caller) = self.gate.authorize_consensus(&request)?;
        let request = convert::transfer_request(request.get_ref())?;
        check_vote_owner(request.from_leader(), caller)?;
        if node.state.is_stateless() && *request.to_node_id() == node.config.identity.node_id {
            return Err(Status::failed_precondition("a node without a state cannot lead"));
        }
        let taken = node.raft.handle_transfer_leader(request).await;
        let result = match taken.map_err(stopped)? {
            Ok(()) => peer::transfer_leader_response::Result::Accepted(true),
            Err(error) => peer::transfer_leader_response::Result::Refused(error.to_string()),
        };
        Ok(Response::new(peer::TransferLeaderResponse { result: Some(result) }))
    }

    async fn propose(
        &self,
        request: Request<peer::ProposeRequest>,
    ) -> RpcResult<peer::ProposeResponse> {
        use peer::propose_response::Result as Proposed;
        let access = self.gate.authorize_member(&request, request.get_ref().origin)?;
        let request = request.into_inner();
        let proposed = match access {
            Ok((node, caller)) => node.propose_for_peer(request, caller.node_id).await,
            Err(error) => Err(error),
        };
        let result = match proposed {
            Ok(committed) => Proposed::Committed(committed),
            Err(ChangeError::NotLeader(reason)) => Proposed::NotLeader(reason),
            Err(ChangeError::Rejected(reason)) => Proposed::NotAccepted(reason),
            Err(ChangeError::Unknown(reason)) => Proposed::Unknown(reason),
        };
        Ok(Response::new(peer::ProposeResponse { result: Some(result) }))
    }

    async fn read_index(
        &self,
        request: Request<peer::ReadIndexRequest>,
    ) -> RpcResult<peer::ReadIndexResponse> {
        use peer::read_index_response::Result as Read;
        let read = match self.gate.authorize_member(&request, 0)? {
            Ok((node, _)) => node.read_index_for_peer().await,
            Err(error) => Err(error),
        };
        let result = match read {
            Ok(index) => Read::Index(index),
            Err(error) => Read::Refused(error.into_reason()),
        };
        Ok(Response::new(peer::ReadIndexResponse { result: Some(result) }))
    }

    async fn status(
        &self,
        request: Request<peer::StatusRequest>,
    ) -> RpcResult<peer::StatusResponse> {
        let (node, caller) = self.gate.authorize_status(&request)?;
        if caller.node_id == node.config.identity.node_id {
            node.record_duplicate(caller.instance, None);
        }
        Ok(Response::new(node.status_message()))
    }

    async fn admit(&self, request: Request<peer::AdmitRequest>) -> RpcResult<peer::AdmitResponse> {
        let (node, caller) = self.gate.authorize_peer(&request)?;
        if !node.is_admitted() {
            // The check of the ID would take the entries that follow for data that it has lost.
            if !node.is_id_checked.load(Ordering::Acquire) {
                return Err(Status::unavailable("the node is still starting"));
            }
            node.check_admission(caller.node_id).await.map_err(Status::permission_denied)?;
            tracing::info!(by_node = caller.node_id, "this node is being added");
            node.admit();
        }
        Ok(Response::new(peer::AdmitResponse {}))
    }

    async fn change_members(
        &self,
        request: Request<peer::ChangeMembersRequest>,
    ) -> RpcResult<peer::ChangeMembersResponse> {
        use peer::change_members_response::Result as Changed;
        let access = self.gate.authorize_member(&request, request.get_ref().origin)?;
        let request = request.into_inner();
        let Some(change) = request.change else {
            return Err(Status::invalid_argument("missing or unknown membership change"));
        };
        let changed = match access {
            Ok((node, caller)) => {
                let route = Route::from_peer(request.hops, request.origin, caller.node_id);
                node.change_from_peer(change, route, caller.node_id).await
            }
            Err(error) => Err(error),
        };
        let result = match changed {
            Ok(()) => Changed::Done(true),
            Err(ChangeError::NotLeader(reason)) => Changed::NotLeader(reason),
            Err(ChangeError::Rejected(reason)) => Changed::Refused(reason),
            Err(ChangeError::Unknown(reason)) => Changed::Unknown(reason),
        };
        Ok(Response::new(peer::ChangeMembersResponse { result: Some(result) }))
    }

    async fn ask(&self, request: Request<peer::QueryRequest>) -> RpcResult<peer::QueryResponse> {
        let access = self.gate.authorize_member(&request, 0)?;
        let (node, caller) =
            access.map_err(|error| Status::failed_precondition(error.into_reason()))?;
        let id = node.config.identity.node_id;
        let service = node.service.get().cloned();
        let service = service.ok_or_else(|| {
            Status::failed_precondition(match node.damage_report() {
                Some(damage) => format!("node {id} is repairing itself: {damage}"),
                None => format!("node {id} has not finished starting"),
            })
        })?;
        let pending = service.handle_request(caller.node_id, request.into_inner().request);
        let response = pending.await.map_err(Status::failed_precondition)?;
        Ok(Response::new(peer::QueryResponse { response }))
    }

    async fn rotate_authority(
        &self,
        request: Request<peer::RotateAuthorityRequest>,
    ) -> RpcResult<peer::RotateAuthorityResponse> {
        let (node, caller) = self.gate.authorize_peer(&request)?;
        let taken = node.follow_rotation(caller.node_id, request.into_inner()).await;
        taken.map(Response::new).map_err(Status::failed_precondition)
    }

    async fn renew(&self, request: Request<peer::RenewRequest>) -> RpcResult<peer::RenewResponse> {
        use peer::renew_response::Result as Renewed;
        let result = match self.gate.authorize_member(&request, 0)? {
            Ok((node, caller)) => {
                let names = request.extensions().get::<PeerInfo>();
                let names = names.map_or_else(Vec::new, |guest| guest.dns_names.to_vec());
                let key = &request.get_ref().public_key;
                match node.sign_certificate(caller.node_id, key, names, caller.certificate_from_ms)
                {
                    Ok(certificate) => Renewed::Certificate(certificate),
                    Err(reason) => Renewed::Refused(reason),
                }
            }
            Err(error) => Renewed::Refused(error.into_reason()),
        };
        Ok(Response::new(peer::RenewResponse { result: Some(result) }))
    }
}

/// One snapshot is received at a time, because all transfers use the same files.
fn lock_receiving(node: &RaftNode) -> Result<OwnedMutexGuard<()>, Status> {
    let locked = node.receiving.clone().try_lock_owned();
    locked.map_err(|_| Status::unavailable("another snapshot is being received"))
}

/// Receives and installs the leader's snapshot, and returns this node's vote.
async fn install_snapshot(
    node: &RaftNode,
    caller: Caller,
    mut parts: Streaming<peer::SnapshotPart>,
) -> Result<Vote, Status> {
    tracing::info!(from_node = caller.node_id, "receiving a snapshot");
    let header = snapshot::receive_header(&mut parts).await?;
    let vote = convert::vote_of(&header.vote)?;
    check_vote_owner(&vote, caller)?;
    let files = snapshot::receive_files(&node.state, header.manifest, parts).await?;
    let meta = files.meta().clone();
    let size_bytes = files.size_bytes();
    let index = meta.last_log_id.map(|last| last.index());
    let snapshot = Snapshot { meta, snapshot: Arc::new(files) };
    let response = node.raft.install_full_snapshot(vote, snapshot).await.map_err(stopped)?;
    tracing::info!(index, size_bytes, "snapshot received");
    Ok(response.vote)
}

/// Reads the next request of a stream. Each is authorized anew, because the caller may be removed or
/// revoked during the call. A rejection ends the call, and the leader's next call learns the reason.
async fn next_append_request(
    gate: &Gate,
    call: &Request<()>,
    messages: &mut Streaming<peer::AppendEntriesRequest>,
) -> Option<AppendEntriesRequest<TypeConfig>> {
    let message = messages.message().await.ok()??;
    let (_, caller) = gate.authorize_consensus(call).ok()?;
    let request = convert::append_request(message).ok()?;
    check_vote_owner(&request.vote, caller).ok()?;
    Some(request)
}

/// Decodes a request for a vote or pre-vote, and checks that this node may support the caller.
fn checked_vote_request(
    node: &RaftNode,
    message: &peer::VoteRequest,
    caller: Caller,
) -> Result<VoteRequest<TypeConfig>, Status> {
    let request = convert::vote_request(message, node.vote())?;
    check_vote_owner(&request.vote, caller)?;
    node.vote_floor.check(request.last_log_id).map_err(Status::failed_precondition)?;
    Ok(request)
}

/// Checks that the caller is the leader or candidate that `vote` names.
pub(super) fn check_vote_owner(vote: &Vote, caller: Caller) -> Result<(), Status> {
    let owner = vote.leader_id.node_id;
    if owner == caller.node_id {
        return Ok(());
    }
    Err(Status::permission_denied(format!(
        "node {} sent a request on behalf of node {owner}",
        caller.node_id
    )))
}

fn stopped(error: impl std::fmt::Display) -> Status {
    Status::unavailable(format!("the node has stopped: {error}"))
}
