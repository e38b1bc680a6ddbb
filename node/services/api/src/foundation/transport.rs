//! The rule that passwords, sessions and tokens travel only over HTTPS, through Tor or within one
//! machine.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use axum::extract::{ConnectInfo, FromRequestParts, Request};
use axum::http::request::Parts;
use axum::http::uri::{Scheme, Uri};
use axum::http::{HeaderMap, HeaderName, Version, header};
use ipnet::IpNet;
use raftpool_net::ip::is_private;

use super::client_ip::is_in_networks;
use super::problem::{self, Problem};

/// Headers that proxies add and browsers never send.
pub(crate) const PROXY_HEADERS: [HeaderName; 4] = [
    HeaderName::from_static("x-forwarded-proto"),
    HeaderName::from_static("x-forwarded-for"),
    header::FORWARDED,
    header::VIA,
];

/// A connection from the browser that may carry secrets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Transport {
    Encrypted,
    /// Unencrypted, but local to the machine.
    Loopback,
    /// Plain HTTP to an onion service, which Tor encrypts as far as the operator's network.
    Onion,
}

impl Transport {
    /// Stores the transport in the request, if it has one. The request must still have its direct
    /// peer's address.
    ///
    /// `urls` returns the URLs at which the operator has published the listener.
    pub(crate) fn record(
        request: &mut Request,
        proxies: &[IpNet],
        urls: impl FnOnce() -> Vec<String>,
    ) {
        if let Some(transport) = Self::detect(request, proxies, urls) {
            request.extensions_mut().insert(transport);
        }
    }

    /// Returns the recorded transport. Fails if others could read the request.
    pub(crate) fn of(parts: &Parts) -> Result<Self, Problem> {
        parts.extensions.get().copied().ok_or_else(|| {
            let detail = "use the pool's https:// URL; its operator must configure [api.tls], or a \
                          proxy that is listed in proxied_from and sends X-Forwarded-Proto";
            Problem::new(problem::TLS_REQUIRED, detail)
        })
    }

    fn detect(
        request: &Request,
        proxies: &[IpNet],
        urls: impl FnOnce() -> Vec<String>,
    ) -> Option<Self> {
        let headers = request.headers();
        let peer = request.extensions().get::<ConnectInfo<SocketAddr>>();
        let peer = peer.map(|peer| peer.ip().to_canonical());
        let is_from_proxy = peer.is_some_and(|peer| is_in_networks(proxies, peer));
        let is_encrypted = match forwarded_as_https(headers) {
            Some(is_https) if is_from_proxy => is_https,
            _ => request.extensions().get() == Some(&Scheme::HTTPS),
        };
        if is_encrypted {
            return Some(Self::Encrypted);
        }
        // A proxy can rewrite `Host`, but `Origin` names the page that the browser has opened.
        let is_opened_at = |is_match: fn(&str) -> bool| {
            header_text(headers, "host").is_some_and(is_match)
                && headers.get(header::ORIGIN).is_none_or(|it| it.to_str().is_ok_and(is_match))
        };
        // A browser sends such a request only through Tor. A client that forges it exposes only its
        // own secrets.
        if is_opened_at(is_onion) && peer.is_some_and(is_private) {
            return Some(Self::Onion);
        }
        // A local proxy also delivers remote clients from the loopback address. A bare nginx
        // `proxy_pass` adds no header, but before 1.29.7 it uses HTTP/1.0, which no browser does.
        let is_direct = !is_from_proxy
            && request.version() != Version::HTTP_10
            && !PROXY_HEADERS.iter().any(|name| headers.contains_key(name));
        // A container whose port is published on loopback sees its host as a private address.
        let is_own_host = |peer: IpAddr| {
            peer.is_loopback() || (is_private(peer) && urls().iter().any(|url| is_loopback(url)))
        };
        let is_local = is_direct && is_opened_at(is_loopback) && peer.is_some_and(is_own_host);
        is_local.then_some(Self::Loopback)
    }
}

impl<S: Sync> FromRequestParts<S> for Transport {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        Self::of(parts)
    }
}

pub(crate) fn header_text<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

/// Returns the host of a URL or of a `host:port` string.
pub(crate) fn host_of(text: &str) -> Option<String> {
    Some(text.parse::<Uri>().ok()?.host()?.to_ascii_lowercase())
}

