//! Tests for the submission of found blocks.

use raftpool_ledger::cluster;
use raftpool_ledger::view::LedgerView;
use raftpool_stratum::StratumConfig;
use raftpool_testkit::eventually;
use serde_json::json;

use crate::fakes::BASE_REWARD;
use crate::harness::{MINER, Pool, assert_error, assert_rejected};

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

#[tokio::test]
async fn block_overtakes_a_full_queue_unless_its_miner_has_lied() {
    // With each of these limits, one share is being hashed, three wait, and the fifth is rejected.
    let limits: [fn(&mut StratumConfig); 2] = [
        |config| config.limits.shares_in_flight_per_connection = 4,
        |config| config.limits.verification_queue_max = 3,
    ];
    for (limit, has_lied) in limits.into_iter().flat_map(|limit| [(limit, false), (limit, true)]) {
        let pool = Pool::start_with(|config, _| {
            config.section.verifier_threads = 1;
            limit(config);
        })
        .await;
        let mut socket = pool.socket().await;
        let login = socket.call("login", json!({"login": format!("{MINER}.rig+1")})).await;
        let share = |nonce: u8, result: Option<String>| {
            let job_id = &login["result"]["job"]["job_id"];
            let params =
                json!({"job_id": job_id, "nonce": hex::encode([nonce; 4]), "result": result});
            json!({"id": nonce, "method": "submit", "params": params}).to_string()
        };
        let claim = |nonce| share(nonce, Some(hex::encode([0; 32])));
        if has_lied {
            assert_error(&socket.request(&claim(8)).await, "wrong result");
        }
        pool.hasher.0.lock().recorded.insert(vec![9; 4], [0; 32]);
        pool.hasher.0.lock().is_paused = true;
        socket.send(&share(1, None)).await;
        eventually("the hasher is busy", || pool.hasher.0.lock().nonces.contains(&vec![1; 4]))
            .await;
        for line in [share(2, None), share(3, None), share(4, None), claim(9)] {
            socket.send(&line).await;
        }
        let rejected = socket.request(&share(5, None)).await;
        pool.hasher.resume();
        assert_error(&rejected, "not checked");
        assert_eq!(rejected["id"], if has_lied { 9 } else { 5 });
        if !has_lied {
            eventually("the block is submitted", || pool.metric(SUBMISSIONS, "accepted") == 1)
                .await;
            assert_eq!(pool.hasher.0.lock().nonces[1], [9; 4]);
        }
    }
}
