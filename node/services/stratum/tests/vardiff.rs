//! Simulates workers under Raftpool's vardiff and under the algorithms of other pools.
//!
//! The simulation does not model network latency, proxies with many devices, or stale shares.
//! Raftpool's constants were tuned with it and the other pools' were not, which favours Raftpool.

mod figures;
mod ours;
mod rules;
mod simulation;

use raftpool_testkit::{seed, setting};

use figures::Figures;
use ours::Ours;
use rules::{Ckpool, Miningcore, Nomp};
use simulation::{JOB_S, Worker};

/// Maximum factor by which another algorithm may be better.
const BETTER_MAX: f64 = 1.2;
/// ckpool changes a steady worker's difficulty less often, but takes at least this long to follow a
/// worker that becomes ten times slower.
const CKPOOL_SLOWER_S_MIN: f64 = 1_200.0;

/// A metric of the comparison; lower is better.
type Column = (&'static str, fn(&Figures) -> f64);

const COLUMNS: [Column; 7] = [
    ("changes an hour", |one| one.changes_per_hour),
    // Shares may be too rare as well as too frequent.
    ("gap", |one| one.gap.max(1.0 / one.gap)),
    ("deviation", |one| one.deviation),
    ("shares of a start that is too low", |one| one.ramp_shares),
    ("seconds after a start that is too high", |one| one.recovery_s),
    ("seconds until ten times as fast", |one| one.faster_s),
    ("seconds until ten times as slow", |one| one.slower_s),
];

/// Checks the documented claim, in every metric except that ckpool changes a steady worker's
/// difficulty less often. The published figures use 400 workers.
#[test]
fn no_other_algorithm_is_better_by_more_than_a_fifth() {
    let seed = seed(1);
    let workers = setting("RAFTPOOL_TEST_WORKERS", 100);
    let mut beaten = Vec::new();
    for target_s in [5.0, 10.0, 30.0] {
        let ours = Figures::measure(Ours::new, target_s, seed, workers);
        let peers = [
            ("ckpool", Figures::measure(Ckpool::new, target_s, seed, workers)),
            ("Miningcore", Figures::measure(Miningcore::new, target_s, seed, workers)),
            ("NOMP", Figures::measure(Nomp::new, target_s, seed, workers)),
        ];
        println!("{target_s} s, Raftpool: {ours:.2?}");
        for (name, peer) in &peers {
            println!("{target_s} s, {name}: {peer:.2?}");
            for (column, figure) in COLUMNS {
                let own = figure(&ours);
                let other = figure(peer);
                let is_explained = *name == "ckpool"
                    && column == "changes an hour"
                    && peer.slower_s > CKPOOL_SLOWER_S_MIN.max(BETTER_MAX * ours.slower_s);
                if own > BETTER_MAX * other && !is_explained {
                    beaten.push(format!("{target_s} s, {name}, {column}: {own:.2} > {other:.2}"));
                }
            }
        }
    }
    assert!(beaten.is_empty(), "{beaten:#?}");
}

/// A small change can degrade the algorithm without failing any other test. The bounds allow for
/// randomness.
#[test]
fn simulation_results_stay_within_the_tuned_bounds() {
    for target_s in [5.0, 10.0, 30.0] {
        let figures = Figures::measure(Ours::new, target_s, 7, 30);
        println!("target {target_s} s: {figures:?}");
        assert!(figures.changes_per_hour < 1.0);
        assert!((0.93..1.07).contains(&figures.gap));
        assert!(figures.deviation < 0.25);
        // The algorithm cannot affect the shares that arrive before the next job.
        let first_job = 1_000.0 / target_s * JOB_S / 2.0;
        assert!(figures.ramp_shares < 1.25 * first_job + 40.0);
        assert!(figures.recovery_s < 13.0 * target_s);
        assert!(figures.faster_s < 4.0 * target_s + JOB_S);
        assert!(figures.slower_s < 20.0 * target_s);
    }
}

#[test]
fn a_steady_worker_keeps_its_difficulty() {
    for seed in 1..=20 {
        let mut worker = worker(seed, 5_000);
        run(&mut worker, 1_000.0, 4 * 3_600);
        assert!(worker.changes <= 8, "{} changes in four hours", worker.changes);
        let mean_gap_s = f64::from(4 * 3_600) / worker.shares as f64;
        assert!((3.5..7.0).contains(&mean_gap_s), "{mean_gap_s} s between shares");
    }
}

#[test]
fn bad_starting_difficulty_is_corrected_in_both_directions() {
    for seed in 1..=20 {
        for start in [10, 500_000] {
            let mut worker = worker(seed, start);
            run(&mut worker, 1_000.0, 300);
            let difficulty = worker.difficulty;
            assert!((1_000.0..25_000.0).contains(&difficulty), "from {start} to {difficulty}");
        }
    }
}

#[test]
fn difficulty_follows_hashrate_changes() {
    for seed in 1..=20 {
        let mut worker = worker(seed, 5_000);
        run(&mut worker, 1_000.0, 1_800);
        run(&mut worker, 10_000.0, 300);
        let up = worker.difficulty;
        assert!((20_000.0..125_000.0).contains(&up), "{up}");
        run(&mut worker, 1_000.0, 1_800);
        let down = worker.difficulty;
        assert!((2_000.0..12_500.0).contains(&down), "{down}");
    }
}

/// Creates a worker with 1,000 hashes per second, whose ideal difficulty is 5,000.
fn worker(seed: u64, start: u64) -> Worker<Ours> {
    println!("seed {seed}");
    Worker::new(Ours::new(5.0, start as f64), 1_000.0, seed)
}

fn run(worker: &mut Worker<Ours>, hashes_per_s: f64, time_s: u32) {
    worker.hashes_per_s = hashes_per_s;
    worker.run_until(worker.now_s + f64::from(time_s));
}
