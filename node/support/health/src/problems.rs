//! Lists each problem once, whatever the number of nodes that have it, with its next step.

use raftpool_alarms::Subject;
use serde::Serialize;

use crate::{ClusterStatus, HealthFinding, Severity, causes, qualify_commands};

/// A cause on all nodes that have it.
#[derive(Debug, Clone, Serialize)]
pub struct Problem {
    #[serde(skip)]
    pub subject: Subject,
    /// The keys of its findings.
    #[serde(skip)]
    pub keys: Vec<String>,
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

/// Returns what the findings of one problem have in common. The names tell apart the subjects that
/// only another release knows.
fn identity(finding: &HealthFinding) -> (Subject, [&Option<String>; 3]) {
    (finding.subject, [&finding.coin, &finding.runbook, &finding.fault])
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
            subject: first.subject,
            keys: group.iter().map(|it| it.key.clone()).collect(),
            severity: first.severity,
            alert: first.runbook.clone(),
            kind: first.fault.clone(),
            coin: first.coin.clone(),
            node_ids,
            summary: qualify(Vec::from_iter(own.map(|it| it.summary.as_str())).join("; ")),
            next_step: qualify(first.next_step()),
        }
    }
}
