//! What the responding node can conclude from the links between the members.

use std::collections::BTreeSet;

use raftpool_alarms::AlarmKind;

use crate::{ClusterNode, ClusterStatus};

impl ClusterStatus {
    /// Returns the member with this ID.
    pub fn node(&self, id: u64) -> Option<&ClusterNode> {
        self.nodes.iter().find(|node| node.id == id)
    }

    /// Returns whether a member has responded, or pings show that it is running.
    pub fn is_running(&self, node: &ClusterNode) -> bool {
        // These lists contain only running nodes.
        node.reachable
            || self.node(self.node_id).is_some_and(|own| own.unreachable_ids.contains(&node.id))
    }

    pub(crate) fn leader(&self) -> Option<&ClusterNode> {
        self.node(self.leader_id?)
    }

    pub(crate) fn voters(&self) -> impl Iterator<Item = &ClusterNode> {
        self.nodes.iter().filter(|node| node.is_voter)
    }

    /// Returns the one member whose network explains why several links fail.
    pub(crate) fn faulty_host(&self) -> Option<&ClusterNode> {
        let links = self.failing_links();
        let explains_all = |node: &&ClusterNode| links.iter().all(|ends| ends.contains(&node.id));
        self.nodes.iter().find(explains_all).filter(|_| links.len() > 1)
    }

    /// Returns the pairs of running members between which pings, reports or log entries are lost.
    /// A mining-only node is not trusted, and could get a healthy host blamed with a false report.
    /// Its links therefore count only in the status that it computes itself.
    fn failing_links(&self) -> BTreeSet<[u64; 2]> {
        let members = || self.nodes.iter().filter(|it| !it.is_mining_only || it.id == self.node_id);
        let mut links = BTreeSet::new();
        for from in members() {
            for to in members().filter(|to| to.id != from.id && (from.is_voter || to.is_voter)) {
                let loses_report = from.id == self.node_id && to.reachable && !to.has_reported();
                let loses_entries = Some(from.id) == self.leader_id
                    && to.fault(AlarmKind::NotReplicating).is_some();
                if from.unreachable_ids.contains(&to.id) || loses_report || loses_entries {
                    links.insert([from.id.min(to.id), from.id.max(to.id)]);
                }
            }
        }
        links
    }

    /// Describes the missing links between running nodes that satisfy `matters`. A link is also
    /// missing if its round trip exceeds `round_trip_max_ms`.
    pub fn missing_links(
        &self,
        matters: impl Fn(&ClusterNode, &ClusterNode) -> bool,
    ) -> Option<String> {
        let mut links = Vec::new();
        for from in &self.nodes {
            let unreachable = self.nodes.iter().filter(|to| from.unreachable_ids.contains(&to.id));
            for to in unreachable.filter(|to| matters(from, to)) {
                links.push(format!(
                    "node {} cannot reach node {} at {}, or only too slowly",
                    from.id, to.id, to.address
                ));
            }
        }
        (!links.is_empty()).then(|| links.join("; "))
    }
}
