//! Implements openraft's network traits for outgoing requests.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{OptionalSend, RaftNetworkFactory, RaftNetworkV2};
use raftpool_store::{PoolNode, SnapshotFiles, TypeConfig, Vote};
use tonic::Status;

use super::{Channels, Method, PeerClient, Purpose, convert, peer, snapshot};
use crate::member_registry::MemberRegistry;

/// Minimum timeout for replicating entries, which can take longer than a heartbeat.
const ENTRIES_TIMEOUT: Duration = Duration::from_secs(2);

/// Creates clients for peers.
#[derive(Clone)]
pub(crate) struct Network {
    /// `None` on a standalone node.
    pub(crate) channels: Option<Arc<Channels>>,
    pub(crate) snapshot_bytes_per_second: u64,
    pub(crate) registry: Arc<MemberRegistry>,
}

/// A client for one peer.
pub(crate) struct Client {
    network: Network,
    target: u64,
    address: String,
    /// The channel for `append_entries`, which carries both entries and heartbeats.
    purpose: Purpose,
}

impl Network {
    fn client(&self, target: u64, node: &PoolNode, purpose: Purpose) -> Client {
        Client { network: self.clone(), target, address: node.peer_address.clone(), purpose }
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
        self.network.channels.as_deref().ok_or_else(|| {
            let target = self.target;
            let reason = format!("this node is standalone and has no connection to node {target}");
            Unreachable::from_string(reason)
        })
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
        let (channels, address) = (self.channels()?, self.address());
        let call = channels.call((self.target, &address), purpose, deadline, message, method);
        // Report every failure as unreachable, so that openraft backs off and retries.
        call.await.map_err(|error| Unreachable::new(&error))
    }
}

fn invalid_response(status: Status) -> RPCError<TypeConfig> {
    Unreachable::from_string(status.message()).into()
}

impl RaftNetworkV2<TypeConfig> for Client {
    type SnapshotData = Arc<SnapshotFiles>;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<TypeConfig>, RPCError<TypeConfig>> {
        let deadline = match self.purpose {
            Purpose::Control => option.hard_ttl(),
            _ => option.hard_ttl().max(ENTRIES_TIMEOUT),
        };
        let message = convert::append_message(&request);
        let response = self.call(self.purpose, deadline, message, PeerClient::append_entries);
        convert::append_response(response.await?).map_err(invalid_response)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        let (ttl, message) = (option.hard_ttl(), convert::vote_message(&request));
        let response = self.call(Purpose::Control, ttl, message, PeerClient::vote);
        convert::vote_response(&response.await?).map_err(invalid_response)
    }

    // openraft's default implementation would grant the vote on the peer's behalf.
    async fn pre_vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        let (ttl, message) = (option.hard_ttl(), convert::vote_message(&request));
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
        let bytes_per_second = self.network.snapshot_bytes_per_second;
        let address = self.address();
        let sent = snapshot::send(
            channels,
            (self.target, &address),
            &vote,
            snapshot.snapshot,
            bytes_per_second,
        );
        tokio::select! {
            closed = cancel => Err(closed.into()),
            sent = sent => match sent {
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
        let (ttl, message) = (option.hard_ttl(), convert::transfer_message(&request));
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
