//! Redirects browsers from `http://` to `https://`, and optionally sends HSTS.
//!
//! Only pages are redirected. Other requests come from programs, which would mistake a redirect for
//! the response.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use axum::Router;
use axum::extract::{ConnectInfo, Request, State};
use axum::http::{HeaderValue, Method, StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use ipnet::IpNet;
use tokio::sync::watch;

use super::tls::ApiTls;
use crate::foundation::client_ip::is_in_networks;
use crate::foundation::transport::{PROXY_HEADERS, is_onion};
use crate::site;

/// Marks a request that did not arrive directly over plain HTTP.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ConnectionKind {
    /// Over TLS.
    Encrypted,
    /// Over plain HTTP from a load balancer that reports the client's address, but not its scheme.
    Forwarded,
}

struct HttpsPolicy {
    redirects_pages: watch::Receiver<bool>,
    /// The `Strict-Transport-Security` value for TLS responses, if enabled.
    hsts: Option<HeaderValue>,
    proxies: Vec<IpNet>,
}

/// Adds HTTPS redirects and HSTS to a router.
pub(crate) fn with_https_policy(router: Router, tls: &ApiTls, proxies: &[IpNet]) -> Router {
    let hsts = format!("max-age={}", tls.hsts_seconds);
    let hsts = HeaderValue::try_from(hsts).ok();
    let policy = HttpsPolicy {
        redirects_pages: tls.redirects_pages.clone(),
        hsts: hsts.filter(|_| tls.hsts_seconds > 0),
        proxies: proxies.to_vec(),
    };
    router.layer(middleware::from_fn_with_state(Arc::new(policy), apply))
}

async fn apply(State(policy): State<Arc<HttpsPolicy>>, request: Request, next: Next) -> Response {
    if request.extensions().get() == Some(&ConnectionKind::Encrypted) {
        let mut response = next.run(request).await;
        if let Some(hsts) = &policy.hsts {
            let headers = response.headers_mut();
            headers.insert(header::STRICT_TRANSPORT_SECURITY, hsts.clone());
        }
        return response;
    }
    match policy.redirect_target(&request) {
        Some(address) => {
            // Must not be cached, because the operator may disable TLS again.
            let headers = [
                (header::LOCATION, address),
                (header::CACHE_CONTROL, HeaderValue::from_static("no-store")),
            ];
            (StatusCode::PERMANENT_REDIRECT, headers).into_response()
        }
        None => next.run(request).await,
    }
}

impl HttpsPolicy {
    /// Returns the HTTPS URL for a page requested over plain HTTP. Returns `None` behind any proxy,
    /// even an unconfigured one.
    fn redirect_target(&self, request: &Request) -> Option<HeaderValue> {
        let is_read = matches!(*request.method(), Method::GET | Method::HEAD);
        let peer = request.extensions().get::<ConnectInfo<SocketAddr>>();
        // Behind a proxy the browser may already be using TLS, and a redirect would loop.
        let is_proxied = request.extensions().get() == Some(&ConnectionKind::Forwarded)
            || peer.is_some_and(|peer| is_in_networks(&self.proxies, peer.0.ip()))
            || PROXY_HEADERS.iter().any(|name| request.headers().contains_key(name));
        let is_page =
            is_read && site::accepts_pages(request.headers()) && site::is_page(request.uri());
        if !is_page || is_proxied || !*self.redirects_pages.borrow() {
            return None;
        }
        let host = request.headers().get(header::HOST)?.to_str().ok()?;
        let path = request.uri().path_and_query()?;
        let address = is_public_name(host).then(|| format!("https://{host}{path}"))?;
        HeaderValue::try_from(address).ok()
    }
}

/// Returns whether a host can be expected to have a certificate. IP addresses, onion services and
/// local names, such as those of a tunnel, cannot.
fn is_public_name(host: &str) -> bool {
    let name = match host.rsplit_once(':') {
        Some((name, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) => name,
        Some(_) => return false,
        None => host,
    };
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'.';
    name.bytes().all(is_plain)
        && name.trim_matches('.').contains('.')
        && !name.ends_with(".localhost")
        && !is_onion(name)
        && name.parse::<IpAddr>().is_err()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_public_host_names_are_redirected() {
        for (host, is_public) in [
            ("pool.onion", false),
            ("pool.example", true),
            ("eu-1.pool.example:8000", true),
            ("localhost:8000", false),
            ("node.localhost", false),
            ("node-1", false),
            ("192.0.2.1", false),
            ("192.0.2.1:8000", false),
            ("[2001:db8::1]:8000", false),
            ("pool.example:80@evil.example", false),
            ("pool.example/x", false),
            ("", false),
        ] {
            assert_eq!(is_public_name(host), is_public, "{host}");
        }
    }
}
