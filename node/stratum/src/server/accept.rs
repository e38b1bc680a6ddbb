//! Accepts connections and hands them to their protocol handler.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::Instant;

use crate::abuse::connection_limits::Place;
use crate::client::Visitor;
use crate::coin::Arrival;
use crate::server::arrival::{Port, STOPPING, Unready};
use crate::server::listener::Encryption;
use crate::server::proxy_header;
use crate::shared::Shared;

/// Pause after a failed `accept`, for example for lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// Timeout for sending the error to a rejected connection.
const FAREWELL_TIMEOUT: Duration = Duration::from_secs(2);

/// Accepts the connections of one listener.
#[derive(Clone)]
pub(super) struct Accept {
    shared: Arc<Shared>,
    port: Arc<Port>,
}

impl Accept {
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
                Ok((stream, remote)) => self.take(stream, remote),
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection");
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                }
            }
        }
    }

    fn take(&self, stream: TcpStream, remote: SocketAddr) {
        let limits = &self.shared.limits;
        // A proxy carries many miners. Each is counted once its own address is known.
        let admitted = match self.port.listener.is_proxy(remote.ip()) {
            true => limits.admit(),
            false => limits.admit_from(remote.ip()),
        };
        match admitted {
            Ok(place) => {
                self.shared.connections.spawn(self.clone().receive(stream, remote, place));
            }
            Err(refused) => {
                self.shared.count_refused(remote, refused);
                self.send_away(stream, refused.message());
            }
        }
    }

    /// Sends the error to a rejected connection, over TLS if the rate limit allows a handshake.
    fn send_away(&self, stream: TcpStream, message: String) {
        let may_be_tls = self.port.listener.encryption != Encryption::Plain;
        let Some(leave) = may_be_tls.then(|| self.shared.farewells.begin()).flatten() else {
            return self.port.tell_at_once(&stream, &message);
        };
        let port = self.port.clone();
        self.shared.connections.spawn(async move {
            let told = port.send_away(stream, &message);
            let _ = tokio::time::timeout(FAREWELL_TIMEOUT, told).await;
            drop(leave);
        });
    }

    async fn receive(self, stream: TcpStream, socket: SocketAddr, mut place: Place) {
        if let Err(error) = stream.set_nodelay(true) {
            tracing::debug!(remote = %socket, %error, "cannot set TCP_NODELAY");
        }
        let hello_until = Instant::now() + self.port.hello;
        let ended = async {
            tokio::select! {
                () = tokio::time::sleep_until(hello_until) => Unready::new("hello", self.shared.login_timed_out),
                () = self.shared.drain.cancelled() => Unready::new("drained", STOPPING),
                dismissed = place.ticket().dismissal.wait() => {
                    Unready::new(dismissed.reason, &dismissed.message)
                }
            }
        };
        let received = self.port.receive(stream, socket, ended).await;
        let mut arrived = match received {
            Ok(arrived) => arrived,
            Err(rejected) => {
                // Behind a proxy, the client's address is not known yet.
                if !self.port.listener.is_proxy(socket.ip()) {
                    self.shared.bans.note_garbage(socket.ip(), rejected.reason);
                }
                self.shared.count_disconnect(socket, rejected.reason);
                return self.port.tell_rejected(rejected).await;
            }
        };
        if let Err(refused) = place.claim(arrived.remote.ip()) {
            self.shared.count_refused(arrived.remote, refused);
            let farewell = self.port.handler.farewell(&refused.message());
            let write = arrived.stream.write_all(&farewell);
            let _ = tokio::time::timeout(FAREWELL_TIMEOUT, write).await;
            return;
        }
        let protection = if arrived.is_encrypted { "tls" } else { "plain" };
        self.shared.metrics.arrivals.of(protection).inc();
        let visitor = Visitor {
            remote: arrived.remote,
            is_encrypted: arrived.is_encrypted,
            port_options: self.port.port_options.clone(),
            ticket: place.ticket().clone(),
        };
        let arrival = Arrival { stream: arrived.stream, visitor, place, hello_until };
        // Spawn a new task, so that this one's memory is not held for the life of the connection.
        let served = self.port.handler.clone().serve(arrival);
        self.shared.connections.spawn(served);
    }
}

impl Shared {
    /// Counts and logs a connection that closed before it was served.
    pub(crate) fn count_disconnect(&self, remote: SocketAddr, reason: &'static str) {
        if let Some(problem) = proxy_header::problem_of(reason) {
            self.gatekeeper.note_proxy(remote, problem);
        }
        self.metrics.disconnects.of(reason).inc();
        tracing::debug!(%remote, reason, "connection closed before its first message");
    }
}
