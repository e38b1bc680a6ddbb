//! A running API server over an in-memory cluster.

mod populate;

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};

use anyhow::{Context, ensure};
use prometheus::Registry;
use raftpool_api::{
    AccountDeps, Accounts, ApiConfig, ApiDeps, ApiServer, ApiTls, CoinDeps, PoolMetadata, SiteFile,
};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Command, RejectReason};
use raftpool_ledger::testing::{MemoryCluster, finalize_version};
use raftpool_ledger::{Clock, Cluster, Outcome, compose};
use raftpool_secrets::Keyring;
use raftpool_testkit::TestClock;
use reqwest::{Response, StatusCode};
use serde_json::Value;

use crate::doubles::TestNodeInfo;
pub use crate::doubles::{TestBans, TestControl, TestDrain, TestIssuer, TestPayouts};
use crate::gateways::TestGateways;
use crate::notifications::TestSender;

pub const ALICE: &str = "xet:alice";
pub const BOB: &str = "xet:bob";
pub const NOW_MS: u64 = 1_800_000_000_000;
pub const NETWORK_DIFFICULTY: u64 = 1_024;

/// An API server with its ledger and mock dependencies.
pub struct TestPool {
    pub cluster: Arc<MemoryCluster>,
    pub info: Arc<TestNodeInfo>,
    pub server: ApiServer,
    pub registry: Registry,
    pub http: reqwest::Client,
    pub accounts: Option<Accounts>,
    pub sender: Arc<TestSender>,
    pub clock: Arc<TestClock>,
    pub issuer: Arc<TestIssuer>,
    tls: Option<ApiTls>,
    sequence: AtomicU64,
    /// The `coin` field of proposed commands.
    coin: AtomicU32,
}

/// State shared by the nodes of one pool.
struct Shared {
    cluster: Arc<MemoryCluster>,
    clock: Arc<TestClock>,
    issuer: Arc<TestIssuer>,
    sender: Arc<TestSender>,
    keys: Option<Keyring>,
    tls: Option<ApiTls>,
    other_coin: Option<CoinDeps>,
    change_deps: Box<dyn FnOnce(&mut ApiDeps) + Send>,
}

impl Default for Shared {
    fn default() -> Self {
        Self {
            cluster: Arc::default(),
            clock: TestClock::at(NOW_MS),
            issuer: Arc::default(),
            sender: Arc::default(),
            keys: None,
            tls: None,
            other_coin: None,
            change_deps: Box::new(|_| {}),
        }
    }
}

/// Keeps a paused clock from advancing while the test waits for a socket, until the result is dropped.
pub fn hold_clock() -> impl Sized {
    let (guard, dropped) = std::sync::mpsc::channel::<()>();
    tokio::task::spawn_blocking(move || dropped.recv());
    guard
}

/// Returns the keyring for accounts.
pub fn keys() -> Keyring {
    Keyring::parse(&Keyring::line(1, &[7; 32])).expect("one line of a key")
}

/// Lets a test play a proxy.
pub fn trust_loopback(config: &mut ApiConfig) {
    config.proxied_from = vec!["127.0.0.1/32".parse().expect("a network")];
}

impl TestPool {
    /// Starts an API over an empty ledger.
    pub async fn empty() -> anyhow::Result<Self> {
        Self::with(|_| {}).await
    }

    /// Starts an API over an empty ledger with a modified configuration.
    pub async fn with(change: impl FnOnce(&mut ApiConfig)) -> anyhow::Result<Self> {
        Self::over(change, |cluster| cluster).await
    }

    /// Starts an API that also serves the given miner routes.
    pub async fn with_miners(
        change: impl FnOnce(&mut ApiConfig),
        miners: axum::Router,
    ) -> anyhow::Result<Self> {
        Self::serve(change, |cluster| cluster, miners, None).await
    }

    /// Like [`Self::with_miners`], but also accepts TLS.
    pub async fn with_tls(
        change: impl FnOnce(&mut ApiConfig),
        miners: axum::Router,
        tls: ApiTls,
    ) -> anyhow::Result<Self> {
        Self::serve(change, |cluster| cluster, miners, Some(tls)).await
    }

    /// Starts an API over the cluster that `wrap` returns.
    pub async fn over(
        change: impl FnOnce(&mut ApiConfig),
        wrap: impl FnOnce(Arc<MemoryCluster>) -> Arc<dyn Cluster>,
    ) -> anyhow::Result<Self> {
        Self::serve(change, wrap, axum::Router::new(), None).await
    }

    async fn serve(
        change: impl FnOnce(&mut ApiConfig),
        wrap: impl FnOnce(Arc<MemoryCluster>) -> Arc<dyn Cluster>,
        miners: axum::Router,
        tls: Option<ApiTls>,
    ) -> anyhow::Result<Self> {
        let shared = Shared { tls, ..Shared::default() };
        Self::start(shared, change, wrap, miners).await
    }

