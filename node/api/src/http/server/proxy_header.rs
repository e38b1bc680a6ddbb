//! The PROXY protocol header, version 2
//! (<https://www.haproxy.org/download/3.0/doc/proxy-protocol.txt>).
//!
//! A load balancer that passes TLS through uses it to report the client's address. It cannot add
//! `X-Forwarded-For`, because it does not see the requests.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;

use ppp::v2::{Addresses, Command, Header, PROTOCOL_PREFIX};
use tokio::io::{AsyncRead, AsyncReadExt};

/// The header's first byte. No HTTP request or TLS record starts with it.
pub(super) const FIRST_BYTE: u8 = PROTOCOL_PREFIX[0];
/// Size of the header up to and including its length field.
const PREFIX_BYTES: usize = 16;
/// Maximum size of the rest of the header: addresses, and extensions such as a certificate's name.
const REST_BYTES_MAX: usize = 2_048;

/// Reads the header and nothing beyond it. Returns `None` for the proxy's own connections, such as
/// health checks.
///
/// # Errors
///
/// Fails if the connection ends or the header is invalid.
pub(super) async fn read(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Option<SocketAddr>> {
    let unreadable = || io::Error::new(ErrorKind::InvalidData, "no PROXY protocol v2 header");
    let mut header = vec![0; PREFIX_BYTES];
    stream.read_exact(&mut header).await?;
    let rest = usize::from(u16::from_be_bytes([header[14], header[15]]));
    if !header.starts_with(PROTOCOL_PREFIX) || rest > REST_BYTES_MAX {
        return Err(unreadable());
    }
    header.resize(PREFIX_BYTES + rest, 0);
    stream.read_exact(&mut header[PREFIX_BYTES..]).await?;
    let header = Header::try_from(header.as_slice()).map_err(|_| unreadable())?;
    Ok(match (header.command, header.addresses) {
        (Command::Proxy, Addresses::IPv4(pair)) => {
            Some((pair.source_address, pair.source_port).into())
        }
        (Command::Proxy, Addresses::IPv6(pair)) => {
            Some((pair.source_address, pair.source_port).into())
        }
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn header_yields_client_address_and_consumes_nothing_more() {
        let mut header = b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c".to_vec();
        header.extend([203, 0, 113, 7, 127, 0, 0, 1, 0x11, 0x5c, 0, 80]);
        let client: SocketAddr = ([203, 0, 113, 7], 4_444).into();
        let bytes = [&header, &b"GET /"[..]].concat();
        let mut stream = bytes.as_slice();
        assert_eq!(read(&mut stream).await.unwrap(), Some(client));
        assert_eq!(stream, b"GET /");
        header[12] = 0x20;
        assert_eq!(read(&mut header.as_slice()).await.unwrap(), None);
        for length in 0..header.len() {
            assert!(read(&mut &header[..length]).await.is_err(), "cut to {length}");
        }
        assert!(read(&mut &b"\r\nGET / HTTP/1.1\r\nHost: x\r\n"[..]).await.is_err());
    }
}
