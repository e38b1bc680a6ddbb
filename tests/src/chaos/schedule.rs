//! Random fault schedules, deterministic for a given seed.
//!
//! Two lanes run concurrently: one for link faults, and one for node and disk faults. Within a
//! lane, faults are sequential.

use std::time::Duration;

use raftpool_devnet::Endpoint;
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};

use super::fault::{Fault, NodeRole, PartialFault, ShareFault};
use crate::proxy::{LinkState, ProxyLink};

/// Number of link faults in a random schedule.
const LINK_STEPS: usize = 3;
/// Number of node faults in a random schedule.
const NODE_STEPS: usize = 4;
/// Maximum time that a node is suspended.
const FREEZE_MAX: Duration = Duration::from_secs(10);

/// A fault and its timing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    /// Delay before the fault.
    pub pause: Duration,
    pub fault: Fault,
    /// Duration of the fault.
    pub hold: Duration,
}

/// All faults of a run.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Schedule {
    /// Share faults, injected in sequence before the load starts.
    pub shares: Vec<ShareFault>,
    /// Link faults, in sequence.
    pub links: Vec<Step>,
    /// Node and disk faults, in sequence.
    pub nodes: Vec<Step>,
    /// Injected in sequence after the other faults are healed. Each lasts until liveness has been
    /// checked.
    pub partial: Vec<PartialFault>,
}

impl Schedule {
    pub fn random(seed: u64) -> Self {
        let mut random = StdRng::seed_from_u64(seed);
        Self {
            shares: Vec::new(),
            links: (0..LINK_STEPS).map(|_| link_step(&mut random)).collect(),
            nodes: (0..NODE_STEPS).map(|_| node_step(&mut random)).collect(),
            partial: vec![partial_fault(&mut random)],
        }
    }
}

fn link_step(random: &mut StdRng) -> Step {
    let state = match random.random_bool(0.5) {
        true => LinkState::Held,
        false => LinkState::Broken,
    };
    let fault = match random.random_range(0..7) {
        0 => Fault::CutOff(NodeRole::Leader, state),
        1 => Fault::CutOff(any_follower(random), state),
        2 => Fault::CutAll(state),
        3 => one_way_fault(random),
        4 => Fault::Bridge(any_role(random)),
        _ => Fault::SlowLinks(slow_link(random)),
    };
    Step {
        pause: random_duration(random, 500, 3_000),
        fault,
        hold: random_duration(random, 800, 5_000),
    }
}

fn one_way_fault(random: &mut StdRng) -> Fault {
    let (from, to) = match random.random_range(0..3) {
        0 => (NodeRole::Leader, any_follower(random)),
        1 => (any_follower(random), NodeRole::Leader),
        _ => (NodeRole::Follower(0), NodeRole::Follower(1)),
    };
    Fault::OneWay { from, to }
}

fn slow_link(random: &mut StdRng) -> ProxyLink {
    ProxyLink {
        state: LinkState::Open,
        delay_ms: random.random_range(1..60),
        jitter_ms: random.random_range(0..60),
        stalls_per_mille: random.random_range(0..30),
        stall_ms: random.random_range(100..400),
    }
}

fn node_step(random: &mut StdRng) -> Step {
    let who = any_role(random);
    let mut hold = random_duration(random, 200, 4_000);
    let fault = match random.random_range(0..14) {
        0 | 1 => Fault::Kill(NodeRole::Leader),
        2 => Fault::Kill(any_follower(random)),
        3 => Fault::KillAll,
        4 | 5 => {
            // From 0.5 to 10 seconds, biased toward short durations.
            hold = Duration::from_millis(500 << random.random_range(0..6)).min(FREEZE_MAX);
            Fault::Freeze(who)
        }
        6 => Fault::RollingRestart,
        7 => Fault::FullDisk,
        8 => Fault::FailingSync(who),
        9 => Fault::SlowSync(who, random.random_range(20..600)),
        10 => Fault::Transfer(random.random_range(0..4)),
        11 => Fault::NewMember(who),
        12 => Fault::ReplaceWiped(who),
        _ => Fault::LongAbsence(who),
    };
    Step { pause: random_duration(random, 300, 2_000), fault, hold }
}

fn partial_fault(random: &mut StdRng) -> PartialFault {
    let who = any_role(random);
    let endpoint = [Endpoint::Wallet, Endpoint::Daemon][random.random_range(0..2)];
    match random.random_range(0..10) {
        0..3 => {
            // From two minutes to a year.
            let size_ms = 120_000 << random.random_range(0..19);
            PartialFault::Clock {
                who,
                offset_ms: if random.random() { size_ms } else { -size_ms },
                restarts: random.random(),
            }
        }
        3 | 4 => PartialFault::Dead(who, endpoint),
        5 | 6 => PartialFault::Hanging(who, endpoint),
        7 => PartialFault::SlowDisk(who, random.random_range(20..300)),
        8 => PartialFault::FullDisk,
        _ if who == NodeRole::Leader => PartialFault::OneWay(who, any_follower(random)),
        _ => PartialFault::OneWay(who, NodeRole::Leader),
    }
}

fn any_role(random: &mut StdRng) -> NodeRole {
    match random.random_bool(0.5) {
        true => NodeRole::Leader,
        false => any_follower(random),
    }
}

fn any_follower(random: &mut StdRng) -> NodeRole {
    NodeRole::Follower(random.random_range(0..4))
}

fn random_duration(random: &mut StdRng, min_ms: u64, max_ms: u64) -> Duration {
    Duration::from_millis(random.random_range(min_ms..=max_ms))
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeSet, HashSet};
    use std::mem::discriminant;

    use super::*;

    #[test]
    fn schedule_is_determined_by_seed() {
        assert_eq!(Schedule::random(7), Schedule::random(7));
        assert_ne!(Schedule::random(7), Schedule::random(8));
    }

    #[test]
    fn hundred_seeds_cover_every_fault_kind_and_many_pairs() {
        let (mut kinds, mut pairs) = (Vec::new(), BTreeSet::new());
        for schedule in (0..100).map(Schedule::random) {
            for step in schedule.links.iter().chain(&schedule.nodes) {
                let kind = discriminant(&step.fault);
                if !kinds.contains(&kind) {
                    kinds.push(kind);
                }
            }
            for link in &schedule.links {
                let pair = |node: &Step| format!("{} | {}", link.fault, node.fault);
                pairs.extend(schedule.nodes.iter().map(pair));
            }
        }
        assert_eq!(kinds.len(), 16, "a kind of fault is never drawn");
        let partial = (0..100).flat_map(|seed| Schedule::random(seed).partial);
        let partial: HashSet<_> = partial.map(|fault| discriminant(&fault)).collect();
        assert_eq!(partial.len(), 6, "a kind of partial fault is never drawn");
        assert!(pairs.len() > 500, "{} pairs", pairs.len());
    }

    #[test]
    fn every_schedule_ends_in_bounded_time() {
        for schedule in (0..1_000).map(Schedule::random) {
            for lane in [&schedule.links, &schedule.nodes] {
                let time = |step: &Step| step.pause + step.hold;
                let total: Duration = lane.iter().map(time).sum();
                assert!(total < Duration::from_secs(60), "{total:?}");
            }
        }
    }
}
