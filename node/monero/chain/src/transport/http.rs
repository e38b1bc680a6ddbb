//! The HTTP transport. It manages its own connections because digest authentication is per
//! connection.

use std::time::Duration;

use http_body_util::{BodyExt, Full, Limited};
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HOST, WWW_AUTHENTICATE};
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};

use super::TransportError::{Denied, NotSent, OutcomeUnknown};
use super::{BoxFuture, Bytes, InvalidEndpoint, Login, RESPONSE_BYTES_MAX};
use super::{Transport, TransportError, digest::Challenge, endpoint::Endpoint};

/// By default, `monerod` accepts 25 connections from one private address.
const CONNECTIONS_MAX: usize = 8;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Shorter than any server's idle timeout, so that no request is sent on a closing connection.
const IDLE_TIMEOUT: Duration = Duration::from_secs(4);

/// HTTP transport to a daemon or wallet. Follows no redirects and uses no proxy.
pub struct HttpTransport {
    endpoint: Endpoint,
    name: String,
    timeout: Duration,
    permits: Semaphore,
    idle: Mutex<Vec<(Connection, Instant)>>,
}

struct Connection {
    sender: SendRequest<Full<Bytes>>,
    challenge: Option<Challenge>,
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
        Ok(Self {
            name: format!("{}{}", endpoint.authority, endpoint.base_path),
            endpoint,
            timeout,
            permits: Semaphore::new(CONNECTIONS_MAX),
            idle: Mutex::default(),
        })
    }

    async fn call(&self, path: &str, body: Bytes) -> Result<Bytes, TransportError> {
        let start = Instant::now();
        let deadline = start + self.timeout;
        let _permit = timeout_at(deadline, self.permits.acquire())
            .await
            .map_err(|_| NotSent("all connections are busy".to_owned()))?;
        let connect_deadline = deadline.min(Instant::now() + CONNECT_TIMEOUT);
        let mut connection = timeout_at(connect_deadline, self.connection())
            .await
            .map_err(|_| NotSent("cannot connect: timed out".to_owned()))?
            .map_err(|error| NotSent(format!("cannot connect: {error}")))?;
        let path = format!("{}{path}", self.endpoint.base_path);
        let response = timeout_at(deadline, self.authenticated(&mut connection, &path, body))
            .await
            .map_err(|_| OutcomeUnknown(format!("no response within {:?}", self.timeout)))??;
        self.idle.lock().push((connection, Instant::now()));
        match response.status() {
            StatusCode::OK => Ok(response.into_body()),
            StatusCode::UNAUTHORIZED => Err(Denied),
            // A reverse proxy may return any status after forwarding the request.
            status => Err(OutcomeUnknown(format!("the HTTP status is {status}"))),
        }
    }

    async fn connection(&self) -> std::io::Result<Connection> {
        while let Some(mut connection) = self.take_idle() {
            if connection.sender.ready().await.is_ok() {
                return Ok(connection);
            }
        }
        let stream = TcpStream::connect(&self.endpoint.authority).await?;
        stream.set_nodelay(true)?;
        match &self.endpoint.tls {
            Some((tls, name)) => {
                Connection::from_stream(tls.connect(name.clone(), stream).await?).await
            }
            None => Connection::from_stream(stream).await,
        }
    }

    fn take_idle(&self) -> Option<Connection> {
        let mut idle = self.idle.lock();
        idle.retain(|(_, since)| since.elapsed() < IDLE_TIMEOUT);
        idle.pop().map(|(connection, _)| connection)
    }

    /// Sends a request and retries once after an authentication challenge. The retry is safe
    /// because a challenged request has not been executed.
    async fn authenticated(
        &self,
        connection: &mut Connection,
        path: &str,
        body: Bytes,
    ) -> Result<Response<Bytes>, TransportError> {
        let response = connection.send(&self.endpoint, path, body.clone()).await?;
        if response.status() != StatusCode::UNAUTHORIZED {
            return Ok(response);
        }
        let mut offers = response.headers().get_all(WWW_AUTHENTICATE).iter();
        connection.challenge = offers.find_map(|offer| Challenge::parse(offer.to_str().ok()?));
        if connection.challenge.is_none() || self.endpoint.login.is_none() {
            return Err(Denied);
        }
        connection.send(&self.endpoint, path, body).await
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

impl Connection {
    async fn from_stream<S>(stream: S) -> std::io::Result<Self>
    where
        S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let opened = handshake(TokioIo::new(stream)).await;
        let (sender, driver) = opened.map_err(std::io::Error::other)?;
        // The driver exits when the sender is dropped. Its errors surface in the affected request.
        tokio::spawn(driver);
        Ok(Self { sender, challenge: None })
    }

    async fn send(
        &mut self,
        endpoint: &Endpoint,
        path: &str,
        body: Bytes,
    ) -> Result<Response<Bytes>, TransportError> {
        let mut request = Request::post(path)
            .header(HOST, &endpoint.authority)
            .header(CONTENT_TYPE, "application/json");
        if let (Some(challenge), Some(login)) = (&mut self.challenge, &endpoint.login) {
            request = request.header(AUTHORIZATION, challenge.authorization(login, path));
        }
        let request = request
            .body(Full::new(body))
            .map_err(|error| NotSent(format!("cannot create the request: {error}")))?;
        let ready = self.sender.ready().await;
        ready.map_err(|error| NotSent(format!("the connection is closed: {error}")))?;
        let response = self.sender.send_request(request).await;
        let (head, body) = response
            .map_err(|error| OutcomeUnknown(format!("the connection was lost: {error}")))?
            .into_parts();
        let body = Limited::new(body, RESPONSE_BYTES_MAX).collect().await;
        let body =
            body.map_err(|error| OutcomeUnknown(format!("cannot read the response: {error}")))?;
        Ok(Response::from_parts(head, body.to_bytes()))
    }
}
