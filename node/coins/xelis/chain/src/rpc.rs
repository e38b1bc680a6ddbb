//! JSON-RPC 2.0 over HTTP, as implemented by the official daemon and wallet.
//!
//! Every call has a deadline and a response size limit, and every error indicates whether the
//! request may have been executed. RPC errors also have HTTP status 200.

use std::{
    fmt, io,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use hyper::{Request, StatusCode};
use raftpool_net::http::{HttpError, Pool, read_body};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};

use crate::{BoxFuture, error::ChainError, network::Network};

pub(crate) mod endpoint;

use endpoint::Endpoint;

/// Far above any legitimate response. The largest is a transaction with 255 transfers, under 1 MiB.
const RESPONSE_SIZE_MAX: usize = 4 * 1024 * 1024;
/// Maximum number of characters of a response that are included in errors and logs.
const EXCERPT_CHARS: usize = 200;
/// A host that does not accept the connection within this time is considered down.
const CONNECT_TIMEOUT_MAX: Duration = Duration::from_secs(5);
/// Shorter than the daemon's idle timeout, so that no request is sent on a connection that is being
/// closed.
const IDLE_TIMEOUT: Duration = Duration::from_secs(4);
/// The official software's error kind for an error whose original kind was lost.
pub(crate) const UNSPECIFIED: &str = "UNSPECIFIED";

/// Carries a client's requests instead of HTTP, for simulations.
pub trait RpcTransport: Send + Sync {
    /// Sends a request to the daemon or wallet at `authority` (host and port), and returns the
    /// response. [`io::ErrorKind::ConnectionRefused`] means that the request was not sent.
    fn post(&self, authority: String, request: Value) -> BoxFuture<'_, io::Result<Vec<u8>>>;
}

/// Credentials for HTTP Basic authentication. Deliberately does not implement `Debug`.
pub(crate) struct Credentials {
    pub(crate) username: String,
    pub(crate) password: String,
}

/// A client for one endpoint.
pub(crate) struct RpcClient {
    http: Pool,
    target: Endpoint,
    /// `daemon host:port` or `wallet host:port`.
    endpoint: String,
    timeout: Duration,
    next_id: AtomicU64,
    pub(crate) transport: Option<Arc<dyn RpcTransport>>,
}

impl RpcClient {
    /// Creates a client. `role` is `daemon` or `wallet`, and appears in every error.
    pub(crate) fn new(
        role: &str,
        url: &str,
        credentials: Option<Credentials>,
        timeout: Duration,
    ) -> Result<Self, ChainError> {
        let mut target = Endpoint::parse(url)?;
        if let Some(Credentials { username, password }) = credentials {
            if target.authorization.is_some() {
                return Err(ChainError::InvalidUrl {
                    url: endpoint::without_credentials(url),
                    problem: "the username and password must be set in their own configuration \
                        keys, not in the URL"
                        .to_owned(),
                });
            }
            target.authorization = Some(endpoint::basic_auth(&username, &password));
        }
        let endpoint = format!("{role} {}", endpoint::authority(&target.url));
        // At most half of the deadline, to distinguish an unreachable host from an unresponsive
        // one.
        let client = target.client().with_tcp_timeout(CONNECT_TIMEOUT_MAX.min(timeout / 2));
        let http = Pool::new(client, IDLE_TIMEOUT);
        Ok(Self { http, target, endpoint, timeout, next_id: AtomicU64::new(1), transport: None })
    }

    pub(crate) fn endpoint(&self) -> &str {
        &self.endpoint
    }

    /// Returns the host and port.
    pub(crate) fn authority(&self) -> String {
        endpoint::authority(&self.target.url)
    }

    /// Calls a method and deserializes its result. Pass `Null` for no parameters.
    pub(crate) async fn call<T: DeserializeOwned>(
        &self,
        method: &'static str,
        params: Value,
    ) -> Result<T, ChainError> {
        self.read(method, params, |result: T| Ok(result)).await
    }

    /// Calls a method and converts its result with `read`, whose error describes why the result is
    /// invalid.
    pub(crate) async fn read<T: DeserializeOwned, R>(
        &self,
        method: &'static str,
        params: Value,
        read: impl FnOnce(T) -> Result<R, String>,
    ) -> Result<R, ChainError> {
        let result = self.request(method, params).await?;
        T::deserialize(&result)
            .map_err(|error| error.to_string())
            .and_then(read)
            .map_err(|problem| self.unexpected(method, problem, &result.to_string()))
    }

