use std::sync::Arc;

use parking_lot::Mutex;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::time::{Instant, timeout};

use super::*;

/// The promised limit, less the time that a connection takes to close.
const RELEASE_WITHIN: Duration = Duration::from_secs(12);
const HOUR: Duration = Duration::from_secs(3_600);

/// A monitored node whose checks the test controls.
struct Node {
    availability: Availability,
    has_leader: watch::Sender<bool>,
    jobs: Arc<Mutex<Result<(), String>>>,
}

impl Node {
    /// Without a leader, the commit check waits for one for up to `check_timeout`.
    async fn serving(check_timeout: Duration) -> Self {
        let availability = Availability::new();
        let has_leader = watch::Sender::new(true);
        let jobs = Arc::new(Mutex::new(Ok(())));
        let node = Self {
            availability: availability.clone(),
            has_leader: has_leader.clone(),
            jobs: jobs.clone(),
        };
        let check_commit = move || {
            let mut has_leader = has_leader.subscribe();
            async move {
                let waited = timeout(check_timeout, has_leader.wait_for(|has| *has)).await;
                waited.map(drop).map_err(|_| "no leader".to_owned())
            }
        };
        tokio::spawn(
            async move { availability.monitor(check_commit, || jobs.lock().clone()).await },
        );
        assert!(node.availability.current().is_err(), "available before any check");
        node.availability.until_available().await;
        node
    }

    async fn released_within(&self, limit: Duration) -> Option<Unavailable> {
        timeout(limit, self.availability.until_unavailable()).await.ok()
    }

    async fn is_admitting_within(&self, limit: Duration) -> bool {
        timeout(limit, self.availability.until_available()).await.is_ok()
    }
}

#[tokio::test(start_paused = true)]
async fn objection_releases_miners_without_a_grace_period() {
    let node = Node::serving(HOUR).await;
    node.availability.set_objection(Some("above its cap".to_owned()));
    let expected = Unavailable::CannotCommit("above its cap".to_owned());
    assert_eq!(node.released_within(Duration::ZERO).await, Some(expected));
    assert!(!node.is_admitting_within(RELEASE_WITHIN).await);
    node.availability.set_objection(None);
    assert!(node.is_admitting_within(Duration::ZERO).await);
}

