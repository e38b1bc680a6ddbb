//! HTTP on a listener of miners, as much of it as leads to a WebSocket: one request a connection,
//! within the hello time-out. On the API's listener somebody else does this.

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

/// Bytes a connection buffers; the head of its request must fit.
const HEAD_BYTES_MAX: usize = 8 * 1024;

/// The place of a connection whose request is still to come.
#[derive(Clone)]
pub(super) struct Seat {
    place: Arc<Mutex<Option<Place>>>,
    visitor: Visitor,
}

impl Seat {
    /// The place, for the one who is served on it.
    pub(super) fn take(&self) -> Option<Place> {
        self.place.lock().take()
    }

    /// Who has connected, as long as nobody is served on the place.
    pub(super) fn visitor(&self) -> Option<Visitor> {
        (!self.is_taken()).then(|| self.visitor.clone())
    }

    fn is_taken(&self) -> bool {
        self.place.lock().is_none()
    }
}

/// Brings the miners of one listener to their WebSockets.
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

    /// Serves one request, which has to come in time. A WebSocket that comes of it is served on, and
    /// counted, by itself.
    ///
    /// # Errors
    /// Why there is none: one of a small set of words.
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
            // What a stranger breaks off or sends amiss is told by the place that is left.
            let _ = connection.await;
            Ok::<_, &'static str>(())
        };
        tokio::select! {
            served = tokio::time::timeout_at(until, connection) => served.map_err(|_| "hello")??,
            () = self.drain.cancelled() => return Err("drained"),
            // Before its request there is nobody to tell in HTTP.
            reason = seat.visitor.dismissed(), if !seat.is_taken() => return Err(reason),
        }
        match seat.is_taken() {
            true => Ok(()),
            false => Err("no_websocket"),
        }
    }
}
