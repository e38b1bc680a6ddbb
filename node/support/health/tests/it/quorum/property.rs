//! Compares "can be stopped" with a model of Raft's elections, on random clusters.

use std::collections::BTreeSet;

use raftpool_health::{ClusterStatus, Health};
use raftpool_testkit::{Random, cases, is_full_size, seed};

use super::{needed_ids, stop, voters};
use crate::support::with_fault;

/// What is true of a cluster. Node 1 runs and leads.
#[derive(Debug)]
struct Model {
    /// One set of voters, or two during a change. Together they are the IDs from 1.
    sets: Vec<BTreeSet<u64>>,
    down: BTreeSet<u64>,
    /// Too far behind to acknowledge an entry soon.
    behind: BTreeSet<u64>,
    stalled: BTreeSet<u64>,
    /// The first node's requests to the second get no response in time.
    broken: BTreeSet<(u64, u64)>,
}

#[test]
fn node_can_be_stopped_only_if_the_others_can_elect_and_commit() {
    let mut random = Random::new(seed(152));
    // By whether the membership is joint, and whether the stop is allowed.
    let mut outcomes = [[0; 2]; 2];
    for _ in 0..cases(5_000) {
        let model = Model::draw(&mut random);
        let mut status = model.status(&mut random);
        let needed = needed_ids(&mut status);
        for id in model.running() {
            let is_allowed = !needed.contains(&id);
            outcomes[model.sets.len() - 1][usize::from(is_allowed)] += 1;
            let case = format!("node {id}, asked on node {}: {model:?}", status.node_id);
            assert!(!is_allowed || model.survives_without(id), "{case}");
            assert!(is_allowed || status.health != Health::Healthy, "{case}");
            assert!(is_allowed || !model.is_faultless() || !model.survives_without(id), "{case}");
        }
    }
    assert!(!is_full_size() || outcomes.as_flattened().iter().all(|it| *it > 500), "{outcomes:?}");
}

impl Model {
    fn draw(random: &mut Random) -> Self {
        let count = 2 + random.below(6);
        let mut some = |first: u64, per_mille: &[u64]| {
            let per_mille = random.pick(per_mille);
            BTreeSet::from_iter((first..=count).filter(|_| random.chance(per_mille)))
        };
        let (old, kept) = (some(1, &[0, 400, 700]), some(1, &[600, 1_000]));
        let new =
            BTreeSet::from_iter((1..=count).filter(|id| !old.contains(id) || kept.contains(id)));
        let (down, behind, stalled) =
            (some(2, &[0, 200]), some(2, &[0, 200]), some(2, &[0, 0, 200]));
        let mut broken = BTreeSet::new();
        for from in (1..=count).filter(|id| !down.contains(id)) {
            let others = some(1, &[0, 0, 0, 300]);
            let others = others.into_iter().filter(|to| *to != from && !down.contains(to));
            broken.extend(others.map(|to| (from, to)));
        }
        let sets = [old, new].into_iter().filter(|set| !set.is_empty()).collect();
        Self { sets, down, behind, stalled, broken }
    }

    /// Returns what a running node reports, if every other running node responds to it.
    fn status(&self, random: &mut Random) -> ClusterStatus {
        let mut status = voters(self.ids().len() as u64);
        status.node_id = random.pick(&self.running());
        if self.sets.len() > 1 {
            status.joint_voters =
                self.sets.iter().map(|set| set.iter().copied().collect()).collect();
        }
        for node in &mut status.nodes {
            let id = node.id;
            let least_lag = if self.behind.contains(&id) { 1_001 } else { 0 };
            node.lag = Some(least_lag + random.pick(&[0, 1_000]));
            node.unreachable_ids =
                self.broken.iter().filter(|it| it.0 == id).map(|it| it.1).collect();
            if self.stalled.contains(&id) {
                node.vitals = Some(with_fault("not_replicating"));
            }
            if self.down.contains(&id) {
                stop(node);
            }
        }
        status
    }

    /// Returns whether some node is elected and commits, in whichever order the logs' lengths are.
    fn survives_without(&self, stopped: u64) -> bool {
        // If the leader fails to supply several nodes, its successor can.
        let is_starved = |id: &&u64| {
            let has_no_link = self.broken.contains(&(1, **id)) || self.broken.contains(&(**id, 1));
            has_no_link || self.stalled.contains(*id)
        };
        let is_leaders_fault = stopped == 1 && self.running().iter().filter(is_starved).count() > 1;
        let mut others = self.running();
        others.retain(|id| {
            let keeps_up = !self.behind.contains(id) && !self.stalled.contains(id);
            *id != stopped && (keeps_up || is_leaders_fault)
        });
        self.elects_in_every_order(&others)
    }

    /// A node gets no vote from one with a longer log. Whichever of `nodes` has the longest, either it
    /// wins, or another does without its vote.
    fn elects_in_every_order(&self, nodes: &[u64]) -> bool {
        let wins = |candidate: u64| {
            let votes = |id: &&u64| nodes.contains(id) && !self.broken.contains(&(candidate, **id));
            self.sets.iter().all(|set| 2 * set.iter().filter(votes).count() > set.len())
        };
        !nodes.is_empty()
            && nodes.iter().all(|longest| {
                let rest = Vec::from_iter(nodes.iter().copied().filter(|id| id != longest));
                wins(*longest) || self.elects_in_every_order(&rest)
            })
    }

    fn is_faultless(&self) -> bool {
        self.broken.is_empty()
            && self.behind.is_empty()
            && self.stalled.is_empty()
            && self.down.is_empty()
    }

    fn ids(&self) -> BTreeSet<u64> {
        self.sets.iter().flatten().copied().collect()
    }

    fn running(&self) -> Vec<u64> {
        self.ids().difference(&self.down).copied().collect()
    }
}
