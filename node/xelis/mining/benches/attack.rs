//! Measures how attacks affect honest miners' rate of accepted shares and their response latency.
//!
//! A case passes if connected miners keep at least 90% of their rate and the p99 latency is at most
//! one second. New workers that connect during the attack are measured too, but a busy node turning
//! them away is not a failure.
//!
//! Run it with `cargo bench --workspace --bench attack`. The server, miners and attackers share one
//! process and its cores, so the attackers' own work counts against the server. The server uses a
//! node's default settings. `RAFTPOOL_BENCH_SECONDS` (default 10) sets the length of each attack.
//! The benchmark exits with an error if any case fails.

// The benchmark uses only part of the test harness.
#![allow(clippy::unwrap_used, dead_code)]

#[path = "../tests/stratum/harness/mod.rs"]
mod harness;

use std::process::ExitCode;
use std::time::{Duration, Instant};

use harness::attack::{Attack, Attackers, HonestMiner};
use harness::tls::{CertificateFiles, listener, over_tls};
use harness::{Pool, template};
use raftpool_stratum::{Encryption, StratumConfig};
use raftpool_xelis_mining::GETWORK;

/// Number of honest miners. Half of them use TLS.
const HONEST_MINERS: u8 = 8;
const SHARE_INTERVAL: Duration = Duration::from_millis(200);
/// Interval between new workers.
const NEW_WORKER_INTERVAL: Duration = Duration::from_millis(500);
/// Interval between heights on a fast chain. `FLOOD_INTERVAL` applies in a template flood.
const BLOCK_INTERVAL: Duration = Duration::from_millis(1_000);
const FLOOD_INTERVAL: Duration = Duration::from_millis(20);
/// Pass criteria.
const KEPT_PERCENT_MIN: f64 = 90.0;
const P99_MS_MAX: f64 = 1_000.0;

/// The attack, the number of source addresses, and the connections per address.
type Case = (Option<Attack>, u8, usize);

/// The first case is a template flood, which involves no attacker.
const CASES: [Case; 13] = [
    (None, 0, 0),
    (Some(Attack::InvalidShares), 1, 100),
    (Some(Attack::InvalidShares), 200, 1),
    (Some(Attack::InvalidShares), 200, 5),
    (Some(Attack::StaleShares), 1, 100),
    (Some(Attack::StaleShares), 200, 1),
    (Some(Attack::DuplicateShares), 200, 1),
    (Some(Attack::GetworkShares), 200, 1),
    (Some(Attack::SlowLoris), 200, 20),
    (Some(Attack::LongLines), 100, 2),
    (Some(Attack::DeepJson), 100, 2),
    (Some(Attack::ConnectStorm), 100, 1),
    (Some(Attack::TlsGarbage), 100, 2),
];

#[tokio::main]
async fn main() -> ExitCode {
    let seconds = std::env::var("RAFTPOOL_BENCH_SECONDS");
    let seconds = seconds.map_or(10, |text| text.parse().expect("a number of seconds"));
    let during = Duration::from_secs(seconds);
    let (rate, pace) = (1.0 / SHARE_INTERVAL.as_secs_f64(), SHARE_INTERVAL.as_millis());
    println!(
        "{HONEST_MINERS} honest miners, half of them over TLS, a share every {pace} ms each ({:.0} per second)",
        f64::from(HONEST_MINERS) * rate
    );
    let mut is_good = true;
    for case in CASES {
        is_good &= measure(case, during).await;
    }
    match is_good {
        true => ExitCode::SUCCESS,
        false => ExitCode::FAILURE,
    }
}

