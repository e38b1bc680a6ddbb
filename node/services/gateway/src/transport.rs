//! HTTP requests to a provider, with errors that indicate whether the request may have arrived.

use std::time::Duration;

use bytes::Bytes;
use hyper::header::HeaderValue;
use hyper::{HeaderMap, Method, Request};
use raftpool_net::http::{Client, HttpError};
use serde_json::Value;

use crate::ProviderError;

/// The default timeout for one request.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum number of pages in one listing.
pub(crate) const PAGES_MAX: u64 = 1_000;
pub(crate) const FORM: &str = "application/x-www-form-urlencoded";
/// Maximum length of an ID or error code accepted from a provider.
const IDENTIFIER_BYTES_MAX: usize = 64;

/// HTTP client and connection settings for a provider.
#[derive(Clone)]
pub struct Transport {
    pub client: Client,
    /// Scheme, host and port, without a trailing slash.
    pub base_url: String,
    /// Timeout for one request.
    pub timeout: Duration,
}

pub(crate) struct Response {
    pub(crate) status: u16,
    pub(crate) headers: HeaderMap,
    /// Null unless the body is JSON.
    pub(crate) body: Value,
}

impl Transport {
    /// Sends a POST request if there is a body, and a GET request otherwise.
    pub(crate) async fn send(
        &self,
        path: &str,
        headers: &[(&'static str, &str)],
        body: Option<String>,
    ) -> Result<Response, ProviderError> {
        let invalid = || ProviderError::Unavailable("cannot encode the request".into());
        let method = if body.is_some() { Method::POST } else { Method::GET };
        let mut request = Request::builder().method(method).uri(format!("{}{path}", self.base_url));
        for (name, value) in headers {
            request = request.header(*name, HeaderValue::from_str(value).map_err(|_| invalid())?);
        }
        if let Some(body) = &body {
            // An empty body would otherwise be sent without a length.
            request = request.header("content-length", body.len());
        }
        let request = request.body(Bytes::from(body.unwrap_or_default()));
        let sending = self.client.send(request.map_err(|_| invalid())?);
        let (parts, body) = match tokio::time::timeout(self.timeout, sending).await {
            Ok(Ok(response)) => response.into_parts(),
            Ok(Err(HttpError::OutcomeUnknown(error))) => {
                return Err(ProviderError::Unknown(error.to_string()));
            }
            Ok(Err(HttpError::NotSent(error))) => {
                return Err(ProviderError::Unavailable(error.to_string()));
            }
            Err(_) => return Err(ProviderError::Unknown("timed out".into())),
        };
        Ok(Response {
            status: parts.status.as_u16(),
            headers: parts.headers,
            body: serde_json::from_slice(&body).unwrap_or_default(),
        })
    }
}

impl Response {
    pub(crate) fn is_success(&self) -> bool {
        (200..300).contains(&self.status)
    }

    /// Formats the status and error code. The provider's message is omitted, because it may quote a
    /// credential or a destination.
    pub(crate) fn summary(&self, code: &Value) -> String {
        match identifier(code) {
            Ok(code) => format!("HTTP {} {code}", self.status),
            Err(_) => format!("HTTP {}", self.status),
        }
    }
}

/// Returns the value if it is an ID or code that is safe to use in URL paths, the ledger and logs.
pub(crate) fn identifier(value: &Value) -> Result<String, ProviderError> {
    let text = value.as_str().filter(|text| is_identifier(text));
    text.map(str::to_owned).ok_or_else(malformed)
}

pub(crate) fn is_identifier(text: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_' || byte == b'-';
    (1..=IDENTIFIER_BYTES_MAX).contains(&text.len()) && text.bytes().all(is_plain)
}

/// Returns the path of an object in a collection, after validating the ID.
pub(crate) fn path_of(collection: &str, id: &str) -> Result<String, ProviderError> {
    if is_identifier(id) {
        Ok(format!("{collection}/{id}"))
    } else {
        Err(ProviderError::Rejected("invalid ID".into()))
    }
}

pub(crate) fn form(fields: &[(&str, &str)]) -> String {
    url::form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish()
}

pub(crate) fn malformed() -> ProviderError {
    ProviderError::Unknown("malformed response".into())
}

pub(crate) fn too_many_pages() -> ProviderError {
    ProviderError::Unavailable(format!("the listing has more than {PAGES_MAX} pages"))
}