/// Returns whether the browser used TLS according to `X-Forwarded-Proto`. The first value describes
/// the browser's connection. A client that forges it exposes only its own secrets.
fn forwarded_as_https(headers: &HeaderMap) -> Option<bool> {
    let first = header_text(headers, "x-forwarded-proto")?.split(',').next()?;
    Some(first.trim().eq_ignore_ascii_case("https"))
}

/// Returns whether a URL or a `host:port` string leads a browser to its own machine.
fn is_loopback(text: &str) -> bool {
    host_of(text).is_some_and(|host| {
        let ip = host.trim_matches(['[', ']']).parse::<IpAddr>();
        host == "localhost" || host.ends_with(".localhost") || ip.is_ok_and(|ip| ip.is_loopback())
    })
}

/// Returns whether a URL or a `host:port` string names an onion service.
pub(crate) fn is_onion(text: &str) -> bool {
    host_of(text).is_some_and(|host| host.rsplit_once('.').is_some_and(|(_, top)| top == "onion"))
}

/// Returns whether a URL or a `host:port` string may lead to the pool from the internet.
pub(crate) fn is_public(text: &str) -> bool {
    host_of(text).is_some_and(|host| match host.trim_matches(['[', ']']).parse() {
        Ok(ip) => !is_private(ip),
        Err(_) => host.contains('.') && !is_loopback(text),
    })
}

/// Marks a response that streams for as long as the client listens, which exempts it from the
/// connection's maximum age.
#[derive(Debug, Clone, Default)]
pub(crate) struct StreamingFlag(Arc<AtomicBool>);

impl StreamingFlag {
    /// Marks the response as streaming. From then on, it decides when it ends.
    pub(crate) fn set(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_set(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use axum::body::Body;

    use super::*;

    #[test]
    fn origin_must_agree_with_a_loopback_or_onion_host() {
        let (local, onion) = (Some(Transport::Loopback), Some(Transport::Onion));
        for (peer, host, origin, expected) in [
            ("127.0.0.1:1", "127.0.0.1:8000", "http://localhost:5173", local),
            ("127.0.0.1:1", "127.0.0.1:8000", "http://pool.example", None),
            ("127.0.0.1:1", "127.0.0.1:8000", "https://pool.example", None),
            ("127.0.0.1:1", "127.0.0.1:8000", "null", None),
            ("127.0.0.1:1", "pool.onion", "http://pool.onion", onion),
            ("172.18.0.2:1", "POOL.onion:8000", "http://pool.onion:8000", onion),
            ("203.0.113.7:1", "pool.onion", "http://pool.onion", None),
            ("127.0.0.1:1", "pool.onion", "http://pool.onion.example", None),
            ("127.0.0.1:1", "pool.onion.example", "http://pool.onion", None),
        ] {
            let request = Request::builder().header("host", host).header("origin", origin);
            let mut request = request.body(Body::empty()).unwrap();
            request.extensions_mut().insert(ConnectInfo(peer.parse::<SocketAddr>().unwrap()));
            let found = Transport::detect(&request, &[], Vec::new);
            assert_eq!(found, expected, "{peer} {host} {origin}");
        }
    }

    #[test]
    fn private_peer_is_local_only_to_a_pool_published_on_loopback() {
        let (container, public) = ("http://127.0.0.1:8001", "https://pool.example");
        for (peer, host, url, is_local) in [
            ("127.0.0.1:1", "localhost:8000", public, true),
            ("172.18.0.1:1", "127.0.0.1:8001", container, true),
            ("172.18.0.1:1", "localhost:8001", container, true),
            ("172.18.0.1:1", "127.0.0.1:8001", public, false),
            ("192.168.1.7:1", "192.168.1.2:8001", container, false),
            ("203.0.113.7:1", "127.0.0.1:8001", container, false),
        ] {
            let mut request = Request::builder().header("host", host).body(Body::empty()).unwrap();
            request.extensions_mut().insert(ConnectInfo(peer.parse::<SocketAddr>().unwrap()));
            let found = Transport::detect(&request, &[], || vec![url.to_owned()]);
            assert_eq!(found, is_local.then_some(Transport::Loopback), "{peer} {host} {url}");
        }
    }
}
