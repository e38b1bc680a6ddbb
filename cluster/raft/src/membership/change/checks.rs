//! Preconditions for membership changes.

use std::collections::BTreeSet;

use super::{Result, rejected};
use crate::membership::Member;
use crate::membership::mining_only::denial;
use crate::network::peer;

/// Returns whether a non-member has a log that did not come from this cluster.
///
/// A leader that was partitioned while adding the node may have replicated entries to it as a
/// learner. The next leader repairs that log like any other follower's.
pub(super) fn has_own_log(node_id: u64, status: &peer::StatusResponse) -> bool {
    let mut members = status.members.iter();
    let is_voter = members.any(|member| member.node_id == node_id && member.is_voter);
    status.is_initialized && (is_voter || status.members.is_empty())
}

pub(super) fn check_may_vote(member: &Member) -> Result {
    if member.is_mining_only {
        return rejected(denial(member.node_id, "vote or lead"));
    }
    Ok(())
}

/// Rejects the promotion of a node that the cluster would have to wait for.
pub(super) fn check_caught_up(member: &Member) -> Result {
    let node_id = member.node_id;
    if !member.is_responsive() {
        return rejected(format!("node {node_id} is not responding"));
    }
    match member.lag {
        Some(_) if member.has_caught_up() => Ok(()),
        Some(lag) => {
            rejected(format!("node {node_id} is {lag} entries behind: wait for it to catch up"))
        }
        None => rejected(format!(
            "the replication lag of node {node_id} is unknown: wait for it to catch up"
        )),
    }
}

pub(super) fn check_not_two_voters(voters: &BTreeSet<u64>, is_forced: bool) -> Result {
    if voters.len() != 2 || is_forced {
        return Ok(());
    }
    rejected(
        "a cluster with two voters is less available than one with a single voter, because it \
         stops if either fails (can be forced)",
    )
}

/// Rejects a voter set in which no majority is responsive.
pub(super) fn check_majority(members: &[Member], voters: &BTreeSet<u64>) -> Result {
    let unresponsive: Vec<_> = members
        .iter()
        .filter(|member| voters.contains(&member.node_id) && !member.is_responsive())
        .map(|member| member.node_id.to_string())
        .collect();
    let responsive = voters.len() - unresponsive.len();
    if responsive > voters.len() / 2 {
        return Ok(());
    }
    rejected(format!(
        "the cluster would have {} voters, of which only {responsive} respond; not responding: node {}",
        voters.len(),
        unresponsive.join(", ")
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn log_received_as_a_learner_is_not_the_nodes_own() {
        let member =
            |node_id, is_voter| peer::Member { node_id, is_voter, ..peer::Member::default() };
        let status = |is_initialized, members: &[peer::Member]| peer::StatusResponse {
            is_initialized,
            members: members.to_vec(),
            ..peer::StatusResponse::default()
        };
        assert!(!has_own_log(4, &status(false, &[])));
        // The node bootstrapped a cluster, or voted before it knew any membership.
        assert!(has_own_log(4, &status(true, &[member(4, true)])));
        assert!(has_own_log(4, &status(true, &[])));
        // A leader started adding the node, and may or may not have replicated the entry that adds
        // it.
        let others = [member(1, true), member(2, true), member(4, false)];
        assert!(!has_own_log(4, &status(true, &others)));
        assert!(!has_own_log(4, &status(true, &others[..2])));
    }
}
