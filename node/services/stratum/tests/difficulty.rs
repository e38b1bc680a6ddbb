//! Difficulty adjustment as observed by miners.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{BatchId, CreditShares, WorkerReport};
use raftpool_stratum::{Encryption, StratumConfig, Verification};
use raftpool_testkit::{eventually, with_timeout};
use raftpool_xelis_testkit::*;

fn config_with_interval(interval_ms: u64) -> StratumConfig {
    let mut config = config();
    config.section.target_share_interval_ms = interval_ms;
    config.limits.job_refresh_ms = 20;
    config.section.starting_difficulty = 64;
    config
}

#[tokio::test]
async fn idle_miner_gets_lower_difficulty_just_before_next_job() {
    let pool = Pool::with(config_with_interval(10)).await;
    let mut client = pool.miner(MINER, "x").await;
    assert_eq!(client.difficulty, 64);
    let mut previous = String::new();
    loop {
        let line = client.line().await;
        let method = line["method"].as_str().unwrap().to_owned();
        if previous == "mining.set_difficulty" {
            assert_eq!(method, "mining.notify", "nothing comes between a difficulty and its job");
        }
        if line["params"] == serde_json::json!([1]) {
            break;
        }
        previous = method;
    }
}

#[tokio::test]
async fn difficulty_persists_across_reconnect() {
    let cluster = GatedCluster::new();
    let mut slow_vardiff = config_with_interval(60_000);
    slow_vardiff.section.starting_difficulty = 1;
    let pool = Pool::over(slow_vardiff.clone(), cluster.clone(), 1).await;
    let mut client = pool.miner(&format!("{MINER}.rig1"), "x").await;
    for nonce in 0..12 {
        assert!(is_accepted(&client.share(nonce).await));
    }
    while client.difficulty == 1 {
        client.next_job().await;
    }
    let raised = client.difficulty;
    let stored = || pool.ledger_worker(MINER, "rig1").map_or(0, |worker| worker.difficulty);
    eventually("the ledger knows the difficulty", || stored() >= raised).await;
    let stored = stored();
    drop(client);
    pool.server.shutdown().await;

    // Another process, as after a restart or on another node.
    let next = Pool::over(slow_vardiff, cluster, 2).await;
    let client = next.miner(&format!("{MINER}.rig1"), "x").await;
    assert_eq!(client.difficulty, stored);
    let new_worker = next.miner(&format!("{MINER}.rig2"), "x").await;
    assert_eq!(new_worker.difficulty, 1);
}

#[tokio::test]
async fn share_is_credited_at_its_jobs_difficulty() {
    let pool = Pool::with(config_with_interval(10)).await;
    let mut client = pool.miner(MINER, "x").await;
    let first = client.job.clone().unwrap();
    while client.difficulty == 64 {
        client.next_job().await;
    }
    let nonce = client.find_nonce(&first, 64, true, 0);
    assert!(is_accepted(&client.submit(&first.id, nonce).await));
    assert_eq!(pool.ledger_miner(MINER).unwrap().work, 64);
    let low = client.find_nonce(&first, 64, false, 0);
    assert_eq!(rejection(&client.submit(&first.id, low).await).0, 23);
}

#[tokio::test]
async fn requested_difficulty_is_clamped() {
    let mut bounds = config_with_interval(60_000);
    bounds.section.minimum_difficulty = 10;
    bounds.section.maximum_difficulty = 100;
    let pool = Pool::with(bounds).await;
    assert_eq!(pool.miner(MINER, "d=1").await.difficulty, 10);
    assert_eq!(pool.miner(MINER, "d=50").await.difficulty, 50);
    assert_eq!(pool.miner(&format!("{MINER}+100000"), "x").await.difficulty, 100);
    assert_eq!(pool.miner(MINER, "sd=70").await.difficulty, 70);
}

/// A network difficulty, and 1/1024 of a window of two such blocks.
const NETWORK_DIFFICULTY: u64 = 81_300_000;
const CAP: u64 = 158_789;

async fn capped_pool() -> Pool {
    let mut config = config();
    config.section.verification = Verification::WithoutHashing;
    config.section.minimum_difficulty = 1_000;
    config.section.starting_difficulty = 1_000;
    let pool = Pool::without_template(config, GatedCluster::new(), 1).await;
    pool.new_template(template_of(100, NETWORK_DIFFICULTY));
    // Waits for the first job.
    pool.miner(OTHER_MINER, "x").await;
    pool
}

/// The API and the site show the stored difficulty, and a reconnect keeps it (guarantee P7).
#[tokio::test]
async fn stored_difficulty_follows_the_cap_and_survives_a_reconnect() {
    let pool = capped_pool().await;
    let mut client = pool.miner(&worker("rig"), "sd=5000000").await;
    for (height, network_difficulty, cap) in [
        (101, NETWORK_DIFFICULTY, CAP),
        (102, NETWORK_DIFFICULTY / 2, CAP / 2),
        (103, NETWORK_DIFFICULTY * 2, CAP * 2),
    ] {
        pool.new_template(template_of(height, network_difficulty));
        let job = client.next_job().await;
        assert_eq!(job.difficulty, cap);
        // The second share's batch carries the report of the first.
        for nonce in 0..2 {
            assert!(is_accepted(&client.submit(&job.id, nonce).await));
        }
        assert_eq!(pool.ledger_worker(MINER, "rig").unwrap().difficulty, cap);
        for password in ["x", "sd=2000"] {
            assert_eq!(pool.miner(&worker("rig"), password).await.difficulty, cap, "{password}");
        }
    }
}

