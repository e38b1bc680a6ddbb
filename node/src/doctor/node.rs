//! What a node that runs says of itself, of its cluster and of its payouts.

use raftpool_api::dto::admin::Status;
use raftpool_api::dto::cluster::{ClusterStatus, Health};
use raftpool_api::{At, paths};

use super::finding::{Finding, chain_of};
use crate::admin_client::{AdminClient, is_not_running, is_unreadable};
use crate::node::KEY_FAULT;

/// What was seen of a node.
pub(super) struct Seen {
    /// Whether there is one.
    pub(super) is_running: bool,
    /// What it says.
    pub(super) findings: Vec<Finding>,
}

pub(super) async fn examine(client: &AdminClient) -> Seen {
    let mut findings = match client.get(paths::CLUSTER).await {
        Ok(status) => of_cluster(&status),
        Err(error) if is_not_running(&error) => {
            let seen = "it does not run; its host is examined instead";
            return Seen {
                is_running: false,
                findings: vec![Finding::fine("node", seen)],
            };
        }
        Err(error) if is_unreadable(&error) => {
            let advice = "use the same version of the program as the node";
            vec![Finding::problem("cluster", chain_of(error), advice)]
        }
        Err(error) => {
            let advice = "run this as the node's user; if it hangs, look at its log";
            return Seen {
                is_running: true,
                findings: vec![Finding::problem("node", chain_of(error), advice)],
            };
        }
    };
    match client.get(paths::STATUS).await {
        Ok(At { value: status, .. }) => findings.extend(of_payouts(&status)),
        Err(error) => {
            let advice = "look at the node's log: it does not know its own books";
            findings.push(Finding::problem("payouts", chain_of(error), advice));
        }
    }
    Seen {
        is_running: true,
        findings,
    }
}

fn of_cluster(status: &ClusterStatus) -> Vec<Finding> {
    let advice = "`raftpool cluster status` shows every node; ops/runbooks has what to do";
    if !status.is_member {
        let seen = status.waiting_for.clone();
        let seen = seen.unwrap_or_else(|| "the node is no member of a cluster".into());
        let advice = "`raftpool cluster init` founds one, `raftpool cluster add` adds the node";
        return vec![Finding::warning("cluster", seen, advice)];
    }
    let has_quorum = status.health != Health::NoQuorum;
    let problems = status.problems.iter().map(|problem| match has_quorum {
        true => Finding::warning("cluster", problem.clone(), advice),
        false => Finding::problem("cluster", problem.clone(), advice),
    });
    let mut findings: Vec<_> = problems.collect();
    if findings.is_empty() {
        let nodes = status.nodes.len();
        findings.push(Finding::fine("cluster", format!("{nodes} nodes, all well")));
    }
    findings.extend(of_distances(status));
    findings.extend(of_keys(status));
    findings
}

/// For the cluster it is a warning; of this node a part does not work.
fn of_keys(status: &ClusterStatus) -> Option<Finding> {
    let own = status.nodes.iter().find(|node| node.id == status.node_id)?;
    let mut faults = own.vitals.as_ref()?.faults.iter();
    let fault = faults.find(|fault| fault.kind == KEY_FAULT)?;
    let advice = "ops/runbooks/AccountsKeyMismatch.md has what to do";
    Some(Finding::problem("accounts", fault.detail.clone(), advice))
}

/// How far the other nodes are, which decides how soon a lost leader can be noticed.
fn of_distances(status: &ClusterStatus) -> Option<Finding> {
    let limit_ms = status.round_trip_max_ms?;
    let measured = status.nodes.iter().filter_map(|node| {
        let round_trip_ms = node.round_trip_ms?;
        Some((
            round_trip_ms,
            format!("node {}: {round_trip_ms} ms", node.id),
        ))
    });
    let measured: Vec<_> = measured.collect();
    let farthest_ms = measured.iter().map(|(time, _)| *time).max()?;
    let texts: Vec<_> = measured.into_iter().map(|(_, text)| text).collect();
    let seen = format!(
        "a message there and back, {}; leaders last up to {limit_ms} ms",
        texts.join(", ")
    );
    let advice =
        "raise `cluster.election_timeout_ms` to three times the longest one, on every node";
    Some(match farthest_ms > limit_ms {
        true => Finding::warning("distances", seen, advice),
        false => Finding::fine("distances", seen),
    })
}

fn of_payouts(status: &Status) -> Vec<Finding> {
    let mut findings = Vec::new();
    if let Some(reason) = &status.payouts_paused_reason {
        let advice = "`raftpool payout status` says more; `raftpool payout resume` ends it";
        let seen = format!("paused: {reason}");
        findings.push(Finding::warning("payouts", seen, advice));
    }
    if let Some(open) = &status.open_payout {
        // Alarms are among the problems of the cluster; this is what it looks like before there is one.
        if let Some(step) = &status.payout_step {
            let seen = format!("payout {}: {step}", open.summary.id);
            findings.push(Finding::fine("payouts", seen));
        }
        if open.summary.awaits_approval {
            let advice = "`raftpool payout approve` or `raftpool payout reject`";
            let seen = "one waits for approval";
            findings.push(Finding::warning("payouts", seen, advice));
        }
    }
    let strays = status.stray_blocks.unacknowledged;
    if strays > 0 {
        let seen = format!("{strays} blocks pay the pool and are not in its books");
        let advice = "`raftpool block list-stray` lists them";
        findings.push(Finding::warning("blocks", seen, advice));
    }
    findings
}
