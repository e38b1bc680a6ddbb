//! Open miner pages, which make the requests of the dashboard, and a Prometheus server.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result};
use futures_util::future::join_all;
use raftpool_server::system::local_http_client;
use reqwest::header::ACCEPT_ENCODING;
use tokio::sync::Notify;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::cluster::Member;

const MINUTE: Duration = Duration::from_secs(60);
const SCRAPE_INTERVAL: Duration = Duration::from_secs(15);
const RECONNECT_PAUSE: Duration = Duration::from_secs(3);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
const RECENT_BLOCKS: &str = "blocks?limit=100";
/// Releases without the compact stream lack this filter too.
const OFFLINE_WORKERS: &str = "miners/ADDRESS/workers?limit=100&only=offline";
/// What a page fetches, and the minutes between its requests.
const REFRESHED: [(&str, u32); 13] = [
    ("pool", 1),
    ("miners/ADDRESS", 1),
    ("miners/ADDRESS/workers?limit=100", 1),
    (OFFLINE_WORKERS, 1),
    ("miners/ADDRESS/series?step=ten_minutes", 10),
    ("miners/ADDRESS/earnings", 10),
    ("miners/ADDRESS/payouts?limit=25", 10),
    ("nodes", 10),
    ("network", 10),
    ("connect", 10),
    ("coins", 10),
    ("branding", 10),
    (RECENT_BLOCKS, 60),
];

/// The requests since the last [`Visitors::take`].
#[derive(Default)]
pub struct Visits {
    pub requests: u64,
    pub failures: u64,
    /// The bodies that pages have received, as compressed by the node.
    pub bytes: usize,
}

/// Open pages and scrapers. Clones share their counts.
#[derive(Clone, Default)]
pub struct Visitors(Arc<Mutex<Visits>>);

impl Visitors {
    /// Opens the page of each address on `visited`, until `tasks` is dropped.
    pub async fn open_pages(
        &self,
        visited: &Member,
        addresses: Vec<String>,
        tasks: &mut JoinSet<()>,
    ) -> Result<()> {
        let api = visited.process.addresses().context("the node does not run")?.api;
        let probe =
            local_http_client().build()?.get(format!("http://{api}/api/v1/events?compact=true"));
        let is_compact = probe.send().await?.status() != reqwest::StatusCode::BAD_REQUEST;
        let pages = u32::try_from(addresses.len())?;
        for (number, address) in (0..pages).zip(addresses) {
            // The API limits each IP address.
            let source = Ipv4Addr::from_bits(Ipv4Addr::new(127, 1, 0, 1).to_bits() + number);
            let page = Page {
                http: local_http_client().local_address(IpAddr::V4(source)).build()?,
                base: format!("http://{api}/api/v1"),
                address,
                is_compact,
                blocks_changed: Notify::new(),
                visitors: self.clone(),
            };
            tasks.spawn(async move {
                let phase = f64::from(number) / f64::from(pages);
                // A node responds with "busy" to some of the streams that open at the same moment.
                sleep(RECONNECT_PAUSE.mul_f64(phase)).await;
                tokio::join!(page.refresh(phase), page.follow_events(), page.follow_blocks());
            });
        }
        Ok(())
    }

    /// Scrapes a node's metrics until the future is dropped.
    pub async fn scrape(self, member: Arc<Member>) {
        loop {
            self.count(member.process.metrics().await);
            sleep(SCRAPE_INTERVAL).await;
        }
    }

    pub fn take(&self) -> Visits {
        std::mem::take(&mut self.lock())
    }

    fn count<T>(&self, result: Result<T>) {
        let mut visits = self.lock();
        visits.requests += 1;
        if let Err(error) = result {
            visits.failures += 1;
            if visits.failures == 1 {
                eprintln!("a request failed: {error:#}");
            }
        }
    }

    fn lock(&self) -> MutexGuard<'_, Visits> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

struct Page {
    http: reqwest::Client,
    base: String,
    address: String,
    /// Whether the node has the compact stream. The pages of a release without it fetch everything
    /// once a minute, and the recent blocks after each block event.
    is_compact: bool,
    blocks_changed: Notify,
    visitors: Visitors,
}

impl Page {
    /// `phase`, from 0 to 1, spreads the pages' requests over each interval.
    async fn refresh(&self, phase: f64) {
        let timers = REFRESHED.map(async |(path, minutes)| {
            if path == OFFLINE_WORKERS && !self.is_compact {
                return;
            }
            let path = path.replace("ADDRESS", &self.address);
            let interval = if self.is_compact { minutes * MINUTE } else { MINUTE };
            sleep(interval.mul_f64(phase)).await;
            loop {
                tokio::join!(self.fetch(&path), sleep(interval));
            }
        });
        join_all(timers).await;
    }

    async fn follow_blocks(&self) {
        loop {
            self.blocks_changed.notified().await;
            self.fetch(RECENT_BLOCKS).await;
        }
    }

    async fn follow_events(&self) {
        loop {
            self.visitors.count(self.read_events().await);
            sleep(RECONNECT_PAUSE).await;
        }
    }

    async fn read_events(&self) -> Result<()> {
        let form = if self.is_compact { "&compact=true" } else { "" };
        let path = format!("events?topics=pool,blocks,payouts,nodes,miner:{}{form}", self.address);
        let mut response = self.get(&path).send().await?.error_for_status()?;
        while let Some(chunk) = response.chunk().await? {
            self.visitors.lock().bytes += chunk.len();
            if !self.is_compact && String::from_utf8_lossy(&chunk).contains("event: blocks") {
                self.blocks_changed.notify_one();
            }
        }
        Ok(())
    }

    async fn fetch(&self, path: &str) {
        let fetched = async {
            let response = self.get(path).timeout(REQUEST_TIMEOUT).send().await?;
            let body = response.error_for_status()?.bytes().await?;
            self.visitors.lock().bytes += body.len();
            Ok(())
        };
        self.visitors.count(fetched.await);
    }

    fn get(&self, path: &str) -> reqwest::RequestBuilder {
        self.http.get(format!("{}/{path}", self.base)).header(ACCEPT_ENCODING, "gzip, zstd")
    }
}
