//! The peer listener: gRPC over mutual TLS.

use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::{StreamExt, stream};
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::JoinHandle;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::Server;
use tonic::{Request, Status};
use tower::util::MapRequestLayer;

use super::peer::peer_server::PeerServer;
use super::service::Service;
use super::stream::PeerStream;
use super::{Connection, Incoming, MESSAGE_BYTES_MAX, compression, envelope, gate};
use crate::Identity;
use crate::failover::succession::CloseSignal;
use crate::network::enrollment::{self, Accepted};
use crate::node::RaftNode;
use crate::trust::certificates::{CertificateStore, PeerCertificate, extra_names};

/// A connection that does not complete the TLS handshake within this time is closed.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum number of concurrent connections. A peer needs one per `Purpose`.
const CONNECTIONS_MAX: usize = 512;
const CALLS_PER_CONNECTION_MAX: u32 = 4_096;
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(5);
/// Only frees the resources of a dead connection, which its caller has long replaced. A ping may wait
/// behind a snapshot for much of this time.
const KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(60);
/// Delay after a failed accept, which is usually caused by a lack of file descriptors.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);
/// Minimum time between two log lines about one kind of failure, which peers repeat many times a second.
const LOG_INTERVAL: Duration = Duration::from_secs(60);

/// A running listener.
pub(crate) struct Listener {
    pub(crate) address: SocketAddr,
    closing: CancellationToken,
    tasks: Vec<JoinHandle<()>>,
}

/// Binds `address`, and returns the listener with its actual address.
pub(crate) async fn bind(address: SocketAddr) -> io::Result<(Incoming, SocketAddr)> {
    let listener = TcpListener::bind(address).await?;
    let address = listener.local_addr()?;
    let incoming = stream::poll_fn(move |context| {
        listener.poll_accept(context).map(|accepted| {
            Some(accepted.map(|(socket, from)| {
                let _ = socket.set_nodelay(true);
                (Box::new(socket) as Box<dyn Connection>, from)
            }))
        })
    });
    Ok((Box::pin(incoming), address))
}

impl Listener {
    /// Starts serving peers.
    pub(crate) fn serve(
        (listener, address): (Incoming, SocketAddr),
        identity: Identity,
        certificates: Arc<CertificateStore>,
        service: Service,
    ) -> Self {
        let closing = CancellationToken::new();
        let (accepted, connections) = mpsc::channel(16);
        let accept = Acceptor {
            node: service.node(),
            certificates,
            capacity: Arc::new(Semaphore::new(CONNECTIONS_MAX)),
            accepted,
            closing: closing.clone(),
            failed_handshakes: LogLimit::default(),
        };
        let tasks = vec![
            tokio::spawn(accept.run(listener)),
            tokio::spawn(serve(connections, identity, service)),
        ];
        Self { address, closing, tasks }
    }

    /// Closes the listener and all connections, aborting requests in progress.
    pub(crate) async fn close(self) {
        self.closing.cancel();
        for task in self.tasks {
            task.abort();
            // Await the task so that its handles are dropped. The result is irrelevant.
            let _ = task.await;
        }
    }
}

async fn serve(
    connections: mpsc::Receiver<PeerStream<PeerInfo>>,
    identity: Identity,
    service: Service,
) {
    let incoming = stream::unfold(connections, |mut connections| async {
        let connection = connections.recv().await?;
        Some((Ok::<_, io::Error>(connection), connections))
    });
    let service = PeerServer::new(service)
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX);
    let rejections = Arc::new(LogLimit::default());
    let check = move |mut request: Request<()>| {
        let Some(peer_certificate) =
            request.extensions().get::<PeerInfo>().map(|peer_info| peer_info.peer_certificate)
        else {
            return Err(Status::unauthenticated("the caller presented no certificate"));
        };
        let caller = envelope::check(request.metadata(), peer_certificate, identity).inspect_err(
            |status| {
                if let Some(omitted) = rejections.admit(Instant::now()) {
                    let (peer, reason) = (peer_certificate.name, status.message());
                    tracing::warn!(%peer, reason, omitted, "peer request rejected");
                }
            },
        )?;
        request.extensions_mut().insert(caller);
        Ok(request)
    };
    let served = Server::builder()
        .tcp_nodelay(true)
        .http2_keepalive_interval(Some(KEEP_ALIVE_INTERVAL))
        .http2_keepalive_timeout(Some(KEEP_ALIVE_TIMEOUT))
        .max_concurrent_streams(CALLS_PER_CONNECTION_MAX)
        .initial_stream_window_size(1 << 20)
        .initial_connection_window_size(8 << 20)
        .layer(MapRequestLayer::new(gate::classify::<tonic::body::Body>))
        .add_service(InterceptedService::new(service, check))
        .serve_with_incoming(incoming)
        .await;
    if let Err(error) = served {
        let error = crate::error::chain(&error);
        tracing::error!(error, "peer listener stopped");
    }
}

