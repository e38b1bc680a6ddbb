//! A clock for in-process tests with real sockets and short timeouts. Crates include this file by
//! its path, because they cannot depend on the system tests' crate.

use std::time::Duration;

/// Makes Tokio's clock advance in small steps, and only while the runtime runs, so that a stall of
/// the process cannot expire a short timeout. Requires the current-thread runtime.
pub(crate) fn hide_stalls() {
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
