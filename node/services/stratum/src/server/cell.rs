//! The per-connection task, and the cell in which it leaves its connection while it waits.
//!
//! A connection has one owner at a time. The task takes it out of the cell to handle an event, and
//! puts it back once all output is written. The broadcast sends a job to a connection that it finds
//! in its cell, and otherwise wakes the task, which sends the newest job when it is next idle.
//! Both append to the same buffer, so messages never interleave, and both register a job with the
//! session before they write it.

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::sync::{Arc, Weak};
use std::task::{self, Poll};

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use super::broadcast::Recipient;
use super::connection::{Connection, Delivery, Event};
use crate::abuse::reputation::BanInfo;
use crate::client::Client;
use crate::coin::Coin;
use crate::context::Context;
use crate::protocol::ProtocolSocket;
use crate::server::disconnect::DisconnectReason;
use crate::shared::Shared;

/// The state that a connection's task shares with the broadcast.
pub(super) struct ConnectionCell<C: Coin, D> {
    /// `None` while the task is busy, and after a panic.
    idle: Mutex<Option<Box<Connection<C, D>>>>,
    client: Arc<Client>,
}

impl<C: Coin, D: ProtocolSocket<C>> ConnectionCell<C, D> {
    /// Creates an empty cell and adds it to the broadcast.
    pub(super) fn register(client: Arc<Client>, context: &Context<C>) -> Arc<Self> {
        let cell = Arc::new(Self { idle: Mutex::new(None), client });
        let recipient: Weak<Self> = Arc::downgrade(&cell);
        context.new_recipients.lock().push(recipient);
        cell
    }

    /// Serves the connection until it closes, and returns the reason.
    pub(super) async fn serve(
        &self,
        mut connection: Box<Connection<C, D>>,
        shared: &Shared,
    ) -> DisconnectReason {
        // Reused across events, because recreating either future takes locks that all connections
        // share.
        let mut end = pin!(wait_for_close(&self.client, shared));
        let mut timer = pin!(sleep_until(connection.next_timer()));
        let mut ban = None;
        let mut result = connection.start().await;
        loop {
            if let Err(reason) = result {
                connection.close(reason).await;
                return reason;
            }
            let due = connection.next_timer();
            let read_from = connection.reads_delayed_until();
            if timer.deadline() != due {
                timer.as_mut().reset(due);
            }
            ban = ban.or_else(|| connection.ban.clone());
            *self.idle.lock() = Some(connection);
            // Responses take priority over input, so that they cannot pile up behind it.
            let event = tokio::select! {
                biased;
                event = &mut end => event,
                response = self.wait_for(Connection::poll_response) => Event::Response(response),
                () = wait_for_ban(&mut ban) => Event::Banned,
                () = self.client.wake.notified() => Event::Job,
                () = &mut timer => Event::Timer,
                input = self.read(read_from) => Event::Input(input),
            };
            let Some(resumed) = self.idle.lock().take() else {
                return DisconnectReason::Panic;
            };
            connection = resumed;
            result = connection.handle(event).await;
        }
    }

    /// Reads the next input, but not before `at`. Cancel safe.
    async fn read(&self, at: Option<Instant>) -> D::Input {
        match at {
            Some(at) => sleep_until(at).await,
            // A buffer full of lines must not starve the other connections on this thread
            // (guarantee P9).
            None => tokio::task::coop::consume_budget().await,
        }
        self.wait_for(Connection::poll_input).await
    }

    /// Polls the idle connection, which is locked only during each poll.
    fn wait_for<T>(
        &self,
        poll: fn(&mut Connection<C, D>, &mut task::Context<'_>) -> Poll<T>,
    ) -> impl Future<Output = T> {
        poll_fn(move |cx| self.idle.lock().as_deref_mut().map_or(Poll::Pending, |it| poll(it, cx)))
    }

    /// Sends a job if the connection is idle. A panic drops the connection, which closes its
    /// socket and leaves the cell empty.
    fn try_deliver(&self, job: &Arc<C::Job>) -> Option<Delivery> {
        let mut idle = self.idle.try_lock()?;
        let mut connection = idle.take()?;
        let deliver = AssertUnwindSafe(move || (connection.deliver(job), connection));
        let (delivery, connection) = catch_unwind(deliver).ok()?;
        *idle = Some(connection);
        Some(delivery)
    }
}

impl<C: Coin, D: ProtocolSocket<C>> Recipient<C> for ConnectionCell<C, D> {
    fn client(&self) -> &Client {
        &self.client
    }

    fn deliver(&self, job: Option<&Arc<C::Job>>) -> bool {
        let delivery = job.and_then(|job| self.try_deliver(job));
        if matches!(delivery, None | Some(Delivery::Buffered)) {
            self.client.wake.notify_one();
        }
        matches!(delivery, Some(Delivery::Written | Delivery::Buffered))
    }
}

/// Waits for a shutdown, a disconnect request, or the node to become unavailable.
async fn wait_for_close<I>(client: &Client, shared: &Shared) -> Event<I> {
    tokio::select! {
        biased;
        () = shared.drain.child_token().cancelled_owned() => Event::Drain,
        _ = client.disconnect_signal().wait() => Event::Disconnect,
        reason = shared.availability.until_unavailable() => Event::Unavailable(reason.message()),
    }
}

/// Waits until the connection's worker is banned.
async fn wait_for_ban(ban: &mut Option<watch::Receiver<Option<BanInfo>>>) {
    if let Some(ban) = ban
        && ban.wait_for(Option::is_some).await.is_ok()
    {
        return;
    }
    std::future::pending().await
}
