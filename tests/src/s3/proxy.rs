//! An HTTP proxy that makes an S3 server as awkward as a provider: slow, throttling, full, or denying
//! single operations and objects.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::Result;
use axum::body::{Body, Bytes, to_bytes};
use axum::extract::{Request, State};
use axum::http::header::TRANSFER_ENCODING;
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse, Response};
use tokio::net::TcpListener;
use tokio::sync::{RwLock, watch};
use tokio::task::JoinHandle;

use super::{BUCKET, S3Server};
use crate::files::files_under;
use crate::remote::is_in;

/// The error code of a write that exceeds the quota, as in MinIO.
pub const QUOTA_EXCEEDED: &str = "XMinioAdminBucketQuotaExceeded";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operation {
    List,
    Head,
    Read,
    Write,
    Delete,
}

/// What happens to a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    Delay(Duration),
    /// The response takes as long as at this many bytes per second.
    Throttle(u32),
    /// Waits for the next rule, which then applies.
    Hold,
    /// 503 `SlowDown`
    SlowDown,
    /// 403 `AccessDenied`
    Deny,
    /// The request takes effect, but the response is 500 `InternalError`.
    LoseResponse,
}

/// Decides the fault of an operation on a key, which is empty for a listing.
type Rule = Arc<dyn Fn(Operation, &str) -> Option<Fault> + Send + Sync>;

/// A server behind a proxy. Both stop on drop.
pub struct AwkwardBucket {
    /// Bypasses the proxy.
    pub server: S3Server,
    address: SocketAddr,
    shared: Arc<Shared>,
    task: JoinHandle<()>,
}

struct Shared {
    upstream: SocketAddr,
    objects: PathBuf,
    http: reqwest::Client,
    rule: watch::Sender<Rule>,
    conditions: Mutex<Conditions>,
    /// Makes a change atomic, as it is in S3 but not in this server.
    changes: RwLock<()>,
}

#[derive(Default)]
struct Conditions {
    quota_bytes: Option<u64>,
    cold_keys: BTreeSet<String>,
    requests: Vec<(Operation, String)>,
}

impl AwkwardBucket {
    /// Starts with an empty bucket and no fault.
    pub async fn start() -> Result<Self> {
        let server = S3Server::start().await?;
        let rule: Rule = Arc::new(|_, _| None);
        let shared = Arc::new(Shared {
            upstream: server.address,
            objects: server.directory.path().join("buckets").join(BUCKET),
            http: reqwest::Client::builder().no_proxy().build()?,
            rule: watch::Sender::new(rule),
            conditions: Mutex::default(),
            changes: RwLock::default(),
        });
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        let router = axum::Router::new().fallback(handle).with_state(shared.clone());
        let task = tokio::spawn(async move { drop(axum::serve(listener, router).await) });
        Ok(Self { server, address, shared, task })
    }

    /// Returns the TOML table `[name]` for the whole bucket, through the proxy.
    pub fn section(&self, name: &str) -> String {
        self.server.section_at(self.address, name, "")
    }

    pub fn set_rule(
        &self,
        rule: impl Fn(Operation, &str) -> Option<Fault> + Send + Sync + 'static,
    ) {
        self.shared.rule.send_replace(Arc::new(rule));
    }

    /// Removes the rule and the quota.
    pub fn heal(&self) {
        self.shared.conditions().quota_bytes = None;
        self.set_rule(|_, _| None);
    }

    /// Sets the quota to what the bucket holds now.
    pub async fn make_full(&self) -> Result<()> {
        let _unchanged = self.shared.changes.read().await;
        self.shared.conditions().quota_bytes = Some(self.shared.size_bytes()?);
        Ok(())
    }

    /// Moves an object to cold storage: it cannot be read until it is written again.
    pub fn make_cold(&self, key: &str) {
        self.shared.conditions().cold_keys.insert(key.to_owned());
    }

    /// Returns the objects that are still in cold storage.
    pub fn cold_keys(&self) -> BTreeSet<String> {
        self.shared.conditions().cold_keys.clone()
    }

    /// Returns the keys of the objects in a folder such as `files`, encrypted or not, without any
    /// fault. An empty name selects all but the key files, without which no node can start to upload.
    pub async fn keys(&self, folder: &str) -> Result<Vec<String>> {
        let _unchanged = self.shared.changes.read().await;
        let keys = self.server.storage("")?.list("").await?.into_iter().map(|object| object.key);
        let is_wanted =
            |key: &String| if folder.is_empty() { !is_in(key, "keys") } else { is_in(key, folder) };
        Ok(keys.filter(is_wanted).collect())
    }