#[tokio::test]
async fn stored_difficulty_recovers_from_a_report_that_arrives_late() {
    let pool = capped_pool().await;
    let mut client = pool.miner(&worker("rig"), "sd=5000000").await;
    let job = client.job.clone().unwrap();
    let stored = || pool.ledger_worker(MINER, "rig").unwrap().difficulty;
    for nonce in 0..2 {
        assert!(is_accepted(&client.submit(&job.id, nonce).await));
    }
    let late = WorkerReport {
        miner: MINER.into(),
        worker: "rig".into(),
        difficulty: 1_000,
        rejects: Vec::new(),
    };
    let batch = Some(BatchId { node_id: 2, epoch: 1, sequence: 1 });
    let credit = CreditShares { batch, shares: Vec::new(), workers: vec![late] };
    pool.cluster.command(1, Body::CreditShares(credit));
    assert_eq!(stored(), 1_000);

    for nonce in 2..40 {
        assert!(is_accepted(&client.submit(&job.id, nonce).await));
    }
    assert_eq!(stored(), CAP);
}

#[tokio::test]
async fn remark_names_the_difficulty_of_the_job_unless_it_is_the_requested_one() {
    let pool = capped_pool().await;
    for requested in [999, 1_000, CAP, CAP + 1, 1_000_000, 2_000_000_000_000] {
        let granted = requested.clamp(1_000, CAP);
        let mut client = pool.miner(MINER, &format!("d={requested}")).await;
        assert_eq!(client.difficulty, granted);
        client.send(PING).await;
        let line = client.line().await;
        let named = line["params"][1].as_str().and_then(|remark| remark.rsplit(' ').next());
        let expected = (granted != requested).then(|| granted.to_string());
        assert_eq!(named, expected.as_deref(), "d={requested}: {line}");
    }
}

fn overloaded() -> StratumConfig {
    let mut config = config_with_interval(100);
    config.section.verification = Verification::CostOnly;
    config.section.verifier_threads = 1;
    config.section.minimum_difficulty = 64;
    config.section.share_interval_max_ms = 300_000;
    config
}

#[tokio::test]
async fn overload_raises_fixed_difficulty_and_credits_raised_value() {
    let pool = Pool::with(overloaded()).await;
    let mut client = pool.miner(MINER, "d=64").await;
    let mut work = 0;
    let mut nonces = 0..;
    let flood = async {
        while client.difficulty == 64 {
            // Send in batches, so that the verifier is never idle.
            let job = client.job.clone().unwrap();
            let mut ids = Vec::new();
            for nonce in nonces.by_ref().take(32) {
                ids.push(client.send_share(&job.id, nonce).await);
            }
            while !ids.is_empty() {
                let line = client.line().await;
                client.handle_notification(&line);
                if let Some(index) = ids.iter().position(|id| line["id"] == *id) {
                    ids.swap_remove(index);
                    work += 64 * u128::from(is_accepted(&line));
                }
            }
        }
    };
    with_timeout(flood).await;
    assert!(pool.metric("verification_capacity", None) > 0.0);
    let job = client.next_job().await;
    work += u128::from(client.difficulty);
    assert!(is_accepted(&client.submit(&job.id, u64::MAX).await));
    assert_eq!(pool.ledger_miner(MINER).unwrap().work, work);
}

/// Guarantee P11: the first job is hard enough for any rig, and a small one does not wait for the
/// next template to get an easier one.
#[tokio::test]
async fn unknown_worker_descends_to_its_starting_difficulty_in_every_protocol() {
    let pool = Pool::with_tls(Encryption::Both, |config| {
        config.section.verification = Verification::CostOnly;
        config.section.starting_difficulty = 100_000;
        config.section.share_interval_max_ms = 300_000;
    })
    .await;
    let pool = &pool;
    let stratum = async {
        let mut client = pool.miner(MINER, "x").await;
        let mut jobs = vec![client.job.clone().unwrap()];
        while client.difficulty > 100_000 {
            jobs.push(client.next_job().await);
        }
        // Each job is other work, and keeps its own difficulty.
        for job in &jobs {
            assert!(is_accepted(&client.submit(&job.id, 1).await), "{job:?} of {jobs:?}");
        }
        let work: u64 = jobs.iter().map(|job| job.difficulty).sum();
        assert_eq!(pool.ledger_miner(MINER).unwrap().work, u128::from(work));
        jobs[0].difficulty
    };
    let getwork = async {
        let mut client = pool.getwork_miner(OTHER_MINER, "getwork").await;
        let first = client.job.as_ref().unwrap().difficulty;
        while client.next_job().await.difficulty > 100_000 {}
        first
    };
    let xatum = async {
        let mut client = pool.xatum_miner("xatum").await;
        let first = client.job.as_ref().unwrap().difficulty;
        while client.next_job().await.difficulty > 100_000 {}
        first
    };
    assert_eq!(tokio::join!(stratum, getwork, xatum), (4_000_000, 4_000_000, 4_000_000));
}
