//! A flood of failed logins, and legitimate logins during it.

use std::convert::Infallible;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use futures_util::StreamExt;
use futures_util::future::try_join_all;
use futures_util::stream::FuturesUnordered;
use reqwest::Client;
use serde_json::json;

use crate::account::PASSWORD;

/// Number of loopback source addresses. Each tries once per second, the most that the node allows.
pub const SOURCES: u8 = 100;
/// Number of legitimate users. Each tries once from its own address, one second after the previous
/// one.
const USERS: u8 = 20;
/// How long the flood runs before the first legitimate login.
const FLOOD_LEAD_TIME: Duration = Duration::from_secs(5);
/// The account that legitimate users log in to.
pub const NAME: &str = "person";

/// Returns a summary of how many legitimate logins succeeded at the first attempt during a flood,
/// and their latency.
pub async fn logins_during_flood(api: SocketAddr) -> Result<String> {
    let attempts = AtomicU64::new(0);
    tokio::select! {
        summary = legitimate_logins(api) => summary,
        Err(error) = login_flood(api, &attempts) => Err(error),
    }
}

async fn legitimate_logins(api: SocketAddr) -> Result<String> {
    let attempt = async |(second, client): (u64, Client)| {
        tokio::time::sleep(FLOOD_LEAD_TIME + Duration::from_secs(second)).await;
        let began = Instant::now();
        let status = log_in(&client, api, NAME.into(), PASSWORD).await?;
        ensure!([201, 429].contains(&status), "a person was answered with {status}");
        Ok((status == 201).then(|| began.elapsed()))
    };
    let latencies = try_join_all((0..).zip(clients(2, USERS)?).map(attempt)).await?;
    let mut latencies: Vec<Duration> = latencies.into_iter().flatten().collect();
    latencies.sort();
    let times = latencies.last().map_or_else(String::new, |longest| {
        format!("; median {:.1?}, longest {longest:.1?}", latencies[latencies.len() / 2])
    });
    Ok(format!("{} of {USERS} people got in at the first try{times}", latencies.len()))
}

/// Sends failing logins at a fixed rate, without waiting for earlier responses. Returns only on an
/// error or an unexpected response.
pub async fn login_flood(api: SocketAddr, attempts: &AtomicU64) -> Result<Infallible> {
    let clients = clients(1, SOURCES)?;
    let mut ticks = tokio::time::interval(Duration::from_secs(1) / u32::from(SOURCES));
    let mut pending = FuturesUnordered::new();
    loop {
        tokio::select! {
            _ = ticks.tick() => {
                let number = attempts.fetch_add(1, Ordering::Relaxed) as usize;
                let (client, name) = (&clients[number % clients.len()], format!("guess-{number}"));
                pending.push(log_in(client, api, name, "not the right one"));
            }
            Some(response) = pending.next() => {
                let status = response?;
                ensure!([401, 429].contains(&status), "a log-in was answered with {status}");
            }
        }
    }
}

/// Attempts a login and returns the HTTP status.
async fn log_in(client: &Client, api: SocketAddr, name: String, password: &str) -> Result<u16> {
    let request = client.post(format!("http://{api}/api/v1/account/session"));
    let body = json!({"name": name, "password": password});
    Ok(request.json(&body).send().await?.status().as_u16())
}

/// Creates clients that each have their own loopback source address.
fn clients(group: u8, count: u8) -> reqwest::Result<Vec<Client>> {
    let address = |number| IpAddr::from([127, group, number, 1]);
    let client = |number| Client::builder().local_address(address(number)).build();
    (0..count).map(client).collect()
}
