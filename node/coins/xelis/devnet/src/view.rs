//! A chain that is shared by several daemons and publishes the events of its changes.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::{Notify, mpsc, watch};

use crate::chain::{Chain, Event};

/// Number of event batches queued per subscriber. Further batches are dropped.
const SUBSCRIBER_QUEUE_CAPACITY: usize = 64;

/// The events of one change.
pub(crate) type Batch = Arc<[Event]>;

/// A shared chain with event subscribers.
pub(crate) struct View {
    chain: Mutex<Chain>,
    subscribers: Mutex<Vec<mpsc::Sender<Batch>>>,
    /// Number of upcoming batches to drop for all subscribers.
    batches_to_lose: Mutex<u64>,
    /// Counts changes of the block template.
    templates: watch::Sender<u64>,
    changed: Arc<Notify>,
}

impl View {
    /// Creates a view that notifies `changed` after every change.
    pub(crate) fn new(chain: Chain, changed: Arc<Notify>) -> Arc<Self> {
        Arc::new(Self {
            chain: Mutex::new(chain),
            subscribers: Mutex::default(),
            batches_to_lose: Mutex::default(),
            templates: watch::Sender::new(0),
            changed,
        })
    }

    /// Runs `action` on the chain, and publishes its events before releasing the lock.
    pub(crate) fn with<T>(&self, action: impl FnOnce(&mut Chain) -> T) -> T {
        let mut chain = self.chain.lock();
        let result = action(&mut chain);
        let events = chain.take_events();
        if !events.is_empty() {
            self.publish(events.into());
        }
        result
    }

    /// Returns whether `chain` is this view's chain.
    pub(crate) fn owns(&self, chain: &Chain) -> bool {
        std::ptr::eq(self.chain.data_ptr(), chain)
    }

    fn publish(&self, batch: Batch) {
        self.changed.notify_one();
        if batch.iter().any(|event| event.name == "new_block_template") {
            self.templates.send_modify(|count| *count += 1);
        }
        let mut to_lose = self.batches_to_lose.lock();
        if *to_lose > 0 {
            *to_lose -= 1;
            return;
        }
        let mut subscribers = self.subscribers.lock();
        // Like the official daemon, drop the new batch when a queue is full and keep the queued
        // ones.
        subscribers.retain(|subscriber| {
            !matches!(
                subscriber.try_send(Arc::clone(&batch)),
                Err(mpsc::error::TrySendError::Closed(_))
            )
        });
    }

    /// Subscribes to future events. A slow subscriber loses events.
    pub(crate) fn subscribe(&self) -> mpsc::Receiver<Batch> {
        let (sender, receiver) = mpsc::channel(SUBSCRIBER_QUEUE_CAPACITY);
        self.subscribers.lock().push(sender);
        receiver
    }

    /// Returns a receiver that changes with every new block template. Unlike events, these changes
    /// are never lost.
    pub(crate) fn templates(&self) -> watch::Receiver<u64> {
        self.templates.subscribe()
    }

    /// Drops the events of the next `changes` changes for all subscribers.
    pub(crate) fn lose_events(&self, changes: u64) {
        *self.batches_to_lose.lock() = changes;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        DevnetConfig,
        chain::{Production, Rules},
    };

    fn view() -> Arc<View> {
        let config = DevnetConfig::new(Arc::new(|| 1_700_000_000_000), 1);
        let chain = Chain::new(Rules::new(&config), 1);
        View::new(chain, Arc::default())
    }

    fn grow(view: &View) {
        let production = Production::of(1, crate::wallet_key("miner"));
        view.with(|chain| chain.produce(production)).unwrap();
    }

    fn heights(batches: &mut mpsc::Receiver<Batch>) -> Vec<u64> {
        let mut heights = Vec::new();
        while let Ok(batch) = batches.try_recv() {
            let blocks = batch.iter().filter(|event| event.name == "new_block");
            heights.extend(blocks.filter_map(|event| event.body["height"].as_u64()));
        }
        heights
    }

    #[test]
    fn slow_subscriber_keeps_old_events_and_loses_new_ones() {
        let view = view();
        let mut slow = view.subscribe();
        let templates = view.templates();
        for _ in 0..100 {
            grow(&view);
        }
        assert_eq!(heights(&mut slow), (1..=64).collect::<Vec<_>>());
        assert!(templates.has_changed().unwrap());
        grow(&view);
        assert_eq!(heights(&mut slow), [101]);
    }

    #[test]
    fn lose_events_drops_requested_number_of_batches() {
        let view = view();
        let mut subscriber = view.subscribe();
        view.lose_events(2);
        for _ in 0..3 {
            grow(&view);
        }
        assert_eq!(heights(&mut subscriber), [3]);
    }
}
