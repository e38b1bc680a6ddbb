//! The findings that no single survey shows: faults that come and go (guarantee P17), and
//! differences that last.

use std::collections::{BTreeMap, BTreeSet};

use raftpool_alarms::{AlarmKind, Alert, Check, Outage, Subject};
use serde::{Deserialize, Serialize};

use crate::checks::{derive_health, findings, mark_recovery};
use crate::outcomes::{Admission, Downtime, interrupted_mining, past_outages};
use crate::recurrence::{Episodes, Threshold};
use crate::{ClusterNode, ClusterStatus, HealthFinding, Service};

/// Longer than a node needs to check its daemons again.
const APART_MS_MIN: u64 = 15_000;

/// Counts how often a node has stopped storing shares without being told to. The node keeps it on
/// disk, so that its next start notices a crash.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Interruptions {
    is_storing: bool,
    pub episodes: Option<Episodes>,
}

/// What the ledger adds to the nodes' reports about one coin.
#[derive(Default)]
pub struct LedgerReport {
    pub payouts_paused_reason: Option<String>,
    pub awaits_recovery: bool,
    pub lacks_alarm_recipient: bool,
    /// The newest payout and the newest sale that await approval, or 0.
    pub unapproved_payout_id: u64,
    pub unapproved_sale_id: u64,
    /// The problems that an operator's open alarms call recurring.
    pub recurring: Vec<HealthFinding>,
}

/// What a node remembers of its earlier surveys of one coin.
#[derive(Default)]
pub struct History {
    /// By node, so that the warning stays while that node is down again.
    interruptions: BTreeMap<u64, Episodes>,
    /// By node, its own record. The surveys continue it while the node reports none.
    downtime: BTreeMap<u64, Downtime>,
    leader: Option<Leader>,
    elections: Episodes,
    /// By node, since when every survey has found one of its daemons behind.
    apart_since_ms: BTreeMap<u64, u64>,
}

#[derive(Clone, Copy)]
struct Leader {
    id: u64,
    term: u64,
    has_drained: bool,
}

impl Interruptions {
    /// Records whether the node can store shares. A process that has just started cannot.
    pub fn observe(&mut self, is_storing: bool, now_ms: u64) {
        if self.is_storing && !is_storing {
            self.episodes.get_or_insert_default().add(now_ms);
        }
        self.is_storing = is_storing;
    }

    /// Records that the node is out of service on purpose.
    pub fn stop(&mut self) {
        self.is_storing = false;
    }
}

impl History {
    /// Sets a status's findings and health, in the light of the ledger and of earlier surveys.
    pub fn evaluate(&mut self, cluster: &mut ClusterStatus, ledger: &LedgerReport, now_ms: u64) {
        cluster.findings = findings(cluster, ledger.payouts_paused_reason.as_deref(), now_ms);
        if ledger.awaits_recovery {
            mark_recovery(cluster);
        }
        if ledger.lacks_alarm_recipient && cluster.is_member {
            let summary =
                "no operator has a notification channel for alarms, so nobody receives them";
            cluster.findings.push(HealthFinding::new(Check::NoChannel, None, summary));
        }
        for finding in &mut cluster.findings {
            match finding.kind() {
                Some(AlarmKind::ApprovalWanted) => finding.stage = ledger.unapproved_payout_id,
                Some(AlarmKind::SaleApprovalWanted) => finding.stage = ledger.unapproved_sale_id,
                _ => {}
            }
        }
        self.check_interruptions(cluster, now_ms);
        self.check_elections(cluster, now_ms);
        self.confirm_heights(cluster, now_ms);
        cluster.findings.extend(absent_recurrences(cluster, &ledger.recurring));
        // Whether this node is cut off follows from the health.
        derive_health(cluster);
        self.check_downtime(cluster, now_ms);
        let mut findings = std::mem::take(&mut cluster.findings);
        findings.retain(|finding| !cluster.excuses(finding));
        cluster.findings = findings;
        derive_health(cluster);
    }

    fn check_downtime(&mut self, cluster: &mut ClusterStatus, now_ms: u64) {
        self.downtime.retain(|id, _| cluster.node(*id).is_some());
        let is_cut_off = Service::of(cluster).is_cut_off;
        for node in &cluster.nodes {
            if let Some(reported) = node.outcomes().and_then(|it| it.downtime.clone()) {
                self.downtime.insert(node.id, reported);
            } else if !is_cut_off || node.is_mining_only {
                // An unseen voter may be serving. A mining-only node serves only if voters do.
                let record = self.downtime.entry(node.id).or_insert_with(|| unknown_past(node));
                record.observe(admission(node), now_ms);
            }
        }
        if self.downtime.len() == cluster.nodes.len() {
            let records = Vec::from_iter(self.downtime.values());
            cluster.findings.extend(interrupted_mining(&records, now_ms));
            cluster.outages = past_outages(&records);
        }
    }

