//! Tests the miner against a scripted pool, with real version 3 hashing.

use std::collections::HashSet;
use std::time::Duration;

use crate::pool::{Peer, Pool, config};
use raftpool_testkit::{eventually, with_timeout};
use raftpool_xelis_miner::{Miner, MinerEvent};
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn shares_meet_the_target_and_are_unique() {
    let pool = Pool::bind().await;
    let miner = Miner::start(config(&[&pool])).unwrap();
    let mut peer = pool.accept_and_log_in(4).await;
    let mut nonces = HashSet::new();
    for _ in 0..20 {
        let share = peer.read_share().await;
        assert!(peer.is_valid(&share, 4), "{share:?}");
        assert_eq!(share.worker, "rig");
        assert!(nonces.insert(share.nonce), "a nonce came twice");
        peer.accept_share(&share).await;
    }
    eventually("the answers", || miner.stats().accepted == 20).await;
    let stats = miner.stats();
    assert!(stats.connected && stats.hashrate > 0.0 && stats.hashes >= 20, "{stats:?}");
    assert_eq!(stats.difficulty.unwrap().to_string(), "4");
    assert_eq!(stats.pool, Some(pool.address()));
    assert_eq!(stats.rejected_total(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn rejected_shares_are_counted_by_reason() {
    let pool = Pool::bind().await;
    let miner = Miner::start(config(&[&pool])).unwrap();
    let mut peer = pool.accept_and_log_in(1).await;
    for error in [
        json!({"code": 23, "message": "Low difficulty share", "data": null}),
        json!([21, "Stale", null]),
        json!({"code": 23, "message": "Low difficulty share"}),
    ] {
        let share = peer.read_share().await;
        peer.send(json!({"id": share.id, "result": null, "error": error})).await;
    }
    eventually("the answers", || miner.stats().rejected_total() == 3).await;
    let stats = miner.stats();
    assert_eq!(stats.rejected["Low difficulty share"], 2);
    assert_eq!(stats.rejected["Stale"], 1);
    assert_eq!(stats.accepted, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_job_replaces_the_old_one() {
    let pool = Pool::bind().await;
    let _miner = Miner::start(config(&[&pool])).unwrap();
    let mut peer = pool.accept_and_log_in(1).await;
    peer.read_share().await;
    peer.set_difficulty(2).await;
    peer.notify("second").await;
    let mut share = peer.read_share().await;
    // Shares in flight may still belong to the first job.
    while share.job_id == "first" {
        share = peer.read_share().await;
    }
    // One thread may finish its last hash of the first job after another has found a share for the
    // second.
    let mut late = 0;
    let mut found = 0;
    while found < 10 {
        if share.job_id == "first" {
            late += 1;
            assert!(late <= config(&[&pool]).threads, "the first job is mined on");
        } else {
            assert_eq!(share.job_id, "second");
            assert!(peer.is_valid(&share, 2), "{share:?}");
            found += 1;
        }
        share = peer.read_share().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn ping_gets_pong() {
    let pool = Pool::bind().await;
    let _miner = Miner::start(config(&[&pool])).unwrap();
    let mut peer = pool.accept_and_log_in(1_000_000).await;
    for id in [json!(1), json!("seven")] {
        peer.send(json!({"id": id, "method": "mining.ping"})).await;
        assert_eq!(peer.read().await, json!({"id": id, "method": "mining.pong"}));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn malformed_messages_do_not_stop_mining() {
    let pool = Pool::bind().await;
    let miner = Miner::start(config(&[&pool])).unwrap();
    let mut events = miner.events();
    let mut peer = pool.accept_and_log_in(8).await;
    peer.read_share().await;
    peer.send_bytes(b"\xff\xfe\x00\x01\n\n\r\n{\"id\":\n[]\nping~{}\n").await;
    peer.send_bytes(&[&[b'x'; 100_000][..], b"\n"].concat()).await;
    peer.send(json!({"id": 99, "method": "mining.dance", "params": ["x"]})).await;
    peer.send(json!({"method": "mining.set_difficulty", "params": [0]})).await;
    peer.send(json!({"method": "mining.notify", "params": ["bad", "zz"]})).await;
    peer.send(json!({"id": 123_456, "result": true})).await;
    peer.send(json!({"method": "mining.print", "params": [1, "be careful"]})).await;
    peer.notify("after").await;
    let mut share = peer.read_share().await;
    while share.job_id != "after" {
        share = peer.read_share().await;
    }
    assert!(peer.is_valid(&share, 8), "a difficulty of zero changes nothing");
    assert_eq!(miner.stats().difficulty.unwrap().to_string(), "8");

    let (mut ignored, mut printed) = (0, false);
    while let Ok(event) = events.try_recv() {
        match event {
            MinerEvent::Ignored { .. } => ignored += 1,
            MinerEvent::PoolMessage { text, .. } => printed |= text == "be careful",
            _ => {}
        }
    }
    assert!(printed);
    assert_eq!(ignored, 9, "each senseless line is reported");
}

#[tokio::test(flavor = "multi_thread")]
async fn miner_fails_over_and_returns_to_primary() {
    let first = Pool::bind().await;
    let second = Pool::bind().await;
    let first_address = first.address();
    let miner = Miner::start(config(&[&first, &second])).unwrap();

    let mut peer = first.accept_and_log_in(1).await;
    let share = peer.read_share().await;
    peer.accept_share(&share).await;
    eventually("a credited share", || miner.stats().accepted >= 1).await;
    drop((peer, first));

    let mut peer = second.accept_and_log_in(1).await;
    let share = peer.read_share().await;
    peer.accept_share(&share).await;
    eventually("a share at the second pool", || miner.stats().accepted >= 2).await;
    assert_eq!(miner.stats().pool, Some(second.address()));

    let first = Pool::bind_to(&first_address).await;
    let mut returned = first.accept_and_log_in(1).await;
    let share = returned.read_share().await;
    returned.accept_share(&share).await;
    eventually("a share at the first pool", || miner.stats().pool == Some(first.address())).await;
    assert!(miner.stats().accepted >= 2, "changing pools resets nothing");
    peer.expect_end().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn miner_fails_over_when_authorization_is_denied() {
    let first = Pool::bind().await;
    let second = Pool::bind().await;
    let miner = Miner::start(config(&[&first, &second])).unwrap();
    let mut peer = first.accept().await;
    peer.read_handshake().await;
    peer.respond_to_subscribe().await;
    let error = json!({"code": 24, "message": "unknown address"});
    peer.send(json!({"id": 2, "result": null, "error": error})).await;
    let mut peer = second.accept_and_log_in(1).await;
    peer.read_share().await;
    let stats = miner.stats();
    assert_eq!(stats.last_error.as_deref(), Some("not authorized: unknown address"));
    assert_eq!(stats.pool, Some(second.address()));
}

#[tokio::test(flavor = "multi_thread")]
async fn miner_fails_over_from_a_pool_that_sends_jobs_but_accepts_no_share() {
    let no_quorum = json!({"code": 20, "message": "the pool's cluster has no quorum"});
    for is_rejecting in [false, true] {
        let (first, second) = (Pool::bind().await, Pool::bind().await);
        let mut config = config(&[&first, &second]);
        config.timing.accept_timeout = Duration::from_secs(1);
        config.timing.return_interval = Duration::from_secs(3_600);
        let miner = Miner::start(config).unwrap();
        let mut peer = first.accept_and_log_in(1).await;
        with_timeout(async {
            while let Some(share) = peer.try_read().await {
                if is_rejecting {
                    peer.send(json!({"id": share["id"], "error": no_quorum})).await;
                }
            }
        })
        .await;
        let mut peer = second.accept().await;
        peer.read_handshake().await;
        let error = miner.stats().last_error;
        assert_eq!(error.as_deref(), Some("the pool has accepted no share for 1s"));
    }
}

#[tokio::test]
async fn miner_fails_over_from_unresponsive_pool() {
    let first = Pool::bind().await;
    let second = Pool::bind().await;
    let mut config = config(&[&first, &second]);
    let timeout = Duration::from_secs(60);
    config.timing.handshake_timeout = timeout;
    let miner = Miner::start(config).unwrap();
    let mut unresponsive = first.accept().await;
    unresponsive.read_handshake().await;
    tokio::time::pause();
    tokio::time::advance(timeout).await;
    tokio::time::resume();
    let mut peer = second.accept_and_log_in(1).await;
    peer.read_share().await;
    assert_eq!(miner.stats().last_error.as_deref(), Some("no job within 60s"));
}

#[tokio::test(flavor = "multi_thread")]
async fn shutdown_waits_for_outstanding_responses() {
    let pool = Pool::bind().await;
    let mut config = config(&[&pool]);
    config.timing.drain_timeout = Duration::from_secs(20);
    let miner = Miner::start(config).unwrap();
    let mut peer = pool.accept_and_log_in(1).await;
    let share = peer.read_share().await;
    let shutdown = tokio::spawn(miner.shutdown());
    peer.accept_share(&share).await;
    accept_until_closed(&mut peer).await;
    let stats = with_timeout(shutdown).await.unwrap();
    assert!(stats.accepted >= 1 && !stats.connected, "{stats:?}");
    assert_eq!(stats.lost, 0, "every share that was sent has its answer");
}

async fn accept_until_closed(peer: &mut Peer) {
    while let Some(message) = peer.try_read().await {
        peer.send(json!({"id": message["id"], "result": true})).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn shutting_down_without_a_pool_is_quick() {
    let pool = Pool::bind().await;
    let config = config(&[&pool]);
    drop(pool);
    let miner = Miner::start(config).unwrap();
    eventually("a failure", || miner.stats().last_error.is_some()).await;
    let stats = with_timeout(miner.shutdown()).await;
    assert_eq!(stats.hashes, 0);
    assert!(!stats.connected);
}
