//! One record for each other member, and the latest decision that was based on them.
//!
//! The voters exchange their reports in pings on the channel of the heartbeats. The reports therefore
//! reach a leader for as long as it can keep its lease.

use std::collections::{BTreeMap, BTreeSet};

use tokio::sync::watch;
use tokio::time::Instant;

use crate::failover::rules::{Decision, REPORT_LIFETIME};
use crate::network::Purpose;
use crate::network::peer::FitnessReport;

#[derive(Default)]
pub(crate) struct Peers(watch::Sender<State>);

#[derive(Default)]
pub(crate) struct State {
    pub(crate) records: BTreeMap<u64, Peer>,
    pub(crate) decision: Decision,
}

/// What this node knows about another member.
#[derive(Clone, Default)]
pub(crate) struct Peer {
    /// Whether both nodes vote. No other member's report counts (guarantee P16).
    pub(crate) is_fellow_voter: bool,
    /// Its latest report, and when that arrived over a link of either direction.
    pub(crate) report: Option<(Instant, FitnessReport)>,
    /// Whether the latest completed ping on each channel has passed.
    pub(crate) pings: BTreeMap<Purpose, bool>,
    /// The channels that count as failing until their next ping completes.
    pub(crate) suspect: BTreeSet<Purpose>,
    /// The channels whose connection has failed since the last decision. A ping must not hide that,
    /// because the next connection works until it carries a large message.
    pub(crate) broken: BTreeSet<Purpose>,
    /// Whether its round trip is too long for the cluster to commit over this link.
    pub(crate) is_too_slow: bool,
    /// When this node last opened a connection to it.
    pub(crate) connected_at: Option<Instant>,
    /// Why its release is too old to work with this one.
    pub(crate) outdated_reason: Option<String>,
}

impl Peer {
    /// Returns whether small pings pass on any channel, or `None` before the first has completed.
    pub(crate) fn is_reachable(&self) -> Option<bool> {
        self.pings
            .iter()
            .filter(|(purpose, _)| **purpose != Purpose::Probe)
            .map(|(_, has_passed)| *has_passed)
            .max()
    }

    pub(crate) fn has_failing_channel(&self) -> bool {
        self.is_too_slow
            || !self.suspect.is_empty()
            || self.pings.values().any(|has_passed| !has_passed)
    }

    pub(crate) fn recent_report(&self, now: Instant) -> Option<&FitnessReport> {
        let (received_at, report) = self.report.as_ref()?;
        (self.is_fellow_voter && now < *received_at + REPORT_LIFETIME).then_some(report)
    }
}

impl Peers {
    /// Returns a member's record, which is empty if nothing is known.
    pub(crate) fn get(&self, node_id: u64) -> Peer {
        self.read(node_id, Peer::clone).unwrap_or_default()
    }

    pub(crate) fn read<T>(&self, node_id: u64, read: impl FnOnce(&Peer) -> T) -> Option<T> {
        self.0.borrow().records.get(&node_id).map(read)
    }

    pub(crate) fn report_of(&self, node_id: u64) -> Option<FitnessReport> {
        self.get(node_id).recent_report(Instant::now()).cloned()
    }

    pub(crate) fn decision(&self) -> Decision {
        self.0.borrow().decision.clone()
    }

    pub(crate) async fn until_decided(&self, condition: impl Fn(&Decision) -> bool) {
        // The sender lives as long as `self`.
        let _ = self.0.subscribe().wait_for(|state| condition(&state.decision)).await;
    }

    pub(crate) async fn until_reachable(&self, node_id: u64) {
        let may_be_reachable =
            |state: &State| state.records.get(&node_id).and_then(Peer::is_reachable) != Some(false);
        // The sender lives as long as `self`.
        let _ = self.0.subscribe().wait_for(may_be_reachable).await;
    }

    /// Changes the records or the decision, and wakes the tasks that wait for them.
    pub(crate) fn update(&self, change: impl FnOnce(&mut State)) {
        self.0.send_modify(change);
    }

    pub(crate) fn record_report(&self, node_id: u64, report: FitnessReport) {
        let report = (Instant::now(), report);
        self.record(node_id, |peer| peer.report = peer.is_fellow_voter.then_some(report));
    }

    /// Changes a member's record, and returns whether that member has gone or returned.
    pub(crate) fn record<T>(&self, node_id: u64, change: impl FnOnce(&mut Peer) -> T) -> bool {
        self.0.send_if_modified(|state| {
            state.records.get_mut(&node_id).is_some_and(|peer| {
                let was_reachable = peer.is_reachable().unwrap_or(true);
                change(peer);
                peer.is_reachable().unwrap_or(true) != was_reachable
            })
        })
    }
}

impl State {
    /// Prepares the records for a decision. `members` tells of each ID whether it is a fellow voter.
    pub(crate) fn refresh(&mut self, members: &BTreeMap<u64, bool>) {
        self.records.retain(|node_id, _| members.contains_key(node_id));
        for (&node_id, &is_fellow_voter) in members {
            let peer = self.records.entry(node_id).or_default();
            peer.suspect.append(&mut peer.broken);
            if !peer.is_fellow_voter {
                // Only this channel is pinged, so the state of any other would become outdated.
                peer.pings.retain(|purpose, _| *purpose == Purpose::Forward);
                peer.suspect.clear();
            }
            peer.is_fellow_voter = is_fellow_voter;
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    #[test]
    fn broken_channel_counts_although_a_ping_has_passed_but_not_from_before_a_promotion() {
        for was_voter in [true, false] {
            let peers = Peers::default();
            peers.update(|state| state.refresh(&BTreeMap::from([(2, was_voter)])));
            peers.record(2, |peer| peer.broken.insert(Purpose::Replication));
            peers.record(2, |peer| peer.pings.insert(Purpose::Replication, true));
            peers.record_report(2, FitnessReport::default());
            peers.update(|state| state.refresh(&BTreeMap::from([(2, true)])));
            let peer = peers.get(2);
            assert_eq!(peer.has_failing_channel(), was_voter);
            assert_eq!(peer.is_reachable().is_some(), was_voter);
            assert_eq!(peer.report.is_some(), was_voter);
        }
    }

    #[test]
    fn wait_for_a_member_lasts_from_a_failed_ping_until_one_passes() {
        let peers = Peers::default();
        peers.update(|state| state.refresh(&BTreeMap::from([(2, true)])));
        assert_eq!(peers.until_reachable(2).now_or_never(), Some(()));
        peers.record(2, |peer| peer.pings.insert(Purpose::Forward, false));
        let mut wait = Box::pin(peers.until_reachable(2));
        assert_eq!(wait.as_mut().now_or_never(), None);
        peers.record(2, |peer| peer.pings.insert(Purpose::Forward, true));
        assert_eq!(wait.now_or_never(), Some(()));
    }
}
