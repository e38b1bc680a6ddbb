//! Visitors, each from an IP address of its own. They use bare sockets, which leaves the CPU to the
//! node.

use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use futures_util::future::join_all;
use rand::prelude::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpSocket, TcpStream};
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

pub const FILES: [&str; 2] = ["rewards.csv", "statement.csv"];
const CRAWLED: [&str; 8] = [
    "pool",
    "blocks?limit=100",
    "miners",
    "payouts",
    "miners/ADDRESS",
    "miners/ADDRESS/workers",
    "miners/ADDRESS/earnings",
    "miners/ADDRESS/series?step=ten_minutes",
];
const REFETCHED: [&str; 4] = ["pool", "nodes", "miners/ADDRESS", "miners/ADDRESS/workers"];
/// The default rate limit of one address.
const DOWNLOAD_INTERVAL: Duration = Duration::from_millis(100);
const CRAWL_INTERVAL: Duration = Duration::from_millis(20);
const OPEN_INTERVAL: Duration = Duration::from_millis(1);
/// As on the site.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(8);
const ATTEMPTS: u32 = 3;
const OPEN_ATTEMPTS: u32 = 20;
const BROWSER_HEADERS: &str = "host: pool.example\r\naccept: */*\r\naccept-language: en-US,en\r\n\
    user-agent: Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0\r\n\
    sec-fetch-dest: empty\r\nsec-fetch-mode: cors\r\nsec-fetch-site: same-origin\r\n";

#[derive(Clone)]
pub struct Site {
    api: SocketAddr,
    addresses: Arc<[String]>,
    browsers: Handle,
}

/// Pages whose streams are open.
pub struct Pages(JoinSet<Result<()>>);

/// Downloads and a crawler.
pub struct Load {
    tasks: JoinSet<()>,
    counts: [Arc<Counts>; 2],
}

#[derive(Default)]
struct Counts {
    requests: AtomicU64,
    failures: AtomicU64,
}

impl Site {
    pub fn new(api: SocketAddr, addresses: Vec<String>, browsers: Handle) -> Self {
        Self { api, addresses: addresses.into(), browsers }
    }

    pub async fn open_pages(&self, count: u32) -> Result<Pages> {
        let (mut pages, (opened, mut has_opened)) = (JoinSet::new(), mpsc::unbounded_channel());
        for visitor in 0..count {
            let (site, opened) = (self.clone(), opened.clone());
            let page = async move {
                sleep(OPEN_INTERVAL * visitor).await;
                let stream = site.open_stream(visitor, &Counts::default()).await?;
                opened.send(())?;
                drop(opened);
                read_to_end(stream).await?;
                bail!("a stream has ended")
            };
            pages.spawn_on(page, &self.browsers);
        }
        drop(opened);
        for _ in 0..count {
            ensure!(has_opened.recv().await.is_some(), "{:?}", pages.join_next().await);
        }
        Ok(Pages(pages))
    }

    pub fn start_load(&self, downloaders: u32) -> Load {
        let mut load = Load { tasks: JoinSet::new(), counts: Default::default() };
        for visitor in 0..=downloaders {
            let is_crawler = visitor == downloaders;
            let (site, counts) = (self.clone(), load.counts[usize::from(is_crawler)].clone());
            let (paths, interval) = if is_crawler {
                (Vec::from(CRAWLED.map(str::to_owned)), CRAWL_INTERVAL)
            } else {
                (Vec::from(FILES.map(|file| format!("miners/ADDRESS/{file}"))), DOWNLOAD_INTERVAL)
            };
            let requests = async move {
                for path in paths.iter().cycle() {
                    tokio::join!(site.fetch(visitor, path, &counts), sleep(interval));
                }
            };
            load.tasks.spawn_on(requests, &self.browsers);
        }
        load
    }

    /// Connects pages as the site does after its node's death, and describes the outcome.
    pub async fn reconnect(&self, count: u32, spread: Duration) -> Result<String> {
        let (mut pages, counts, started) =
            (JoinSet::new(), Arc::<Counts>::default(), Instant::now());
        for visitor in 0..count {
            let (site, counts) = (self.clone(), counts.clone());
            let page = async move {
                let mut random = StdRng::seed_from_u64(visitor.into());
                sleep(Duration::from_millis(random.random_range(150..500))).await;
                let stream = site.open_stream(visitor, &counts).await?;
                let (opened_after, reading) =
                    (started.elapsed(), tokio::spawn(read_to_end(stream)));
                sleep(spread.mul_f64(random.random())).await;
                let refetches =
                    REFETCHED.map(|path| site.fetch_with_retries(visitor, path, &counts));
                anyhow::Ok((opened_after, join_all(refetches).await.contains(&false), reading))
            };
            pages.spawn_on(page, &self.browsers);
        }
        let (mut last, mut errors) = (Duration::ZERO, 0);
        for page in pages.join_all().await {
            let (opened_after, has_error, reading) = page?;
            (last, errors) = (last.max(opened_after), errors + u32::from(has_error));
            reading.abort();
        }
        Ok(format!(
            "{counts}; {errors} pages with an error; the last stream opened after {last:.1?}"
        ))
    }

