//! Middleware for all panel requests: source network and host checks, rate limit, timeout and
//! security headers.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{ConnectInfo, Request, State};
use axum::http::header;
use axum::http::uri::Authority;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use ipnet::IpNet;

use super::config::{PanelConfig, PanelError, normalize_host};
use crate::auth::UserService;
use crate::foundation::admin::check_operator;
use crate::foundation::client_ip::{self, is_in_networks};
use crate::foundation::input::shorten;
use crate::foundation::node::control::ClusterControl;
use crate::foundation::rate_limit::IpRateLimiter;
use crate::foundation::transport::Transport;
use crate::foundation::{Problem, problem};
use crate::server::coin_routing::Unserved;
use crate::server::public::guard::HEADERS;

/// Maximum requests per minute from one public IP address, excluding static assets.
const REQUESTS_PER_MINUTE_MAX: u32 = 1_200;
/// Long enough for a password to wait for hashing, or a change for an election.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(40);

pub(super) struct Guard {
    hosts: Vec<String>,
    allowed_from: Vec<IpNet>,
    proxies: Vec<IpNet>,
    rate_limiter: Option<IpRateLimiter>,
    control: Arc<dyn ClusterControl>,
}

pub(super) async fn guard(
    State((guard, service)): State<(Arc<Guard>, UserService)>,
    mut request: Request,
    next: Next,
) -> Response {
    request.extensions_mut().insert(service);
    Transport::record(&mut request, &guard.proxies, Vec::new);
    client_ip::apply_forwarded_for(&mut request, &guard.proxies);
    let checked = guard
        .check_client(&request)
        .and_then(|()| guard.check_host(&request))
        .and_then(|()| check_operator(&*guard.control))
        .and_then(|()| Unserved::of(&request).map_or(Ok(()), Err));
    let mut response = match checked {
        Ok(()) => run_with_timeout(request, next).await.into_response(),
        Err(problem) => problem.into_response(),
    };
    for (name, value) in HEADERS {
        response.headers_mut().entry(name).or_insert(value);
    }
    response
}

async fn run_with_timeout(request: Request, next: Next) -> Result<Response, Problem> {
    let is_read = request.method().is_safe();
    let result = tokio::time::timeout(REQUEST_TIMEOUT, next.run(request)).await;
    result.map_err(|_| {
        if is_read {
            return Problem::new(problem::TOO_SLOW, "try again, or use the command line");
        }
        Problem::new(
            problem::OUTCOME_UNKNOWN,
            "the request timed out and the change may or may not take effect; check the current \
             state before retrying",
        )
    })
}

impl Guard {
    pub(super) fn new(
        config: &PanelConfig,
        control: Arc<dyn ClusterControl>,
    ) -> Result<Self, PanelError> {
        Ok(Self {
            hosts: config.host_names()?,
            allowed_from: config.allowed_from.clone(),
            proxies: config.proxied_from.clone(),
            rate_limiter: IpRateLimiter::new(REQUESTS_PER_MINUTE_MAX),
            control,
        })
    }

    /// Checks the client's network and rate. The listener only saw the proxy's address, if there is
    /// one.
    fn check_client(&self, request: &Request) -> Result<(), Problem> {
        let peer = request.extensions().get::<ConnectInfo<SocketAddr>>();
        let ip = peer.map(|ConnectInfo(peer)| peer.ip());
        let ip =
            ip.filter(|ip| self.allowed_from.is_empty() || is_in_networks(&self.allowed_from, *ip));
        let detail = "your network is not listed in `panel.allowed_from`";
        let ip = ip.ok_or_else(|| Problem::new(problem::FORBIDDEN, detail))?;
        let is_file = request.uri().path().starts_with("/assets/");
        let rate_limiter = self.rate_limiter.as_ref().filter(|_| !is_file);
        rate_limiter.and_then(|rate_limiter| rate_limiter.count_public(ip).1).map_or(Ok(()), Err)
    }

    /// Prevents DNS rebinding: an attacker can point a host name at this server, but cannot make
    /// the browser send an allowed one.
    fn check_host(&self, request: &Request) -> Result<(), Problem> {
        let lines = request.headers().get_all(header::HOST).iter();
        let mut hosts: Vec<_> = lines.map(|line| line.to_str().unwrap_or_default()).collect();
        // HTTP/2 sends the host in the URI.
        hosts.extend(request.uri().authority().map(Authority::as_str));
        let is_allowed =
            |text: &str| normalize_host(text).is_some_and(|host| self.hosts.contains(&host));
        let detail = match hosts.iter().find(|text| !is_allowed(text)) {
            Some(other) => format!("\"{}\" is not listed in `panel.hosts`", shorten(other)),
            None if hosts.is_empty() => "the request does not specify a host".into(),
            None => return Ok(()),
        };
        Err(Problem::new(problem::FORBIDDEN, detail))
    }
}
