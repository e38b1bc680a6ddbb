//! A leader with an impediment gives way to a voter that can do better (guarantees P6 and P15).
//!
//! Heartbeats are small, need no disk and use the leader's own connections, so Raft keeps a leader
//! through which nothing commits. The rule compares that leader with the other voters, so a problem
//! that they share moves nothing.
//!
//! Guarantee P1 does not depend on it: it only starts openraft's transfer, and delays this node's
//! candidacy. Times are counted in ticks, because a pause of the whole process says nothing.

use std::sync::Weak;
use std::time::Duration;

use openraft::type_config::async_runtime::watch::WatchReceiver;

use crate::fitness::Impediment;
use crate::monitor::every;
use crate::network::peer::FitnessReport;
use crate::node::RaftNode;
use crate::stall::{DiskTimers, TICK, Timer};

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

/// Assesses this node and applies the rule, until the node is dropped.
pub(crate) async fn watch_fitness(node: Weak<RaftNode>) {
    let mut interval = every(TICK);
    let mut progress = Progress::default();
    let mut probation = Probation::default();
    let mut due_for = Duration::ZERO;
    loop {
        interval.tick().await;
        let Some(node) = node.upgrade() else {
            return;
        };
        progress.tick(&node);
        probation.tick(node.has_working_leader());
        let own = node.fitness.own();
        let exit = node.exit(&own);
        due_for = if exit.is_some() { due_for + TICK } else { Duration::ZERO };
        let exit = exit.filter(|_| due_for > node.config.resign_after);
        if exit.is_some() && own.is_faulty() {
            probation = Probation::begin();
        }
        node.fitness.update_own(|own| own.has_resigned = probation.is_running());
        node.update_candidacy();
        if let Some(exit) = exit {
            tracing::warn!(impediment = ?own.impediment(), ?exit, "giving up leadership");
            due_for = Duration::ZERO;
            node.resign(exit).await;
        }
    }
}

impl RaftNode {
    /// Sets whether this node is being taken out of service. It then leads only while no other voter
    /// can, and still votes.
    pub fn set_draining(&self, is_draining: bool) {
        self.fitness.update_own(|own| own.is_draining = is_draining);
    }

    /// Enables the election timer if this node is willing and allowed to stand.
    fn update_candidacy(&self) {
        let own = self.fitness.own();
        let abstention = self.config.timing.leader_loss_timeout() + ABSTENTION;
        let abstains = (own.impediment().is_some() || own.has_resigned)
            && self.time_since_leader_contact() < abstention;
        self.raft.runtime_config().elect(!abstains && self.may_campaign());
    }

    fn has_working_leader(&self) -> bool {
        let report = match self.known_leader() {
            Some(id) if id == self.config.identity.node_id => Some(self.fitness.own()),
            leader => leader.and_then(|id| self.fitness.of(id)),
        };
        report.is_some_and(|report| !report.is_faulty())
    }

    /// Returns how this node should give way, if it leads and should.
    fn exit(&self, own: &FitnessReport) -> Option<Exit> {
        let impediment = own.impediment().filter(|_| self.is_leader())?;
        let mut voters = self.members_here();
        voters.retain(|member| member.is_voter);
        let followers = voters.iter().filter(|it| it.is_responsive()).filter_map(|member| {
            Some(Follower {
                node_id: member.node_id,
                report: self.fitness.of(member.node_id)?,
                is_current: member.can_take_over() && self.replicas.is_advancing(member.node_id),
            })
        });
        choose_exit(impediment, followers.collect(), voters.len())
    }

    async fn resign(&self, exit: Exit) {
        let target = match exit {
            Exit::Transfer(node_id) => node_id,
            // Any transfer stops the heartbeats, and ends the lease on all voters but its target.
            Exit::Election => self.config.identity.node_id,
        };
        // Fails only if Raft has stopped, which is reported elsewhere.
        let _ = self.raft.trigger().transfer_leader(target).await;
    }
}

/// How a leader gives way.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Exit {
    Transfer(u64),
    /// No successor can get the whole log, so the others elect one without the leader's vote.
    Election,
}

/// A voter that responds to the leader.
struct Follower {
    node_id: u64,
    report: FitnessReport,
    /// Whether it has the leader's whole log, or is about to.
    is_current: bool,
}

