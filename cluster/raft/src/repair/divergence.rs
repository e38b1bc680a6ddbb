//! Detects ledger divergence. Nodes exchange digests, and a node that differs from the majority
//! stops.
//!
//! A digest covers everything ever applied, so a difference is permanent, and a missed comparison
//! is made up for at a later index. A node stops when a majority of voters agree on a digest other
//! than its own, because its ledger cannot be trusted and its snapshots would spread the
//! corruption. Without such a majority the correct ledger is unknown, so all nodes keep running and
//! report the difference.
//!
//! The same responses let a node detect that it was removed from the cluster, since the leader may
//! stop replicating to it before it receives the removal.

mod comparison;
mod removal;

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use openraft::type_config::async_runtime::watch::WatchReceiver;
use parking_lot::Mutex;
use raftpool_store::{FailStop, StateReader};

use self::comparison::{Comparison, Difference, Finding};
use crate::membership::member_registry::MemberRegistry;
use crate::monitor::every;
use crate::network::{Channels, PeerClient, Purpose, checkpoints_of, peer};
use crate::node::Raft;
use crate::status::Role;

pub(crate) use self::removal::MembershipView;

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// The results of the comparisons so far.
#[derive(Debug, Clone, Default)]
pub(crate) struct DivergenceStatus {
    /// A description of how this node differs from others, if it does.
    pub(crate) divergence: Option<String>,
    /// Highest index at which all responding nodes agreed.
    pub(crate) index: Option<u64>,
    pub(crate) is_removed: bool,
}

/// The task that compares this node's ledger with those of its peers.
pub(crate) struct DivergenceWatcher {
    pub(crate) node_id: u64,
    pub(crate) interval: Duration,
    pub(crate) data_directory: PathBuf,
    pub(crate) channels: Arc<Channels>,
    pub(crate) registry: Arc<MemberRegistry>,
    pub(crate) raft: Raft,
    pub(crate) reader: StateReader,
    pub(crate) fail_stop: Arc<FailStop>,
    pub(crate) divergence_status: Arc<Mutex<DivergenceStatus>>,
}

impl DivergenceWatcher {
    /// Runs until the node fail-stops.
    pub(crate) async fn run(self) {
        let mut interval = every(self.interval);
        let mut comparison = Comparison::default();
        let mut undecided_since = None;
        while self.fail_stop.reason().is_none() {
            interval.tick().await;
            let (voters, peers) = self.members();
            let responses = self.query_peers(peers).await;
            if let Some(index) = self.removed_at(&responses) {
                return self.stop_as_removed(index);
            }
            let responses = responses.into_iter().map(|(node_id, response)| {
                let response = response.filter(|status| status.role != Role::Stopped.name());
                (node_id, response.map(|status| checkpoints_of(&status)))
            });
            let responses = responses.collect();
            // Read the local checkpoints after the responses arrive, so that they reach as far as
            // the peers'.
            let own = self.reader.checkpoints();
            let result = comparison.evaluate(self.node_id, &voters, &own, responses);
            for finding in &result.findings {
                if let Finding::Undecided(difference) = finding {
                    undecided_since.get_or_insert(difference.index);
                }
                self.report(finding, voters.len());
            }
            // Previously missing voters are back and agree with this node.
            if undecided_since.is_some_and(|index| result.confirmed_index >= Some(index)) {
                tracing::info!("a majority of voters has the same ledger as this node");
                undecided_since = None;
                self.divergence_status.lock().divergence = None;
            }
            let mut divergence_status = self.divergence_status.lock();
            divergence_status.index = divergence_status.index.max(result.agreed_index);
        }
    }

    /// Returns the voters, and the addresses of the other members. A mining-only node checks its own
    /// ledger, but has no say about another's, or about a removal.
    fn members(&self) -> (BTreeSet<u64>, BTreeMap<u64, String>) {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let membership = metrics.membership_config.membership();
        let peers =
            membership.nodes().filter(|(id, node)| **id != self.node_id && !node.is_mining_only);
        (
            membership.voter_ids().collect(),
            peers
                .map(|(id, node)| (*id, self.registry.dial_address(*id, &node.peer_address)))
                .collect(),
        )
    }

