//! Which voters form a quorum, and the one definition of "can be stopped" (guarantee P6).

use raftpool_alarms::{AlarmKind, LAG_ENTRIES_MAX};
use raftpool_dto::enums::DrainPhase;

use crate::{ClusterNode, ClusterStatus, Service};

impl ClusterStatus {
    /// Returns the reason why a member must not be stopped now, or `None` if it can be stopped: it
    /// could rejoin, no other member is leaving, and the other voters form a quorum.
    ///
    /// No quorum is needed to stop a member whose stop takes none away: a learner, one that is down,
    /// or the responding node while it is isolated and cannot commit. Nor is it needed for a pool's
    /// only trusted node, which could otherwise never be upgraded.
    pub fn stop_blocker(&self, node_id: u64) -> Option<String> {
        let node = self.node(node_id)?;
        let is_unseen = node.is_voter && node_id != self.node_id && !node.has_reported();
        if is_unseen && Service::of(self).is_cut_off {
            return Some("this node is cut off, and cannot tell; check on another node".into());
        }
        if !self.is_running(node) {
            return None;
        }
        self.rejoin_blocker(node_id)
            .or_else(|| self.other_drain(node_id))
            .or_else(|| self.quorum_blocker(node))
    }

    /// Returns whether a member's own network is at fault, and the others lose nothing if it stops.
    /// Their idleness is then a symptom, and no reason to keep it running. So is their lag, unless
    /// another node leads.
    pub fn is_expendable(&self, node_id: u64) -> bool {
        let is_faulty = self.faulty_host().is_some_and(|node| node.id == node_id);
        let has_other_leader = self.leader_id.is_some_and(|id| id != node_id);
        let remains = |node: &ClusterNode| {
            node.id != node_id
                && node.has_reported()
                && node.fault(AlarmKind::Stopped).is_none()
                && !(has_other_leader && lags(node))
        };
        let mut others = self.voters().filter(|node| node.id != node_id);
        let is_isolated = node_id == self.node_id
            && self.is_majority(|node| !node.has_reported())
            && !others.any(ClusterNode::has_reported);
        is_faulty && self.has_quorum(remains)
            || is_isolated && self.node(node_id).is_some_and(cannot_commit)
    }

    /// Returns whether the responding voters that satisfy `counts` are certain to elect a leader and
    /// commit. Only the one with the longest log may be able to win, so a majority of them must all
    /// reach each other.
    pub fn has_quorum(&self, counts: impl Fn(&ClusterNode) -> bool) -> bool {
        let voters = Vec::from_iter(self.voters().filter(|node| node.reachable && counts(node)));
        self.has_linked_majority(&voters)
    }

    /// Returns whether the voters that satisfy `counts` may have a leader: one of them reaches a
    /// majority. This includes the voters that only other nodes reach.
    pub(crate) fn has_running_quorum(&self, counts: impl Fn(&ClusterNode) -> bool) -> bool {
        self.voters().filter(|leader| leader.reachable && counts(leader)).any(|leader| {
            self.is_majority(|node| {
                self.is_running(node) && counts(node) && !leader.unreachable_ids.contains(&node.id)
            })
        })
    }

    /// Returns whether most voters satisfy `counts`; during a membership change, most of each set.
    pub(crate) fn is_majority(&self, counts: impl Fn(&ClusterNode) -> bool) -> bool {
        let is_majority_of = |ids: &Vec<u64>| {
            ids.iter().filter(|id| self.node(**id).is_some_and(&counts)).count() > ids.len() / 2
        };
        if self.is_joint() {
            self.joint_voters.iter().all(is_majority_of)
        } else {
            is_majority_of(&self.voters().map(|node| node.id).collect())
        }
    }

    /// Returns the voters without which an unfinished membership change leaves no majority.
    pub(crate) fn voters_needed_by_change(&self) -> Vec<u64> {
        let ids = self.voters().map(|node| node.id);
        ids.filter(|id| self.is_joint() && !self.is_majority(|node| node.id != *id)).collect()
    }