struct Acceptor {
    node: Weak<RaftNode>,
    certificates: Arc<CertificateStore>,
    capacity: Arc<Semaphore>,
    accepted: mpsc::Sender<PeerStream<PeerInfo>>,
    closing: CancellationToken,
    failed_handshakes: LogLimit,
}

impl Acceptor {
    async fn run(self, mut listener: Incoming) {
        let this = Arc::new(self);
        loop {
            let Ok(capacity) = this.capacity.clone().acquire_owned().await else {
                return;
            };
            match listener.next().await {
                None => return,
                Some(Ok((socket, from))) => {
                    tokio::spawn(this.clone().authenticate(socket, from, capacity));
                }
                Some(Err(error)) => {
                    tracing::warn!(%error, "cannot accept a peer connection");
                    tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
                }
            }
        }
    }

    /// Performs the TLS handshake, and passes the connection on if the peer has a node certificate
    /// from the cluster's CA.
    async fn authenticate(
        self: Arc<Self>,
        socket: Box<dyn Connection>,
        from: SocketAddr,
        capacity: OwnedSemaphorePermit,
    ) {
        let generation = self.certificates.generation();
        let handshake = enrollment::accept(socket, &self.certificates);
        let handshake = tokio::time::timeout(HANDSHAKE_TIMEOUT, handshake);
        let handshake = self.closing.run_until_cancelled(handshake).await;
        let stream = match handshake {
            Some(Ok(Ok(Accepted::Peer(stream)))) => stream,
            Some(Ok(Ok(Accepted::Joining(stream)))) => {
                let served = enrollment::serve(stream, &self.node);
                if let Some(Err(error)) = self.closing.run_until_cancelled(served).await {
                    tracing::debug!(%from, %error, "cannot serve a joining host");
                }
                return;
            }
            // Followers and health checks connect only to see whether the port is open.
            Some(Ok(Err(error))) if error.kind() == io::ErrorKind::UnexpectedEof => return,
            Some(Ok(Err(error))) => {
                if let Some(omitted) = self.failed_handshakes.admit(Instant::now()) {
                    tracing::info!(%from, %error, omitted, "peer TLS handshake failed");
                }
                return;
            }
            Some(Err(_)) | None => return,
        };
        let certificates = stream.get_ref().1.peer_certificates();
        let Some(peer_certificate) = PeerCertificate::from_chain(certificates) else {
            tracing::warn!(%from, "peer certificate is signed by the cluster CA but does not \
                identify a node");
            return;
        };
        let certificate = certificates.and_then(|certificates| certificates.first());
        let peer_info = PeerInfo {
            peer_certificate,
            dns_names: certificate.map(extra_names).unwrap_or_default().into(),
        };
        let chain = certificates.unwrap_or_default().to_vec();
        let distrusted = self.certificates.clone().until_distrusted(chain, generation);
        let closing = self.closing.clone();
        let stream = match compression::as_negotiated(stream.into()) {
            Ok(stream) => stream,
            Err(error) => {
                tracing::warn!(%from, %error, "cannot compress a peer connection");
                return;
            }
        };
        let signal =
            CloseSignal { node: self.node.clone(), peer_id: peer_certificate.name.node_id };
        let stream = PeerStream::new(stream, peer_info, async move {
            let _held_while_open = (capacity, signal);
            closing.run_until_cancelled(distrusted).await;
            io::ErrorKind::ConnectionAborted
        });
        let _ = self.accepted.send(stream).await;
    }
}

/// Information from a peer's certificate, attached to each of its requests.
#[derive(Debug, Clone)]
pub(super) struct PeerInfo {
    peer_certificate: PeerCertificate,
    /// The certificate's additional names, which are for use by other programs.
    pub(super) dns_names: Arc<[String]>,
}

/// When a failure was last logged, and how many have been omitted since.
#[derive(Default)]
struct LogLimit(Mutex<(Option<Instant>, u64)>);

impl LogLimit {
    /// Counts a failure. If it is to be logged, returns the number that were omitted before it.
    fn admit(&self, now: Instant) -> Option<u64> {
        let (logged_at, omitted) = &mut *self.0.lock();
        if logged_at.is_some_and(|at| now < at + LOG_INTERVAL) {
            *omitted += 1;
            return None;
        }
        *logged_at = Some(now);
        Some(std::mem::take(omitted))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_failure_is_logged_once_a_minute_with_its_count() {
        let (limit, start) = (LogLimit::default(), Instant::now());
        let times = (0..2_400).map(|tenths| start + Duration::from_millis(100) * tenths);
        assert_eq!(Vec::from_iter(times.filter_map(|now| limit.admit(now))), [0, 599, 599, 599]);
    }
}