#[tokio::test(start_paused = true)]
async fn elections_release_nobody_and_longer_outages_release_everybody() {
    let seed = std::env::var("SEED").map_or(47, |seed| seed.parse().unwrap());
    println!("SEED={seed}");
    let mut random = StdRng::seed_from_u64(seed);
    let mut up_to_ms = |ms: u64| Duration::from_millis(random.random_range(0..ms));
    for check_timeout in [Duration::ZERO, Duration::from_secs(5), HOUR] {
        let node = Node::serving(check_timeout).await;
        for _ in 0..50 {
            node.has_leader.send_replace(false);
            assert_eq!(node.released_within(up_to_ms(8_000)).await, None);
            node.has_leader.send_replace(true);
            assert_eq!(node.released_within(2 * TICK + up_to_ms(3_000)).await, None);

            node.has_leader.send_replace(false);
            let reason = node.released_within(RELEASE_WITHIN).await;
            assert!(matches!(reason, Some(Unavailable::CannotCommit(_))), "{reason:?}");
            assert!(!node.is_admitting_within(up_to_ms(30_000)).await);
            node.has_leader.send_replace(true);
            assert!(node.is_admitting_within(Duration::from_secs(1)).await);
            assert_eq!(node.released_within(up_to_ms(3_000)).await, None);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn slow_commits_are_reported_long_before_the_release_and_not_during_an_outage() {
    let node = Node::serving(HOUR).await;
    let availability = &node.availability;
    for _ in 0..100 {
        availability.record_batch_proposed();
        sleep(Duration::from_millis(800)).await;
        assert!(!availability.is_slow_to_commit(), "a distant node is healthy");
        availability.record_batch_stored();
    }

    availability.record_batch_proposed();
    sleep(Duration::from_secs(2)).await;
    availability.record_batch_stored();
    sleep(SLOW_COMMIT_HOLD / 2).await;
    assert!(availability.is_slow_to_commit());
    sleep(SLOW_COMMIT_HOLD).await;
    assert!(!availability.is_slow_to_commit());

    node.has_leader.send_replace(false);
    assert_eq!(node.released_within(Duration::from_secs(3)).await, None);
    assert!(availability.is_slow_to_commit());
    sleep(RELEASE_WITHIN + SLOW_COMMIT_HOLD).await;
    assert!(!availability.is_slow_to_commit());
}

#[tokio::test(start_paused = true)]
async fn outdated_jobs_release_miners_unless_they_recover_soon() {
    let node = Node::serving(HOUR).await;
    *node.jobs.lock() = Err("212 heights behind".to_owned());
    assert_eq!(node.released_within(JOBS_GRACE - 2 * TICK).await, None);
    *node.jobs.lock() = Ok(());
    assert_eq!(node.released_within(Duration::from_secs(60)).await, None);

    *node.jobs.lock() = Err("212 heights behind".to_owned());
    let reason = node.released_within(RELEASE_WITHIN).await.unwrap();
    assert_eq!(reason.to_string(), "no current jobs: 212 heights behind");
    assert!(!node.is_admitting_within(Duration::from_secs(60)).await);
    *node.jobs.lock() = Ok(());
    assert!(node.is_admitting_within(Duration::from_secs(1)).await);
}

#[tokio::test(start_paused = true)]
async fn slow_batches_release_nobody_and_failing_ones_release_everybody() {
    let node = Node::serving(HOUR).await;
    for _ in 0..20 {
        node.availability.record_batch_proposed();
        assert_eq!(node.released_within(Duration::from_secs(9)).await, None);
        node.availability.record_batch_stored();
    }
    assert_eq!(node.released_within(Duration::from_secs(60)).await, None);
    for _ in 0..RELEASE_WITHIN.as_secs() {
        node.availability.record_batch_proposed();
        sleep(Duration::from_secs(1)).await;
    }
    assert!(!node.is_admitting_within(Duration::from_secs(60)).await);
}

#[tokio::test(start_paused = true)]
async fn distant_node_can_commit_without_jobs_but_not_without_a_leader() {
    let (availability, has_leader) = (Availability::new(), Mutex::new(true));
    let check_commit = || async {
        sleep(Duration::from_millis(1_500)).await;
        has_leader.lock().then_some(()).ok_or_else(|| "no leader".to_owned())
    };
    let probes = async {
        sleep(Duration::from_secs(4)).await;
        for _ in 0..100 {
            assert_eq!(availability.can_commit(), Ok(()));
            sleep(TICK).await;
        }
        *has_leader.lock() = false;
        sleep(RELEASE_WITHIN).await;
        assert_eq!(availability.can_commit(), Err("no leader".to_owned()));
    };
    tokio::select! {
        () = availability.monitor(check_commit, || Err("no template".to_owned())) => {}
        () = probes => {}
    }
}

#[tokio::test(start_paused = true)]
async fn a_stall_of_the_process_releases_nobody() {
    let node = Node::serving(HOUR).await;
    node.has_leader.send_replace(false);
    tokio::time::advance(HOUR).await;
    assert_eq!(node.released_within(Duration::from_secs(5)).await, None);
}

#[tokio::test(start_paused = true)]
async fn a_node_that_is_catching_up_admits_miners_only_once_it_is_current() {
    // The leader writes 100 entries per second and is 12,000 ahead. This node applies 400.
    let started = Instant::now();
    let leader_index = move || 12_000 + started.elapsed().as_millis() / 10;
    let applied_at = move |index: u128| started + Duration::from_micros(index as u64 * 2_500);
    let check_commit = move || async move {
        let applied = tokio::time::sleep_until(applied_at(leader_index()));
        timeout(Duration::from_secs(5), applied).await.map_err(|_| "behind".to_owned())
    };
    let availability = Availability::new();
    tokio::select! {
        () = availability.monitor(check_commit, || Ok(())) => {}
        () = availability.until_available() => {}
    }
    let share_wait = applied_at(leader_index()).saturating_duration_since(Instant::now());
    assert!(share_wait < Duration::from_millis(400), "{share_wait:?}");
}
