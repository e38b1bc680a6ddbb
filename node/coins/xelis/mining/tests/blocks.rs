//! Shares that meet the block target.

use std::sync::atomic::Ordering;

use raftpool_ledger::command::command::Body;
use raftpool_testkit::{eventually, hide_stalls};
use raftpool_xelis_testkit::*;

#[tokio::test]
async fn block_is_submitted_and_recorded_once() {
    let pool = Pool::start().await;
    let (mut client, job) = miner_on(&pool, 2, "x").await;
    let nonce = client.find_nonce(&job, 2, true, 0);
    assert!(is_accepted(&client.submit(&job.id, nonce).await));
    eventually("it is submitted", || pool.daemon.blocks.lock().len() == 1).await;
    let work = client.work(&job, nonce);
    let header = pool.daemon.blocks.lock()[0].clone();
    assert_eq!(header.block_hash(), work.block_hash());
    assert_eq!((header.miner_work(), header.height), (work, 101));
    let block = pool.read(|view| view.block(&work.block_hash().0)).unwrap();
    assert_eq!((block.miner.as_str(), block.height, block.heights_late), (MINER, 101, 0));
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1, "the share is booked with the block");

    assert_eq!(rejection(&client.submit(&job.id, nonce).await).0, 22);
    assert_eq!(pool.daemon.blocks.lock().len(), 1);
    assert_eq!(pool.totals().blocks, 1);
}

#[tokio::test]
async fn shares_and_blocks_carry_template_reward() {
    let pool = Pool::start().await;
    let mut client = pool.miner(MINER, "x").await;
    let job = client.job.clone().unwrap();
    assert!(is_accepted(&client.submit(&job.id, 1).await));
    let richer = raftpool_xelis_chain::Template {
        miner_reward_atomic: EXPECTED_REWARD_ATOMIC + 1,
        ..template_of(101, 1)
    };
    pool.new_template(richer);
    let job = client_job_at(&mut client, 101, 1).await;
    assert!(is_accepted(&client.submit(&job.id, 2).await));
    let mut rewards = Vec::new();
    for command in pool.cluster.memory.proposals() {
        match command.body {
            Some(Body::CreditShares(batch)) => {
                let shares = batch.shares.iter();
                rewards.extend(shares.map(|share| share.expected_reward_atomic));
            }
            Some(Body::RecordBlock(block)) => {
                rewards.extend(block.share.map(|share| share.expected_reward_atomic));
            }
            _ => {}
        }
    }
    assert_eq!(rewards, [EXPECTED_REWARD_ATOMIC, EXPECTED_REWARD_ATOMIC + 1]);
}

#[tokio::test]
async fn block_is_submitted_before_recording_even_without_quorum() {
    let pool = Pool::configured(|config| config.limits.no_quorum_wait_ms = 200).await;
    let (mut client, job) = miner_on(&pool, 1, "x").await;
    pool.cluster.close();
    let share = client.send_share(&job.id, 7).await;
    eventually("it is submitted", || pool.daemon.blocks.lock().len() == 1).await;
    assert_rejected(&client.response(share).await, 20, "quorum");
    assert_eq!(pool.totals().blocks, 0);
    pool.cluster.open();
    eventually("it is recorded", || pool.totals().blocks == 1).await;
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1);
}

#[tokio::test]
async fn block_recording_is_retried_until_committed() {
    for fault in FAULTS {
        let pool = Pool::start().await;
        let (mut client, job) = miner_on(&pool, 1, "x").await;
        pool.cluster.memory.fail_next(3, fault);
        assert!(is_accepted(&client.submit(&job.id, 7).await), "{fault:?}");
        assert_eq!(pool.totals().blocks, 1, "{fault:?}");
        assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1, "{fault:?}");
    }
}

#[tokio::test]
async fn failed_submission_is_retried() {
    let pool = Pool::start().await;
    let (mut client, job) = miner_on(&pool, 1, "x").await;
    pool.daemon.failures.store(2, Ordering::Relaxed);
    assert!(is_accepted(&client.submit(&job.id, 7).await));
    eventually("it is submitted", || pool.daemon.blocks.lock().len() == 1).await;
    assert_eq!(pool.metric("block_submissions_total", Some("failed")), 2.0);
}

