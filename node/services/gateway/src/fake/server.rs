//! The fakes' HTTP server, including connection-level faults.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use serde_json::Value;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinSet;

use super::{FakeRequest, FakeResponse, Fault, Shared};

const BODY_BYTES_MAX: usize = 64 * 1_024;

pub(super) async fn serve(listener: TcpListener, shared: Arc<Shared>) {
    // Dropping the set closes the connections.
    let mut connections = JoinSet::new();
    while let Ok((stream, _)) = listener.accept().await {
        while connections.try_join_next().is_some() {}
        let shared = shared.clone();
        connections.spawn(async move {
            let service = service_fn(move |request| respond(shared.clone(), request));
            let serving = http1::Builder::new().serve_connection(TokioIo::new(stream), service);
            // Faults close the connection by returning an error.
            let _ = serving.await;
        });
    }
}

async fn respond(
    shared: Arc<Shared>,
    request: Request<Incoming>,
) -> io::Result<Response<Full<Bytes>>> {
    let (parts, body) = request.into_parts();
    let body = Limited::new(body, BODY_BYTES_MAX).collect().await;
    let body = body.map_err(io::Error::other)?.to_bytes();
    let content_type = parts.headers.get("content-type");
    let fields = match parts.uri.query() {
        Some(query) => form_fields(query.as_bytes()),
        None if content_type.is_some_and(|it| it == "application/json") => {
            serde_json::from_slice(&body).unwrap_or_default()
        }
        None => form_fields(&body),
    };
    let request = FakeRequest {
        method: parts.method.to_string(),
        path: parts.uri.path().to_owned(),
        fields,
        headers: parts.headers,
    };
    let response = with_faults(&shared, request).await;
    let (status, body) = response.ok_or_else(|| io::Error::other("dropped by a fault"))?;
    Response::builder()
        .status(status)
        .header("content-type", "application/json")
        .body(Full::new(Bytes::from(body.to_string())))
        .map_err(io::Error::other)
}

/// Executes a request with the next queued fault. Returns `None` to close the connection.
async fn with_faults(shared: &Shared, request: FakeRequest) -> Option<FakeResponse> {
    let fault = if request.method == "POST" && request.path == shared.payment_path {
        shared.state.lock().faults.pop_front()
    } else {
        None
    };
    match fault {
        Some(Fault::DropBefore) => None,
        Some(Fault::DropAfter) => {
            shared.execute(request, None);
            None
        }
        Some(Fault::Hold) => {
            let (sender, released) = oneshot::channel();
            shared.state.lock().held.push((request, sender));
            shared.hanging.notify_one();
            released.await.ok()
        }
        Some(Fault::HangAfter) => {
            shared.execute(request, None);
            shared.hanging.notify_one();
            std::future::pending().await
        }
        _ => Some(shared.execute(request, fault)),
    }
}

fn form_fields(text: &[u8]) -> Value {
    let pairs = url::form_urlencoded::parse(text).into_owned();
    Value::Object(pairs.map(|(name, value)| (name, Value::String(value))).collect())
}
