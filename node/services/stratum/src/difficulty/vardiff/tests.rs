use super::*;

const TARGET: VardiffTarget =
    VardiffTarget { interval_ms: 5_000, minimum: 10, maximum: 1_000_000_000 };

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
fn only_a_busy_node_replaces_a_job_for_a_longer_interval() {
    let (mut vardiff, now) = started(100);
    let shortest_interval = Duration::from_secs(20);
    let calm = Decision { shortest_interval, ..Decision::default() };
    let busy = Decision { is_busy: true, ..calm };
    assert!(!vardiff.follow(&calm) && vardiff.follow(&busy));
    assert_eq!(vardiff.next_job(shortest_interval, u64::MAX, now), 400);
    assert!(!vardiff.follow(&busy) && !vardiff.follow(&Decision::default()));
}

#[test]
fn neither_load_nor_floor_exceeds_the_limit_of_the_job() {
    let now = Instant::now();
    let mut vardiff = Vardiff::new(TARGET, 100, false, now);
    vardiff.start_regulated(Origin::Guessed, 0);
    let shortest_interval = Duration::from_secs(300);
    assert_eq!(vardiff.next_job(shortest_interval, 1_000, now), 1_000);
    let floor = u64::MAX;
    assert!(!vardiff.follow(&Decision {
        shortest_interval,
        floor,
        is_busy: true,
        relief: Duration::ZERO
    }));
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
