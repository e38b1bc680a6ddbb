//! An HTTP/1.1 and HTTPS client with one connection per request, no redirects and no proxy.
//!
//! Name resolution and connecting are separate steps, so that the checked address is the one that
//! is used, and an error shows whether the request may have arrived.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use http_body_util::{BodyExt, Limited};
use hyper::body::{Body, Incoming};
use hyper::client::conn::http1;
use hyper::header::{HOST, HeaderValue, USER_AGENT};
use hyper::{Request, Response, Uri};
use hyper_util::rt::TokioIo;
use raftpool_ledger::cluster::BoxFuture;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore, crypto};
use tokio_util::either::Either;

use crate::ConfigError;
use crate::guard::{Guard, HTTPS_PORT};

const RESPONSE_BYTES_MAX: usize = 1 << 20;
/// Maximum number of addresses tried per host name.
const ADDRESSES_MAX: u32 = 8;
/// Delay before the next address is tried in parallel, as in RFC 8305.
const CONNECTION_ATTEMPT_DELAY: Duration = Duration::from_millis(250);

type Cause = Box<dyn std::error::Error + Send + Sync>;
type Stream = Either<TlsStream<TcpStream>, TcpStream>;

/// The CA certificates to trust.
#[derive(Debug, Clone, Copy)]
pub enum TrustRoots<'a> {
    /// The system's certificates.
    System,
    /// Only the certificates in this PEM data.
    Only(&'a [u8]),
    /// The system's certificates and those in this PEM data.
    SystemAnd(&'a [u8]),
}

/// The client's network operations. Tests provide their own implementation.
pub trait Network: Send + Sync + 'static {
    /// Resolves a host name to its current addresses.
    fn resolve<'a>(&'a self, name: &'a str) -> BoxFuture<'a, io::Result<Vec<IpAddr>>>;

    fn connect(&self, target: SocketAddr) -> BoxFuture<'_, io::Result<TcpStream>>;
}