/// Measures one attack and returns whether it passes.
async fn measure((attack, addresses, connections): Case, time: Duration) -> bool {
    let files = CertificateFiles::new();
    let mut config = with_node_defaults(over_tls(Encryption::Both, &files));
    let getwork = listener(GETWORK, Encryption::Plain);
    config.listeners.push(getwork);
    let pool = Pool::with(config).await;
    let mut honest = Vec::new();
    for number in 0..HONEST_MINERS {
        let trusted = (number % 2 == 1).then_some(&files.trusted);
        let name = format!("honest-{number}");
        let miner = HonestMiner::connect_as(pool.address(), number, &name, trusted).await;
        honest.push(miner.expect("a miner is let in while there is no attack"));
    }
    let (honest, before) = work(honest, time / 2).await;
    let listener_index = usize::from(attack == Some(Attack::GetworkShares));
    let server = pool.server.local_addresses()[listener_index];
    let attackers = attack.map(|attack| Attackers::start(server, attack, addresses, connections));
    let pace = if attack.is_some() { BLOCK_INTERVAL } else { FLOOD_INTERVAL };
    let (new, (_, during)) = tokio::select! {
        both = async { tokio::join!(connect_new_workers(&pool, &files, time), work(honest, time)) } => both,
        () = advance_chain(&pool, pace) => unreachable!("the chain goes on"),
    };
    let kept = 100.0 * during.rate / before.rate;
    let is_good = kept >= KEPT_PERCENT_MIN && during.p99_ms <= P99_MS_MAX;
    println!(
        "{:<15} {addresses:>3} addresses, {:>4} connections: {kept:>5.1} % of the rate kept, p99 \
         {:>4.0} ms instead of {:.0}: {}; {} refused; new workers: {}; {} attempts, {:.0} workers \
         and {:.0} addresses banned",
        attack.map_or("templates".into(), |attack| format!("{attack:?}")),
        usize::from(addresses) * connections,
        during.p99_ms,
        before.p99_ms,
        if is_good { "good" } else { "BAD" },
        during.rejected,
        new,
        attackers.as_ref().map_or(0, Attackers::attempts),
        pool.metric("bans_total", Some("worker")).abs(),
        pool.metric("bans_total", Some("ip")).abs(),
    );
    drop(attackers);
    pool.server.shutdown().await;
    is_good
}

/// Publishes new heights until cancelled.
async fn advance_chain(pool: &Pool, pace: Duration) {
    let mut ticks = tokio::time::interval(pace);
    for height in 101.. {
        ticks.tick().await;
        pool.new_template(template(height));
    }
}

/// Connects new workers one at a time, every other one over TLS, and returns a summary of the
/// results.
async fn connect_new_workers(pool: &Pool, files: &CertificateFiles, time: Duration) -> String {
    let (started, mut ticks) = (Instant::now(), tokio::time::interval(NEW_WORKER_INTERVAL));
    let (mut attempts, mut latencies) = (0_u8, Vec::new());
    while started.elapsed() < time {
        ticks.tick().await;
        let (connect_started, name) = (Instant::now(), format!("new-{attempts}"));
        let trusted = (attempts % 2 == 1).then_some(&files.trusted);
        attempts = attempts.wrapping_add(1);
        let connecting =
            HonestMiner::connect_as(pool.address(), 100 + attempts % 100, &name, trusted);
        // A worker that gets no response would retry later, and counts as not admitted.
        if let Ok(Some(_)) = tokio::time::timeout(Duration::from_secs(5), connecting).await {
            latencies.push(1e3 * connect_started.elapsed().as_secs_f64());
        }
    }
    latencies.sort_by(f64::total_cmp);
    let longest = latencies.last().copied().unwrap_or(f64::NAN);
    format!("{} of {attempts} let in, in {longest:.0} ms at most", latencies.len())
}

fn with_node_defaults(config: StratumConfig) -> StratumConfig {
    StratumConfig {
        verifier_threads: std::thread::available_parallelism().map_or(1, std::num::NonZero::get),
        connections_max: 20_000,
        connections_per_ip_max: 1_000,
        connections_per_network_max: 4_000,
        ..config
    }
}

struct Measurement {
    /// Accepted shares per second.
    rate: f64,
    p99_ms: f64,
    rejected: usize,
}

/// Lets the miners submit shares at a fixed interval for `time`.
async fn work(honest: Vec<HonestMiner>, time: Duration) -> (Vec<HonestMiner>, Measurement) {
    let started = Instant::now();
    let miners = honest.into_iter().map(|mut miner| {
        tokio::spawn(async move {
            let mut pace = tokio::time::interval(SHARE_INTERVAL);
            let (mut latencies, mut rejected) = (Vec::new(), 0);
            while started.elapsed() < time {
                pace.tick().await;
                match miner.share().await {
                    Ok(latency) => latencies.push(1e3 * latency.as_secs_f64()),
                    Err(_) => rejected += 1,
                }
            }
            (miner, latencies, rejected)
        })
    });
    let miners: Vec<_> = miners.collect();
    let (mut honest, mut latencies, mut rejected) = (Vec::new(), Vec::new(), 0);
    for miner in miners {
        let (miner, miner_latencies, miner_rejected) = miner.await.unwrap();
        honest.push(miner);
        latencies.extend(miner_latencies);
        rejected += miner_rejected;
    }
    latencies.sort_by(f64::total_cmp);
    let measurement = Measurement {
        rate: latencies.len() as f64 / started.elapsed().as_secs_f64(),
        p99_ms: latencies.get(latencies.len() * 99 / 100).copied().unwrap_or(f64::NAN),
        rejected,
    };
    (honest, measurement)
}
