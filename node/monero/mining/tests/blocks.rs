//! Tests for the submission of found blocks.

use raftpool_ledger::cluster;
use raftpool_ledger::view::LedgerView;
use raftpool_testkit::eventually;

use crate::fakes::BASE_REWARD;
use crate::harness::{Pool, assert_rejected};

const SUBMISSIONS: &str = "raftpool_stratum_block_submissions_total";

#[tokio::test]
async fn block_is_retried_on_all_daemons_and_recorded_by_id() {
    let pool = Pool::start().await;
    pool.grow(|chain| {
        chain.difficulty = 4;
        chain.fees = 1_000;
        chain.lost_submissions = 2;
    })
    .await;
    let mut miner = pool.connect(4).await.unwrap();
    let (mut blob, share) = (miner.job().blob.clone(), miner.find_share().await.unwrap());
    miner.submit(&share).await.unwrap();
    // The next job is published without a poll.
    eventually("the next template arrives", || pool.feed.template().unwrap().height == 3).await;
    assert_eq!(pool.metric(SUBMISSIONS, "failed"), 2);
    assert_eq!(pool.metric(SUBMISSIONS, "accepted"), 1);
    blob[39..43].copy_from_slice(&share.nonce);
    for daemon in &pool.daemons {
        let chain = daemon.chain.lock();
        assert_eq!(chain.submitted[0].serialize_hashable(), blob);
        let id = chain.ids[2];
        let recorded = cluster::read(&*pool.cluster, |state| LedgerView::new(state).block(&id));
        let recorded = recorded.unwrap().unwrap();
        assert_eq!(recorded.height, 2);
        assert_eq!(recorded.expected_atomic, BASE_REWARD);
    }
}

#[tokio::test]
async fn sibling_of_tip_is_submitted_and_older_block_is_stale() {
    let pool = Pool::start().await;
    pool.grow(|chain| chain.difficulty = 4).await;
    let mut miner = pool.connect(4).await.unwrap();
    let sibling = miner.find_share().await.unwrap();
    let older = miner.find_share().await.unwrap();
    pool.grow(|_| {}).await;
    miner.submit(&sibling).await.unwrap();
    eventually("the block is counted", || pool.metric(SUBMISSIONS, "not_in_main_chain") == 1).await;
    assert_eq!(pool.metric(SUBMISSIONS, "accepted"), 0);
    pool.grow(|_| {}).await;
    assert_rejected(miner.submit(&older).await, "stale share");
    assert_eq!(pool.daemons[0].chain.lock().submitted.len(), 1);
}

/// Starts a pool and finds a block, whose first `rejections` submissions each daemon rejects.
async fn with_rejected_block(rejections: u32) -> Pool {
    let pool = Pool::start().await;
    pool.grow(|chain| {
        chain.difficulty = 4;
        chain.rejected_submissions = rejections;
    })
    .await;
    let mut miner = pool.connect(4).await.unwrap();
    let share = miner.find_share().await.unwrap();
    miner.submit(&share).await.unwrap();
    pool
}

#[tokio::test]
async fn rejected_block_is_retried_while_tip_is_unchanged() {
    let pool = with_rejected_block(2).await;
    let count = |outcome| pool.metric(SUBMISSIONS, outcome);
    eventually("the block is submitted", || count("accepted") + count("refused") == 1).await;
    assert_eq!((count("refused_for_now"), count("accepted")), (2, 1));
    assert_eq!(pool.daemons[0].chain.lock().ids.len(), 3);
}

#[tokio::test]
async fn block_retries_stop_when_tip_changes() {
    let pool = with_rejected_block(u32::MAX).await;
    let count = |outcome| pool.metric(SUBMISSIONS, outcome);
    eventually("the block is submitted again", || count("refused_for_now") >= 2).await;
    assert_eq!(count("refused"), 0);
    pool.grow(|_| {}).await;
    eventually("the block is rejected", || count("refused") == 1).await;
    assert_eq!(count("accepted"), 0);
}
