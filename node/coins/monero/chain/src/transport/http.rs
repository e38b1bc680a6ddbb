//! The HTTP transport. A call holds on to one connection, because digest authentication is per
//! connection.

use std::error::Error;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, WWW_AUTHENTICATE};
use hyper::{Request, Response, StatusCode, Uri};
use raftpool_net::http::{Client, Connection, HttpError, Pool, read_body};
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};

use super::TransportError::{Denied, NotSent, OutcomeUnknown};
use super::{BoxFuture, Bytes, InvalidEndpoint, Login, RESPONSE_BYTES_MAX};
use super::{Transport, TransportError, digest::Challenge, endpoint::Endpoint};

/// By default, `monerod` accepts 25 connections from one private address.
const CONNECTIONS_MAX: usize = 8;
/// Time within which a connection must be established, or the call fails.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Shorter than any server's idle timeout, so that no request is sent on a closing connection.
const IDLE_TIMEOUT: Duration = Duration::from_secs(4);

/// HTTP transport to a daemon or wallet. Follows no redirects and uses no proxy.
pub struct HttpTransport {
    endpoint: Endpoint,
    name: String,
    timeout: Duration,
    permits: Semaphore,
    pool: Pool,
}

/// How requests on one connection log in.
#[derive(Clone)]
enum Authentication {
    Digest(Challenge),
    /// Reveals the password, so it is used only if the server, a proxy, offers no digest.
    Basic,
}

impl Authentication {
    fn choose(offers: &[&str]) -> Option<Self> {
        let is_basic = |offer: &&str| {
            offer.split_whitespace().next().is_some_and(|it| it.eq_ignore_ascii_case("basic"))
        };
        let digest = offers.iter().find_map(|offer| Challenge::parse(offer));
        digest.map(Self::Digest).or_else(|| offers.iter().any(is_basic).then_some(Self::Basic))
    }

    fn header(&mut self, login: &Login, path: &str) -> String {
        match self {
            Self::Digest(challenge) => challenge.authorization(login, path),
            Self::Basic => {
                let credentials = format!("{}:{}", login.username, login.password);
                format!("Basic {}", STANDARD.encode(credentials))
            }
        }
    }
}

impl HttpTransport {
    /// Creates a transport. The login may also be embedded in the URL. `timeout` covers a whole
    /// call.
    pub fn new(
        url: &str,
        login: Option<Login>,
        timeout: Duration,
    ) -> Result<Self, InvalidEndpoint> {
        let endpoint = Endpoint::parse(url, login)?;
        let client = if endpoint.has_tls {
            Client::with_system_ca_certs()
        } else {
            Client::without_ca_certs()
        };
        Ok(Self {
            name: format!("{}{}", endpoint.authority, endpoint.base_path),
            endpoint,
            timeout,
            permits: Semaphore::new(CONNECTIONS_MAX),
            pool: Pool::new(client, IDLE_TIMEOUT),
        })
    }

    async fn call(&self, path: &str, body: Bytes) -> Result<Bytes, TransportError> {
        let scheme = if self.endpoint.has_tls { "https" } else { "http" };
        let path = format!("{}{path}", self.endpoint.base_path);
        let uri = Uri::builder().scheme(scheme).authority(self.endpoint.authority.as_str());
        let uri = uri.path_and_query(path.as_str()).build().map_err(invalid_request)?;
        let deadline = Instant::now() + self.timeout;
        let _permit = timeout_at(deadline, self.permits.acquire())
            .await
            .map_err(|_| NotSent("all connections are busy".to_owned()))?;
        let connect_deadline = deadline.min(Instant::now() + CONNECT_TIMEOUT);
        let mut connection = timeout_at(connect_deadline, self.connect(&uri))
            .await
            .map_err(|_| NotSent("cannot connect: timed out".to_owned()))??;
        let response = timeout_at(deadline, self.authenticated(&mut connection, &uri, body))
            .await
            .map_err(|_| OutcomeUnknown(format!("no response within {:?}", self.timeout)))??;
        self.pool.release(uri, connection);
        match response.status() {
            StatusCode::OK => Ok(response.into_body()),
            StatusCode::UNAUTHORIZED => Err(Denied),
            // A reverse proxy may return any status after forwarding the request.
            status => Err(OutcomeUnknown(format!("the HTTP status is {status}"))),
        }
    }

    async fn connect(&self, uri: &Uri) -> Result<Connection, TransportError> {
        let connection = self.pool.acquire(uri).await;
        connection.map_err(|error| NotSent(format!("cannot connect: {}", cause(&error))))
    }

    /// Without TLS, anyone on the path could request basic authentication to obtain the password of
    /// `--rpc-login`. Only a login in the URL, which is meant for a proxy, is sent then.
    fn allows(&self, method: &Authentication) -> bool {
        let Endpoint { login, has_tls, has_login_in_url, .. } = &self.endpoint;
        login.is_some()
            && (matches!(method, Authentication::Digest(_)) || *has_tls || *has_login_in_url)
    }

    /// Sends a request and retries once after an authentication challenge. The retry is safe
    /// because a challenged request has not been executed.
    async fn authenticated(
        &self,
        connection: &mut Connection,
        uri: &Uri,
        body: Bytes,
    ) -> Result<Response<Bytes>, TransportError> {
        let response = self.send(connection, uri, body.clone()).await?;
        if response.status() != StatusCode::UNAUTHORIZED {
            return Ok(response);
        }
        let offers = response.headers().get_all(WWW_AUTHENTICATE).iter();
        let offers = Vec::from_iter(offers.filter_map(|offer| offer.to_str().ok()));
        let method = Authentication::choose(&offers).filter(|it| self.allows(it)).ok_or(Denied)?;
        if matches!(method, Authentication::Basic) {
            // A proxy may close the connection after its challenge.
            *connection = self.connect(uri).await?;
        }
        connection.extensions.insert(method);
        self.send(connection, uri, body).await
    }

    async fn send(
        &self,
        connection: &mut Connection,
        uri: &Uri,
        body: Bytes,
    ) -> Result<Response<Bytes>, TransportError> {
        let mut request = Request::post(uri).header(CONTENT_TYPE, "application/json");
        let method = connection.extensions.get_mut::<Authentication>();
        if let (Some(method), Some(login)) = (method, &self.endpoint.login) {
            request = request.header(AUTHORIZATION, method.header(login, uri.path()));
        }
        let request = request.body(body).map_err(invalid_request)?;
        let response = connection.send(request).await.map_err(|error| match error {
            HttpError::NotSent(error) => {
                NotSent(format!("the connection is closed: {}", cause(&error)))
            }
            HttpError::OutcomeUnknown(error) => {
                OutcomeUnknown(format!("the connection was lost: {}", cause(&error)))
            }
        })?;
        let response = read_body(response, RESPONSE_BYTES_MAX).await;
        response
            .map_err(|error| OutcomeUnknown(format!("cannot read the response: {}", cause(&error))))
    }
}

impl Transport for HttpTransport {
    fn name(&self) -> &str {
        &self.name
    }

    fn post<'a>(
        &'a self,
        path: &'a str,
        body: Bytes,
    ) -> BoxFuture<'a, Result<Bytes, TransportError>> {
        Box::pin(self.call(path, body))
    }
}

fn invalid_request(error: hyper::http::Error) -> TransportError {
    NotSent(format!("cannot create the request: {error}"))
}

fn cause(error: &dyn Error) -> String {
    error.source().map_or_else(|| error.to_string(), ToString::to_string)
}