    async fn request(&self, method: &'static str, params: Value) -> Result<Value, ChainError> {
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let mut body = json!({"jsonrpc": "2.0", "id": id, "method": method});
        if !params.is_null() {
            // Methods without parameters reject even an empty object.
            body["params"] = params;
        }
        let exchange = tokio::time::timeout(self.timeout, self.exchange(method, &body));
        let (status, response) = exchange.await.map_err(|_| ChainError::TimedOut {
            endpoint: self.endpoint.clone(),
            method,
            timeout_ms: u64::try_from(self.timeout.as_millis()).unwrap_or(u64::MAX),
        })??;
        if !status.is_success() {
            return Err(ChainError::HttpStatus {
                endpoint: self.endpoint.clone(),
                method,
                status: status.as_u16(),
                response: excerpt(&String::from_utf8_lossy(&response)),
            });
        }
        self.parse_envelope(method, id, &response)
    }

    fn parse_envelope(
        &self,
        method: &'static str,
        id: u64,
        response: &[u8],
    ) -> Result<Value, ChainError> {
        let unexpected =
            |problem: String| self.unexpected(method, problem, &String::from_utf8_lossy(response));
        let envelope: Envelope =
            serde_json::from_slice(response).map_err(|error| unexpected(error.to_string()))?;
        if let Some(error) = envelope.error {
            return Err(ChainError::Rpc {
                endpoint: self.endpoint.clone(),
                method,
                code: error.code,
                kind: excerpt(error.kind.as_deref().unwrap_or(UNSPECIFIED)),
                message: excerpt(&error.message),
            });
        }
        if envelope.id != json!(id) {
            return Err(unexpected(format!(
                "the response is for request {}, not {id}",
                envelope.id
            )));
        }
        envelope
            .result
            .ok_or_else(|| unexpected("the response has neither a result nor an error".to_owned()))
    }

    async fn exchange(
        &self,
        method: &'static str,
        body: &Value,
    ) -> Result<(StatusCode, Bytes), ChainError> {
        let unsent =
            |source| ChainError::Unreachable { endpoint: self.endpoint.clone(), method, source };
        let lost =
            |source| ChainError::ConnectionLost { endpoint: self.endpoint.clone(), method, source };
        if let Some(transport) = &self.transport {
            return match transport.post(self.authority(), body.clone()).await {
                Ok(response) => Ok((StatusCode::OK, response.into())),
                Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => {
                    Err(unsent(error.into()))
                }
                Err(error) => Err(lost(error.into())),
            };
        }
        let mut request = Request::post(self.target.url.as_str());
        request = request.header(CONTENT_TYPE, "application/json");
        if let Some(authorization) = &self.target.authorization {
            request = request.header(AUTHORIZATION, authorization);
        }
        let request = request.body(body.to_string().into());
        let request = request.map_err(|error| unsent(error.into()))?;
        let response = match self.http.send(request).await {
            Ok(response) => response,
            Err(HttpError::NotSent(error)) => return Err(unsent(error.into())),
            Err(HttpError::OutcomeUnknown(error)) => return Err(lost(error.into())),
        };
        match read_body(response, RESPONSE_SIZE_MAX).await {
            Ok(response) => Ok((response.status(), response.into_body())),
            Err(error) if error.is_too_large() => Err(ChainError::ResponseTooLarge {
                endpoint: self.endpoint.clone(),
                method,
                limit_bytes: RESPONSE_SIZE_MAX,
            }),
            Err(error) => Err(lost(error.into())),
        }
    }

    fn unexpected(&self, method: &'static str, problem: String, response: &str) -> ChainError {
        ChainError::UnexpectedResponse {
            endpoint: self.endpoint.clone(),
            method,
            problem: excerpt(&problem),
            response: excerpt(response),
        }
    }
}

impl fmt::Debug for RpcClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RpcClient")
            .field("endpoint", &self.endpoint)
            .field("timeout", &self.timeout)
            .finish_non_exhaustive()
    }
}

#[derive(Deserialize)]
struct Envelope {
    #[serde(default)]
    id: Value,
    result: Option<Value>,
    error: Option<RpcError>,
}

#[derive(Deserialize)]
struct RpcError {
    code: i64,
    kind: Option<String>,
    #[serde(default)]
    message: String,
}

/// Parses a network name from a daemon or wallet.
pub(crate) fn read_network(name: String) -> Result<Network, String> {
    name.parse::<Network>().map_err(|unknown| unknown.to_string())
}

/// Truncates untrusted text and replaces its control characters, for errors and logs.
pub(crate) fn excerpt(text: &str) -> String {
    let mut shortened: String = text
        .chars()
        .take(EXCERPT_CHARS)
        .map(|c| if c.is_control() { '\u{fffd}' } else { c })
        .collect();
    if text.chars().nth(EXCERPT_CHARS).is_some() {
        shortened.push('…');
    }
    shortened
}

#[cfg(test)]
mod tests;
