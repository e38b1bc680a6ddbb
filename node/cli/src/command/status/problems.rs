//! Lists each problem once, whatever the number of nodes that have it, with its next step.

use raftpool_alarms::Alert;
use raftpool_api::cluster::types::ClusterStatus;
use raftpool_api::health::types::{HealthFinding, Severity};
use raftpool_client::pool_coin::PoolCoin;
use serde::Serialize;

use crate::causes::causes;

#[derive(Serialize)]
pub(super) struct Problem {
    pub(super) severity: Severity,
    alert: Option<String>,
    /// The name of the alarm, if a node reported one.
    kind: Option<String>,
    /// `None` if the pool has one coin, or the problem concerns all.
    coin: Option<String>,
    /// Empty for a problem of the pool as a whole.
    pub(super) node_ids: Vec<u64>,
    /// The description by the first of these nodes.
    pub(super) summary: String,
    pub(super) next_step: String,
}

/// Returns the problems of all coins, most severe first.
pub(super) fn problems(status: &ClusterStatus, coins: &[PoolCoin]) -> Vec<Problem> {
    let mut groups: Vec<Vec<HealthFinding>> = Vec::new();
    for cause in causes(status) {
        match groups.iter_mut().find(|group| identity(&group[0]) == identity(&cause)) {
            Some(group) => group.push(cause),
            None => groups.push(vec![cause]),
        }
    }
    groups.iter().map(|group| Problem::new(group, coins)).collect()
}

/// Returns what the findings of one problem have in common.
fn identity(finding: &HealthFinding) -> [Option<&str>; 3] {
    let subject = finding.runbook.as_deref().or(finding.key.rsplit('/').next());
    [finding.coin.as_deref(), subject, finding.fault.as_deref()]
}

impl Problem {
    fn new(group: &[HealthFinding], coins: &[PoolCoin]) -> Self {
        let first = &group[0];
        let coin = coins.iter().find(|coin| first.coin.as_ref() == Some(&coin.name));
        let qualify = |text: String| coin.map(|it| it.qualify_commands(&text)).unwrap_or(text);
        let own = group.iter().filter(|it| it.node_id == first.node_id);
        let mut node_ids = Vec::from_iter(group.iter().filter_map(|it| it.node_id));
        node_ids.dedup();
        Self {
            severity: first.severity,
            alert: first.runbook.clone(),
            kind: first.fault.clone(),
            coin: first.coin.clone(),
            node_ids,
            summary: qualify(Vec::from_iter(own.map(|it| it.summary.as_str())).join("; ")),
            next_step: qualify(next_step(first)),
        }
    }
}

fn next_step(finding: &HealthFinding) -> String {
    let place = finding.node_id.map_or_else(String::new, |id| format!(" on node {id}"));
    match (finding.alert(), &finding.runbook) {
        _ if finding.awaits_recovery() => {
            "run `raftpool payout recover`; see `raftpool help RestoreFromBackup`".into()
        }
        (Some(Alert::DrainedTooLong), _) => {
            format!("after the maintenance, run `raftpool node undrain`{place}")
        }
        (Some(Alert::ApprovalWanted), _) => {
            "review it with `raftpool payout status`, then run `raftpool payout approve`".into()
        }
        (_, Some(runbook)) => format!("see `raftpool help {runbook}`"),
        (_, None) if finding.node_id.is_some() => format!("run `raftpool doctor`{place}"),
        (_, None) => "see `raftpool help clusters`".into(),
    }
}
