//! Simulates miners against the mining server's tally and the model of outcomes.

use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::command::RejectReason;
use raftpool_stratum::TallyMarks;
use raftpool_testkit::{Random, seed, setting};

use super::*;

/// Changes the rigs at the start of a minute.
type Script = fn(&mut [Rig], u64);

struct Rig {
    address: Arc<str>,
    connection: TallyMarks,
    difficulty: u64,
    interval_seconds: u64,
    rejected_per_mille: u64,
    /// Invalid shares per second, half of them on new connections.
    flood: u64,
    response_time: Duration,
    /// `None` while it mines.
    absence: Option<Presence>,
}

struct Node {
    monitor: WorkMonitor,
    rigs: Vec<Rig>,
    random: Random,
    now_ms: u64,
}

impl Rig {
    fn mine_for_a_second(&mut self, now_ms: u64, tally: &mut ShareTally, random: &mut Random) {
        for _ in 0..self.flood / 2 {
            tally.reject(&self.address, &mut self.connection, now_ms, RejectReason::LowDifficulty);
            tally.reject(&self.address, &mut TallyMarks::default(), 0, RejectReason::LowDifficulty);
        }
        if self.absence.is_some() || random.below(self.interval_seconds) > 0 {
            return;
        }
        if random.chance(self.rejected_per_mille) {
            tally.reject(&self.address, &mut self.connection, now_ms, RejectReason::Stale);
        } else {
            tally.accept(&self.address, &mut self.connection, self.difficulty, self.response_time);
        }
    }
}

impl Node {
    fn new(rigs: usize) -> Self {
        let rig = |number: usize| Rig {
            address: number.to_string().into(),
            connection: TallyMarks::default(),
            difficulty: 100_000,
            interval_seconds: 5,
            rejected_per_mille: 10,
            flood: 0,
            response_time: Duration::from_millis(20),
            absence: None,
        };
        let rigs = (0..rigs).map(rig).collect();
        Self { monitor: WorkMonitor::default(), rigs, random: Random::new(seed(1)), now_ms: 0 }
    }

    /// Mines for five seconds, and returns the name of the worst loss.
    fn sample(&mut self) -> Option<&'static str> {
        let mut tally = ShareTally::default();
        for rig in &mut self.rigs {
            for _ in 0..5 {
                rig.mine_for_a_second(self.now_ms, &mut tally, &mut self.random);
            }
        }
        self.now_ms += 5_000;
        record(&mut self.monitor, self.now_ms, tally);
        let outcomes = self.monitor.evaluate(self.now_ms, 5_000, |address, _| {
            self.rigs[address.parse::<usize>().unwrap()].absence.unwrap_or(Presence::Connected)
        });
        let losses = [
            ("failing", outcomes.failing),
            ("rejected", outcomes.rejected),
            ("delayed", outcomes.delayed),
            ("vanished", outcomes.vanished),
        ];
        losses.into_iter().find_map(|(name, loss)| loss.and(Some(name)))
    }

    /// Returns `None` if it takes more than half an hour.
    fn seconds_until(&mut self, loss: Option<&str>) -> Option<u64> {
        (1..=360).find(|_| self.sample() == loss).map(|samples| 5 * samples)
    }

    fn stays(&mut self, loss: Option<&str>, minutes: u64) -> bool {
        (0..12 * minutes).all(|_| self.sample() == loss)
    }
}

/// Makes rigs absent for the last third of every hour.
fn leave(rigs: &mut [Rig], minute: u64, presence: Presence) {
    for rig in rigs {
        rig.absence = (minute % 60 >= 40).then_some(presence);
    }
}

