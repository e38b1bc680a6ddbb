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

    /// Returns whether most voters satisfy `counts`.
    pub(crate) fn is_majority(&self, counts: impl Fn(&ClusterNode) -> bool) -> bool {
        self.voters().filter(|node| counts(node)).count() > self.voters().count() / 2
    }

    /// Returns whether the responding voters that satisfy `counts` could elect a leader and commit:
    /// one of them must reach enough of the others for a majority of all voters.
    pub fn has_quorum(&self, counts: impl Fn(&ClusterNode) -> bool) -> bool {
        self.has_running_quorum(|node| node.reachable && counts(node))
    }

    /// Like [`Self::has_quorum`], but includes the voters that only other nodes reach.
    pub(crate) fn has_running_quorum(&self, counts: impl Fn(&ClusterNode) -> bool) -> bool {
        self.voters().filter(|leader| leader.reachable && counts(leader)).any(|leader| {
            self.is_majority(|node| {
                self.is_running(node) && counts(node) && !leader.unreachable_ids.contains(&node.id)
            })
        })
    }

    /// Returns the one member whose network explains why several links fail.
    pub(crate) fn faulty_host(&self) -> Option<&ClusterNode> {
        let links = self.failing_links();
        let explains_all = |node: &&ClusterNode| links.iter().all(|ends| ends.contains(&node.id));
        self.nodes.iter().find(explains_all).filter(|_| links.len() > 1)
    }

    /// Returns whether a member's own network is at fault, and the others lose nothing if it stops.
    /// Their lag and idleness are then symptoms, and no reason to keep it running.
    pub fn is_expendable(&self, node_id: u64) -> bool {
        let is_faulty = self.faulty_host().is_some_and(|node| node.id == node_id);
        let mut others = self.voters().filter(|node| node.id != node_id);
        let is_isolated = node_id == self.node_id
            && self.is_majority(|node| !node.has_reported())
            && !others.any(ClusterNode::has_reported);
        is_faulty && self.has_quorum(|node| node.id != node_id && node.has_reported())
            || is_isolated && self.node(node_id).is_some_and(cannot_commit)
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

    /// Describes the missing links between running nodes that satisfy `matters`.
    pub fn missing_links(
        &self,
        matters: impl Fn(&ClusterNode, &ClusterNode) -> bool,
    ) -> Option<String> {
        let mut links = Vec::new();
        for from in &self.nodes {
            let unreachable = self.nodes.iter().filter(|to| from.unreachable_ids.contains(&to.id));
            for to in unreachable.filter(|to| matters(from, to)) {
                links.push(format!(
                    "node {} cannot reach node {} at {}",
                    from.id, to.id, to.address
                ));
            }
        }
        (!links.is_empty()).then(|| links.join("; "))
    }

    /// Describes the missing links, if the voters other than `node_id` have some and no quorum.
    pub fn links_needed_without(&self, node_id: u64) -> Option<String> {
        let remains = |node: &ClusterNode| node.is_voter && node.id != node_id;
        let links = self.missing_links(|from, to| remains(from) && remains(to))?;
        (!self.has_quorum(remains))
            .then(|| format!("the other voters would have no quorum: {links}"))
    }
}

/// Returns whether a node has lost the leader, or has released its miners although it has jobs.
fn cannot_commit(node: &ClusterNode) -> bool {
    let has = |kind| node.fault(kind).is_some();
    has(AlarmKind::CutOff)
        || !node.serving && !has(AlarmKind::JobsStopped) && !has(AlarmKind::NoDaemon)
}
