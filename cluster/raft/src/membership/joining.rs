//! Joining a cluster at startup: a node bootstraps a new cluster, rejoins its existing one, or
//! waits to be added.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use futures_util::future::join_all;
use openraft::errors::{Fatal, InitializeError, RaftError};
use raftpool_store::{PoolNode, TypeConfig};

use crate::error::RaftNodeError;
use crate::network::{ANY_NODE, Incoming, Listener, Service, peer};
use crate::node::RaftNode;
use crate::requests::leader::ChangeError;

impl RaftNode {
    /// Bootstraps, rejoins or waits for a cluster, depending on the data directory and the
    /// configuration.
    pub(crate) async fn join(
        self: &Arc<Self>,
        listener: Option<(Incoming, SocketAddr)>,
    ) -> Result<(), RaftNodeError> {
        let is_initialized = self.raft.is_initialized().await;
        let is_initialized =
            is_initialized.map_err(|fatal| self.consensus_error(fatal.to_string()))?;
        let has_peers = self.config.peers.is_some();
        if is_initialized || !has_peers {
            self.admit();
        }
        // Load the membership before accepting peers, because openraft publishes its metrics
        // slightly later.
        let members = self.raft.with_raft_state(|state| {
            let members = &state.membership_state;
            (members.effective().clone(), members.committed().clone())
        });
        let members = members.await;
        let (effective, committed) =
            members.map_err(|fatal| self.consensus_error(fatal.to_string()))?;
        self.registry.update(&effective, &committed);
        if let (Some(listener), Some(certificates)) = (listener, &self.certificates) {
            let identity = self.config.identity;
            let service = Service::new(self);
            let listener = Listener::serve(listener, identity, certificates.clone(), service);
            *self.listener.lock() = Some(listener);
        }
        if !is_initialized && has_peers {
            self.check_id_unused().await?;
            self.is_id_checked.store(true, Ordering::Release);
            return Ok(());
        }
        let is_sole_voter = self.raft.voter_ids().eq([self.config.identity.node_id]);
        if is_initialized && !(is_sole_voter && self.may_campaign()) {
            return Ok(());
        }
        if is_initialized {
            // A sole voter is the only possible leader, so skip the election timeout.
            self.raft.trigger().elect(false).await
        } else {
            self.initialize().await
        }
        .map_err(|fatal| self.consensus_error(fatal.to_string()))?;
        self.wait_recovered().await?;
        self.record_own_address().await
    }

    /// Fails if the cluster has already used this node's ID. With an empty data directory, that
    /// ID's vote and log are lost.
    async fn check_id_unused(&self) -> Result<(), RaftNodeError> {
        let node_id = self.config.identity.node_id;
        for status in self.query_seeds().await {
            let known = status.members.iter().find(|member| member.node_id == node_id);
            let is_used = match known {
                // A learner with no known replicated entries may merely have restarted.
                Some(member) => member.is_voter || member.matched_index.is_some(),
                None => status.ids_up_to >= node_id,
            };
            if is_used {
                return Err(RaftNodeError::IdInUse {
                    node_id,
                    is_member: known.is_some(),
                    reported_by: status.node_id,
                    next_node_id: status.ids_up_to + 1,
                });
            }
        }
        Ok(())
    }

    /// Returns the status of the seeds and of the leaders that they name. Seeds that are
    /// unresponsive or not in a cluster are omitted.
    async fn query_seeds(&self) -> Vec<peer::StatusResponse> {
        let seeds = self.config.seeds();
        let queries = seeds.iter().map(|seed| self.query_status((ANY_NODE, seed)));
        let mut responses = Vec::new();
        for (seed, response) in seeds.iter().zip(join_all(queries).await) {
            match response {
                Ok(status) if status.is_initialized => responses.push(status),
                Ok(_) => {}
                Err(error) => tracing::info!(seed, %error, "seed node is not responding"),
            }
        }
        let mut leaders: Vec<_> = responses
            .iter()
            .flat_map(|status| &status.members)
            .filter(|member| member.is_leader)
            .map(|member| (member.node_id, member.address.clone()))
            .collect();
        leaders.sort();
        leaders.dedup();
        for (leader, address) in leaders {
            responses.extend(self.query_status((leader, &address)).await);
        }
        responses
    }

    /// Bootstraps a single-node cluster if this node is waiting with an empty data directory. Does
    /// nothing if it is already a member of a cluster.
    ///
    /// # Errors
    ///
    /// Fails if a seed reports that the cluster already exists, or the node has stopped.
    pub async fn bootstrap_cluster(&self) -> Result<(), ChangeError> {
        let stopped = |fatal: Fatal<TypeConfig>| ChangeError::Unknown(fatal.to_string());
        if self.raft.is_initialized().await.map_err(stopped)? {
            return Ok(());
        }
        if let Some(status) = self.query_seeds().await.first() {
            return Err(ChangeError::Rejected(format!(
                "node {} reports that the cluster already exists: add this node to it (on a \
                 member: `raftpool cluster add {} {}`)",
                status.node_id, self.config.identity.node_id, self.address
            )));
        }
        self.admit();
        self.initialize().await.map_err(stopped)?;
        let recovered = self.wait_recovered().await;
        recovered.map_err(|error| ChangeError::Unknown(error.to_string()))
    }

    async fn initialize(&self) -> Result<(), Fatal<TypeConfig>> {
        let node = PoolNode { peer_address: self.address.clone(), ..PoolNode::default() };
        let members = BTreeMap::from([(self.config.identity.node_id, node)]);
        match self.raft.initialize(members).await {
            // `NotAllowed` means that a concurrent call initialized the node first.
            Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => Ok(()),
            Err(RaftError::Fatal(fatal)) => Err(fatal),
            // Cannot happen, because this node is the only member.
            Err(RaftError::APIError(
                InitializeError::NotInMembers(_) | InitializeError::InvalidMembership(_),
            )) => Err(Fatal::Stopped),
        }
    }

    async fn wait_recovered(&self) -> Result<(), RaftNodeError> {
        let timeout = self.config.start_timeout;
        let recovered = self.wait_for_recovery(timeout).await;
        if let Some(reason) = self.stop_reason() {
            return Err(self.consensus_error(reason));
        }
        recovered.map_err(|error| RaftNodeError::NoLeader {
            timeout_ms: u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX),
            state: error.to_string(),
        })
    }

    /// Writes this node's address into the membership if it is the only member, since it may have
    /// been standalone or may have moved. Other nodes' addresses are recorded when they are added.
    async fn record_own_address(&self) -> Result<(), RaftNodeError> {
        let stored = self.stored_membership();
        let node_id = self.config.identity.node_id;
        let mut nodes = stored.membership().nodes();
        let own = match (nodes.next(), nodes.next()) {
            (Some((only, own)), None) if *only == node_id => own.clone(),
            _ => return Ok(()),
        };
        if self.address.is_empty() || own.peer_address == self.address {
            return Ok(());
        }
        let node = PoolNode { peer_address: self.address.clone(), ..own };
        let change = openraft::ChangeMembers::SetNodes(BTreeMap::from([(node_id, node)]));
        let written = self.write_membership(&stored, change, true).await;
        written.map_err(|error| self.consensus_error(error.to_string()))
    }
}
