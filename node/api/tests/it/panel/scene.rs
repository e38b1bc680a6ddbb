//! A panel over a populated pool, with one operator per role. An operator's name and session token
//! both equal the name of the role.

use std::sync::{Arc, Mutex};

use anyhow::{Context, ensure};
use raftpool_api::panel::{PanelConfig, PanelParts, PanelServer};
use raftpool_api::{AdminCoinParts, AdminParts, ApiTls};
use raftpool_ledger::cluster::{
    BoxFuture, BoxStream, ClusterEvent, Committed, Leadership, ProposeError, Query, ReadError,
};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{ChangeSettings, Command, CredentialKind, Role, Settings};
use raftpool_ledger::testing::{MemoryCluster, SAMPLE_COIN, create_user, log_in, register_user};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Cluster, compose};
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

use crate::socket::{AdminSocket, coin_parts, parts};
use crate::support::{NOW_MS, TestPool};

/// Roles in ascending order of privilege. The operators' user IDs start at 1.
pub const ROLES: [&str; 4] = ["viewer", "support", "cashier", "owner"];
pub const CASHIER_ID: u64 = 3;
pub const OWNER_ID: u64 = 4;

pub struct Scene {
    pub pool: TestPool,
    pub socket: AdminSocket,
    pub panel: PanelServer,
    cluster: Arc<Overtaking>,
}

impl Scene {
    pub async fn begin() -> anyhow::Result<Self> {
        Self::with(|_| {}, None).await
    }

    pub async fn with(
        change: impl FnOnce(&mut PanelConfig),
        tls: Option<ApiTls>,
    ) -> anyhow::Result<Self> {
        let pool = TestPool::with_accounts().await?;
        let roles = [Role::Viewer, Role::Support, Role::Cashier, Role::Owner];
        for ((name, role), id) in ROLES.into_iter().zip(roles).zip(1..) {
            pool.propose(create_user(id, name, role))?;
            pool.propose(log_in(id, CredentialKind::PanelSession, name))?;
        }
        pool.propose(register_user(5, "ann", "ann"))?;
        let cluster = Arc::new(Overtaking { inner: pool.cluster.clone(), first: Mutex::default() });
        let default = AdminCoinParts { issuer: pool.issuer.clone(), ..coin_parts(CoinId::DEFAULT) };
        let parts = AdminParts {
            cluster: cluster.clone(),
            clock: pool.clock.clone(),
            coins: vec![default, coin_parts(SAMPLE_COIN)],
            accounts: pool.accounts.clone(),
            ..parts(&pool.cluster)
        };
        let socket = AdminSocket::with(parts).await?;
        let mut config = config("127.0.0.1:0")?;
        change(&mut config);
        let admin = socket.server.as_ref().context("a socket")?;
        let panel = PanelServer::start(config, PanelParts { admin, site: Vec::new(), tls }).await?;
        Ok(Self { pool, socket, panel, cluster })
    }

    /// Builds a request without headers.
    pub fn bare(&self, method: Method, path: &str) -> RequestBuilder {
        let url = format!("http://{}{path}", self.panel.local_addr());
        self.pool.http.request(method, url)
    }

    /// Builds a request under `/admin/v1` with a session cookie.
    pub fn by(&self, session: &str, method: Method, path: &str) -> RequestBuilder {
        let request = self.bare(method, &format!("/admin/v1{path}"));
        request.header("cookie", format!("raftpool-panel={session}"))
    }

    /// Reads `path` as the viewer.
    pub async fn read(&self, path: &str) -> anyhow::Result<Value> {
        let (code, body) = answer(self.by("viewer", Method::GET, path)).await?;
        ensure!(code == "ok", "{path}: {body}");
        Ok(body)
    }

    /// Posts like the panel frontend, with the reason "a try", and checks the response code.
    pub async fn post(
        &self,
        session: &str,
        path: &str,
        mut body: Value,
        wanted: &str,
    ) -> anyhow::Result<Value> {
        body["reason"] = json!("a try");
        let request = self.by(session, Method::POST, path).json(&body);
        let (code, body) = answer(request.header("sec-fetch-site", "same-origin")).await?;
        ensure!(code == wanted, "{session} at {path}: {body}, and not {wanted}");
        Ok(body)
    }

    /// Returns a command that applies `change` to the current settings.
    pub fn setting(&self, change: impl FnOnce(&mut Settings)) -> anyhow::Result<Body> {
        let mut settings = LedgerView::new(&self.pool.cluster.state()).settings()?;
        change(settings.as_mut().context("settings")?);
        let reason = "a try".into();
        Ok(Body::ChangeSettings(ChangeSettings { settings, reason, replaces: None }))
    }

    /// Requires approval for payout 3 and all later payouts.
    pub fn want_approvals(&self, are_two: bool) -> anyhow::Result<()> {
        self.pool.confirm(2)?;
        self.pool.propose(self.setting(|settings| {
            settings.payout_approval_above_atomic = Some(0);
            settings.payout_two_approvals = are_two;
        })?)?;
        Ok(())
    }

    /// Commits `body` immediately before the panel's next command.
    pub fn overtake_with(&self, body: Body) {
        *self.cluster.first.lock().expect("no panic") = Some(body);
    }
}

pub fn config(listen: &str) -> anyhow::Result<PanelConfig> {
    Ok(PanelConfig {
        listen: listen.parse()?,
        hosts: Vec::new(),
        allowed_from: Vec::new(),
        proxied_from: Vec::new(),
    })
}

/// Sends the request and returns "ok" or the problem code, together with the body.
pub async fn answer(request: RequestBuilder) -> anyhow::Result<(String, Value)> {
    let response = request.send().await?;
    let is_ok = response.status().is_success();
    let body: Value = response.json().await.unwrap_or_default();
    let code = if is_ok { Some("ok") } else { body["code"].as_str() };
    Ok((code.context("a problem")?.to_owned(), body))
}

pub async fn code(request: RequestBuilder) -> anyhow::Result<String> {
    Ok(answer(request).await?.0)
}

/// Returns the given field of every row.
pub fn column<'a>(rows: &'a Value, field: &str) -> Vec<&'a Value> {
    let rows = rows.as_array().expect("rows").iter();
    rows.map(|row| &row[field]).collect()
}

struct Overtaking {
    inner: Arc<MemoryCluster>,
    first: Mutex<Option<Body>>,
}

impl Cluster for Overtaking {
    fn propose(&self, command: Command) -> BoxFuture<'_, Result<Committed, ProposeError>> {
        if let Some(body) = self.first.lock().expect("no panic").take() {
            let first = self.inner.propose_now(compose("test", NOW_MS, body));
            first.expect("a cluster without faults");
        }
        self.inner.propose(command)
    }

    fn read(&self, query: Query<'_>) -> Result<u64, ReadError> {
        self.inner.read(query)
    }

    fn linearize(&self) -> BoxFuture<'_, Result<u64, ReadError>> {
        self.inner.linearize()
    }

    fn leadership(&self) -> Leadership {
        self.inner.leadership()
    }

    fn watch(&self) -> BoxStream<ClusterEvent> {
        self.inner.watch()
    }
}
