//! The sockets of the name server, over which each answer leaves from the address that was asked.
//!
//! A host may have several addresses, and an answer that comes from another one than was asked is
//! dropped. TCP sees to that by itself; over UDP the system tells the address with each question,
//! and takes it back with the answer.

use std::io::{self, ErrorKind, IoSliceMut};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use quinn_udp::{RecvMeta, Transmit, UdpSocketState};
use socket2::{Domain, Socket, Type};
use tokio::io::Interest;
use tokio::net::{TcpListener, UdpSocket};

/// Ports are tried so often when the system chooses, until one is free for all.
const PORT_TRIES: usize = 16;
/// Connections that wait to be accepted.
const BACKLOG: i32 = 128;
/// The system may hand over several questions of one sender at once, as many bytes as this at most.
pub(super) const RECEIVED_BYTES_MAX: usize = 1 << 16;

/// One address, or all of one family.
pub(super) struct Doors {
    pub(super) udp: UdpDoor,
    pub(super) tcp: TcpListener,
}

/// Listens on `listen`. An address that stands for every one of its family stands for those of the
/// other family as well; when these cannot be had, as on hosts without IPv6, the log says so.
///
/// # Errors
/// When `listen` itself is taken, or is not to be listened on.
pub(super) fn open(listen: SocketAddr) -> io::Result<Vec<Doors>> {
    let mut tries = 0;
    loop {
        match open_all(listen) {
            Err(error) if is_taken(&error) && listen.port() == 0 && tries < PORT_TRIES => {
                tries += 1;
            }
            opened => return opened,
        }
    }
}

fn open_all(listen: SocketAddr) -> io::Result<Vec<Doors>> {
    let first = Doors::open(listen)?;
    let port = first.tcp.local_addr()?.port();
    let other = match listen.ip() {
        IpAddr::V4(Ipv4Addr::UNSPECIFIED) => IpAddr::from(Ipv6Addr::UNSPECIFIED),
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => IpAddr::from(Ipv4Addr::UNSPECIFIED),
        _ => return Ok(vec![first]),
    };
    let address = SocketAddr::new(other, port);
    match Doors::open(address) {
        Ok(second) => Ok(vec![first, second]),
        Err(error) if is_taken(&error) && listen.port() == 0 => Err(error),
        Err(error) => {
            tracing::warn!(%error, %address, "the name server is listening on only one address \
                                              family");
            Ok(vec![first])
        }
    }
}

fn is_taken(error: &io::Error) -> bool {
    error.kind() == ErrorKind::AddrInUse
}

impl Doors {
    /// The same port for both.
    fn open(address: SocketAddr) -> io::Result<Self> {
        let tcp = socket(address, Type::STREAM)?;
        tcp.listen(BACKLOG)?;
        let tcp = TcpListener::from_std(tcp.into())?;
        let udp = socket(tcp.local_addr()?, Type::DGRAM)?;
        let udp = UdpSocket::from_std(udp.into())?;
        Ok(Self { udp: UdpDoor { state: UdpSocketState::new((&udp).into())?, socket: udp }, tcp })
    }
}

fn socket(address: SocketAddr, kind: Type) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), kind, None)?;
    if address.is_ipv6() {
        // The other family has a socket of its own, whatever the system's usual choice is.
        socket.set_only_v6(true)?;
    }
    if kind == Type::STREAM {
        // Or connections that have ended keep a restarted node from listening.
        socket.set_reuse_address(true)?;
    }
    socket.set_nonblocking(true)?;
    socket.bind(&address.into())?;
    Ok(socket)
}

/// A UDP socket that knows which address was asked.
pub(super) struct UdpDoor {
    socket: UdpSocket,
    state: UdpSocketState,
}

impl UdpDoor {
    /// Waits for questions. They lie in `buffer` one after the other, each with the length
    /// [`RecvMeta::stride`] but for the last, which may be shorter.
    pub(super) async fn receive(&self, buffer: &mut [u8]) -> io::Result<RecvMeta> {
        let mut from = [RecvMeta::default()];
        let receive = || {
            let mut buffers = [IoSliceMut::new(buffer)];
            self.state.recv((&self.socket).into(), &mut buffers, &mut from)
        };
        self.socket.async_io(Interest::READABLE, receive).await?;
        Ok(from[0])
    }

    /// Sends an answer from where the question arrived. One that gets lost is asked for again;
    /// nobody is waited for.
    pub(super) fn answer(&self, question: &RecvMeta, answer: &[u8]) {
        let answer = Transmit {
            destination: question.addr,
            ecn: None,
            contents: answer,
            segment_size: None,
            src_ip: question.dst_ip,
        };
        let send = || self.state.try_send((&self.socket).into(), &answer);
        if let Err(error) = self.socket.try_io(Interest::WRITABLE, send) {
            tracing::debug!(%error, to = %question.addr, "cannot send a DNS response");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Asks from a socket that hears only whom it has asked, as resolvers do.
    async fn echo(door: &UdpDoor, asked: SocketAddr) -> Vec<u8> {
        let client = match asked {
            SocketAddr::V4(_) => UdpSocket::bind("127.0.0.1:0").await.unwrap(),
            SocketAddr::V6(_) => UdpSocket::bind("[::1]:0").await.unwrap(),
        };
        client.connect(asked).await.unwrap();
        client.send(b"question").await.unwrap();
        let mut buffer = vec![0; RECEIVED_BYTES_MAX];
        let question = door.receive(&mut buffer).await.unwrap();
        assert_eq!(question.dst_ip, Some(asked.ip()));
        door.answer(&question, &buffer[..question.len]);
        let received =
            tokio::time::timeout(std::time::Duration::from_secs(5), client.recv(&mut buffer));
        let length = received.await.expect("an answer").unwrap();
        buffer.truncate(length);
        buffer
    }

    #[tokio::test]
    async fn an_answer_comes_from_the_address_that_was_asked() {
        let doors = open("0.0.0.0:0".parse().unwrap()).unwrap();
        let port = doors[0].tcp.local_addr().unwrap().port();
        // All of 127.0.0.0/8 is this host's, and the system prefers the first address for answers.
        for ip in [[127, 0, 0, 1], [127, 0, 0, 53]] {
            assert_eq!(echo(&doors[0].udp, (ip, port).into()).await, b"question");
        }
    }

    #[tokio::test]
    async fn every_address_means_those_of_both_families() {
        if std::net::UdpSocket::bind("[::1]:0").is_err() {
            let is_ci = std::env::var_os("CI").is_some_and(|value| !value.is_empty());
            assert!(!is_ci, "this test must run in CI, but the host has no IPv6");
            return;
        }
        for listen in ["0.0.0.0:0", "[::]:0"] {
            let doors = open(listen.parse().unwrap()).unwrap();
            assert_eq!(doors.len(), 2, "{listen}");
            for door in &doors {
                let own = door.tcp.local_addr().unwrap();
                let asked: SocketAddr = match own {
                    SocketAddr::V4(_) => (Ipv4Addr::LOCALHOST, own.port()).into(),
                    SocketAddr::V6(_) => (Ipv6Addr::LOCALHOST, own.port()).into(),
                };
                assert_eq!(echo(&door.udp, asked).await, b"question");
                tokio::net::TcpStream::connect(asked).await.unwrap();
            }
        }
    }
}
