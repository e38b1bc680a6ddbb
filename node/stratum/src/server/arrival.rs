//! What lies between a connection and its first line: a proxy's word for whom it brings, and TLS.
//!
//! Nothing here is trusted. A header is read to its own length and no further, a greeting is only
//! looked at until it is told apart, and everything together must fit into the hello time-out;
//! what does not costs one socket and one task (promise P9, tried by `tests/stratum/arrivals.rs`).

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::{self, ServerConfig};
use tokio_rustls::server::TlsStream;
use tokio_util::either::Either;

use crate::coin::Handler;
use crate::server::listener::{Encryption, Listener, PortOptions};
use crate::server::proxy_header::{self, UNLISTED};

/// A connection that is ready for lines. TLS is boxed: its state is far larger than a socket.
pub type Stream = Either<TcpStream, Box<TlsStream<TcpStream>>>;

/// As many first bytes of a connection as tell what it begins with.
const BEGIN_BYTES: usize = 12;
/// First byte of a TLS handshake record (RFC 8446, 5.1); no line of text begins with it.
const TLS_HANDSHAKE: u8 = 0x16;

/// What a client is told in the middle of nothing: the fatal alert "access denied" (RFC 8446,
/// 6.2), in a record of its own.
const TLS_ACCESS_DENIED: [u8; 7] = [0x15, 3, 3, 0, 2, 2, 49];
/// How long a miner may take to hang up that was told why it is not served. A socket closed over
/// unread input would take back what was written last.
const GOODBYE_WAIT: Duration = Duration::from_millis(500);
/// How long a connection that is not taken may take to show whether it speaks TLS.
const FIRST_BYTE_WAIT: Duration = Duration::from_millis(500);

/// What miners are told when a node is stopped.
pub(crate) const STOPPING: &str = "this node is shutting down, use another node";
const WANTS_TLS: &str = "this port requires TLS";

/// A listening address as its connections see it.
pub(crate) struct Port {
    pub(crate) listener: Listener,
    pub(crate) handler: Arc<dyn Handler>,
    pub(crate) port_options: Arc<PortOptions>,
    /// `None`: it has no certificate.
    pub(crate) tls: Option<Arc<ServerConfig>>,
    /// From the connection until the miner has said who it is, whatever is in between.
    pub(crate) hello: Duration,
}

/// Who has come.
pub(crate) struct Arrived {
    pub(crate) stream: Stream,
    /// The miner's own address, not its proxy's.
    pub(crate) remote: SocketAddr,
    pub(crate) is_encrypted: bool,
}

/// Why a connection is closed before it is served.
#[derive(Debug)]
pub(crate) struct Unready {
    /// What its end is counted under: one of a small set of words.
    pub(crate) reason: &'static str,
    /// What the miner is told, if there is anybody to tell.
    pub(crate) message: Option<String>,
}

impl Unready {
    pub(crate) fn new(reason: &'static str, message: &str) -> Self {
        Self { reason, message: Some(message.to_owned()) }
    }

    fn silent(reason: &'static str) -> Self {
        Self { reason, message: None }
    }
}

/// A connection that is to be closed before it is served.
pub(crate) struct Rejected {
    /// What its end is counted under: one of a small set of words.
    pub(crate) reason: &'static str,
    /// `None`: there is nobody to tell.
    to_tell: Option<(TcpStream, String)>,
}

impl Rejected {
    fn silent(reason: &'static str) -> Self {
        Self { reason, to_tell: None }
    }
}

impl Port {
    /// Gets a connection ready, unless something comes first that ends it.
    ///
    /// # Errors
    /// Why it is to be closed, and whom to tell.
    pub(crate) async fn receive(
        &self,
        mut stream: TcpStream,
        socket: SocketAddr,
        ended: impl Future<Output = Unready>,
    ) -> Result<Arrived, Rejected> {
        let mut ended = std::pin::pin!(ended);
        let looked = tokio::select! {
            looked = self.look(&mut stream, socket) => looked,
            unready = &mut ended => Err(unready),
        };
        let (remote, is_encrypted) = match looked {
            Ok(looked) => looked,
            Err(Unready { reason, message }) => {
                return Err(Rejected { reason, to_tell: message.map(|message| (stream, message)) });
            }
        };
        let stream = match self.tls.as_ref().filter(|_| is_encrypted) {
            None => Stream::Left(stream),
            Some(config) => {
                let accept = TlsAcceptor::from(config.clone()).accept(stream);
                // Half-way there is no language to say anything in.
                let accepted = tokio::select! {
                    accepted = accept => accepted,
                    unready = &mut ended => return Err(Rejected::silent(unready.reason)),
                };
                let failed = |error| Rejected::silent(tls_failure(&error));
                Stream::Right(Box::new(accepted.map_err(failed)?))
            }
        };
        Ok(Arrived { stream, remote, is_encrypted })
    }

