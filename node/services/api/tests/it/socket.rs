//! An admin socket for tests, with a client that validates the format of every response.
//!
//! The membership routes are not served from the ledger, so their responses have no index. Call
//! them with [`AdminSocket::request_unindexed`].

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context, ensure};
use raftpool_api::{AdminCoinDeps, AdminDeps, AdminServer};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::testing::{MemoryCluster, finalize_version};
use raftpool_testkit::TestClock;
use reqwest::header::HeaderValue;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::doubles::NoBackups;
use crate::support::{NOW_MS, TestBans, TestControl, TestDrain, TestIssuer, TestPayouts, TestPool};

/// A populated pool with an admin socket. Test modules add the requests of their subject.
pub struct TestAdmin {
    pub pool: TestPool,
    pub socket: AdminSocket,
}

impl TestAdmin {
    pub async fn start() -> anyhow::Result<Self> {
        let pool = TestPool::filled().await?;
        let socket = AdminSocket::over(&pool.cluster).await?;
        Ok(Self { pool, socket })
    }
}

/// Starts a populated pool at the latest command version, and its admin socket.
pub async fn finalized() -> anyhow::Result<(TestPool, AdminSocket)> {
    let TestAdmin { pool, socket } = TestAdmin::start().await?;
    pool.propose(finalize_version(1))?;
    Ok((pool, socket))
}

/// An admin socket in a temporary directory, with its mock dependencies and a client.
pub struct AdminSocket {
    http: reqwest::Client,
    pub path: PathBuf,
    /// `None` after a test has taken the server to shut it down.
    pub server: Option<AdminServer>,
    pub control: Arc<TestControl>,
    pub bans: Arc<TestBans>,
    pub payouts: Arc<TestPayouts>,
    _directory: TempDir,
}

impl AdminSocket {
    pub async fn over(cluster: &Arc<MemoryCluster>) -> anyhow::Result<Self> {
        Self::with(admin_deps(cluster)).await
    }

    /// Starts a socket with the given dependencies. The default coin's control, bans and payouts
    /// are replaced by mocks that the test can access.
    pub async fn with(admin_deps: AdminDeps) -> anyhow::Result<Self> {
        Self::with_control(admin_deps, TestControl::default()).await
    }

    pub async fn with_control(
        mut admin_deps: AdminDeps,
        control: TestControl,
    ) -> anyhow::Result<Self> {
        let directory = tempfile::tempdir()?;
        let path = directory.path().join("admin.sock");
        let control = Arc::new(control);
        let bans = Arc::new(TestBans::default());
        let payouts = Arc::new(TestPayouts::default());
        admin_deps.coins[0].control = control.clone();
        admin_deps.coins[0].bans = bans.clone();
        admin_deps.coins[0].payouts = payouts.clone();
        let server = AdminServer::start(&path, admin_deps).await?;
        let http = reqwest::Client::builder().unix_socket(path.as_path()).build()?;
        Ok(Self { http, path, server: Some(server), control, bans, payouts, _directory: directory })
    }

    /// Returns the status and body. Checks that a success is JSON with the same index as its
    /// header, and that any other response is a problem document.
    pub async fn request(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> anyhow::Result<(u16, Value)> {
        let (status, index, body) = self.send(method, path, body).await?;
        if status == StatusCode::OK {
            let index: u64 = index.context("no index")?.to_str()?.parse()?;
            ensure!(body["index"] == json!(index), "{path}: {body}");
        }
        Ok((status.as_u16(), body))
    }

    /// Like [`Self::request`], but checks that neither the header nor the body has an index.
    pub async fn request_unindexed(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> anyhow::Result<(u16, Value)> {
        let (status, index, body) = self.send(method, path, body).await?;
        ensure!(index.is_none() && body["index"].is_null(), "{path}: index {index:?} and {body}");
        Ok((status.as_u16(), body))
    }

    /// Sends a GET request and fails unless the status is 200.
    pub async fn get(&self, path: &str) -> anyhow::Result<Value> {
        let (status, body) = self.request(Method::GET, path, None).await?;
        ensure!(status == 200, "{path}: {status} {body}");
        Ok(body)
    }

    /// Sends a POST request and fails unless the status is 200.
    pub async fn post(&self, path: &str, body: &Value) -> anyhow::Result<Value> {
        let (status, response) = self.try_post(path, body).await?;
        ensure!(status == 200, "{path} {body}: {status} {response}");
        Ok(response)
    }

    /// Sends a POST request, and returns any status with the body.
    pub async fn try_post(&self, path: &str, body: &Value) -> anyhow::Result<(u16, Value)> {
        self.request(Method::POST, path, Some(body)).await
    }

    /// Returns the lines of an NDJSON response.
    pub async fn lines(&self, path: &str) -> anyhow::Result<Vec<Value>> {
        let url = format!("http://localhost{path}");
        let response = self.http.get(url).send().await?.error_for_status()?;
        let kind = response.headers()["content-type"].to_str()?;
        ensure!(kind == "application/x-ndjson", "{path}: {kind}");
        let text = response.text().await?;
        let lines = text.lines().map(serde_json::from_str);
        Ok(lines.collect::<Result<_, _>>()?)
    }

    async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> anyhow::Result<(StatusCode, Option<HeaderValue>, Value)> {
        let mut request = self.http.request(method, format!("http://localhost{path}"));
        if let Some(body) = body {
            request = request.json(body);
        }
        let response = request.send().await?;
        let status = response.status();
        let kind = response.headers()["content-type"].to_str()?.to_owned();
        let expected = match status {
            StatusCode::OK => "application/json",
            _ => "application/problem+json",
        };
        ensure!(kind == expected, "{path}: {status} as {kind}");
        let index = response.headers().get("x-raftpool-index").cloned();
        Ok((status, index, response.json().await?))
    }
}

/// Returns default dependencies, for tests that start their own admin socket.
pub fn admin_deps(cluster: &Arc<MemoryCluster>) -> AdminDeps {
    AdminDeps {
        default_coin: Default::default(),
        cluster: cluster.clone(),
        clock: TestClock::at(NOW_MS),
        drain: Arc::new(TestDrain::default()),
        coins: vec![admin_coin_deps(CoinId::DEFAULT)],
        backups: Arc::new(NoBackups),
        verifier: Arc::new(crate::verifier::WithoutFiles),
        accounts: None,
    }
}

/// Returns the default dependencies for one coin.
pub fn admin_coin_deps(id: CoinId) -> AdminCoinDeps {
    AdminCoinDeps {
        id,
        control: Arc::new(TestControl::default()),
        issuer: Arc::new(TestIssuer::default()),
        bans: Arc::new(TestBans::default()),
        payouts: Arc::new(TestPayouts::default()),
    }
}

/// Adds the author "otto" and the reason "a try" to a request body.
pub fn by_otto(mut body: Value) -> Value {
    body["author"] = json!("otto");
    body["reason"] = json!("a try");
    body
}