    /// Returns the size of an uncompressed file.
    pub async fn download(&self, file: &str) -> Result<usize> {
        let path = format!("miners/ADDRESS/{file}");
        read_to_end(self.request(0, &path, "connection: close").await?).await
    }

    /// Every second page is a miner's.
    async fn open_stream(&self, visitor: u32, counts: &Counts) -> Result<TcpStream> {
        let miner = if visitor.is_multiple_of(2) { "miner:ADDRESS," } else { "" };
        let path = format!("events?compact=true&topics=blocks,{miner}nodes,payouts,pool,subjects");
        for _ in 0..OPEN_ATTEMPTS {
            let opening = self.request(visitor, &path, "accept-encoding: gzip");
            if let Some(stream) = counts.count(opening).await {
                return Ok(stream);
            }
            sleep(Duration::from_millis(2_000 + u64::from(visitor % 2_000))).await;
        }
        bail!("cannot open a stream")
    }

    async fn fetch_with_retries(&self, visitor: u32, path: &str, counts: &Counts) -> bool {
        for attempt in 0..ATTEMPTS {
            if self.fetch(visitor, path, counts).await {
                return true;
            }
            sleep(Duration::from_millis(400 << attempt)).await;
        }
        false
    }

    async fn fetch(&self, visitor: u32, path: &str, counts: &Counts) -> bool {
        let headers = "accept-encoding: gzip, zstd\r\nconnection: close";
        let fetching = async { read_to_end(self.request(visitor, path, headers).await?).await };
        counts.count(fetching).await.is_some()
    }

    /// Returns the connection after the status of a successful response.
    async fn request(&self, visitor: u32, path: &str, headers: &str) -> Result<TcpStream> {
        let socket = TcpSocket::new_v4()?;
        let source = Ipv4Addr::from_bits(Ipv4Addr::new(127, 1, 0, 1).to_bits() + visitor);
        socket.bind((source, 0).into())?;
        let mut stream = socket.connect(self.api).await?;
        let address = &self.addresses[visitor as usize / 2 % self.addresses.len()];
        let path = path.replace("ADDRESS", address);
        let request = format!("GET /api/v1/{path} HTTP/1.1\r\n{BROWSER_HEADERS}{headers}\r\n\r\n");
        stream.write_all(request.as_bytes()).await?;
        let mut status = [0; 12];
        stream.read_exact(&mut status).await?;
        let status = String::from_utf8_lossy(&status);
        ensure!(status == "HTTP/1.1 200", "{path}: {status}");
        Ok(stream)
    }
}

impl Pages {
    /// Fails if a stream has ended early.
    pub async fn close(mut self) -> Result<()> {
        self.0.try_join_next().transpose()?.transpose()?;
        self.0.shutdown().await;
        Ok(())
    }
}

impl Load {
    /// Describes the outcome.
    pub async fn stop(mut self) -> String {
        self.tasks.shutdown().await;
        let [downloads, crawler] = self.counts;
        format!("{downloads}, and {crawler}")
    }
}

impl Counts {
    async fn count<T>(&self, request: impl Future<Output = Result<T>>) -> Option<T> {
        let response = timeout(RESPONSE_TIMEOUT, request).await.ok().and_then(Result::ok);
        self.requests.fetch_add(1, Relaxed);
        self.failures.fetch_add(response.is_none().into(), Relaxed);
        response
    }
}

impl fmt::Display for Counts {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (failures, requests) = (self.failures.load(Relaxed), self.requests.load(Relaxed));
        write!(formatter, "{failures} of {requests} requests failed")
    }
}

/// Returns the number of bytes.
async fn read_to_end(mut stream: TcpStream) -> Result<usize> {
    let (mut buffer, mut total) = (vec![0; 8_192], 0);
    loop {
        match stream.read(&mut buffer).await? {
            0 => return Ok(total),
            bytes => total += bytes,
        }
    }
}
