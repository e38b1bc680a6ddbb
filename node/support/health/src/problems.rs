//! Lists each problem once, whatever the number of nodes that have it, with its next step.

use raftpool_alarms::Alert;
use serde::Serialize;

use crate::{ClusterStatus, HealthFinding, Severity, causes, qualify_commands};

/// A cause on all nodes that have it.
#[derive(Debug, Clone, Serialize)]
pub struct Problem {
    pub severity: Severity,
    pub alert: Option<String>,
    /// The name of the alarm, if a node reported one.
    pub kind: Option<String>,
    /// `None` if the pool has one coin, or the problem concerns all.
    pub coin: Option<String>,
    /// Empty for a problem of the pool as a whole.
    pub node_ids: Vec<u64>,
    /// The description by the first of these nodes.
    pub summary: String,
    pub next_step: String,
}

/// Returns the problems of all coins, most severe first.
pub fn problems(status: &ClusterStatus) -> Vec<Problem> {
    let mut groups: Vec<Vec<HealthFinding>> = Vec::new();
    for cause in causes(status) {
        match groups.iter_mut().find(|group| identity(&group[0]) == identity(&cause)) {
            Some(group) => group.push(cause),
            None => groups.push(vec![cause]),
        }
    }
    groups.iter().map(|group| Problem::new(group)).collect()
}

/// Returns what the findings of one problem have in common.
fn identity(finding: &HealthFinding) -> [Option<&str>; 3] {
    let subject = finding.runbook.as_deref().or(finding.key.rsplit('/').next());
    [finding.coin.as_deref(), subject, finding.fault.as_deref()]
}

impl Problem {
    /// Formats the summary with its nodes.
    pub fn line(&self) -> String {
        let Self { node_ids, summary, .. } = self;
        match node_ids.as_slice() {
            [] => summary.clone(),
            [id] => format!("node {id}: {summary}"),
            [id, others @ ..] => {
                let noun = if others.len() == 1 { "node" } else { "nodes" };
                let others = Vec::from_iter(others.iter().map(u64::to_string)).join(", ");
                format!("node {id}: {summary} (likewise {noun} {others})")
            }
        }
    }

    fn new(group: &[HealthFinding]) -> Self {
        let first = &group[0];
        let qualify = |text: String| match &first.coin {
            Some(coin) => qualify_commands(&text, coin),
            None => text,
        };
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