    /// The members are the leader's, but the sets are the responding node's. While that node catches
    /// up, they can be those of a change that was finished long ago, with other voters.
    fn is_joint(&self) -> bool {
        let mut ids = self.joint_voters.concat();
        ids.sort_unstable();
        ids.dedup();
        !ids.is_empty() && self.voters().map(|node| node.id).eq(ids)
    }

    /// Tries to do without either end of each missing link. The depth is at most a minority of the
    /// voters.
    fn has_linked_majority(&self, voters: &[&ClusterNode]) -> bool {
        if !self.is_majority(|node| voters.iter().any(|it| it.id == node.id)) {
            return false;
        }
        let missing_link = voters.iter().find_map(|from| {
            let to = voters.iter().find(|to| from.unreachable_ids.contains(&to.id))?;
            Some([from.id, to.id])
        });
        missing_link.is_none_or(|ends| {
            ends.into_iter().any(|id| {
                let others = Vec::from_iter(voters.iter().copied().filter(|it| it.id != id));
                self.has_linked_majority(&others)
            })
        })
    }

    /// Existing connections survive a certificate's expiry, but new ones cannot be established.
    fn rejoin_blocker(&self, node_id: u64) -> Option<String> {
        let is_relevant = |id| id == node_id || self.trusted_nodes().any(|node| node.id == id);
        let mut findings = self.findings.iter().filter(|it| it.node_id.is_none_or(is_relevant));
        let expired = findings.find(|it| it.kind() == Some(AlarmKind::CertificateExpired))?;
        Some(format!("the node could not rejoin; {}", expired.line()))
    }

    fn other_drain(&self, node_id: u64) -> Option<String> {
        self.trusted_nodes().filter(|node| node.id != node_id).find_map(|node| {
            Some(if *node.drain_phase.as_ref()? == DrainPhase::Drained {
                format!("node {} is drained: undrain it first", node.id)
            } else {
                format!("node {} is being drained: stop one node at a time", node.id)
            })
        })
    }

    fn quorum_blocker(&self, node: &ClusterNode) -> Option<String> {
        let is_other = |other: &ClusterNode| other.is_voter && other.id != node.id;
        let remains = |other: &ClusterNode| is_other(other) && self.unfitness(other).is_none();
        let is_only_node = self.trusted_nodes().count() == 1;
        if !node.is_voter || is_only_node || self.is_expendable(node.id) || self.has_quorum(remains)
        {
            return None;
        }
        if self.voters_needed_by_change().contains(&node.id) {
            return Some(
                "a membership change is unfinished, and its quorum needs this node".into(),
            );
        }
        let mut reasons = Vec::from_iter(
            self.voters()
                .filter(|other| is_other(other))
                .filter_map(|other| Some(format!("node {} {}", other.id, self.unfitness(other)?))),
        );
        reasons.extend(self.missing_links(|from, to| remains(from) && remains(to)));
        if reasons.is_empty() {
            reasons.push("the cluster has fewer than three voters".into());
        }
        Some(format!("the other voters would have no quorum: {}", reasons.join("; ")))
    }

    /// Returns why a quorum cannot rely on this voter. Each reason has a finding, and the lag is
    /// unknown only while no leader responds.
    fn unfitness(&self, voter: &ClusterNode) -> Option<&'static str> {
        if !voter.reachable {
            Some("is unreachable")
        } else if !voter.has_reported() {
            Some("has sent no report")
        } else if voter.fault(AlarmKind::Stopped).is_some() {
            Some("has stopped after an error")
        } else if voter.lag.is_none() || lags(voter) {
            Some("is not up to date")
        } else if self.is_expendable(voter.id) {
            Some("has a faulty network")
        } else {
            None
        }
    }
}

/// A distant voter of a busy pool is always a few hundred entries behind.
fn lags(voter: &ClusterNode) -> bool {
    voter.lag.is_some_and(|lag| lag > LAG_ENTRIES_MAX)
        || voter.fault(AlarmKind::NotReplicating).is_some()
}

/// Returns whether a node has lost the leader, or has released its miners although it has jobs.
fn cannot_commit(node: &ClusterNode) -> bool {
    let has = |kind| node.fault(kind).is_some();
    has(AlarmKind::CutOff)
        || !node.serving && !has(AlarmKind::JobsStopped) && !has(AlarmKind::NoDaemon)
}
