//! The server-sent events endpoint.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;

use axum::body::Body;
use axum::extract::{ConnectInfo, Request, State};
use axum::http::{HeaderName, HeaderValue, header};
use axum::response::{IntoResponse, Response};

use crate::events::{Hub, Topics, open};
use crate::foundation::input::shorten;
use crate::foundation::transport::StreamingFlag;
use crate::foundation::{App, Problem, QueryParams, query_params};
use crate::miners::stats::MinerStatsCache;

const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");

/// Tells a reverse proxy not to buffer events.
const NO_BUFFERING: HeaderName = HeaderName::from_static("x-accel-buffering");

query_params! {
    /// The topics of an event stream, and the position at which it resumes.
    EventsParams {
        /// Comma-separated list of one or more of `pool`, `blocks`, `payouts`, `nodes`, `subjects`,
        /// `miner:<address>` (at most four miners) and an account's `event_topic`. Defaults to
        /// `pool,blocks,payouts`.
        topics: Option<Topics>,
        /// ID of the last event received, from any node. The `Last-Event-ID` header takes
        /// precedence.
        last_event_id: Option<u64>,
        /// Send patches instead of whole values, limit the rate of `pool`, `nodes` and `miner`
        /// events, and omit `block_distributed` changes. The API reference describes the format.
        compact: Option<bool>,
    }
}

pub(crate) async fn events(
    app: App,
    State(hub): State<Arc<Hub>>,
    State(stats): State<Arc<MinerStatsCache>>,
    query: QueryParams<EventsParams>,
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
    let farms = stats.farms(app.offline_after());
    let is_compact = query.params.compact.unwrap_or(false);
    let stream = open(&hub, &app, farms, ip, topics, last_id, is_compact).await?;
    if let Some(streaming) = request.extensions().get::<StreamingFlag>() {
        streaming.set();
    }
    let mut response = Body::from_stream(stream).into_response();
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("text/event-stream"));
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
