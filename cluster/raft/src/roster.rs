//! This node's view of the membership: which peers may call it, which certificates are revoked, and
//! the address of each member.
//!
//! Only committed changes exclude a node. An uncommitted removal may be rolled back, and the
//! cluster may still need the node until it commits.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use parking_lot::RwLock;
use raftpool_store::{LogId, PoolNode, StoredMembership};

use crate::change::ids_up_to;

/// Number of round-trip samples kept per member. The minimum is reported, because longer samples
/// include other delays.
const ROUND_TRIPS: usize = 10;
/// Minimum number of samples for an estimate. The first sample includes the TCP and TLS handshakes.
const ROUND_TRIPS_MIN: usize = 3;

/// Membership status of a node ID.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Standing {
    /// A member, possibly with an uncommitted addition or removal.
    Member,
    /// This ID or a larger one once belonged to a member. IDs are assigned in ascending order and
    /// never reused, so it can never become a member.
    Gone,
    /// Not known to this node, which may lack the entry that added it.
    Unknown,
}

#[derive(Debug, Default)]
pub(crate) struct Roster {
    known: RwLock<Known>,
}

#[derive(Debug, Default)]
struct Known {
    /// Latest membership in the log, whether committed or not.
    effective: Members,
    /// Latest membership known to be committed.
    committed: Members,
    /// Discovered addresses that differ from those in the membership.
    found: BTreeMap<u64, String>,
    /// Recent round-trip times of each member.
    round_trips: BTreeMap<u64, VecDeque<Duration>>,
}

#[derive(Debug, Clone, Default)]
struct Members {
    /// The log entry of this membership, or `None` if peers reported it.
    log_id: Option<LogId>,
    ids_up_to: u64,
    nodes: BTreeMap<u64, PoolNode>,
}

impl Members {
    fn of(stored: &StoredMembership) -> Self {
        let nodes = || stored.membership().nodes();
        Self {
            log_id: *stored.log_id(),
            ids_up_to: ids_up_to(nodes()),
            nodes: nodes().map(|(id, node)| (*id, node.clone())).collect(),
        }
    }
}

impl Roster {
    /// Updates the effective and committed memberships. Cheap if neither has changed.
    pub(crate) fn learn(&self, effective: &StoredMembership, committed: &StoredMembership) {
        if effective.log_id().is_none() {
            return;
        }
        {
            let known = self.known.read();
            let is_known = known.effective.log_id == *effective.log_id();
            if is_known && known.committed.log_id >= *committed.log_id() {
                return;
            }
        }
        let mut known = self.known.write();
        if known.committed.log_id < *committed.log_id() {
            known.committed = Members::of(committed);
        }
        let members = Members::of(effective);
        let before = std::mem::replace(&mut known.effective, members.clone());
        // A new address in the membership supersedes a discovered one.
        known.found.retain(|id, _| {
            let address = |members: &Members| Some(members.nodes.get(id)?.peer_address.clone());
            address(&before) == address(&members)
        });
    }

    /// Adopts the members reported by a peer, if this node has no membership in its log.
    pub(crate) fn hear(&self, ids: impl Iterator<Item = u64>, ids_up_to: u64) {
        let mut known = self.known.write();
        if known.effective.log_id.is_none() && known.committed.log_id.is_none() {
            known.committed = Members {
                log_id: None,
                ids_up_to,
                nodes: ids.map(|id| (id, PoolNode::default())).collect(),
            };
        }
    }

    pub(crate) fn standing(&self, node_id: u64) -> Standing {
        let known = self.known.read();
        let (effective, committed) = (&known.effective, &known.committed);
        match effective.nodes.contains_key(&node_id) || committed.nodes.contains_key(&node_id) {
            true => Standing::Member,
            false if committed.ids_up_to >= node_id => Standing::Gone,
            false => Standing::Unknown,
        }
    }

    /// Rejects a revoked certificate.
    pub(crate) fn check_certificate(&self, node_id: u64, from_ms: u64) -> Result<(), String> {
        let known = self.known.read();
        let node = known.committed.nodes.get(&node_id);
        match node.map_or(0, |node| node.certificates_from_ms) {
            oldest_ms if from_ms < oldest_ms => Err(format!(
                "this certificate of node {node_id} was revoked: issue a new one \
                 (`raftpool cluster issue`)"
            )),
            _ => Ok(()),
        }
    }

    /// Returns a node's address in the effective membership.
    pub(crate) fn address_of(&self, node_id: u64) -> Option<String> {
        let known = self.known.read();
        let node = known.effective.nodes.get(&node_id)?;
        Some(node.peer_address.clone())
    }

    /// Returns the address at which to call a node: the discovered address, else the one in the
    /// membership, else `fallback`.
    pub(crate) fn way_to(&self, node_id: u64, said: &str) -> String {
        let known = self.known.read();
        let member = || known.effective.nodes.get(&node_id);
        let address = known.found.get(&node_id);
        let address = address.or_else(|| member().map(|node| &node.peer_address));
        address.map_or_else(|| said.to_owned(), Clone::clone)
    }

    /// Overrides a node's address until its address in the membership changes. `None` removes the
    /// override.
    pub(crate) fn find(&self, node_id: u64, address: Option<String>) {
        let mut known = self.known.write();
        match address {
            Some(address) => known.found.insert(node_id, address),
            None => known.found.remove(&node_id),
        };
    }

