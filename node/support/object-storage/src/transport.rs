//! Connects `object_store` to the node's HTTP client.

use std::pin::Pin;
use std::time::Duration;

use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::header::{CONTENT_RANGE, RANGE};
use hyper::{Request, Response, StatusCode, Uri};
use object_store::ClientOptions;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse,
    HttpResponseBody, HttpService,
};
use raftpool_net::http::{self, Client, Pool};
use raftpool_net::tls::TrustRoots;

use crate::StorageError;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Shorter than the 20 seconds after which S3 closes an idle connection.
const IDLE_TIMEOUT: Duration = Duration::from_secs(15);
const DENIAL_BYTES_MAX: usize = 16 << 10;

/// A 401 or 403 response. The library reports these uniformly only for some requests, so they are
/// turned into an error here. The body is not kept, because it repeats the access key ID.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct Denial(String);

#[derive(Debug, Clone)]
pub(crate) struct Transport(Pool);

impl Transport {
    /// Trusts the CAs in `ca_pem`, or else the system's.
    pub(crate) fn new(url: &str, ca_pem: Option<&[u8]>) -> Result<Self, StorageError> {
        let invalid = |problem: String| StorageError::Invalid { problem };
        let uri: Option<Uri> = url.parse().ok();
        let client = match uri.as_ref().and_then(Uri::scheme_str) {
            Some("https") => Client::new(ca_pem.map_or(TrustRoots::System, TrustRoots::Only))
                .map_err(|_| invalid(format!("cannot find a CA certificate to verify {url}")))?,
            Some("http") => Client::without_ca_certs(),
            _ => return Err(invalid("invalid URL: expected https://HOST".to_owned())),
        };
        Ok(Self(Pool::new(client.with_tcp_timeout(CONNECT_TIMEOUT), IDLE_TIMEOUT)))
    }

    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let has_range = request.headers().contains_key(RANGE);
        let (head, body) = request.into_parts();
        // The body is already in memory, in one piece, so this does not copy it.
        let request = Request::from_parts(head, body.collect().await?.to_bytes());
        let mut response = self.0.send(request).await.map_err(|error| {
            // The library repeats an interrupted request only if it is idempotent.
            let kind = match error {
                http::HttpError::NotSent(_) => HttpErrorKind::Connect,
                http::HttpError::OutcomeUnknown(_) => HttpErrorKind::Interrupted,
            };
            HttpError::new(kind, error)
        })?;
        match response.status() {
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
                let denial = read_denial(response).await;
                return Err(HttpError::new(HttpErrorKind::Unknown, denial));
            }
            // `rclone serve s3` sends a range with status 200. The library checks the range itself.
            StatusCode::OK if has_range && response.headers().contains_key(CONTENT_RANGE) => {
                *response.status_mut() = StatusCode::PARTIAL_CONTENT;
            }
            _ => {}
        }
        let interrupted = |error: hyper::Error| HttpError::new(HttpErrorKind::Interrupted, error);
        Ok(response.map(|body| HttpResponseBody::new(body.map_err(interrupted))))
    }
}

impl HttpConnector for Transport {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}

impl HttpService for Transport {
    fn call<'own, 'future>(
        &'own self,
        request: HttpRequest,
    ) -> Pin<Box<dyn Future<Output = Result<HttpResponse, HttpError>> + Send + 'future>>
    where
        'own: 'future,
        Self: 'future,
    {
        Box::pin(self.send(request))
    }
}

/// Extracts the status and S3's error code, such as `RequestTimeTooSkewed`.
async fn read_denial(response: Response<Incoming>) -> Denial {
    let status = response.status();
    let body = http::read_body(response, DENIAL_BYTES_MAX).await.unwrap_or_default().into_body();
    let text = String::from_utf8_lossy(&body);
    let Some((_, rest)) = text.split_once("<Code>") else {
        return Denial(status.to_string());
    };
    let code = rest.chars().take_while(char::is_ascii_alphanumeric);
    Denial(format!("{status} ({})", code.collect::<String>()))
}
