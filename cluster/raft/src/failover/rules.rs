//! Decides whether a node gives way or stands for election (guarantees P6 and P15), without I/O.
//!
//! Heartbeats are small, need no disk and use the leader's own connections, so Raft keeps a leader
//! through which nothing commits. Each voter therefore assesses itself, and a leader with an impediment
//! gives way to one that can do better. A problem that they share moves nothing.
//!
//! Guarantee P1 does not depend on these rules: they only start openraft's transfer, and delay this
//! node's candidacy.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::time::Instant;

use crate::failover::peers::Peer;
use crate::network::peer::FitnessReport;

/// The interval between decisions. Waits are counted in ticks, because a pause of the whole process
/// says nothing about its disk or its links.
pub(crate) const TICK: Duration = Duration::from_millis(250);
/// Keeps an idle cluster quiet. A ping that takes this much longer than the round trips of a new
/// connection makes its channel suspect.
pub(crate) const PING_INTERVAL: Duration = Duration::from_secs(1);
/// Outlasts a lost ping.
pub(crate) const REPORT_LIFETIME: Duration = Duration::from_secs(3);
/// A follower that has stored an entry this recently is expected to store the others too.
pub(crate) const ADVANCING_WITHIN: Duration = Duration::from_secs(1);
/// A node that makes no progress for this long is stalled. The resignation and an election must
/// follow within the ten seconds for which a share waits.
const STALLED_AFTER: Duration = Duration::from_millis(3_500);
/// A node that makes no progress for this long is no better than a stalled leader.
const SLOW_AFTER: Duration = Duration::from_millis(1_500);
/// How long it then counts as slow, because equally slow nodes do not wait at the same moments.
const SLOW_FOR: Duration = Duration::from_secs(10);
/// A node that has resigned is no successor until a leader has worked for this long. A fault that
/// comes with the role, such as a saturated link, would otherwise pass leadership around.
const PROBATION: Duration = Duration::from_secs(10);
/// Ends the probation if no leader works, because the faults may have been unrelated.
const PROBATION_MAX: Duration = Duration::from_secs(120);
/// How much longer than an ordinary election a node with an impediment leaves to the others. It must
/// stand in the end, because it may be the only one that has all entries.
const ABSTENTION: Duration = Duration::from_secs(2);

/// What a node knows about itself at one tick.
pub(super) struct Situation {
    pub(super) now: Instant,
    pub(super) own_id: u64,
    /// The time without a leader after which a new one is expected.
    pub(super) leader_loss_timeout: Duration,
    /// See [`crate::RaftNodeConfig::resign_after`].
    pub(super) resign_after: Duration,
    /// Whether it has its state, and all entries that it has acknowledged.
    pub(super) may_campaign: bool,
    /// See [`crate::RaftNode::set_hung`].
    pub(super) is_hung: bool,
    /// How long it has had work without completing any.
    pub(super) waited: Duration,
    /// The leader with which it had recent contact, which may be this node.
    pub(super) leader_id: Option<u64>,
    pub(super) since_leader_contact: Duration,
    /// The members that respond to its heartbeats. Empty unless it leads.
    pub(super) followers: Vec<Follower>,
}

pub(super) struct Follower {
    pub(super) node_id: u64,
    /// Whether it has the leader's whole log, or is about to.
    pub(super) is_current: bool,
}

/// What a node does until the next tick.
#[derive(Debug, Clone, Default)]
pub(crate) struct Decision {
    /// What it tells the other voters. Only an operator changes `is_draining`.
    pub(crate) report: FitnessReport,
    /// The voters that get padded pings: all running ones, while the link to one of them fails.
    pub(crate) probed_ids: Vec<u64>,
    /// Whether it lets its turn pass after the leader's process has exited.
    pub(crate) skips_turn: bool,
    /// Whether it leaves any other election to the others.
    pub(crate) abstains: bool,
    pub(super) exit: Option<Exit>,
    slow_remaining: Duration,
    probation_remaining: Duration,
    leader_worked_for: Duration,
    exit_due_for: Duration,
}

/// How a leader gives way.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Exit {
    Transfer(u64),
    /// No successor can get the whole log, so the others elect one without the leader's vote.
    Election,
}

/// Why a voter should not lead.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Impediment {
    /// It works, but is being taken out of service.
    Draining,
    /// Its entries are not stored, committed or applied, or the rest of its process hangs.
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

