//! A storm of wrong logins, and people who know their password beside it.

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

/// Addresses of the loopback, each of which tries once a second: as often as the node lets it.
pub const SOURCES: u8 = 100;
/// Each tries once from an address of his own, a second after the one before.
const PEOPLE: u8 = 20;
/// How long the storm has lasted when the first of them comes.
const LEAD: Duration = Duration::from_secs(5);
/// The account that people log in to.
pub const NAME: &str = "person";

/// Says how many people got in at the first try, and how soon.
///
/// # Errors
/// When a login gets an unexpected response.
pub async fn people_beside_storm(api: SocketAddr) -> Result<String> {
    let tries = AtomicU64::new(0);
    tokio::select! {
        told = people(api) => told,
        Err(error) = storm(api, &tries) => Err(error),
    }
}

async fn people(api: SocketAddr) -> Result<String> {
    let person = async |(second, client): (u64, Client)| {
        tokio::time::sleep(LEAD + Duration::from_secs(second)).await;
        let began = Instant::now();
        let status = log_in(&client, api, NAME.into(), PASSWORD).await?;
        ensure!([201, 429].contains(&status), "a person was answered with {status}");
        Ok((status == 201).then(|| began.elapsed()))
    };
    let took = try_join_all((0..).zip(clients(2, PEOPLE)?).map(person)).await?;
    let mut took: Vec<Duration> = took.into_iter().flatten().collect();
    took.sort();
    let times = took.last().map_or_else(String::new, |longest| {
        format!("; median {:.1?}, longest {longest:.1?}", took[took.len() / 2])
    });
    Ok(format!("{} of {PEOPLE} people got in at the first try{times}", took.len()))
}

/// Wrong logins at fixed times, whether the earlier ones were answered or not.
///
/// # Errors
/// When one gets an unexpected response.
pub async fn storm(api: SocketAddr, tries: &AtomicU64) -> Result<Infallible> {
    let clients = clients(1, SOURCES)?;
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
