//! The server-sent events endpoint.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use axum::extract::{ConnectInfo, Request, State};
use axum::http::{HeaderName, HeaderValue, header};
use axum::response::sse::Sse;
use axum::response::{IntoResponse, Response};

use crate::events::{Topics, open};
use crate::http::app::App;
use crate::http::parameters::{QueryParams, query_params};
use crate::http::problem::Problem;
use crate::http::server::serving::StreamingFlag;
use crate::input::shorten;

const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");

/// Tells a reverse proxy not to buffer events.
const NO_BUFFERING: HeaderName = HeaderName::from_static("x-accel-buffering");

query_params! {
    /// What a stream of events is about, and where it goes on.
    Stream {
        /// Comma-separated list of one or more of `pool`, `blocks`, `payouts`, `nodes` and
        /// `miner:<address>` (at most four miners). Defaults to `pool,blocks,payouts`.
        topics: Option<Topics>,
        /// ID of the last event received, from any node. The `Last-Event-ID` header takes
        /// precedence.
        last_event_id: Option<u64>,
    }
}

/// Subscribe to live updates as server-sent events.
///
/// The first event is `hello`. `blocks` and `payouts` events report changes in log order. `index`
/// and `change` together identify a change on every node, and the event ID is the log index up to
/// which all changes have been sent. A client that reconnects with that ID, to this or any other
/// node, receives the remaining changes without duplicates or gaps.
///
/// `pool` (the body of `/api/v1/pool` without `active` and `node`), `nodes` and `miner` events
/// carry the current state, and each supersedes the previous one. `reset` means that events were
/// missed and the client must fetch all data again. `ping` is sent after 15 seconds without an
/// event.
///
/// Changes that move no funds, such as the signing of a payout, produce no event. Each topic sends
/// at most one message per second, unless block and payout changes alternate within that second.
/// The server closes a stream after one hour.
#[utoipa::path(
    get,
    path = "/api/v1/events",
    tag = "events",
    params(Stream),
    responses((
        status = 200,
        description = "The event stream. Each event has JSON data: `Hello`, `Reset`, `Ping`, \
            `BlockChanges`, `PayoutChanges`, `At_Pool`, `Nodes` or `MinerNews`",
        body = String,
        content_type = "text/event-stream"
    ))
)]
pub(crate) async fn events(
    State(app): State<App>,
    query: QueryParams<Stream>,
    request: Request,
) -> Result<Response, Problem> {
    let topics = query.params.topics.unwrap_or_default();
    let last_id = match request.headers().get(LAST_EVENT_ID) {
        Some(value) => Some(parse_event_id(value)?),
        None => query.params.last_event_id,
    };
    if let Some(min_index) = query.min_index {
        app.reader.wait_for(min_index).await?;
    }
    let peer = request.extensions().get::<ConnectInfo<SocketAddr>>();
    let ip = peer.map_or(IpAddr::V4(Ipv4Addr::LOCALHOST), |peer| peer.0.ip());
    let node_id = app.cluster.leadership().node_id;
    let stream = open(&app.hub, node_id, app.clock.now_ms(), ip, topics, last_id).await?;
    if let Some(streaming) = request.extensions().get::<StreamingFlag>() {
        streaming.set();
    }
    let mut response = Sse::new(stream).into_response();
    let headers = response.headers_mut();
    let no_transform = HeaderValue::from_static("no-cache, no-transform");
    headers.insert(header::CACHE_CONTROL, no_transform);
    headers.insert(NO_BUFFERING, HeaderValue::from_static("no"));
    Ok(response)
}

fn parse_event_id(value: &HeaderValue) -> Result<u64, Problem> {
    let text = value.to_str().unwrap_or_default();
    let is_number = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    text.parse().ok().filter(|_| is_number).ok_or_else(|| {
        let input = shorten(text);
        let detail = format!("invalid Last-Event-ID header \"{input}\": expected a whole number");
        Problem::parameter("last_event_id", detail)
    })
}
