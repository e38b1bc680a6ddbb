//! Runs attacks alongside honest miners. Every honest share must be accepted (guarantee P9). The
//! attackers have loopback addresses, so no limit per IP address restrains them.

use std::time::Duration;

use raftpool_stratum::{Encryption, StratumConfig};
use raftpool_testkit::{eventually, eventually_within, hide_stalls, with_timeout};
use raftpool_xelis_mining::GETWORK;
use raftpool_xelis_testkit::attack::{Attack, Attackers, HonestMiner};
use raftpool_xelis_testkit::*;

const HONEST: u8 = 4;
const SHARES: u32 = 25;
/// One phase can take more than a thousand hashes, each over 10 ms on a busy machine.
const PHASE_DEADLINE: Duration = Duration::from_secs(90);

/// Bans workers sooner.
fn strict(config: &mut StratumConfig) {
    config.section.bans.shares_min = 5;
}

/// Moves the chain beyond the grace period while no honest share is in flight, so that only the
/// attackers, who keep their first job, are late.
async fn expire_attacker_job(pool: &Pool, honest: &mut [HonestMiner]) {
    let has_job = || pool.ledger_miner(MINER).is_some();
    eventually_within(PHASE_DEADLINE, "an attacker has a job", has_job).await;
    let newer = template(101 + config().section.grace_heights);
    pool.new_template(newer.clone());
    for miner in honest {
        with_timeout(miner.wait_for_job(&newer)).await.unwrap();
    }
}

/// Runs honest miners during an attack, which continues until `is_over` returns true.
async fn assert_survives_attack(
    pool: &Pool,
    attack: Attack,
    addresses: u8,
    connections: usize,
    is_over: impl Fn(&Pool) -> bool,
) {
    let mut honest = Vec::new();
    for number in 0..HONEST {
        honest.push(HonestMiner::connect(pool.address(), number).await);
    }
    // The attackers use the last listener.
    let target = pool.server.local_addresses().last().copied().unwrap();
    let attackers = Attackers::start(target, attack, addresses, connections);
    let attempts = u64::from(addresses);
    eventually("the attack has begun", || attackers.attempts() >= attempts).await;
    if attack == Attack::StaleShares {
        expire_attacker_job(pool, &mut honest).await;
    }
    let work = honest.into_iter().map(|mut miner| async move {
        for _ in 0..SHARES {
            let response = tokio::time::timeout(PHASE_DEADLINE, miner.share()).await;
            let response =
                response.unwrap_or_else(|_| panic!("{attack:?} starves an honest miner"));
            response.unwrap();
        }
        miner
    });
    let mut honest = futures_util::future::join_all(work).await;
    eventually_within(PHASE_DEADLINE, "the attack has run its course", || is_over(pool)).await;
    drop(attackers);
    // A new miner is admitted once the verifiers catch up, and existing miners are unaffected.
    let deadline = tokio::time::Instant::now() + PHASE_DEADLINE;
    // Retrying without a delay would starve the verifiers.
    let mut retry_interval = tokio::time::interval(Duration::from_millis(500));
    loop {
        retry_interval.tick().await;
        assert!(tokio::time::Instant::now() < deadline, "never admitted");
        if let Some(miner) = HonestMiner::try_connect(pool.address(), HONEST).await {
            honest.push(miner);
            break;
        }
    }
    for miner in &mut honest {
        miner.share().await.unwrap();
    }
    let workers = usize::from(HONEST) + 1;
    let banned = |name: &str| pool.read(|view| view.ban(OTHER_MINER, name, 0)).is_some();
    assert!((0..workers).all(|number| !banned(&format!("honest-{number}"))));
    let credited = pool.ledger_miner(OTHER_MINER).unwrap().shares;
    // Each miner's first and last share, plus those sent during the attack.
    let expected = u64::from(HONEST) * u64::from(SHARES + 2) + 2;
    assert_eq!(credited, expected);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn survives_invalid_shares_from_one_ip() {
    let pool = Pool::configured(strict).await;
    assert_survives_attack(&pool, Attack::InvalidShares, 1, 10, |pool| pool.bans("worker") >= 3.0)
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn survives_invalid_shares_from_200_ips() {
    let mut config = config();
    strict(&mut config);
    config.section.bans.shares_min = 2;
    let pool = Pool::with(config).await;
    assert_survives_attack(&pool, Attack::InvalidShares, 200, 1, |pool| {
        pool.bans("worker") >= 40.0
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn survives_duplicate_shares() {
    let pool = Pool::configured(strict).await;
    assert_survives_attack(&pool, Attack::DuplicateShares, 1, 10, |pool| {
        pool.bans("worker") >= 3.0
    })
    .await;
}

/// A stale share costs a hash but does not count towards a ban, so the limits alone must contain
/// the attack.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn survives_stale_shares() {
    let pool = Pool::configured(strict).await;
    assert_survives_attack(&pool, Attack::StaleShares, 1, 10, |pool| {
        pool.metric("shares_total", Some("stale")) >= 100.0
    })
    .await;
    assert_eq!(pool.metric("bans_total", None), 0.0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn survives_invalid_getwork_shares() {
    let mut config = config();
    strict(&mut config);
    let getwork = tls::listener(GETWORK, Encryption::Plain);
    config.listeners.push(getwork);
    let pool = Pool::with(config).await;
    assert_survives_attack(&pool, Attack::GetworkShares, 1, 10, |pool| pool.bans("worker") >= 3.0)
        .await;
}

#[tokio::test]
async fn survives_slowloris() {
    // The short timeout applies to the honest miners too.
    hide_stalls();
    let mut config = config();
    strict(&mut config);
    config.limits.hello_timeout_ms = 500;
    let pool = Pool::with(config).await;
    assert_survives_attack(&pool, Attack::SlowLoris, 20, 15, |pool| {
        pool.disconnects("hello") >= 100.0
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn survives_oversized_lines() {
    let pool = Pool::configured(strict).await;
    assert_survives_attack(&pool, Attack::LongLines, 10, 5, |pool| {
        pool.disconnects("oversized") >= 50.0
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn survives_deeply_nested_json() {
    let pool = Pool::configured(strict).await;
    assert_survives_attack(&pool, Attack::DeepJson, 10, 5, |pool| {
        pool.disconnects("malformed") >= 50.0
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn survives_connection_storm() {
    let pool = Pool::configured(strict).await;
    assert_survives_attack(&pool, Attack::ConnectStorm, 5, 5, |pool| {
        pool.disconnects("client") >= 100.0
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn survives_tls_garbage() {
    let pool = Pool::with_tls(Encryption::Both, strict).await;
    assert_survives_attack(&pool, Attack::TlsGarbage, 10, 5, |pool| {
        pool.disconnects("tls") >= 50.0
    })
    .await;
}