    /// A node that was suspended reports its daemons' heights from before, until it has checked them.
    fn confirm_heights(&mut self, cluster: &mut ClusterStatus, now_ms: u64) {
        let earlier = std::mem::take(&mut self.apart_since_ms);
        cluster.findings.retain(|finding| {
            let Some(id) = finding.node_id.filter(|_| finding.is(Alert::DaemonsApart)) else {
                return true;
            };
            let since_ms = earlier.get(&id).copied().unwrap_or(now_ms);
            self.apart_since_ms.insert(id, since_ms);
            now_ms.abs_diff(since_ms) >= APART_MS_MIN
        });
    }

    fn check_interruptions(&mut self, cluster: &mut ClusterStatus, now_ms: u64) {
        self.interruptions.retain(|id, _| cluster.node(*id).is_some());
        for node in &cluster.nodes {
            if let Some(episodes) = node.vitals.as_ref().and_then(|it| it.gauges.interruptions) {
                self.interruptions.insert(node.id, episodes);
            }
        }
        for (id, episodes) in &self.interruptions {
            if episodes.recur(Threshold::INTERRUPTIONS, now_ms) {
                let count = episodes.count;
                let summary =
                    format!("crashed or lost the cluster {count} times, less than an hour apart");
                cluster.findings.push(HealthFinding::new(Check::Interrupted, Some(*id), summary));
            }
        }
    }

    fn check_elections(&mut self, cluster: &mut ClusterStatus, now_ms: u64) {
        let is_draining = |id| cluster.node(id).is_some_and(|node| node.drain_phase.is_some());
        if let Some(known) = &mut self.leader {
            known.has_drained |= is_draining(known.id);
        }
        // One election can take several terms, so only a term with a leader counts.
        if let Some(id) = cluster.leader_id
            && self.leader.is_none_or(|known| known.term < cluster.term)
        {
            if self.leader.is_some_and(|known| !known.has_drained) {
                self.elections.add(now_ms);
            }
            self.leader = Some(Leader { id, term: cluster.term, has_drained: is_draining(id) });
        }
        // A node's interruptions explain the elections, which follow them. These must not outlast
        // their cause, or they would be a new problem an hour after the fault.
        let causes =
            self.interruptions.values().filter(|it| it.recur(Threshold::INTERRUPTIONS, now_ms));
        if let Some(at_ms) = causes.map(|it| it.last_at_ms).max() {
            self.elections.last_at_ms = self.elections.last_at_ms.min(at_ms);
        }
        if self.elections.recur(Threshold::ELECTIONS, now_ms) {
            let count = self.elections.count;
            let summary = format!("{count} elections were held, less than an hour apart");
            cluster.findings.push(HealthFinding::new(Alert::LeaderChangesOften, None, summary));
        }
    }
}

/// Returns the record of a node that has reported none. One that is down, or is not trusted with
/// its record, must not hide the others' outages. Any other is assumed to have served.
fn unknown_past(node: &ClusterNode) -> Downtime {
    let mut record = Downtime::default();
    if !node.reachable || node.is_mining_only {
        record.observe(Admission::Planned, 0);
    }
    record
}

fn admission(node: &ClusterNode) -> Admission {
    if node.admits_miners() {
        Admission::Open
    } else if node.drain_phase.is_some() {
        Admission::Planned
    } else {
        let state = if node.reachable { "not serving miners" } else { "unreachable" };
        Admission::Failed(format!("node {} was {state}", node.id))
    }
}

/// Lists the recurring problems that have no finding now, so that the status agrees with the alarms.
fn absent_recurrences(
    cluster: &ClusterStatus,
    recurring: &[HealthFinding],
) -> Option<HealthFinding> {
    let is_present = |problem: &HealthFinding| {
        cluster.findings.iter().any(|it| {
            it.subject == problem.subject && it.affected_node_id() == problem.affected_node_id()
        })
    };
    let titles: BTreeSet<_> = recurring
        .iter()
        .filter(|it| !is_present(it))
        .filter_map(|it| match (it.subject, it.affected_node_id()) {
            // It has a finding of its own, with the time that was lost.
            (Subject::Outage(Outage::Mining), _) => None,
            (Subject::Outage(outage), _) => Some(outage.recurring_title().to_owned()),
            (subject, None) => Some(subject.title().to_owned()),
            (subject, Some(id)) => Some(format!("{} (node {id})", subject.title())),
        })
        .collect();
    let list = Vec::from_iter(titles).join("; ");
    let summary =
        format!("these problems come and go, and have not been absent for an hour: {list}");
    (!list.is_empty()).then(|| HealthFinding::new(Check::Recurring, None, summary))
}
