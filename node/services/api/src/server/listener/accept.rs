//! The accept loop, with connection limits and graceful shutdown.

use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use ipnet::IpNet;
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};

use super::client::{Client, Gate};
use super::http2::{RequestTasks, serve_http_2};
use super::https::ConnectionKind;
use super::serving::{ConnectionTimeouts, Responder, drain_connections, serve_http_1};
use super::socket::Socket;
use super::tls::{AcceptedConnection, Stream, TlsPort, is_http_2};
use crate::foundation::client_ip::is_in_networks;

/// Delay after a failed accept, so that running out of file descriptors does not cause a busy loop.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(50);
/// Connections that the kernel holds until they are accepted. Another node's pages arrive together,
/// and each dropped attempt is repeated only after seconds.
const BACKLOG: u32 = 4_096;

#[derive(Debug, Clone)]
pub(crate) struct ListenerLimits {
    /// Maximum number of open connections. Another one evicts an idle one, or is closed immediately.
    pub(crate) connections_max: usize,
    /// Maximum number of open connections per IP address.
    pub(crate) connections_per_ip_max: usize,
    pub(crate) timeouts: ConnectionTimeouts,
    /// Maximum time that a shutdown waits for in-flight requests.
    pub(crate) shutdown_timeout: Duration,
    /// Networks of proxies, which are exempt from the per-IP limit.
    pub(crate) proxies: Vec<IpNet>,
}

/// A running listener. Dropping it aborts it; [`Listener::shutdown`] stops it gracefully.
pub(crate) struct Listener {
    local_addr: SocketAddr,
    stop: watch::Sender<bool>,
    accept_task: JoinHandle<()>,
}

impl Listener {
    /// Binds `address` and serves connections with `acceptor`. `stop` broadcasts the shutdown.
    pub(crate) async fn start(
        address: SocketAddr,
        acceptor: Acceptor,
        stop: watch::Sender<bool>,
    ) -> std::io::Result<Self> {
        let listener = listen(address)?;
        let local_addr = listener.local_addr()?;
        let accept_task = tokio::spawn(accept(listener, acceptor, stop.subscribe()));
        Ok(Self { local_addr, stop, accept_task })
    }

    pub(crate) fn local_addr(&self) -> SocketAddr {
        self.local_addr
    }

    /// Stops listening and waits up to the shutdown timeout for in-flight requests. Afterwards the
    /// listener holds no references to the router's state.
    pub(crate) async fn shutdown(mut self) {
        // Sending fails only if the task has already ended, which is the goal.
        let _ = self.stop.send(true);
        if let Err(error) = (&mut self.accept_task).await {
            tracing::error!(%error, address = %self.local_addr, "listener failed");
        }
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.accept_task.abort();
    }
}

/// Admits and serves connections. Listeners that share an acceptor also share its limits.
#[derive(Clone)]
pub(crate) struct Acceptor {
    router: Router,
    /// `None` if there is no certificate.
    tls: Option<TlsPort>,
    gate: Gate,
    limits: Arc<ListenerLimits>,
    /// The networks that may connect. If empty, all may.
    peers: Arc<[IpNet]>,
}

impl Acceptor {
    pub(crate) fn new(router: Router, tls: Option<TlsPort>, limits: ListenerLimits) -> Self {
        Self {
            router,
            tls,
            gate: Gate::new(limits.connections_max, limits.connections_per_ip_max, &limits.proxies),
            limits: Arc::new(limits),
            peers: Arc::default(),
        }
    }

    /// Restricts access to these networks, if any are given. Other connections are closed before
    /// they take a permit.
    pub(crate) fn only_from(self, networks: Vec<IpNet>) -> Self {
        let peers = networks.into();
        Self { peers, ..self }
    }

    /// Serves one connection until it ends or `stopped` changes.
    ///
    /// A task is as large as its largest step, so those that only some connections take are boxed.
    async fn serve(
        self,
        stream: TcpStream,
        client: Client,
        requests: RequestTasks,
        mut stopped: watch::Receiver<bool>,
    ) {
        let timeouts = self.limits.timeouts;
        let accepted = match &self.tls {
            None => {
                let stream = Stream::Plain(Socket::new(stream, client.slot.open.clone()));
                Some(AcceptedConnection { stream, client })
            }
            Some(tls) => tokio::select! {
                accepted = Box::pin(tls.accept(stream, client, timeouts.header_timeout)) => accepted,
                _ = stopped.changed() => None,
            },
        };
        let Some(AcceptedConnection { stream, client }) = accepted else {
            return;
        };
        let open = client.slot.open.clone();
        let responder = |kind| Responder::new(self.router, Some(client.peer), kind, open);
        match stream {
            Stream::Plain(stream) => {
                let kind = client.is_forwarded.then_some(ConnectionKind::Forwarded);
                serve_http_1(stream, responder(kind), timeouts, stopped).await;
            }
            Stream::Encrypted(stream) if is_http_2(&stream) => {
                let responder = responder(Some(ConnectionKind::Encrypted));
                Box::pin(serve_http_2(stream, responder, client, requests, timeouts, stopped))
                    .await;
            }
            Stream::Encrypted(stream) => {
                let responder = responder(Some(ConnectionKind::Encrypted));
                serve_http_1(stream, responder, timeouts, stopped).await;
            }
        }
    }
}

fn listen(address: SocketAddr) -> std::io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// Serves every connection of a listener until `stopped` changes.
async fn accept(listener: TcpListener, acceptor: Acceptor, mut stopped: watch::Receiver<bool>) {
    let requests = RequestTasks::default();
    let mut tasks = JoinSet::new();
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            Some(_) = tasks.join_next(), if !tasks.is_empty() => continue,
            _ = stopped.changed() => break,
        };
        match accepted {
            Ok((_, peer))
                if !acceptor.peers.is_empty() && !is_in_networks(&acceptor.peers, peer.ip()) =>
            {
                tracing::debug!(%peer, "rejected connection from a network that is not allowed");
            }
            Ok((stream, peer)) => {
                let Some(client) = acceptor.gate.admit(peer) else {
                    tracing::debug!(%peer, "rejected connection: too many connections");
                    continue;
                };
                let (acceptor, requests, stopped) =
                    (acceptor.clone(), requests.clone(), stopped.clone());
                tasks.spawn(async move {
                    let slot = Arc::clone(&client.slot);
                    let connection = pin!(acceptor.serve(stream, client, requests, stopped));
                    slot.run(connection).await;
                });
            }
            Err(error) => {
                tracing::warn!(%error, "cannot accept an HTTP connection");
                tokio::time::sleep(ACCEPT_BACKOFF).await;
            }
        }
    }
    drop(listener);
    drain_connections(tasks, acceptor.limits.shutdown_timeout).await;
    requests.shutdown().await;
}
