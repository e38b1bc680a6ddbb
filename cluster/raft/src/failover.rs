//! Moves leadership away from a node that still sends heartbeats but should not lead, because it is
//! stalled, has lost its links to a majority or is being drained (guarantees P6 and P15).
//!
//! Raft replaces only a leader that falls silent. At every [`TICK`], each node therefore
//!
//! 1. observes its own progress and its leader, which gives a [`Situation`];
//! 2. lets the [`rules`] decide from that, and from the reports that the other voters send with
//!    their pings;
//! 3. carries out the decision: it stops or starts its election timer, and may give up leadership.
//!
//! The decision is kept in `RaftNode::peers`, from where the pings take this node's own report.

pub(crate) mod leader_contact;
pub(crate) mod links;
pub(crate) mod peer_contact;
pub(crate) mod peers;
pub(crate) mod succession;
pub(crate) mod timing;

pub(crate) mod rules;

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};

use openraft::type_config::async_runtime::watch::WatchReceiver;
use tokio::time::Instant;

use self::rules::{Exit, Follower, Situation, TICK, decide};
use crate::failover::peer_contact::keep_in_contact;
use crate::monitor::every;
use crate::network::Channels;
use crate::node::RaftNode;
use crate::repair::stall::{DiskTimers, Timer};

/// Pings the other members and applies the rules, until the node is dropped.
pub(crate) async fn run_failover(node: Weak<RaftNode>, channels: Arc<Channels>) {
    let mut interval = every(TICK);
    let mut observer = Observer::default();
    // The tasks that ping each member. Removing an entry stops them.
    let mut contacts = BTreeMap::new();
    loop {
        interval.tick().await;
        let Some(node) = node.upgrade() else {
            return;
        };
        node.refresh_members();
        let situation = observer.tick(&node);
        let members = node.members_to_ping();
        node.peers.update(|state| {
            state.refresh(&members);
            state.decision = decide(&state.records, &situation, &state.decision);
        });
        // Voters ping each other on more channels, so a change of role restarts the tasks.
        contacts.retain(|(id, are_voters), _| members.get(id) == Some(are_voters));
        for (id, are_voters) in members {
            let spawn = || keep_in_contact(id, are_voters, channels.clone(), node.registry.clone());
            contacts.entry((id, are_voters)).or_insert_with(spawn);
        }
        node.carry_out_decision().await;
    }
}

impl RaftNode {
    /// Sets whether this node is being taken out of service. It then leads only while no other voter
    /// can, and still votes.
    pub fn set_draining(&self, is_draining: bool) {
        self.peers.update(|state| state.decision.report.is_draining = is_draining);
    }

    /// Sets whether the rest of the process hangs, so that it cannot do a leader's duties. The node
    /// then counts as stalled, and still votes. Never blocks.
    pub fn set_hung(&self, is_hung: bool) {
        self.is_hung.store(is_hung, Ordering::Relaxed);
    }

    /// Returns the other members' IDs, each with whether both it and this node are voters.
    fn members_to_ping(&self) -> BTreeMap<u64, bool> {
        let voters: Vec<_> = self.raft.voter_ids().collect();
        let is_voter = voters.contains(&self.config.identity.node_id);
        self.other_members().into_iter().map(|id| (id, is_voter && voters.contains(&id))).collect()
    }

    async fn carry_out_decision(&self) {
        let decision = self.peers.decision();
        // A node that abstains lets a fitter voter win. One that may not campaign lacks its state,
        // or entries that it has acknowledged.
        self.raft.runtime_config().elect(!decision.abstains && self.may_campaign());
        let Some(exit) = decision.exit else {
            return;
        };
        tracing::warn!(impediment = ?decision.report.impediment(), ?exit, "giving up leadership");
        let target = match exit {
            Exit::Transfer(node_id) => node_id,
            // No successor can get the whole log, so the others must elect one. A transfer to this
            // node itself lets them: any transfer stops the heartbeats, and ends the lease on all
            // voters but its target.
            Exit::Election => self.config.identity.node_id,
        };
        // Fails only if Raft has stopped, which is reported elsewhere.
        let _ = self.raft.trigger().transfer_leader(target).await;
    }
}

