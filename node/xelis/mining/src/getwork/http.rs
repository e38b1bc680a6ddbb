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
use raftpool_stratum::{Arrival, Handler, Place, Visitor, check_no_proxy_header};
use tokio_util::sync::CancellationToken;

use super::routes::{GetworkDoor, getwork_router};
use crate::coin::Context;

/// Size of a connection's buffer. The request head must fit into it.
const HEAD_BYTES_MAX: usize = 8 * 1024;

/// Holds a connection's permit until its request is upgraded.
#[derive(Clone)]
pub(super) struct Seat {
    place: Arc<Mutex<Option<Place>>>,
    visitor: Visitor,
}

impl Seat {
    /// Takes the permit for the WebSocket session.
    pub(super) fn take(&self) -> Option<Place> {
        self.place.lock().take()
    }

    /// Returns the connection info, or `None` if the permit has been taken.
    pub(super) fn visitor(&self) -> Option<Visitor> {
        (!self.is_taken()).then(|| self.visitor.clone())
    }

    fn is_taken(&self) -> bool {
        self.place.lock().is_none()
    }
}

/// Upgrades the connections of one listener to WebSockets.
pub(crate) struct HttpPort {
    context: Arc<Context>,
    router: Router,
    drain: CancellationToken,
}

impl Handler for HttpPort {
    fn farewell(&self, message: &str) -> BytesMut {
        let response = format!(
            "HTTP/1.1 503 Service Unavailable\r\ncontent-type: text/plain; charset=utf-8\r\n\
             content-length: {}\r\nconnection: close\r\n\r\n{message}",
            message.len()
        );
        response.as_str().into()
    }

    fn serve(self: Arc<Self>, arrival: Arrival) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let remote = arrival.visitor.remote();
            if let Err(reason) = self.serve_request(arrival).await {
                self.context.note_closed(remote, reason);
            }
        })
    }
}

impl HttpPort {
    pub(crate) fn new(context: Arc<Context>) -> Self {
        let door = GetworkDoor { context: context.clone() };
        Self {
            drain: context.shutdown_signal(),
            router: getwork_router(move || Some(door.clone())),
            context,
        }
    }

    /// Serves one request, which must arrive before the hello deadline. A resulting WebSocket is
    /// served and counted separately.
    ///
    /// # Errors
    ///
    /// Returns the disconnect reason, one of a small fixed set, if the connection was not upgraded.
    async fn serve_request(&self, arrival: Arrival) -> Result<(), &'static str> {
        let Arrival { stream, visitor, place, hello_until: until } = arrival;
        let remote = visitor.remote();
        let seat = Seat { place: Arc::new(Mutex::new(Some(place))), visitor };
        let router = TowerToHyperService::new(self.router.clone());
        let taken = seat.clone();
        let service = service_fn(move |mut request: Request<Incoming>| {
            request.extensions_mut().insert(ConnectInfo(remote));
            request.extensions_mut().insert(taken.clone());
            let answered = router.call(request);
            async move {
                let mut answer = answered.await?;
                if answer.status() != StatusCode::SWITCHING_PROTOCOLS {
                    let close = HeaderValue::from_static("close");
                    answer.headers_mut().insert(header::CONNECTION, close);
                }
                Ok::<_, Infallible>(answer)
            }
        });
        let connection = async {
            check_no_proxy_header(&stream).await?;
            let connection = http1::Builder::new()
                .max_buf_size(HEAD_BYTES_MAX)
                .serve_connection(TokioIo::new(stream), service)
                .with_upgrades();
            // An aborted or invalid request is detected below, by the untaken permit.
            let _ = connection.await;
            Ok::<_, &'static str>(())
        };
        tokio::select! {
            served = tokio::time::timeout_at(until, connection) => served.map_err(|_| "hello")??,
            () = self.drain.cancelled() => return Err("drained"),
            // No HTTP response can be sent before a request has arrived.
            reason = seat.visitor.dismissed(), if !seat.is_taken() => return Err(reason),
        }
        match seat.is_taken() {
            true => Ok(()),
            false => Err("no_websocket"),
        }
    }
}
