//! The leader's record of its followers' logs: which have lost entries or stalled.
//!
//! A follower that returns with an older copy of its data, such as a VM snapshot, has forgotten
//! acknowledgements and possibly a vote. The leader notices when it no longer has an entry that it
//! acknowledged.
//!
//! Resending the entries at once could lose accepted shares (guarantee P1). Suppose that leader A is
//! cut off, B elects C, and the two commit new entries. B then returns with older data and follows A
//! again. A and B are a majority, and would commit other entries in place of C's.
//!
//! A therefore ignores B's responses until enough other voters, here C, have confirmed A to rule out
//! a newer leader. Then replication restarts from B's actual log. The `vote_floor` module keeps B
//! from electing a leader that lacks the forgotten entries.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Weak;
use std::time::Duration;

use openraft::Instant as _;
use openraft::raft::{AppendError, AppendResult};
use openraft::type_config::async_runtime::watch::WatchReceiver;
use openraft::{RaftMetrics, ServerState};
use parking_lot::Mutex;
use raftpool_store::{LogId, TypeConfig, Vote};
use tokio::time::Instant;

use crate::failover::rules::ADVANCING_WITHIN;
use crate::monitor::every;
use crate::network::Sent;
use crate::node::RaftNode;

const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// A member that lacks entries and stores none for this long is reported as stalled.
const NOT_REPLICATING_AFTER: Duration = Duration::from_secs(5);

/// The followers of this node's latest leadership, by ID.
#[derive(Debug, Default)]
pub(crate) struct Replicas {
    all: Mutex<BTreeMap<u64, Replica>>,
}

#[derive(Debug)]
struct Replica {
    /// The leadership that this record belongs to.
    vote: Vote,
    acknowledged: Option<LogId>,
    /// When a heartbeat showed that acknowledged entries are missing.
    reverted_at: Option<Instant>,
    /// When it last stored an entry or had all of them.
    advanced_at: Instant,
}

/// Checks the followers, and this node's own vote floor, until the node is dropped.
pub(crate) async fn watch_replication(node: Weak<RaftNode>) {
    let mut interval = every(CHECK_INTERVAL);
    loop {
        interval.tick().await;
        let Some(node) = node.upgrade() else {
            return;
        };
        let metrics = node.raft.metrics().borrow_watched().clone();
        node.replicas.check(&metrics);
        node.lift_vote_floor(metrics.last_applied).await;
    }
}

impl Replicas {
    /// Records a follower's response, and returns whether Raft may act on it.
    pub(crate) fn admit(
        &self,
        node: u64,
        sent: Sent,
        response: &AppendResult<TypeConfig>,
        is_heartbeat: bool,
    ) -> bool {
        let mut all = self.all.lock();
        let Some(replica) = replica_of(&mut all, node, sent.vote) else {
            return false;
        };
        match response {
            Err(AppendError::HigherVote(_)) => return true,
            _ if replica.reverted_at.is_some() => return false,
            Ok(last) => replica.acknowledge(*last),
            // The follower never acknowledged the entry that it lacks, so it is merely behind.
            Err(AppendError::Conflict { .. }) if sent.previous > replica.acknowledged => {}
            Err(AppendError::Conflict { .. }) => {
                // Only a heartbeat makes the follower set its vote floor, so repair waits for one.
                if is_heartbeat {
                    replica.reverted_at = Some(Instant::now());
                    tracing::warn!(
                        node,
                        acknowledged_index = replica.acknowledged.map(|last| last.index()),
                        "member has lost acknowledged entries, as if started from an older copy of \
                         its data; it is repaired once the other voters confirm this leader"
                    );
                }
                return false;
            }
        }
        true
    }

    /// Returns whether a member has lost entries and may not be repaired yet.
    pub(crate) fn is_reverted(&self, node: u64, vote: Vote) -> bool {
        let all = self.all.lock();
        all.get(&node).is_some_and(|replica| replica.vote == vote && replica.reverted_at.is_some())
    }

    /// Returns whether a member lacks entries and is not storing them.
    pub(crate) fn is_stalled(&self, node: u64, vote: Vote) -> bool {
        self.all.lock().get(&node).is_some_and(|replica| {
            replica.vote == vote
                && (replica.reverted_at.is_some()
                    || replica.advanced_at.elapsed() >= NOT_REPLICATING_AFTER)
        })
    }

    /// Returns whether a member has all entries or is storing them.
    pub(crate) fn is_advancing(&self, node: u64) -> bool {
        self.all.lock().get(&node).is_some_and(|it| it.advanced_at.elapsed() < ADVANCING_WITHIN)
    }

