//! Serves one HTTP connection over any transport.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::ConnectInfo;
use axum::http::uri::Scheme;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper::{Method, Request, Response};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::{oneshot, watch};
use tokio::task::JoinSet;

use super::event_stream::{self, is_event_stream};
use super::https::ConnectionKind;
use super::requests::{CountedBody, OpenRequests};
use crate::foundation::transport::StreamingFlag;

/// Size of a connection's buffer, which must hold the request headers.
const BUFFER_BYTES_MAX: usize = 16 * 1024;
/// How long a connection that has reached its maximum age may take to finish its request.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug, Clone, Copy)]
pub(crate) struct ConnectionTimeouts {
    /// Maximum time for a client to send the request headers.
    pub(crate) header_timeout: Duration,
    /// Maximum age of a connection. It is closed after its current request.
    pub(crate) connection_age_max: Duration,
}

/// Passes a connection's requests to the router, with the connection's details as extensions.
pub(super) struct Responder {
    router: TowerToHyperService<Router>,
    peer: Option<SocketAddr>,
    kind: Option<ConnectionKind>,
    pub(super) streaming: StreamingFlag,
    pub(super) open: OpenRequests,
}

impl Responder {
    pub(super) fn new(
        router: Router,
        peer: Option<SocketAddr>,
        kind: Option<ConnectionKind>,
        open: OpenRequests,
    ) -> Self {
        Self {
            router: TowerToHyperService::new(router),
            peer,
            kind,
            streaming: StreamingFlag::default(),
            open,
        }
    }

    pub(super) fn respond(
        &self,
        mut request: Request<Incoming>,
    ) -> impl Future<Output = Result<Response<Body>, Infallible>> + Send + use<> {
        let extensions = request.extensions_mut();
        if let Some(peer) = self.peer {
            extensions.insert(ConnectInfo(peer));
        }
        if self.kind == Some(ConnectionKind::Encrypted) {
            extensions.insert(Scheme::HTTPS);
        }
        if let Some(kind) = self.kind {
            extensions.insert(kind);
        }
        extensions.insert(self.streaming.clone());
        self.router.call(request)
    }
}

/// Serves one connection until it ends, is upgraded, is too old, or `stopped` changes. Handlers
/// receive `peer`, if any, as `ConnectInfo`.
pub(crate) async fn serve(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    peer: Option<SocketAddr>,
    router: Router,
    timeouts: ConnectionTimeouts,
    stopped: watch::Receiver<bool>,
) {
    let responder = Responder::new(router, peer, None, OpenRequests::default());
    serve_http_1(stream, responder, timeouts, stopped).await;
}

pub(super) async fn serve_http_1(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    responder: Responder,
    timeouts: ConnectionTimeouts,
    stopped: watch::Receiver<bool>,
) {
    let (sender, event_stream) = oneshot::channel();
    let sender = Arc::new(Mutex::new(Some(sender)));
    let service = service_fn(move |request: Request<Incoming>| {
        let sender = (request.method() == Method::GET).then(|| Arc::clone(&sender));
        let open_request = responder.open.begin();
        let responding = responder.respond(request);
        async move {
            let response = responding.await?;
            let sender = sender.filter(|_| is_event_stream(&response));
            let response = response.map(|body| CountedBody::new(body, open_request));
            let Some(sender) = sender.and_then(|it| it.lock().ok()?.take()) else {
                return Ok::<_, Infallible>(response);
            };
            // The receiver outlives the connection, and takes it apart.
            let _ = sender.send(response.map(Body::new));
            std::future::pending().await
        }
    });
    let mut connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(timeouts.header_timeout)
        .max_buf_size(BUFFER_BYTES_MAX)
        .serve_connection(TokioIo::new(stream), service)
        .with_upgrades();
    let too_old = async move {
        tokio::time::sleep(timeouts.connection_age_max).await;
        CLOSE_TIMEOUT
    };
    let finish = http1::UpgradeableConnection::graceful_shutdown;
    let response = tokio::select! {
        () = run(Pin::new(&mut connection), finish, too_old, stopped) => return,
        Ok(response) = event_stream => response,
    };
    if let Some(stream) = connection.into_parts().map(|parts| parts.io.into_inner()) {
        // A stream ends by itself, or when the socket gives up on its client. Errors are the client's.
        let _ = event_stream::send(stream, response).await;
    }
}

/// Drives a connection to completion.
///
/// When `expiry` resolves or `stopped` changes, `finish` starts a graceful shutdown. `expiry` also
/// yields the timeout for that shutdown.
pub(super) async fn run<C: Future>(
    mut connection: Pin<&mut C>,
    finish: impl Fn(Pin<&mut C>),
    expiry: impl Future<Output = Duration>,
    mut stopped: watch::Receiver<bool>,
) {
    tokio::select! {
        // Disconnects and malformed requests are the client's errors, so they are ignored.
        _ = connection.as_mut() => {}
        timeout = expiry => {
            finish(connection.as_mut());
            let _ = tokio::time::timeout(timeout, connection).await;
        }
        _ = stopped.changed() => {
            finish(connection.as_mut());
            let _ = connection.await;
        }
    }
}

/// Waits for connections that are shutting down, and aborts those that exceed the timeout.
pub(crate) async fn drain_connections(mut connections: JoinSet<()>, timeout: Duration) {
    let all_ended = async { while connections.join_next().await.is_some() {} };
    if tokio::time::timeout(timeout, all_ended).await.is_err() {
        // Waits until the aborted tasks have released their resources.
        connections.shutdown().await;
    }
}
