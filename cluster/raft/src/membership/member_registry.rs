//! This node's view of the membership: which peers may call it, which certificates are revoked, and
//! the address of each member.
//!
//! Only committed changes exclude a node. An uncommitted removal may be rolled back, and the
//! cluster may still need the node until it commits.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use parking_lot::RwLock;
use raftpool_store::{LogId, PoolNode, StoredMembership};

use crate::membership::change::ids_up_to;

/// Number of round-trip samples kept per member. The minimum is reported, because longer samples
/// include other delays.
const ROUND_TRIPS: usize = 5;
/// Minimum number of samples for a report. The first sample includes the TCP and TLS handshakes.
const ROUND_TRIPS_MIN: usize = 3;

/// Membership status of a node ID.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MemberStatus {
    /// A member, possibly with an uncommitted addition or removal.
    Member,
    /// This ID or a larger one once belonged to a member. IDs are assigned in ascending order and
    /// never reused, so it can never become a member.
    Removed,
    /// Not known to this node, which may lack the entry that added it.
    Unknown,
}

#[derive(Debug, Default)]
pub(crate) struct MemberRegistry {
    known: RwLock<RegistryState>,
}

#[derive(Debug, Default)]
struct RegistryState {
    /// Latest membership in the log, whether committed or not.
    effective: Members,
    /// Latest membership known to be committed.
    committed: Members,
    /// Discovered addresses that differ from those in the membership.
    overrides: BTreeMap<u64, String>,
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

impl MemberRegistry {
    /// Updates the effective and committed memberships. Cheap if neither has changed.
    pub(crate) fn update(&self, effective: &StoredMembership, committed: &StoredMembership) {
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
        known.overrides.retain(|id, _| {
            let address = |members: &Members| Some(members.nodes.get(id)?.peer_address.clone());
            address(&before) == address(&members)
        });
    }

    /// Adopts the members reported by a peer, if this node has no membership in its log.
    /// Each is an ID, and whether that member is mining-only.
    pub(crate) fn adopt_reported_members(
        &self,
        members: impl Iterator<Item = (u64, bool)>,
        ids_up_to: u64,
    ) {
        let node = |is_mining_only| PoolNode { is_mining_only, ..PoolNode::default() };
        let mut known = self.known.write();
        if known.effective.log_id.is_none() && known.committed.log_id.is_none() {
            known.committed = Members {
                log_id: None,
                ids_up_to,
                nodes: members.map(|(id, is_mining_only)| (id, node(is_mining_only))).collect(),
            };
        }
    }

    pub(crate) fn status(&self, node_id: u64) -> MemberStatus {
        let known = self.known.read();
        let effective = &known.effective;
        let committed = &known.committed;
        if effective.nodes.contains_key(&node_id) || committed.nodes.contains_key(&node_id) {
            MemberStatus::Member
        } else if committed.ids_up_to >= node_id {
            MemberStatus::Removed
        } else {
            MemberStatus::Unknown
        }
    }

    /// Unlike a removal, a restriction counts before it is committed: no majority needs a learner.
    pub(crate) fn is_mining_only(&self, node_id: u64) -> bool {
        let known = self.known.read();
        let nodes = [&known.effective, &known.committed].map(|it| it.nodes.get(&node_id));
        nodes.into_iter().flatten().any(|node| node.is_mining_only)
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
    pub(crate) fn dial_address(&self, node_id: u64, fallback: &str) -> String {
        let known = self.known.read();
        let member = || known.effective.nodes.get(&node_id);
        let address = known.overrides.get(&node_id);
        let address = address.or_else(|| member().map(|node| &node.peer_address));
        address.map_or_else(|| fallback.to_owned(), Clone::clone)
    }

    /// Overrides a node's address until its address in the membership changes. `None` removes the
    /// override.
    pub(crate) fn override_address(&self, node_id: u64, address: Option<String>) {
        let mut known = self.known.write();
        match address {
            Some(address) => known.overrides.insert(node_id, address),
            None => known.overrides.remove(&node_id),
        };
    }

    /// Records the round-trip time of a small request to a node.
    pub(crate) fn record_round_trip(&self, node_id: u64, round_trip: Duration) {
        let mut known = self.known.write();
        let last = known.round_trips.entry(node_id).or_default();
        last.push_back(round_trip);
        if last.len() > ROUND_TRIPS {
            last.pop_front();
        }
    }

    /// Returns the round-trip time to a member. After few samples it may be too long, which is safe
    /// for a timeout.
    pub(crate) fn round_trip(&self, node_id: u64) -> Option<Duration> {
        self.known.read().round_trips.get(&node_id)?.iter().min().copied()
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
            is_mining_only: host == "mining",
            exposed_authority: None,
        };
        let nodes: BTreeMap<_, _> = ids.iter().map(|id| (*id, node(id))).collect();
        let voters: BTreeSet<_> = ids.iter().copied().collect();
        let leader = LeaderIdOf::<TypeConfig>::new(1, 1).to_committed();
        let membership = Membership::new(vec![voters], nodes).unwrap();
        StoredMembership::new(Some(LogId::new(leader, index)), membership)
    }

