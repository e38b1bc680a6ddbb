//! Targets and difficulties as rental services need them.

use serde_json::{Value, json};

use crate::harness::{MINER, Pool, Socket, assert_error, difficulty_of};

async fn log_in(pool: &Pool, agent: &str, password: &str) -> (Socket, Value) {
    let mut socket = pool.socket().await;
    let login = json!({"login": MINER, "pass": password, "agent": agent});
    let job = socket.call("login", login).await["result"]["job"].take();
    (socket, job)
}

#[tokio::test]
async fn share_is_credited_what_its_target_stands_for() {
    let pool = Pool::start().await;
    for (nonce, requested, target, credited) in [
        (1, 50_000, "8b4f0100", 50_000),
        (2, 262_144, "ff3f0000", 262_160),
        (3, 4_000_000, "31040000", 4_002_765),
        (4, 5_000_000, "955753fe5a030000", 5_000_000),
    ] {
        let (mut socket, job) = log_in(&pool, "XMRig/6.26.0", &format!("d={requested}")).await;
        assert_eq!((job["target"].as_str(), difficulty_of(&job)), (Some(target), credited));
        // The hardest hash that XMRig discards is invalid, and the easiest that it submits is valid.
        for (nonce, excess) in [([nonce; 4], 1), ([nonce + 10; 4], -1)] {
            let mut hash = [0xff; 32];
            let tail = (u64::MAX / credited).saturating_add_signed(excess);
            hash[24..].copy_from_slice(&tail.to_le_bytes());
            pool.hasher.0.lock().recorded.insert(nonce.to_vec(), hash);
            let share = json!({"job_id": job["job_id"], "nonce": hex::encode(nonce)});
            let response = socket.call("submit", share).await;
            if excess > 0 {
                assert_error(&response, "low difficulty");
            } else {
                assert_eq!(response["result"]["status"], "OK");
            }
        }
        assert_eq!(pool.last_share().difficulty, credited);
    }
}

#[tokio::test]
async fn rental_service_gets_its_minimum_and_keeps_a_short_target() {
    let pool =
        Pool::start_with(|config, _| config.section.rental_minimum_difficulty = 400_000).await;
    for (agent, password, expected) in [
        ("NiceHash/1.0.0", "x", 400_015),
        ("nicehash/1.0.0", "d=1000", 400_015),
        ("NiceHash/1.0.0", "d=1000000", 1_000_225),
        ("NiceHash/1.0.0", "sd=900000000", 4_002_765),
        ("XMRig/6.26.0", "x", 50_000),
    ] {
        let (mut socket, job) = log_in(&pool, agent, password).await;
        assert_eq!((difficulty_of(&job), job["target"].as_str().unwrap().len()), (expected, 8));
        let again = socket.call("login", json!({"login": MINER, "pass": password})).await;
        assert_eq!(difficulty_of(&again["result"]["job"]), expected, "{again}");
    }
}
