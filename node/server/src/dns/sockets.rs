//! The name server's sockets, which send each response from the address that was queried.
//!
//! A host may have several addresses, and clients drop a response that comes from a different one.
//! TCP handles this itself. For UDP, the kernel reports each query's destination address, which is
//! then set as the response's source.

use std::io::{self, ErrorKind, IoSliceMut};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use quinn_udp::{RecvMeta, Transmit, UdpSocketState};
use socket2::{Domain, Socket, Type};
use tokio::io::Interest;
use tokio::net::{TcpListener, UdpSocket};

use crate::host::addresses::own_ipv4;

/// Maximum number of retries to find an ephemeral port that is free for all sockets.
const PORT_RETRIES_MAX: usize = 16;
/// TCP listen backlog.
const BACKLOG: i32 = 128;
/// Receive buffer size. The kernel may deliver several queries from one sender at once.
pub(super) const RECEIVED_BYTES_MAX: usize = 1 << 16;

/// The UDP and TCP sockets for one address.
pub(super) struct SocketPair {
    pub(super) udp: DnsUdpSocket,
    pub(super) tcp: TcpListener,
}

/// Briefly binds `listen` as the name server would, and returns the error that it would get.
pub fn check_listen(listen: SocketAddr) -> io::Result<()> {
    open(listen).map(drop)
}

/// Binds `listen`. A wildcard address also binds the wildcard of the other family. If only that
/// fails, as on a host without IPv6, it logs a warning.
pub(super) fn open(listen: SocketAddr) -> io::Result<Vec<SocketPair>> {
    let mut tries = 0;
    loop {
        match open_all(listen) {
            Err(error)
                if is_address_in_use(&error) && listen.port() == 0 && tries < PORT_RETRIES_MAX =>
            {
                tries += 1;
            }
            opened => return opened,
        }
    }
}

fn open_all(listen: SocketAddr) -> io::Result<Vec<SocketPair>> {
    // A drawn port that is taken is drawn again, instead of being shared.
    let may_share = listen.port() != 0;
    let mut sockets = open_family(listen, may_share)?;
    let port = sockets[0].tcp.local_addr()?.port();
    let other = match listen.ip() {
        IpAddr::V4(Ipv4Addr::UNSPECIFIED) => IpAddr::from(Ipv6Addr::UNSPECIFIED),
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => IpAddr::from(Ipv4Addr::UNSPECIFIED),
        _ => return Ok(sockets),
    };
    let address = SocketAddr::new(other, port);
    match open_family(address, may_share) {
        Ok(second) => sockets.extend(second),
        Err(error) if is_address_in_use(&error) && listen.port() == 0 => return Err(error),
        Err(error) => {
            tracing::warn!(%error, %address, "the name server is listening on only one address \
                                              family");
        }
    }
    Ok(sockets)
}

/// Returns at least one pair of sockets for `address`. With `may_share`, the IPv4 wildcard shares
/// its port with a local resolver.
fn open_family(address: SocketAddr, may_share: bool) -> io::Result<Vec<SocketPair>> {
    let can_share = may_share && address.ip() == Ipv4Addr::UNSPECIFIED;
    match SocketPair::open(address) {
        Err(error) if can_share && is_address_in_use(&error) => open_each(address.port()),
        opened => Ok(vec![opened?]),
    }
}

/// Binds each of the host's IPv4 addresses. The wildcard is unavailable while a local resolver,
/// such as systemd-resolved, has the port on a loopback address.
fn open_each(port: u16) -> io::Result<Vec<SocketPair>> {
    let mut addresses = own_ipv4().unwrap_or_default();
    addresses.retain(|ip| !ip.is_loopback());
    if addresses.is_empty() {
        return Err(ErrorKind::AddrInUse.into());
    }
    let open = |ip: &Ipv4Addr| SocketPair::open((*ip, port).into());
    let mut sockets = addresses.iter().map(open).collect::<io::Result<Vec<_>>>()?;
    sockets.extend(open(&Ipv4Addr::LOCALHOST).ok());
    tracing::info!(?addresses, "sharing the DNS port with a local resolver");
    Ok(sockets)
}

fn is_address_in_use(error: &io::Error) -> bool {
    error.kind() == ErrorKind::AddrInUse
}

impl SocketPair {
    /// Binds TCP and UDP to the same port.
    fn open(address: SocketAddr) -> io::Result<Self> {
        let tcp = socket(address, Type::STREAM)?;
        tcp.listen(BACKLOG)?;
        let tcp = TcpListener::from_std(tcp.into())?;
        let udp = socket(tcp.local_addr()?, Type::DGRAM)?;
        let udp = UdpSocket::from_std(udp.into())?;
        Ok(Self {
            udp: DnsUdpSocket { state: UdpSocketState::new((&udp).into())?, socket: udp },
            tcp,
        })
    }
}

fn socket(address: SocketAddr, kind: Type) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), kind, None)?;
    if address.is_ipv6() {
        // IPv4 has its own socket, regardless of the system default.
        socket.set_only_v6(true)?;
    }
    if kind == Type::STREAM {
        // Otherwise, connections in TIME_WAIT would prevent a restarted node from binding.
        socket.set_reuse_address(true)?;
    }
    socket.set_nonblocking(true)?;
    socket.bind(&address.into())?;
    Ok(socket)
}

