//! Authorizes incoming peer calls.
//!
//! | call | who |
//! |---|---|
//! | status, ping | every certificate of the cluster that is not revoked |
//! | admit, and what consensus needs | all but those that were members once; an id that this node does not know only while it hears no leader that it knows |
//! | propose, read index, change members, fetch snapshot, ask, renew | members |
//! | rotate authority | voters, which the handler checks |
//!
//! A mining-only node may make only the calls in [`MINING_CALLS`], and a member whose
//! release is [outdated](crate::network::outdated) may only query the status.

use std::sync::{Arc, Weak};

use tonic::codegen::http;
use tonic::{Request, Status};

use super::envelope::Caller;
use super::listener::PeerInfo;
use crate::membership::member_registry::MemberStatus;
use crate::membership::mining_only::{denial, is_certified_for_mining};
use crate::node::RaftNode;
use crate::requests::leader::ChangeError;

/// The calls that a mining-only node may make (guarantee P16). It is denied any other.
const MINING_CALLS: [&str; 8] = [
    "Ping",
    "Status",
    "ReadIndex",
    // It has the ledger anyway, and needs a snapshot to repair its own.
    "FetchSnapshot",
    // Its own certificate, which stays a mining-only node's.
    "Renew",
    // Its own shares and blocks, and its own address; see `mining_only`.
    "Propose",
    "ChangeMembers",
    // The application has a table of its own.
    "Ask",
];

/// Marks a request for one of the [`MINING_CALLS`].
#[derive(Clone, Copy)]
struct MiningCall;

/// Looks a request's method up, because handlers do not see its path.
pub(super) fn classify<B>(mut request: http::Request<B>) -> http::Request<B> {
    let method = request.uri().path().rsplit('/').next();
    if method.is_some_and(|method| MINING_CALLS.contains(&method)) {
        request.extensions_mut().insert(MiningCall);
    }
    request
}

/// Authorizes calls. It holds only a weak reference to the node.
#[derive(Clone)]
pub(super) struct Gate {
    pub(super) node: Weak<RaftNode>,
}

/// The node and the calling member. The error is `ChangeError::NotLeader` if this node does not
/// know the caller as a member, in which case the leader must decide.
type MemberAccess = Result<(Arc<RaftNode>, Caller), ChangeError>;

impl Gate {
    pub(super) fn new(node: &Arc<RaftNode>) -> Self {
        Self { node: Arc::downgrade(node) }
    }

    /// Authorizes a status query, and returns the node and the caller. Former members and callers
    /// that know only this node's address are allowed.
    pub(super) fn authorize_status<T>(
        &self,
        request: &Request<T>,
    ) -> Result<(Arc<RaftNode>, Caller), Status> {
        let shut_down = || Status::unavailable("the node was shut down");
        let node = self.node.upgrade().ok_or_else(shut_down)?;
        let caller = request.extensions().get::<Caller>().copied();
        let caller = caller.ok_or_else(|| Status::internal("the request was not authenticated"))?;
        node.refresh_members();
        node.registry
            .check_certificate(caller.node_id, caller.certificate_from_ms)
            .map_err(Status::permission_denied)?;
        let certificate = request.extensions().get::<PeerInfo>();
        let is_mining_only = node.registry.is_mining_only(caller.node_id)
            || certificate.is_some_and(|it| is_certified_for_mining(&it.dns_names));
        if is_mining_only && request.extensions().get::<MiningCall>().is_none() {
            return Err(Status::permission_denied(denial(caller.node_id, "make this call")));
        }
        Ok((node, caller))
    }

    /// Like `authorize_status`, but the caller's release must be supported.
    pub(super) fn authorize_ping<T>(
        &self,
        request: &Request<T>,
    ) -> Result<(Arc<RaftNode>, Caller), Status> {
        let (node, caller) = self.authorize_status(request)?;
        node.peers.check_version(caller.node_id).map_err(Status::failed_precondition)?;
        Ok((node, caller))
    }

    /// Like `authorize_ping`, but the caller must name its target and be a current or potential
    /// member.
    pub(super) fn authorize_peer<T>(
        &self,
        request: &Request<T>,
    ) -> Result<(Arc<RaftNode>, Caller), Status> {
        let (node, caller) = self.authorize_ping(request)?;
        if !caller.has_target {
            let reason = "a request without a target node ID may only query the status";
            return Err(Status::failed_precondition(reason));
        }
        if caller.node_id == node.config.identity.node_id {
            return Err(Status::permission_denied(format!(
                "this is node {}: its identity is in use by two processes",
                caller.node_id
            )));
        }
        deny_if_removed(&node, caller.node_id)?;
        Ok((node, caller))
    }

    /// Like `authorize_peer`, for consensus calls. This node may handle them only if it has its
    /// Raft state or was admitted as a new node.
    pub(super) fn authorize_consensus<T>(
        &self,
        request: &Request<T>,
    ) -> Result<(Arc<RaftNode>, Caller), Status> {
        let (node, caller) = self.authorize_peer(request)?;
        let id = node.config.identity.node_id;
        if !node.is_admitted() {
            return Err(Status::failed_precondition(format!(
                "node {id} has no data and has not been added to the cluster; if it is a member \
                 that lost its data, remove node {id} and add the machine with a new ID"
            )));
        }
        // A node that was added while this one was offline may be the leader and deliver the entry
        // that added it, so unknown callers are allowed while no known leader is in contact.
        let is_unknown = node.registry.status(caller.node_id) == MemberStatus::Unknown;
        if is_unknown && let Some(leader) = node.known_leader() {
            let caller_id = caller.node_id;
            return Err(Status::failed_precondition(format!(
                "node {id} does not know node {caller_id} and is in contact with the leader, node \
                 {leader}"
            )));
        }
        Ok((node, caller))
    }

    /// Like `authorize_peer`, for calls that only members may make. `origin` is the node where a
    /// forwarded request originated, or 0.
    pub(super) fn authorize_member<T>(
        &self,
        request: &Request<T>,
        origin: u64,
    ) -> Result<MemberAccess, Status> {
        let (node, caller) = self.authorize_peer(request)?;
        let id = node.config.identity.node_id;
        for requester in [caller.node_id, origin] {
            if requester == 0 || requester == id {
                continue;
            }
            deny_if_removed(&node, requester)?;
            match node.registry.status(requester) {
                MemberStatus::Unknown if node.is_leader() => {
                    return Err(Status::failed_precondition(format!(
                        "node {requester} is not a member of the cluster led by node {id}"
                    )));
                }
                MemberStatus::Unknown => {
                    let reason =
                        format!("node {id} does not recognize node {requester} as a member");
                    return Ok(Err(ChangeError::NotLeader(reason)));
                }
                MemberStatus::Member | MemberStatus::Removed => {}
            }
        }
        Ok(Ok((node, caller)))
    }
}

fn deny_if_removed(node: &RaftNode, node_id: u64) -> Result<(), Status> {
    match node.registry.status(node_id) {
        MemberStatus::Removed => Err(Status::permission_denied(format!(
            "node {node_id} was permanently removed from the cluster"
        ))),
        MemberStatus::Member | MemberStatus::Unknown => Ok(()),
    }
}
