//! What one dialect of miners has to say for itself, so that everything else about a connection
//! (timers, difficulty, draining, counting) is done once for all of them.

pub(crate) mod json;
pub(crate) mod lines;
pub(crate) mod paced_lines;
pub(crate) mod refusal;

use std::future::Future;
use std::io;
use std::sync::Arc;

use tokio::time::Instant;

use crate::client::Answer;
use crate::coin::Coin;
use crate::context::Context;

/// Whether the connection goes on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Next {
    /// It stays open.
    Continue,
    /// It is closed after what was written; the reason is a metric label.
    Close(&'static str),
}

/// A miner's socket and the language spoken over it. Writing collects; only `flush` and `close`
/// wait for the miner.
pub trait Dialect<C: Coin>: Send {
    /// What one read brings, the end of the connection included.
    type Input: Send;

    /// Whether the miner said all that it needs for getting jobs.
    fn is_ready(&self) -> bool;

    /// Whether the miner waits for a job although there is no new one.
    fn needs_job(&self) -> bool {
        false
    }

    /// Whether a change of difficulty sends the newest job again, instead of waiting for the next one.
    fn sends_job_on_retarget(&self) -> bool {
        false
    }

    /// Waits for the next input. Nothing is lost when it is not waited for to the end.
    fn read(&mut self) -> impl Future<Output = Self::Input> + Send;

    /// Does what the input asks for.
    fn take(&mut self, input: Self::Input, context: &Context<C>) -> Next;

    /// Writes the answer to a share.
    fn answer(&mut self, answer: Answer);

    /// Writes a job.
    fn job(&mut self, job: &Arc<C::Job>, context: &Context<C>);

    /// Called when the coin withdraws its jobs.
    fn jobs_withdrawn(&mut self, _context: &Context<C>) -> Next {
        Next::Continue
    }

    /// Writes a request to connect elsewhere. Called before the last word when the node is drained or shut
    /// down, after the responses to pending shares.
    fn redirect(&mut self, _context: &Context<C>) {}

    /// Writes something the miner's software reacts to, or at least takes as a sign of life.
    fn ping(&mut self);

    /// Writes why the connection is going to be closed.
    fn last_word(&mut self, message: &str);

    /// When something is to be sent that may not be yet.
    fn due(&self) -> Option<Instant> {
        None
    }

    /// Sends what was written, as far as it is due.
    fn flush(&mut self) -> impl Future<Output = io::Result<()>> + Send;

    /// Closes the connection from this side; `reason` is the word its end is counted under.
    fn close(&mut self, reason: &'static str) -> impl Future<Output = ()> + Send;
}
