//! Registers and counts a connection while it is served, regardless of its protocol.

use std::net::SocketAddr;
use std::sync::Arc;

use tokio::time::Instant;

use crate::abuse::connection_limits::{ConnectionPermit, ConnectionRejection};
use crate::client::{Client, ConnectionInfo};
use crate::coin::{Coin, IncomingConnection};
use crate::context::Context;
use crate::protocol::ProtocolSocket;
use crate::protocol::lines::{LineSession, Lines};
use crate::server::cell::ConnectionCell;
use crate::server::connection::Connection;
use crate::server::disconnect::DisconnectReason;
use crate::shared::Shared;

impl Shared {
    /// Counts and logs a rejected connection.
    pub(crate) fn count_rejected(&self, remote: SocketAddr, rejection: &ConnectionRejection) {
        self.metrics.connections_rejected.of(rejection.label()).inc();
        tracing::debug!(%remote, reason = rejection.label(), "connection rejected");
    }
}

impl<C: Coin> Context<C> {
    /// Serves a connection of a line protocol until it closes; `open` creates its session.
    pub fn serve_lines(
        self: Arc<Self>,
        incoming: IncomingConnection,
        open: fn(Arc<Client>, &Self) -> Box<dyn LineSession<C>>,
    ) -> impl Future<Output = ()> + Send {
        let IncomingConnection { stream, info, permit, hello_until } = incoming;
        let context = self.clone();
        let lines = move |client: &Arc<Client>| {
            let session = open(client.clone(), &context);
            Lines::new(stream, client.clone(), session, context.shared.line_bytes_max)
        };
        self.serve(info, permit, hello_until, lines)
    }

    /// Serves a connection until it closes; `open` creates its dialect. The miner must log in by
    /// `hello_until`.
    pub async fn serve<D: ProtocolSocket<C>>(
        self: Arc<Self>,
        info: ConnectionInfo,
        permit: ConnectionPermit,
        hello_until: Instant,
        open: impl FnOnce(&Arc<Client>) -> D,
    ) {
        let shared = &self.shared;
        let number = self.unique_number();
        tracing::debug!(connection = number, remote = %info.remote, "connected");
        shared.metrics.connections.inc();
        let remote = info.remote;
        let (client, responses) = Client::new(number, info, shared.clock.now_ms());
        shared.clients.lock().insert(number, client.clone());
        // The guard cleans up the connection's state even if the task panics.
        let mut guard = ConnectionGuard {
            shared: shared.clone(),
            client: client.clone(),
            reason: DisconnectReason::Panic,
            _permit: permit,
        };
        let cell = ConnectionCell::register(client.clone(), &self);
        let connection =
            Box::new(Connection::new(open(&client), self.clone(), client, responses, hello_until));
        guard.reason = cell.serve(connection, shared).await;
        if guard.client.account.get().is_none() {
            shared.guard.note_closed(remote, guard.reason);
        }
    }
}

struct ConnectionGuard {
    shared: Arc<Shared>,
    client: Arc<Client>,
    reason: DisconnectReason,
    _permit: ConnectionPermit,
}

impl Drop for ConnectionGuard {
    fn drop(&mut self) {
        let shared = &self.shared;
        let client = &self.client;
        let reason = self.reason;
        shared.clients.lock().remove(&client.id);
        shared.metrics.connections.dec();
        shared.metrics.disconnects.of(reason.label()).inc();
        if reason == DisconnectReason::Panic {
            tracing::error!(connection = client.id, remote = %client.info.remote, "a connection \
                task panicked");
        } else {
            let remote = client.info.remote;
            let reason = reason.label();
            tracing::debug!(connection = client.id, %remote, reason, "disconnected");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io;
    use std::task::{self, Poll};

    use super::*;
    use crate::client::ShareResponse;
    use crate::protocol::Next;
    use crate::testing::{self, TestCoin, TestJob};

    /// A dialect that is ready immediately and panics on its first input.
    struct Broken;

    impl ProtocolSocket<TestCoin> for Broken {
        type Input = ();

        fn is_ready(&self) -> bool {
            true
        }
        fn poll_read(&mut self, _: &mut task::Context<'_>) -> Poll<()> {
            Poll::Ready(())
        }
        fn handle_input(&mut self, (): (), _: &Context<TestCoin>) -> Next {
            panic!("made to panic by the test");
        }
        fn response(&mut self, _: ShareResponse) {}
        fn job(&mut self, _: &Arc<TestJob>, _: &Context<TestCoin>) {}
        fn ping(&mut self) {}
        fn close_message(&mut self, _: &str) {}
        fn poll_flush(&mut self, _: &mut task::Context<'_>) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }
        async fn close(&mut self, _: DisconnectReason) {}
    }

    #[tokio::test]
    async fn panicking_connection_task_is_cleaned_up() {
        let (_server, context) = testing::server().await;
        let (info, permit) = context.admit(([127, 0, 0, 1], 1).into(), false).unwrap();
        let served = context.clone().serve(info, permit, Instant::now(), |_| Broken);
        assert!(tokio::spawn(served).await.unwrap_err().is_panic());
        let metrics = &context.shared.metrics;
        assert_eq!((metrics.workers.get(), metrics.connections.get()), (0, 0));
        assert_eq!(context.shared.limits.open(), 0);
        assert!(context.shared.clients.lock().is_empty());
        let ended = metrics.disconnects.of("panic").get();
        assert_eq!(ended, 1);
    }
}