    /// Records the round-trip time of a small request to a node.
    pub(crate) fn answered(&self, node_id: u64, within: Duration) {
        let mut known = self.known.write();
        let last = known.round_trips.entry(node_id).or_default();
        last.push_back(within);
        if last.len() > ROUND_TRIPS {
            last.pop_front();
        }
    }

    /// Returns the round-trip time to each member that has enough samples.
    pub(crate) fn round_trips(&self) -> BTreeMap<u64, Duration> {
        let known = self.known.read();
        let all = known.round_trips.iter();
        let members = all.filter(|(id, _)| known.effective.nodes.contains_key(id));
        members
            .filter(|(_, last)| last.len() >= ROUND_TRIPS_MIN)
            .filter_map(|(id, last)| Some((*id, *last.iter().min()?)))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use openraft::alias::LeaderIdOf;
    use openraft::vote::RaftLeaderId;
    use raftpool_store::{Membership, TypeConfig};

    use super::*;

    fn stored(index: u64, ids: &[u64], ids_up_to: u64) -> StoredMembership {
        stored_at("node", index, ids, ids_up_to)
    }

    fn stored_at(host: &str, index: u64, ids: &[u64], ids_up_to: u64) -> StoredMembership {
        let node = |id: &u64| PoolNode {
            peer_address: format!("{host}-{id}:1"),
            ids_up_to,
            certificates_from_ms: 1_000 * id,
        };
        let nodes: BTreeMap<_, _> = ids.iter().map(|id| (*id, node(id))).collect();
        let voters: BTreeSet<_> = ids.iter().copied().collect();
        let leader = LeaderIdOf::<TypeConfig>::new(1, 1).to_committed();
        let membership = Membership::new(vec![voters], nodes).unwrap();
        StoredMembership::new(Some(LogId::new(leader, index)), membership)
    }

    fn both(roster: &Roster, members: &StoredMembership) {
        roster.learn(members, members);
    }

    #[test]
    fn nobody_is_gone_before_that_is_committed_and_then_for_ever() {
        let roster = Roster::default();
        assert_eq!(roster.standing(3), Standing::Unknown);
        let (before, after) = (stored(4, &[1, 2, 3], 0), stored(9, &[1, 2, 4], 0));
        roster.learn(&after, &before);
        assert_eq!(
            roster.standing(3),
            Standing::Member,
            "it may be taken back, and node 3 be needed"
        );
        assert_eq!(roster.standing(4), Standing::Member);
        roster.learn(&after, &after);
        assert_eq!(roster.standing(3), Standing::Gone);
        assert_eq!(roster.standing(5), Standing::Unknown);
        // The remaining members remember the largest ID after that node is removed.
        both(&roster, &stored(12, &[1, 2], 4));
        assert_eq!(roster.standing(4), Standing::Gone);
    }

    #[test]
    fn who_knows_no_members_takes_the_word_of_others_until_it_does() {
        let roster = Roster::default();
        roster.hear([1, 2].into_iter(), 3);
        assert_eq!(roster.standing(3), Standing::Gone);
        assert_eq!(roster.standing(2), Standing::Member);
        assert_eq!(roster.standing(4), Standing::Unknown);
        both(&roster, &stored(20, &[1, 4], 4));
        assert_eq!(roster.standing(2), Standing::Gone);
        roster.hear([2].into_iter(), 9);
        assert_eq!(roster.standing(2), Standing::Gone);
    }

    #[test]
    fn certificates_from_before_the_time_that_the_members_say_are_refused() {
        let roster = Roster::default();
        assert_eq!(roster.check_certificate(2, 0), Ok(()));
        both(&roster, &stored(4, &[1, 2], 0));
        assert_eq!(roster.check_certificate(2, 2_000), Ok(()));
        let refused = roster.check_certificate(2, 1_999).unwrap_err();
        assert!(refused.contains("node 2 was revoked"), "{refused}");
    }

    #[test]
    fn a_member_is_called_where_it_was_found_until_the_members_say_otherwise() {
        let roster = Roster::default();
        assert_eq!(roster.way_to(2, "said:1"), "said:1");
        both(&roster, &stored(4, &[1, 2], 0));
        assert_eq!(roster.way_to(2, "said:1"), "node-2:1");
        roster.find(2, Some("found:1".into()));
        both(&roster, &stored(7, &[1, 2, 3], 0));
        assert_eq!(roster.way_to(2, "said:1"), "found:1");
        both(&roster, &stored_at("new", 9, &[1, 2, 3], 0));
        assert_eq!(roster.way_to(2, "said:1"), "new-2:1");
    }

    #[test]
    fn the_shortest_of_the_last_round_trips_counts() {
        let roster = Roster::default();
        both(&roster, &stored(4, &[1, 2], 0));
        let ms = Duration::from_millis;
        roster.answered(2, ms(1));
        for within in [120, 110, 400, 115, 111, 112, 113, 114, 115, 116] {
            roster.answered(2, ms(within));
        }
        roster.answered(9, ms(5));
        assert_eq!(roster.round_trips(), BTreeMap::from([(2, ms(110))]));
    }

    #[test]
    fn slow_first_responses_are_not_reported_as_the_round_trip_time() {
        let roster = Roster::default();
        both(&roster, &stored(4, &[1, 2], 0));
        let ms = Duration::from_millis;
        for within in [143, 130] {
            roster.answered(2, ms(within));
            assert_eq!(roster.round_trips(), BTreeMap::new());
        }
        roster.answered(2, ms(2));
        assert_eq!(roster.round_trips(), BTreeMap::from([(2, ms(2))]));
    }
}
