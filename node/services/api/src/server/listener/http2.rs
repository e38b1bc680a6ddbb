//! HTTP/2, which is negotiated only over TLS. It lets all tabs of a browser share one connection,
//! although each holds an event stream.
//!
//! A connection carries many requests at once, so limits that are implicit in HTTP/1 are explicit
//! here: the bytes buffered for a slow reader, and the idle time. Concurrent requests count as
//! connections, so that HTTP/2 gives a client no more concurrency than HTTP/1.

use std::convert::Infallible;
use std::pin::pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::http::{HeaderValue, Request, header};
use axum::response::{IntoResponse, Response};
use hyper::body::Incoming;
use hyper::rt::Executor;
use hyper::server::conn::http2;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::watch;
use tokio::task::JoinSet;

use super::client::Client;
use super::requests::{CountedBody, OpenRequests, until_stalled};
use super::serving::{ConnectionTimeouts, Responder, run};
use crate::foundation::transport::StreamingFlag;
use crate::foundation::{Problem, problem};

/// Maximum size of a request's headers.
const HEADERS_BYTES_MAX: u32 = 16 * 1024;
/// Maximum number of concurrent requests per connection. Higher than the number of event streams
/// allowed per IP address.
const REQUESTS_MAX: u32 = 64;
/// Maximum number of streams that the client has reset and the server has not yet released.
const RESET_STREAMS_MAX: usize = 20;
/// Maximum number of buffered bytes for a response, and for a request.
const WINDOW_BYTES: u32 = 64 * 1024;
/// How often an idle client is pinged, and how long it may take to respond.
const PING_INTERVAL: Duration = Duration::from_secs(30);
const PING_TIMEOUT: Duration = Duration::from_secs(20);
/// How long a closing connection may take to finish its requests.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);
/// The close timeout for a connection with an event stream, which ends by itself before then.
const CLOSE_TIMEOUT_LONG: Duration = Duration::from_secs(2 * 3_600);

/// Runs the requests of all of a listener's connections, each in its own task.
#[derive(Clone, Default)]
pub(super) struct RequestTasks(Arc<Mutex<JoinSet<()>>>);

impl<F: Future<Output = ()> + Send + 'static> Executor<F> for RequestTasks {
    fn execute(&self, request: F) {
        let mut tasks = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        while tasks.try_join_next().is_some() {}
        // Boxed, or the task would have room for several copies.
        tasks.spawn(until_stalled(Box::pin(request)));
    }
}

impl RequestTasks {
    /// Aborts the remaining tasks and waits until they have released their resources.
    pub(super) async fn shutdown(&self) {
        let mut tasks = {
            let mut tasks = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            std::mem::take(&mut *tasks)
        };
        tasks.shutdown().await;
    }
}

/// Serves one connection until it ends, is too old, is idle, or `stopped` changes.
pub(super) async fn serve_http_2(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    responder: Responder,
    client: Client,
    requests: RequestTasks,
    timeouts: ConnectionTimeouts,
    stopped: watch::Receiver<bool>,
) {
    let streaming = responder.streaming.clone();
    let open = responder.open.clone();
    let counted = open.clone();
    let service = service_fn(move |mut request| {
        // The connection's own permit covers one request at a time.
        let is_concurrent = !counted.is_empty();
        let permit = is_concurrent.then(|| client.extra_permit()).flatten();
        let is_rejected = is_concurrent && permit.is_none();
        let open_request = counted.begin();
        set_host_header(&mut request);
        let pending = (!is_rejected).then(|| responder.respond(request));
        async move {
            let response = match pending {
                Some(pending) => pending.await?,
                None => busy_response(),
            };
            let count = |body| CountedBody::new(body, open_request).multiplexed(permit);
            Ok::<_, Infallible>(response.map(count))
        }
    });
    let connection = http2::Builder::new(requests)
        .timer(TokioTimer::new())
        .max_concurrent_streams(REQUESTS_MAX)
        .max_pending_accept_reset_streams(RESET_STREAMS_MAX)
        .max_header_list_size(HEADERS_BYTES_MAX)
        .max_send_buf_size(WINDOW_BYTES as usize)
        .initial_stream_window_size(WINDOW_BYTES)
        .initial_connection_window_size(WINDOW_BYTES)
        .keep_alive_interval(PING_INTERVAL)
        .keep_alive_timeout(PING_TIMEOUT)
        .serve_connection(TokioIo::new(stream), service);
    let finish = http2::Connection::graceful_shutdown;
    let enough = expiry(timeouts, open, streaming);
    run(pin!(connection), finish, enough, stopped).await;
}

/// Copies the URI's authority to the `Host` header, where handlers expect it.
fn set_host_header(request: &mut Request<Incoming>) {
    let host = request.uri().authority();
    if let Some(Ok(host)) = host.map(|host| HeaderValue::from_str(host.as_str())) {
        request.headers_mut().insert(header::HOST, host);
    }
}

fn busy_response() -> Response {
    let detail = "wait for pending requests to complete, or try another node";
    let problem = Problem::new(problem::BUSY, detail);
    problem.retry_after(1).into_response()
}

/// Waits until the connection is too old or has been idle for the header timeout, then returns its
/// close timeout.
async fn expiry(
    timeouts: ConnectionTimeouts,
    open: OpenRequests,
    streaming: StreamingFlag,
) -> Duration {
    tokio::select! {
        () = tokio::time::sleep(timeouts.connection_age_max) => {}
        () = open.idle_for(timeouts.header_timeout) => {}
    }
    if streaming.is_set() { CLOSE_TIMEOUT_LONG } else { CLOSE_TIMEOUT }
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::body::Body;
    use axum::routing::get;
    use futures_util::{StreamExt, stream};
    use hyper::client::conn::http2::handshake;

    use super::*;
    use crate::server::listener::client::Gate;

    #[tokio::test(start_paused = true)]
    async fn stalled_reader_loses_its_stream_and_a_waiting_one_does_not() {
        let chunks = |count| stream::repeat(vec![0_u8; 4_096]).take(count).map(Ok::<_, Infallible>);
        let endless = get(move || async move { Body::from_stream(chunks(usize::MAX)) });
        let quiet = move || async move { Body::from_stream(chunks(1).chain(stream::pending())) };
        let router = Router::new().route("/endless", endless).route("/quiet", get(quiet));
        let client = Gate::new(9, 9, &[]).admit(([192, 0, 2, 1], 4_711).into()).unwrap();
        let open = client.slot.open.clone();
        let responder = Responder::new(router, None, None, open.clone());
        let day = Duration::from_secs(86_400);
        let timeouts = ConnectionTimeouts { header_timeout: day, connection_age_max: day };
        let (near, far) = tokio::io::duplex(1 << 16);
        let (_stop, stopped) = watch::channel(false);
        let tasks = RequestTasks::default();
        tokio::spawn(serve_http_2(far, responder, client, tasks, timeouts, stopped));
        let (mut http, connection) =
            handshake(RequestTasks::default(), TokioIo::new(near)).await.unwrap();
        tokio::spawn(connection);

        for (path, is_closed) in [("endless", true), ("quiet", false)] {
            let request = Request::get(format!("https://pool/{path}")).body(Body::empty());
            let _unread = http.send_request(request.unwrap()).await.unwrap();
            assert!(!open.is_empty());
            tokio::time::sleep(Duration::from_secs(150)).await;
            assert_eq!(open.is_empty(), is_closed, "{path}");
        }
    }
}