    fn commit(registry: &MemberRegistry, members: &StoredMembership) {
        registry.update(members, members);
    }

    #[test]
    fn restriction_takes_effect_before_it_is_committed() {
        let registry = MemberRegistry::default();
        let before = stored(1, &[1], 0);
        commit(&registry, &before);
        assert!(!registry.is_mining_only(1));
        registry.update(&stored_at("mining", 2, &[1], 0), &before);
        assert!(registry.is_mining_only(1));
    }

    #[test]
    fn removal_takes_effect_on_commit_and_is_permanent() {
        let registry = MemberRegistry::default();
        assert_eq!(registry.status(3), MemberStatus::Unknown);
        let (before, after) = (stored(4, &[1, 2, 3], 0), stored(9, &[1, 2, 4], 0));
        registry.update(&after, &before);
        assert_eq!(
            registry.status(3),
            MemberStatus::Member,
            "it may be taken back, and node 3 be needed"
        );
        assert_eq!(registry.status(4), MemberStatus::Member);
        registry.update(&after, &after);
        assert_eq!(registry.status(3), MemberStatus::Removed);
        assert_eq!(registry.status(5), MemberStatus::Unknown);
        // The remaining members remember the largest ID after that node is removed.
        commit(&registry, &stored(12, &[1, 2], 4));
        assert_eq!(registry.status(4), MemberStatus::Removed);
    }

    #[test]
    fn reported_members_are_used_until_the_log_has_a_membership() {
        let registry = MemberRegistry::default();
        registry.adopt_reported_members([(1, false), (2, false)].into_iter(), 3);
        assert_eq!(registry.status(3), MemberStatus::Removed);
        assert_eq!(registry.status(2), MemberStatus::Member);
        assert_eq!(registry.status(4), MemberStatus::Unknown);
        commit(&registry, &stored(20, &[1, 4], 4));
        assert_eq!(registry.status(2), MemberStatus::Removed);
        registry.adopt_reported_members([(2, false)].into_iter(), 9);
        assert_eq!(registry.status(2), MemberStatus::Removed);
    }

    #[test]
    fn revoked_certificates_are_rejected() {
        let registry = MemberRegistry::default();
        assert_eq!(registry.check_certificate(2, 0), Ok(()));
        commit(&registry, &stored(4, &[1, 2], 0));
        assert_eq!(registry.check_certificate(2, 2_000), Ok(()));
        let error = registry.check_certificate(2, 1_999).unwrap_err();
        assert!(error.contains("node 2 was revoked"), "{error}");
    }

    #[test]
    fn address_override_lasts_until_the_membership_address_changes() {
        let registry = MemberRegistry::default();
        assert_eq!(registry.dial_address(2, "said:1"), "said:1");
        commit(&registry, &stored(4, &[1, 2], 0));
        assert_eq!(registry.dial_address(2, "said:1"), "node-2:1");
        registry.override_address(2, Some("found:1".into()));
        commit(&registry, &stored(7, &[1, 2, 3], 0));
        assert_eq!(registry.dial_address(2, "said:1"), "found:1");
        commit(&registry, &stored_at("new", 9, &[1, 2, 3], 0));
        assert_eq!(registry.dial_address(2, "said:1"), "new-2:1");
    }

    #[test]
    fn round_trip_time_is_the_minimum_of_recent_samples() {
        let registry = MemberRegistry::default();
        commit(&registry, &stored(4, &[1, 2], 0));
        let ms = Duration::from_millis;
        registry.record_round_trip(2, ms(1));
        for round_trip in [120, 110, 400, 115, 111] {
            registry.record_round_trip(2, ms(round_trip));
        }
        registry.record_round_trip(9, ms(5));
        assert_eq!(registry.round_trips(), BTreeMap::from([(2, ms(110))]));
    }

    #[test]
    fn slow_first_responses_are_not_reported_as_the_round_trip_time() {
        let registry = MemberRegistry::default();
        commit(&registry, &stored(4, &[1, 2], 0));
        let ms = Duration::from_millis;
        for round_trip in [143, 130] {
            registry.record_round_trip(2, ms(round_trip));
            assert_eq!(registry.round_trips(), BTreeMap::new());
        }
        registry.record_round_trip(2, ms(2));
        assert_eq!(registry.round_trips(), BTreeMap::from([(2, ms(2))]));
    }
}
