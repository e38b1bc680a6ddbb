//! Implements openraft's network traits for outgoing requests.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{Stream, StreamExt, stream};
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{OptionalSend, RaftNetworkFactory, RaftNetworkV2};
use raftpool_store::{FailStop, PoolNode, SnapshotFiles, TypeConfig, Vote};
use tonic::Status;

use super::pipeline::{Pipeline, Sent};
use super::progress::TRANSFER_TIMEOUT;
use super::{Channels, Method, PeerClient, Purpose, convert, peer, snapshot};
use crate::membership::member_registry::MemberRegistry;
use crate::membership::mining_only::denial;
use crate::repair::replicas::Replicas;
use crate::repair::vote_floor::VoteFloor;

/// How long a snapshot waits for an unreachable member, since openraft logs every failed attempt.
/// It is limited because the waiting snapshot keeps its files and grows old.
const SNAPSHOT_WAIT_MAX: Duration = Duration::from_secs(600);

/// Creates clients for peers.
#[derive(Clone)]
pub(crate) struct Network {
    /// `None` on a standalone node.
    pub(crate) channels: Option<Arc<Channels>>,
    pub(crate) snapshot_bytes_per_second: u64,
    pub(crate) registry: Arc<MemberRegistry>,
    pub(crate) replicas: Arc<Replicas>,
    pub(crate) vote_floor: Arc<VoteFloor>,
    pub(crate) fail_stop: Arc<FailStop>,
}

/// A client for one peer.
pub(crate) struct Client {
    network: Network,
    target: u64,
    address: String,
    /// The channel for `append_entries`, which carries both entries and heartbeats.
    purpose: Purpose,
    /// Whether the peer has offered `StreamEntries` since the last error.
    can_stream: bool,
    /// The registry learns of a new member slightly later than openraft.
    was_added_for_mining: bool,
}

impl Network {
    fn client(&self, target: u64, node: &PoolNode, purpose: Purpose) -> Client {
        let address = node.peer_address.clone();
        Client {
            network: self.clone(),
            target,
            address,
            purpose,
            can_stream: false,
            was_added_for_mining: node.is_mining_only,
        }
    }
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = Client;

    async fn new_client(&mut self, target: u64, node: &PoolNode) -> Client {
        self.client(target, node, Purpose::Replication)
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &PoolNode) -> Client {
        self.client(target, node, Purpose::Control)
    }

    async fn new_snapshot_client(&mut self, target: u64, node: &PoolNode) -> Client {
        self.client(target, node, Purpose::Snapshot)
    }
}

impl Client {
    fn channels(&self) -> Result<&Channels, Unreachable<TypeConfig>> {
        let channels = self.network.channels.as_deref().ok_or_else(|| {
            let target = self.target;
            let reason = format!("this node is standalone and has no connection to node {target}");
            Unreachable::from_string(reason)
        })?;
        channels.peers.check_version(self.target).map_err(Unreachable::from_string)?;
        Ok(channels)
    }

    /// Returns the peer's current address. openraft keeps using a client after the peer moves.
    fn address(&self) -> String {
        self.network.registry.dial_address(self.target, &self.address)
    }

    async fn call<Q, A>(
        &self,
        purpose: Purpose,
        deadline: Duration,
        message: Q,
        method: impl Method<Q, A>,
    ) -> Result<A, Unreachable<TypeConfig>> {
        let channels = self.channels()?;
        let address = self.address();
        let call = channels.call((self.target, &address), purpose, deadline, message, method);
        // Report every failure as unreachable, so that openraft backs off and retries.
        call.await.map_err(|error| Unreachable::new(&error))
    }

    /// Returns the next result for the requests from `input` and whether more may follow, or `None`
    /// after the last one. Requests are sent one at a time until the peer offers a stream.
    async fn next_result(
        &mut self,
        pipeline: &mut Option<Pipeline>,
        input: &mut stream::Fuse<impl Stream<Item = AppendEntriesRequest<TypeConfig>> + Unpin>,
        option: RPCOption,
    ) -> Result<Option<(AppendResult<TypeConfig>, bool)>, RPCError<TypeConfig>> {
        let pipeline = match pipeline {
            Some(pipeline) => pipeline,
            None => {
                let Some(request) = input.next().await else {
                    return Ok(None);
                };
                let sent = Sent::of(&request);
                if !self.can_stream {
                    let response = RaftNetworkV2::append_entries(self, request, option).await?;
                    return self.admit(sent, response).map(Some);
                }
                let address = self.address();
                let timeout = option.hard_ttl().max(TRANSFER_TIMEOUT);
                let opened = Pipeline::open(self.channels()?, (self.target, &address), timeout);
                let mut opened = opened.await.map_err(|error| Unreachable::new(&error))?;
                opened.send(&request);
                pipeline.insert(opened)
            }
        };
        let next = pipeline.next(self.channels()?, input).await;
        let next = next.map_err(|error| Unreachable::new(&error))?;
        next.map(|(sent, response)| self.admit(sent, response)).transpose()
    }

