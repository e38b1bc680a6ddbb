//! Parses the PROXY protocol header (<https://www.haproxy.org/download/3.0/doc/proxy-protocol.txt>)
//! and diagnoses misconfigured proxies.
//!
//! Only the proxies that a listener lists are trusted. An unexpected, missing or version 1 header
//! nearly always means that the operator forgot a setting on the proxy or on the pool. The proxy's
//! miners then get no work, so the problem is logged. It never counts as garbage, which would block
//! all of them.

use std::net::SocketAddr;

use ppp::v2::{Addresses, Command, Header, PROTOCOL_PREFIX};
use tokio::io::{AsyncRead, AsyncReadExt};

/// Size of the fixed part of a header, including the length field.
const PREFIX_BYTES: usize = 16;
/// Maximum size of the remainder: addresses, and extensions such as a certificate's name.
pub(crate) const REST_BYTES_MAX: usize = 2_048;
/// Prefix of a version 1 header, which is a line of text.
const VERSION_1: &[u8] = b"PROXY ";
/// The first non-blank line of a version 2 header, when it is read as text.
const VERSION_2_LINE: &[u8] = b"\0";

/// A configuration mismatch between a proxy and a listener.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct ProxyProblem {
    /// The metric label of the disconnect.
    pub(crate) reason: &'static str,
    /// The error message for the miner behind the proxy.
    pub(crate) to_miner: &'static str,
    /// The log message that explains the fix.
    pub(crate) to_operator: &'static str,
}

const MISSING: ProxyProblem = ProxyProblem {
    reason: "no_proxy_header",
    to_miner: "this address is configured as a proxy and must send a PROXY protocol v2 header \
        first",
    to_operator: "a proxy listed in `proxied_from` sent no PROXY protocol header: configure it to \
        send version 2 (HAProxy: send-proxy-v2), or remove it from `proxied_from`",
};
const OLD: ProxyProblem = ProxyProblem {
    reason: "proxy_header_v1",
    to_miner: "the proxy sent a PROXY protocol version 1 header, but this port requires version 2",
    to_operator: "a proxy sent a PROXY protocol version 1 header: configure it to send version 2 \
        (HAProxy: send-proxy-v2 instead of send-proxy)",
};
const UNREADABLE: ProxyProblem = ProxyProblem {
    reason: "proxy_header",
    to_miner: "invalid PROXY protocol v2 header",
    to_operator: "a proxy sent an invalid PROXY protocol v2 header",
};
/// A header from an address that is not a trusted proxy.
pub(crate) const UNLISTED: ProxyProblem = ProxyProblem {
    reason: "unlisted_proxy",
    to_miner: "received a PROXY protocol header from an address that is not configured as a proxy \
        for this port",
    to_operator: "received a PROXY protocol header from an address that is not in the listener's \
        `proxied_from`: add the address if it is your proxy",
};

/// Returns the problem that corresponds to a disconnect reason, if any.
pub(crate) fn problem_of(reason: &str) -> Option<&'static ProxyProblem> {
    const ALL: [&ProxyProblem; 4] = [&MISSING, &OLD, &UNREADABLE, &UNLISTED];
    ALL.into_iter().find(|problem| problem.reason == reason)
}

/// Returns whether a connection's first bytes or first line belong to a PROXY header.
pub(crate) fn is_header(prefix: &[u8]) -> bool {
    prefix.starts_with(VERSION_1) || prefix.starts_with(PROTOCOL_PREFIX) || prefix == VERSION_2_LINE
}

/// Reads the header and nothing after it. Returns `None` for the proxy's own connections, such as
/// health checks.
pub(crate) async fn read(
    stream: &mut (impl AsyncRead + Unpin),
) -> Result<Option<SocketAddr>, &'static str> {
    let mut header = vec![0; PREFIX_BYTES];
    stream.read_exact(&mut header).await.map_err(|_| "client")?;
    if header.starts_with(VERSION_1) {
        return Err(OLD.reason);
    }
    if !header.starts_with(PROTOCOL_PREFIX) {
        return Err(MISSING.reason);
    }
    let rest = usize::from(u16::from_be_bytes([header[14], header[15]]));
    if rest > REST_BYTES_MAX {
        return Err(UNREADABLE.reason);
    }
    header.resize(PREFIX_BYTES + rest, 0);
    let read = stream.read_exact(&mut header[PREFIX_BYTES..]).await;
    read.map_err(|_| "client")?;
    source_address(&header)
}

/// Returns the client address in a complete header.
fn source_address(header: &[u8]) -> Result<Option<SocketAddr>, &'static str> {
    let header = Header::try_from(header).map_err(|_| UNREADABLE.reason)?;
    Ok(match (header.command, header.addresses) {
        (Command::Local, _) => None,
        (Command::Proxy, Addresses::IPv4(pair)) => {
            Some((pair.source_address, pair.source_port).into())
        }
        (Command::Proxy, Addresses::IPv6(pair)) => {
            Some((pair.source_address, pair.source_port).into())
        }
        (Command::Proxy, Addresses::Unspecified | Addresses::Unix(_)) => None,
    })
}

#[cfg(test)]
mod tests {
    use ppp::v2::{Builder, IPv4, Protocol, Version};

    use super::*;

    #[test]
    fn parser_returns_the_source_address_and_never_panics() {
        let addresses = IPv4::new([203, 0, 113, 7], [127, 0, 0, 1], 4_444, 5_077);
        let header =
            Builder::with_addresses(Version::Two | Command::Proxy, Protocol::Stream, addresses);
        let header = header.build().unwrap();
        let client: SocketAddr = ([203, 0, 113, 7], 4_444).into();
        assert_eq!(source_address(&header), Ok(Some(client)));

        let mut local = header.clone();
        local[12] = 0x20;
        assert_eq!(source_address(&local), Ok(None));
        for length in 0..header.len() {
            assert!(source_address(&header[..length]).is_err(), "cut to {length}");
        }
        for position in 0..header.len() {
            for value in 0..=u8::MAX {
                let mut corrupted = header.clone();
                corrupted[position] = value;
                let _ = source_address(&corrupted);
            }
        }
    }

    #[test]
    fn header_is_detected_by_its_first_bytes_or_first_line() {
        let header = b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c";
        let mut lines = header.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii_end);
        let first = lines.find(|line| !line.is_empty()).unwrap();
        assert!(is_header(header) && is_header(first));
        assert!(is_header(b"PROXY TCP4 203.0.113.7 127.0.0.1 4444 5077"));
        for other in [&b""[..], b"{\"id\":1}", b"shake~{}", b"PROXYING", b"\0\0", b"GET /"] {
            assert!(!is_header(other), "{other:?}");
        }
    }
}
