//! Converts the members' statuses and reports to the API's node descriptions.

mod screen;

use raftpool_alarms::{Alarm, AlarmKind};
use raftpool_api::cluster::types::{ClusterNode, ClusterStatus, PublicInfo};
use raftpool_api::dto::Decimal;
use raftpool_api::dto::enums::{DrainPhaseName, Role};
use raftpool_proto::node::{NodeReport, PublicInfo as PublicReport};
use raftpool_raft::{Member, NodeStatus};

use crate::node::endpoints::describe_endpoint;

/// Discards the lags and stalls of a survey if the leader that measured them has been replaced.
///
/// A leader that returns from a partition or a pause still sees its former followers as stalled.
pub(super) fn discard_outdated_progress(survey: &mut [(Member, Result<NodeStatus, String>)]) {
    let Some((leader, Ok(leader_status))) = survey.iter().find(|(member, _)| member.is_leader)
    else {
        return;
    };
    // A voter that is really stalled may name an earlier leader, but only with an earlier term.
    let names_successor = |status: &NodeStatus| {
        status.term >= leader_status.term && status.leader_id.is_some_and(|id| id != leader.node_id)
    };
    let voters = survey.iter().filter(|(member, _)| member.is_voter);
    if voters.filter_map(|(_, status)| status.as_ref().ok()).any(names_successor) {
        for (member, _) in survey {
            member.lag = None;
            member.is_stalled = false;
        }
    }
}

/// Sets the newest leader that a voter names and that is known to be working, and its term.
///
/// A node names its last leader until it hears from another, even if that one has died or is itself.
pub(super) fn name_leader(
    cluster: &mut ClusterStatus,
    survey: &[(Member, Result<NodeStatus, String>)],
) {
    let claims = survey.iter().filter_map(|(member, status)| {
        let (voter, status) = (cluster.node(member.node_id)?, status.as_ref().ok()?);
        let leader = cluster.node(status.leader_id?)?;
        let is_witness = voter.is_voter && voter.fault(AlarmKind::CutOff).is_none();
        let is_leading = if leader.reachable {
            leader.role == Role::Leader && leader.fault(AlarmKind::CutOff).is_none()
        } else {
            cluster.is_running(leader) && !voter.unreachable_ids.contains(&leader.id)
        };
        (is_witness && is_leading).then_some((status.term, leader.id))
    });
    if let Some((term, id)) = claims.max() {
        (cluster.term, cluster.leader_id) = (term, Some(id));
    }
}

/// Describes a member, using whichever of its status and report are available.
pub(super) fn describe(
    member: Member,
    status: Result<NodeStatus, String>,
    report: Result<NodeReport, String>,
    compared_index: Option<u64>,
) -> ClusterNode {
    let mut node = ClusterNode {
        id: member.node_id,
        address: member.address,
        reachable: status.is_ok(),
        serving: false,
        version: None,
        revision: None,
        command_version: None,
        role: "unreachable".into(),
        is_voter: member.is_voter,
        is_mining_only: member.is_mining_only,
        term: None,
        applied_index: None,
        lag: member.lag,
        round_trip_ms: None,
        unreachable_ids: Vec::new(),
        digest: None,
        digest_index: None,
        database_bytes: None,
        daemon_height: None,
        connections: None,
        shares_per_second: None,
        hashrate: None,
        payout_status: None,
        api: None,
        started_at_ms: None,
        drain_phase: None,
        public: None,
        notification_channels: None,
        vitals: None,
        errors: Vec::new(),
    };
    match status {
        Ok(status) => {
            let mut checkpoints = status.checkpoints.iter();
            let compared = checkpoints.find(|checkpoint| Some(checkpoint.index) == compared_index);
            node.digest = compared.map(|checkpoint| hex::encode(&checkpoint.digest[..4]));
            node.digest_index = compared.map(|checkpoint| checkpoint.index);
            node.command_version = Some(status.command_version);
            node.role = status.role.into();
            node.unreachable_ids = status.unreachable_ids;
            node.term = Some(status.term);
            node.applied_index = Some(status.applied_index);
            if member.matched_index.is_none() {
                // A new leader counts its whole log until the member has responded to it.
                let stored = status.last_log_index.saturating_add(1);
                node.lag = node.lag.map(|lag| lag.saturating_sub(stored));
            }
        }
        Err(reason) => node.errors.push(reason),
    }
    match report {
        _ if !node.reachable => {}
        Ok(report) => add_report(&mut node, report),
        Err(reason) => node.errors.push(reason),
    }
    if member.is_mining_only {
        screen::screen(&mut node);
    }
    // Only the leader can tell, so the node's own report lacks this fault.
    if node.reachable && member.is_voter && member.is_stalled {
        let detail = "this voter is not replicating the log, so it adds nothing to the majority";
        node.errors.push(detail.into());
        if let Some(vitals) = &mut node.vitals {
            vitals.faults.push(Alarm::new(AlarmKind::NotReplicating, detail).into());
        }
    }
    node
}

