//! What the voters know about each other's ability to lead.
//!
//! Each voter assesses itself, and exchanges the result with the others in pings on the channel of
//! the heartbeats. The reports therefore reach a leader for as long as it can keep its lease.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

use crate::network::Purpose;
use crate::network::peer::FitnessReport;

/// Outlasts a lost ping.
const REPORT_LIFETIME: Duration = Duration::from_secs(3);

/// Why a voter should not lead.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Impediment {
    /// It works, but is being taken out of service.
    Draining,
    /// Its entries are not stored, committed or applied.
    Stalled,
    /// The voters to which its links work in both directions are no majority.
    Links,
}

impl FitnessReport {
    pub(crate) fn impediment(&self) -> Option<Impediment> {
        if self.lacks_links {
            Some(Impediment::Links)
        } else if self.is_stalled {
            Some(Impediment::Stalled)
        } else {
            self.is_draining.then_some(Impediment::Draining)
        }
    }

    pub(crate) fn is_faulty(&self) -> bool {
        self.lacks_links || self.is_stalled
    }
}

/// This node's report, and its contact with the other voters. A learner has no entries for others.
#[derive(Default)]
pub(crate) struct Fitness(watch::Sender<State>);

#[derive(Default)]
struct State {
    own: FitnessReport,
    voters: BTreeMap<u64, Voter>,
    /// Whether a link to a running voter fails, so that all links are probed.
    has_doubts: bool,
}

#[derive(Default)]
struct Voter {
    /// The channels that have broken, or whose latest ping has failed or is overdue.
    failing: BTreeSet<Purpose>,
    /// Unlike an overdue ping, this is certain enough to show to operators.
    has_failed_probe: bool,
    report: Option<(Instant, FitnessReport)>,
}

impl Fitness {
    pub(crate) fn own(&self) -> FitnessReport {
        self.0.borrow().own.clone()
    }

    /// Returns another voter's report, if it is recent.
    pub(crate) fn of(&self, node_id: u64) -> Option<FitnessReport> {
        self.0.borrow().voters.get(&node_id)?.recent_report().cloned()
    }

    /// Returns whether a voter's report has arrived after `time`, over a link of either direction.
    pub(crate) fn has_reported_since(&self, node_id: u64, time: Instant) -> bool {
        let state = self.0.borrow();
        let report = state.voters.get(&node_id).and_then(|voter| voter.report.as_ref());
        report.is_some_and(|(received_at, _)| *received_at > time)
    }

    pub(crate) fn has_failed_probe(&self, node_id: u64) -> bool {
        self.0.borrow().voters.get(&node_id).is_some_and(|voter| voter.has_failed_probe)
    }

    pub(crate) fn needs_probe(&self, node_id: u64) -> bool {
        self.0.borrow().needs_probe(node_id)
    }

    pub(crate) async fn until_probe_is_needed(&self, node_id: u64) {
        // The sender lives as long as `self`.
        let _ = self.0.subscribe().wait_for(|state| state.needs_probe(node_id)).await;
    }

    pub(crate) async fn until_own_differs(&self, from: &FitnessReport) {
        // The sender lives as long as `self`.
        let _ = self.0.subscribe().wait_for(|state| state.own != *from).await;
    }

    pub(crate) fn update_own(&self, change: impl FnOnce(&mut FitnessReport)) {
        self.0.send_if_modified(|state| {
            let before = state.own.clone();
            change(&mut state.own);
            state.own != before
        });
    }

    /// Sets the other voters, and derives the state of this node's links to them.
    pub(crate) fn assess_links(&self, own_id: u64, others: &[u64]) {
        self.0.send_if_modified(|state| {
            let before = state.own.clone();
            state.voters.retain(|id, _| others.contains(id));
            state.own.failing_ids.clear();
            state.has_doubts = false;
            let mut linked = 1;
            for id in others {
                let voter = state.voters.entry(*id).or_default();
                let report = voter.recent_report();
                let fails_inbound = report.is_some_and(|it| it.failing_ids.contains(&own_id));
                let fails_outbound = !voter.failing.is_empty();
                if fails_outbound {
                    state.own.failing_ids.push(*id);
                }
                if fails_inbound || fails_outbound {
                    state.has_doubts |= report.is_some();
                } else {
                    linked += 1;
                }
            }
            state.own.lacks_links = 2 * linked <= others.len() + 1;
            state.has_doubts || state.own != before
        });
    }

    /// Stores a voter's report, and ignores that of any other node (guarantee P16). A release that
    /// sends none counts as fit.
    pub(crate) fn record_report(&self, node_id: u64, report: Option<FitnessReport>) {
        let report = (Instant::now(), report.unwrap_or_default());
        self.update_voter(node_id, |voter| voter.report = Some(report));
    }

    /// Counts a channel as failing until its next ping passes.
    pub(crate) fn record_broken_channel(&self, node_id: u64, purpose: Purpose) {
        self.update_voter(node_id, |voter| {
            voter.failing.insert(purpose);
        });
    }

    pub(crate) fn record_ping(&self, node_id: u64, purpose: Purpose, has_passed: bool) {
        self.update_voter(node_id, |voter| {
            if has_passed {
                voter.failing.remove(&purpose);
            } else {
                voter.failing.insert(purpose);
            }
            if purpose == Purpose::Probe {
                voter.has_failed_probe = !has_passed;
            }
        });
    }

    /// Wakes no task, because the next assessment does if it matters.
    fn update_voter(&self, node_id: u64, change: impl FnOnce(&mut Voter)) {
        self.0.send_if_modified(|state| {
            if let Some(voter) = state.voters.get_mut(&node_id) {
                change(voter);
            }
            false
        });
    }
}

impl State {
    fn needs_probe(&self, node_id: u64) -> bool {
        self.has_doubts && self.voters.get(&node_id).and_then(Voter::recent_report).is_some()
    }
}

impl Voter {
    fn recent_report(&self) -> Option<&FitnessReport> {
        let (received_at, report) = self.report.as_ref()?;
        (received_at.elapsed() < REPORT_LIFETIME).then_some(report)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_recent_reports_of_voters_count_against_a_node() {
        let fitness = Fitness::default();
        let assess = |complaining: &[u64]| {
            for id in complaining {
                let report = FitnessReport { failing_ids: vec![1], ..FitnessReport::default() };
                fitness.record_report(*id, Some(report));
            }
            fitness.assess_links(1, &[2, 3]);
            (fitness.own().impediment(), fitness.needs_probe(2))
        };
        assert_eq!(assess(&[]), (None, false));
        fitness.record_report(2, None);
        assert_eq!(assess(&[4, 5, 6]), (None, false));
        assert_eq!(assess(&[3]), (None, true));
        assert_eq!(assess(&[2]), (Some(Impediment::Links), true));
        tokio::time::sleep(REPORT_LIFETIME).await;
        assert_eq!(assess(&[]), (None, false));
    }

    #[tokio::test(start_paused = true)]
    async fn stopped_voter_causes_no_probes() {
        let fitness = Fitness::default();
        fitness.assess_links(1, &[2, 3]);
        fitness.record_report(2, None);
        fitness.record_ping(3, Purpose::Forward, false);
        fitness.assess_links(1, &[2, 3]);
        assert_eq!(fitness.own().failing_ids, [3]);
        assert!(!fitness.needs_probe(2) && !fitness.needs_probe(3));
    }
}