fn choose_exit(impediment: Impediment, mut better: Vec<Follower>, voters: usize) -> Option<Exit> {
    better.retain(|Follower { report, .. }| match impediment {
        Impediment::Draining => report.impediment().is_none(),
        Impediment::Stalled => !report.is_faulty() && !report.is_slow,
        Impediment::Links => !report.is_faulty(),
    });
    let can_elect = impediment != Impediment::Draining && 2 * better.len() > voters;
    better.retain(|follower| !follower.report.has_resigned);
    match better.iter().filter(|it| it.is_current).min_by_key(|it| it.report.is_draining) {
        Some(successor) => Some(Exit::Transfer(successor.node_id)),
        None => (can_elect && !better.is_empty()).then_some(Exit::Election),
    }
}

/// Measures how long this node has had work without completing any.
#[derive(Default)]
struct Progress {
    entries: Timer,
    disk: DiskTimers,
    slow_for: Duration,
}

impl Progress {
    fn tick(&mut self, node: &RaftNode) {
        let (_, blocked_for) = self.disk.tick(node);
        let waited = self.entries.tick(awaited_index(node)).max(blocked_for);
        self.slow_for =
            if waited >= SLOW_AFTER { SLOW_FOR } else { self.slow_for.saturating_sub(TICK) };
        let is_stalled = waited >= STALLED_AFTER || !node.may_campaign();
        node.fitness.update_own(|own| {
            own.is_stalled = is_stalled;
            own.is_slow = !self.slow_for.is_zero();
        });
    }
}

/// Returns the next entry to apply, if it is this node's turn: a leader with a majority is responsible
/// for all of its entries, and any other node for the committed ones.
fn awaited_index(node: &RaftNode) -> Option<u64> {
    let leads_majority = node.is_leader() && node.known_leader().is_some();
    let next = node.reader.applied().borrow().map_or(0, |index| index + 1);
    let metrics = node.raft.metrics();
    let metrics = metrics.borrow_watched();
    let committed = metrics.local_committed.map(|log_id| log_id.index());
    let last = if leads_majority { metrics.last_log_index } else { committed };
    (Some(next) <= last).then_some(next)
}

#[derive(Default)]
struct Probation {
    remaining: Duration,
    leader_worked_for: Duration,
}

impl Probation {
    fn begin() -> Self {
        Self { remaining: PROBATION_MAX, leader_worked_for: Duration::ZERO }
    }

    fn tick(&mut self, has_working_leader: bool) {
        self.remaining = self.remaining.saturating_sub(TICK);
        self.leader_worked_for =
            if has_working_leader { self.leader_worked_for + TICK } else { Duration::ZERO };
        if self.leader_worked_for >= PROBATION {
            self.remaining = Duration::ZERO;
        }
    }

    fn is_running(&self) -> bool {
        !self.remaining.is_zero()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn follower((state, node_id): (&&str, u64)) -> Follower {
        let report = FitnessReport {
            lacks_links: state.contains("unlinked"),
            is_stalled: state.contains("stalled"),
            is_slow: state.contains("slow"),
            is_draining: state.contains("draining"),
            has_resigned: state.contains("resigned"),
            failing_ids: Vec::new(),
        };
        Follower { node_id, report, is_current: !state.contains("behind") }
    }

    #[test]
    fn leader_of_three_gives_way_only_to_a_voter_that_can_do_better() {
        use Exit::{Election, Transfer};
        use Impediment::{Draining, Links, Stalled};
        let cases: [(_, &[&str], _); 13] = [
            (Links, &["draining", "slow"], Some(Transfer(3))),
            (Links, &["draining", "resigned"], Some(Transfer(2))),
            (Links, &["behind", "behind, resigned"], Some(Election)),
            (Links, &["resigned", "resigned"], None),
            (Links, &["unlinked", "stalled"], None),
            (Stalled, &["fit"], Some(Transfer(2))),
            (Stalled, &["behind", "behind"], Some(Election)),
            (Stalled, &["behind"], None),
            (Stalled, &["behind", "slow"], None),
            (Stalled, &["unlinked", "slow"], None),
            (Draining, &["draining", "fit"], Some(Transfer(3))),
            (Draining, &["draining", "unlinked"], None),
            (Draining, &["behind", "behind"], None),
        ];
        for (impediment, states, expected) in cases {
            let followers = states.iter().zip(2..).map(follower).collect();
            assert_eq!(
                choose_exit(impediment, followers, 3),
                expected,
                "{impediment:?} {states:?}"
            );
        }
    }

    #[test]
    fn probation_ends_early_only_under_a_leader_that_keeps_working() {
        for (ticks_between_faults, expected) in [(1_000, PROBATION), (20, PROBATION_MAX)] {
            let mut probation = Probation::begin();
            let mut ticks = 0_u32;
            while probation.is_running() {
                ticks += 1;
                probation.tick(!ticks.is_multiple_of(ticks_between_faults));
            }
            assert_eq!(TICK * ticks, expected);
        }
    }
}
