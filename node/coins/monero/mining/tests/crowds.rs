//! Guarantee P11: rigs whose hashrate the pool does not know lose no work, from their first second.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use raftpool_stratum::Verification;
use raftpool_testkit::{Random, eventually};
use serde_json::{Value, json};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

use crate::harness::{MINER, Pool, Socket, assert_error, difficulty_of};

/// The node verifies 40 shares per second, like RandomX in light mode.
const HASH_TIME: Duration = Duration::from_millis(25);

async fn start_slow_pool() -> Pool {
    let pool = Pool::start_with(|config, _| {
        config.section.verification = Verification::CostOnly;
        config.section.share_interval_max_ms = 300_000;
    });
    let pool = pool.await;
    pool.hasher.0.lock().hash_time = HASH_TIME;
    pool
}

/// Submits shares as often as `hashrate` finds them at the newest job's difficulty. Panics on a
/// rejection.
async fn mine(mut socket: Socket, login: Value, hashrate: f64, seed: u64, work: Arc<AtomicU64>) {
    let mut random = Random::new(seed);
    let response = socket.call("login", login).await;
    assert!(response["error"].is_null(), "{response}");
    let mut job = response["result"]["job"].clone();
    let mut share_at = None;
    for nonce in 0_u32.. {
        let mean_s = difficulty_of(&job) as f64 / hashrate;
        let uniform = (1 + random.below(1_000_000)) as f64 / 1e6;
        let next = Instant::now() + Duration::from_secs_f64(-mean_s * uniform.ln());
        tokio::select! {
            biased;
            message = socket.read() => {
                assert!(message["error"].is_null() && !message.is_null(), "{message}");
                if message["method"] == "job" {
                    job = message["params"].clone();
                    share_at = None;
                } else {
                    work.fetch_add(1, Ordering::Relaxed);
                }
            }
            () = sleep_until(*share_at.get_or_insert(next)) => {
                share_at = None;
                let nonce = hex::encode(nonce.to_le_bytes());
                let params = json!({"job_id": job["job_id"], "nonce": nonce});
                socket.send(&json!({"id": 2, "method": "submit", "params": params}).to_string()).await;
            }
        }
    }
}

async fn assert_no_share_is_lost(rigs: u64, hashrate: f64, agent: &str) {
    let pool = start_slow_pool().await;
    let accepted = Arc::new(AtomicU64::new(0));
    let mut mining = JoinSet::new();
    for rig in 0..rigs {
        let login = json!({"login": format!("{MINER}.rig{rig}"), "agent": agent});
        mining.spawn(mine(pool.socket().await, login, hashrate, rig, accepted.clone()));
    }
    let has_mined = || accepted.load(Ordering::Relaxed) >= 100;
    tokio::select! {
        failed = mining.join_next() => panic!("a rig lost work: {failed:?}"),
        () = eventually("the rigs have mined", has_mined) => {}
    }
}

/// At their starting difficulty, they would send 400 shares per second.
#[tokio::test]
async fn crowd_of_fast_rigs_loses_no_share() {
    assert_no_share_is_lost(200, 100e3, "XMRig/6.26.0").await;
}

/// At their starting difficulty, they would send 2,000 shares per second.
#[tokio::test]
async fn rental_loses_no_share() {
    assert_no_share_is_lost(20, 5e6, "NiceHash/1.0.0").await;
}

#[tokio::test]
async fn small_miner_reaches_its_starting_difficulty_without_a_new_template() {
    let pool = start_slow_pool().await;
    let mut socket = pool.socket().await;
    let response = socket.call("login", json!({"login": MINER})).await;
    let mut difficulties = vec![difficulty_of(&response["result"]["job"])];
    while difficulties.last() > Some(&50_000) {
        difficulties.push(difficulty_of(&socket.read().await["params"]));
    }
    // One job per second at most.
    assert!((2..=6).contains(&difficulties.len()), "{difficulties:?}");
    assert_eq!(difficulties.last(), Some(&50_000));
}

/// With a slow hasher, a few failures use up the suspects' budget for longer than a share may wait.
#[tokio::test]
async fn new_rig_is_verified_before_the_broken_ones_at_its_address() {
    let pool = start_slow_pool().await;
    pool.hasher.0.lock().hash_time = 4 * HASH_TIME;
    let submit = async |nonce: u8, result: Option<String>| {
        let mut socket = pool.socket().await;
        let login = socket.call("login", json!({"login": format!("{MINER}.rig{nonce}+1")})).await;
        let job_id = &login["result"]["job"]["job_id"];
        let share = |last: u8| {
            let nonce = hex::encode([nonce, 0, 0, last]);
            let params = json!({"job_id": job_id, "nonce": nonce, "result": result});
            json!({"id": 2, "method": "submit", "params": params}).to_string()
        };
        let response = socket.request(&share(0)).await;
        socket.send(&share(1)).await;
        (socket, response)
    };
    let mut broken = Vec::new();
    for nonce in 1..=3 {
        let (socket, response) = submit(nonce, Some(hex::encode([0xff; 32]))).await;
        assert_error(&response, "wrong result");
        broken.push(socket);
    }
    let hashed = pool.hasher.0.lock().nonces.len();
    let (_socket, response) = submit(9, None).await;
    assert_eq!(response["result"]["status"], "OK", "{response}");
    // One failure may have been under way.
    assert!(pool.hasher.0.lock().nonces[hashed..].iter().take(2).any(|nonce| nonce[0] == 9));
}
