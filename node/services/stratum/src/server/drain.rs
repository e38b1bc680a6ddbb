//! Disconnects miners without stopping the server, for a node that is drained and may be used
//! again.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, MissedTickBehavior};

use super::StratumServer;
use crate::abuse::connection_limits::DRAINED;
use crate::client::Client;
use crate::server::disconnect::DisconnectReason;
use crate::shared::Shared;

/// Interval at which due connections are closed.
const TICK: Duration = Duration::from_millis(50);

/// A handle for draining a running server. It must be dropped before the server is shut down.
#[derive(Clone)]
pub struct DrainHandle {
    shared: Arc<Shared>,
}

impl StratumServer {
    pub fn drain_handle(&self) -> DrainHandle {
        DrainHandle { shared: self.shared.clone() }
    }
}

impl DrainHandle {
    /// Rejects new connections with a message to use another node. Existing connections continue.
    pub fn close(&self) {
        self.shared.limits.set_drained(true);
    }

    /// Accepts new connections again.
    pub fn open(&self) {
        self.shared.limits.set_drained(false);
    }

    /// Returns the number of open connections.
    pub fn connections(&self) -> usize {
        self.shared.limits.open()
    }

    /// Closes all connections, spread evenly across the duration `over` so that the other nodes are
    /// not flooded.
    ///
    /// Each connection first responds to its pending shares and sends the reason. Returns when all
    /// have closed, which includes waiting for the pending shares of the last ones.
    ///
    /// A protocol that can redirect its miners does so in
    /// [`ProtocolSocket::redirect`](crate::ProtocolSocket::redirect).
    pub async fn disconnect_all(&self, over: Duration) {
        let started = Instant::now();
        let mut remaining: VecDeque<_> = self.shared.clients_in_order().into();
        let total = remaining.len();
        let mut ticks = tokio::time::interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            let due = due_count(total, started.elapsed(), over);
            while total - remaining.len() < due
                && let Some(client) = remaining.pop_front()
            {
                disconnect(&client);
            }
            if !remaining.is_empty() {
                continue;
            }
            // Some connections were still being set up when the drain began.
            for client in self.shared.clients_in_order() {
                disconnect(&client);
            }
            if self.connections() == 0 {
                return;
            }
        }
    }
}

fn disconnect(client: &Client) {
    client.disconnect_signal().trigger(DisconnectReason::Drained, DRAINED.to_owned());
}

/// Returns how many of `total` connections are due to be closed after `elapsed`.
fn due_count(total: usize, elapsed: Duration, over: Duration) -> usize {
    if elapsed >= over {
        return total;
    }
    // The first connection is closed immediately.
    let part = elapsed.as_secs_f64() / over.as_secs_f64();
    ((total as f64 * part) as usize + 1).min(total)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disconnects_are_spread_evenly() {
        let over = Duration::from_secs(100);
        let due = |total, seconds| due_count(total, Duration::from_secs(seconds), over);
        assert_eq!((due(0, 0), due(10, 0)), (0, 1));
        assert_eq!((due(10, 50), due(10, 99), due(10, 100)), (6, 10, 10));
        assert_eq!(due_count(10, Duration::ZERO, Duration::ZERO), 10);
    }
}