/// Returns the decision that follows `last` after one tick.
pub(super) fn decide(peers: &BTreeMap<u64, Peer>, own: &Situation, last: &Decision) -> Decision {
    let others = || peers.iter().filter(|(_, peer)| peer.is_fellow_voter);
    let ids_where = |condition: &dyn Fn(&Peer) -> bool| {
        Vec::from_iter(others().filter(|(_, peer)| condition(peer)).map(|(id, _)| *id))
    };
    let voters = others().count() + 1;
    let running_ids = ids_where(&|peer| peer.recent_report(own.now).is_some());
    let unlinked_ids = ids_where(&|peer| {
        peer.has_failing_channel()
            || peer.recent_report(own.now).is_some_and(|it| it.failing_ids.contains(&own.own_id))
    });
    let slow_remaining =
        if own.waited >= SLOW_AFTER { SLOW_FOR } else { last.slow_remaining.saturating_sub(TICK) };
    let mut report = FitnessReport {
        failing_ids: ids_where(&Peer::has_failing_channel),
        lacks_links: !is_majority(voters - unlinked_ids.len(), voters),
        is_stalled: own.waited >= STALLED_AFTER || !own.may_campaign || own.is_hung,
        is_slow: !slow_remaining.is_zero(),
        is_draining: last.report.is_draining,
        has_resigned: false,
    };

    let due = report.impediment().and_then(|it| choose_exit(it, peers, own, voters));
    let exit = due.filter(|_| last.exit_due_for + TICK > own.resign_after);

    let leader = match own.leader_id {
        Some(id) if id == own.own_id => Some(&report),
        leader_id => leader_id.and_then(|id| peers.get(&id)?.recent_report(own.now)),
    };
    let leader_worked_for =
        count_while(leader.is_some_and(|it| !it.is_faulty()), last.leader_worked_for);
    let probation_remaining = if exit.is_some() && report.is_faulty() {
        PROBATION_MAX
    } else if leader_worked_for >= PROBATION {
        Duration::ZERO
    } else {
        last.probation_remaining.saturating_sub(TICK)
    };
    report.has_resigned = !probation_remaining.is_zero();

    let needs_probes = running_ids.iter().any(|id| unlinked_ids.contains(id));
    // Pings are outdated just after a restart, so a lack of links costs a turn only if there is a
    // majority without this node and the leader.
    let is_dispensable = is_majority(voters.saturating_sub(2), voters);
    Decision {
        probed_ids: if needs_probes { running_ids } else { Vec::new() },
        skips_turn: report.is_stalled || report.lacks_links && is_dispensable,
        abstains: (report.impediment().is_some() || report.has_resigned)
            && own.since_leader_contact < own.leader_loss_timeout + ABSTENTION,
        report,
        exit,
        slow_remaining,
        probation_remaining,
        leader_worked_for,
        exit_due_for: count_while(due.is_some() && exit.is_none(), last.exit_due_for),
    }
}

fn choose_exit(
    impediment: Impediment,
    peers: &BTreeMap<u64, Peer>,
    own: &Situation,
    voters: usize,
) -> Option<Exit> {
    let mut better: Vec<_> = own
        .followers
        .iter()
        .filter_map(|it| Some((it, peers.get(&it.node_id)?.recent_report(own.now)?)))
        .filter(|(_, report)| match impediment {
            Impediment::Draining => report.impediment().is_none(),
            Impediment::Stalled => !report.is_faulty() && !report.is_slow,
            Impediment::Links => !report.is_faulty(),
        })
        .collect();
    let can_elect = impediment != Impediment::Draining && is_majority(better.len(), voters);
    better.retain(|(_, report)| !report.has_resigned);
    match better.iter().filter(|(it, _)| it.is_current).min_by_key(|(_, it)| it.is_draining) {
        Some((successor, _)) => Some(Exit::Transfer(successor.node_id)),
        None => (can_elect && !better.is_empty()).then_some(Exit::Election),
    }
}

fn is_majority(count: usize, voters: usize) -> bool {
    2 * count > voters
}