    /// Passes a response to openraft, unless the peer has lost entries and must not count yet.
    ///
    /// A mining-only node's vote could depose the leader or exhaust the terms. If it is true, the
    /// voters have it too.
    fn admit(
        &self,
        sent: Sent,
        mut response: AppendResult<TypeConfig>,
    ) -> Result<(AppendResult<TypeConfig>, bool), RPCError<TypeConfig>> {
        match &mut response {
            Err(_) if !self.is_mining_only() => {}
            Err(AppendError::HigherVote(_)) => return Err(self.ignored_vote().into()),
            Err(AppendError::Conflict { hint, .. }) => *hint = None,
            Ok(_) => {}
        }
        let is_complete = response == Ok(sent.last);
        let is_heartbeat = self.purpose == Purpose::Control;
        if !self.network.replicas.admit(self.target, sent, &response, is_heartbeat) {
            return Err(Unreachable::from_string("the node has lost acknowledged entries").into());
        }
        Ok((response, is_complete))
    }

    fn is_mining_only(&self) -> bool {
        self.was_added_for_mining || self.network.registry.is_mining_only(self.target)
    }

    fn ignored_vote(&self) -> Unreachable<TypeConfig> {
        Unreachable::from_string(denial(self.target, "report a higher vote"))
    }

    /// Encodes a request for votes. A candidate votes for itself, so its vote floor applies.
    fn vote_message(
        &self,
        request: &VoteRequest<TypeConfig>,
    ) -> Result<peer::VoteRequest, Unreachable<TypeConfig>> {
        self.network.vote_floor.check(request.last_log_id).map_err(Unreachable::from_string)?;
        Ok(convert::vote_message(request))
    }
}

type AppendResults<'s> = BoxStream<'s, Result<AppendResult<TypeConfig>, RPCError<TypeConfig>>>;

fn invalid_response(status: Status) -> RPCError<TypeConfig> {
    Unreachable::from_string(status.message()).into()
}

impl RaftNetworkV2<TypeConfig> for Client {
    type SnapshotData = Arc<SnapshotFiles>;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, RPCError<TypeConfig>> {
        let deadline = match self.purpose {
            Purpose::Control => option.hard_ttl(),
            _ => option.hard_ttl().max(TRANSFER_TIMEOUT),
        };
        let message = convert::append_message(&request);
        let response = self.call(self.purpose, deadline, message, PeerClient::append_entries);
        let response = response.await?;
        self.can_stream = response.can_stream && self.purpose == Purpose::Replication;
        convert::append_response(Sent::of(&request), response).map_err(invalid_response)
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<AppendResults<'s>, RPCError<TypeConfig>>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        let results =
            stream::unfold(Some((self, None, input.fuse(), option)), |state| async move {
                let (client, mut pipeline, mut input, option) = state?;
                let next = client.next_result(&mut pipeline, &mut input, option.clone()).await;
                let next = next.transpose()?;
                client.can_stream &= next.is_ok();
                let continues = matches!(next, Ok((_, true)));
                let result = next.map(|(result, _)| result);
                Some((result, continues.then_some((client, pipeline, input, option))))
            });
        let results: AppendResults<'s> = Box::pin(results);
        Box::pin(std::future::ready(Ok(results)))
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        let ttl = option.hard_ttl();
        let message = self.vote_message(&request)?;
        let response = self.call(Purpose::Control, ttl, message, PeerClient::vote);
        convert::vote_response(&response.await?).map_err(invalid_response)
    }

    // openraft's default implementation would grant the vote on the peer's behalf.
    async fn pre_vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        let ttl = option.hard_ttl();
        let message = self.vote_message(&request)?;
        let response = self.call(Purpose::Control, ttl, message, PeerClient::pre_vote);
        convert::vote_response(&response.await?).map_err(invalid_response)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: openraft::alias::SnapshotOf<TypeConfig, Arc<SnapshotFiles>>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let channels = self.channels()?;
        let outgoing = snapshot::Outgoing {
            files: snapshot.snapshot,
            bytes_per_second: self.network.snapshot_bytes_per_second,
            fail_stop: Some(self.network.fail_stop.clone()),
        };
        let sent = async {
            let reachable = channels.peers.until_reachable(self.target);
            let _ = tokio::time::timeout(SNAPSHOT_WAIT_MAX, reachable).await;
            let address = self.address();
            let peer = (self.target, address.as_str());
            snapshot::send(channels, peer, &vote, outgoing).await
        };
        tokio::select! {
            closed = cancel => Err(closed.into()),
            sent = sent => match sent {
                Ok(theirs) if theirs != vote && self.is_mining_only() => {
                    Err(self.ignored_vote().into())
                }
                Ok(vote) => Ok(SnapshotResponse::new(vote)),
                Err(error) => {
                    let target = self.target;
                    tracing::warn!(target_node = target, %error, "cannot send a snapshot");
                    Err(Unreachable::new(&error).into())
                }
            },
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RPCError<TypeConfig>> {
        let ttl = option.hard_ttl();
        let message = convert::transfer_message(&request);
        let response = self.call(Purpose::Control, ttl, message, PeerClient::transfer_leader);
        match response.await?.result {
            Some(peer::transfer_leader_response::Result::Accepted(_)) => Ok(Ok(())),
            // Reported as unreachable, because openraft's rejection type requires the peer's vote
            // and log position.
            Some(peer::transfer_leader_response::Result::Refused(reason)) => {
                Err(Unreachable::from_string(reason).into())
            }
            None => Err(Unreachable::from_string("the response has no result").into()),
        }
    }
}
