//! Shared code of the HTTP transports: requests with deadlines, and the conversion of responses to
//! failures.

use std::error::Error;
use std::time::Duration;

use bytes::Bytes;
use hyper::StatusCode;
use hyper::header::{CONTENT_TYPE, HOST, HeaderValue, RETRY_AFTER, USER_AGENT};
use hyper::http::request::Builder;
use raftpool_net::http::{self, Client, HttpError, NotSent, RESPONSE_BYTES_MAX};
use serde_json::Value;
use tokio::time::{Instant, timeout, timeout_at};
use url::{Url, form_urlencoded};

use crate::guard::Guard;
use crate::{Failure, FailureKind};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);
/// The pause after a 429 that specifies none.
const RETRY_AFTER_DEFAULT_S: u64 = 60;

pub(super) const JSON: &str = "application/json";
pub(super) const FORM: &str = "application/x-www-form-urlencoded";

pub(super) type Request = hyper::Request<Bytes>;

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
            retry_after_s: in_body.or(self.retry_after_s).unwrap_or(match self.status {
                StatusCode::TOO_MANY_REQUESTS => RETRY_AFTER_DEFAULT_S,
                _ => 0,
            }),
            ..kind.with_detail(format!("HTTP {} {detail}", self.status.as_u16()))
        }
    }
}

/// Sends a request. With a guard, TLS is required and every address of the host must be allowed.
pub(super) async fn call(
    client: &Client,
    guard: Option<&Guard>,
    mut request: Request,
) -> Result<ProviderResponse, Failure> {
    if guard.is_some() && request.uri().scheme_str() != Some("https") {
        return Err(NotSent::InvalidUrl.into());
    }
    // The URL determines the host, whatever headers an SMS gateway's settings list.
    request.headers_mut().remove(HOST);
    request.headers_mut().entry(USER_AGENT).or_insert(HeaderValue::from_static(http::USER_AGENT));
    let is_allowed = |target| guard.is_none_or(|guard| guard.allows(target));
    let opened = timeout(CONNECT_TIMEOUT, client.connect_checked(request.uri(), is_allowed)).await;
    let mut connection =
        opened.map_err(|_| FailureKind::Transient.with_detail("connection timed out"))??;
    let deadline = Instant::now() + RESPONSE_TIMEOUT;
    let head = timeout_at(deadline, connection.send(request)).await;
    let head =
        head.map_err(|_| FailureKind::Unknown.with_detail("timed out waiting for a response"))??;
    let retry_after = head.headers().get(RETRY_AFTER);
    let retry_after_s = retry_after.and_then(|after| after.to_str().ok()?.parse().ok());
    // The status is valid even if reading the body fails.
    let status = head.status();
    let response = timeout_at(deadline, http::read_body(head, RESPONSE_BYTES_MAX)).await;
    let body = response.ok().and_then(Result::ok).unwrap_or_default().into_body();
    let json = serde_json::from_slice(&body).unwrap_or_default();
    Ok(ProviderResponse { status, json, body, retry_after_s })
}

pub(super) fn parse(url: &str) -> Result<Url, Failure> {
    Url::parse(url).map_err(|_| NotSent::InvalidUrl.into())
}

pub(super) fn post(url: &str, content_type: &str) -> Builder {
    hyper::Request::post(url).header(CONTENT_TYPE, content_type)
}

pub(super) fn with_body(head: Builder, body: String) -> Result<Request, Failure> {
    head.body(Bytes::from(body)).map_err(|error| {
        FailureKind::Failed.with_detail(format!("cannot build the request: {error}"))
    })
}

pub(super) fn form(fields: &[(&str, &str)]) -> String {
    form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish()
}

impl From<HttpError> for Failure {
    fn from(error: HttpError) -> Self {
        match error {
            HttpError::NotSent(error) => error.into(),
            HttpError::OutcomeUnknown(error) => FailureKind::Unknown.with_detail(detail(&error)),
        }
    }
}

impl From<NotSent> for Failure {
    fn from(error: NotSent) -> Self {
        match error {
            NotSent::AddressDenied => FailureKind::Rejected
                .with_detail("the URL does not point to port 443 of a public address"),
            NotSent::InvalidUrl => FailureKind::Rejected.with_detail(detail(&error)),
            NotSent::Resolve(_) | NotSent::Connect(_) | NotSent::Tls(_) | NotSent::Closed(_) => {
                FailureKind::Transient.with_detail(detail(&error))
            }
        }
    }
}

fn detail(error: &dyn Error) -> String {
    match error.source() {
        Some(cause) => format!("{error}: {cause}"),
        None => error.to_string(),
    }
}