const QUIET: [(&str, usize, Script); 11] = [
    ("a new pool", 0, |_, _| {}),
    ("a busy pool", 40, |_, _| {}),
    ("one CPU miner", 1, |rigs, _| rigs[0].interval_seconds = 60),
    ("a home rig that is switched off", 1, |rigs, at| leave(rigs, at, Presence::Connected)),
    ("two rigs that quit together", 2, |rigs, at| leave(rigs, at, Presence::Gone)),
    ("miners that change nodes", 5, |rigs, at| leave(rigs, at, Presence::Elsewhere)),
    ("a rental that ends", 4, |rigs, at| {
        rigs[0].difficulty = 100_000_000;
        leave(&mut rigs[..1], at, Presence::Gone);
    }),
    ("a flood in an empty pool", 1, |rigs, _| {
        rigs[0].flood = 4;
        rigs[0].absence = Some(Presence::Connected);
    }),
    ("a flood under the address of a home rig", 2, |rigs, at| {
        rigs[1].address = rigs[0].address.clone();
        rigs[1].difficulty = 1_000;
        rigs[1].flood = 2;
        leave(rigs, at, Presence::Connected);
    }),
    ("an outsider with a fifth of the work", 2, |rigs, _| {
        rigs[1].difficulty = 25_000;
        rigs[1].flood = 4;
        rigs[1].response_time = Duration::from_secs(7);
    }),
    ("an outsider whose many addresses leave", 11, |rigs, at| {
        rigs[0].difficulty = 2_000_000;
        leave(&mut rigs[1..], at, Presence::Connected);
    }),
];

#[test]
fn suspended_node_does_not_report_its_miners_as_vanished() {
    let mut node = Node::new(10);
    assert!(node.stays(None, 30));
    node.now_ms += 120_000;
    for rig in &mut node.rigs {
        rig.absence = Some(Presence::Connected);
    }
    assert!(node.stays(None, 5));
}

#[test]
fn healthy_pools_raise_no_false_alarm() {
    let minutes = 60 * setting("RAFTPOOL_TEST_HOURS", 2);
    for (case, rigs, script) in QUIET {
        let mut node = Node::new(rigs);
        for minute in 0..minutes {
            script(&mut node.rigs, minute);
            assert!(node.stays(None, 1), "{case}, in minute {minute}");
        }
    }
}

#[test]
fn every_loss_is_reported_in_time_and_for_as_long_as_it_lasts() {
    type Fault = fn(&mut Rig);
    // The rigs, the affected ones, the loss, and the seconds within which it must be reported.
    let faults: [(usize, usize, &str, u64, Fault); 9] = [
        (200, 200, "rejected", 240, |rig| rig.rejected_per_mille = 60),
        (40, 40, "rejected", 120, |rig| rig.rejected_per_mille = 100),
        (40, 28, "rejected", 120, |rig| rig.rejected_per_mille = 333),
        (10, 10, "rejected", 240, |rig| rig.rejected_per_mille = 333),
        (1, 1, "rejected", 1_800, |rig| rig.rejected_per_mille = 333),
        (1, 1, "failing", 120, |rig| rig.rejected_per_mille = 1_000),
        (10, 10, "delayed", 120, |rig| rig.response_time = Duration::from_secs(3)),
        (2, 2, "vanished", 120, |rig| rig.absence = Some(Presence::Connected)),
        (20, 14, "vanished", 120, |rig| rig.absence = Some(Presence::Gone)),
    ];
    for (rigs, affected, loss, seconds_max, fault) in faults {
        let mut node = Node::new(rigs);
        assert!(node.stays(None, 10));
        node.rigs[..affected].iter_mut().for_each(fault);
        let raised = node.seconds_until(Some(loss));
        println!("{affected} of {rigs} rigs: {loss} after {raised:?} s");
        assert!(raised.is_some_and(|seconds| seconds <= seconds_max));
        assert!(node.stays(Some(loss), 5));
        node.rigs = Node::new(rigs).rigs;
        assert!(node.seconds_until(None).is_some());
        assert!(node.stays(None, 10));
    }
}

#[test]
fn a_failover_and_a_release_of_the_miners_raise_nothing() {
    let mut node = Node::new(40);
    assert!(node.stays(None, 10));
    for (rejected_per_mille, samples) in [(1_000, 2), (0, 60)] {
        node.rigs.iter_mut().for_each(|rig| rig.rejected_per_mille = rejected_per_mille);
        assert!((0..samples).all(|_| node.sample().is_none()));
    }
    node.monitor.release_miners();
    leave(&mut node.rigs, 59, Presence::Gone);
    assert!(node.stays(None, 10));
}

#[test]
fn miners_that_return_to_no_node_after_a_restart_have_vanished() {
    for (presence, seconds) in [(Presence::Gone, Some(305)), (Presence::Elsewhere, None)] {
        let mut node = Node::new(3);
        leave(&mut node.rigs, 59, presence);
        for rig in &node.rigs {
            node.monitor.expect_miner(0, &rig.address, 20_000);
        }
        assert_eq!(node.seconds_until(Some("vanished")), seconds);
    }
}
