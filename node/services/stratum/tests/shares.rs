//! Share validation and responses.

use raftpool_ledger::command::RejectReason;
use raftpool_stratum::Verification;
use raftpool_xelis_testkit::*;

#[tokio::test]
async fn accepted_share_is_recorded_in_ledger() {
    let pool = Pool::start().await;
    let mut client = pool.miner(&format!("{MINER}.rig1"), "d=4").await;
    let job = client.job.clone().unwrap();
    assert_eq!(job.difficulty, 4);
    let nonce = client.find_nonce(&job, 4, true, 0);
    let response = client.submit(&job.id, nonce).await;
    assert!(is_accepted(&response), "{response}");
    let worker = pool.ledger_worker(MINER, "rig1").unwrap();
    assert_eq!((worker.shares, worker.work), (1, 4));
    let session = &pool.server.sessions()[0];
    assert_eq!((session.accepted, session.rejected), (1, 0));
    assert_eq!(pool.metric("shares_total", Some("accepted")), 1.0);
    assert_eq!(pool.metric("accepted_work_total", None), 4.0);
}

#[tokio::test]
async fn low_difficulty_share_is_rejected_every_time() {
    let pool = Pool::start().await;
    let mut client = pool.miner(MINER, "d=4").await;
    let job = client.job.clone().unwrap();
    let nonce = client.find_nonce(&job, 4, false, 0);
    let first = rejection(&client.submit(&job.id, nonce).await);
    assert_eq!(first.0, 23);
    assert!(first.1.contains('4'), "{}", first.1);
    assert_eq!(rejection(&client.submit(&job.id, nonce).await), first);
    assert!(pool.ledger_miner(MINER).is_none());
    assert_eq!(pool.metric("shares_total", Some("low_difficulty")), 2.0);
    assert_eq!(pool.metric("hash_seconds", None), 0.0, "a histogram is neither counter nor gauge");
}

#[tokio::test]
async fn duplicate_share_is_credited_once() {
    let pool = Pool::start().await;
    let mut client = pool.miner(MINER, "x").await;
    let job = client.job.clone().unwrap();
    // Send two copies before the first is verified, and a third afterwards.
    let ids = [client.send_share(&job.id, 5).await, client.send_share(&job.id, 5).await];
    let responses = [client.line().await, client.line().await];
    let codes: Vec<_> =
        responses.iter().map(|response| response["error"]["code"].as_i64()).collect();
    assert!(codes.contains(&None) && codes.contains(&Some(22)), "{codes:?} for {ids:?}");
    assert_eq!(rejection(&client.submit(&job.id, 5).await).0, 22);
    // A different encoding of the same nonce is a duplicate.
    client
        .send(&format!(r#"{{"id":9,"method":"mining.submit","params":["w","{}","0x5"]}}"#, job.id))
        .await;
    assert_eq!(rejection(&client.response(9).await).0, 22);
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1);
}

#[tokio::test]
async fn same_nonce_on_other_job_or_connection_is_not_duplicate() {
    let pool = Pool::start().await;
    let mut client = pool.miner(MINER, "x").await;
    let mut other = pool.miner(MINER, "x").await;
    let first = client.job.clone().unwrap();
    assert!(is_accepted(&client.submit(&first.id, 5).await));
    assert!(is_accepted(&other.submit(&first.id, 5).await));
    pool.new_template(template(101));
    let second = client.next_job().await;
    assert!(is_accepted(&client.submit(&second.id, 5).await));
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 3);
}

#[tokio::test]
async fn late_shares_are_stale_only_after_grace_period() {
    let pool = Pool::start().await;
    let mut client = pool.miner(MINER, "x").await;
    let old = client.job.clone().unwrap();
    for height in 101..=103 {
        pool.new_template(template(height));
        client.next_job().await;
        let response = client.submit(&old.id, height).await;
        assert!(is_accepted(&response), "{} heights late: {response}", height - 100);
    }
    pool.new_template(template(104));
    client.next_job().await;
    assert_rejected(&client.submit(&old.id, 104).await, 21, "4 blocks");
    // The same share, one height later, is not hashed again.
    pool.new_template(template(105));
    client.next_job().await;
    let hashed = pool.histogram("hash_seconds");
    assert_rejected(&client.submit(&old.id, 104).await, 21, "5 blocks");
    assert_eq!(pool.histogram("hash_seconds"), hashed);
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 3);
    for (class, accepted, stale) in [("0", 0.0, 0.0), ("2", 1.0, 0.0), ("4", 0.0, 1.0)] {
        let metric = |name| pool.metric(name, Some(class));
        assert_eq!(metric("accepted_shares_by_lateness_total"), accepted);
        assert_eq!(metric("stale_shares_by_lateness_total"), stale);
    }
    assert_eq!(pool.metric("accepted_work_by_lateness_total", None), 3.0);
}

#[tokio::test]
async fn grace_period_ranges_from_zero_to_eight_heights() {
    for (grace_heights, latest) in [(0, 100), (8, 108)] {
        let pool = Pool::configured(|config| config.section.grace_heights = grace_heights).await;
        let mut client = pool.miner(MINER, "x").await;
        let old = client.job.clone().unwrap();
        if latest > 100 {
            pool.new_template(template(latest));
            client.next_job().await;
        }
        assert!(is_accepted(&client.submit(&old.id, 1).await));
        pool.new_template(template(latest + 1));
        client.next_job().await;
        let age = format!("{} blocks old", grace_heights + 1);
        assert_rejected(&client.submit(&old.id, 2).await, 21, &age);
    }
}

