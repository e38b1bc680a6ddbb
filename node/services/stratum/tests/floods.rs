//! Guarantee P9: senders without hashrate cost honest miners nothing, whatever names they use.

use std::time::Instant;

use futures_util::future::join_all;
use raftpool_ledger::testing::{credit_shares, sample_share};
use raftpool_stratum::StratumConfig;
use raftpool_testkit::eventually;
use raftpool_xelis_testkit::*;

/// Fewer than a ban needs under one name.
const SHARES_PER_NAME: u64 = 45;
const TOO_HARD: &str = "d=1000000000";

/// Starts a pool with the production limits. The ledger knows the worker `w` of `MINER`.
async fn start_pool(change: impl FnOnce(&mut StratumConfig)) -> Pool {
    let mut config = StratumConfig::new(vec![([127, 0, 0, 1], 0).into()]);
    config.section.minimum_difficulty = 1;
    config.limits.job_refresh_ms = 3_600_000;
    change(&mut config);
    let cluster = GatedCluster::new();
    cluster.command(1, credit_shares(1, vec![sample_share(MINER, 1, 1_000)]));
    Pool::over(config, cluster, 2).await
}

/// Connects from a public IP address in a network of its own.
fn connect_from(pool: &Pool, network: u8) -> Client {
    pool.connect_from([198, 18, network, 1])
}

async fn send_invalid_shares(client: &mut Client, count: u64) {
    let job = client.job.clone().unwrap();
    client.send_bytes(share_lines(&job.id, 0..count).as_bytes()).await;
}

async fn assert_flood_is_contained(addresses: u8, connections: usize) {
    let started = Instant::now();
    let pool = start_pool(|_| {}).await;
    let mut established = connect_from(&pool, 0).logged_in(OTHER_MINER, "d=2").await;
    let job = established.job.clone().unwrap();
    let nonce = established.find_nonce(&job, 2, true, 0);
    assert!(is_accepted(&established.share(nonce).await));

    let mut attackers = Vec::new();
    for address in 1..=addresses {
        for number in 0..connections {
            let name = if number == 0 { "w".into() } else { format!("evil-{address}-{number}") };
            attackers.push(connect_from(&pool, address).logged_in(&worker(&name), TOO_HARD).await);
        }
    }
    for attacker in &mut attackers {
        send_invalid_shares(attacker, SHARES_PER_NAME).await;
    }
    let invalid = || pool.metric("shares_total", Some("low_difficulty"));
    eventually("every address has failed", || invalid() >= f64::from(addresses)).await;

    for number in 0..20 {
        let user = format!("{OTHER_MINER}.new-{number}");
        let mut new = connect_from(&pool, 201 + number).logged_in(&user, "d=1").await;
        assert!(is_accepted(&new.share(1).await));
    }
    let nonce = established.find_nonce(&job, 2, true, nonce + 1);
    assert!(is_accepted(&established.share(nonce).await));

    let sent = (attackers.len() as u64 * SHARES_PER_NAME) as f64;
    let answered = || pool.metric("shares_total", None) - 22.0;
    eventually("every share has a response", || answered() == sent).await;
    // No hash was faster than this, so a stall cannot inflate it.
    let hash_time = metrics(&pool.registry, "hash_seconds");
    let mut buckets = hash_time[0].get_histogram().get_bucket().iter();
    let hash_s = buckets.rfind(|bucket| bucket.cumulative_count() == 0).unwrap().upper_bound();
    // Nothing distinguishes an address from an honest one until its first share is hashed.
    let wasted_s = (invalid() - f64::from(addresses)) * hash_s;
    let elapsed_s = started.elapsed().as_secs_f64();
    assert!(wasted_s < 0.05 * elapsed_s, "{wasted_s} s of {elapsed_s} s");

    pool.new_template(template(101));
    assert_eq!(established.next_job().await.difficulty, 2);
    assert_eq!(pool.metric("share_interval_seconds", None), 5.0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_shares_from_3_addresses_get_under_5_percent_of_the_verifier() {
    assert_flood_is_contained(3, 20).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_shares_from_200_addresses_get_under_5_percent_of_the_verifier() {
    assert_flood_is_contained(200, 1).await;
}

#[tokio::test]
async fn silent_logins_change_no_difficulty() {
    let pool = start_pool(|config| config.section.target_share_interval_ms = 200).await;
    let logins = (0..900).map(|_| connect_from(&pool, 1).logged_in(MINER, "d=1000"));
    let _silent = join_all(logins).await;
    let mut honest = connect_from(&pool, 2).logged_in(OTHER_MINER, "d=2").await;
    let job = honest.job.clone().unwrap();
    let nonce = honest.find_nonce(&job, 2, true, 0);
    assert!(is_accepted(&honest.share(nonce).await));
    eventually("the load is measured", || pool.metric("verification_capacity", None) > 0.0).await;

    let new = connect_from(&pool, 3).logged_in(OTHER_MINER, "d=1000").await;
    assert_eq!(new.difficulty, 1_000);
    assert_eq!(pool.metric("share_interval_seconds", None), 0.2);
}

#[tokio::test]
async fn silent_login_does_not_change_the_stored_difficulty_of_its_name() {
    let pool = start_pool(|config| {
        config.section.target_share_interval_ms = 10;
        config.limits.job_refresh_ms = 20;
    })
    .await;
    let mut impostor = connect_from(&pool, 1).logged_in(&worker("w"), "sd=64").await;
    while impostor.difficulty > 1 {
        impostor.next_job().await;
    }
    // This share's batch carries the pending reports.
    let mut other = connect_from(&pool, 2).logged_in(OTHER_MINER, "d=1").await;
    assert!(is_accepted(&other.share(1).await));
    assert_eq!(pool.ledger_worker(MINER, "w").unwrap().difficulty, 0);
}

/// The farm's rigs have the same IP address and worker name as the broken one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn broken_rig_does_not_lock_out_its_farm() {
    let pool = start_pool(|config| {
        config.section.bans.shares_min = 10;
        config.section.unverified_shares_per_ip_max = 64;
    })
    .await;
    let mut working = connect_from(&pool, 1).logged_in(MINER, "d=1").await;
    assert!(is_accepted(&working.share(0).await));
    let mut broken = connect_from(&pool, 1).logged_in(MINER, TOO_HARD).await;
    send_invalid_shares(&mut broken, SHARES_PER_NAME).await;
    let invalid = || pool.metric("shares_total", Some("low_difficulty"));
    eventually("the rig has failed", || invalid() > 0.0).await;

    let mut new = connect_from(&pool, 1).logged_in(MINER, "d=1").await;
    assert!(is_accepted(&new.share(0).await));
    broken.assert_closed_with("were invalid").await;
    let mut later = connect_from(&pool, 1).logged_in(MINER, "d=1").await;
    for rig in [&mut working, &mut new, &mut later] {
        assert!(is_accepted(&rig.share(1).await));
    }
    assert_eq!(pool.metric("bans_total", None), 0.0);
}

#[tokio::test]
async fn duplicates_do_not_make_a_working_rig_wait_with_the_suspects() {
    let pool = start_pool(|_| {}).await;
    let mut rig = connect_from(&pool, 1).logged_in(MINER, "d=1").await;
    assert!(is_accepted(&rig.share(0).await));
    for _ in 0..5 {
        assert_rejected(&rig.share(0).await, 22, "duplicate");
    }
    let waits = pool.histogram("verification_wait_seconds");
    assert!(is_accepted(&rig.share(1).await));
    assert_eq!(
        pool.histogram("verification_wait_seconds"),
        waits + 1,
        "a suspect's is not counted"
    );
}
