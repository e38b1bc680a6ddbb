//! Sends each new job to all connections, starting with the highest hashrate, because a late job
//! wastes work in proportion to hashrate.
//!
//! The broadcast writes to idle connections itself (see `cell`), on all threads of the runtime, and
//! never waits for a miner. The order is computed in advance, so a job costs little more than one
//! system call per miner.

use std::cmp::Reverse;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::MissedTickBehavior;

use crate::client::Client;
use crate::coin::Coin;
use crate::context::Context;

/// How often the connections are ranked. New connections are served last until then.
const RANK_INTERVAL: Duration = Duration::from_secs(5);

/// Number of connections that a writer serves before it lets other tasks run, which takes less than
/// a millisecond. It must stay well below tokio's budget of 128 operations per poll, beyond which
/// every socket appears to be full.
const BATCH: usize = 32;

/// A connection of any protocol, as seen by the broadcast.
pub(crate) trait Recipient<C: Coin>: Send + Sync {
    fn client(&self) -> &Client;

    /// Sends a job, or reports that jobs are withdrawn, without waiting or panicking. Returns
    /// whether the job was sent by this call, and not left to the connection's task.
    fn deliver(&self, job: Option<&Arc<C::Job>>) -> bool;
}

/// The references are weak, so that a connection's socket closes when its task ends.
type Recipients<C> = Vec<Weak<dyn Recipient<C>>>;

/// The connections that the broadcast has not added to its order yet.
pub(crate) type NewRecipients<C> = Mutex<Recipients<C>>;

/// The task that follows a coin's jobs.
pub(super) struct Broadcast<C: Coin> {
    context: Arc<Context<C>>,
    jobs: watch::Receiver<Option<Arc<C::Job>>>,
    /// Shared with the writers during a broadcast.
    order: Arc<Recipients<C>>,
}

impl<C: Coin> Broadcast<C> {
    /// Subscribes to the jobs. Must be called before the first connection is accepted.
    pub(super) fn new(context: Arc<Context<C>>) -> Self {
        Self { jobs: context.coin.subscribe(), context, order: Arc::default() }
    }

    /// Broadcasts jobs until the server shuts down.
    pub(super) async fn run(mut self) {
        let drain = self.context.shared.drain.clone();
        let mut ranking = tokio::time::interval(RANK_INTERVAL);
        ranking.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            // Ranking also removes closed connections, so frequent jobs must not starve it.
            tokio::select! {
                biased;
                () = drain.cancelled() => return,
                _ = ranking.tick() => self.rank(),
                Ok(()) = self.jobs.changed() => self.send().await,
            }
        }
    }

    fn add_new_recipients(&mut self) -> &mut Recipients<C> {
        let order = Arc::make_mut(&mut self.order);
        order.append(&mut self.context.new_recipients.lock());
        order
    }

    /// Sorts the connections by hashrate. Anyone can claim a high difficulty, so proven
    /// connections come first (guarantee P9).
    fn rank(&mut self) {
        let order = self.add_new_recipients();
        order.retain(|recipient| recipient.strong_count() > 0);
        order.sort_by_cached_key(|recipient| {
            let recipient = recipient.upgrade();
            let client = recipient.as_ref().map(|recipient| recipient.client());
            Reverse(client.map(|client| (client.is_proven(), client.estimated_difficulty())))
        });
    }

    /// Visits every connection once. One that registers later reads the newest job itself.
    async fn send(&mut self) {
        let batches = self.add_new_recipients().len().div_ceil(BATCH);
        let next_batch = Arc::new(AtomicUsize::new(0));
        let mut writers = JoinSet::new();
        for _ in 0..Handle::current().metrics().num_workers().min(batches) {
            let context = self.context.clone();
            let order = self.order.clone();
            writers.spawn(write_batches(context, order, next_batch.clone()));
        }
        while writers.join_next().await.is_some() {}
    }
}

/// Serves batches of `order` until none is left. All writers take their batches from the front.
async fn write_batches<C: Coin>(
    context: Arc<Context<C>>,
    order: Arc<Recipients<C>>,
    next_batch: Arc<AtomicUsize>,
) {
    let jobs = context.coin.subscribe();
    while let Some(batch) = order.chunks(BATCH).nth(next_batch.fetch_add(1, Ordering::Relaxed)) {
        // If the job is replaced meanwhile, the remaining miners skip it.
        let job = jobs.borrow().clone();
        let recipients = batch.iter().filter_map(Weak::upgrade);
        let sent = recipients.filter(|recipient| recipient.deliver(job.as_ref())).count();
        context.shared.metrics.jobs.inc_by(sent as u64);
        tokio::task::yield_now().await;
    }
}

#[cfg(test)]
mod tests;
