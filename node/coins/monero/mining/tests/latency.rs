//! How soon a block becomes a job, on a paused clock.

use std::sync::Arc;
use std::time::Duration;

use raftpool_monero_chain::Daemon;
use raftpool_testkit::DEADLINE;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use crate::fakes::FakeDaemon;
use crate::harness::Pool;

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A node that polls its own daemon and those of other nodes.
struct Node {
    pool: Pool,
    own: Arc<FakeDaemon>,
    borrowed: Vec<Arc<FakeDaemon>>,
    _polling: JoinSet<()>,
}

impl Node {
    async fn start(lenders: usize) -> Self {
        let pool = Pool::start_with(|config, _| config.is_simulated = true).await;
        let own = pool.daemons[0].clone();
        let names = (2..).zip(["two", "three", "four", "five"]).take(lenders);
        let borrowed = Vec::from_iter(names.map(|(id, name)| FakeDaemon::lent_by(name, Some(id))));
        let all = [&own].into_iter().chain(&borrowed);
        pool.set.set_members(all.map(|fake| Daemon::new(fake.clone())).collect());
        let set = pool.set.clone();
        let mut polling = JoinSet::new();
        polling.spawn(async move { set.run(POLL_INTERVAL).await });
        sleep(Duration::from_secs(1)).await;
        Self { pool, own, borrowed, _polling: polling }
    }

    async fn time_until_job(&self, height: u64) -> Duration {
        let start = Instant::now();
        while self.pool.feed.template().is_none_or(|template| template.height != height) {
            assert!(start.elapsed() < DEADLINE, "no job for height {height}");
            sleep(Duration::from_millis(1)).await;
        }
        start.elapsed()
    }
}

#[tokio::test(start_paused = true)]
async fn job_follows_two_other_nodes_within_half_a_second_while_the_own_daemon_is_late() {
    for (lenders, is_busy, gap_ms) in [(2, true, 300), (2, true, 0), (2, false, 0), (4, true, 0)] {
        for phase_ms in (10..1_600).step_by(150) {
            let node = Node::start(lenders).await;
            sleep(Duration::from_millis(phase_ms)).await;
            node.own.chain.lock().is_busy = is_busy;
            node.borrowed[0].chain.lock().grow();
            sleep(Duration::from_millis(gap_ms)).await;
            node.borrowed[1].chain.lock().grow();
            let delay = node.time_until_job(2).await;
            let case = (lenders, is_busy, gap_ms, phase_ms);
            assert!(delay <= Duration::from_millis(500), "{delay:?} in {case:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn block_of_the_own_daemon_becomes_a_job_at_the_next_poll() {
    let node = Node::start(2).await;
    for height in 2..20 {
        node.own.chain.lock().hides_height = height > 10;
        sleep(Duration::from_millis(37 * height)).await;
        node.own.chain.lock().grow();
        let delay = node.time_until_job(height).await;
        assert!(delay <= POLL_INTERVAL + Duration::from_millis(2), "{delay:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn idle_node_reads_each_status_about_once_a_second() {
    let node = Node::start(2).await;
    let daemons = [&node.own, &node.borrowed[0], &node.borrowed[1]];
    for daemon in daemons {
        daemon.chain.lock().info_calls = 0;
    }
    sleep(Duration::from_secs(20)).await;
    let calls = daemons.map(|daemon| daemon.chain.lock().info_calls);
    assert!(calls.iter().all(|calls| (19..=26).contains(calls)), "{calls:?}");
}