fn count_while(condition: bool, so_far: Duration) -> Duration {
    if condition { so_far + TICK } else { Duration::ZERO }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::network::Purpose;

    /// Applies the rules for `duration_ms`. `nodes` describes node 1, which decides, and then the others.
    /// A node "complains" if its pings to node 1 fail, and is "failing" if those from node 1 do.
    fn run(mut decision: Decision, nodes: &str, duration_ms: u64) -> Decision {
        let states = Vec::from_iter((1_u64..).zip(nodes.split(", ")));
        let is = |word: &str| states[0].1.contains(word);
        let now = Instant::now() + REPORT_LIFETIME;
        let peers = states[1..].iter().map(|(id, state)| (*id, peer(state, now))).collect();
        let followers = states[1..]
            .iter()
            .filter(|_| is("leader"))
            .map(|(id, state)| Follower { node_id: *id, is_current: !state.contains("behind") });
        let waited_ms = if is("stalled") {
            3_500
        } else if is("slow") {
            1_500
        } else {
            1_250
        };
        let own = Situation {
            now,
            own_id: 1,
            leader_loss_timeout: Duration::from_millis(800),
            resign_after: Duration::from_millis(1_500),
            may_campaign: !is("reverted"),
            is_hung: is("hung"),
            waited: Duration::from_millis(waited_ms),
            leader_id: states.iter().find(|(_, state)| state.contains("leader")).map(|(id, _)| *id),
            since_leader_contact: Duration::from_millis(if is("abandoned") {
                2_800
            } else {
                2_799
            }),
            followers: followers.collect(),
        };
        decision.report.is_draining = is("draining");
        (0..duration_ms / 250).fold(decision, |last, _| decide(&peers, &own, &last))
    }

    fn peer(state: &str, now: Instant) -> Peer {
        let is = |word: &str| state.contains(word);
        let report = FitnessReport {
            failing_ids: if is("complains") { vec![1] } else { vec![9] },
            lacks_links: is("unlinked"),
            is_stalled: is("stalled"),
            is_slow: is("slow"),
            is_draining: is("draining"),
            has_resigned: is("resigned"),
        };
        Peer {
            is_fellow_voter: !is("learner"),
            report: Some((if is("silent") { now - REPORT_LIFETIME } else { now }, report)),
            pings: BTreeMap::from([(Purpose::Control, true), (Purpose::Forward, !is("failing"))]),
            ..Peer::default()
        }
    }

    #[test]
    fn leader_gives_way_only_to_a_voter_that_can_do_better() {
        use Exit::{Election, Transfer};
        for (nodes, expected) in [
            ("leader, fit, failing", None),
            ("leader, failing draining, complains slow", Some(Transfer(3))),
            ("leader, failing draining, failing resigned", Some(Transfer(2))),
            ("leader, failing behind, failing behind resigned", Some(Election)),
            ("leader, failing resigned, failing resigned", None),
            ("leader, failing unlinked, failing stalled", None),
            ("leader, fit, complains learner, failing learner", None),
            ("slow leader, fit, fit", None),
            ("stalled, leader, fit", None),
            ("stalled leader, silent, fit", Some(Transfer(3))),
            ("stalled leader, behind, behind", Some(Election)),
            ("stalled leader, behind, silent", None),
            ("stalled leader, behind, slow", None),
            ("stalled leader, behind, behind, slow", None),
            ("stalled leader, unlinked, slow, learner", None),
            ("hung leader, stalled, fit", Some(Transfer(3))),
            ("hung leader, stalled, stalled", None),
            ("draining leader, draining, fit", Some(Transfer(3))),
            ("draining leader, draining, unlinked", None),
            ("draining leader, behind, behind", None),
        ] {
            let exits = [1_500, 1_750, 2_000].map(|ms| run(Decision::default(), nodes, ms).exit);
            assert_eq!(exits, [None, expected, None], "{nodes}");
        }
    }

    #[test]
    fn voter_with_an_impediment_leaves_the_election_to_others_at_first() {
        for (nodes, abstains, skips_turn) in [
            ("slow, failing, fit", false, false),
            ("draining, fit, fit", true, false),
            ("stalled, fit, fit", true, true),
            ("reverted, fit, fit", true, true),
            ("hung, fit, fit", true, true),
            ("stalled abandoned, fit, fit", false, true),
            ("fit, failing, complains", true, false),
            ("fit, failing, complains silent", false, false),
            ("fit, failing, failing, fit", true, false),
            ("fit, failing, failing, fit, fit", false, false),
            ("fit, failing, failing, failing, fit", true, true),
        ] {
            let decision = run(Decision::default(), nodes, 250);
            assert_eq!((decision.abstains, decision.skips_turn), (abstains, skips_turn), "{nodes}");
        }
    }

    #[test]
    fn only_a_failing_link_to_a_running_voter_causes_probes() {
        for (nodes, failing_ids, probed_ids) in [
            ("fit, fit, failing learner", vec![], vec![]),
            ("fit, fit, failing silent", vec![3], vec![]),
            ("fit, failing, silent", vec![2], vec![2]),
            ("fit, fit, complains", vec![], vec![2, 3]),
        ] {
            let decision = run(Decision::default(), nodes, 250);
            assert_eq!(decision.report.failing_ids, failing_ids, "{nodes}");
            assert_eq!(decision.probed_ids, probed_ids, "{nodes}");
        }
    }

    #[test]
    fn probation_ends_early_only_under_a_leader_that_keeps_working() {
        assert!(!run(Decision::default(), "draining leader, fit", 1_750).report.has_resigned);
        let resigned = run(Decision::default(), "stalled leader, fit", 1_750);
        let interrupted = run(run(resigned, "fit, leader", 9_750), "fit, fit", 250);
        for (nodes, remaining_ms) in [
            ("fit, leader", 10_000),
            ("leader, fit", 10_000),
            ("fit, stalled leader", 110_000),
            ("fit, fit", 110_000),
        ] {
            let last = run(interrupted.clone(), nodes, remaining_ms - 250);
            assert!(last.report.has_resigned && last.abstains, "{nodes}");
            assert!(!run(last, nodes, 250).report.has_resigned, "{nodes}");
        }
    }

    #[test]
    fn node_counts_as_slow_for_ten_seconds() {
        let last = run(run(Decision::default(), "slow", 250), "fit", 9_750);
        assert!(last.report.is_slow);
        assert!(!run(last, "fit", 250).report.is_slow);
    }
}
