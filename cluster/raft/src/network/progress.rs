//! Tells a slow connection from a dead one.
//!
//! HTTP/2's pings wait behind the data that was sent before them, so a fixed timeout for their response
//! would end every long transfer. A connection instead lives for as long as bytes move in either
//! direction. The pings only make sure that an idle connection has some to move.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, sleep, sleep_until};

use super::Connection;
use crate::failover::rules::TICK;

/// HTTP/2 pings a connection that has received nothing for this long. The nodes' own pings are more
/// frequent, so that no channel carries both.
pub(super) const KEEP_ALIVE_INTERVAL: Duration = Duration::from_millis(1_250);
/// How long a transfer may go without advancing. Its last bytes travel unobserved within this time.
pub(super) const TRANSFER_TIMEOUT: Duration = Duration::from_secs(10);

/// When bytes last moved on a channel's connection.
pub(super) struct Progress(Mutex<Times>);

#[derive(Clone, Copy)]
struct Times {
    received_at: Instant,
    /// When a write completed that had to wait for the peer. Other writes prove nothing.
    sent_at: Option<Instant>,
}

impl Progress {
    pub(super) fn new() -> Arc<Self> {
        Arc::new(Self(Mutex::new(Times { received_at: Instant::now(), sent_at: None })))
    }

    /// Records the progress of a new connection, which replaces any earlier one.
    pub(super) fn observe(
        self: &Arc<Self>,
        stream: Box<dyn Connection>,
    ) -> impl Connection + use<> {
        *self.0.lock() = Times { received_at: Instant::now(), sent_at: None };
        Observed { stream, progress: self.clone(), is_blocked: false }
    }

    /// Waits until `deadline`, and then for as long as a transfer advances.
    pub(super) async fn until_overdue(&self, deadline: Instant) {
        sleep_until(deadline).await;
        while let Some(until) = self.sending_until() {
            sleep_until(until).await;
        }
    }

    /// Waits until nothing is being sent, and the response to a ping is overdue. `timeout` gets the
    /// time of that ping.
    pub(super) async fn until_stalled(&self, timeout: impl Fn(Instant) -> Duration) {
        let received_at = || self.0.lock().received_at;
        loop {
            let last = received_at();
            let pinged_at = last + KEEP_ALIVE_INTERVAL;
            sleep_until(pinged_at).await;
            // Counted in ticks, because a pause of this process says nothing about the connection.
            let mut waited = Duration::ZERO;
            while received_at() == last {
                if waited >= timeout(pinged_at) && self.sending_until().is_none() {
                    return;
                }
                sleep(TICK).await;
                waited += TICK;
            }
        }
    }

    fn sending_until(&self) -> Option<Instant> {
        let until = self.0.lock().sent_at? + TRANSFER_TIMEOUT;
        (until > Instant::now()).then_some(until)
    }
}

struct Observed {
    stream: Box<dyn Connection>,
    progress: Arc<Progress>,
    is_blocked: bool,
}

impl AsyncRead for Observed {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        ready!(Pin::new(&mut self.stream).poll_read(context, buffer))?;
        self.progress.0.lock().received_at = Instant::now();
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Observed {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write(context, bytes);
        if self.is_blocked && written.is_ready() {
            self.progress.0.lock().sent_at = Some(Instant::now());
        }
        self.is_blocked = written.is_pending();
        written
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
