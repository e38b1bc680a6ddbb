//! Registers and counts a connection while it is served, regardless of its protocol.

use std::net::SocketAddr;
use std::sync::Arc;

use tokio::time::Instant;

use crate::abuse::connection_limits::{Place, Refused};
use crate::client::{Client, Visitor};
use crate::coin::{Arrival, Coin};
use crate::context::Context;
use crate::dialect::Dialect;
use crate::dialect::lines::{LineSession, Lines};
use crate::server::connection::Connection;
use crate::shared::Shared;

/// Disconnect reason for a task that ends without reporting one.
const PANICKED: &str = "panic";

impl Shared {
    /// Counts and logs a rejected connection.
    pub(crate) fn count_refused(&self, remote: SocketAddr, refused: Refused) {
        self.metrics.connections_refused.of(refused.label()).inc();
        if matches!(refused, Refused::Banned { .. }) {
            self.metrics.abuse.banned_refusals.of("ip").inc();
        }
        tracing::debug!(%remote, reason = refused.label(), "connection rejected");
    }
}

impl<C: Coin> Context<C> {
    /// Serves a connection of a line protocol until it closes; `open` creates its session.
    pub async fn serve_lines(
        self: Arc<Self>,
        arrival: Arrival,
        open: fn(Arc<Client>, &Self) -> Box<dyn LineSession<C>>,
    ) {
        let Arrival { stream, visitor, place, hello_until } = arrival;
        let context = self.clone();
        let lines = move |client: &Arc<Client>| {
            let session = open(client.clone(), &context);
            Lines::new(stream, client.clone(), session, context.shared.line_bytes_max)
        };
        self.serve(visitor, place, hello_until, lines).await;
    }

    /// Serves a connection until it closes; `open` creates its dialect. The miner must log in by
    /// `hello_until`.
    pub async fn serve<D: Dialect<C>>(
        self: Arc<Self>,
        visitor: Visitor,
        place: Place,
        hello_until: Instant,
        open: impl FnOnce(&Arc<Client>) -> D,
    ) {
        let (shared, number) = (&self.shared, self.unique_number());
        tracing::debug!(connection = number, remote = %visitor.remote, "connected");
        shared.metrics.connections.inc();
        let remote = visitor.remote;
        let (client, answers) = Client::new(number, visitor, shared.clock.now_ms());
        shared.clients.lock().insert(number, client.clone());
        // The guard cleans up the connection's state even if the task panics.
        let mut guard = Registered {
            shared: shared.clone(),
            client: client.clone(),
            reason: PANICKED,
            _place: place,
        };
        let dialect = open(&client);
        let connection = Connection::new(dialect, self.clone(), client, answers, hello_until);
        guard.reason = connection.serve(shared.drain.clone()).await;
        if guard.client.account.get().is_none() {
            shared.bans.note_garbage(remote.ip(), guard.reason);
        }
    }
}

struct Registered {
    shared: Arc<Shared>,
    client: Arc<Client>,
    /// The metric label of the disconnect.
    reason: &'static str,
    _place: Place,
}

impl Drop for Registered {
    fn drop(&mut self) {
        let (shared, client, reason) = (&self.shared, &self.client, self.reason);
        shared.clients.lock().remove(&client.id);
        shared.bans.note_left(client);
        shared.metrics.connections.dec();
        shared.metrics.disconnects.of(reason).inc();
        if reason == PANICKED {
            tracing::error!(connection = client.id, remote = %client.visitor.remote, "a connection \
                task panicked");
        } else {
            tracing::debug!(connection = client.id, remote = %client.visitor.remote, reason, "disconnected");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;
    use crate::client::Answer;
    use crate::dialect::Next;
    use crate::testing::{self, TestCoin, TestJob};

    /// A dialect that is ready immediately and panics on its first input.
    struct Broken;

    impl Dialect<TestCoin> for Broken {
        type Input = ();

        fn is_ready(&self) -> bool {
            true
        }
        async fn read(&mut self) {}
        fn take(&mut self, (): (), _: &Context<TestCoin>) -> Next {
            panic!("made to panic by the test");
        }
        fn answer(&mut self, _: Answer) {}
        fn job(&mut self, _: &Arc<TestJob>, _: &Context<TestCoin>) {}
        fn ping(&mut self) {}
        fn last_word(&mut self, _: &str) {}
        async fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
        async fn close(&mut self, _: &'static str) {}
    }

    #[tokio::test]
    async fn a_connection_whose_task_panics_leaves_nothing_behind() {
        let (_server, context) = testing::server().await;
        let (visitor, place) = context.admit(([127, 0, 0, 1], 1).into(), false).unwrap();
        let served = context.clone().serve(visitor, place, Instant::now(), |_| Broken);
        assert!(tokio::spawn(served).await.unwrap_err().is_panic());
        let metrics = &context.shared.metrics;
        assert_eq!((metrics.workers.get(), metrics.connections.get()), (0, 0));
        assert_eq!(context.shared.limits.open(), 0);
        assert!(context.shared.clients.lock().is_empty());
        let ended = metrics.disconnects.of(PANICKED).get();
        assert_eq!(ended, 1);
    }
}
