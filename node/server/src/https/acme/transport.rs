//! The HTTPS client for `instant_acme`. It limits each request's duration, and records the CA's
//! `Retry-After`.

use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};
use bytes::Bytes;
use http_body_util::BodyExt;
use hyper::{Request, Response, StatusCode};
use instant_acme::{BodyWrapper, BytesResponse, Error, HttpClient, Problem};
use parking_lot::Mutex;
use raftpool_base::pem::normalize_pem;
use raftpool_net::http::{Client, retry_after};
use raftpool_net::tls::TrustRoots;

use crate::system::now_ms;

/// Timeout for one request.
const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Clone)]
pub(super) struct Transport {
    client: Client,
    retry_after: Arc<Mutex<Option<Duration>>>,
    poll_after: Arc<Mutex<Option<Duration>>>,
}

impl Transport {
    /// Creates a client that trusts the CAs in `file`, or else the system's. Fails if there are
    /// none. Blocks.
    pub(super) fn new(file: Option<&Path>) -> anyhow::Result<Self> {
        let read = |file: &Path| {
            std::fs::read(file).with_context(|| format!("cannot read {}", file.display()))
        };
        let pem = file.map(read).transpose()?.map(|pem| normalize_pem(&pem));
        Ok(Self {
            client: Client::new(pem.as_deref().map_or(TrustRoots::System, TrustRoots::Only))?,
            retry_after: Arc::default(),
            poll_after: Arc::default(),
        })
    }

    /// Returns the longest `Retry-After` of a failed request since the last call.
    pub(super) fn take_retry_after(&self) -> Option<Duration> {
        self.retry_after.lock().take()
    }

    /// Returns the `Retry-After` of the latest other request, which says when to poll its resource.
    pub(super) fn poll_after(&self) -> Option<Duration> {
        *self.poll_after.lock()
    }

    async fn send(self, request: Request<BodyWrapper<Bytes>>) -> anyhow::Result<Response<Bytes>> {
        let url = request.uri().clone();
        ensure!(url.scheme_str() == Some("https"), "{url} is not an https:// URL");
        let (head, body) = request.into_parts();
        let request = Request::from_parts(head, body.collect().await?.to_bytes());
        let response = self.client.send(request).await?;
        let delay = retry_after(response.headers(), now_ms());
        if is_temporary(response.status()) {
            let mut longest = self.retry_after.lock();
            *longest = longest.max(delay);
        } else {
            *self.poll_after.lock() = delay;
        }
        Ok(response)
    }
}

impl HttpClient for Transport {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> Pin<Box<dyn Future<Output = Result<BytesResponse, Error>> + Send>> {
        let url = request.uri().to_string();
        let sending = tokio::time::timeout(TIMEOUT, self.clone().send(request));
        Box::pin(async move {
            let result = match sending.await {
                Ok(result) => result,
                Err(_) => Err(anyhow::anyhow!("timed out")),
            };
            match result.with_context(|| format!("request to {url} failed")) {
                // The library would parse this as a directory, or fail on a proxy's HTML.
                Ok(response) if is_temporary(response.status()) => {
                    Err(problem_of(&response).into())
                }
                Ok(response) => {
                    let (parts, body) = response.into_parts();
                    let body = Box::new(body);
                    Ok(BytesResponse { parts, body })
                }
                Err(error) => Err(Error::Other(error.into())),
            }
        })
    }
}

/// Returns whether the CA has rejected a request, and would do so again.
pub(super) fn is_rejection(error: &Error) -> bool {
    let Error::Api(problem) = error else {
        return false;
    };
    !problem.status.and_then(|status| StatusCode::from_u16(status).ok()).is_some_and(is_temporary)
}

fn is_temporary(status: StatusCode) -> bool {
    status == StatusCode::TOO_MANY_REQUESTS || status.is_server_error()
}

fn problem_of(response: &Response<Bytes>) -> Problem {
    let status = response.status();
    let problem = serde_json::from_slice(response.body()).unwrap_or_else(|_| Problem {
        r#type: None,
        detail: Some(format!("HTTP status {status}")),
        status: None,
        subproblems: Vec::new(),
    });
    Problem { status: Some(status.as_u16()), ..problem }
}
