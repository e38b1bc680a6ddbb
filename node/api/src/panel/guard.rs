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

use super::config::{PanelConfig, PanelError, host_of};
use crate::accounts::Desk;
use crate::coins::Unserved;
use crate::guard::HEADERS;
use crate::problem::{self, Problem};
use crate::rates::Rates;
use crate::typed::shorten;
use crate::visitor::{self, is_among};

/// Maximum requests per minute from one IP address, excluding static assets.
const REQUESTS_PER_MINUTE_MAX: u32 = 1_200;
/// Long enough for a password to wait for hashing, or a change for an election.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(40);

pub(super) struct Guard {
    hosts: Vec<String>,
    allowed_from: Vec<IpNet>,
    proxies: Vec<IpNet>,
    rates: Option<Rates>,
}

pub(super) async fn guard(
    State((guard, desk)): State<(Arc<Guard>, Desk)>,
    mut request: Request,
    next: Next,
) -> Response {
    desk.admit(&mut request);
    visitor::unveil(&mut request, &guard.proxies);
    let checked = guard
        .check_visitor(&request)
        .and_then(|()| guard.check_host(&request))
        .and_then(|()| Unserved::of(&request).map_or(Ok(()), Err));
    let mut response = match checked {
        Ok(()) => answer(request, next).await.into_response(),
        Err(problem) => problem.into_response(),
    };
    for (name, value) in HEADERS {
        response.headers_mut().entry(name).or_insert(value);
    }
    response
}

async fn answer(request: Request, next: Next) -> Result<Response, Problem> {
    let is_read = request.method().is_safe();
    let answered = tokio::time::timeout(REQUEST_TIMEOUT, next.run(request)).await;
    answered.map_err(|_| match is_read {
        true => Problem::new(problem::TOO_SLOW, "try again, or use the command line"),
        false => Problem::new(
            problem::OUTCOME_UNKNOWN,
            "the request timed out and the change may or may not take effect; check the current \
             state before retrying",
        ),
    })
}

impl Guard {
    pub(super) fn new(config: &PanelConfig) -> Result<Self, PanelError> {
        Ok(Self {
            hosts: config.host_names()?,
            allowed_from: config.allowed_from.clone(),
            proxies: config.proxied_from.clone(),
            rates: Rates::new(REQUESTS_PER_MINUTE_MAX),
        })
    }

    /// Checks the client's network and rate. The listener only saw the proxy's address, if there is
    /// one.
    fn check_visitor(&self, request: &Request) -> Result<(), Problem> {
        let peer = request.extensions().get::<ConnectInfo<SocketAddr>>();
        let ip = peer.map(|ConnectInfo(peer)| peer.ip());
        let ip = ip.filter(|ip| self.allowed_from.is_empty() || is_among(&self.allowed_from, *ip));
        let detail = "your network is not listed in `panel.allowed_from`";
        let ip = ip.ok_or_else(|| Problem::new(problem::FORBIDDEN, detail))?;
        let is_file = request.uri().path().starts_with("/assets/");
        let rates = self.rates.as_ref().filter(|_| !is_file);
        rates.and_then(|rates| rates.count(ip).1).map_or(Ok(()), Err)
    }

    /// Prevents DNS rebinding: an attacker can point a host name at this server, but cannot make
    /// the browser send an allowed one.
    fn check_host(&self, request: &Request) -> Result<(), Problem> {
        let lines = request.headers().get_all(header::HOST).iter();
        let mut named: Vec<_> = lines.map(|line| line.to_str().unwrap_or_default()).collect();
        // HTTP/2 sends the host in the URI.
        named.extend(request.uri().authority().map(Authority::as_str));
        let is_ours = |text: &str| host_of(text).is_some_and(|host| self.hosts.contains(&host));
        let detail = match named.iter().find(|text| !is_ours(text)) {
            Some(other) => format!("\"{}\" is not listed in `panel.hosts`", shorten(other)),
            None if named.is_empty() => "the request does not specify a host".into(),
            None => return Ok(()),
        };
        Err(Problem::new(problem::FORBIDDEN, detail))
    }
}
