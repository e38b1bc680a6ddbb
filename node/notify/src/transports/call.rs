//! Shared code of the HTTP transports: requests with deadlines, and the conversion of responses to
//! failures.

use std::error::Error;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::Full;
use hyper::StatusCode;
use hyper::header::{CONTENT_TYPE, RETRY_AFTER};
use hyper::http::request::Builder;
use serde_json::Value;
use tokio::time::{Instant, timeout, timeout_at};
use url::{Url, form_urlencoded};

use crate::guard::Guard;
use crate::http::{self, Client, HttpError};
use crate::{Failure, FailureKind};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);
/// The pause after a 429 that specifies none.
const RETRY_AFTER_DEFAULT_S: u64 = 60;

pub(super) const JSON: &str = "application/json";
pub(super) const FORM: &str = "application/x-www-form-urlencoded";

pub(super) type Request = hyper::Request<Full<Bytes>>;

pub(super) struct ProviderResponse {
    pub(super) status: StatusCode,
    /// `Null` if the body is not JSON.
    pub(super) json: Value,
    body: Bytes,
    retry_after_s: Option<u64>,
}

impl ProviderResponse {
    /// Creates a failure whose detail is the string at `detail_pointer`, or else the whole body.
    pub(super) fn failure(&self, kind: FailureKind, detail_pointer: &str) -> Failure {
        let detail = self.json.pointer(detail_pointer).and_then(Value::as_str);
        let detail = detail.map_or_else(|| String::from_utf8_lossy(&self.body), Into::into);
        // Discord and Telegram put the retry delay in the body.
        let in_body = ["/retry_after", "/parameters/retry_after"]
            .iter()
            .find_map(|at| Some(self.json.pointer(at)?.as_f64()?.ceil() as u64));
        Failure {
            kind,
            detail: format!("HTTP {} {detail}", self.status.as_u16()),
            retry_after_s: in_body.or(self.retry_after_s).unwrap_or(match self.status {
                StatusCode::TOO_MANY_REQUESTS => RETRY_AFTER_DEFAULT_S,
                _ => 0,
            }),
        }
    }
}

pub(super) async fn call(
    client: &Client,
    guard: Option<&Guard>,
    request: Request,
) -> Result<ProviderResponse, Failure> {
    let opened = timeout(CONNECT_TIMEOUT, client.open(request.uri(), guard)).await;
    let stream =
        opened.map_err(|_| FailureKind::Transient.with_detail("connection timed out"))??;
    let deadline = Instant::now() + RESPONSE_TIMEOUT;
    let head = timeout_at(deadline, http::exchange(stream, request)).await;
    let head =
        head.map_err(|_| FailureKind::Unknown.with_detail("timed out waiting for a response"))??;
    let (head, body) = head.into_parts();
    // The status is valid even if reading the body fails.
    let body = timeout_at(deadline, http::read(body)).await;
    let body = body.ok().and_then(Result::ok).unwrap_or_default();
    let retry_after = head.headers.get(RETRY_AFTER);
    Ok(ProviderResponse {
        status: head.status,
        json: serde_json::from_slice(&body).unwrap_or_default(),
        body,
        retry_after_s: retry_after.and_then(|after| after.to_str().ok()?.parse().ok()),
    })
}

pub(super) fn parse(url: &str) -> Result<Url, Failure> {
    Url::parse(url).map_err(|_| HttpError::Url.into())
}

pub(super) fn post(url: &str, content_type: &str) -> Builder {
    hyper::Request::post(url).header(CONTENT_TYPE, content_type)
}

pub(super) fn with_body(head: Builder, body: String) -> Result<Request, Failure> {
    head.body(Full::from(body)).map_err(|error| {
        FailureKind::Failed.with_detail(format!("cannot build the request: {error}"))
    })
}

pub(super) fn form(fields: &[(&str, &str)]) -> String {
    form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish()
}

impl From<HttpError> for Failure {
    fn from(error: HttpError) -> Self {
        let kind = match error {
            HttpError::Url | HttpError::NotPublic => FailureKind::Rejected,
            HttpError::Resolve(_) | HttpError::Connect(_) | HttpError::Tls(_) => {
                FailureKind::Transient
            }
            HttpError::Exchange(_) => FailureKind::Unknown,
        };
        kind.with_detail(match error.source() {
            Some(cause) => format!("{error}: {cause}"),
            None => error.to_string(),
        })
    }
}
