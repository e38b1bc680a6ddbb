//! Opens connections. Name resolution and connecting are separate steps, so that the addresses that
//! a caller checks are the ones that are used.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use hyper::header::{self, HeaderValue};
use hyper::{Request, Response, Uri};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::RootCertStore;
use tokio_util::either::Either;

use super::{Connection, HttpError, NotSent, read_body};
use crate::tls::{self, NoCaCertificates, TrustRoots};

/// Maximum size of a response to [`Client::send`].
pub const RESPONSE_BYTES_MAX: usize = 1 << 20;
/// Some web services reject a request without a `User-Agent` header.
pub const USER_AGENT: &str = concat!("raftpool/", env!("CARGO_PKG_VERSION"));
/// Maximum number of addresses tried for an untrusted host, whose owner could list thousands.
const UNTRUSTED_ADDRESSES_MAX: usize = 8;
/// Delay before the next address is tried in parallel, as in RFC 8305.
const CONNECTION_ATTEMPT_DELAY: Duration = Duration::from_millis(250);

/// A connected socket, with TLS for an `https` URL.
pub type Stream = Either<TlsStream<TcpStream>, TcpStream>;

/// The client's network operations. Tests provide their own implementation.
pub trait Network: Send + Sync + 'static {
    /// Resolves a host name to its current addresses.
    fn resolve<'a>(&'a self, name: &'a str) -> BoxFuture<'a, io::Result<Vec<IpAddr>>>;

    fn connect(&self, target: SocketAddr) -> BoxFuture<'_, io::Result<TcpStream>>;
}

/// The operating system's resolver and sockets.
pub struct SystemNetwork;

impl Network for SystemNetwork {
    fn resolve<'a>(&'a self, name: &'a str) -> BoxFuture<'a, io::Result<Vec<IpAddr>>> {
        Box::pin(async move {
            let found = tokio::net::lookup_host((name, 0)).await?;
            Ok(found.map(|found| found.ip()).collect())
        })
    }

    fn connect(&self, target: SocketAddr) -> BoxFuture<'_, io::Result<TcpStream>> {
        Box::pin(TcpStream::connect(target))
    }
}

/// An HTTP and HTTPS client. It keeps no connections, and is cheap to clone.
#[derive(Clone)]
pub struct Client {
    tls: TlsConnector,
    network: Arc<dyn Network>,
    tcp_timeout: Duration,
}

impl Client {
    /// Creates a client. Blocks while loading certificates, and fails if there are none.
    pub fn new(trust_roots: TrustRoots<'_>) -> Result<Self, NoCaCertificates> {
        trust_roots.load().map(Self::with_roots)
    }

    /// Creates a client that trusts the system's CAs. If there are none, only its HTTPS requests
    /// fail. Blocks while loading certificates.
    pub fn with_system_ca_certs() -> Self {
        Self::with_roots(tls::system_roots())
    }

    /// Creates a client for plain HTTP.
    pub fn without_ca_certs() -> Self {
        Self::with_roots(RootCertStore::empty())
    }

    fn with_roots(roots: RootCertStore) -> Self {
        let tls = TlsConnector::from(Arc::new(tls::client_config(roots)));
        Self { tls, network: Arc::new(SystemNetwork), tcp_timeout: Duration::MAX }
    }

    pub fn with_network(self, network: Arc<dyn Network>) -> Self {
        Self { network, ..self }
    }

    /// Limits the time until a host accepts the TCP connection, so that an unreachable host is
    /// reported as [`NotSent`] before the caller's deadline leaves the outcome unknown.
    pub fn with_tcp_timeout(self, tcp_timeout: Duration) -> Self {
        Self { tcp_timeout, ..self }
    }

