use figures::Figures;
use ours::Ours;
use simulation::{JOB_S, Worker};

use super::*;

#[path = "../../../benches/vardiff/figures.rs"]
mod figures;
#[path = "../../../benches/vardiff/ours.rs"]
mod ours;
#[path = "../../../benches/vardiff/simulation.rs"]
mod simulation;

const TARGET: VardiffTarget =
    VardiffTarget { interval_ms: 5_000, minimum: 10, maximum: 1_000_000_000 };

/// Creates a worker with 1,000 hashes per second, whose ideal difficulty is 5,000.
fn worker(seed: u64, start: u64) -> Worker<Ours> {
    println!("seed {seed}");
    Worker::new(Ours::new(5.0, start as f64), 1_000.0, seed)
}

fn run(worker: &mut Worker<Ours>, hashes_per_s: f64, time_s: u32) {
    worker.hashes_per_s = hashes_per_s;
    worker.run_until(worker.now_s + f64::from(time_s));
}

/// Creates a session that has just been sent its first job.
fn started(difficulty: u64) -> (Vardiff, Instant) {
    let now = Instant::now();
    let mut vardiff = Vardiff::new(TARGET, difficulty, false, now);
    vardiff.applied(now);
    (vardiff, now)
}

/// Creates a session that has settled at difficulty 1,000, with one share every five seconds.
fn settled() -> (Vardiff, Instant) {
    let (mut vardiff, mut now) = started(1_000);
    for _ in 0..200 {
        now += Duration::from_secs(5);
        vardiff.record(1_000, now);
        vardiff.applied(now);
    }
    assert_eq!(vardiff.difficulty(), 1_000);
    (vardiff, now)
}

/// A small change can degrade the algorithm without failing any other test. The bounds allow for
/// randomness; `cargo bench --bench vardiff` prints the actual figures.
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

#[test]
fn settled_idle_worker_is_lowered_after_about_a_minute() {
    let (mut vardiff, now) = settled();
    assert!(!vardiff.tick(now + Duration::from_secs(40)));
    assert!(vardiff.tick(now + Duration::from_secs(55)));
    assert_eq!(vardiff.difficulty(), 125);
}

#[test]
fn burst_of_delayed_shares_does_not_raise_difficulty() {
    let (mut vardiff, mut now) = settled();
    now += Duration::from_secs(30);
    for _ in 0..6 {
        now += Duration::from_millis(1);
        vardiff.record(1_000, now);
    }
    for _ in 0..20 {
        now += Duration::from_secs(5);
        vardiff.record(1_000, now);
    }
    assert_eq!(vardiff.difficulty(), 1_000);
}

#[test]
fn easier_jobs_give_the_same_hashrate_estimate() {
    let (mut vardiff, mut now) = settled();
    for _ in 0..100 {
        vardiff.applied(now);
        for _ in 0..10 {
            now += Duration::from_millis(500);
            vardiff.record(100, now);
        }
    }
    assert_eq!(vardiff.difficulty(), 1_000);
}

#[test]
fn late_easy_shares_do_not_cause_a_second_rise() {
    let (mut vardiff, mut now) = started(100);
    let mut send = |vardiff: &mut Vardiff, count| {
        for _ in 0..count {
            now += Duration::from_millis(78);
            vardiff.record(100, now);
        }
        vardiff.applied(now);
        vardiff.difficulty()
    };
    let risen = send(&mut vardiff, 50);
    assert!((2_000..=6_400).contains(&risen), "{risen}");
    // The miner takes ten seconds to switch to its new job.
    let later = send(&mut vardiff, 128);
    assert!((2_000..10_000).contains(&later), "{later}");
}

#[test]
fn share_for_a_much_harder_job_counts_as_one() {
    let (mut vardiff, mut now) = settled();
    while vardiff.difficulty() > TARGET.minimum {
        now += Duration::from_secs(5);
        vardiff.tick(now);
        vardiff.applied(now);
    }
    vardiff.record(1_000, now);
    assert_eq!(vardiff.difficulty(), TARGET.minimum);
}

#[test]
fn idle_worker_is_lowered_to_the_minimum() {
    let mut now = Instant::now();
    let mut vardiff = Vardiff::new(TARGET, 100_000, false, now);
    assert!(!vardiff.tick(now + Duration::from_secs(3_600)), "no job was sent yet");
    vardiff.applied(now);
    assert!(!vardiff.tick(now + Duration::from_secs(20)));
    for _ in 0..100 {
        now += Duration::from_secs(24);
        vardiff.tick(now);
        vardiff.applied(now);
    }
    assert_eq!(vardiff.difficulty(), TARGET.minimum);
}

#[test]
fn a_fixed_difficulty_never_moves_but_is_bounded() {
    let now = Instant::now();
    let mut vardiff = Vardiff::new(TARGET, 1, true, now);
    vardiff.applied(now);
    for _ in 0..1_000 {
        vardiff.record(10, now);
    }
    assert!(!vardiff.tick(now + Duration::from_secs(3_600)));
    assert_eq!(vardiff.difficulty(), TARGET.minimum);
}

#[test]
fn a_change_of_load_outdates_the_job_until_the_next_one() {
    let (mut vardiff, now) = started(100);
    let shortest = Duration::from_secs(20);
    assert!(!vardiff.is_outdated(Duration::ZERO) && vardiff.is_outdated(shortest));
    assert_eq!(vardiff.next_job(shortest, now), 400);
    assert!(vardiff.is_outdated(Duration::ZERO) && !vardiff.is_outdated(shortest));
}

#[test]
fn no_further_change_until_the_last_one_is_sent() {
    let (mut vardiff, now) = started(100);
    for step in 1..=50 {
        vardiff.record(100, now + Duration::from_millis(step));
    }
    assert_eq!(vardiff.difficulty(), 6_400, "one bounded step, however many shares came");
}

#[test]
fn unprocessed_shares_do_not_lower_difficulty() {
    let (mut vardiff, mut now) = started(100_000);
    for _ in 0..100 {
        now += Duration::from_secs(10);
        vardiff.applied(now);
        vardiff.hold(now);
        assert!(!vardiff.tick(now));
    }
    // They also do not count as a long gap before the next processed share.
    vardiff.record(100_000, now + Duration::from_secs(1));
    assert_eq!(vardiff.difficulty(), 100_000);
}
