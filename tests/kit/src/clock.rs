//! The wall clock and Tokio's clock, under a test's control.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use raftpool_ledger::Clock;

/// A wall clock that moves only when a test advances it, or by a fixed step on each reading.
pub struct TestClock {
    now_ms: AtomicU64,
    step_ms: u64,
}

impl TestClock {
    /// Creates a clock that stays at `now_ms` until it is advanced.
    pub fn at(now_ms: u64) -> Arc<Self> {
        Arc::new(Self { now_ms: now_ms.into(), step_ms: 0 })
    }

    /// Creates a clock that gains a millisecond on each reading, so that no two are equal.
    pub fn ticking_from(now_ms: u64) -> Arc<Self> {
        Arc::new(Self { now_ms: now_ms.into(), step_ms: 1 })
    }

    pub fn advance(&self, by_ms: u64) {
        self.now_ms.fetch_add(by_ms, Ordering::SeqCst);
    }
}

impl Clock for TestClock {
    fn now_ms(&self) -> u64 {
        self.now_ms.fetch_add(self.step_ms, Ordering::SeqCst)
    }
}

/// Makes Tokio's clock advance in small steps, and only while the runtime runs, so that a stall of
/// the process cannot expire a short timeout. Requires the current-thread runtime.
pub fn hide_stalls() {
    const STEP: Duration = Duration::from_millis(5);
    tokio::time::pause();
    let (tick, mut ticks) = tokio::sync::mpsc::channel(1);
    // A running blocking task also keeps the paused clock from jumping to the next timer.
    tokio::task::spawn_blocking(move || {
        while tick.blocking_send(()).is_ok() {
            std::thread::sleep(STEP);
        }
    });
    tokio::spawn(async move {
        while ticks.recv().await.is_some() {
            tokio::time::advance(STEP).await;
        }
    });
}
