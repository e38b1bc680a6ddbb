//! Waits that panic instead of hanging. They use Tokio's clock, so they also work when it is paused.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};

/// The limit of every wait, generous enough for an overloaded machine.
pub const DEADLINE: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// Polls until `condition` is true.
pub async fn eventually(description: &str, condition: impl FnMut() -> bool) {
    eventually_within(DEADLINE, description, condition).await;
}

/// Like [`eventually`], with another limit.
pub async fn eventually_within(
    limit: Duration,
    description: &str,
    mut condition: impl FnMut() -> bool,
) {
    let start = Instant::now();
    while !condition() {
        assert!(start.elapsed() < limit, "timed out waiting until {description}");
        sleep(POLL_INTERVAL).await;
    }
}

/// Like [`eventually`], for a condition that makes requests, which may themselves hang.
pub async fn eventually_async(description: &str, condition: impl AsyncFn() -> bool) {
    let polling = async {
        while !condition().await {
            sleep(POLL_INTERVAL).await;
        }
    };
    assert!(timeout(DEADLINE, polling).await.is_ok(), "timed out waiting until {description}");
}

/// Awaits `future` for at most [`DEADLINE`].
pub async fn with_timeout<T>(future: impl Future<Output = T>) -> T {
    timeout(DEADLINE, future).await.expect("timed out")
}
