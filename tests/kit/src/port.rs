//! Port reservation.

use std::net::SocketAddr;

use tokio::net::TcpSocket;

/// Reserves a loopback address, which refuses connections until a server listens on it.
///
/// The port stays reserved until this process exits: Linux never assigns a bound port to another
/// socket, but lets a server with `SO_REUSEADDR` listen on it, also after a restart.
pub fn free_address() -> SocketAddr {
    let socket = TcpSocket::new_v4().unwrap();
    socket.set_reuseaddr(true).unwrap();
    socket.bind(SocketAddr::from(([127, 0, 0, 1], 0))).expect("a free port");
    let address = socket.local_addr().unwrap();
    std::mem::forget(socket);
    address
}
