//! Opens TCP connections from a chosen source address, optionally with TLS.

use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpSocket;

use super::text::mask_numbers;
use super::tls::Tls;

/// An emulated miner's TCP or TLS stream.
pub(super) trait Transport: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> Transport for T {}

/// The reason why a connection failed or ended. The text is normalized, so that equal reasons are
/// counted together.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct DisconnectReason(pub(super) String);

impl DisconnectReason {
    pub(super) fn from_io(stage: &str, error: &io::Error) -> Self {
        // The error kind varies less than the OS message, which is used only if the kind is
        // `Other`.
        let description = match error.kind() {
            io::ErrorKind::Other => error.to_string(),
            kind => kind.to_string(),
        };
        Self(format!("{stage}: {}", mask_numbers(&description)))
    }

    pub(super) fn new(text: &str) -> Self {
        Self(mask_numbers(text))
    }
}

/// Returns the source address with index `number`. Each is in its own /24.
pub(super) fn source_address(number: usize) -> IpAddr {
    // Addresses below 127.1.0.0 have other uses. The limit on source addresses keeps both octets
    // within a byte.
    let [second, third] =
        [1 + number / 250, number % 250].map(|octet| u8::try_from(octet).unwrap_or(u8::MAX));
    Ipv4Addr::new(127, second, third, 1).into()
}

pub(super) async fn connect(
    pool: SocketAddr,
    source: Option<IpAddr>,
    tls: Option<&Tls>,
) -> Result<Box<dyn Transport>, DisconnectReason> {
    let failed = |error: io::Error| DisconnectReason::from_io("connect", &error);
    let socket = match pool {
        SocketAddr::V4(_) => TcpSocket::new_v4(),
        SocketAddr::V6(_) => TcpSocket::new_v6(),
    }
    .map_err(failed)?;
    if let Some(source) = source {
        socket.bind((source, 0).into()).map_err(failed)?;
    }
    let stream = socket.connect(pool).await.map_err(failed)?;
    stream.set_nodelay(true).map_err(failed)?;
    match tls {
        None => Ok(Box::new(stream)),
        Some(Tls { connector, name }) => {
            let stream = connector.connect(name.clone(), stream).await;
            let stream = stream.map_err(|error| DisconnectReason::from_io("TLS", &error))?;
            Ok(Box::new(stream))
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn source_addresses_are_in_distinct_subnets() {
        let networks: HashSet<_> = (0..10_000)
            .map(source_address)
            .map(|address| match address {
                IpAddr::V4(address) => {
                    assert!(address.is_loopback());
                    address.octets()[..3].to_vec()
                }
                IpAddr::V6(_) => panic!("{address}"),
            })
            .collect();
        assert_eq!(networks.len(), 10_000);
    }
}