fn add_report(node: &mut ClusterNode, report: NodeReport) {
    let thousandths = report.shares_per_second_thousandths;
    node.version = Some(report.version);
    node.revision = report.revision;
    node.serving = report.serving;
    node.database_bytes = Some(report.database_bytes);
    node.daemon_height = report.daemons.iter().filter_map(|daemon| daemon.height).max();
    node.connections = Some(report.connections);
    node.shares_per_second = Some(format!("{}.{:03}", thousandths / 1_000, thousandths % 1_000));
    node.hashrate = Some(Decimal::from(report.work_per_second_hashes));
    node.payout_status = Some(report.payout_status).filter(|status| !status.is_empty());
    node.api = Some(report.api_address).filter(|address| !address.is_empty());
    node.started_at_ms = Some(report.started_at_ms);
    let drain_phase = Some(report.drain_phase).filter(|phase| !phase.is_empty());
    node.drain_phase = drain_phase.map(DrainPhaseName::from);
    node.public = report.public.map(public_info);
    node.notification_channels = report.notification_channels.map(|channels| channels.names);
    node.vitals = serde_json::from_str(&report.vitals_json).ok();
    if !report.serving {
        node.errors.push(report.waiting_reason);
    }
    node.errors.extend(report.errors);
}

fn public_info(public: PublicReport) -> PublicInfo {
    let non_empty = |text: String| Some(text).filter(|text| !text.is_empty());
    PublicInfo {
        name: non_empty(public.name),
        region: non_empty(public.region),
        api_url: non_empty(public.api_url),
        endpoints: public.endpoints.into_iter().filter_map(describe_endpoint).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(node_id: u64) -> Member {
        Member {
            node_id,
            address: String::new(),
            is_voter: true,
            is_mining_only: false,
            is_leader: false,
            matched_index: None,
            lag: None,
            since_contact_ms: None,
            is_stalled: false,
        }
    }

    fn status(term: u64, leader_id: Option<u64>) -> NodeStatus {
        NodeStatus {
            role: "follower".into(),
            term,
            leader_id,
            last_log_index: 2_990,
            applied_index: 2_990,
            command_format: 1,
            command_version: 1,
            finalized_version: 1,
            checkpoints: Vec::new(),
            unreachable_ids: Vec::new(),
        }
    }

    #[test]
    fn lag_comes_from_the_member_until_the_leader_knows_it() {
        // The leader's log ends at index 2,999, and the member says that its own ends at 2,990.
        for (matched_index, known_lag, lag) in [(None, 3_000, 9), (Some(999), 2_000, 2_000)] {
            let member = Member { matched_index, lag: Some(known_lag), ..member(2) };
            let node = describe(member, Ok(status(1, None)), Ok(NodeReport::default()), None);
            assert_eq!(node.lag, Some(lag));
        }
    }

    #[test]
    fn leader_is_named_only_while_it_is_known_to_work() {
        let follows = |term, id| Some(status(term, Some(id)));
        let leads = |term, id| Some(NodeStatus { role: "leader".into(), ..status(term, Some(id)) });
        let lacks_link = Some(NodeStatus { unreachable_ids: vec![2], ..status(5, Some(2)) });
        let cases = [
            ("healthy", [follows(5, 2), leads(5, 2), follows(5, 2)], Some(2)),
            ("two dead voters", [follows(5, 2), None, None], None),
            ("a dead leader", [follows(5, 2), None, follows(5, 2)], None),
            ("a broken link", [lacks_link, None, follows(5, 2)], Some(2)),
            ("a replaced leader", [leads(5, 1), follows(6, 3), leads(6, 3)], Some(3)),
            ("a new address", [Some(status(5, None)), follows(6, 3), leads(6, 3)], Some(3)),
        ];
        for (case, statuses, expected) in cases {
            let statuses = statuses.map(|status| status.ok_or_else(String::new));
            let survey = Vec::from_iter((1..).map(member).zip(statuses));
            let nodes = survey.iter().map(|(member, status)| {
                describe(member.clone(), status.clone(), Ok(NodeReport::default()), None)
            });
            let cluster = serde_json::json!({
                "cluster_id": "c1", "node_id": 1, "is_member": true, "health": "healthy", "term": 5,
                "next_node_id": 4, "nodes": Vec::from_iter(nodes),
                "round_trip_max_ms": 100, "findings": [],
            });
            let mut cluster = serde_json::from_value(cluster).unwrap();
            name_leader(&mut cluster, &survey);
            assert_eq!(cluster.leader_id, expected, "{case}");
        }
    }

    #[test]
    fn stall_counts_unless_a_voter_names_the_successor_of_the_leader_that_saw_it() {
        // Node 1 saw node 2 stalled. Each case has the later statuses of both nodes.
        let leading = || status(5, Some(1));
        let cases = [
            ("the same leader", leading(), status(5, Some(1)), true, true),
            ("an earlier leader", leading(), status(4, Some(3)), true, true),
            ("a candidate", leading(), status(6, None), true, true),
            ("a learner's claim", leading(), status(6, Some(3)), false, true),
            ("a successor", leading(), status(6, Some(3)), true, false),
            ("a leader that stepped down", status(6, None), status(6, Some(2)), true, false),
        ];
        for (case, first_status, second_status, is_voter, counts) in cases {
            let first = Member { is_leader: true, ..member(1) };
            let second = Member { is_voter, is_stalled: true, lag: Some(7), ..member(2) };
            let mut survey = [(first, Ok(first_status)), (second, Ok(second_status))];
            discard_outdated_progress(&mut survey);
            let (second, _) = &survey[1];
            assert_eq!((second.is_stalled, second.lag), (counts, counts.then_some(7)), "{case}");
        }
    }
}