    /// Notes who is up to date, and starts the repairs that have become safe.
    fn check(&self, metrics: &RaftMetrics<TypeConfig>) {
        let (ServerState::Leader, Some(matched), Some(heartbeats)) =
            (metrics.state, &metrics.replication, &metrics.heartbeat)
        else {
            return;
        };
        let mut all = self.all.lock();
        all.retain(|node, _| matched.contains_key(node));
        for (&node, matched) in matched.iter().filter(|(node, _)| **node != metrics.id) {
            let Some(replica) = replica_of(&mut all, node, metrics.vote) else {
                continue;
            };
            if matched.map(|last| last.index()) >= metrics.last_log_index {
                replica.advanced_at = Instant::now();
            }
            let Some(since_reverted) = replica.reverted_at.map(|at| at.elapsed()) else {
                continue;
            };
            // Only a response to a request sent after the loss was noticed confirms this leader.
            // openraft records when each voter's last acknowledged request was sent.
            let has_confirmed = |voter: u64| {
                let sent_at = heartbeats.get(&voter).copied().flatten();
                voter == metrics.id || sent_at.is_some_and(|at| at.elapsed() < since_reverted)
            };
            let mut voter_sets = metrics.membership_config.membership().get_joint_config().iter();
            if voter_sets.all(|voters| excludes_other_leader(voters, node, has_confirmed)) {
                tracing::info!(node, "sending the lost entries to the member again");
                replica.acknowledged = None;
                replica.reverted_at = None;
                replica.advanced_at = Instant::now();
            }
        }
    }
}

impl Replica {
    fn acknowledge(&mut self, last: Option<LogId>) {
        if last > self.acknowledged {
            (self.acknowledged, self.advanced_at) = (last, Instant::now());
        }
    }
}

/// Returns a follower's record, or `None` if `vote` belongs to an earlier leadership.
fn replica_of(all: &mut BTreeMap<u64, Replica>, node: u64, vote: Vote) -> Option<&mut Replica> {
    let new =
        || Replica { vote, acknowledged: None, reverted_at: None, advanced_at: Instant::now() };
    let replica = all.entry(node).or_insert_with(new);
    if replica.vote < vote {
        *replica = new();
    }
    (replica.vote == vote).then_some(replica)
}

/// Returns whether `reverted` and the voters that have not confirmed this leader are too few to have
/// elected another.
fn excludes_other_leader(
    voters: &BTreeSet<u64>,
    reverted: u64,
    has_confirmed: impl Fn(u64) -> bool,
) -> bool {
    let uncertain = voters.iter().filter(|voter| **voter == reverted || !has_confirmed(**voter));
    !voters.contains(&reverted) || uncertain.count() <= voters.len() / 2
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repair_needs_a_confirmation_from_every_majority_that_includes_the_follower() {
        // Node 1 leads, node 2 is reverted, and all nodes up to the second number have confirmed.
        for (voters, enough) in [(2, 1), (3, 3), (4, 3), (5, 4), (7, 5)] {
            let voters = BTreeSet::from_iter(1..=voters);
            assert!(excludes_other_leader(&voters, 2, |voter| voter <= enough), "{voters:?}");
            assert!(!excludes_other_leader(&voters, 2, |voter| voter < enough), "{voters:?}");
        }
        assert!(excludes_other_leader(&BTreeSet::from([1, 3, 4]), 2, |_| false), "a learner");
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_conflict_about_an_acknowledged_entry_stalls_a_follower() {
        let vote = Vote::new(1, 1);
        let entry = |index| LogId::new(vote.leader_id, index);
        let after = |index| Sent { vote, previous: Some(entry(index)), last: Some(entry(index)) };
        for (index, is_lost) in [(4, true), (5, true), (6, false)] {
            let replicas = Replicas::default();
            assert!(replicas.admit(2, after(5), &Ok(Some(entry(5))), true));
            let conflict = Err(AppendError::Conflict { log_id: entry(index), hint: None });
            assert_eq!(replicas.admit(2, after(index), &conflict, true), !is_lost, "{index}");
            assert_eq!(replicas.is_stalled(2, vote), is_lost, "{index}");
            assert!(!replicas.is_stalled(2, Vote::new(2, 1)), "in another leadership");
        }
    }

    #[test]
    fn record_of_a_follower_lasts_for_one_leadership() {
        let (mut all, now) = (BTreeMap::new(), Instant::now());
        let [earlier, current, later] = [1, 2, 3].map(|term| Vote::new(term, 1));
        replica_of(&mut all, 2, current).unwrap().reverted_at = Some(now);
        assert!(replica_of(&mut all, 2, earlier).is_none());
        assert_eq!(replica_of(&mut all, 2, current).unwrap().reverted_at, Some(now));
        assert_eq!(replica_of(&mut all, 2, later).unwrap().reverted_at, None);
    }
}
