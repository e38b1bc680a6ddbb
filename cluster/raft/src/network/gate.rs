//! Authorizes incoming peer calls.
//!
//! | call | who |
//! |---|---|
//! | status | every certificate of the cluster that is not revoked |
//! | admit, and what consensus needs | all but those that were members once; an id that this node does not know only while it hears no leader that it knows |
//! | propose, read index, change members, ask, renew | members |

use std::sync::{Arc, Weak};

use tonic::{Request, Status};

use super::envelope::Caller;
use crate::leader::ChangeError;
use crate::node::RaftNode;
use crate::roster::Standing;

/// Authorizes calls. It holds only a weak reference to the node.
pub(super) struct Gate {
    node: Weak<RaftNode>,
}

/// The node and the calling member. The error is `ChangeError::NotLeader` if this node does not
/// know the caller as a member, in which case the leader must decide.
type Served = Result<(Arc<RaftNode>, Caller), ChangeError>;

impl Gate {
    pub(super) fn new(node: &Arc<RaftNode>) -> Self {
        Self { node: Arc::downgrade(node) }
    }

    /// Authorizes a status query, and returns the node and the caller. Former members and callers
    /// that know only this node's address are allowed.
    pub(super) fn enter_to_look<T>(
        &self,
        request: &Request<T>,
    ) -> Result<(Arc<RaftNode>, Caller), Status> {
        let gone = || Status::unavailable("the node was shut down");
        let node = self.node.upgrade().ok_or_else(gone)?;
        let caller = request.extensions().get::<Caller>().copied();
        let caller = caller.ok_or_else(|| Status::internal("the request was not authenticated"))?;
        node.learn_members();
        node.roster
            .check_certificate(caller.node_id, caller.certificate_from_ms)
            .map_err(Status::permission_denied)?;
        Ok((node, caller))
    }

    /// Like `authorize_status`, but the caller must name its target and be a current or potential
    /// member.
    pub(super) fn enter<T>(&self, request: &Request<T>) -> Result<(Arc<RaftNode>, Caller), Status> {
        let (node, caller) = self.enter_to_look(request)?;
        if !caller.knows_callee {
            let reason = "a request without a target node ID may only query the status";
            return Err(Status::failed_precondition(reason));
        }
        if caller.node_id == node.config.identity.node_id {
            return Err(Status::permission_denied(format!(
                "this is node {}: its identity is in use by two processes",
                caller.node_id
            )));
        }
        refuse_gone(&node, caller.node_id)?;
        Ok((node, caller))
    }

    /// Like `authorize_peer`, for consensus calls. This node may handle them only if it has its
    /// Raft state or was admitted as a new node.
    pub(super) fn take_part<T>(
        &self,
        request: &Request<T>,
    ) -> Result<(Arc<RaftNode>, Caller), Status> {
        let (node, caller) = self.enter(request)?;
        let id = node.config.identity.node_id;
        if !node.is_admitted() {
            return Err(Status::failed_precondition(format!(
                "node {id} has no data and has not been added to the cluster; if it is a member \
                 that lost its data, remove node {id} and add the machine with a new ID"
            )));
        }
        // A node that was added while this one was offline may be the leader and deliver the entry
        // that added it, so unknown callers are allowed while no known leader is in contact.
        let is_unknown = node.roster.standing(caller.node_id) == Standing::Unknown;
        if is_unknown && let Some(leader) = node.known_leader() {
            let stranger = caller.node_id;
            return Err(Status::failed_precondition(format!(
                "node {id} does not know node {stranger} and is in contact with the leader, node \
                 {leader}"
            )));
        }
        Ok((node, caller))
    }

    /// Like `authorize_peer`, for calls that only members may make. `origin` is the node where a
    /// forwarded request originated, or 0.
    pub(super) fn serve_member<T>(
        &self,
        request: &Request<T>,
        origin: u64,
    ) -> Result<Served, Status> {
        let (node, caller) = self.enter(request)?;
        let id = node.config.identity.node_id;
        for asker in [caller.node_id, origin] {
            if asker == 0 || asker == id {
                continue;
            }
            refuse_gone(&node, asker)?;
            match node.roster.standing(asker) {
                Standing::Unknown if node.leads() => {
                    return Err(Status::failed_precondition(format!(
                        "node {asker} is not a member of the cluster led by node {id}"
                    )));
                }
                Standing::Unknown => {
                    let reason = format!("node {id} does not recognize node {asker} as a member");
                    return Ok(Err(ChangeError::NotLed(reason)));
                }
                Standing::Member | Standing::Gone => {}
            }
        }
        Ok(Ok((node, caller)))
    }
}

fn refuse_gone(node: &RaftNode, node_id: u64) -> Result<(), Status> {
    match node.roster.standing(node_id) {
        Standing::Gone => Err(Status::permission_denied(format!(
            "node {node_id} was permanently removed from the cluster"
        ))),
        Standing::Member | Standing::Unknown => Ok(()),
    }
}
