//! Tests the regulator together with vardiff, in a simulated node with a bounded queue.

use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use tokio::time::Instant;

use super::*;
use crate::difficulty::vardiff::{Vardiff, VardiffTarget};

const TARGET: VardiffTarget =
    VardiffTarget { interval_ms: 5_000, minimum: 100, maximum: 1_000_000_000_000 };
const START: u64 = 10_000;
const CAPACITY_PER_S: f64 = 200.0;
const QUEUE_MAX: f64 = 500.0;
const LONGEST: Duration = Duration::from_secs(300);
const JOB_EVERY_S: u64 = 5;

struct Worker {
    vardiff: Vardiff,
    hashes_per_s: f64,
    job_difficulty: u64,
}

struct Node {
    workers: Vec<Worker>,
    regulator: Regulator,
    interval: Duration,
    queue: f64,
    second: u64,
    start: Instant,
    random: StdRng,
}

#[derive(Debug, Default)]
struct Outcome {
    credited: f64,
    rejected: f64,
    hashed: f64,
    shares: f64,
    changes: u32,
}

impl Node {
    fn new() -> Self {
        Self {
            workers: Vec::new(),
            regulator: Regulator::new(1, LONGEST),
            interval: Duration::ZERO,
            queue: 0.0,
            second: 0,
            start: Instant::now(),
            random: StdRng::seed_from_u64(11),
        }
    }

    fn now(&self) -> Instant {
        self.start + Duration::from_secs(self.second)
    }

    /// Adds workers with a third to three times this hashrate, at the pool's default starting
    /// difficulty.
    fn connect(&mut self, count: usize, hashes_per_s: f64, is_fixed: bool) {
        for _ in 0..count {
            let mut vardiff = Vardiff::new(TARGET, START, is_fixed, self.now());
            self.workers.push(Worker {
                job_difficulty: vardiff.next_job(self.interval, self.now()),
                hashes_per_s: hashes_per_s * 3_f64.powf(self.random.random_range(-1.0..1.0)),
                vardiff,
            });
        }
    }

    fn run(&mut self, seconds: u64) -> Outcome {
        let mut outcome = Outcome::default();
        for _ in 0..seconds {
            self.mine(&mut outcome);
            self.second += 1;
            let now = self.now();
            let has_job = self.second.is_multiple_of(JOB_EVERY_S);
            let demands = self.workers.iter_mut().flat_map(|it| it.vardiff.demand(now));
            let interval = self.regulator.decide(&Vec::from_iter(demands), 1.0);
            outcome.changes += u32::from(interval != self.interval);
            self.interval = interval;
            for worker in self.workers.iter_mut().filter(|_| has_job) {
                worker.vardiff.tick(now);
                worker.job_difficulty = worker.vardiff.next_job(interval, now);
            }
        }
        outcome
    }

    fn mine(&mut self, outcome: &mut Outcome) {
        let now = self.now();
        let mut room = QUEUE_MAX + CAPACITY_PER_S - self.queue;
        for worker in &mut self.workers {
            let difficulty = worker.job_difficulty;
            let mean_s = difficulty as f64 / worker.hashes_per_s;
            let mut gap_s = || -mean_s * (1.0 - self.random.random::<f64>()).ln();
            let mut at_s = gap_s();
            while at_s < 1.0 {
                let at = now + Duration::from_secs_f64(at_s);
                if room >= 1.0 {
                    (room, self.queue) = (room - 1.0, self.queue + 1.0);
                    worker.vardiff.record(difficulty, at);
                    outcome.credited += difficulty as f64;
                    outcome.shares += 1.0;
                } else {
                    worker.vardiff.hold(at);
                    outcome.rejected += difficulty as f64;
                }
                at_s += gap_s();
            }
            outcome.hashed += worker.hashes_per_s;
        }
        let verified = self.queue.min(CAPACITY_PER_S);
        self.queue -= verified;
        let took_s = verified / CAPACITY_PER_S;
        self.regulator.note_hashes(verified as u64, took_s);
    }
}

#[test]
fn five_times_too_many_workers_lose_no_work_after_half_a_minute() {
    for (hashes_per_s, is_fixed) in [(2e3, false), (2e4, false), (2e3, true), (2e4, true)] {
        let mut node = Node::new();
        node.connect(5_000, hashes_per_s, is_fixed);
        node.run(30);
        let outcome = node.run(600);
        let case = format!("{hashes_per_s} H/s, fixed: {is_fixed}: {outcome:?}");
        assert!(outcome.rejected < 0.001 * outcome.credited, "{case}");
        assert!((outcome.credited / outcome.hashed - 1.0).abs() < 0.03, "{case}");

        let steady = node.run(600);
        let utilization = steady.shares / 600.0 / CAPACITY_PER_S;
        assert!((0.3..0.6).contains(&utilization), "{case}: {utilization}");
        assert!(steady.changes <= 2, "{case}: {steady:?}");
    }
}

#[test]
fn failover_fits_the_headroom_and_interval_resets_afterwards() {
    let mut node = Node::new();
    node.connect(3_000, 2e3, false);
    node.run(300);
    node.connect(1_500, 2e3, false);
    assert!(node.run(60).rejected == 0.0);
    node.workers.truncate(200);
    let relaxed = node.run(120);
    assert_eq!((node.interval, relaxed.changes), (Duration::ZERO, 1));
}

#[test]
fn only_the_fast_worker_with_low_fixed_difficulty_is_raised() {
    let mut node = Node::new();
    node.connect(100, 2e3, false);
    node.connect(1, 3e7, true);
    node.run(30);
    let outcome = node.run(300);
    assert!(outcome.rejected == 0.0, "{outcome:?}");
    let (fast, others) = node.workers.split_last().unwrap();
    assert!(fast.job_difficulty > 10 * START && fast.vardiff.difficulty() == START);
    assert!(others.iter().all(|it| it.job_difficulty == it.vardiff.difficulty()));
}

#[test]
fn idle_sessions_stop_counting_as_load() {
    let mut node = Node::new();
    node.connect(100, 2e3, false);
    node.connect(5_000, 1e-9, false);
    node.run(10);
    assert!(node.interval > Duration::from_secs(30));
    node.run(600);
    assert_eq!(node.interval, Duration::ZERO);
}

#[test]
fn unverified_shares_have_bounded_effect_and_are_not_stored() {
    let mut regulator = Regulator::new(1, LONGEST);
    regulator.note_hashes(100, 1.0);
    let lie = Demand { wanted_per_s: 0.2, expected_per_s: 0.001, shares: u32::MAX };
    assert_eq!(regulator.decide(&[lie; 1_000], 1.0), LONGEST);
}
