//! Miners that keep every core checking shares, with and without more log-ins than the node can hash.
//! Whoever logs in runs on the same cores, and that counts against the miners as well.
//! Then people who know their password, beside the same storm.

use std::convert::Infallible;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use futures_util::StreamExt;
use futures_util::future::try_join_all;
use futures_util::stream::FuturesUnordered;
use raftpool_tests::account::{PASSWORD, Visitor};
use raftpool_tests::loadgen::Loadgen;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use reqwest::Client;
use serde_json::json;

/// Short, so that the machine is the same in a round and in those around it.
const ROUND: Duration = Duration::from_secs(2);
/// Addresses of the loopback, each of which tries once a second: as often as the node lets it.
const SOURCES: u8 = 100;
/// Each tries once from an address of his own, a second after the one before.
const PEOPLE: u8 = 20;
/// How long the storm has lasted when the first of them comes.
const LEAD: Duration = Duration::from_secs(5);
const NAME: &str = "person";
const HASHES: &str = "raftpool_password_hashes_total";
const SATURATING: [&str; 3] = ["--connections=4", "--saturate", "--in-flight=32"];

pub async fn measure(rounds: u64) -> Result<()> {
    let pool = Pool::start(PoolOptions {
        share_difficulty: 1,
        hashing: true,
        verifier_threads: 0,
        has_accounts: true,
        ..PoolOptions::default()
    })
    .await?;
    pool.control("produce_blocks", json!({"count": 2})).await?;
    println!(
        "accepted shares with v3 hashing on all cores, beside {SOURCES} wrong log-ins a second"
    );
    Visitor::register(pool.node.addresses().context("its addresses")?.api, NAME).await?;
    let guessers = clients(1, SOURCES)?;
    // The default, and what the same storm would take without it.
    for nice in ["19", "0"] {
        ensure!(pool.node.stop().await, "the node did not stop");
        pool.node
            .start(&[("RAFTPOOL__ACCOUNTS__HASHING_NICE", nice)])
            .await?;
        let api = pool.node.addresses().context("its addresses")?.api;
        let (mut ratios, tries) = (Vec::new(), AtomicU64::new(0));
        let mut before = shares_per_second(&pool).await?;
        for _ in 0..rounds {
            let beside = tokio::select! {
                rate = shares_per_second(&pool) => rate?,
                Err(error) = storm(api, &guessers, &tries) => return Err(error),
            };
            let after = shares_per_second(&pool).await?;
            ratios.push(2.0 * beside / (before + after));
            before = after;
        }
        ratios.sort_by(f64::total_cmp);
        println!(
            "  hashing_nice {nice}: {:.3} of the rounds before and after (aim 0.95; median of \
             {rounds}, quartiles {:.3} and {:.3}); {before:.0} shares a second without, {} log-ins \
             tried, {} hashed",
            ratios[ratios.len() / 2],
            ratios[ratios.len() / 4],
            ratios[ratios.len() * 3 / 4],
            tries.into_inner(),
            pool.node.metric(HASHES).await?,
        );
        let half = format!("--shares-per-second={:.0}", before / 2.0);
        for load in [&["--connections=100", &half][..], &SATURATING] {
            let arguments = [load, &["--duration=60"]].concat();
            let _miners = Loadgen::start(&[pool.stratum()], MINERS[0], &arguments)?;
            let tries = AtomicU64::new(0);
            tokio::select! {
                told = people(api) => println!("    beside {}: {}", load.join(" "), told?),
                Err(error) = storm(api, &guessers, &tries) => return Err(error),
            }
        }
    }
    Ok(())
}

/// Says how many got in, and how soon.
async fn people(api: SocketAddr) -> Result<String> {
    let person = async |(second, client): (u64, Client)| {
        tokio::time::sleep(LEAD + Duration::from_secs(second)).await;
        let began = Instant::now();
        let status = log_in(&client, api, NAME.into(), PASSWORD).await?;
        ensure!(
            [201, 429].contains(&status),
            "a person was answered with {status}"
        );
        Ok((status == 201).then(|| began.elapsed()))
    };
    let took = try_join_all((0..).zip(clients(2, PEOPLE)?).map(person)).await?;
    let mut took: Vec<Duration> = took.into_iter().flatten().collect();
    took.sort();
    let times = took.last().map_or_else(String::new, |longest| {
        format!(
            "; median {:.1?}, longest {longest:.1?}",
            took[took.len() / 2]
        )
    });
    Ok(format!(
        "{} of {PEOPLE} people got in at the first try{times}",
        took.len()
    ))
}

async fn shares_per_second(pool: &Pool) -> Result<f64> {
    let duration = format!("--duration={}", ROUND.as_secs());
    let arguments = [&SATURATING[..], &[&duration]].concat();
    let load = Loadgen::start(&[pool.stratum()], MINERS[0], &arguments)?;
    let report = load.report_within(ROUND).await?;
    ensure!(report.unexpected() == 0, "{report}");
    Ok(report.accepted_per_second)
}

/// At fixed times, whether the earlier ones were answered or not.
async fn storm(api: SocketAddr, clients: &[Client], tries: &AtomicU64) -> Result<Infallible> {
    let mut ticks = tokio::time::interval(Duration::from_secs(1) / u32::from(SOURCES));
    let mut open = FuturesUnordered::new();
    loop {
        tokio::select! {
            _ = ticks.tick() => {
                let number = tries.fetch_add(1, Ordering::Relaxed) as usize;
                let (client, name) = (&clients[number % clients.len()], format!("guess-{number}"));
                open.push(log_in(client, api, name, "not the right one"));
            }
            Some(answer) = open.next() => {
                let status = answer?;
                ensure!([401, 429].contains(&status), "a log-in was answered with {status}");
            }
        }
    }
}

/// Gives the status of the answer.
async fn log_in(client: &Client, api: SocketAddr, name: String, password: &str) -> Result<u16> {
    let request = client.post(format!("http://{api}/api/v1/account/session"));
    let body = json!({"name": name, "password": password});
    Ok(request.json(&body).send().await?.status().as_u16())
}

/// Each with an address of the loopback of its own.
fn clients(group: u8, count: u8) -> reqwest::Result<Vec<Client>> {
    let address = |number| IpAddr::from([127, group, number, 1]);
    let client = |number| Client::builder().local_address(address(number)).build();
    (0..count).map(client).collect()
}
