//! The byte streams below TLS. Tests replace TCP with a simulated network.

use std::io;
use std::net::SocketAddr;

use raftpool_ledger::cluster::{BoxFuture, BoxStream};
use tokio::io::{AsyncRead, AsyncWrite};

/// A byte stream between two nodes.
pub trait Connection: AsyncRead + AsyncWrite + Send + Unpin + 'static {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin + 'static> Connection for T {}

/// Accepted connections with their source addresses. Dropping it stops listening.
pub type Incoming = BoxStream<io::Result<(Box<dyn Connection>, SocketAddr)>>;

/// One node's access to a network other than the host's.
pub trait Transport: Send + Sync + 'static {
    /// Connects to a peer's advertised address.
    ///
    /// # Errors
    ///
    /// [`io::ErrorKind::ConnectionRefused`] means that the peer's process has exited.
    fn connect<'a>(&'a self, address: &'a str) -> BoxFuture<'a, io::Result<Box<dyn Connection>>>;

    /// Starts listening on `address`.
    ///
    /// # Errors
    ///
    /// Fails if the address is in use.
    fn listen(&self, address: SocketAddr) -> io::Result<Incoming>;
}
