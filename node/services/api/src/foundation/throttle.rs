//! Makes visitors' reads yield to the miners while the node is slow to commit.
//!
//! Dozens of reads can run at once, each on its own thread, while one thread applies the log. On a
//! host that is short of CPU time or disk bandwidth, they would starve that thread until the node
//! releases its miners. A lower thread priority would not help under a CPU quota or with the disk.

use std::time::Duration;

use tokio::sync::Mutex;

/// Number of records that a read may access in one turn.
pub(super) const TURN_RECORDS: usize = 100;
/// Time between the turns of all reads together.
const TURN_INTERVAL: Duration = Duration::from_millis(10);

pub(crate) struct Throttle {
    is_slow_to_commit: Box<dyn Fn() -> bool + Send + Sync>,
    /// First come, first served, so a long read cannot keep short ones waiting.
    queue: Mutex<()>,
}

impl Throttle {
    pub(crate) fn new(is_slow_to_commit: impl Fn() -> bool + Send + Sync + 'static) -> Self {
        Self { is_slow_to_commit: Box::new(is_slow_to_commit), queue: Mutex::new(()) }
    }

    /// Blocks the calling thread, unless the node commits promptly.
    pub(super) fn wait_for_turn(&self) {
        if (self.is_slow_to_commit)() {
            let _first = self.queue.blocking_lock();
            std::thread::sleep(TURN_INTERVAL);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};

    use raftpool_ledger::testing::MemoryCluster;
    use raftpool_testkit::eventually_async;

    use super::*;
    use crate::foundation::reading::Reader;

    #[tokio::test(flavor = "multi_thread")]
    async fn running_read_yields_within_a_turn_once_commits_are_slow() {
        const SLOW_FROM: usize = 3 * TURN_RECORDS + 7;
        let records = Arc::new(AtomicUsize::new(0));
        let has_noticed = Arc::new(AtomicBool::new(false));
        let throttle = Arc::new(Throttle::new({
            let records = records.clone();
            let has_noticed = has_noticed.clone();
            move || {
                has_noticed.store(records.load(SeqCst) >= SLOW_FROM, SeqCst);
                has_noticed.load(SeqCst)
            }
        }));
        let reader = Reader::new(Arc::new(MemoryCluster::new()), 1, Duration::ZERO);
        let lane = reader.with_throttle(throttle.clone()).lane(1);
        let other_turn = throttle.queue.lock().await;
        let counted = records.clone();
        let read = lane.read(None, move |view| {
            while counted.fetch_add(1, SeqCst) < 2 * SLOW_FROM {
                view.index()?;
            }
            Ok(())
        });
        let (read, stopped_at) = tokio::join!(read, async {
            eventually_async("the read notices", async || has_noticed.load(SeqCst)).await;
            let stopped_at = records.load(SeqCst);
            drop(other_turn);
            stopped_at
        });
        assert!(stopped_at <= SLOW_FROM + TURN_RECORDS, "{stopped_at}");
        read.unwrap();
    }
}
