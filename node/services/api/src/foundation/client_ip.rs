//! Determines the client's IP address behind the operator's proxies.
//!
//! Anyone can send `X-Forwarded-For`, so only configured proxies are trusted. Each proxy appends
//! its peer's address, so the last entry that is not a proxy is the client. Earlier entries come
//! from the client itself.

use std::net::{IpAddr, SocketAddr};

use axum::extract::{ConnectInfo, Request};
use axum::http::{HeaderMap, HeaderName};
use ipnet::IpNet;

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");

pub(crate) fn is_in_networks(networks: &[IpNet], ip: IpAddr) -> bool {
    let ip = ip.to_canonical();
    networks.iter().any(|network| network.contains(&ip))
}

/// Replaces a trusted proxy's address in the request's `ConnectInfo` with the client's.
pub(crate) fn apply_forwarded_for(request: &mut Request, proxies: &[IpNet]) {
    let peer = request.extensions().get::<ConnectInfo<SocketAddr>>();
    let Some(ConnectInfo(peer)) = peer.copied().filter(|_| !proxies.is_empty()) else {
        return;
    };
    if !is_in_networks(proxies, peer.ip()) {
        return;
    }
    if let Some(client_ip) = forwarded_for(request.headers(), proxies) {
        // The client's port is unknown.
        let client_ip = SocketAddr::new(client_ip, 0);
        request.extensions_mut().insert(ConnectInfo(client_ip));
    }
}

fn forwarded_for(headers: &HeaderMap, proxies: &[IpNet]) -> Option<IpAddr> {
    let lines: Vec<&str> = headers
        .get_all(FORWARDED_FOR)
        .iter()
        .map(|line| line.to_str().unwrap_or_default())
        .collect();
    let hops = lines.iter().rev().flat_map(|line| line.rsplit(','));
    for text in hops {
        // An unparsable entry was written by the next proxy, so nothing before it can be trusted.
        let ip = parse_ip(text)?;
        if !is_in_networks(proxies, ip) {
            return Some(ip);
        }
    }
    None
}

/// Parses an address with or without a port.
fn parse_ip(text: &str) -> Option<IpAddr> {
    let text = text.trim().trim_matches('"');
    let bare = text.trim_start_matches('[').trim_end_matches(']').parse();
    let bare = bare.ok();
    bare.or_else(|| text.parse().ok().map(|address: SocketAddr| address.ip()))
}

#[cfg(test)]
mod tests {
    use axum::body::Body;

    use super::*;

    fn client_ip(peer: &str, lines: &[&str]) -> String {
        let mut request = Request::new(Body::empty());
        for line in lines {
            request.headers_mut().append(FORWARDED_FOR, line.parse().unwrap());
        }
        let peer: SocketAddr = peer.parse().unwrap();
        request.extensions_mut().insert(ConnectInfo(peer));
        let proxies = ["10.0.0.0/8".parse().unwrap(), "fd00::/8".parse().unwrap()];
        apply_forwarded_for(&mut request, &proxies);
        let resolved = request.extensions().get::<ConnectInfo<SocketAddr>>();
        resolved.unwrap().0.ip().to_string()
    }

    #[test]
    fn forwarded_for_is_trusted_only_from_configured_proxies() {
        let proxy = "10.0.0.1:4711";
        for (peer, lines, resolved) in [
            (proxy, &["192.0.2.7"][..], "192.0.2.7"),
            (proxy, &["192.0.2.7:5000"], "192.0.2.7"),
            (proxy, &["[2001:db8::1]:5000"], "2001:db8::1"),
            (proxy, &["2001:db8::1"], "2001:db8::1"),
            ("[::ffff:10.0.0.1]:1", &["192.0.2.7"], "192.0.2.7"),
            // Two chained proxies, in one header line or two.
            (proxy, &["192.0.2.7, 10.0.0.2"], "192.0.2.7"),
            (proxy, &["192.0.2.7", "10.0.0.2"], "192.0.2.7"),
            // Entries sent by the client precede the one that the proxy appends.
            (proxy, &["198.51.100.1, 192.0.2.7"], "192.0.2.7"),
            (proxy, &["198.51.100.1", "192.0.2.7"], "192.0.2.7"),
            (proxy, &["198.51.100.1, unknown"], "10.0.0.1"),
            (proxy, &[], "10.0.0.1"),
            (proxy, &["10.0.0.9"], "10.0.0.1"),
            // The header is ignored from an untrusted peer.
            ("203.0.113.5:1", &["192.0.2.7"], "203.0.113.5"),
        ] {
            assert_eq!(client_ip(peer, lines), resolved, "{peer} {lines:?}");
        }
    }
}
