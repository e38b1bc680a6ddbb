//! Accepting connections within bounds, until it is stopped.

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

/// Pause after a failed accept, so that a lack of file descriptors is not a busy loop.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// Bounds of what listens.
#[derive(Debug, Clone)]
pub(crate) struct Bounds {
    /// Most open connections; more are closed at once.
    pub(crate) connections_max: usize,
    /// Most open connections of one address.
    pub(crate) connections_per_ip_max: usize,
    /// How long clients are waited for.
    pub(crate) patience: Patience,
    /// Longest time the end waits for requests that are under way.
    pub(crate) shutdown_timeout: Duration,
    /// Networks of proxies, whose connections are those of many.
    pub(crate) proxies: Vec<IpNet>,
}

/// A listener that serves. Dropping it ends it at once; [`Listening::shutdown`] ends it gently.
pub(crate) struct Listening {
    local_addr: SocketAddr,
    stop: watch::Sender<bool>,
    accepting: JoinHandle<()>,
}

impl Listening {
    /// Starts to listen and serve what `door` leads to. `stop` is what the end is told to everybody
    /// with.
    ///
    /// # Errors
    /// When the address cannot be listened on.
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

    /// Stops listening, lets the requests that are under way finish within the bounds, and ends.
    /// After that nothing here holds on to what the router was made of.
    pub(crate) async fn shutdown(mut self) {
        // The receivers are gone only when the task has ended, which is what is wanted.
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

/// What connections come through; several listeners may have the same, with its bounds in common.
#[derive(Clone)]
pub(crate) struct Door {
    router: Router,
    /// None: there is no certificate.
    tls: Option<TlsPort>,
    gate: Gate,
    bounds: Arc<Bounds>,
    /// The networks that may connect; none: all.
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

    /// The same for these networks alone, if any are given: others are closed on before they take a place.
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
        // The client keeps its place until this function ends.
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