    /// Returns the key of each request of this kind that has arrived.
    pub fn requests(&self, operation: Operation) -> Vec<String> {
        let conditions = self.shared.conditions();
        let requests = conditions.requests.iter().filter(|(kind, _)| *kind == operation);
        requests.map(|(_, key)| key.clone()).collect()
    }

    pub fn forget_requests(&self) {
        self.shared.conditions().requests.clear();
    }
}

impl Drop for AwkwardBucket {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn handle(State(shared): State<Arc<Shared>>, request: Request) -> Response {
    let (head, body) = request.into_parts();
    let Ok(body) = to_bytes(body, usize::MAX).await else {
        return error(StatusCode::BAD_REQUEST, "IncompleteBody");
    };
    let key = head.uri.path().splitn(3, '/').nth(2).unwrap_or_default().to_owned();
    let operation = match head.method {
        Method::GET if key.is_empty() => Operation::List,
        Method::GET => Operation::Read,
        Method::HEAD => Operation::Head,
        Method::DELETE => Operation::Delete,
        _ => Operation::Write,
    };
    shared.conditions().requests.push((operation, key.clone()));
    let fault = shared.fault(operation, &key).await;
    match fault {
        Some(Fault::SlowDown) => return error(StatusCode::SERVICE_UNAVAILABLE, "SlowDown"),
        Some(Fault::Deny) => return error(StatusCode::FORBIDDEN, "AccessDenied"),
        Some(Fault::Delay(delay)) => tokio::time::sleep(delay).await,
        _ => {}
    }
    // In a task, so that a client that is killed leaves no partial object.
    let served = tokio::spawn(async move { shared.serve(operation, &key, head, body).await });
    let (Ok(Ok((response, size_bytes))), false) =
        (served.await, fault == Some(Fault::LoseResponse))
    else {
        return error(StatusCode::INTERNAL_SERVER_ERROR, "InternalError");
    };
    if let Some(Fault::Throttle(rate)) = fault {
        tokio::time::sleep(Duration::from_secs(size_bytes as u64) / rate).await;
    }
    response
}

impl Shared {
    async fn fault(&self, operation: Operation, key: &str) -> Option<Fault> {
        let mut rules = self.rule.subscribe();
        loop {
            let rule = rules.borrow_and_update().clone();
            match rule(operation, key) {
                Some(Fault::Hold) => rules.changed().await.ok()?,
                fault => return fault,
            }
        }
    }

    /// Returns the response and the size of its body.
    async fn serve(
        &self,
        operation: Operation,
        key: &str,
        head: Parts,
        body: Bytes,
    ) -> Result<(Response, usize)> {
        if !matches!(operation, Operation::Write | Operation::Delete) {
            let _unchanged = self.changes.read().await;
            if operation == Operation::Read && self.conditions().cold_keys.contains(key) {
                return Ok((error(StatusCode::FORBIDDEN, "InvalidObjectState"), 0));
            }
            return self.forward(head, body).await;
        }
        let _changing = self.changes.write().await;
        let quota_bytes = self.conditions().quota_bytes.filter(|_| operation == Operation::Write);
        if let Some(quota_bytes) = quota_bytes
            && self.size_bytes()? + body.len() as u64 > quota_bytes
        {
            return Ok((error(StatusCode::BAD_REQUEST, QUOTA_EXCEEDED), 0));
        }
        self.conditions().cold_keys.remove(key);
        self.forward(head, body).await
    }

    /// Keeps every header, because the signature covers them.
    async fn forward(&self, head: Parts, body: Bytes) -> Result<(Response, usize)> {
        let url = format!("http://{}{}", self.upstream, head.uri);
        let request = self.http.request(head.method, url).headers(head.headers).body(body);
        let response = request.send().await?;
        let (status, mut headers) = (response.status(), response.headers().clone());
        headers.remove(TRANSFER_ENCODING);
        let body = response.bytes().await?;
        let size_bytes = body.len();
        Ok(((status, headers, Body::from(body)).into_response(), size_bytes))
    }

    fn size_bytes(&self) -> Result<u64> {
        let files = files_under(&self.objects, |_| false)?;
        files.iter().map(|file| Ok(file.metadata()?.len())).sum()
    }

    fn conditions(&self) -> MutexGuard<'_, Conditions> {
        self.conditions.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn error(status: StatusCode, code: &str) -> Response {
    (status, format!("<Error><Code>{code}</Code></Error>")).into_response()
}
