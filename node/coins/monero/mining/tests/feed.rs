//! Tests for publishing and withdrawing jobs.

use raftpool_monero_chain::TemplateError;
use raftpool_monero_mining::FeedStatus;
use raftpool_monero_mining::miner::{Miner, MinerError};
use raftpool_testkit::eventually;

use crate::fakes::BASE_REWARD;
use crate::harness::{Pool, advance_clock, assert_rejected};

const STOPPED: &str = "raftpool_monero_jobs_stopped";

/// Asserts that the miner is disconnected and that logins are rejected, both with `reason`.
async fn assert_stopped(pool: &Pool, mut miner: Miner, label: &str, reason: &str) {
    let error = loop {
        if let Err(error) = miner.next_job().await {
            break error;
        }
    };
    let is_explained = matches!(&error, MinerError::Disconnected(text) if text.contains(reason));
    assert!(is_explained, "{error}");
    assert_rejected(pool.connect(4).await, reason);
    assert_eq!(pool.metric(STOPPED, label), 1);
    assert!(pool.feed.template().is_none());
}

async fn assert_recovered(pool: &Pool, label: &str) {
    eventually("mining resumes", || pool.feed.status().is_mining()).await;
    assert_eq!(pool.metric(STOPPED, label), 0);
    pool.connect(4).await.unwrap();
}

async fn skip_until_stopped(pool: &Pool) {
    for _ in 0..20 {
        if !pool.feed.status().is_mining() {
            return;
        }
        advance_clock(5).await;
        // Lets the timers that are now due fire.
        tokio::time::sleep(std::time::Duration::from_millis(2)).await;
    }
    panic!("jobs were not withdrawn");
}

#[tokio::test]
async fn fork_stops_jobs_despite_outdated_daemon() {
    let pool = Pool::start().await;
    let miner = pool.connect(4).await.unwrap();
    pool.daemons[0].chain.lock().major_version = 17;
    pool.change(|chain| chain.grow()).await;
    assert_stopped(&pool, miner, "unsupported_fork", "does not support").await;
    let fork = TemplateError::UnsupportedFork { major_version: 17 };
    assert_eq!(pool.feed.status(), FeedStatus::Unsupported(fork));
    pool.change(|chain| chain.major_version = 16).await;
    assert_recovered(&pool, "unsupported_fork").await;
    assert!(include_str!("../../../../../ops/prometheus/raftpool.rules.yml").contains(STOPPED));
}

#[tokio::test]
async fn jobs_stop_when_all_daemons_have_unknown_layout() {
    let pool = Pool::start().await;
    let miner = pool.connect(4).await.unwrap();
    pool.daemons[0].chain.lock().has_longer_hashing_blob = true;
    pool.grow(|_| {}).await;
    pool.daemons[1].chain.lock().has_longer_hashing_blob = true;
    pool.change(|chain| chain.grow()).await;
    assert_stopped(&pool, miner, "unknown_layout", "does not support").await;
    pool.daemons[1].chain.lock().has_longer_hashing_blob = false;
    assert_recovered(&pool, "unknown_layout").await;
}

#[tokio::test]
async fn jobs_stop_only_after_long_daemon_outage() {
    let pool = Pool::start().await;
    let mut miner = pool.connect(4).await.unwrap();
    pool.change(|chain| chain.is_down = true).await;
    miner.mine_share().await.unwrap();
    skip_until_stopped(&pool).await;
    assert_stopped(&pool, miner, "no_daemon", "lost contact").await;
    pool.daemons[1].chain.lock().is_down = false;
    pool.set.poll().await;
    assert_recovered(&pool, "no_daemon").await;
}

#[tokio::test]
async fn jobs_stop_while_shares_cannot_be_verified() {
    let pool = Pool::start().await;
    let miner = pool.connect(4).await.unwrap();
    pool.hasher.0.lock().is_down = true;
    pool.grow(|_| {}).await;
    skip_until_stopped(&pool).await;
    assert_stopped(&pool, miner, "hasher", "cannot verify").await;
    pool.hasher.0.lock().is_down = false;
    assert_recovered(&pool, "hasher").await;
}

#[tokio::test]
async fn job_refreshes_for_new_fees_but_not_from_lagging_daemon() {
    let pool = Pool::start_with(|config, _| config.limits.job_refresh_ms = 20).await;
    pool.change(|chain| chain.fees = 7).await;
    eventually("the reward changes", || {
        pool.feed.template().unwrap().reward_atomic == BASE_REWARD + 7
    })
    .await;
    pool.daemons[1].chain.lock().grow();
    pool.set.poll().await;
    eventually("the height changes", || pool.feed.template().unwrap().height == 2).await;
    pool.daemons[1].chain.lock().is_down = true;
    eventually("the template ages", || pool.feed.template_age().unwrap().as_millis() > 100).await;
    assert_eq!(pool.feed.template().unwrap().height, 2);
}
