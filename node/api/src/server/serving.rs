//! Serves one HTTP connection over any transport.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::ConnectInfo;
use axum::http::uri::Scheme;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper::{Request, Response};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::watch;
use tokio::task::JoinSet;

use super::https::Way;

/// Size of a connection's buffer, which must hold the request headers.
const BUFFER_BYTES_MAX: usize = 16 * 1024;
/// How long a connection that has reached its maximum age may take to finish its request.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// Marks a response that streams for as long as the client listens, which exempts it from the
/// connection's maximum age.
#[derive(Debug, Clone, Default)]
pub(crate) struct LongAnswer(Arc<AtomicBool>);

impl LongAnswer {
    /// Marks the response as streaming. From then on, it decides when it ends.
    pub(crate) fn begin(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    pub(super) fn is_begun(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Patience {
    /// Maximum time for a client to send the request headers.
    pub(crate) header_timeout: Duration,
    /// Maximum age of a connection. It is closed after its current request.
    pub(crate) connection_age_max: Duration,
}

/// Passes a connection's requests to the router, with the connection's details as extensions.
pub(super) struct Answering {
    router: TowerToHyperService<Router>,
    peer: Option<SocketAddr>,
    way: Option<Way>,
    pub(super) long_answer: LongAnswer,
}

impl Answering {
    pub(super) fn new(router: Router, peer: Option<SocketAddr>, way: Option<Way>) -> Self {
        Self {
            router: TowerToHyperService::new(router),
            peer,
            way,
            long_answer: LongAnswer::default(),
        }
    }

    pub(super) fn answer(
        &self,
        mut request: Request<Incoming>,
    ) -> impl Future<Output = Result<Response<Body>, Infallible>> + Send + use<> {
        let extensions = request.extensions_mut();
        if let Some(peer) = self.peer {
            extensions.insert(ConnectInfo(peer));
        }
        if self.way == Some(Way::Encrypted) {
            extensions.insert(Scheme::HTTPS);
        }
        if let Some(way) = self.way {
            extensions.insert(way);
        }
        extensions.insert(self.long_answer.clone());
        self.router.call(request)
    }
}

/// Serves one connection until it ends, is upgraded, is too old, or `stopped` changes. Handlers
/// receive `peer`, if any, as `ConnectInfo`.
pub(crate) async fn serve(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    peer: Option<SocketAddr>,
    router: Router,
    patience: Patience,
    stopped: watch::Receiver<bool>,
) {
    let answering = Answering::new(router, peer, None);
    serve_http_1(stream, answering, patience, stopped).await;
}

pub(super) async fn serve_http_1(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    answering: Answering,
    patience: Patience,
    stopped: watch::Receiver<bool>,
) {
    let long_answer = answering.long_answer.clone();
    let service = service_fn(move |request| answering.answer(request));
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(patience.header_timeout)
        .max_buf_size(BUFFER_BYTES_MAX)
        .serve_connection(TokioIo::new(stream), service)
        .with_upgrades();
    let too_old = async move {
        tokio::time::sleep(patience.connection_age_max).await;
        // A streaming response ends by itself, at the latest when the server stops.
        (!long_answer.is_begun()).then_some(CLOSE_TIMEOUT)
    };
    let finish = http1::UpgradeableConnection::graceful_shutdown;
    run(connection, finish, too_old, stopped).await;
}

/// Drives a connection to completion.
///
/// When `expiry` resolves or `stopped` changes, `finish` starts a graceful shutdown. `expiry` also
/// yields the timeout for that shutdown.
pub(super) async fn run<C: Future>(
    connection: C,
    finish: impl Fn(Pin<&mut C>),
    enough: impl Future<Output = Option<Duration>>,
    mut stopped: watch::Receiver<bool>,
) {
    tokio::pin!(connection);
    tokio::select! {
        // Disconnects and malformed requests are the client's errors, so they are ignored.
        _ = connection.as_mut() => {}
        timeout = enough => {
            finish(connection.as_mut());
            match timeout {
                Some(timeout) => {
                    let _ = tokio::time::timeout(timeout, connection).await;
                }
                None => {
                    let _ = connection.await;
                }
            }
        }
        _ = stopped.changed() => {
            finish(connection.as_mut());
            let _ = connection.await;
        }
    }
}

/// Waits for connections that are shutting down, and aborts those that exceed the timeout.
pub(crate) async fn end_all(mut connections: JoinSet<()>, timeout: Duration) {
    let all_ended = async { while connections.join_next().await.is_some() {} };
    if tokio::time::timeout(timeout, all_ended).await.is_err() {
        // Waits until the aborted tasks have released their resources.
        connections.shutdown().await;
    }
}