    /// Starts a populated pool with accounts enabled.
    pub async fn with_accounts() -> anyhow::Result<Self> {
        let first = Self::filled().await?;
        first.propose(finalize_version(1))?;
        // Some tests read thousands of workers in an unoptimized build.
        let long_timeout = |config: &mut ApiConfig| config.request_timeout_ms = 60_000;
        let pool = first.add_node(keys(), long_timeout, |cluster| cluster).await?;
        Ok(Self { sequence: first.sequence, ..pool })
    }

    /// Starts a populated pool with accounts enabled and support for a second coin, which is not
    /// yet added to the ledger.
    pub async fn with_supported_coin(
        coin: CoinDeps,
        change: impl FnOnce(&mut ApiConfig),
    ) -> anyhow::Result<Self> {
        let first = Self::filled().await?;
        first.propose(finalize_version(1))?;
        let shared = Shared {
            cluster: first.cluster.clone(),
            keys: Some(keys()),
            // Separate issuers would generate the same secrets.
            issuer: first.issuer.clone(),
            other_coin: Some(coin),
            ..Shared::default()
        };
        let pool = Self::start(shared, change, |cluster| cluster, axum::Router::new()).await?;
        Ok(Self { sequence: first.sequence, ..pool })
    }

    /// Starts an API with accounts over an empty ledger, at `now_ms` and with other dependencies.
    pub async fn with_deps(
        now_ms: u64,
        change: impl FnOnce(&mut ApiDeps) + Send + 'static,
    ) -> anyhow::Result<Self> {
        let shared = Shared {
            clock: TestClock::at(now_ms),
            keys: Some(keys()),
            change_deps: Box::new(change),
            ..Shared::default()
        };
        let long_timeout = |config: &mut ApiConfig| config.request_timeout_ms = 60_000;
        Self::start(shared, long_timeout, |cluster| cluster, axum::Router::new()).await
    }

    /// Starts another node over the same ledger, with accounts that use `keys`.
    pub async fn add_node(
        &self,
        keys: Keyring,
        change: impl FnOnce(&mut ApiConfig),
        wrap: impl FnOnce(Arc<MemoryCluster>) -> Arc<dyn Cluster>,
    ) -> anyhow::Result<Self> {
        let shared = Shared {
            cluster: self.cluster.clone(),
            clock: self.clock.clone(),
            issuer: self.issuer.clone(),
            sender: self.sender.clone(),
            keys: Some(keys),
            tls: self.tls.clone(),
            ..Shared::default()
        };
        Self::start(shared, change, wrap, axum::Router::new()).await
    }

    async fn start(
        shared: Shared,
        change: impl FnOnce(&mut ApiConfig),
        wrap: impl FnOnce(Arc<MemoryCluster>) -> Arc<dyn Cluster>,
        miners: axum::Router,
    ) -> anyhow::Result<Self> {
        let Shared { cluster, clock, issuer, sender, keys, tls, other_coin, change_deps } = shared;
        let info = Arc::new(TestNodeInfo::default());
        let registry = Registry::new();
        let mut config = ApiConfig::new("127.0.0.1:0".parse()?);
        // Tests that play a proxy send many requests for one visitor, so disable the rate limit.
        config.requests_per_minute_per_ip_max = 0;
        // Tests read the metrics and the conditions without a health listener.
        config.serves_diagnostics = true;
        change(&mut config);
        let accounts = keys.map(|keys| AccountDeps {
            keys: Arc::new(keys),
            site_url: Some("https://pool.example".into()),
            pool_name: about().pool_name,
            sender: sender.clone(),
            gateways: Arc::new(TestGateways),
            registry: registry.clone(),
            // Keep normal priority, because other tests saturate the CPU.
            hashing_nice: 0,
        });
        let accounts = accounts.map(Accounts::start).transpose()?;
        let default = CoinDeps {
            id: CoinId::DEFAULT,
            live: info.clone(),
            control: Arc::new(TestControl::default()),
            issuer: issuer.clone(),
            about: about(),
            registry: registry.clone(),
        };
        let mut deps = ApiDeps {
            default_coin: Default::default(),
            miners,
            tls: tls.clone(),
            accounts: accounts.clone(),
            cluster: wrap(cluster.clone()),
            clock: clock.clone(),
            coins: [default].into_iter().chain(other_coin).collect(),
            site: SITE.to_vec(),
        };
        change_deps(&mut deps);
        let server = ApiServer::start(config, deps).await?;
        Ok(Self {
            cluster,
            info,
            server,
            registry,
            http: reqwest::Client::new(),
            accounts,
            sender,
            clock,
            issuer,
            tls,
            sequence: AtomicU64::new(0),
            coin: AtomicU32::new(0),
        })
    }