/// A UDP socket that reports the destination address of each datagram.
pub(super) struct DnsUdpSocket {
    socket: UdpSocket,
    state: UdpSocketState,
}

impl DnsUdpSocket {
    /// Receives queries into `buffer`, back to back. Each is [`RecvMeta::stride`] bytes long,
    /// except the last, which may be shorter.
    pub(super) async fn receive(&self, buffer: &mut [u8]) -> io::Result<RecvMeta> {
        let mut from = [RecvMeta::default()];
        let receive = || {
            let mut buffers = [IoSliceMut::new(buffer)];
            self.state.recv((&self.socket).into(), &mut buffers, &mut from)
        };
        self.socket.async_io(Interest::READABLE, receive).await?;
        Ok(from[0])
    }

    /// Sends a response from the query's destination address. Never waits, because the client
    /// retries if a response is lost.
    pub(super) fn reply(&self, query: &RecvMeta, reply: &[u8]) {
        let reply = Transmit {
            destination: query.addr,
            ecn: None,
            contents: reply,
            segment_size: None,
            src_ip: query.dst_ip,
        };
        let send = || self.state.try_send((&self.socket).into(), &reply);
        if let Err(error) = self.socket.try_io(Interest::WRITABLE, send) {
            tracing::debug!(%error, to = %query.addr, "cannot send a DNS response");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::timeout;

    use super::*;

    const DEADLINE: Duration = Duration::from_secs(10);

    fn has_ipv6() -> bool {
        let has_ipv6 = std::net::UdpSocket::bind("[::1]:0").is_ok();
        let is_ci = std::env::var_os("RAFTPOOL_CI").is_some_and(|value| !value.is_empty());
        assert!(has_ipv6 || !is_ci, "this test must run in CI, but the host has no IPv6");
        has_ipv6
    }

    /// Sends a query from a connected socket which, like a resolver, accepts responses only from
    /// the queried address.
    async fn echo(socket: &DnsUdpSocket, destination: SocketAddr) -> Vec<u8> {
        let client = match destination {
            SocketAddr::V4(_) => UdpSocket::bind("127.0.0.1:0").await.unwrap(),
            SocketAddr::V6(_) => UdpSocket::bind("[::1]:0").await.unwrap(),
        };
        client.connect(destination).await.unwrap();
        client.send(b"question").await.unwrap();
        let mut buffer = vec![0; RECEIVED_BYTES_MAX];
        let query = timeout(DEADLINE, socket.receive(&mut buffer)).await.expect("a query").unwrap();
        assert_eq!(query.dst_ip, Some(destination.ip()));
        socket.reply(&query, &buffer[..query.len]);
        let length = timeout(DEADLINE, client.recv(&mut buffer)).await.expect("a reply").unwrap();
        buffer.truncate(length);
        buffer
    }

    #[tokio::test]
    async fn response_comes_from_the_queried_address() {
        let sockets = open("0.0.0.0:0".parse().unwrap()).unwrap();
        let port = sockets[0].tcp.local_addr().unwrap().port();
        // All of 127.0.0.0/8 is local, and by default the kernel replies from 127.0.0.1.
        for ip in [[127, 0, 0, 1], [127, 0, 0, 53]] {
            assert_eq!(echo(&sockets[0].udp, (ip, port).into()).await, b"question");
        }
    }

    #[tokio::test]
    async fn wildcard_address_binds_both_families() {
        if !has_ipv6() {
            return;
        }
        for listen in ["0.0.0.0:0", "[::]:0"] {
            let sockets = open(listen.parse().unwrap()).unwrap();
            assert_eq!(sockets.len(), 2, "{listen}");
            for socket in &sockets {
                let own = socket.tcp.local_addr().unwrap();
                let destination: SocketAddr = match own {
                    SocketAddr::V4(_) => (Ipv4Addr::LOCALHOST, own.port()).into(),
                    SocketAddr::V6(_) => (Ipv6Addr::LOCALHOST, own.port()).into(),
                };
                assert_eq!(echo(&socket.udp, destination).await, b"question");
                tokio::net::TcpStream::connect(destination).await.unwrap();
            }
        }
    }

    #[tokio::test]
    async fn drawn_port_is_not_shared_with_another_process() {
        if !has_ipv6() {
            return;
        }
        // About one draw in a hundred meets one of these ports.
        let _taken: Vec<_> =
            (0..300).map(|_| std::net::UdpSocket::bind("127.0.0.1:0").unwrap()).collect();
        for _ in 0..2_000 {
            let sockets = open("[::]:0".parse().unwrap()).unwrap();
            let bound: Vec<_> =
                sockets.iter().map(|socket| socket.tcp.local_addr().unwrap().ip()).collect();
            assert_eq!(bound, [IpAddr::from(Ipv6Addr::UNSPECIFIED), Ipv4Addr::UNSPECIFIED.into()]);
        }
    }
}