    /// Sends a request on a new connection, with [`USER_AGENT`] unless it names another, and reads
    /// at most [`RESPONSE_BYTES_MAX`] bytes of the response.
    pub async fn send(&self, mut request: Request<Bytes>) -> Result<Response<Bytes>, HttpError> {
        let agent = HeaderValue::from_static(USER_AGENT);
        request.headers_mut().entry(header::USER_AGENT).or_insert(agent);
        let mut connection = self.connect(request.uri()).await?;
        let response = connection.send(request).await?;
        Ok(read_body(response, RESPONSE_BYTES_MAX).await?)
    }

    pub async fn connect(&self, uri: &Uri) -> Result<Connection, NotSent> {
        Connection::new(self.open_stream(uri).await?).await
    }

    /// Connects to an untrusted host, if all of its addresses are allowed, and tries only the first
    /// few. The name is resolved once, so it cannot change between the check and the connection.
    pub async fn connect_checked(
        &self,
        uri: &Uri,
        is_allowed: impl Fn(SocketAddr) -> bool,
    ) -> Result<Connection, NotSent> {
        Connection::new(self.open(uri, is_allowed, UNTRUSTED_ADDRESSES_MAX).await?).await
    }

    /// Opens a stream for another protocol than HTTP, such as WebSocket.
    pub async fn open_stream(&self, uri: &Uri) -> Result<Stream, NotSent> {
        self.open(uri, |_| true, usize::MAX).await
    }

    async fn open(
        &self,
        uri: &Uri,
        is_allowed: impl Fn(SocketAddr) -> bool,
        addresses_max: usize,
    ) -> Result<Stream, NotSent> {
        let (has_tls, default_port) = match uri.scheme_str() {
            Some("https") => (true, 443),
            Some("http") => (false, 80),
            _ => return Err(NotSent::InvalidUrl),
        };
        let port = uri.port_u16().unwrap_or(default_port);
        let host = uri.host().ok_or(NotSent::InvalidUrl)?.trim_matches(['[', ']']);
        let addresses = match host.parse() {
            Ok(address) => vec![address],
            Err(_) => self.network.resolve(host).await.map_err(NotSent::Resolve)?,
        };
        let targets: Vec<_> = addresses.into_iter().map(|ip| SocketAddr::new(ip, port)).collect();
        if !targets.iter().copied().all(is_allowed) {
            return Err(NotSent::AddressDenied);
        }
        let mut targets = alternate_families(targets);
        targets.truncate(addresses_max);
        let stream = timeout(self.tcp_timeout, self.connect_any(targets)).await;
        let stream = stream.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()));
        let stream = stream.map_err(NotSent::Connect)?;
        if !has_tls {
            return Ok(Either::Right(stream));
        }
        let name = tls::server_name(host).ok_or(NotSent::InvalidUrl)?;
        self.tls.connect(name, stream).await.map(Either::Left).map_err(NotSent::Tls)
    }

    /// Returns the first connection that succeeds. Each attempt starts when an earlier one fails or
    /// is slow.
    async fn connect_any(&self, targets: Vec<SocketAddr>) -> io::Result<TcpStream> {
        let mut targets = targets.into_iter();
        let mut attempts = FuturesUnordered::new();
        let mut last_error = io::Error::from(io::ErrorKind::AddrNotAvailable);
        loop {
            if let Some(target) = targets.next() {
                attempts.push(self.network.connect(target));
            }
            match timeout(CONNECTION_ATTEMPT_DELAY, attempts.next()).await {
                Ok(Some(Ok(stream))) => return stream.set_nodelay(true).map(|()| stream),
                Ok(Some(Err(error))) => last_error = error,
                Ok(None) => return Err(last_error),
                Err(_) => {}
            }
        }
    }
}

/// Alternates IPv6 and IPv4 addresses, so that a broken route for one family cannot use up all
/// attempts. The resolver's order of preference is otherwise kept.
fn alternate_families(targets: Vec<SocketAddr>) -> Vec<SocketAddr> {
    let mut counts = [0, 0];
    let mut ranked = Vec::new();
    for target in targets {
        let count = &mut counts[usize::from(target.is_ipv6())];
        *count += 1;
        ranked.push((*count, target));
    }
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, target)| target).collect()
}