    /// Starts an API over a ledger with settings, work from two miners, five blocks and two
    /// payouts.
    pub async fn filled() -> anyhow::Result<Self> {
        let pool = Self::empty().await?;
        pool.set_up()?;
        pool.credit(ALICE, "garage", 300)?;
        pool.credit(ALICE, "attic", 200)?;
        pool.credit(BOB, "rig", 500)?;
        pool.reject(BOB, "rig", RejectReason::Stale, 3)?;
        for number in 1..=5 {
            pool.record_block(number)?;
        }
        pool.settle_block(1, 1_000_000)?;
        pool.settle_block(2, 1_000_001)?;
        pool.orphan_block(3)?;
        pool.pay(1, &[(ALICE, 400_000), (BOB, 300_000)])?;
        pool.confirm(1)?;
        pool.pay(2, &[(ALICE, 100_000)])?;
        Ok(pool)
    }

    /// Sends later requests on behalf of a public IP address, to which the limits per address apply.
    /// The configuration must [trust loopback](trust_loopback).
    pub fn with_public_visitor(self) -> anyhow::Result<Self> {
        let mut headers = reqwest::header::HeaderMap::new();
        headers.insert("x-forwarded-for", "203.0.113.7".parse()?);
        Ok(Self { http: reqwest::Client::builder().default_headers(headers).build()?, ..self })
    }

    pub fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.server.local_addr())
    }

    pub async fn get(&self, path: &str) -> anyhow::Result<Response> {
        Ok(self.http.get(self.url(path)).send().await?)
    }

    /// Returns the body of a successful response, checking that the header and the body have the
    /// same index.
    pub async fn json(&self, path: &str) -> anyhow::Result<Value> {
        let response = self.get(path).await?;
        ensure!(response.status() == StatusCode::OK, "{path}: {}", response.status());
        let index: u64 = response.headers()["x-raftpool-index"].to_str()?.parse()?;
        let body: Value = response.json().await?;
        ensure!(body["index"] == index, "{path}: index {index} and {body}");
        ensure!(body["ledger_time_ms"].is_u64(), "{path}: no ledger time");
        Ok(body)
    }

    /// Like [`Self::get`], with request headers.
    pub async fn get_with(&self, path: &str, headers: &[(&str, &str)]) -> anyhow::Result<Response> {
        let mut request = self.http.get(self.url(path));
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        Ok(request.send().await?)
    }

    /// Returns the body of an error response, checking that it is a problem document with the given
    /// status.
    pub async fn problem(&self, path: &str, status: u16) -> anyhow::Result<Value> {
        let response = self.get(path).await?;
        ensure!(response.status().as_u16() == status, "{path}: {}", response.status());
        let kind = response.headers()["content-type"].to_str()?.to_owned();
        ensure!(kind == "application/problem+json", "{path}: {kind}");
        let body: Value = response.json().await?;
        ensure!(body["status"] == status, "{path}: {body}");
        for field in ["type", "title", "code", "detail"] {
            ensure!(body[field].as_str().is_some_and(|text| !text.is_empty()), "{path}: {body}");
        }
        Ok(body)
    }

    /// Runs `fill` with its commands addressed to `coin`.
    pub fn in_coin<T>(&self, coin: CoinId, fill: impl FnOnce() -> T) -> T {
        self.coin.store(coin.field(), Ordering::Relaxed);
        let filled = fill();
        self.coin.store(0, Ordering::Relaxed);
        filled
    }

    pub fn propose(&self, body: Body) -> anyhow::Result<Outcome> {
        let committed = self.cluster.propose_now(Command {
            coin: self.coin.load(Ordering::Relaxed),
            ..compose("test", self.clock.now_ms(), body)
        })?;
        match committed.outcome {
            Outcome::Rejected(rejection) => anyhow::bail!("rejected: {rejection}"),
            Outcome::SharesCredited { rejected, .. } if !rejected.is_empty() => {
                anyhow::bail!("shares rejected: {rejected:?}")
            }
            outcome => Ok(outcome),
        }
    }
}

/// Returns the pool's operator-configured description.
fn about() -> PoolMetadata {
    PoolMetadata {
        pool_name: Some("Test pool".into()),
        explorer_block_url: Some("https://explorer.example/{hash}".into()),
        address_prefix: "xet",
        block_time_ms: 5_000,
        algorithm: "XelisHash",
        family: "xelis",
        miningcore_pool_ids: vec!["xel1".into(), "xel1-solo".into()],
        difficulty_range: Some((1_000, 9_000_000)),
        ..PoolMetadata::default()
    }
}

/// A dashboard of three files.
const SITE: [SiteFile; 3] = [
    SiteFile {
        path: "index.html",
        bytes: b"<!doctype html><title>Raftpool</title>\
                 <script>theme()</script><script src=\"/assets/app-1f.js\"></script>",
    },
    SiteFile { path: "assets/app-1f.js", bytes: &[b'a'; 4_096] },
    SiteFile { path: "favicon.svg", bytes: b"<svg/>" },
];

/// Parses a decimal string from an API response.
pub fn decimal(value: &Value) -> anyhow::Result<u128> {
    let text = value.as_str().with_context(|| format!("{value} is not text"))?;
    Ok(text.parse()?)
}
