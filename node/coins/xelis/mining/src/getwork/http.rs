//! Minimal HTTP server for getwork on a mining listener.
//!
//! Serves one request per connection, within the hello timeout, to upgrade it to a WebSocket. On
//! the API listener, the API server does this instead.

use std::convert::Infallible;
use std::sync::Arc;

use axum::Router;
use axum::extract::ConnectInfo;
use axum::http::{HeaderValue, StatusCode, header};
use bytes::BytesMut;
use futures_util::future::BoxFuture;
use hyper::Request;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use parking_lot::Mutex;
use raftpool_stratum::{
    ConnectionInfo, ConnectionPermit, DisconnectReason, Handler, IncomingConnection, RejectionKind,
    check_first_bytes,
};
use tokio_util::sync::CancellationToken;

use super::routes::{GetworkAcceptor, NOT_GETWORK, getwork_router};
use crate::coin::Context;

/// Size of a connection's buffer. The request head must fit into it.
const HEAD_BYTES_MAX: usize = 8 * 1024;

/// Holds a connection's permit until its request is upgraded.
#[derive(Clone)]
pub(super) struct PendingConnection {
    permit: Arc<Mutex<Option<ConnectionPermit>>>,
    peer: ConnectionInfo,
}

impl PendingConnection {
    /// Takes the permit for the WebSocket session.
    pub(super) fn take(&self) -> Option<ConnectionPermit> {
        self.permit.lock().take()
    }

    /// Returns the connection info, or `None` if the permit has been taken.
    pub(super) fn peer(&self) -> Option<ConnectionInfo> {
        (!self.is_taken()).then(|| self.peer.clone())
    }

    fn is_taken(&self) -> bool {
        self.permit.lock().is_none()
    }
}

/// Upgrades the connections of one listener to WebSockets.
pub(crate) struct HttpPort {
    context: Arc<Context>,
    router: Router,
    drain: CancellationToken,
}

impl Handler for HttpPort {
    fn encode_rejection(&self, message: &str) -> BytesMut {
        let response = format!(
            "HTTP/1.1 503 Service Unavailable\r\ncontent-type: text/plain; charset=utf-8\r\n\
             content-length: {}\r\nconnection: close\r\n\r\n{message}",
            message.len()
        );
        response.as_str().into()
    }

    fn serve(self: Arc<Self>, incoming: IncomingConnection) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let remote = incoming.info.remote();
            if let Err(reason) = self.serve_request(incoming).await {
                self.context.note_closed(remote, reason);
            }
        })
    }
}

impl HttpPort {
    pub(crate) fn new(context: Arc<Context>) -> Self {
        let acceptor = GetworkAcceptor { context: context.clone() };
        Self {
            drain: context.shutdown_signal(),
            router: getwork_router(move || Some(acceptor.clone())),
            context,
        }
    }

    /// Serves one request, which must arrive before the hello deadline. A resulting WebSocket is
    /// served and counted separately.
    ///
    /// # Errors
    ///
    /// Returns the disconnect reason if the connection was not upgraded.
    async fn serve_request(&self, incoming: IncomingConnection) -> Result<(), DisconnectReason> {
        let IncomingConnection { stream, info: peer, permit, hello_until: deadline } = incoming;
        let remote = peer.remote();
        let pending = PendingConnection { permit: Arc::new(Mutex::new(Some(permit))), peer };
        let router = TowerToHyperService::new(self.router.clone());
        let shared_pending = pending.clone();
        let note_wrong_protocol = move || {
            self.context.note_rejected_request(remote, RejectionKind::Handshake, NOT_GETWORK);
        };
        let service = service_fn(move |mut request: Request<Incoming>| {
            request.extensions_mut().insert(ConnectInfo(remote));
            request.extensions_mut().insert(shared_pending.clone());
            let response_future = router.call(request);
            async move {
                let mut response = response_future.await?;
                if matches!(
                    response.status(),
                    StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED
                ) {
                    note_wrong_protocol();
                }
                if response.status() != StatusCode::SWITCHING_PROTOCOLS {
                    let close = HeaderValue::from_static("close");
                    response.headers_mut().insert(header::CONNECTION, close);
                }
                Ok::<_, Infallible>(response)
            }
        });
        let connection = async {
            check_first_bytes(&stream).await?;
            let connection = http1::Builder::new()
                .max_buf_size(HEAD_BYTES_MAX)
                .serve_connection(TokioIo::new(stream), service)
                .with_upgrades();
            // An aborted or invalid request is detected below, by the untaken permit.
            if connection.await.is_err_and(|error| error.is_parse()) {
                note_wrong_protocol();
            }
            Ok::<_, DisconnectReason>(())
        };
        tokio::select! {
            served = tokio::time::timeout_at(deadline, connection) => {
                served.map_err(|_| DisconnectReason::LoginTimeout)??;
            }
            () = self.drain.cancelled() => return Err(DisconnectReason::Drained),
            // No HTTP response can be sent before a request has arrived.
            reason = pending.peer.disconnect_requested(), if !pending.is_taken() => return Err(reason),
        }
        if pending.is_taken() { Ok(()) } else { Err(DisconnectReason::NoWebSocket) }
    }
}