#[tokio::test]
async fn temporarily_rejected_block_is_retried_until_accepted() {
    let pool = Pool::start().await;
    let (mut client, job) = miner_on(&pool, 1, "x").await;
    // The template's daemon restarts without its mempool, and another daemon lags behind.
    let transient_errors = ["NOT_FOUND_ON_DISK", "INVALID_TIPS_NOT_FOUND", "UNSPECIFIED"];
    pool.daemon.rejections.lock().extend(transient_errors);
    assert!(is_accepted(&client.submit(&job.id, 7).await));
    eventually("it is submitted", || pool.daemon.blocks.lock().len() == 1).await;
    let count = |result| pool.metric("block_submissions_total", Some(result));
    assert_eq!((count("refused_for_now"), count("refused")), (3.0, 0.0));

    pool.daemon.rejections.lock().push_back("INVALID_DIFFICULTY");
    assert!(is_accepted(&client.submit(&job.id, 8).await));
    eventually("it is refused for good", || count("refused") == 1.0).await;
    assert_eq!(pool.daemon.blocks.lock().len(), 1);
}

#[tokio::test]
async fn submission_stops_when_stable_height_passes_block() {
    let pool = Pool::start().await;
    let (mut client, job) = miner_on(&pool, 1, "x").await;
    pool.daemon.stable_height.store(101, Ordering::Relaxed);
    pool.daemon.rejections.lock().extend(["UNSPECIFIED"; 1_000]);
    assert!(is_accepted(&client.submit(&job.id, 7).await));
    let count = |result| pool.metric("block_submissions_total", Some(result));
    eventually("it is tried again", || count("refused_for_now") >= 2.0).await;
    assert_eq!(count("given_up"), 0.0);
    pool.daemon.stable_height.store(102, Ordering::Relaxed);
    eventually("it is given up", || count("given_up") == 1.0).await;
}

#[tokio::test]
async fn job_is_never_earlier_than_parents_in_any_protocol() {
    hide_stalls();
    let pool = Pool::without_template(config(), GatedCluster::new(), 1).await;
    // The parents' timestamp is ahead of the daemon's clock, which the template uses.
    let parents_ms = template(100).header.timestamp_ms + 1_900;
    pool.daemon.tips_ms.store(parents_ms, Ordering::Relaxed);
    pool.new_template(template(100));
    let client = pool.miner(MINER, "x").await;
    assert!((parents_ms..parents_ms + 256).contains(&client.job.clone().unwrap().timestamp_ms));
    let client = pool.getwork_miner(MINER, "w").await;
    assert!((parents_ms..parents_ms + 256).contains(&client.job.unwrap().work.timestamp_ms));

    let over_tls = Pool::one_port().await;
    let parents_ms = template(101).header.timestamp_ms + 1_900;
    let daemon = &over_tls.daemon;
    daemon.tips_ms.store(parents_ms, Ordering::Relaxed);
    over_tls.new_template(template(101));
    let mut client = over_tls.xatum_miner("w").await;
    while client.job.as_ref().unwrap().work.work_hash != template(101).work_hash.0 {
        client.next_job().await;
    }
    assert!((parents_ms..parents_ms + 256).contains(&client.job.unwrap().work.timestamp_ms));
}

#[tokio::test]
async fn block_on_stale_job_is_accepted() {
    let pool = Pool::start().await;
    let (mut client, job) = miner_on(&pool, 2, "x").await;
    pool.new_template(template(110));
    client.next_job().await;
    let low = client.find_nonce(&job, 2, false, 0);
    assert_eq!(rejection(&client.submit(&job.id, low).await).0, 21, "no block, and too late");
    let nonce = client.find_nonce(&job, 2, true, 0);
    assert!(is_accepted(&client.submit(&job.id, nonce).await));
    eventually("it is submitted", || pool.daemon.blocks.lock().len() == 1).await;
    let hash = client.work(&job, nonce).block_hash();
    assert_eq!(pool.read(|view| view.block(&hash.0)).unwrap().heights_late, 9);
    let late = pool.read(|view| view.block_delays());
    assert_eq!((late.blocks, late.outcomes[9].maturing), (1, 1));
}

#[tokio::test]
async fn share_difficulty_is_capped_at_network_difficulty() {
    let pool = Pool::configured(|config| {
        config.section.minimum_difficulty = 10;
        config.section.starting_difficulty = 10;
    })
    .await;
    let (mut client, job) = miner_on(&pool, 2, "d=1000").await;
    assert_eq!(job.difficulty, 2);
    pool.new_template(template(102));
    assert_eq!(client.next_job().await.difficulty, 1_000);
}

/// Returns a miner and its job at height 101, with the given network difficulty.
async fn miner_on(pool: &Pool, difficulty: u64, password: &str) -> (Client, ClientJob) {
    pool.new_template(template_of(101, difficulty));
    let mut client = pool.connect().await;
    client.login(MINER, password).await;
    let job = client_job_at(&mut client, 101, difficulty).await;
    (client, job)
}

/// Waits for the job of the given template.
async fn client_job_at(client: &mut Client, height: u64, difficulty: u64) -> ClientJob {
    loop {
        let job = client.next_job().await;
        if job.work_hash == template_of(height, difficulty).work_hash.0 {
            return job;
        }
    }
}
