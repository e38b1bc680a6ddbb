//! The interface that a mining protocol implements. All other connection handling (timers,
//! difficulty, draining, metrics) is shared by all protocols.

pub(crate) mod json;
pub(crate) mod lines;
pub(crate) mod paced_lines;
pub(crate) mod rejection;

use std::future::Future;
use std::io;
use std::sync::Arc;
use std::task::{self, Poll};

use tokio::time::Instant;

use crate::client::ShareResponse;
use crate::coin::Coin;
use crate::context::Context;
use crate::server::disconnect::DisconnectReason;

/// Whether the connection stays open.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Next {
    Continue,
    /// Close the connection after flushing.
    Close(DisconnectReason),
}

/// A miner's socket and the protocol spoken over it. Writes are buffered; only `poll_flush` and
/// `close` wait for the miner.
pub trait ProtocolSocket<C: Coin>: Send + 'static {
    /// The result of one read, which may be the end of the connection.
    type Input: Send;

    /// Returns whether the miner has completed the handshake and can receive jobs.
    fn is_ready(&self) -> bool;

    /// Returns whether the miner is waiting for a job although there is no new one.
    fn needs_job(&self) -> bool {
        false
    }

    /// Returns whether every change by vardiff or of the scheme resends the newest job. Otherwise
    /// only the node's load does.
    fn sends_job_on_retarget(&self) -> bool {
        false
    }

    /// Polls for the next input.
    fn poll_read(&mut self, cx: &mut task::Context<'_>) -> Poll<Self::Input>;

    fn handle_input(&mut self, input: Self::Input, context: &Context<C>) -> Next;

    /// Writes the response to a share.
    fn response(&mut self, response: ShareResponse);

    /// Writes a job, which may be the last one again with other terms. It runs for every miner
    /// during a broadcast, so it must be fast and not block.
    fn job(&mut self, job: &Arc<C::Job>, context: &Context<C>);

    /// Called when the coin withdraws its jobs.
    fn jobs_withdrawn(&mut self, _context: &Context<C>) -> Next {
        Next::Continue
    }

    /// Writes a request to connect elsewhere. Called when the node is drained, unavailable or shut
    /// down, after the responses to pending shares and before the close message.
    fn redirect(&mut self, _context: &Context<C>) {}

    /// Writes a message that the miner responds to, or at least treats as a keepalive.
    fn ping(&mut self);

    /// Writes the reason why the connection is about to be closed.
    fn close_message(&mut self, message: &str);

    /// Returns the time at which delayed output is due.
    fn due(&self) -> Option<Instant> {
        None
    }

    /// Sends the buffered output that is due. More output may be added before the flush completes.
    fn poll_flush(&mut self, cx: &mut task::Context<'_>) -> Poll<io::Result<()>>;

    /// Closes the connection; `reason` is the metric label of the disconnect.
    fn close(&mut self, reason: DisconnectReason) -> impl Future<Output = ()> + Send;
}
