//! Runs attacks alongside honest miners. Every honest share must be accepted and the attackers must
//! be blocked (guarantee P9). `benches/attack.rs` measures the cost of the attacks.

use std::time::Duration;

use raftpool_stratum::{Encryption, StratumConfig};
use raftpool_xelis_mining::GETWORK;

use crate::harness::attack::{Attack, Attackers, Honest};
use crate::harness::clock::hide_stalls;
use crate::harness::*;

const HONEST: u8 = 4;
const SHARES: u32 = 25;
/// One phase can take more than a thousand hashes, each over 10 ms on a busy machine.
const PHASE_DEADLINE: Duration = Duration::from_secs(90);

/// Lowers the limits so that attacks reach them quickly.
fn strict(config: &mut StratumConfig) {
    config.connections_per_ip_max = 20;
    config.connects_per_minute_per_ip_max = 60;
    config.bans.shares_min = 5;
    config.bans.garbage_per_ip = 10;
}

/// Moves the chain beyond the grace period while no honest share is in flight, so that only the
/// attackers, who keep their first job, are late.
async fn outdate_the_attackers_job(pool: &Pool, honest: &mut [Honest]) {
    let has_job = || pool.ledger_miner(MINER).is_some();
    until_within(PHASE_DEADLINE, "an attacker has a job", has_job).await;
    let newer = template(101 + config().grace_heights);
    pool.new_template(newer.clone());
    for miner in honest {
        in_time(miner.wait_for_job(&newer)).await.unwrap();
    }
}

/// Runs honest miners during an attack, which continues until `is_blocked` returns true.
async fn honest_miners_bear(
    pool: &Pool,
    attack: Attack,
    addresses: u8,
    connections: usize,
    shut_out: impl Fn(&Pool) -> bool,
) {
    let mut honest = Vec::new();
    for number in 0..HONEST {
        honest.push(Honest::connect(pool.address(), number).await);
    }
    // The attackers use the last listener.
    let door = pool.server.local_addresses().last().copied().unwrap();
    let attackers = Attackers::start(door, attack, addresses, connections);
    let attempts = u64::from(addresses);
    until("the attack has begun", || attackers.attempts() >= attempts).await;
    if attack == Attack::StaleShares {
        outdate_the_attackers_job(pool, &mut honest).await;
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
    until_within(PHASE_DEADLINE, "the attackers are shut out", || shut_out(pool)).await;
    drop(attackers);
    // A new miner is admitted once the verifiers catch up, and existing miners are unaffected.
    let deadline = tokio::time::Instant::now() + PHASE_DEADLINE;
    // Retrying without a delay would exhaust the miner's connect limit and starve the verifiers.
    let mut tries = tokio::time::interval(Duration::from_millis(500));
    loop {
        tries.tick().await;
        assert!(tokio::time::Instant::now() < deadline, "never let in");
        if let Some(miner) = Honest::try_connect(pool.address(), HONEST).await {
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
    let wanted = u64::from(HONEST) * u64::from(SHARES + 2) + 2;
    assert_eq!(credited, wanted);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bad_shares_of_one_address() {
    let pool = Pool::configured(strict).await;
    honest_miners_bear(&pool, Attack::InvalidShares, 1, 10, |pool| {
        pool.bans("worker") >= 3.0 && pool.bans("ip") == 1.0 && pool.not_taken("banned") > 0.0
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bad_shares_of_two_hundred_addresses() {
    let mut config = config();
    strict(&mut config);
    config.bans.shares_min = 2;
    let pool = Pool::with(config).await;
    honest_miners_bear(&pool, Attack::InvalidShares, 200, 1, |pool| pool.bans("worker") >= 40.0)
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_good_share_again_and_again() {
    let pool = Pool::configured(strict).await;
    honest_miners_bear(&pool, Attack::DuplicateShares, 1, 10, |pool| pool.bans("worker") >= 3.0)
        .await;
}

/// A stale share costs a hash but does not count towards a ban, so the limits alone must contain
/// the attack.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shares_of_a_job_that_becomes_old() {
    let pool = Pool::configured(strict).await;
    honest_miners_bear(&pool, Attack::StaleShares, 1, 10, |pool| {
        pool.metric("shares_total", Some("stale")) >= 100.0
    })
    .await;
    assert_eq!(pool.metric("bans_total", None), 0.0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bad_works_over_getwork() {
    let mut config = config();
    strict(&mut config);
    let getwork = tls::listener(GETWORK, Encryption::Plain);
    config.listeners.push(getwork);
    let pool = Pool::with(config).await;
    honest_miners_bear(&pool, Attack::GetworkShares, 1, 10, |pool| {
        pool.bans("worker") >= 3.0 && pool.bans("ip") == 1.0
    })
    .await;
}

#[tokio::test]
async fn half_a_request_and_nothing_more() {
    // The short timeout applies to the honest miners too.
    hide_stalls();
    let mut config = config();
    strict(&mut config);
    config.hello_timeout_ms = 500;
    let pool = Pool::with(config).await;
    honest_miners_bear(&pool, Attack::SlowLoris, 20, 30, |pool| {
        pool.disconnects("hello") >= 100.0
            && pool.metric("connections_refused_total", None) >= 100.0
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lines_of_a_mebibyte() {
    let pool = Pool::configured(strict).await;
    honest_miners_bear(&pool, Attack::LongLines, 10, 5, |pool| {
        pool.disconnects("oversized") >= 50.0 && pool.bans("ip") == 10.0
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn brackets_in_brackets() {
    let pool = Pool::configured(strict).await;
    honest_miners_bear(&pool, Attack::DeepJson, 10, 5, |pool| {
        pool.disconnects("malformed") >= 50.0 && pool.bans("ip") == 10.0
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn connections_that_are_closed_at_once() {
    let pool = Pool::configured(strict).await;
    honest_miners_bear(&pool, Attack::ConnectStorm, 5, 5, |pool| {
        pool.not_taken("too_fast") >= 100.0
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn greetings_of_tls_with_nonsense_behind() {
    let pool = Pool::with_tls(Encryption::Both, strict).await;
    honest_miners_bear(&pool, Attack::TlsGarbage, 10, 5, |pool| {
        pool.disconnects("tls") >= 50.0 && pool.bans("ip") == 10.0
    })
    .await;
}
