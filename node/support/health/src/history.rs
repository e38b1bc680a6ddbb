//! The findings that no single survey shows: faults that come and go (guarantee P17), and
//! differences that last.

use std::collections::BTreeMap;

use raftpool_alarms::{AlarmKind, Alert, Check};
use raftpool_base::time::HOUR_MS;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::checks::{derive_health, findings, mark_recovery};
use crate::{ClusterStatus, HealthFinding};

/// The quiet time that ends a series of episodes.
const QUIET_MS: u64 = HOUR_MS;
const INTERRUPTIONS_MIN: u64 = 3;
/// Resetting each of three hosts in turn causes one less.
const ELECTIONS_MIN: u64 = 4;
/// Longer than a node needs to check its daemons again.
const APART_MS_MIN: u64 = 15_000;

/// A series of episodes of one fault, each within an hour of the one before.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Episodes {
    /// Number of episodes.
    pub count: u64,
    /// Time of the latest episode.
    pub last_at_ms: u64,
}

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
}

/// What a node remembers of its earlier surveys of one coin.
#[derive(Default)]
pub struct History {
    /// By node, so that the warning stays while that node is down again.
    interruptions: BTreeMap<u64, Episodes>,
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

impl Episodes {
    fn add(&mut self, now_ms: u64) {
        *self = Self { count: self.count_at(now_ms).saturating_add(1), last_at_ms: now_ms };
    }

    /// A clock that was set back must not prolong the series.
    fn count_at(self, now_ms: u64) -> u64 {
        if now_ms.abs_diff(self.last_at_ms) < QUIET_MS { self.count } else { 0 }
    }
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
        derive_health(cluster);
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
            let count = episodes.count_at(now_ms);
            if count >= INTERRUPTIONS_MIN {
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
        let count = self.elections.count_at(now_ms);
        if count >= ELECTIONS_MIN {
            let summary = format!("{count} elections were held, less than an hour apart");
            cluster.findings.push(HealthFinding::new(Alert::LeaderChangesOften, None, summary));
        }
    }
}