#[tokio::test]
async fn new_job_at_same_height_does_not_make_old_job_stale() {
    let pool = Pool::configured(|config| config.limits.same_tips_interval_ms = 10).await;
    let mut client = pool.miner(MINER, "x").await;
    let old = client.job.clone().unwrap();
    let mut changed = template(100);
    changed.header.transactions = vec![raftpool_xelis_chain::Hash([5; 32])];
    changed.work_hash = changed.header.work_hash();
    pool.new_template(changed.clone());
    assert_eq!(client.next_job().await.work_hash, changed.work_hash.0);
    assert!(is_accepted(&client.submit(&old.id, 1).await));
}

#[tokio::test]
async fn expired_and_foreign_jobs_are_rejected() {
    let pool = Pool::start().await;
    let mut client = pool.miner(MINER, "x").await;
    let old = client.job.clone().unwrap();
    pool.new_template(template(110));
    client.next_job().await;
    pool.new_template(template(125));
    let current = client.next_job().await;
    let response = client.submit(&old.id, 1).await;
    assert_rejected(&response, 21, "at least 25 blocks old");
    let next = u64::from_str_radix(&current.id, 16).unwrap() + 1;
    assert_eq!(rejection(&client.submit(&format!("{next:x}"), 1).await).0, 21);
    let response = client.submit("ffffffffffffffff", 1).await;
    assert_rejected(&response, 21, "another connection or node");
    assert_eq!(pool.metric("shares_total", Some("job_not_found")), 2.0);
    assert_eq!(pool.metric("shares_total", Some("stale")), 1.0);
}

#[tokio::test]
async fn job_from_before_connect_is_unknown() {
    let pool = Pool::start().await;
    let mut early = pool.miner(MINER, "x").await;
    let old = early.job.clone().unwrap();
    pool.new_template(template(101));
    early.next_job().await;
    let mut late = pool.miner(MINER, "x").await;
    assert_eq!(rejection(&late.submit(&old.id, 1).await).0, 21);
}

#[tokio::test]
async fn unauthorized_shares_are_rejected() {
    let pool = Pool::start().await;
    let mut client = pool.connect().await;
    assert_eq!(rejection(&client.submit("1", 1).await).0, 24);
    client.send(r#"{"id":1,"method":"mining.subscribe","params":[]}"#).await;
    client.response(1).await;
    assert_eq!(rejection(&client.submit("1", 1).await).0, 24);
    assert_eq!(pool.metric("shares_total", Some("unauthorized")), 2.0);
}

#[tokio::test]
async fn malformed_shares_get_specific_errors() {
    let pool = Pool::start().await;
    let mut client = pool.miner(MINER, "x").await;
    let job = client.job.clone().unwrap().id;
    for (params, expected) in [
        ("[]".to_owned(), "three parameters"),
        (format!(r#"["w","{job}"]"#), "three parameters"),
        (format!(r#"["w","{job}","xyz"]"#), "nonce"),
        (format!(r#"["w","{job}","00000000000000001"]"#), "nonce"),
        (r#"["w",{},"1"]"#.to_owned(), "job"),
    ] {
        client.send(&format!(r#"{{"id":9,"method":"mining.submit","params":{params}}}"#)).await;
        let (code, message) = rejection(&client.response(9).await);
        assert!(code == 20 && message.contains(expected), "{params}: {message}");
    }
    assert_eq!(pool.metric("shares_total", Some("malformed")), 5.0);
}

#[tokio::test]
async fn rejected_shares_are_recorded_once_worker_is_known() {
    let pool = Pool::start().await;
    let mut client = pool.miner(&format!("{MINER}.rig1"), "d=4").await;
    let job = client.job.clone().unwrap();
    let low = client.find_nonce(&job, 4, false, 0);
    client.submit(&job.id, low).await;
    assert!(pool.ledger_worker(MINER, "rig1").is_none(), "a stranger leaves no trace");
    let good = client.find_nonce(&job, 4, true, 0);
    client.submit(&job.id, good).await;
    client.submit(&job.id, good).await;
    let good = client.find_nonce(&job, 4, true, good + 1);
    client.submit(&job.id, good).await;
    let worker = pool.ledger_worker(MINER, "rig1").unwrap();
    let duplicates = worker.rejects.get(&RejectReason::Duplicate.into());
    assert_eq!((worker.shares, duplicates), (2, Some(&1)));
}

#[tokio::test]
async fn without_hashing_every_well_formed_share_counts_once() {
    let mut config = config();
    config.section.verification = Verification::WithoutHashing;
    config.section.starting_difficulty = 1_000_000;
    let pool = Pool::with(config).await;
    let mut client = pool.miner(MINER, "x").await;
    for nonce in 0..50 {
        assert!(is_accepted(&client.share(nonce).await));
    }
    assert_eq!(rejection(&client.share(7).await).0, 22);
    assert_eq!(pool.ledger_miner(MINER).unwrap().work, 50_000_000);
    assert!(pool.daemon.blocks.lock().is_empty());
}
