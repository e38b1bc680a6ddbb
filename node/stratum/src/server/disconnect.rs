//! Closing a connection from outside its task.

use std::sync::OnceLock;

use tokio::sync::Notify;

/// Signals a connection to close. The first request wins.
#[derive(Debug, Default)]
pub(crate) struct DisconnectSignal {
    request: OnceLock<DisconnectRequest>,
    notify: Notify,
}

/// The reason for closing a connection.
#[derive(Debug)]
pub(crate) struct DisconnectRequest {
    /// The metric label of the disconnect.
    pub(crate) reason: &'static str,
    /// The message for the miner.
    pub(crate) message: String,
}

impl DisconnectSignal {
    /// Requests that the connection respond to pending shares, send `message` and close. Returns
    /// immediately.
    pub(crate) fn trigger(&self, reason: &'static str, message: String) {
        if self.request.set(DisconnectRequest { reason, message }).is_ok() {
            // The connection task is the only waiter, and `notify_one` stores a permit for it.
            self.notify.notify_one();
        }
    }

    /// Waits for a disconnect request. Cancel safe.
    pub(crate) async fn wait(&self) -> &DisconnectRequest {
        loop {
            if let Some(request) = self.request.get() {
                return request;
            }
            self.notify.notified().await;
        }
    }
}
