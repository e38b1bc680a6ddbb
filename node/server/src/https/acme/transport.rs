//! The HTTPS client for `instant_acme`. It limits each request's duration, and honours the CA's
//! `Retry-After`.

use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};
use bytes::Bytes;
use http_body_util::BodyExt;
use hyper::header::RETRY_AFTER;
use hyper::{Request, Response, StatusCode};
use instant_acme::{BodyWrapper, BytesResponse, Error, HttpClient};
use parking_lot::Mutex;
use raftpool_base::pem::normalize_pem;
use raftpool_net::http::Client;
use raftpool_net::tls::TrustRoots;
use tokio::time::Instant;

/// Timeout for one request.
const TIMEOUT: Duration = Duration::from_secs(30);
/// Upper limit for the CA's `Retry-After`.
const PAUSE_MAX_S: u64 = 86_400;

#[derive(Clone)]
pub(super) struct Transport {
    client: Client,
    /// The end of the CA's latest `Retry-After` period.
    pause: Arc<Mutex<Option<Instant>>>,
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
            pause: Arc::default(),
        })
    }

    /// Returns the end of the CA's latest `Retry-After` period, if any.
    pub(super) fn pause_until(&self) -> Option<Instant> {
        *self.pause.lock()
    }

    async fn send(self, request: Request<BodyWrapper<Bytes>>) -> anyhow::Result<Response<Bytes>> {
        let url = request.uri().clone();
        ensure!(url.scheme_str() == Some("https"), "{url} is not an https:// URL");
        let (head, body) = request.into_parts();
        let request = Request::from_parts(head, body.collect().await?.to_bytes());
        let response = self.client.send(request).await?;
        if let Some(pause) = retry_after(&response) {
            *self.pause.lock() = Some(Instant::now() + pause);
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

/// Returns the `Retry-After` delay of a 429 or 503 response. Pending resources also send the
/// header, but the library polls those itself.
fn retry_after(response: &Response<Bytes>) -> Option<Duration> {
    let is_throttled = matches!(
        response.status(),
        StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE
    );
    let seconds = response.headers().get(RETRY_AFTER)?.to_str().ok()?;
    let seconds: u64 = seconds.trim().parse().ok().filter(|_| is_throttled)?;
    Some(Duration::from_secs(seconds.min(PAUSE_MAX_S)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_after_is_honoured_only_for_429_and_503() {
        let pause = |status: u16, after: &str| {
            let response = Response::builder().status(status).header(RETRY_AFTER, after);
            retry_after(&response.body(Bytes::new()).unwrap())
        };
        assert_eq!(pause(429, "120"), Some(Duration::from_secs(120)));
        assert_eq!(pause(503, "999999999"), Some(Duration::from_secs(PAUSE_MAX_S)));
        assert_eq!(pause(200, "3"), None);
        assert_eq!(pause(429, "soon"), None);
    }
}
