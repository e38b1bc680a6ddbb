//! Closing a connection from outside its task.

use std::sync::OnceLock;

use tokio::sync::Notify;

/// Signals a connection to close. The first request wins.
#[derive(Debug, Default)]
pub(crate) struct Dismissal {
    word: OnceLock<Dismissed>,
    told: Notify,
}

/// The reason for closing a connection.
#[derive(Debug)]
pub(crate) struct Dismissed {
    /// The metric label of the disconnect.
    pub(crate) reason: &'static str,
    /// The message for the miner.
    pub(crate) message: String,
}

impl Dismissal {
    /// Requests that the connection respond to pending shares, send `message` and close. Returns
    /// immediately.
    pub(crate) fn dismiss(&self, reason: &'static str, message: String) {
        if self.word.set(Dismissed { reason, message }).is_ok() {
            // The connection task is the only waiter, and `notify_one` stores a permit for it.
            self.told.notify_one();
        }
    }

    /// Waits for a disconnect request. Cancel safe.
    pub(crate) async fn wait(&self) -> &Dismissed {
        loop {
            if let Some(word) = self.word.get() {
                return word;
            }
            self.told.notified().await;
        }
    }
}
