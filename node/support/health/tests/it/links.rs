//! What a node concludes from failing links.

use raftpool_health::{ClusterNode, NodeHealth, Service, findings};

use crate::support::{NOW_MS, cluster, with_fault};

#[test]
fn voters_that_cannot_reach_each_other_need_the_third_for_a_quorum() {
    let mut status = cluster(NodeHealth::default());
    status.nodes[1].unreachable_ids = vec![3];
    status.nodes[2].unreachable_ids = vec![2];
    let without = [1, 2, 3].map(|id| status.has_quorum(|node| node.id != id));
    assert_eq!(without, [false, true, true]);
}

#[test]
fn host_is_blamed_for_several_links_to_voters_and_a_down_node_stays_listed() {
    for (is_voter, unreachable_ids, expected) in [
        (true, vec![1], ["links", "4/NodeDown"]),
        (true, vec![1, 2], ["4/NodeDown", "5/LinkFaulty"]),
        (false, vec![1, 2], ["4/NodeDown", "5/LinkFaulty"]),
    ] {
        let mut status = cluster(NodeHealth::default());
        let down = ClusterNode { id: 4, reachable: false, ..status.nodes[1].clone() };
        let host = ClusterNode { id: 5, is_voter, unreachable_ids, ..status.nodes[1].clone() };
        status.nodes.extend([down, host]);
        let keys = Vec::from_iter(findings(&status, None, NOW_MS).into_iter().map(|it| it.key));
        assert_eq!(keys, expected, "voter: {is_voter}");
    }
}

#[test]
fn isolated_node_is_expendable_only_if_it_cannot_commit() {
    for (is_serving, fault, expected) in [
        (true, "cut_off", true),
        (true, "disk_low", false),
        (false, "disk_low", true),
        (false, "jobs_stopped", false),
        (false, "no_daemon", false),
    ] {
        let mut status = cluster(with_fault(fault));
        status.node_id = 3;
        status.nodes[0].reachable = false;
        status.nodes[1].reachable = false;
        status.nodes[2].serving = is_serving;
        assert_eq!(status.is_expendable(3), expected, "{fault}, serving: {is_serving}");
    }
}

#[test]
fn node_that_lacks_the_leader_of_a_working_pool_is_cut_off() {
    for case @ (fault, is_serving, reaches_leader, expected) in [
        ("cut_off", true, true, true),
        ("disk_low", false, false, true),
        ("disk_low", false, true, false),
        ("disk_low", true, false, false),
    ] {
        let mut status = cluster(with_fault(fault));
        status.node_id = 3;
        status.nodes[0].reachable = reaches_leader;
        status.nodes[2].serving = is_serving;
        let service = Service::of(&status);
        assert_eq!((service.is_cut_off, service.is_mining_stopped), (expected, false), "{case:?}");
    }
}
