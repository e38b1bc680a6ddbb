//! The only request that a host without a certificate can send to the peer listener: redeeming an
//! invitation.
//!
//! The client selects it with an ALPN protocol. Such a connection carries one request and one
//! response, each prefixed with its length, and never reaches the gRPC service.

use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::timeout;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::rustls::server::Acceptor;
use tokio_rustls::server::TlsStream;
use tokio_rustls::{LazyConfigAcceptor, TlsConnector, rustls};

use crate::error::chain;
use crate::network::resolve_peer;
use crate::node::RaftNode;
use crate::trust::certificates::{CertificateStore, PeerName, pinned_client_config};

pub(crate) const PROTOCOL: &[u8] = b"raftpool-join/1";

const REQUEST_BYTES_MAX: u32 = 4 << 10;
/// A response contains a configuration and the files that it names.
const RESPONSE_BYTES_MAX: u32 = 16 << 20;
/// An unauthenticated client holds one of the listener's connections for at most this long after
/// the handshake.
const READ_TIMEOUT: Duration = Duration::from_secs(3);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);
/// Covers a proposal and a membership change.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// The node that created an invitation, and how to authenticate it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Inviter {
    /// The node's peer address.
    pub address: String,
    pub name: PeerName,
    /// See [`CertificateAuthority::fingerprint`](crate::CertificateAuthority::fingerprint).
    pub authority_fingerprint: [u8; 32],
}

/// A failed request to an [`Inviter`].
#[derive(Debug, thiserror::Error)]
pub enum EnrollmentError {
    /// The request was not sent.
    #[error("{0}")]
    Unreachable(String),
    /// The server does not have the pinned CA, so the request was not sent.
    #[error("the node belongs to another cluster, or its CA was rotated: create a new invitation")]
    OtherCluster,
    /// The server is another node or its certificate is not valid, so the request was not sent.
    #[error("cannot authenticate the node: {0}")]
    NotAuthenticated(String),
    /// The request may have been executed.
    #[error("no response: {0}")]
    NoResponse(String),
}

impl Inviter {
    /// Connects to the node and authenticates it. Nothing is sent yet.
    ///
    /// # Errors
    ///
    /// Fails if the node is unreachable or is not the expected one.
    pub async fn connect(&self) -> Result<Enrollment, EnrollmentError> {
        let unreachable = |error: io::Error| EnrollmentError::Unreachable(chain(&error));
        let not_authenticated = |reason: String| EnrollmentError::NotAuthenticated(reason);
        let socket = connect_to_peer(&self.address).await.map_err(unreachable)?;
        let config = pinned_client_config(self.authority_fingerprint);
        let config = config.map_err(|error| not_authenticated(error.to_string()))?;
        let name = ServerName::try_from(self.name.to_string());
        let name = name.map_err(|error| not_authenticated(error.to_string()))?;
        let handshake = TlsConnector::from(Arc::new(config)).connect(name, socket);
        let stream = within(CONNECT_TIMEOUT, handshake).await.map_err(|error| {
            match error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>()) {
                Some(rustls::Error::InvalidCertificate(
                    rustls::CertificateError::UnknownIssuer,
                )) => EnrollmentError::OtherCluster,
                Some(error) => not_authenticated(error.to_string()),
                None => unreachable(error),
            }
        })?;
        Ok(Enrollment(stream))
    }
}

/// An authenticated connection to an [`Inviter`].
pub struct Enrollment(tokio_rustls::client::TlsStream<tokio::net::TcpStream>);

impl Enrollment {
    /// Returns this host's IP address on the route to the node, with the node's port.
    ///
    /// # Errors
    ///
    /// Fails if the connection is closed.
    pub fn default_address(&self) -> io::Result<SocketAddr> {
        let socket = self.0.get_ref().0;
        Ok(SocketAddr::new(socket.local_addr()?.ip(), socket.peer_addr()?.port()))
    }

    /// Sends `request` to the node's [`PeerService::handle_join`](crate::PeerService::handle_join).
    ///
    /// # Errors
    ///
    /// Fails with [`EnrollmentError::NoResponse`].
    pub async fn request(mut self, request: &[u8]) -> Result<Vec<u8>, EnrollmentError> {
        let exchange = async {
            write_frame(&mut self.0, request).await?;
            read_frame(&mut self.0, RESPONSE_BYTES_MAX).await
        };
        let response = within(RESPONSE_TIMEOUT, exchange).await;
        response.map_err(|error| EnrollmentError::NoResponse(chain(&error)))
    }
}

