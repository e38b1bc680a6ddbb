//! The monotonic time on which periodic duties are scheduled.
//!
//! It is the runtime's time, unless a test calls [`skip`] to live through days with the default
//! intervals. Consensus and the timeouts of requests do not use it, because a skip would expire them.

use std::ops::{Add, Sub};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::sync::{broadcast, mpsc};

static SKIPPED_MS: AtomicU64 = AtomicU64::new(0);
static SKIPS: LazyLock<broadcast::Sender<Skip>> = LazyLock::new(|| broadcast::Sender::new(1));

/// A call of [`skip`], which returns once every clone has been dropped.
type Skip = mpsc::Sender<()>;

/// A reading of [`now`]. It does not convert to or from the runtime's instant, from which it differs
/// by everything that was skipped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Instant(tokio::time::Instant);

impl Add<Duration> for Instant {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self(self.0 + duration)
    }
}

impl Sub for Instant {
    type Output = Duration;

    /// Returns zero if `earlier` is later.
    fn sub(self, earlier: Self) -> Duration {
        self.0.saturating_duration_since(earlier.0)
    }
}

/// Returns the current time.
pub fn now() -> Instant {
    Instant(tokio::time::Instant::now()) + Duration::from_millis(SKIPPED_MS.load(Ordering::Relaxed))
}

/// Advances the time of this whole process, and waits until every [`Timer`] sleeps again. The
/// released binary never calls this.
pub async fn skip(duration_ms: u64) {
    SKIPPED_MS.fetch_add(duration_ms, Ordering::Relaxed);
    let (skip, mut finished) = mpsc::channel(1);
    drop(SKIPS.send(skip));
    finished.recv().await;
}

/// Times the pauses of one loop.
pub struct Timer {
    skips: broadcast::Receiver<Skip>,
    /// The skip that ended the last pause.
    woken_by: Option<Skip>,
}

impl Timer {
    pub async fn sleep(&mut self, duration: Duration) {
        self.sleep_until(now() + duration).await;
    }

    /// Waits until [`now`] has reached `deadline`. Safe to cancel.
    pub async fn sleep_until(&mut self, deadline: Instant) {
        drop(self.woken_by.take());
        loop {
            tokio::select! {
                biased;
                skip = self.skips.recv() => if now() >= deadline {
                    self.woken_by = skip.ok();
                    return;
                },
                () = tokio::time::sleep(deadline - now()) => return,
            }
        }
    }
}

impl Default for Timer {
    fn default() -> Self {
        Self { skips: SKIPS.subscribe(), woken_by: None }
    }
}
