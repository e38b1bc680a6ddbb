//! The traits through which a coin provides its jobs and protocols, in addition to [`Mining`].

use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use futures_util::future::BoxFuture;
use raftpool_coin_traits::Mining;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::abuse::connection_limits::ConnectionPermit;
use crate::client::ConnectionInfo;
use crate::context::Context;
use crate::server::handshake::Stream;
use crate::server::listener::Protocol;

/// A coin that a [`StratumServer`](crate::StratumServer) can serve.
pub trait Coin: Mining + Sized {
    /// The message for a miner that does not log in within the hello timeout.
    const LOGIN_TIMED_OUT: &'static str;

    /// Whether miners expect the conventions of CryptoNote pools: the password can name the worker,
    /// and a hexadecimal suffix is a payment ID.
    const HAS_CRYPTONOTE_LOGINS: bool = false;

    /// Rounds a share difficulty up to one that the protocol can state exactly, by at most 0.1 %.
    fn round_difficulty(difficulty: u64) -> u64 {
        difficulty
    }

    /// Subscribes to the newest job, which is `None` before the first job and while jobs are
    /// withdrawn. The sender must live as long as the coin.
    fn subscribe(&self) -> watch::Receiver<Option<Arc<Self::Job>>>;

    /// Publishes jobs until `stop` is cancelled, which happens after the last share was verified.
    fn run(&self, stop: CancellationToken) -> BoxFuture<'static, ()>;

    /// Returns the handler for one listener; `None` if the coin has no such protocol.
    fn handler(context: &Arc<Context<Self>>, protocol: Protocol) -> Option<Arc<dyn Handler>>;
}

/// Serves the connections of one listener.
pub trait Handler: Send + Sync {
    /// Returns the protocol's own upper limit on the login timeout, if it has one.
    fn hello_max(&self) -> Option<Duration> {
        None
    }

    /// Encodes an error for a miner that cannot be served and may not have sent anything yet.
    fn encode_rejection(&self, message: &str) -> BytesMut;

    /// Serves a connection until it closes, usually with [`Context::serve_lines`].
    fn serve(self: Arc<Self>, incoming: IncomingConnection) -> BoxFuture<'static, ()>;
}

/// A connection that has passed the limits, its PROXY header and its TLS handshake.
pub struct IncomingConnection {
    /// The decrypted stream.
    pub stream: Stream,
    pub info: ConnectionInfo,
    /// The connection's share of the connection limits.
    pub permit: ConnectionPermit,
    /// The deadline for the login.
    pub hello_until: Instant,
}

#[cfg(test)]
mod tests;
