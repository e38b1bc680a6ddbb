//! The PROXY protocol header, version 2
//! (<https://www.haproxy.org/download/3.0/doc/proxy-protocol.txt>).
//!
//! A load balancer that passes a connection through sends it first, to report the client's address.
//! Anybody can forge a header, so a listener reads it only from the proxies that it trusts.

use std::io;
use std::net::SocketAddr;

use ppp::v2::{Addresses, Command, Header, PROTOCOL_PREFIX};
use tokio::io::{AsyncRead, AsyncReadExt};

/// The header's first byte. No HTTP request or TLS record starts with it.
pub const FIRST_BYTE: u8 = PROTOCOL_PREFIX[0];
/// Size of the fixed part of a header, including the length field.
const PREFIX_BYTES: usize = 16;
/// Maximum size of the remainder: addresses, and extensions such as a certificate's name.
pub const REST_BYTES_MAX: usize = 2_048;
/// Prefix of a version 1 header, which is a line of text.
const VERSION_1: &[u8] = b"PROXY ";
/// The first non-blank line of a version 2 header, when it is read as text.
const VERSION_2_LINE: &[u8] = b"\0";

#[derive(Debug, thiserror::Error)]
pub enum HeaderError {
    /// The connection ended before the header did.
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("no PROXY protocol v2 header")]
    Missing,
    #[error("unsupported PROXY protocol version 1 header")]
    Version1,
    #[error("invalid PROXY protocol v2 header")]
    Invalid,
}

/// Returns whether a connection's first bytes or first line belong to a header of either version.
pub fn is_header(prefix: &[u8]) -> bool {
    prefix.starts_with(VERSION_1) || prefix.starts_with(PROTOCOL_PREFIX) || prefix == VERSION_2_LINE
}

/// Reads the header and nothing after it, and returns the client's address. Returns `None` for the
/// proxy's own connections, such as health checks.
pub async fn read(
    stream: &mut (impl AsyncRead + Unpin),
) -> Result<Option<SocketAddr>, HeaderError> {
    let mut header = vec![0; PREFIX_BYTES];
    stream.read_exact(&mut header).await?;
    if header.starts_with(VERSION_1) {
        return Err(HeaderError::Version1);
    }
    if !header.starts_with(PROTOCOL_PREFIX) {
        return Err(HeaderError::Missing);
    }
    let rest = usize::from(u16::from_be_bytes([header[14], header[15]]));
    if rest > REST_BYTES_MAX {
        return Err(HeaderError::Invalid);
    }
    header.resize(PREFIX_BYTES + rest, 0);
    stream.read_exact(&mut header[PREFIX_BYTES..]).await?;
    let header = Header::try_from(header.as_slice()).map_err(|_| HeaderError::Invalid)?;
    Ok(match (header.command, header.addresses) {
        (Command::Proxy, Addresses::IPv4(pair)) => {
            Some((pair.source_address, pair.source_port).into())
        }
        (Command::Proxy, Addresses::IPv6(pair)) => {
            Some((pair.source_address, pair.source_port).into())
        }
        (Command::Local, _) | (_, Addresses::Unspecified | Addresses::Unix(_)) => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reports a connection from 203.0.113.7:4444 to 127.0.0.1:80.
    const HEADER: &[u8] =
        b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\xcb\0\x71\x07\x7f\0\0\x01\x11\x5c\0\x50";

    async fn read_with(position: usize, value: u8) -> Result<Option<SocketAddr>, HeaderError> {
        let mut header = HEADER.to_vec();
        header[position] = value;
        read(&mut header.as_slice()).await
    }

    #[tokio::test]
    async fn header_yields_client_address_and_consumes_nothing_more() {
        let bytes = [HEADER, b"GET /"].concat();
        let mut stream = bytes.as_slice();
        assert_eq!(read(&mut stream).await.unwrap(), Some(([203, 0, 113, 7], 4_444).into()));
        assert_eq!(stream, b"GET /");
        assert_eq!(read_with(12, 0x20).await.unwrap(), None, "a health check");
    }

    #[tokio::test]
    async fn invalid_headers_are_classified_and_never_panic() {
        for length in 0..HEADER.len() {
            assert!(matches!(read(&mut &HEADER[..length]).await, Err(HeaderError::Io(_))));
        }
        assert!(matches!(read_with(2, b'G').await, Err(HeaderError::Missing)));
        assert!(matches!(read_with(12, 0x31).await, Err(HeaderError::Invalid)), "version 3");
        assert!(matches!(read_with(14, 0x08).await, Err(HeaderError::Invalid)), "too long");
        let text = read(&mut &b"PROXY TCP4 203.0.113.7"[..]).await;
        assert!(matches!(text, Err(HeaderError::Version1)));
        for position in 0..HEADER.len() {
            for value in 0..=u8::MAX {
                let _ = read_with(position, value).await;
            }
        }
    }

    #[test]
    fn header_is_detected_by_its_first_bytes_or_first_line() {
        let mut lines = HEADER.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii_end);
        let first = lines.find(|line| !line.is_empty()).unwrap();
        assert!(is_header(HEADER) && is_header(first));
        assert!(is_header(b"PROXY TCP4 203.0.113.7 127.0.0.1 4444 5077"));
        for other in [&b""[..], b"{\"id\":1}", b"shake~{}", b"PROXYING", b"\0\0", b"GET /"] {
            assert!(!is_header(other), "{other:?}");
        }
    }
}
