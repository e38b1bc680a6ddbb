//! The verdict on payouts, for members in different states.

use raftpool_health::{NodeHealth, Service};

use crate::support::{cluster, with_fault};

#[test]
fn payouts_need_one_reachable_voter_that_can_pay() {
    for fault in ["wallet_unusable", "no_daemon"] {
        for (is_voter, is_reachable, is_delayed) in
            [(true, true, false), (true, false, true), (false, true, true)]
        {
            let mut status = cluster(NodeHealth::default());
            status.nodes[0].vitals = Some(with_fault(fault));
            status.nodes[1].vitals = Some(with_fault(fault));
            status.nodes[2].vitals = is_reachable.then(NodeHealth::default);
            status.nodes[2].reachable = is_reachable;
            status.nodes[2].is_voter = is_voter;
            assert_eq!(
                Service::of(&status).are_payouts_delayed,
                is_delayed,
                "{fault}, voter: {is_voter}, reachable: {is_reachable}"
            );
        }
    }
}