    /// Whom the connection brings, and whether it begins with TLS.
    async fn look(
        &self,
        stream: &mut TcpStream,
        socket: SocketAddr,
    ) -> Result<(SocketAddr, bool), Unready> {
        let remote = match self.listener.is_proxy(socket.ip()) {
            true => proxy_header::read(stream).await.map_err(proxy_failure)?,
            false => None,
        };
        let is_encrypted = match self.listener.encryption {
            Encryption::Plain => false,
            Encryption::Tls | Encryption::Both => {
                begins_with_tls(stream).await.map_err(Unready::silent)?
            }
        };
        if self.listener.encryption == Encryption::Tls && !is_encrypted {
            return Err(match begins_with_proxy_header(stream).await {
                true => Unready::new(UNLISTED.reason, UNLISTED.to_miner),
                false => Unready::new(PLAIN_ON_TLS, WANTS_TLS),
            });
        }
        Ok((remote.unwrap_or(socket), is_encrypted))
    }

    /// Tells somebody why it is not served.
    pub(crate) async fn tell_rejected(&self, rejected: Rejected) {
        if let Some((stream, message)) = rejected.to_tell {
            let is_plain = rejected.reason == PLAIN_ON_TLS;
            self.tell(stream, is_plain, &message).await;
        }
    }

    /// Tells somebody who has not said a word, or `is_plain`, why it is not served.
    async fn tell(&self, mut stream: TcpStream, is_plain: bool, message: &str) {
        let words = self.unasked(is_plain, message);
        let _ = tokio::time::timeout(GOODBYE_WAIT, async {
            stream.write_all(&words).await?;
            hang_up(&mut stream).await
        })
        .await;
    }

    fn unasked(&self, is_plain: bool, message: &str) -> Vec<u8> {
        match self.listener.encryption {
            Encryption::Tls if !is_plain => TLS_ACCESS_DENIED.to_vec(),
            _ => self.handler.farewell(message).to_vec(),
        }
    }

    /// Tells somebody who is not taken as much as takes no time: a fresh socket takes some bytes at
    /// once, and if not, nobody waits for it.
    pub(crate) fn tell_at_once(&self, stream: &TcpStream, message: &str) {
        let _: io::Result<usize> = stream.try_write(&self.unasked(false, message));
    }

    /// Tells somebody who is not taken why, over TLS if it speaks that; may take as long as it is
    /// waited for.
    pub(crate) async fn send_away(&self, stream: TcpStream, message: &str) {
        let looked = tokio::time::timeout(FIRST_BYTE_WAIT, begins_with_tls(&stream)).await;
        let config = match (looked, &self.tls) {
            (Ok(Ok(true)), Some(config)) => config,
            (Ok(Ok(_)), _) => return self.tell(stream, true, message).await,
            (Ok(Err(_)), _) => return,
            (Err(_), _) => return self.tell(stream, false, message).await,
        };
        let farewell = self.handler.farewell(message);
        if let Ok(mut stream) = TlsAcceptor::from(config.clone()).accept(stream).await
            && stream.write_all(&farewell).await.is_ok()
        {
            let _ = hang_up(&mut stream).await;
        }
    }
}

const PLAIN_ON_TLS: &str = "plain_on_tls";

/// Says that nothing more is said, and waits for the other side to do the same.
async fn hang_up(stream: &mut (impl AsyncRead + AsyncWrite + Unpin)) -> io::Result<()> {
    stream.shutdown().await?;
    let mut rest = [0; 256];
    while stream.read(&mut rest).await? > 0 {}
    Ok(())
}

fn proxy_failure(reason: &'static str) -> Unready {
    match proxy_header::problem_of(reason) {
        Some(problem) => Unready::new(reason, problem.to_miner),
        None => Unready::silent(reason),
    }
}

/// What a handshake failed of. A client that does not trust the certificate says so in an alert,
/// and is none that sends garbage.
fn tls_failure(error: &io::Error) -> &'static str {
    let cause = error.get_ref().and_then(|cause| cause.downcast_ref());
    match cause {
        Some(rustls::Error::AlertReceived(_)) => "tls_alert",
        Some(_) => "tls",
        None => "client",
    }
}

async fn begins_with_tls(stream: &TcpStream) -> Result<bool, &'static str> {
    let mut first = [0];
    match stream.peek(&mut first).await {
        Ok(1..) => Ok(first[0] == TLS_HANDSHAKE),
        Ok(0) | Err(_) => Err("client"),
    }
}

/// Detects the PROXY header of a proxy that the listener does not list, for protocols without lines. Waits
/// for the first bytes.
///
/// # Errors
/// The reason for [`Context::note_closed`](crate::Context::note_closed), if there is such a header.
pub async fn check_no_proxy_header(stream: &Stream) -> Result<(), &'static str> {
    match stream {
        Stream::Left(stream) if begins_with_proxy_header(stream).await => Err(UNLISTED.reason),
        _ => Ok(()),
    }
}

/// Whether a proxy introduces somebody here. Waits for the first bytes, which proxies send together.
async fn begins_with_proxy_header(stream: &TcpStream) -> bool {
    let mut begin = [0; BEGIN_BYTES];
    let seen = stream.peek(&mut begin).await.unwrap_or_default();
    proxy_header::is_header(&begin[..seen])
}
