//! What the responding node can conclude from the links between the members.

use super::types::{ClusterNode, ClusterStatus};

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
