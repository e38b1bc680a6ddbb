//! Serves TLS and plain HTTP on the same port, distinguished by the first byte.
//!
//! Miners that use `ws://`, probes and scripts therefore keep working while browsers use HTTPS.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use raftpool_net::proxy;
use raftpool_net::tls::server_config;
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::server::ResolvesServerCert;
use tokio_rustls::server::TlsStream;

use super::client::Client;
use super::socket::Socket;

/// First byte of a TLS handshake record (RFC 8446, 5.1). No HTTP request starts with it.
const TLS_HANDSHAKE: u8 = 0x16;

/// The ALPN identifier of HTTP/2 (RFC 9113, 3.2).
const HTTP_2: &[u8] = b"h2";
const HTTP_1: &[u8] = b"http/1.1";

/// The API's TLS settings.
#[derive(Clone)]
pub struct ApiTls {
    /// Resolves the certificate for each new connection, so it may change at any time.
    pub certificate: Arc<dyn ResolvesServerCert>,
    /// The hosts that the current certificate names, in the form of a URL and without wildcards.
    pub names: watch::Receiver<Vec<String>>,
    /// Whether page requests over plain HTTP are currently redirected to HTTPS.
    pub redirects_pages: watch::Receiver<bool>,
    /// The HSTS `max-age`. 0 disables the header.
    pub hsts_seconds: u64,
}

/// Accepts TLS connections on a port.
#[derive(Clone)]
pub(crate) struct TlsPort(TlsAcceptor);

/// A connection that is ready for requests, with its client.
pub(super) struct AcceptedConnection {
    pub(super) stream: Stream,
    pub(super) client: Client,
}

/// The TLS stream is boxed, because its state is far larger than a socket.
pub(super) enum Stream {
    Plain(Socket),
    Encrypted(Box<TlsStream<Socket>>),
}

impl TlsPort {
    pub(crate) fn new(certificate: Arc<dyn ResolvesServerCert>) -> Self {
        let mut config = server_config(certificate);
        config.alpn_protocols = vec![HTTP_2.into(), HTTP_1.into()];
        Self(TlsAcceptor::from(Arc::new(config)))
    }

    /// Inspects a connection's first byte and performs the TLS handshake if it starts one.
    ///
    /// Returns `None` if the client disconnects, or does not send data and complete any handshake
    /// within `timeout`.
    pub(super) async fn accept(
        &self,
        stream: TcpStream,
        client: Client,
        timeout: Duration,
    ) -> Option<AcceptedConnection> {
        let negotiation = self.negotiate(stream, client);
        match tokio::time::timeout(timeout, negotiation).await {
            Ok(Ok(accepted)) => Some(accepted),
            Ok(Err(error)) => {
                tracing::debug!(%error, "API connection closed before its first request");
                None
            }
            Err(_) => {
                tracing::debug!("API connection timed out before its first request");
                None
            }
        }
    }

    async fn negotiate(
        &self,
        mut stream: TcpStream,
        mut client: Client,
    ) -> io::Result<AcceptedConnection> {
        let mut first = first_byte(&stream).await?;
        if client.is_proxy && first == proxy::FIRST_BYTE {
            if let Some(source) = proxy::read(&mut stream).await.map_err(io::Error::other)? {
                let too_many = || io::Error::other("the client has reached its connection limit");
                client = client.forward(source).ok_or_else(too_many)?;
            }
            first = first_byte(&stream).await?;
        }
        let stream = Socket::new(stream, client.slot.open.clone());
        let stream = match first {
            TLS_HANDSHAKE => Stream::Encrypted(Box::new(self.0.accept(stream).await?)),
            _ => Stream::Plain(stream),
        };
        Ok(AcceptedConnection { stream, client })
    }
}

async fn first_byte(stream: &TcpStream) -> io::Result<u8> {
    let mut first = [0];
    match stream.peek(&mut first).await? {
        0 => Err(io::ErrorKind::UnexpectedEof.into()),
        _ => Ok(first[0]),
    }
}

/// Returns whether HTTP/2 was negotiated.
pub(super) fn is_http_2(stream: &TlsStream<Socket>) -> bool {
    stream.get_ref().1.alpn_protocol() == Some(HTTP_2)
}