/// Sends `greeting` to everyone who connects to a joining host. Never returns.
pub async fn send_greetings(listener: tokio::net::TcpListener, greeting: &[u8]) -> Infallible {
    loop {
        match listener.accept().await {
            // The inviting node reports a greeting that does not arrive.
            Ok((mut socket, _)) => drop(socket.write_all(greeting).await),
            Err(_) => tokio::time::sleep(ACCEPT_RETRY_DELAY).await,
        }
    }
}

/// Checks that `address` leads to the joining host that [sends](send_greetings) `greeting`.
///
/// # Errors
///
/// Fails if nothing or something else accepts connections there.
pub async fn expect_greeting(address: &str, greeting: &[u8]) -> io::Result<()> {
    let mut socket = connect_to_peer(address).await?;
    let mut received = vec![0; greeting.len()];
    let read = within(CONNECT_TIMEOUT, socket.read_exact(&mut received)).await;
    if read.is_err() || received != greeting {
        return Err(io::Error::other("the address leads to another process"));
    }
    Ok(())
}

/// Opens a TCP connection to the first address of a peer that accepts one.
async fn connect_to_peer(address: &str) -> io::Result<tokio::net::TcpStream> {
    let addresses = resolve_peer(address).await.map_err(|error| io::Error::other(chain(&error)))?;
    let mut connected = Err(io::ErrorKind::NotFound.into());
    for address in addresses {
        connected = within(CONNECT_TIMEOUT, tokio::net::TcpStream::connect(address)).await;
        if connected.is_ok() {
            break;
        }
    }
    connected
}

/// An incoming connection after its TLS handshake.
pub(crate) enum Accepted<S> {
    /// The client has presented a certificate from a trusted CA.
    Peer(TlsStream<S>),
    /// The client is anonymous.
    Joining(TlsStream<S>),
}

/// Performs the server's side of the TLS handshake.
pub(crate) async fn accept<S: AsyncRead + AsyncWrite + Unpin>(
    socket: S,
    certificates: &CertificateStore,
) -> io::Result<Accepted<S>> {
    let start = LazyConfigAcceptor::new(Acceptor::default(), socket).await?;
    let is_joining =
        start.client_hello().alpn().is_some_and(|mut all| all.any(|it| it == PROTOCOL));
    let material = certificates.current();
    Ok(if is_joining {
        Accepted::Joining(start.into_stream(material.enrollment.clone()).await?)
    } else {
        Accepted::Peer(start.into_stream(material.server.clone()).await?)
    })
}

/// Serves an anonymous client's request. A node that is starting or stopping does not respond.
pub(crate) async fn serve<S: AsyncRead + AsyncWrite + Unpin>(
    mut stream: TlsStream<S>,
    node: &Weak<RaftNode>,
) -> io::Result<()> {
    let request = within(READ_TIMEOUT, read_frame(&mut stream, REQUEST_BYTES_MAX)).await?;
    let Some(service) = node.upgrade().and_then(|node| node.service.get().cloned()) else {
        return Ok(());
    };
    let Some(response) = service.handle_join(request).await else {
        return Ok(());
    };
    within(RESPONSE_TIMEOUT, write_frame(&mut stream, &response)).await
}

async fn read_frame(stream: &mut (impl AsyncRead + Unpin), bytes_max: u32) -> io::Result<Vec<u8>> {
    let length = stream.read_u32().await?;
    if length > bytes_max {
        return Err(io::Error::new(io::ErrorKind::InvalidData, "the message is too large"));
    }
    let mut frame = vec![0; length as usize];
    stream.read_exact(&mut frame).await?;
    Ok(frame)
}

async fn write_frame(stream: &mut (impl AsyncWrite + Unpin), frame: &[u8]) -> io::Result<()> {
    let length = u32::try_from(frame.len()).map_err(io::Error::other)?;
    stream.write_all(&[&length.to_be_bytes()[..], frame].concat()).await?;
    stream.flush().await
}

async fn within<T>(limit: Duration, future: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout(limit, future).await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
}