/// A failed request. Only after [`HttpError::Exchange`] may it have reached the server.
#[derive(Debug, thiserror::Error)]
pub enum HttpError {
    /// The URL has no host or an unsupported scheme.
    #[error("invalid URL")]
    Url,
    #[error("cannot resolve the host name")]
    Resolve(#[source] io::Error),
    /// The guard denied the address.
    #[error("the URL does not point to port 443 of a public address")]
    NotPublic,
    /// No address accepted a connection.
    #[error("cannot connect")]
    Connect(#[source] io::Error),
    #[error("TLS handshake failed")]
    Tls(#[source] io::Error),
    /// The response was missing, truncated or too large.
    #[error("incomplete or oversized response")]
    Exchange(#[source] Cause),
}

/// An HTTP client. It has no timeout; callers cancel a request by dropping its future, which closes
/// the connection.
#[derive(Clone)]
pub struct Client {
    tls: TlsConnector,
    network: Arc<dyn Network>,
}

impl Client {
    /// Creates a client on the system's network. Blocks while loading certificates, and fails if
    /// there are none.
    pub fn new(trust_roots: TrustRoots<'_>) -> Result<Self, ConfigError> {
        let roots = roots(trust_roots)?;
        if roots.is_empty() {
            return Err(ConfigError::NoCaCertificates);
        }
        Self::with_network(Arc::new(SystemNetwork), roots)
    }

    /// Creates a client for plain HTTP, which works on a system without CA certificates.
    pub fn without_ca_certs() -> Result<Self, ConfigError> {
        Self::with_network(Arc::new(SystemNetwork), RootCertStore::empty())
    }

    /// Sends a request to an absolute URI, without the address guard, and reads at most 1 MiB of
    /// the response. An HTTP error status is not an `Err`.
    pub async fn send<B>(&self, request: Request<B>) -> Result<Response<Bytes>, HttpError>
    where
        B: Body<Data: Send, Error: Into<Cause>> + Send + 'static,
    {
        let uri = request.uri().clone();
        let stream = self.open(&uri, None).await?;
        let (parts, body) = exchange(stream, request).await?.into_parts();
        Ok(Response::from_parts(parts, read(body).await?))
    }

    pub(crate) fn with_network(
        network: Arc<dyn Network>,
        roots: RootCertStore,
    ) -> Result<Self, ConfigError> {
        #[expect(deprecated, reason = "ring is the only provider that is built")]
        let config =
            ClientConfig::builder_with_provider(Arc::new(crypto::ring::default_provider()))
                .with_safe_default_protocol_versions()
                .map_err(|error| ConfigError::Tls(error.into()))?
                .with_root_certificates(roots)
                .with_no_client_auth();
        let tls = TlsConnector::from(Arc::new(config));
        Ok(Self { tls, network })
    }

    /// Opens a connection. With a guard, TLS is required and every address of the host must be
    /// allowed.
    pub(crate) async fn open(&self, uri: &Uri, guard: Option<&Guard>) -> Result<Stream, HttpError> {
        let (has_tls, port) = match (uri.scheme_str(), guard) {
            (Some("https"), _) => (true, HTTPS_PORT),
            (Some("http"), None) => (false, 80),
            _ => return Err(HttpError::Url),
        };
        let port = uri.port_u16().unwrap_or(port);
        let host = uri.host().ok_or(HttpError::Url)?.trim_matches(['[', ']']);
        let addresses = match host.parse() {
            Ok(address) => vec![address],
            Err(_) => self.network.resolve(host).await.map_err(HttpError::Resolve)?,
        };
        let targets: Vec<_> = addresses.into_iter().map(|ip| SocketAddr::new(ip, port)).collect();
        if guard.is_some_and(|guard| !targets.iter().all(|target| guard.allows(*target))) {
            return Err(HttpError::NotPublic);
        }
        let stream = self.connect(targets).await.map_err(HttpError::Connect)?;
        if !has_tls {
            return Ok(Either::Right(stream));
        }
        let name = ServerName::try_from(host.to_owned()).map_err(|_| HttpError::Url)?;
        let stream = self.tls.connect(name, stream).await;
        stream.map(Either::Left).map_err(HttpError::Tls)
    }

    async fn connect(&self, targets: Vec<SocketAddr>) -> io::Result<TcpStream> {
        let mut attempts = FuturesUnordered::new();
        for (index, target) in (0..ADDRESSES_MAX).zip(targets) {
            attempts.push(async move {
                tokio::time::sleep(CONNECTION_ATTEMPT_DELAY * index).await;
                self.network.connect(target).await
            });
        }
        let mut last_error = io::ErrorKind::AddrNotAvailable.into();
        while let Some(attempt) = attempts.next().await {
            match attempt {
                Ok(stream) => return stream.set_nodelay(true).map(|()| stream),
                Err(error) => last_error = error,
            }
        }
        Err(last_error)
    }
}

pub(crate) struct SystemNetwork;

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

/// Loads the root certificates. The system store may be empty, but supplied PEM data must contain a
/// certificate.
pub(crate) fn roots(trust_roots: TrustRoots<'_>) -> Result<RootCertStore, ConfigError> {
    let mut roots = RootCertStore::empty();
    if let TrustRoots::Only(pem) | TrustRoots::SystemAnd(pem) = trust_roots {
        roots.add_parsable_certificates(CertificateDer::pem_slice_iter(pem).filter_map(Result::ok));
        if roots.is_empty() {
            return Err(ConfigError::NoCaCertificates);
        }
    }
    if !matches!(trust_roots, TrustRoots::Only(_)) {
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    }
    Ok(roots)
}

/// Sends a request and waits for the response head.
pub(crate) async fn exchange<B>(
    stream: Stream,
    mut request: Request<B>,
) -> Result<Response<Incoming>, HttpError>
where
    B: Body<Data: Send, Error: Into<Cause>> + Send + 'static,
{
    let uri = request.uri().clone();
    let host = uri.authority().and_then(|host| host.as_str().parse().ok());
    let headers = request.headers_mut();
    headers.insert(HOST, host.ok_or(HttpError::Url)?);
    let agent = HeaderValue::from_static(concat!("raftpool/", env!("CARGO_PKG_VERSION")));
    headers.entry(USER_AGENT).or_insert(agent);
    *request.uri_mut() = uri.path_and_query().cloned().map(Uri::from).unwrap_or_default();
    let broken = |error: hyper::Error| HttpError::Exchange(error.into());
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await.map_err(broken)?;
    // The task ends when the response completes or is dropped.
    tokio::spawn(connection);
    sender.send_request(request).await.map_err(broken)
}

pub(crate) async fn read(body: Incoming) -> Result<Bytes, HttpError> {
    let collected = Limited::new(body, RESPONSE_BYTES_MAX).collect().await;
    Ok(collected.map_err(HttpError::Exchange)?.to_bytes())
}
