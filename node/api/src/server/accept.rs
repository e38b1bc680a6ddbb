//! The accept loop, with connection limits and graceful shutdown.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use ipnet::IpNet;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};

use super::client::{Client, Gate};
use super::connections::Connections;
use super::http2::{Requests, serve_http_2};
use super::https::Way;
use super::serving::{Answering, Patience, end_all, serve_http_1};
use super::tls::{Arrived, Stream, TlsPort, is_http_2};
use crate::visitor::is_among;

/// Delay after a failed accept, so that running out of file descriptors does not cause a busy loop.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

#[derive(Debug, Clone)]
pub(crate) struct Bounds {
    /// Maximum number of open connections. Excess connections are closed immediately.
    pub(crate) connections_max: usize,
    /// Maximum number of open connections per IP address.
    pub(crate) connections_per_ip_max: usize,
    pub(crate) patience: Patience,
    /// Maximum time that a shutdown waits for in-flight requests.
    pub(crate) shutdown_timeout: Duration,
    /// Networks of proxies, which are exempt from the per-IP limit.
    pub(crate) proxies: Vec<IpNet>,
}

/// A running listener. Dropping it aborts it; [`Listener::shutdown`] stops it gracefully.
pub(crate) struct Listening {
    local_addr: SocketAddr,
    stop: watch::Sender<bool>,
    accepting: JoinHandle<()>,
}

impl Listening {
    /// Binds `address` and serves connections with `acceptor`. `stop` broadcasts the shutdown.
    pub(crate) async fn start(
        address: SocketAddr,
        door: Door,
        stop: watch::Sender<bool>,
    ) -> std::io::Result<Self> {
        let listener = TcpListener::bind(address).await?;
        let local_addr = listener.local_addr()?;
        let accepting = tokio::spawn(accept(listener, door, stop.subscribe()));
        Ok(Self { local_addr, stop, accepting })
    }

    pub(crate) fn local_addr(&self) -> SocketAddr {
        self.local_addr
    }

    /// Stops listening and waits up to the shutdown timeout for in-flight requests. Afterwards the
    /// listener holds no references to the router's state.
    pub(crate) async fn shutdown(mut self) {
        // Sending fails only if the task has already ended, which is the goal.
        let _ = self.stop.send(true);
        if let Err(error) = (&mut self.accepting).await {
            tracing::error!(%error, address = %self.local_addr, "listener failed");
        }
    }
}

impl Drop for Listening {
    fn drop(&mut self) {
        self.accepting.abort();
    }
}

/// Admits and serves connections. Listeners that share an acceptor also share its limits.
#[derive(Clone)]
pub(crate) struct Door {
    router: Router,
    /// `None` if there is no certificate.
    tls: Option<TlsPort>,
    gate: Gate,
    bounds: Arc<Bounds>,
    /// The networks that may connect. If empty, all may.
    peers: Arc<[IpNet]>,
}

impl Door {
    pub(crate) fn new(router: Router, tls: Option<TlsPort>, bounds: Bounds) -> Self {
        let places = Connections::new(bounds.connections_max, bounds.connections_per_ip_max);
        Self {
            router,
            tls,
            gate: Gate::new(places, &bounds.proxies),
            bounds: Arc::new(bounds),
            peers: Arc::default(),
        }
    }

    /// Restricts access to these networks, if any are given. Other connections are closed before
    /// they take a slot.
    pub(crate) fn only_from(self, networks: Vec<IpNet>) -> Self {
        let peers = networks.into();
        Self { peers, ..self }
    }

    /// Serves one connection until it ends or `stopped` changes.
    async fn serve(
        self,
        stream: TcpStream,
        client: Client,
        requests: Requests,
        mut stopped: watch::Receiver<bool>,
    ) {
        let patience = self.bounds.patience;
        let arrived = match &self.tls {
            None => Some(Arrived { stream: Stream::Plain(stream), client }),
            Some(tls) => tokio::select! {
                arrived = tls.receive(stream, client, patience.header_timeout) => arrived,
                _ = stopped.changed() => None,
            },
        };
        // The client holds its slot until this function returns.
        let Some(Arrived { stream, client }) = arrived else {
            return;
        };
        let answering = |way| Answering::new(self.router, Some(client.peer), way);
        match stream {
            Stream::Plain(stream) => {
                let way = client.is_brought.then_some(Way::Brought);
                serve_http_1(stream, answering(way), patience, stopped).await;
            }
            Stream::Encrypted(stream) if is_http_2(&stream) => {
                let answering = answering(Some(Way::Encrypted));
                serve_http_2(stream, answering, client, requests, patience, stopped).await;
            }
            Stream::Encrypted(stream) => {
                let answering = answering(Some(Way::Encrypted));
                serve_http_1(stream, answering, patience, stopped).await;
            }
        }
    }
}

/// Serves every connection of a listener until `stopped` changes.
async fn accept(listener: TcpListener, door: Door, mut stopped: watch::Receiver<bool>) {
    let requests = Requests::default();
    let mut tasks = JoinSet::new();
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            Some(_) = tasks.join_next(), if !tasks.is_empty() => continue,
            _ = stopped.changed() => break,
        };
        match accepted {
            Ok((_, peer)) if !door.peers.is_empty() && !is_among(&door.peers, peer.ip()) => {
                tracing::debug!(%peer, "rejected connection from a network that is not allowed");
            }
            Ok((stream, peer)) => {
                let Some(client) = door.gate.admit(peer) else {
                    tracing::debug!(%peer, "rejected connection: too many connections");
                    continue;
                };
                let serving = door.clone();
                tasks.spawn(serving.serve(stream, client, requests.clone(), stopped.clone()));
            }
            Err(error) => {
                tracing::warn!(%error, "cannot accept an HTTP connection");
                tokio::time::sleep(ACCEPT_PAUSE).await;
            }
        }
    }
    drop(listener);
    end_all(tasks, door.bounds.shutdown_timeout).await;
    requests.end().await;
}
