//! Notifies a service manager such as systemd (`sd_notify(3)`). Does nothing without one.

use std::time::Duration;

use sd_notify::{NotifyState, notify, watchdog_enabled};
use tokio::task::JoinHandle;
use tokio::time::MissedTickBehavior;

/// How long the service manager waits for the next sign of a start in progress.
const START_EXTENSION_US: u32 = 60_000_000;

/// Keeps the watchdog heartbeats running until it is dropped.
pub(super) struct WatchdogGuard {
    task: Option<JoinHandle<()>>,
}

/// Awaits `start`, and keeps extending the service manager's timeout for it.
pub(super) async fn while_starting<T>(start: impl Future<Output = T>) -> T {
    let mut start = Box::pin(start);
    let interval = Duration::from_micros((START_EXTENSION_US / 3).into());
    loop {
        match tokio::time::timeout(interval, &mut start).await {
            Ok(started) => return started,
            Err(_) => send(&[NotifyState::ExtendTimeoutUsec(START_EXTENSION_US)]),
        }
    }
}

/// Reports that the node is serving or waiting to be added to a cluster, and starts the watchdog
/// heartbeats.
///
/// The heartbeats run on the runtime that serves miners. If it hangs, they stop, and the service
/// manager restarts the process.
pub(super) fn notify_ready() -> WatchdogGuard {
    send(&[NotifyState::Ready]);
    let task = watchdog_enabled().map(|timeout| tokio::spawn(send_heartbeats(timeout / 3)));
    WatchdogGuard { task }
}

/// Reports that shutdown has begun.
pub(super) fn notify_stopping() {
    send(&[NotifyState::Stopping]);
}

async fn send_heartbeats(interval: Duration) {
    let mut ticks = tokio::time::interval(interval.max(Duration::from_millis(1)));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        send(&[NotifyState::Watchdog]);
    }
}

fn send(state: &[NotifyState]) {
    if let Err(error) = notify(state) {
        tracing::warn!(
            %error, "cannot notify the service manager"
        );
    }
}

impl Drop for WatchdogGuard {
    fn drop(&mut self) {
        if let Some(task) = &self.task {
            task.abort();
        }
    }
}
