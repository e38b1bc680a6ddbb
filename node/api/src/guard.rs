//! Middleware for every request: rejection of unexpected bodies, timeouts, rate limiting, ETags,
//! CORS and security headers, and metrics.

use std::net::SocketAddr;

use axum::extract::{ConnectInfo, MatchedPath, Request, State};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use tokio::time::Instant;

use crate::app::App;
use crate::coins::Unserved;
use crate::problem::{self, Problem};
use crate::rates::Left;
use crate::routes::asking::methods_of;
use crate::{accounts, compatibility, visitor};

/// Default headers, added to every response that does not set them.
///
/// Almost everything served is public. Nothing may be framed, and only the pages, which set their
/// own policy, may run scripts.
pub(crate) const HEADERS: [(HeaderName, HeaderValue); 6] = [
    (
        header::ACCESS_CONTROL_EXPOSE_HEADERS,
        HeaderValue::from_static(
            "x-raftpool-index, etag, retry-after, ratelimit, ratelimit-policy",
        ),
    ),
    (header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")),
    (header::REFERRER_POLICY, HeaderValue::from_static("no-referrer")),
    (header::X_FRAME_OPTIONS, HeaderValue::from_static("DENY")),
    (header::CACHE_CONTROL, HeaderValue::from_static("no-store")),
    (
        header::CONTENT_SECURITY_POLICY,
        HeaderValue::from_static("default-src 'none'; frame-ancestors 'none'"),
    ),
];

pub(crate) async fn guard(State(app): State<App>, mut request: Request, next: Next) -> Response {
    if let Some(desk) = &app.desk {
        desk.admit(&mut request);
    }
    visitor::unveil(&mut request, &app.proxies);
    let started = Instant::now();
    let route = request.extensions().get::<MatchedPath>().cloned();
    let allowed_origin = app.origins.allowed(request.headers());
    let allowed_origin = allowed_origin.filter(|_| !accounts::is_theirs(request.uri().path()));
    let known_tags = request.headers().get(header::IF_NONE_MATCH).cloned();
    let mut left = None;
    let methods = route.as_ref().and_then(|route| methods_of(route.as_str()));
    let unserved = Unserved::of(&request);
    let mut response = if methods.is_none() && unserved.is_none() && has_body(request.headers()) {
        refuse_body()
    } else if is_preflight(&request) && route.is_some() {
        preflight(methods.unwrap_or("GET, HEAD"))
    } else {
        let (left_of_rate, refusal) = rate(&app, &request);
        left = left_of_rate;
        match refusal.or(unserved) {
            Some(problem) => problem.into_response(),
            None => answer(&app, request, next).await,
        }
    };
    if let Some(known) = known_tags {
        leave_out_what_is_known(&mut response, &known);
    }
    let headers = response.headers_mut();
    if let Some(left) = left {
        left.write(headers);
    }
    if let Some(origin) = allowed_origin {
        headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    }
    if !app.origins.are_all() {
        headers.append(header::VARY, HeaderValue::from_static("origin"));
    }
    for (name, value) in &HEADERS {
        headers.entry(name).or_insert_with(|| value.clone());
    }
    let route = route.as_ref().map_or("unmatched", MatchedPath::as_str);
    app.http_metrics.observe(route, response.status(), started.elapsed());
    response
}

async fn answer(app: &App, request: Request, next: Next) -> Response {
    let changes = !matches!(*request.method(), Method::GET | Method::HEAD);
    let timeout = match changes && accounts::is_theirs(request.uri().path()) {
        true => app.request_timeout.max(accounts::CHANGE_TIMEOUT),
        false => app.request_timeout,
    };
    match tokio::time::timeout(timeout, next.run(request)).await {
        Ok(response) => response,
        Err(_) if changes => Problem::new(
            problem::OUTCOME_UNKNOWN,
            "the request timed out and the change may or may not take effect; check the current \
             state before retrying",
        )
        .into_response(),
        Err(_) => Problem::new(problem::TOO_SLOW, "retry in a second, or try another node")
            .into_response(),
    }
}

/// Applies the API rate limit. Pages, metrics, health checks and mining endpoints have their own
/// limits, or none.
fn rate(app: &App, request: &Request) -> (Option<Left>, Option<Problem>) {
    let path = request.uri().path();
    let is_limited = path.starts_with("/api/") || compatibility::is_xelis_pool_path(path);
    let peer = request.extensions().get::<ConnectInfo<SocketAddr>>();
    match (&app.rates, peer) {
        (Some(rates), Some(ConnectInfo(peer))) if is_limited => {
            let (left, refusal) = rates.count(peer.ip());
            (Some(left), refusal)
        }
        _ => (None, None),
    }
}

/// Turns the response into `304 Not Modified` if its ETag matches `If-None-Match`.
fn leave_out_what_is_known(response: &mut Response, known: &HeaderValue) {
    let Some(tag) = response.headers().get(header::ETAG) else {
        return;
    };
    let opaque = |tag: &str| tag.trim().trim_start_matches("W/").to_owned();
    let (Ok(tag), Ok(known)) = (tag.to_str(), known.to_str()) else {
        return;
    };
    let is_known =
        known.trim() == "*" || known.split(',').any(|known| opaque(known) == opaque(tag));
    if response.status() == StatusCode::OK && is_known {
        *response.status_mut() = StatusCode::NOT_MODIFIED;
        *response.body_mut() = axum::body::Body::empty();
        let headers = response.headers_mut();
        headers.remove(header::CONTENT_LENGTH);
        headers.remove(header::CONTENT_TYPE);
        headers.remove(header::CONTENT_ENCODING);
    }
}

fn has_body(headers: &HeaderMap) -> bool {
    let is_empty = headers.get(header::CONTENT_LENGTH).is_none_or(|length| length == "0");
    !is_empty || headers.contains_key(header::TRANSFER_ENCODING)
}

/// Rejects the request without reading its body, and closes the connection.
fn refuse_body() -> Response {
    let problem = Problem::new(
        problem::BODY_NOT_ALLOWED,
        "this endpoint is read-only; send a GET request without a body",
    );
    ([(header::CONNECTION, "close")], problem).into_response()
}

fn is_preflight(request: &Request) -> bool {
    request.method() == Method::OPTIONS
        && request.headers().contains_key(header::ACCESS_CONTROL_REQUEST_METHOD)
}

/// Responds to a CORS preflight. An owner's session is sent in a header, so any origin that may
/// read may also request changes. Cookies are never allowed.
fn preflight(methods: &'static str) -> Response {
    let headers = [
        (header::ACCESS_CONTROL_ALLOW_METHODS, methods),
        (header::ACCESS_CONTROL_ALLOW_HEADERS, "*, authorization"),
        (header::ACCESS_CONTROL_MAX_AGE, "86400"),
    ];
    (StatusCode::NO_CONTENT, headers).into_response()
}