/// Measures, in ticks, how long this node has had work without completing any.
#[derive(Default)]
struct Observer {
    /// How long the same log entry has been the next to apply.
    entries: Timer,
    /// How long the current disk operation of each kind has been running.
    disk: DiskTimers,
}

impl Observer {
    /// Advances the timers by one [`TICK`], and returns what the node knows about itself.
    fn tick(&mut self, node: &RaftNode) -> Situation {
        let (_operation, waited_for_disk) = self.disk.tick(node);
        let waited_for_entry = self.entries.tick(awaited_index(node));
        // Only a leader knows how far the others are, and only it needs a successor.
        let members = if node.is_leader() { node.members_here() } else { Vec::new() };
        let followers = members.iter().filter(|it| it.is_responsive()).map(|member| Follower {
            node_id: member.node_id,
            // A successor must be close to the end of the log, and have or be storing the rest.
            is_current: member.can_take_over() && node.replicas.is_advancing(member.node_id),
        });
        Situation {
            now: Instant::now(),
            own_id: node.config.identity.node_id,
            leader_loss_timeout: node.timeouts().leader_loss,
            resign_after: node.config.resign_after,
            may_campaign: node.may_campaign(),
            is_hung: node.is_hung.load(Ordering::Relaxed),
            waited: waited_for_entry.max(waited_for_disk),
            leader_id: node.known_leader(),
            since_leader_contact: node.time_since_leader_contact(),
            followers: followers.collect(),
        }
    }
}

/// Returns the next entry to apply, if it is this node's turn: a leader with a majority is responsible
/// for all of its entries, and any other node for the committed ones.
fn awaited_index(node: &RaftNode) -> Option<u64> {
    // A leader counts as known only while a majority has recently acknowledged it.
    let leads_majority = node.is_leader() && node.known_leader().is_some();
    let next = node.reader.applied().borrow().map_or(0, |index| index + 1);
    let metrics = node.raft.metrics();
    let metrics = metrics.borrow_watched();
    let committed = metrics.local_committed.map(|log_id| log_id.index());
    let last = if leads_majority { metrics.last_log_index } else { committed };
    (Some(next) <= last).then_some(next)
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::testing::{change_settings, sample_settings};
    use raftpool_ledger::{Cluster, compose};
    use raftpool_testkit::eventually_async;

    use super::*;
    use crate::network::tests::fixture::{SlowDisk, TestCluster};

    #[tokio::test(flavor = "multi_thread")]
    async fn only_the_leader_waits_for_an_entry_that_is_not_committed() {
        let mut cluster = TestCluster::single_node().await;
        let disk = Arc::new(SlowDisk::default());
        cluster.start_on(2, Vec::new(), Some(disk.clone())).await;
        cluster.start(3, Vec::new()).await;
        let (leader, learner) = (&cluster.nodes[&1], &cluster.nodes[&3]);
        for id in [2, 3] {
            leader.add_learner(id, &cluster.address(id)).await.unwrap();
        }
        eventually_async("both vote", async || leader.promote(&[2], true).await.is_ok()).await;
        let is_waiting = || {
            let mut observer = Observer::default();
            observer.tick(leader);
            // Otherwise a write that spans both ticks would count too.
            observer.disk = DiskTimers::default();
            observer.tick(leader).waited == TICK
        };
        let frozen = disk.0.lock().await;
        let observe = async {
            eventually_async("the leader waits", async || is_waiting()).await;
            eventually_async("the learner has the entry, but does not wait", async || {
                let metrics = learner.raft.metrics().borrow_watched().clone();
                let applied = *leader.reader.applied().borrow();
                metrics.last_log_index > applied
                    && learner.known_leader().is_some()
                    && awaited_index(learner).is_none()
            })
            .await;
            drop(frozen);
        };
        let command = compose("test", 1, change_settings(sample_settings()));
        tokio::join!(leader.propose(command), observe).0.unwrap();
        eventually_async("the leader is idle", async || !is_waiting()).await;
        cluster.shutdown().await;
    }
}
