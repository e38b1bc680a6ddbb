//! Accepts connections and hands them to their protocol handler.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::Instant;

use crate::abuse::connection_limits::{ConnectionPermit, ConnectionRejection};
use crate::client::ConnectionInfo;
use crate::coin::IncomingConnection;
use crate::server::disconnect::DisconnectReason;
use crate::server::handshake::{Established, HandshakeError, Port, STOPPING, Stream};
use crate::server::proxy_header;
use crate::shared::Shared;

/// Pause after a failed `accept`, for example for lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// Timeout for sending the error to a rejected connection.
const REJECTION_TIMEOUT: Duration = Duration::from_secs(2);

/// Accepts the connections of one listener.
#[derive(Clone)]
pub(super) struct Acceptor {
    shared: Arc<Shared>,
    port: Arc<Port>,
}

impl Acceptor {
    pub(super) fn new(shared: Arc<Shared>, port: Port) -> Self {
        let port = Arc::new(port);
        Self { shared, port }
    }

    pub(super) async fn run(self, listener: TcpListener) {
        loop {
            let accepted = tokio::select! {
                () = self.shared.drain.cancelled() => return,
                accepted = listener.accept() => accepted,
            };
            match accepted {
                Ok((stream, remote)) => self.admit(stream, remote),
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection");
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                }
            }
        }
    }

    /// Serves a connection that needs no handshake.
    pub(super) fn admit_established(&self, mut stream: Stream, remote: SocketAddr) {
        let acceptor = self.clone();
        self.shared.connections.spawn(async move {
            match acceptor.shared.limits.admit_from(remote.ip()) {
                Ok(permit) => {
                    let hello_until = Instant::now() + acceptor.port.hello_timeout;
                    let established = Established { stream, remote, is_encrypted: false };
                    acceptor.serve(established, permit, hello_until);
                }
                Err(rejection) => acceptor.reject_established(&mut stream, remote, rejection).await,
            }
        });
    }

    fn admit(&self, stream: TcpStream, remote: SocketAddr) {
        let limits = &self.shared.limits;
        // A proxy carries many miners. Each is counted once its own address is known.
        let admitted = if self.port.listener.is_proxy(remote.ip()) {
            limits.admit()
        } else {
            limits.admit_from(remote.ip())
        };
        match admitted {
            Ok(permit) => {
                self.shared.connections.spawn(self.clone().receive(stream, remote, permit));
            }
            Err(rejection) => {
                self.shared.count_rejected(remote, &rejection);
                self.reject(stream, rejection.message());
            }
        }
    }

    /// Sends the error to a rejected connection. If the rate limit allows, it uses TLS and waits for
    /// the miner to close, because a reset can discard the error before the miner has read it.
    fn reject(&self, stream: TcpStream, message: String) {
        let Some(permit) = self.shared.rejection_limiter.try_acquire() else {
            return self.port.try_send_error(&stream, &message);
        };
        let port = self.port.clone();
        self.shared.connections.spawn(async move {
            let send = port.reject(stream, &message);
            let _ = tokio::time::timeout(REJECTION_TIMEOUT, send).await;
            drop(permit);
        });
    }

    async fn receive(self, stream: TcpStream, socket: SocketAddr, mut permit: ConnectionPermit) {
        if let Err(error) = stream.set_nodelay(true) {
            tracing::debug!(remote = %socket, %error, "cannot set TCP_NODELAY");
        }
        let hello_until = Instant::now() + self.port.hello_timeout;
        let interrupt = async {
            tokio::select! {
                () = tokio::time::sleep_until(hello_until) => {
                    HandshakeError::new(DisconnectReason::LoginTimeout, self.shared.login_timed_out)
                }
                () = self.shared.drain.cancelled() => {
                    HandshakeError::new(DisconnectReason::Drained, STOPPING)
                }
                request = permit.ticket().disconnect.wait() => {
                    HandshakeError::new(request.reason, &request.message)
                }
            }
        };
        let received = self.port.receive(stream, socket, interrupt).await;
        let mut established = match received {
            Ok(established) => established,
            Err(rejected) => {
                self.shared.count_disconnect(rejected.remote, rejected.reason);
                return self.port.send_rejection(rejected).await;
            }
        };
        if let Err(rejection) = permit.claim(established.remote.ip()) {
            let Established { stream, remote, .. } = &mut established;
            return self.reject_established(stream, *remote, rejection).await;
        }
        self.serve(established, permit, hello_until);
    }

    async fn reject_established(
        &self,
        stream: &mut Stream,
        remote: SocketAddr,
        rejection: ConnectionRejection,
    ) {
        self.shared.count_rejected(remote, &rejection);
        let response = self.port.handler.encode_rejection(&rejection.message());
        let _ = tokio::time::timeout(REJECTION_TIMEOUT, stream.write_all(&response)).await;
    }

    fn serve(&self, established: Established, permit: ConnectionPermit, hello_until: Instant) {
        let protection = if established.is_encrypted { "tls" } else { "plain" };
        self.shared.metrics.handshakes.of(protection).inc();
        let info = ConnectionInfo {
            remote: established.remote,
            is_encrypted: established.is_encrypted,
            port_options: self.port.port_options.clone(),
            ticket: permit.ticket().clone(),
        };
        let incoming = IncomingConnection { stream: established.stream, info, permit, hello_until };
        // Spawn a new task, so that this one's memory is not held for the life of the connection.
        let served = self.port.handler.clone().serve(incoming);
        self.shared.connections.spawn(served);
    }
}

impl Shared {
    /// Counts and logs a connection that closed before it was served.
    pub(crate) fn count_disconnect(&self, remote: SocketAddr, reason: DisconnectReason) {
        if let Some(problem) = proxy_header::problem_of(reason) {
            self.guard.note_proxy(remote, problem);
        }
        self.guard.note_closed(remote, reason);
        let reason = reason.label();
        self.metrics.disconnects.of(reason).inc();
        tracing::debug!(%remote, reason, "connection closed before its first message");
    }
}