    /// Returns the index of the entry that removed this node, if this node or a peer knows of one.
    fn removed_at(&self, responses: &BTreeMap<u64, Option<peer::StatusResponse>>) -> Option<u64> {
        let own = {
            let metrics = self.raft.metrics();
            MembershipView::from_metrics(&metrics.borrow_watched())
        };
        let reported = responses.values().flatten().map(MembershipView::from_status);
        let mut known = reported.chain([own]);
        known.find_map(|known| known.removal_of(self.node_id))
    }

    fn stop_as_removed(&self, index: u64) {
        let id = self.node_id;
        let directory = self.data_directory.display();
        self.divergence_status.lock().is_removed = true;
        self.fail_stop.retire(&format!(
            "node {id} was removed from the cluster by entry {index}, and its ID cannot be reused; \
             do not restart it. To rejoin, move {directory} away and run `raftpool cluster join` \
             with a new invitation"
        ));
    }

    /// Queries the status of all peers. A peer that does not respond maps to `None`.
    async fn query_peers(
        &self,
        peers: BTreeMap<u64, String>,
    ) -> BTreeMap<u64, Option<peer::StatusResponse>> {
        let channels = &self.channels;
        let queries = peers.into_iter().map(|(node_id, address)| async move {
            let response = channels.call(
                (node_id, &address),
                Purpose::Forward,
                RESPONSE_TIMEOUT,
                peer::StatusRequest {},
                PeerClient::status,
            );
            (node_id, response.await.ok())
        });
        join_all(queries).await.into_iter().collect()
    }

    fn report(&self, finding: &Finding, voters: usize) {
        match finding {
            Finding::SelfDiverged { index, own, theirs, nodes } => {
                let own = hex::encode(own);
                let theirs = hex::encode(theirs);
                let id = self.node_id;
                let nodes = format_nodes(nodes);
                let directory = self.data_directory.display();
                let reason = format!(
                    "the ledger of node {id} has diverged: at index {index} its digest is {own}, \
                     but {nodes}, a majority of the {voters} voters, have {theirs}; keep \
                     {directory} for inspection and replace node {id} with a new node (`raftpool \
                     cluster replace`)"
                );
                self.divergence_status.lock().divergence = Some(reason.clone());
                self.fail_stop.trip(&reason);
                // Stop leading and sending snapshots now, without waiting for the process to exit.
                // This needs its own task, because the current one is aborted with the node.
                let raft = self.raft.clone();
                tokio::spawn(async move { raft.shutdown().await });
            }
            Finding::PeerDiverged(difference) => {
                let difference = self.describe(difference);
                tracing::error!(
                    difference,
                    "a peer's ledger has diverged: a majority of voters agrees with this node; \
                     replace the peer (`raftpool cluster replace`)"
                );
            }
            Finding::Undecided(difference) => {
                let difference = self.describe(difference);
                tracing::error!(
                    difference,
                    "ledgers have diverged and the correct one cannot be determined: neither has a \
                     majority of voters"
                );
                self.divergence_status.lock().divergence = Some(format!(
                    "{difference}; neither has a majority of the {voters} voters, so the correct \
                     one cannot be determined"
                ));
            }
        }
    }

    fn describe(&self, difference: &Difference) -> String {
        let Difference { node_id, index, own, theirs } = difference;
        let id = self.node_id;
        let own = hex::encode(own);
        let theirs = hex::encode(theirs);
        format!(
            "the ledgers of nodes {id} and {node_id} differ: at index {index}, node {id} has \
             digest {own} and node {node_id} has {theirs}"
        )
    }
}

/// Formats IDs as "node 2", "nodes 2 and 3" or "nodes 2, 3 and 5".
fn format_nodes(nodes: &[u64]) -> String {
    let names: Vec<_> = nodes.iter().map(u64::to_string).collect();
    match names.split_last() {
        None => "no node".to_owned(),
        Some((only, [])) => format!("node {only}"),
        Some((last, first)) => format!("nodes {} and {last}", first.join(", ")),
    }
}
