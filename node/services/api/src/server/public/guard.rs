//! Middleware for every request: rejection of unexpected bodies, timeouts, rate limiting, ETags,
//! CORS and security headers, and metrics.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{ConnectInfo, MatchedPath, Request, State};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use ipnet::IpNet;
use tokio::time::Instant;

use super::main_site;
use crate::auth::UserService;
use crate::cluster::known_nodes::KnownNodes;
use crate::foundation::origins::Origins;
use crate::foundation::rate_limit::{IpRateLimiter, RemainingQuota};
use crate::foundation::transport::Transport;
use crate::foundation::{App, Problem, client_ip, problem};
use crate::metrics::HttpMetrics;
use crate::server::coin_routing::Unserved;
use crate::server::endpoints::{READ_METHODS, methods_of};
use crate::{accounts, compatibility};

/// Default headers, added to every response that does not set them.
///
/// Almost everything served is public. Nothing may be framed, and only the pages, which set their
/// own policy, may run scripts.
pub(crate) const HEADERS: [(HeaderName, HeaderValue); 6] = [
    (
        header::ACCESS_CONTROL_EXPOSE_HEADERS,
        HeaderValue::from_static(
            "x-raftpool-index, etag, retry-after, ratelimit, ratelimit-policy, link, \
             content-disposition",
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

/// A yearly statement reads a line for every block of the year. Downloads have their own few
/// permits, so a slow one delays no page.
const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(60);

/// The middleware's state for one coin.
pub(super) struct Guard {
    pub(super) app: App,
    pub(super) nodes: Arc<KnownNodes>,
    /// `None` if accounts are disabled.
    pub(super) account_service: Option<UserService>,
    pub(super) http_metrics: HttpMetrics,
    /// `None` if rate limiting is disabled.
    pub(super) rates: Option<Arc<IpRateLimiter>>,
    pub(super) origins: Origins,
    /// Networks of the trusted reverse proxies, which report the client's address.
    pub(super) proxies: Arc<[IpNet]>,
    pub(super) request_timeout: Duration,
}

pub(super) async fn guard(
    State(guard): State<Arc<Guard>>,
    mut request: Request,
    next: Next,
) -> Response {
    let is_mining_only = guard.app.control.is_mining_only();
    if let Some(account_service) = guard.account_service.as_ref().filter(|_| !is_mining_only) {
        request.extensions_mut().insert(account_service.clone());
    }
    Transport::record(&mut request, &guard.proxies, || guard.nodes.api_urls());
    client_ip::apply_forwarded_for(&mut request, &guard.proxies);
    let started = Instant::now();
    let route = request.extensions().get::<MatchedPath>().cloned();
    let allowed_origin = guard.origins.allowed(request.headers());
    let allowed_origin =
        allowed_origin.filter(|_| !accounts::is_account_path(request.uri().path()));
    let if_none_match = request.headers().get(header::IF_NONE_MATCH).cloned();
    let mut quota = None;
    let methods = route.as_ref().and_then(|route| methods_of(route.as_str()));
    let unserved = Unserved::of(&request);
    let mut response = if methods.is_none() && unserved.is_none() && has_body(request.headers()) {
        reject_body()
    } else if is_preflight(&request) && route.is_some() {
        preflight(methods.unwrap_or(READ_METHODS))
    } else {
        let (remaining, rejection) = check_rate_limit(&guard, &request);
        quota = remaining;
        let elsewhere = route.as_ref().filter(|_| is_mining_only);
        let elsewhere = elsewhere.and_then(|it| {
            main_site::rejection(&guard.app, &guard.nodes, request.method(), it.as_str())
        });
        match rejection.or(unserved).or(elsewhere) {
            Some(problem) => problem.into_response(),
            None => run_with_timeout(&guard, request, next).await,
        }
    };
    if let Some(client_tags) = if_none_match {
        apply_if_none_match(&mut response, &client_tags);
    }
    let headers = response.headers_mut();
    if let Some(quota) = quota {
        quota.write(headers);
    }
    if let Some(origin) = allowed_origin {
        headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    }
    if !guard.origins.allows_all() {
        headers.append(header::VARY, HeaderValue::from_static("origin"));
    }
    for (name, value) in &HEADERS {
        headers.entry(name).or_insert_with(|| value.clone());
    }
    let route = route.as_ref().map_or("unmatched", MatchedPath::as_str);
    guard.http_metrics.observe(route, response.status(), started.elapsed());
    response
}

async fn run_with_timeout(guard: &Guard, request: Request, next: Next) -> Response {
    let is_mutation = !matches!(*request.method(), Method::GET | Method::HEAD);
    let path = request.uri().path();
    let route = request.extensions().get::<MatchedPath>().map_or("", MatchedPath::as_str);
    let timeout = if is_mutation && accounts::is_account_path(path) {
        guard.request_timeout.max(accounts::CHANGE_TIMEOUT)
    } else if route.ends_with(".csv") {
        guard.request_timeout.max(DOWNLOAD_TIMEOUT)
    } else {
        guard.request_timeout
    };
    match tokio::time::timeout(timeout, next.run(request)).await {
        Ok(response) => response,
        Err(_) if is_mutation => Problem::new(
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
fn check_rate_limit(guard: &Guard, request: &Request) -> (Option<RemainingQuota>, Option<Problem>) {
    let path = request.uri().path();
    let is_limited = path.starts_with("/api/") || compatibility::is_root_endpoint(path);
    let peer = request.extensions().get::<ConnectInfo<SocketAddr>>();
    match (&guard.rates, peer) {
        (Some(rates), Some(ConnectInfo(peer))) if is_limited => rates.count_public(peer.ip()),
        _ => (None, None),
    }
}

/// Turns the response into `304 Not Modified` if its ETag matches `If-None-Match`.
fn apply_if_none_match(response: &mut Response, client_tags: &HeaderValue) {
    let Some(tag) = response.headers().get(header::ETAG) else {
        return;
    };
    let opaque = |tag: &str| tag.trim().trim_start_matches("W/").to_owned();
    let (Ok(tag), Ok(client_tags)) = (tag.to_str(), client_tags.to_str()) else {
        return;
    };
    let is_match = client_tags.trim() == "*"
        || client_tags.split(',').any(|client_tags| opaque(client_tags) == opaque(tag));
    if response.status() == StatusCode::OK && is_match {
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
fn reject_body() -> Response {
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
